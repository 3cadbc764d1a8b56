package workload

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sync/errgroup"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload/history"
)

// maxFindings limits how many violations of one kind are shown.
const maxFindings = 20

// concurrentReads is how many credentials readAll reads at once. Each read waits for the leader, and a long test writes very many.
const concurrentReads = 32

// Finish stops the clients, waits until every node is ready, and fails the test if a check finds a violation.
func (w *Workload) Finish(t testing.TB) {
	t.Helper()
	w.Stop()
	for _, n := range w.cluster.Nodes {
		w.cluster.WaitReady(t, n)
	}
	findings := w.CollectViolations(t)
	for _, finding := range findings {
		t.Error(finding)
	}
	if len(findings) > 0 {
		saveHistory(t, w.history.Ops())
	}
	w.logSummary(t)
}

// CollectViolations stops the clients, and returns all violations in the recorded history and in the nodes' current state. All nodes must be
// ready.
func (w *Workload) CollectViolations(t testing.TB) []error {
	t.Helper()
	w.Stop()
	for _, n := range w.cluster.Nodes {
		w.RecordReadsFrom(t, n)
	}
	ops := w.history.Ops()
	w.mu.Lock()
	findings := slices.Clone(w.violations)
	w.mu.Unlock()
	for _, violations := range [][]error{
		history.CheckLinearizable(ops), history.CheckStaleness(ops, StalenessBound+clockTolerance), history.CheckUseLimits(ops),
		history.CheckRevocations(ops, StalenessBound+clockTolerance), w.compareStates(t), w.checkAuditLogs(t),
	} {
		findings = append(findings, violations[:min(len(violations), maxFindings)]...)
	}
	if out, err := w.cluster.TryRun(w.auditVerifyArgs()...); err != nil {
		findings = append(findings, fmt.Errorf("%w: %s", err, out))
	}
	return findings
}

// Linearizable reports whether the reads and writes recorded so far are linearizable. It does not stop the clients.
func (w *Workload) Linearizable() bool { return len(history.CheckLinearizable(w.history.Ops())) == 0 }

// CheckNode checks that a node has every acknowledged write. Stop must have been called.
func (w *Workload) CheckNode(t testing.TB, n *testcluster.Node) {
	t.Helper()
	ops := append(w.history.Ops(), w.readAll(t, n)...)
	for _, violation := range history.CheckStaleness(ops, StalenessBound+clockTolerance) {
		t.Error(violation)
	}
}

// RecordReadsFrom reads every written credential from a node, and adds the reads to the history. The clients may still be running.
func (w *Workload) RecordReadsFrom(t testing.TB, n *testcluster.Node) {
	t.Helper()
	for _, op := range w.readAll(t, n) {
		w.history.Add(op)
	}
}

// readAll sends a node one linearizable read for each credential that was ever written.
func (w *Workload) readAll(t testing.TB, n *testcluster.Node) []history.Op {
	t.Helper()
	names := map[string]bool{}
	for _, op := range w.history.Ops() {
		if op.Kind == history.Write {
			names[op.Key] = true
		}
	}
	certificate := w.cluster.OperatorCertificate(t)
	node, err := w.dialNode(n, &certificate, "")
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	sorted := slices.Sorted(maps.Keys(names))
	reads := make([]history.Op, len(sorted))
	var readers errgroup.Group
	readers.SetLimit(concurrentReads)
	for i, name := range sorted {
		readers.Go(func() error { reads[i] = readCredential(node, name, true); return nil })
	}
	_ = readers.Wait() // the reads contain the failures
	for i, name := range sorted {
		if reads[i].Outcome != history.Done {
			reads[i] = readUntilAnswered(t, node, name)
		}
	}
	return reads
}

// readUntilAnswered reads a credential until the node answers. Even a ready node may have no leader for a moment.
func readUntilAnswered(t testing.TB, node *nodeClient, name string) history.Op {
	t.Helper()
	var op history.Op
	testcluster.Eventually(t, "node "+node.node+" returns "+name, requestTimeout*5, func() error {
		if op = readCredential(node, name, true); op.Outcome != history.Done {
			return fmt.Errorf("%s", op)
		}
		return nil
	})
	return op
}

// auditVerifyArgs returns the command with which an operator verifies the audit logs of all nodes.
func (w *Workload) auditVerifyArgs() []string {
	args := []string{"audit", "verify"}
	for _, n := range w.cluster.Nodes {
		args = append(args, "--endpoint", n.Endpoint())
	}
	return args
}

// saveHistory writes the history to a file that is kept after the test.
func saveHistory(t testing.TB, ops []history.Op) {
	t.Helper()
	dir, err := os.MkdirTemp("", "warder-history-")
	if err != nil {
		t.Error(err)
		return
	}
	path := filepath.Join(dir, "history.jsonl")
	if err := history.WriteFile(path, ops); err != nil {
		t.Error(err)
		return
	}
	t.Logf("the recorded history is in %s", path)
}

// logSummary logs how many requests of each kind were sent.
func (w *Workload) logSummary(t testing.TB) {
	counts := map[string]int{}
	for _, op := range w.history.Ops() {
		counts[string(op.Kind)+" "+string(op.Outcome)]++
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	answered := 0
	for _, ids := range w.answered {
		answered += len(ids)
	}
	t.Logf("%d requests answered, %d writes acknowledged; operations: %v; failures: %v", answered, w.writes, counts, w.failures)
}

// RequireNoFaults fails the test if a request failed for a reason that only a fault can cause. It is for tests without faults.
func (w *Workload) RequireNoFaults(t testing.TB) {
	t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	reasons := []string{unreachable, reasonName(warderv1.Reason_REASON_LIMIT_REACHED)} // LIMIT_REACHED is expected if an HSM is full
	for _, reason := range toleratedFailureReasons() {
		reasons = append(reasons, reasonName(reason))
	}
	for _, reason := range reasons {
		if w.failures[reason] > 0 {
			t.Errorf("%d requests failed with reason %q, although no fault was injected", w.failures[reason], reason)
		}
	}
}
