//go:build e2e

package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// clockSkewBound is the setting clock_skew_bound. Nodes also accept tokens for so long after their expiry time.
const clockSkewBound = 2 * time.Second

// TestWrongClock changes one node's clock under load. The node must report its clock and refuse clients, while the other nodes
// continue. After the clock is corrected, everything must be as if nothing had happened.
func TestWrongClock(t *testing.T) {
	t.Parallel()
	type step struct {
		name    string
		offsets []time.Duration
	}
	steps := []step{
		{"a step back by two hours", []time.Duration{time.Hour, -time.Hour}},
		{"five minutes ahead", []time.Duration{5 * time.Minute}},
		{"five minutes behind", []time.Duration{-5 * time.Minute}},
		{"thirty days ahead", []time.Duration{30 * 24 * time.Hour}},
	}
	cluster := testcluster.New(t, testcluster.Options{Prepare: testcluster.UseAdjustableClock, Config: func(testing.TB, *testcluster.Node) string {
		return "dev: true\nclock_skew_bound: " + clockSkewBound.String() + "\n"
	}})
	load := workload.Start(t, cluster)
	load.WaitForWrites(t, 20)
	for _, role := range []string{"leader", "follower"}[:shortOrLong(1, 2)] {
		for _, step := range steps[:shortOrLong(1, len(steps))] {
			t.Run(role+"/"+step.name, func(t *testing.T) {
				victim := cluster.Leader(t)
				if role == "follower" {
					victim = cluster.Others(victim)[0]
				}
				for _, offset := range step.offsets {
					testClockOffset(t, cluster, load, victim, offset)
				}
				victim.SetClockOffset(t, 0)
				cluster.WaitReady(t, victim)
				load.WaitForWrites(t, 20)
			})
		}
	}
	t.Run("wrong at the start", func(t *testing.T) {
		victim := cluster.Others(cluster.Leader(t))[0]
		victim.Kill()
		victim.SetClockOffset(t, 5*time.Minute)
		victim.Start(t)
		waitForClockProblem(t, cluster, victim)
		load.WaitForWrites(t, 20)
		victim.SetClockOffset(t, 0)
		cluster.WaitReady(t, victim)
	})
	load.Finish(t)
}

// testClockOffset changes a node's clock, and checks the reactions of this node and of the others.
func testClockOffset(t testing.TB, cluster *testcluster.Cluster, load *workload.Workload, victim *testcluster.Node, offset time.Duration) {
	t.Helper()
	others := cluster.Dial(t, cluster.Others(victim)...)
	token := issueShortToken(t, others)
	issued := time.Now()
	victim.SetClockOffset(t, offset)
	waitForClockProblem(t, cluster, victim)
	load.WaitForWrites(t, 30)
	checkTokenLifetime(t, others, token, issued)
}

// waitForClockProblem waits until a node reports that its clock is wrong, and checks that it refuses clients.
func waitForClockProblem(t testing.TB, cluster *testcluster.Cluster, victim *testcluster.Node) {
	t.Helper()
	node := cluster.Dial(t, victim)
	testcluster.Eventually(t, "the node reports its wrong clock", time.Minute, func() error {
		return errors.Join(checkNotReady(t, victim), checkStatusNamesClock(cluster, victim))
	})
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	_, err := node.Credentials.ListCredentials(ctx, &warderv1.ListCredentialsRequest{Namespace: "default"})
	if got := reason.Of(err); got != warderv1.Reason_REASON_STALE {
		t.Errorf("a node with a wrong clock answers %v (%v); want STALE", got, err)
	}
}

// checkNotReady returns an error if /readyz says that the node is ready.
func checkNotReady(t testing.TB, n *testcluster.Node) error {
	conn, err := rawhttp.Dial(t.Context(), n.API, sourceAddress(1), nil)
	if err != nil {
		return err
	}
	defer conn.Close()
	status, err := conn.Get("/readyz")
	if err == nil && status == http.StatusOK {
		err = errors.New("/readyz says that the node is ready")
	}
	return err
}

// checkStatusNamesClock returns an error unless the node's status reports a problem with its clock. It asks over the local socket,
// because a node whose clock is behind rejects new client certificates as not yet valid.
func checkStatusNamesClock(cluster *testcluster.Cluster, n *testcluster.Node) error {
	status, err := cluster.TryRun("operator", "status", "--socket", n.Socket())
	if err == nil && !strings.Contains(status, "clock") {
		err = fmt.Errorf("the status does not name the clock: %s", status)
	}
	return err
}

// shortTokenLifetime is the lifetime of a token whose expiry is checked.
const shortTokenLifetime = 8 * time.Second

func issueShortToken(t testing.TB, c *client.Client) *warderv1.IssueTokenResponse {
	t.Helper()
	token, err := c.Tokens.IssueToken(t.Context(), &warderv1.IssueTokenRequest{Ttl: durationpb.New(shortTokenLifetime), Grants: []*warderv1.Grant{{
		Actions: []string{"credential.reveal"}, Resource: &warderv1.Resource{Type: "credential", Namespace: "default", Name: "any"},
	}}})
	if err != nil {
		t.Fatal(err)
	}
	return token
}

// checkTokenLifetime checks that nodes with a correct clock accept a token until it expires, and not much longer.
func checkTokenLifetime(t testing.TB, c *client.Client, token *warderv1.IssueTokenResponse, issued time.Time) {
	t.Helper()
	for active := true; active; {
		response, err := c.Tokens.InspectToken(t.Context(), &warderv1.InspectTokenRequest{Token: token.GetToken()})
		age := time.Since(issued)
		switch {
		case err != nil:
			t.Fatalf("inspect a token: %v", err)
		case !response.GetActive() && age < shortTokenLifetime-time.Second: // its times are whole seconds
			t.Fatalf("a token with a lifetime of %s expired after %s", shortTokenLifetime, age)
		case response.GetActive() && age > shortTokenLifetime+clockSkewBound+2*time.Second:
			t.Fatalf("a token with a lifetime of %s is still valid after %s", shortTokenLifetime, age)
		}
		active = response.GetActive()
		testcluster.Sleep(t, 200*time.Millisecond)
	}
}

// TestExpiredOperatorsGetBackIn sets every node's clock a month ahead, so that the only operator's certificate expires. An operator
// certificate that is then issued over one node's local socket must work, and the status of every node must show that it was issued.
func TestExpiredOperatorsGetBackIn(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{Prepare: testcluster.UseAdjustableClock})
	for _, n := range cluster.Nodes {
		n.SetClockOffset(t, 31*24*time.Hour)
	}
	testcluster.Eventually(t, "the operator's certificate has expired on every node", time.Minute, func() error {
		for _, n := range cluster.Nodes {
			if text, err := cluster.TryRun("identity", "list", "--endpoint", n.Endpoint()); err == nil || !strings.Contains(text, "CERTIFICATE_EXPIRED") {
				return fmt.Errorf("node %s answers %s", n.ID, text)
			}
		}
		return nil
	})
	dir := filepath.Join(cluster.Dir, "rescue")
	cluster.Run(t, "operator", "certificate", "rescue", "--socket", cluster.Nodes[0].Socket(), "--out", dir)
	contextFile := filepath.Join(dir, "context.yaml")
	cluster.Run(t, "identity", "issue", "operator:system/admin", "--context", contextFile, "--out", filepath.Join(cluster.Dir, "renewed"))
	for _, n := range cluster.Nodes {
		testcluster.Eventually(t, "the status shows the new operator certificate", time.Minute, func() error {
			status, err := cluster.TryRun("status", "--context", contextFile, "--endpoint", n.Endpoint())
			if err == nil && !strings.Contains(status, "operator:system/rescue got a certificate over the local socket of node "+cluster.Nodes[0].ID) {
				err = fmt.Errorf("the status is %s", status)
			}
			return err
		})
	}
}
