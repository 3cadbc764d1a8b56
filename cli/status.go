package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
)

func (a *app) newStatusCmd() *cobra.Command {
	var socket string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the status of each node",
		Long: `Show the status of each node that the context lists or, with --socket, of the node on this machine.

Exit codes: 0 if every node answers and none is sealed; 2 if a node is sealed or refuses the request; 1 if a node cannot be
reached.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error { return a.showStatuses(getStatuses(cmd.Context(), c)) })
		},
	}
	addSocketFlag(cmd, &socket)
	return cmd
}

// nodeStatus is the status of the node at one endpoint, or the error of the request for it.
type nodeStatus struct {
	endpoint string
	status   *warderv1.GetStatusResponse
	err      error
}

// getStatuses requests the status of every endpoint concurrently.
func getStatuses(ctx context.Context, c *client.Client) []nodeStatus {
	endpoints := c.Endpoints()
	all := make([]nodeStatus, len(endpoints))
	done := make(chan int)
	for i, endpoint := range endpoints {
		go func() {
			at, cancel := context.WithTimeout(client.At(ctx, endpoint), 4*time.Second)
			defer cancel()
			status, err := c.System.GetStatus(at, &warderv1.GetStatusRequest{})
			all[i] = nodeStatus{endpoint, status, err}
			done <- i
		}()
	}
	for range endpoints {
		<-done
	}
	return all
}

// showStatuses prints the nodes' statuses. It prints nothing if there is only one node and its request failed.
// It returns the first node error. Errors of sealed or refusing nodes take priority over those of unreachable nodes.
func (a *app) showStatuses(all []nodeStatus) error {
	answered := false
	var refused, unreached error
	for _, one := range all {
		err := cmp.Or(one.err, checkUnsealed(one.status))
		answered = answered || one.err == nil
		if errors.Is(err, client.ErrUnreachable) {
			unreached = cmp.Or(unreached, err)
		} else {
			refused = cmp.Or(refused, err)
		}
	}
	if answered || len(all) > 1 {
		if err := a.printStatuses(all); err != nil {
			return err
		}
	}
	return cmp.Or(refused, unreached)
}

// checkUnsealed returns an error if a cluster member is sealed. A node that has not joined a cluster has no keys to unseal, which is
// no error.
func checkUnsealed(s *warderv1.GetStatusResponse) error {
	if !s.GetSealed() || !s.GetInitialised() {
		return nil
	}
	return &refusalError{errorWithHint("fix the problems that its status lists, then run on its machine: warder operator unseal", "node %s is sealed", terminalSafe(s.GetNodeId()))}
}

func (a *app) printStatuses(all []nodeStatus) error {
	if len(all) == 1 && a.flags.format != "json" {
		return a.show(nil, func(t *table) { addStatusRows(t, all[0].status) })
	}
	type entry struct {
		Endpoint string          `json:"endpoint"`
		Status   json.RawMessage `json:"status,omitempty"`
		Error    string          `json:"error,omitempty"`
	}
	entries := make([]entry, len(all))
	for i, one := range all {
		entries[i].Endpoint = one.endpoint
		if one.err != nil {
			entries[i].Error = shortError(one.err)
			continue
		}
		var err error
		if entries[i].Status, err = messageJSON(one.status); err != nil {
			return err
		}
	}
	return a.show(entries, func(t *table) {
		t.row("ENDPOINT", "NODE", "ROLE", "SEALED", "LEADER", "APPLIED", "BEHIND", "HSM", "AUDIT", "PROBLEMS")
		for _, one := range all {
			if one.err != nil {
				t.row(one.endpoint, "", "", "", "", "", "", "", "", shortError(one.err))
				continue
			}
			s := one.status
			t.row(one.endpoint, s.GetNodeId(), enumDisplayName(s.GetRole(), "NODE_ROLE_"), yesNo(s.GetSealed()), s.GetLeaderId(), s.GetAppliedIndex(),
				formatStaleness(s), hsmState(s.GetHsm()), enumDisplayName(s.GetAuditMode(), "AUDIT_MODE_"), strings.Join(s.GetProblems(), "; "))
		}
		t.appendText("") // a new table
		addNoticeRows(t, latestStatus(all))
		for _, one := range all {
			for _, warning := range one.status.GetWarnings() {
				t.appendText(fmt.Sprintf("warning: node %s: %s\n", terminalSafe(one.status.GetNodeId()), terminalSafe(warning)))
			}
		}
	})
}

func addStatusRows(t *table, s *warderv1.GetStatusResponse) {
	t.row("node", s.GetNodeId())
	t.row("cluster", strings.TrimSpace(s.GetClusterName()+" "+s.GetClusterId()))
	t.row("trust domain", s.GetTrustDomain())
	t.row("version", s.GetVersion())
	t.row("initialised", yesNo(s.GetInitialised()))
	t.row("sealed", yesNo(s.GetSealed()))
	t.row("role", enumDisplayName(s.GetRole(), "NODE_ROLE_"))
	t.row("leader", s.GetLeaderId())
	t.row("members", s.GetMembers())
	t.row("applied", s.GetAppliedIndex())
	t.row("behind", formatStaleness(s))
	h := s.GetHsm()
	t.row("hsm", hsmState(h))
	t.row("hsm token", fmt.Sprintf("%s, serial %s, module %s", h.GetTokenLabel(), h.GetSerial(), h.GetModule()))
	t.row("root key", h.GetRootKeyFingerprint())
	t.row("node key", h.GetNodeKeyFingerprint())
	k := s.GetKeyring()
	t.row("keyring", fmt.Sprintf("epoch %d, data key %d (%d held), %d recipients", k.GetEpoch(), k.GetActiveDataKey(), k.GetDataKeys(), k.GetRecipients()))
	t.row("audit", enumDisplayName(s.GetAuditMode(), "AUDIT_MODE_"))
	if s.GetDevMode() {
		t.row("development", "yes: not for production")
	}
	for _, broker := range s.GetBrokers() {
		t.row("broker", brokerStatusText(broker))
	}
	addNoticeRows(t, s)
	for _, problem := range s.GetProblems() {
		t.row("problem", problem)
	}
	for _, warning := range s.GetWarnings() {
		t.row("warning", warning)
	}
}

// brokerStatusText describes a broker's host, remaining rate limit and clock offset, as one node sees them.
func brokerStatusText(b *warderv1.BrokerStatus) string {
	text := b.GetHost()
	if b.RateLimitLeft != nil {
		text += fmt.Sprintf(", %.0f %% of its rate limit left", 100*b.GetRateLimitLeft())
	}
	if offset := b.GetClockOffset().AsDuration(); offset.Abs() > time.Second {
		text += fmt.Sprintf(", its clock differs from the node's by %s", offset.Abs())
	}
	return text
}

// formatStaleness returns the time since the node last confirmed that it was up to date.
func formatStaleness(s *warderv1.GetStatusResponse) string {
	if s.GetStaleness() == nil {
		return "unknown"
	}
	return s.GetStaleness().AsDuration().Round(time.Millisecond).String()
}

func hsmState(h *warderv1.HsmStatus) string {
	switch {
	case h == nil:
		return ""
	case !h.GetHealthy():
		return "failing"
	case h.GetSoftware():
		return "healthy (software)"
	}
	return "healthy"
}

func yesNo(value bool) string {
	if value {
		return "yes"
	}
	return "no"
}

func shortError(err error) string {
	var remote *client.Error
	if !errors.As(err, &remote) {
		return err.Error()
	}
	if reason.Known(remote.Reason) && !errors.Is(remote, client.ErrUnreachable) {
		return strings.TrimPrefix(remote.Reason.String(), "REASON_") + ": " + remote.Message
	}
	return remote.Message
}

func (a *app) newOperatorStatusCmd() *cobra.Command {
	var socket string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the cluster's members and its latest rotations or, with --socket, the status of the node on this machine",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				if cmd.Flags().Changed("socket") {
					return a.showStatuses(getStatuses(cmd.Context(), c))
				}
				return a.showMembersAndRotations(cmd.Context(), c)
			})
		},
	}
	addSocketFlag(cmd, &socket)
	return cmd
}

func (a *app) showMembersAndRotations(ctx context.Context, c *client.Client) error {
	reply, err := c.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{})
	if err != nil {
		return err
	}
	rotations, err := latestRotations(ctx, c)
	if err != nil {
		return err
	}
	membersJSON, membersErr := messageListJSON(reply.GetMembers())
	rotationsJSON, rotationsErr := messageListJSON(rotations)
	if err := errors.Join(membersErr, rotationsErr); err != nil {
		return err
	}
	return a.show(map[string]any{"members": membersJSON, "rotations": rotationsJSON}, func(t *table) {
		t.row("NODE", "ROLE", "VOTER", "CLUSTER ADDRESS", "API ADDRESS", "ROOT KEY", "JOINED")
		for _, m := range reply.GetMembers() {
			t.row(m.GetId(), enumDisplayName(m.GetRole(), "NODE_ROLE_"), yesNo(m.GetVoter()), m.GetClusterAddress(), m.GetApiAddress(), m.GetRootKeyFingerprint(), formatTime(m.GetJoinedAt()))
		}
		for _, rotation := range rotations {
			t.appendText("\n")
			addRotationRows(t, rotation)
		}
	})
}

// latestRotations returns the last rotation of the root or data keys, and the last rotation of the CA. Either may be missing.
func latestRotations(ctx context.Context, c *client.Client) (rotations []*warderv1.RotationStatus, err error) {
	for _, kind := range []warderv1.RotationKind{warderv1.RotationKind_ROTATION_KIND_UNSPECIFIED, warderv1.RotationKind_ROTATION_KIND_AUTHORITY} {
		reply, err := c.Cluster.GetRotation(ctx, &warderv1.GetRotationRequest{Kind: kind})
		if errors.Is(err, client.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		rotations = append(rotations, reply.GetRotation())
	}
	return rotations, nil
}
