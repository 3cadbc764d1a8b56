package daemon_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
	"warder/internal/version"
	"warder/keystore/kv"
)

// olderCluster is a recorded cluster whose nodes run this program. Commands go to the first node.
type olderCluster struct {
	*testnode.Fixture
	nodes []*testnode.Node
}

// withOlderCluster runs a test at the time at which an archive was recorded. No node runs yet.
func withOlderCluster(t *testing.T, archive string, test func(olderCluster)) {
	t.Parallel()
	dir := t.TempDir()
	testnode.RunTar(t, "--no-same-owner", "-xzf", archive, "-C", dir)
	text, err := os.ReadFile(filepath.Join(dir, recordedAtFile))
	testnode.FailOn(t, err)
	recordedAt, err := time.Parse(time.RFC3339, string(text))
	testnode.FailOn(t, err)
	memnet.TestAt(t, recordedAt.Add(time.Minute), func(t *testing.T) {
		nodes := recordedMembers(t, dir)
		test(olderCluster{&testnode.Fixture{T: t, Dir: dir, Node: nodes[0]}, nodes})
	})
}

func (c olderCluster) launch(nodes ...*testnode.Node) {
	for _, n := range nodes {
		n.Launch(c.T)
	}
}

// awaitProblem waits until the node's status has a problem with this text, and checks that the node then serves nobody.
func (c olderCluster) awaitProblem(n *testnode.Node, text string) {
	c.T.Helper()
	testnode.Eventually(c.T, "the status says: "+text, func() error {
		if problems := fmt.Sprint(n.Status(c.T).GetProblems()); !strings.Contains(problems, text) {
			return errors.New(problems)
		}
		return nil
	})
	request, err := http.NewRequestWithContext(c.T.Context(), http.MethodGet, "https://"+n.Config.API.Advertise+"/readyz", nil)
	c.Check(err)
	if got := n.Caller(c.T, nil).Ask(c.T, request); got.Status != http.StatusServiceUnavailable {
		c.T.Errorf("/readyz: got %d %s, want 503", got.Status, got.Body)
	}
	c.Fails("credential list -n shop --timeout 5s --endpoint https://"+n.Config.API.Advertise, "waits to migrate")
}

// wantWhole checks at each node what the old programs have stored, and changes it.
func (c olderCluster) wantWhole(nodes ...*testnode.Node) {
	c.T.Helper()
	for _, n := range nodes {
		n.AwaitReady(c.T)
		at := " --endpoint https://" + n.Config.API.Advertise
		c.Warder("credential show shop/db --reveal --context $DIR/web/context.yaml"+at, "the second value")
		c.Fails("credential show shop/db --reveal --context $DIR/revoked/context.yaml"+at, "revoked")
		c.Warder("key sign shop/boot " + os.DevNull + at)
		c.Warder("secret put shop/new-at-" + n.Config.Node + " --generate password" + at)
		wantNothingRebuilt(c.T, n)
	}
	c.Warder("credential show shop/db --reveal --version 1", "the first value")
}

//suite:slow
func TestStoppedClusterMigrates(t *testing.T) {
	if *oldPrograms != "" {
		recordOlderClusters(t, *oldPrograms)
	}
	withOlderCluster(t, stoppedAt050, func(c olderCluster) {
		c.launch(c.nodes[0])
		c.awaitProblem(c.nodes[0], "is stopped, or runs a release that is too old")
		c.launch(c.nodes[1])
		c.awaitProblem(c.nodes[0], "node three is stopped")
		c.launch(c.nodes[2])
		c.wantWhole(c.nodes...)
		c.Warder("upgrade check", `release-0\.10\.0 .* is on`)
		c.Warder("audit verify")
		for _, n := range c.nodes {
			if !savedIdentity(c.T, n).ProofsRequired {
				c.T.Errorf("node %s does not require proofs", n.Config.Node)
			}
		}
	})
}

//suite:slow
func TestMigrationGoesOnWithoutALostVoter(t *testing.T) {
	withOlderCluster(t, stoppedAt050, func(c olderCluster) {
		c.launch(c.nodes[0], c.nodes[1])
		c.awaitProblem(c.nodes[0], "warder operator remove")
		c.Retry("operator remove three --yes")
		c.wantWhole(c.nodes[0], c.nodes[1])
	})
}

// The nodes would have no leader if they required proofs that their HSMs do not give.
//
//suite:slow
func TestMigrationWaitsForAnHSMThatCannotSign(t *testing.T) {
	withOlderCluster(t, stoppedAt050, func(c olderCluster) {
		var token tokenSwitches
		token.cannotSign.Store(true)
		token.attach(c.nodes[2])
		c.launch(c.nodes...)
		c.awaitProblem(c.nodes[0], "node three is not ready")
		token.cannotSign.Store(false)
		c.wantWhole(c.nodes...)
	})
}

// lossyLog loses the answer to each change while isLossy is set, as a crash after the commit does.
type lossyLog struct {
	kv.Log
	isLossy *atomic.Bool
}

func (l lossyLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	result, err := l.Log.Propose(ctx, entry)
	if l.isLossy.Load() {
		return nil, errors.New("the answer is lost")
	}
	return result, err
}

//suite:slow
func TestMigrationGoesOnAfterARestart(t *testing.T) {
	for name, wrap := range map[string]func(kv.Log, *atomic.Bool) kv.Log{
		"before its write": func(log kv.Log, fails *atomic.Bool) kv.Log { return failingLog{log, fails.Load} },
		"after its write":  func(log kv.Log, fails *atomic.Bool) kv.Log { return lossyLog{log, fails} },
	} {
		t.Run(name, func(t *testing.T) {
			withOlderCluster(t, stoppedAt050, func(c olderCluster) {
				var fails atomic.Bool
				fails.Store(true)
				var runs []*testnode.Running
				for _, n := range c.nodes {
					n.WrapLog = func(log kv.Log) kv.Log { return wrap(log, &fails) }
					runs = append(runs, n.Launch(c.T))
				}
				time.Sleep(30 * time.Second)
				for _, run := range runs {
					_ = run.End() // the last writes of a node fail too
				}
				fails.Store(false)
				c.launch(c.nodes...)
				c.wantWhole(c.nodes...)
			})
		})
	}
}

//suite:slow
func TestHeldClusterMigratesAfterItsHold(t *testing.T) {
	for command, feature := range map[string]string{"upgrade finish --yes": "is on", "upgrade hold 0.9.0": "stays off"} {
		t.Run(command, func(t *testing.T) {
			withOlderCluster(t, heldAt070, func(c olderCluster) {
				c.launch(c.nodes...)
				for _, n := range c.nodes {
					c.awaitProblem(n, "the formats are held at 0.7.0: run warder upgrade finish")
				}
				c.Fails("halt --reason test", "next: warder status says")
				c.WantExit(2, "upgrade check", "held at 0.7.0.*run warder upgrade finish")
				_, refusal, _ := c.Try(command, "")
				c.Warder("approval approve " + testnode.PendingHash(c.T, refusal) + " --yes" + testnode.AsBob)
				c.Warder(command)
				c.wantWhole(c.nodes...)
				c.Warder("upgrade check", `release-0\.10\.0 .* `+feature)
			})
		})
	}
}

// Root can remove a policy whose approver is gone, as on any cluster.
//
//suite:slow
func TestLostApproverDoesNotKeepTheHold(t *testing.T) {
	withOlderCluster(t, heldAt070, func(c olderCluster) {
		c.launch(c.nodes...)
		c.awaitProblem(c.nodes[0], "the formats are held")
		c.Warder("policy delete system/review --socket $SOCKET --yes")
		c.Warder("upgrade finish --yes")
		c.wantWhole(c.nodes...)
	})
}

//suite:slow
func TestOperatorsRepairTheirAccessBeforeTheMigration(t *testing.T) {
	withOlderCluster(t, heldAt070, func(c olderCluster) {
		c.launch(c.nodes...)
		c.awaitProblem(c.nodes[0], "the formats are held")
		const issue = "identity issue operator:system/admin --out $DIR/again"
		_, refusal, _ := c.Try(issue, "")
		c.Warder("approval approve " + testnode.PendingHash(c.T, refusal) + " --yes" + testnode.AsBob)
		c.Warder(issue)
		c.Warder("approval list --context $DIR/again/context.yaml")
		c.Warder("factor reset operator:system/bob --socket $SOCKET --yes")
		invitation := c.Node.Post(c.T, c.Node.Local(c.T), "/warder.v1.FactorService/CreateInvitation",
			`{"principal":{"kind":"PRINCIPAL_KIND_OPERATOR","namespace":"system","name":"bob"},"ttl":"600s"}`)
		var created struct{ Token string }
		c.Check(json.Unmarshal(invitation.Body, &created))
		c.Node.MustPost(c.T, c.Node.Caller(c.T, nil), "/warder.v1.FactorService/AddFactor", testnode.AddAppBody(created.Token))
	})
}

func TestNewNodesSayNothingOfAMigration(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two, _ := testnode.StartTwo(t)
		if logs := one.Output.String() + two.Output.String(); strings.Contains(logs, "migrat") {
			t.Error(logs)
		}
	})
}

//suite:slow
func TestRestoreEndsTheHoldOfItsBackup(t *testing.T) {
	withOlderCluster(t, heldAt070, func(c olderCluster) {
		c.StartEmptyNode("new")
		const restore = "recovery run --original-is-gone $SHARES --socket $SOCKET --from $DIR/backups --yes"
		c.Fails(restore, "undoes +the backup's upgrade hold")
		c.Warder(restore + " --undo-revocations")
		c.wantWhole(c.Node)
		c.Warder("upgrade check", `hold +none`, `release-0\.10\.0 .* is on`)
	})
}

// TestNodeThatWaitsForTheMigrationRunsNoJob holds each release's data at that release. Its schedules, expiries and clean-ups then fall
// due, and must leave the records as the release has stored them.
//
//suite:slow
func TestNodeThatWaitsForTheMigrationRunsNoJob(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"0.2.0", "0.4.0", "0.6.0", "0.7.0", "0.8.0"} {
		testnode.Subtest(t, release, func(t *testing.T) {
			n := testnode.New(t, "one")
			testnode.RunTar(t, "--no-same-owner", "-xzf", baselineArchive(release), "-C", n.Config.DataDir)
			n.Config.Backup.Destination = t.TempDir()
			var db atomic.Pointer[kv.DB]
			var isHeld atomic.Bool
			n.Features = []daemon.Feature{{
				Name: "delay", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
				New: func(node *feature.Node) feature.Parts {
					db.Store(node.DB)
					return feature.Parts{Ready: func() error { return errorUnless(isHeld.Load(), "the hold is not set yet") }}
				},
			}}
			var skipped atomic.Int64
			n.ChangeProgram = func(p *daemon.Program) {
				p.Clock = func() time.Time { return n.Clock().Add(time.Duration(skipped.Load())) }
				p.RunningClock = p.Clock
			}
			launchWithBaseline(t, n, n.Config.DataDir)
			testnode.Eventually(t, "the node accepts the hold", func() error {
				got := n.Post(t, n.Operator, "/warder.v1.UpgradeService/SetUpgradeHold", `{"release":"`+release+`"}`)
				return errorUnless(got.Status == http.StatusOK, string(got.Body))
			})
			isHeld.Store(true)
			before := recordsOfProducts(t, db.Load())
			for _, skip := range []time.Duration{0, time.Hour, 40 * 24 * time.Hour} {
				skipped.Add(int64(skip))
				time.Sleep(20 * time.Second)
			}
			after := recordsOfProducts(t, db.Load())
			for key, value := range after {
				if before[key] != value {
					t.Errorf("the node has changed %s to %.200q", key, value)
				}
			}
			if len(after) < len(before) {
				t.Errorf("the node has deleted %d records", len(before)-len(after))
			}
			testnode.FailOn(t, db.Load().View(t.Context(), func(tx *kv.Tx) error {
				isOn, err := upgrade.Enabled(tx, "release-"+version.OldestSupported)
				return errors.Join(err, errorUnless(!isOn, "the cluster has migrated under its hold"))
			}))
		})
	}
}

func errorUnless(isFine bool, problem string) error {
	if isFine {
		return nil
	}
	return errors.New(problem)
}

// recordsOfProducts returns the records by their keys, except what a node reports about itself: its addresses and its audit log's anchors.
func recordsOfProducts(t *testing.T, db *kv.DB) map[string]string {
	all := map[string]string{}
	read := func(tx *kv.Tx, prefix string) error {
		value, _, _ := tx.Get(kv.K(prefix)) // a scan has only the records below a key
		all[prefix] = string(value)
		for item, err := range tx.Scan(kv.K(prefix)) {
			if err != nil {
				return err
			}
			all[strings.Join(item.Key.Parts(), "/")] = string(item.Value)
		}
		return nil
	}
	for _, source := range sourcesThatStore(t) {
		for _, prefix := range keyPrefixes(source) {
			if prefix = strings.Trim(prefix, `"`); !strings.Contains(prefix, "anchor") && prefix != "seal-member" {
				testnode.FailOn(t, db.View(t.Context(), func(tx *kv.Tx) error { return read(tx, prefix) }))
			}
		}
	}
	if all["upgrade/state"] == "" {
		t.Fatalf("found only the records %v", all)
	}
	return all
}
