//go:build e2e

package e2e_test

import (
	"fmt"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testcluster"
)

// notifiedCluster is a cluster with a receiver and a heartbeat, in a namespace of bots.
type notifiedCluster struct {
	*testcluster.Cluster
	receivers *stubreceiver.Server
	count     int // of the messages that the test has awaited
}

func newNotifiedCluster(t *testing.T, nodes int) *notifiedCluster {
	c := &notifiedCluster{receivers: stubreceiver.New(t)}
	c.Cluster = testcluster.New(t, testcluster.Options{Nodes: nodes, RoundTrip: "200ms", Config: func(testing.TB, *testcluster.Node) string {
		return "dev: true\nnotify:\n  private_networks: [127.0.0.0/8]\n"
	}})
	for _, kind := range []string{"slack", "heartbeat"} {
		request := &warderv1.PutCredentialRequest{Namespace: "trading", Name: kind, Profile: "static"}
		for name, value := range c.receivers.Fields(kind) {
			request.Fields = append(request.Fields, &warderv1.SecretField{Name: name, Value: []byte(value)})
		}
		if _, err := c.Client.Credentials.PutCredential(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		c.Run(t, "notify", "add", "trading/"+kind, "--type", kind, "--linearizable")
	}
	testcluster.Sleep(t, 3*time.Second) // each node notes once in a second that it runs
	return c
}

// await waits for a message, and fails if there is any other new one.
func (c *notifiedCluster) await(t *testing.T, text string) {
	t.Helper()
	began := time.Now()
	testcluster.Eventually(t, "the receiver has "+text, 5*time.Minute, func() error {
		if all := c.receivers.Messages("slack", ""); len(all) <= c.count {
			return fmt.Errorf("it has %v", all)
		}
		return nil
	})
	c.count++
	if all := c.receivers.Messages("slack", ""); len(all) != c.count || len(c.receivers.Messages("slack", text)) != 1 {
		t.Fatalf("want %q, got %v", text, all)
	}
	t.Logf("after %s: %s", time.Since(began).Round(time.Second), c.receivers.Messages("slack", text)[0].Text)
}

func TestTheOnlyNodeSaysThatItWasKilled(t *testing.T) {
	c := newNotifiedCluster(t, 1)
	only := c.Nodes[0]
	only.Kill()
	only.Start(t)
	c.await(t, "It crashed")
}

func TestEachLossOfANodeHasOneMessage(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes three minutes")
	}
	c := newNotifiedCluster(t, 3)
	first := c.Leader(t)
	first.Kill()
	c.Client = c.Dial(t, c.Others(first)...)
	c.await(t, "node "+first.ID+" is down")
	testcluster.Sleep(t, 3*time.Second) // the leader stores that the message has arrived
	c.Run(t, "operator", "step-down", "--yes")
	testcluster.Sleep(t, 65*time.Second) // a second message would have come by now
	first.Start(t)
	c.await(t, "node "+first.ID+" was down, and is back")
	for _, n := range c.Others(first) {
		n.Stop()
	}
	testcluster.Sleep(t, 10*time.Second) // until the node notices
	pings := len(c.receivers.Messages("heartbeat", ""))
	c.await(t, "node "+first.ID+" has no quorum")
	if later := len(c.receivers.Messages("heartbeat", "")); pings == 0 || later != pings {
		t.Errorf("the heartbeat had %d pings with a quorum, and %d without", pings, later-pings)
	}
}
