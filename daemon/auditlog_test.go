package daemon_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// incidentOf returns the incident id in a refusal.
func incidentOf(t *testing.T, refusal testnode.Answer) string {
	t.Helper()
	var told struct {
		Details []struct{ Debug struct{ IncidentID string } }
	}
	if err := json.Unmarshal(refusal.Body, &told); err != nil || len(told.Details) == 0 || told.Details[0].Debug.IncidentID == "" {
		t.Fatalf("the refusal has no incident: %v, %s", err, refusal.Body)
	}
	return told.Details[0].Debug.IncidentID
}

// searchAuditLog returns the indexes of the records that match.
func searchAuditLog(t *testing.T, n *testnode.Node, query *warderv1.SearchAuditRequest) []*warderv1.TailAuditResponse {
	t.Helper()
	reply, err := n.Client.Audit.SearchAudit(t.Context(), query)
	if err != nil {
		t.Fatal(err)
	}
	if reply.GetNodeId() != n.Config.Node || reply.GetMore() {
		t.Fatalf("node %q, more %v", reply.GetNodeId(), reply.GetMore())
	}
	return reply.GetEntries()
}

// TestSearchFindsRefusalInAuditLog searches the audit log for a refusal: by the incident id that the caller got, and by caller, action,
// resource and decision.
func TestSearchFindsRefusalInAuditLog(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, bot := startNodeWithBot(t)
		refused := n.Post(t, bot, "/warder.v1.KeyService/RotateKey", `{"namespace":"default","name":"gone"}`)
		incident := incidentOf(t, refused)
		who := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "bot"}
		for name, query := range map[string]*warderv1.SearchAuditRequest{
			"incident id":                           {RequestId: incident},
			"caller, action, resource and decision": {Principal: who, Action: "key.rotate", Resource: &warderv1.Resource{Type: "key", Namespace: "default", Name: "gone"}, Decision: warderv1.Decision_DECISION_DENY},
		} {
			ids := []string{}
			for _, entry := range searchAuditLog(t, n, query) {
				ids = append(ids, entry.GetRecord().GetRequestId())
			}
			if !slices.Equal(ids, []string{incident}) {
				t.Errorf("search by %s: %v, want %s", name, ids, incident)
			}
		}
		n.CheckReason(t, "an unknown action", n.Operator, "/warder.v1.AuditService/SearchAudit", `{"action":"key.rotated"}`, "INVALID_ARGUMENT")
		n.CheckReason(t, "a caller without the right", bot, "/warder.v1.AuditService/SearchAudit", `{}`, "PERMISSION_DENIED")
	})
}

// awaitAnchor waits until the cluster has an anchor that covers the node's last audit record of an action.
func awaitAnchor(t *testing.T, n *testnode.Node, action string) {
	t.Helper()
	records := searchAuditLog(t, n, &warderv1.SearchAuditRequest{Action: action})
	if len(records) == 0 {
		t.Fatalf("no audit record of %s", action)
	}
	last := records[len(records)-1].GetIndex()
	testnode.Eventually(t, "the audit record is anchored", func() error {
		reply, err := n.Client.Audit.GetAuditCheckpoint(t.Context(), &warderv1.GetAuditCheckpointRequest{})
		origin, _, _ := strings.Cut(string(reply.GetCheckpoint()), "\n")
		if err == nil && !slices.ContainsFunc(reply.GetAnchors(), func(a *warderv1.AuditAnchor) bool { return a.GetOrigin() == origin && a.GetSize() > last }) {
			err = fmt.Errorf("no anchor of %s covers record %d", origin, last)
		}
		return err
	})
}

// TestStoppingNodeAnchorsItsWholeLog deletes the log of a stopped node. The cluster must know how many entries are lost.
func TestStoppingNodeAnchorsItsWholeLog(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		n.Config.Audit.AnchorInterval = 10 * time.Minute
		run := n.Launch(t)
		n.InitCluster(t)
		if _, err := n.Client.Audit.GetAuditCheckpoint(t.Context(), &warderv1.GetAuditCheckpointRequest{}); err != nil { // waits for the first anchor
			t.Fatal(err)
		}
		n.PutSecret(t, "default", "last")
		written := uint64(n.Metric(t, "warder_audit_records"))
		if err := errors.Join(run.End(), os.RemoveAll(filepath.Join(n.Config.DataDir, "audit"))); err != nil {
			t.Fatal(err)
		}
		n.Launch(t)
		n.AwaitReady(t)
		stored, err := n.Client.Audit.ListAuditAnchors(client.Linearizable(t.Context()), &warderv1.ListAuditAnchorsRequest{})
		current, checkpointErr := n.Client.Audit.GetAuditCheckpoint(t.Context(), &warderv1.GetAuditCheckpointRequest{})
		if err := errors.Join(err, checkpointErr); err != nil {
			t.Fatal(err)
		}
		origin, _, _ := strings.Cut(string(current.GetCheckpoint()), "\n")
		if !slices.ContainsFunc(stored.GetAnchors(), func(a *warderv1.AuditAnchor) bool { return a.GetOrigin() != origin && a.GetSize() >= written }) {
			t.Errorf("no anchor covers the %d entries of the deleted log: %v", written, stored.GetAnchors())
		}
	})
}

// TestLostAuditLogIsReported deletes a node's audit log while the node is stopped, or replaces it by an older copy. The node must
// work again after its start and report the loss. "warder audit verify" must fail until an operator acknowledges the loss.
func TestLostAuditLogIsReported(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		n.Config.Audit.AnchorInterval = time.Second
		run := n.Launch(t)
		n.InitCluster(t)
		folder, old := filepath.Join(n.Config.DataDir, "audit"), filepath.Join(t.TempDir(), "old")
		stopped := func(change func() error) {
			t.Helper()
			if err := run.End(); err != nil {
				t.Fatalf("the node ended with %v\n%s", err, n.Output)
			}
			if err := change(); err != nil {
				t.Fatal(err)
			}
			run = n.Launch(t)
			n.AwaitReady(t)
		}
		stopped(func() error { return os.CopyFS(old, os.DirFS(folder)) })
		if code, printed := n.RunCommand(t, "audit", "verify"); code != 0 || !strings.Contains(printed, "proved") || strings.Contains(printed, "lost") {
			t.Fatalf("a complete log: exit code %d\n%s", code, printed)
		}
		for name, loss := range map[string]func() error{
			"deleted": func() error { return os.RemoveAll(folder) },
			"replaced by an older copy": func() error {
				return errors.Join(os.RemoveAll(folder), os.CopyFS(folder, os.DirFS(old)))
			},
		} {
			n.PutSecret(t, "default", strings.Fields(name)[0])
			awaitAnchor(t, n, "credential.write") // the record that an attacker wants to remove
			stopped(loss)
			testnode.Eventually(t, "the node reports the lost log", func() error {
				status, err := n.Client.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
				if err == nil && (len(status.GetWarnings()) != 1 || len(status.GetProblems()) > 0) {
					err = fmt.Errorf("warnings %q, problems %q", status.GetWarnings(), status.GetProblems())
				}
				return err
			})
			if lost := testnode.MetricText(t, n.Metrics(t), "warder_audit_lost_logs"); lost != "1" {
				t.Errorf("%s: the metrics report %s lost logs", name, lost)
			}
			code, printed := n.RunCommand(t, "audit", "verify")
			hint := regexp.MustCompile(`audit acknowledge (\S+) --entries (\d+)`).FindStringSubmatch(printed)
			if code != 1 || hint == nil {
				t.Fatalf("%s: exit code %d\n%s", name, code, printed)
			}
			expectGap := func(who string, want bool) {
				_, _ = n.RunCommand(t, "identity", "create", who) // it may exist
				if _, printed := n.RunCommand(t, "identity", "exposure", who); strings.Contains(printed, "not covered") != want {
					t.Errorf("%s: the exposure of %s is\n%s", name, who, printed)
				}
			}
			expectGap("operator:shop/early", true)
			if code, printed := n.RunCommand(t, "audit", "acknowledge", hint[1], "--entries", hint[2], "--reason", name+", Datenträger 故障"); code != 0 {
				t.Fatalf("%s: acknowledging it: exit code %d\n%s", name, code, printed)
			}
			if code, printed := n.RunCommand(t, "audit", "verify"); code != 0 || !strings.Contains(printed, "operator:system/admin") || !strings.Contains(printed, name) {
				t.Errorf("%s, and acknowledged: exit code %d\n%s", name, code, printed)
			}
			time.Sleep(time.Second)
			expectGap("operator:shop/early", true)
			expectGap("operator:shop/"+strings.Fields(name)[0], false)
			if recorded := searchAuditLog(t, n, &warderv1.SearchAuditRequest{Action: "audit.acknowledge"}); len(recorded) != 1 {
				t.Errorf("%s: %d records of the acknowledgement", name, len(recorded))
			}
			testnode.Eventually(t, "the node has no warnings", func() error {
				status, err := n.Client.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
				if err == nil && len(status.GetWarnings()) > 0 {
					err = fmt.Errorf("%q", status.GetWarnings())
				}
				return err
			})
		}
		if err := run.End(); err != nil {
			t.Errorf("the node ended with %v", err)
		}
	})
}

// TestUnknownCallersDoNotFillTheAuditLog refuses many requests of unknown callers from one address. Neither the audit log nor the node's own
// log may grow with their number. The refused request of a known caller must be recorded at once.
func TestUnknownCallersDoNotFillTheAuditLog(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		stranger, mallory := n.Caller(t, nil), n.Workload(t, "default", "mallory")
		forged := n.Caller(t, forgedCertificate(t, &url.URL{Scheme: "spiffe", Host: testnode.TrustDomain, Path: "/ns/system/operator/admin"}))
		size, output, strangers := n.Metric(t, "warder_audit_records"), len(n.Output.String()), n.CountedRefusals(t)
		const times = 500
		for range times / 2 {
			n.CheckReason(t, "no certificate", stranger, testnode.RevealRPC, testnode.CredentialOne, "UNAUTHENTICATED")
			n.CheckReason(t, "a forged certificate", forged, testnode.RevealRPC, testnode.CredentialOne, "CERTIFICATE_UNKNOWN")
		}
		if counted := n.CountedRefusals(t) - strangers; counted != times {
			t.Errorf("%d of %d refusals are counted", counted, times)
		}
		if grown := n.Metric(t, "warder_audit_records") - size; grown > 2*2 { // shared records are written every minute, which may have happened once or twice
			t.Errorf("%d refusals of unknown callers added %d records", times, grown)
		}
		if grown := len(n.Output.String()) - output; grown > times {
			t.Errorf("%d refusals of unknown callers added %d bytes to the node's log", times, grown)
		}
		refused := n.Post(t, mallory, testnode.RevealRPC, testnode.CredentialOne)
		if found := searchAuditLog(t, n, &warderv1.SearchAuditRequest{RequestId: incidentOf(t, refused)}); len(found) != 1 || found[0].GetRecord().GetCount() != 0 {
			t.Errorf("a known caller's refusal: %v", found)
		}
	})
}

// TestAuditRecordIsEnoughToExplainRefusal finds a refused request in the audit log by its incident id. The record must have everything
// that TestPolicy needs to explain the decision.
func TestAuditRecordIsEnoughToExplainRefusal(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		ctx, admin := t.Context(), n.Admin()
		if err := admin.Put(ctx, "trading", "clerks", `permit (principal in Group::"trading/clerks", action == Action::"identity.create", resource) when { context.kind == "workload" };`); err != nil {
			t.Fatal(err)
		}
		clerk := n.CreateOperator(t, admin, "trading", "clerk", "clerks")
		err := clerk.Create(ctx, testnode.OperatorNamed("trading", "puppet"))
		refused, ok := errors.AsType[*client.Error](err)
		if !ok {
			t.Fatalf("create an operator: %v", err)
		}
		found, err := admin.Audit.SearchAudit(ctx, &warderv1.SearchAuditRequest{RequestId: refused.Incident})
		if err != nil || len(found.GetEntries()) != 1 {
			t.Fatalf("search %s: %v, %v", refused.Incident, found, err)
		}
		record := found.GetEntries()[0].GetRecord()
		why, err := admin.Policies.TestPolicy(ctx, &warderv1.TestPolicyRequest{
			Principal: record.GetPrincipal(), Action: record.GetAction(), Resource: record.GetResource(), Context: record.GetContext(),
		})
		if err != nil || why.GetDecision() != warderv1.Decision_DECISION_DENY {
			t.Fatalf("explain: %v, %v", why, err)
		}
		if got, want := fmt.Sprint(why.GetFindings()[0].GetPolicy(), why.GetFindings()[0].GetParts()), `trading/clerks#0[when { context.kind == "workload" }]`; got != want {
			t.Errorf("what would have to change: %s; want %s", got, want)
		}
	})
}
