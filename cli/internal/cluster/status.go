package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/backup"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/halts"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

func newStatusCmd(sess *session.Session) *cobra.Command {
	return command.WithSocket(&cobra.Command{
		Use:   "status",
		Short: "Show the status of each node",
		Long: `Show the status of each node that the context lists or, with --socket, of the node on this machine.
If the context lists a load balancer, all nodes are shown.

Exit codes: 0 if every node answers and none is sealed; 2 if a node is sealed or refuses the request; 1 if a node cannot be
reached.`,
		Example: `  warder status
  warder status --socket /var/lib/warder/warder.sock`,
		PreRun: func(cmd *cobra.Command, _ []string) {
			if cmd.Flags().Changed("socket") {
				extendTimeoutForKeygen(sess)
			}
		},
		RunE: sess.Call(showStatuses),
	})
}

// nodeStatus is the status of the node at one endpoint, or the error of the request for it.
type nodeStatus struct {
	endpoint string
	status   *warderv1.GetStatusResponse
	err      error
}

// statusTimeout limits a status request over the network, so that a node that hangs does not hide the others for long.
const statusTimeout = 4 * time.Second

// getStatuses requests the status of every endpoint concurrently.
func getStatuses(ctx context.Context, c *session.Client) []nodeStatus {
	endpoints := c.Endpoints()
	if strings.HasPrefix(endpoints[0], "https:") { // over its socket, a new node first opens its HSM
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, min(statusTimeout, cmp.Or(c.Flags.Timeout, statusTimeout)))
		defer cancel()
	}
	return session.Concurrently(len(endpoints), func(i int) nodeStatus {
		status, err := c.System.GetStatus(client.At(ctx, endpoints[i]), &warderv1.GetStatusRequest{})
		return nodeStatus{endpoints[i], status, err}
	})
}

// mayHideNodes reports whether a node knows more members than there are endpoints. An endpoint may then be a load balancer.
func mayHideNodes(all []nodeStatus) bool {
	return slices.ContainsFunc(all, func(one nodeStatus) bool {
		return strings.HasPrefix(one.endpoint, "https:") && !one.status.GetSealed() && int(one.status.GetMembers()) > len(all)
	})
}

// showStatuses prints the nodes' statuses. It prints nothing if there is only one node and its request failed.
// It returns the first node error. Errors of sealed or refusing nodes take priority over those of unreachable nodes.
func showStatuses(c *session.Client) error {
	all := getStatuses(c.Context(), c)
	if mayHideNodes(all) {
		split, err := c.DialBehindBalancers(c.Context())
		if err != nil {
			return err
		}
		defer split.Close()
		if !slices.Equal(split.Endpoints(), c.Endpoints()) {
			all = getStatuses(c.Context(), split)
		}
	}
	answered := false
	var refused, unreached error
	for _, one := range all {
		err := one.err
		if err == nil {
			err = checkUnsealed(one.status)
		}
		answered = answered || one.err == nil
		isUnreached := errors.Is(err, client.ErrUnreachable)
		if isUnreached && unreached == nil {
			unreached = err
		}
		if !isUnreached && refused == nil {
			refused = err
		}
	}
	if answered || len(all) > 1 {
		if err := printStatuses(c.Session, all); err != nil {
			return err
		}
	}
	if refused != nil {
		return refused
	}
	return unreached
}

// checkUnsealed returns an error if a cluster member is sealed. A node that has not joined a cluster has no keys to unseal, which is
// no error.
func checkUnsealed(s *warderv1.GetStatusResponse) error {
	if !s.GetSealed() || !s.GetInitialised() {
		return nil
	}
	return failure.Refusal("fix the problems that its status lists, then run on its machine: warder operator unseal", "node %s is sealed", output.Safe(s.GetNodeId()))
}

func printStatuses(sess *session.Session, all []nodeStatus) error {
	if len(all) == 1 && !sess.JSON() {
		return sess.Show(nil, func(t *output.Table) { addStatusRows(t, all[0].status) })
	}
	type entry struct {
		Endpoint string         `json:"endpoint"`
		Status   json.Marshaler `json:"status,omitempty"`
		Error    string         `json:"error,omitempty"`
	}
	entries := make([]entry, len(all))
	for i, one := range all {
		entries[i].Endpoint = one.endpoint
		if one.err != nil {
			entries[i].Error = failure.Summary(one.err)
		} else {
			entries[i].Status = output.MessageJSON(one.status)
		}
	}
	return sess.Show(entries, func(t *output.Table) {
		addNoticeRows(t, latestStatus(all))
		addWarnings(t, all)
		t.AppendText("") // a new table
		t.Row("ENDPOINT", "NODE", "ROLE", "SEALED", "LEADER", "APPLIED", "BEHIND", "HSM", "AUDIT", "PROBLEMS")
		for _, one := range all {
			if one.err != nil {
				t.Row(one.endpoint, "", "", "", "", "", "", "", "", failure.Summary(one.err))
				continue
			}
			s := one.status
			t.Row(one.endpoint, s.GetNodeId(), output.Enum(s.GetRole()), output.YesNo(s.GetSealed()), s.GetLeaderId(), s.GetAppliedIndex(),
				formatStaleness(s), hsmState(s.GetHsm()), output.Enum(s.GetAuditMode()), strings.Join(s.GetProblems(), "; "))
		}
		t.AppendText("")
		addCalmRows(t, latestStatus(all))
	})
}

// addWarnings says each warning once, with the nodes that report it.
func addWarnings(t *output.Table, all []nodeStatus) {
	var warnings []string
	reporters := map[string][]string{}
	for _, one := range all {
		for _, warning := range one.status.GetWarnings() {
			if reporters[warning] == nil {
				warnings = append(warnings, warning)
			}
			reporters[warning] = slicesx.AppendNew(reporters[warning], one.status.GetNodeId())
		}
	}
	for _, warning := range warnings {
		noun := "node"
		if len(reporters[warning]) > 1 {
			noun = "nodes"
		}
		t.AppendText(fmt.Sprintf("warning: %s %s: %s\n", noun, output.Safe(strings.Join(reporters[warning], ", ")), output.Safe(warning)))
	}
}

// addStatusRows begins with what needs attention.
func addStatusRows(t *output.Table, s *warderv1.GetStatusResponse) {
	t.Rows("problem", s.GetProblems())
	addNoticeRows(t, s)
	t.Rows("warning", s.GetWarnings())
	t.Row("node", s.GetNodeId())
	t.Row("cluster", strings.TrimSpace(s.GetClusterName()+" "+s.GetClusterId()))
	t.Row("trust domain", s.GetTrustDomain())
	t.Row("version", s.GetVersion())
	t.Row("initialised", output.YesNo(s.GetInitialised()))
	t.Row("sealed", output.YesNo(s.GetSealed()))
	t.Row("role", output.Enum(s.GetRole()))
	t.Row("leader", s.GetLeaderId())
	t.Row("members", s.GetMembers())
	t.Row("applied", s.GetAppliedIndex())
	t.Row("behind", formatStaleness(s))
	h := s.GetHsm()
	t.Row("hsm", hsmState(h))
	t.Row("hsm token", fmt.Sprintf("%s, serial %s, module %s", h.GetTokenLabel(), h.GetSerial(), h.GetModule()))
	t.RowIfSet("hsm credentials", h.GetCredentials())
	t.Row("root key", h.GetRootKeyFingerprint())
	t.Row("node key", h.GetNodeKeyFingerprint())
	k := s.GetKeyring()
	t.Row("keyring", fmt.Sprintf("epoch %d, data key %d (%d held), %d recipients", k.GetEpoch(), k.GetActiveDataKey(), k.GetDataKeys(), k.GetRecipients()))
	if k.GetWeakestRootKeyBits() == smallRootKeyBits {
		t.Row("strength", "112 bits, because a node has a root key RSA-2048")
	}
	t.Row("audit", output.Enum(s.GetAuditMode()))
	if s.GetDevMode() {
		t.Row("development", "yes: not for production")
	}
	for _, broker := range s.GetBrokers() {
		t.Row("exchange", brokerStatusText(broker))
	}
	addCalmRows(t, s)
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

const smallRootKeyBits = 2048

func hsmState(h *warderv1.HsmStatus) string {
	switch {
	case h == nil:
		return ""
	case !h.GetHealthy():
		return "failing"
	case h.GetSoftware():
		return "healthy (software)"
	case h.GetRootKeyBits() == smallRootKeyBits:
		return "healthy (RSA-2048)"
	}
	return "healthy"
}

func newOperatorStatusCmd(sess *session.Session) *cobra.Command {
	return command.WithSocket(&cobra.Command{
		Use:     "status",
		Short:   "Show the cluster's members and its latest rotations or, with --socket, the status of the node on this machine",
		Example: "  warder operator status",
		PreRun: func(cmd *cobra.Command, _ []string) {
			if cmd.Flags().Changed("socket") {
				extendTimeoutForKeygen(sess)
			}
		},
		RunE: sess.Call(func(c *session.Client) error {
			if c.Cmd.Flags().Changed("socket") {
				return showStatuses(c)
			}
			return showMembersAndRotations(c.Context(), c)
		}),
	})
}

func showMembersAndRotations(ctx context.Context, c *session.Client) error {
	reply, err := c.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{})
	if err != nil {
		return err
	}
	rotations, err := latestRotations(ctx, c)
	if err != nil {
		return err
	}
	result := map[string]any{"members": output.MessageListJSON(reply.GetMembers()), "rotations": output.MessageListJSON(rotations)}
	return c.Show(result, func(t *output.Table) {
		t.Row("NODE", "ROLE", "VOTER", "CLUSTER ADDRESS", "API ADDRESS", "ROOT KEY", "JOINED")
		for _, m := range reply.GetMembers() {
			t.Row(m.GetId(), output.Enum(m.GetRole()), output.YesNo(m.GetVoter()), m.GetClusterAddress(), m.GetApiAddress(), m.GetRootKeyFingerprint(), output.Time(m.GetJoinedAt()))
		}
		for _, rotation := range rotations {
			t.AppendText("\n")
			addRotationRows(t, rotation)
		}
	})
}

// latestRotations returns the last rotation of the root or data keys, and the last rotation of the CA. Either may be missing.
func latestRotations(ctx context.Context, c *session.Client) (rotations []*warderv1.RotationStatus, err error) {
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

// latestStatus returns the status of the node that has applied the most log entries. That node has the newest cluster-wide data.
func latestStatus(all []nodeStatus) (latest *warderv1.GetStatusResponse) {
	for _, one := range all {
		if one.err == nil && !one.status.GetSealed() && one.status.GetAppliedIndex() >= latest.GetAppliedIndex() {
			latest = one.status
		}
	}
	return latest
}

// addBotRows lists the bots that have a next step, or the others.
func addBotRows(t *output.Table, s *warderv1.GetStatusResponse, needAttention bool) {
	for _, bot := range s.GetBots() {
		if (bot.GetNextStep() != "") == needAttention {
			t.Row("bot", strings.TrimSpace(fmt.Sprintf("%s is %s. %s %s", output.BotName(bot), output.BotState(bot), bot.GetReason(), bot.GetNextStep())))
		}
	}
}

// addCalmRows lists the recovery set-up, and the bots that need nothing.
func addCalmRows(t *output.Table, s *warderv1.GetStatusResponse) {
	t.RowIfSet("turned off", strings.Join(s.GetProductsOff(), ", "))
	if r := s.GetRecovery(); r != nil {
		t.Row("recovery", fmt.Sprintf("key %s, %d of %d shares needed, last drill %s", r.GetKeyId(), r.GetThreshold(), len(r.GetHolders()), backup.LastDrillText(r)))
	}
	addBotRows(t, s, false)
	if more := s.GetMoreBots(); more > 0 {
		t.Row("bot", fmt.Sprintf("%d more; list them with: warder bot list", more))
	}
}

// addNoticeRows lists the bots that need attention, halts of trading, identities whose certificate expires soon or has expired, and
// operators that got a certificate over a node's local socket.
func addNoticeRows(t *output.Table, s *warderv1.GetStatusResponse) {
	if s.GetRehearsal() {
		t.Row("rehearsal", "this cluster is only a copy: it reaches no database, exchange, issuer or receiver, stores no backups, "+
			"and signs nothing for other systems")
	}
	addBotRows(t, s, true)
	for _, one := range s.GetHalts() {
		t.Row("trading halted", halts.Text(one))
	}
	for _, one := range s.GetEndingCertificates() {
		t.Row("certificate expires", output.Principal(one.GetPrincipal())+" at "+output.Time(one.GetNotAfter()))
	}
	if more := s.GetMoreEndingCertificates(); more > 0 {
		t.Row("certificate expires", fmt.Sprintf("%d more identities; list them with: warder identity list", more))
	}
	for _, one := range s.GetRecoveredOperators() {
		t.Row("recovered", fmt.Sprintf("%s got a certificate over the local socket of node %s at %s", output.Principal(one.GetPrincipal()), one.GetNodeId(), output.Time(one.GetIssuedAt())))
	}
}
