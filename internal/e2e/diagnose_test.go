//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// diagnoser runs "warder diagnose" with some flags.
type diagnoser struct {
	cluster *testcluster.Cluster
	flags   []string
}

// on returns a diagnoser that uses a node's local socket.
func (d diagnoser) on(n *testcluster.Node) diagnoser {
	return diagnoser{d.cluster, []string{"--socket", n.Socket()}}
}

// await waits until the command has the exit code, and its output matches all patterns. A finding and its remedy count as one line.
func (d diagnoser) await(t *testing.T, code int, patterns ...string) {
	t.Helper()
	testcluster.Eventually(t, "the diagnosis is right", 2*time.Minute, func() error {
		out, err := d.cluster.TryRun(append([]string{"diagnose"}, d.flags...)...)
		if exit, ok := errors.AsType[*exec.ExitError](err); (err == nil) != (code == 0) || (ok && exit.ExitCode() != code) {
			return fmt.Errorf("want the exit code %d:\n%s", code, out)
		}
		joined := strings.ReplaceAll(out, "\n  next:", " next:")
		for _, pattern := range patterns {
			if !regexp.MustCompile("(?m)^" + pattern).MatchString(joined) {
				return fmt.Errorf("want %s in:\n%s", pattern, out)
			}
		}
		return nil
	})
}

// TestDiagnoseClusterFaults causes one fault after the other. The command must name each with its remedy, and none after the repair.
func TestDiagnoseClusterFaults(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{Prepare: testcluster.UseAdjustableClock})
	d, n1, n2, n3 := diagnoser{cluster: cluster}, cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	d.await(t, 0, `n1 +ok +ok +ok `, `n2 +ok +ok +ok `, `n3 +ok +ok +ok `)

	t.Run("sealed", func(t *testing.T) {
		cluster.Run(t, "operator", "seal", "--yes", "--socket", n3.Socket())
		d.await(t, 2, `fault \(service\) on n3: the node is sealed.*next: .*--socket`)
		d.on(n3).await(t, 2, `n3 +fault +ok +ok `, `fault .*an operator has sealed.*next: .*warder operator unseal`)
		cluster.Run(t, "operator", "unseal", "--socket", n3.Socket())
	})
	t.Run("wrong clock", func(t *testing.T) {
		n3.SetClockOffset(t, -5*time.Second)
		d.await(t, 0, `warning \(clock\) on n3: the node's clock is 5s behind`)
		n3.SetClockOffset(t, 5*time.Minute)
		d.await(t, 2, `fault \(clock\) on n3: .*ahead.*next: .*set-ntp`)
		n3.SetClockOffset(t, -48*time.Hour)
		d.await(t, 2, `fault \(clock\) on n3: .*48h0m0s behind.*next: .*set-ntp`, `warning \(clock\) on n1, n2: the clock of n3 is 48h0m0s behind`)
		n3.SetClockOffset(t, 0)
	})
	t.Run("hanging node", func(t *testing.T) {
		n3.Pause()
		defer n3.Resume()
		d.await(t, 2, `fault \(service\) on n3: `, `fault \(quorum\) on n1, n2: n3 does not respond.*next: .*warder operator remove n3`)
	})
	t.Run("no quorum", func(t *testing.T) {
		for _, n := range cluster.Nodes {
			n.Kill()
		}
		d.await(t, 1, `fault \(service\) on `+n1.Endpoint()+`: cannot connect`)
		n1.Start(t)
		const noQuorum = `fault \(quorum\) on n1: no quorum: the node reaches 1 of 3 voters.*next: .*recover-quorum`
		d.await(t, 2, noQuorum, `fault \(service\) on n2: cannot connect`)
		d.on(n1).await(t, 2, noQuorum)
		n2.Start(t)
		n3.Start(t)
		d.await(t, 0)
	})
	t.Run("expired operator", func(t *testing.T) {
		for _, n := range cluster.Nodes {
			n.SetClockOffset(t, 31*24*time.Hour)
		}
		d.await(t, 2, `fault \(certificates\) .*has expired.*next: .*--socket`)
		d.on(n1).await(t, 0, `warning \(certificates\) on n1: identities whose`, `warning \(clock\) on this machine`)
	})
	t.Run("invalid node certificate", func(t *testing.T) {
		for _, n := range cluster.Nodes {
			n.SetClockOffset(t, 400*24*time.Hour) // the nodes renew their certificates, which are then not valid yet for the caller
		}
		d.await(t, 1, `fault \(certificates\) .*the certificate of the node .* is not valid now.*next: check the clock`)
	})
}

func TestDiagnoseHSMFaults(t *testing.T) {
	t.Parallel()
	hsm := testcluster.NewSoftHSMWithoutProxy(t)
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: hsm.Config})
	d, member, newNode := diagnoser{cluster: cluster}, cluster.Nodes[0], cluster.Add(t)
	for _, n := range cluster.Nodes {
		n.Stop()
		hsm.SetPIN(t, n, testcluster.WrongPIN)
		n.Start(t)
		d.on(n).await(t, 2, `fault \(hsm\) .*PIN refused.*next: correct the PIN`)
	}
	d.on(newNode).await(t, 2, `fault .*belongs to no cluster.*next: .*operator join`)
	d.await(t, 2, `fault .*sealed: hsm PIN refused`)
	hsm.SetPIN(t, member, "")
	cluster.Run(t, "operator", "unseal", "--socket", member.Socket())
	d.await(t, 0)

	if err := os.RemoveAll(hsm.TokenDir(member)); err != nil {
		t.Fatal(err)
	}
	d.await(t, 2, `n1 +(ok|warning) `, `fault \(hsm\) on n1: the HSM does not work.*next: `)
}

// TestRemovalKeepsTheQuorum tries to remove a running node right after another one has died, before any timeout can have passed.
func TestRemovalKeepsTheQuorum(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{})
	for _, role := range []string{"follower", "leader"} {
		dead := cluster.Leader(t)
		if role == "follower" {
			dead = cluster.Others(dead)[0]
		}
		alive := cluster.Others(dead)
		dead.Kill()
		for i, target := range alive {
			testcluster.Eventually(t, "the removal is refused after the death of a "+role, time.Minute, func() error {
				out, err := cluster.TryRun("operator", "remove", target.ID, "--yes", "--endpoint", alive[1-i].Endpoint())
				if err == nil {
					return testcluster.Permanent(errors.New("the node was removed"))
				}
				if !strings.Contains(out, "would not be a majority: start the stopped nodes") {
					return err // for example during an election
				}
				return nil
			})
		}
		cluster.CreateWorkload(t, "default", "after-"+role)
		dead.Start(t)
		cluster.WaitReady(t, dead)
	}
}
