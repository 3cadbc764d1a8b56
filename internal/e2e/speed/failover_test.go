//go:build e2e

package speed_test

import (
	"fmt"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// TestFailover kills the leader (kill -9) under load, and measures the time until the next write is acknowledged.
func TestFailover(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Options{Config: testcluster.NewSoftHSMWithoutProxy(t).Config})
	load := workload.Start(t, cluster)
	var seconds []float64
	for kill := range shortOrLong(1, 20) {
		leader := cluster.Leader(t)
		others := cluster.Dial(t, cluster.Others(leader)...)
		load.WaitForWrites(t, 20)
		leader.Kill()
		start := time.Now()
		for attempt := 0; !write(t, others, fmt.Sprintf("%d-%d", kill, attempt)); attempt++ { // a new name, because a failed write may still take effect
			if time.Since(start) > 30*time.Second {
				t.Fatal("no write was acknowledged in 30 seconds")
			}
		}
		seconds = append(seconds, time.Since(start).Seconds())
		leader.Start(t)
		cluster.WaitReady(t, leader)
	}
	load.Finish(t)
	r := &table{title: "Failover: from kill -9 of the leader to the next acknowledged write", columns: []string{"kills", "seconds, median (range)"}}
	r.add(fmt.Sprint(len(seconds)), spread(seconds))
	r.publish(t)
}

// write stores a credential and reports whether that was acknowledged.
func write(t testing.TB, c *client.Client, name string) bool {
	_, err := c.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
		Namespace: "failover", Name: name, Profile: "static", Fields: []*warderv1.SecretField{{Name: "secret", Value: []byte("x")}},
	})
	return err == nil
}
