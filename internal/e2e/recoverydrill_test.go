//go:build e2e

package e2e_test

import (
	"errors"
	"math"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// TestRecoveryDrillIsReported sets up recovery with SoftHSM, and replaces the set-up. A drill with the old shares fails, and one with
// the new shares passes. The status, the metrics and the audit log must show each step.
func TestRecoveryDrillIsReported(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: testcluster.NewSoftHSMWithoutProxy(t).Config})
	node := cluster.Nodes[0]
	wantOutput := func(pattern string, args ...string) {
		t.Helper()
		if out, _ := cluster.TryRun(args...); !regexp.MustCompile(pattern).MatchString(out) {
			t.Errorf("warder %s: want %q in:\n%s", strings.Join(args, " "), pattern, out)
		}
	}
	wantMetrics := func(configured float64, drilled bool) {
		t.Helper()
		got, at := node.Metric(t, "warder_recovery_configured"), node.Metric(t, "warder_recovery_drill_timestamp_seconds")
		if got != configured || (at != 0) != drilled {
			t.Errorf("got configured %v and drill time %v; want %v and drilled = %t", got, at, configured, drilled)
		}
	}
	setUp := func() (drill []string) {
		dir := filepath.Join(t.TempDir(), "shares")
		cluster.Run(t, "recovery", "setup", "--socket", node.Socket(), "--yes", "--out", dir, "--threshold", "2", "--holder", "a", "--holder", "b", "--holder", "c")
		return []string{"recovery", "drill", "--share", filepath.Join(dir, "a.txt"), "--share", filepath.Join(dir, "c.txt")}
	}

	wantOutput(`warning +recovery is not set up`, "status")
	wantMetrics(0, false)
	oldDrill, newDrill := setUp(), setUp()
	testcluster.Eventually(t, "the data keys are rotated", time.Minute, func() error {
		if out := cluster.Run(t, "status"); !strings.Contains(out, "data key 3 (1 held)") { // the second backup key got data key 2
			return errors.New(out)
		}
		return nil
	})
	node.Kill()
	node.Start(t)
	cluster.WaitReady(t, node)

	wantOutput(`drill failed: share of another recovery set-up`, oldDrill...)
	wantOutput(`2 of 3 shares needed, last drill never`, "status")
	wantMetrics(1, false)
	wantOutput(`(?s)drill +passed.*recovers hsm keys +yes`, newDrill...)
	wantOutput(`last drill 20`, "status")
	wantMetrics(1, true)
	wantOutput(`(?s)deny.*allow`, "audit", "search", "--action", "recovery.drill")

	cluster.Run(t, "operator", "seal", "--socket", node.Socket(), "--yes")
	if got := node.Metric(t, "warder_recovery_configured"); !math.IsNaN(got) {
		t.Errorf("a sealed node reports configured = %v; want NaN", got)
	}
}
