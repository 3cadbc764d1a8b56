// SPDX-License-Identifier: Apache-2.0

package secrets_test

import (
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

func TestAColleagueReadsASecretForTwoHours(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		ann, bob := identityIn(f, "operator:mail/ann", ""), identityIn(f, "operator:shop/bob", "")
		f.PutSecret("shop/db")
		f.Warder("secret allow shop/db operator:mail/ann --for 2h", `until +\d+-\d+-\d+T`)
		f.Fails("secret allow shop/db operator:mail/ann --for 1h", "already has access to the secret shop/db until")
		f.Warder("secret allow shop/db operator:shop/bob")
		f.Warder("secret allow shop/db operator:shop/bob --for 1h")
		f.Warder("secret readers shop/db", `operator:mail/ann +yes, until \d+-`, `!operator:shop/bob.*Z`)
		f.Warder("policy list --namespace system", `timed-db-ann\S+ +\d+ +\S+Z, valid until \S+Z\n`)
		f.Warder("secret get shop/db"+ann, testnode.CanarySecret)

		f.ClockOffset.Store(int64(119 * time.Minute))
		f.Await("secret get shop/db"+ann, testnode.CanarySecret)
		f.ClockOffset.Store(int64(121 * time.Minute))
		f.Await("secret get shop/db"+bob, testnode.CanarySecret)
		f.Fails("secret get shop/db"+ann, "NAMESPACE_FOREIGN")
		f.Warder("secret readers shop/db", "!mail/ann")
		f.Fails("secret allow shop/db operator:mail/ann --for 1h", "has ended already") // this machine's clock is behind
		f.Warder("secret disallow shop/db operator:shop/bob")
		f.Warder("identity disable operator:shop/bob --yes")
		f.Fails("secret allow shop/db operator:shop/bob", "is disabled")
		f.Warder("policy list --namespace shop", "!bob")
	})
}

func TestARestoreBringsNoEndedGrantBack(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		ann := identityIn(f, "operator:shop/ann", "")
		f.PutSecret("shop/db")
		f.Warder("policy grant operator:shop/ann viewer")
		f.Warder("policy grant operator:shop/ann reader --for 10s")
		backup := f.BackUp("", "")
		f.Warder("secret get shop/db" + ann)
		time.Sleep(10 * time.Second)
		f.Restore(backup)
		f.Await("secret history shop/db"+ann, "active")
		f.Fails("secret get shop/db"+ann, "PERMISSION_DENIED")
	})
}

//suite:slow
func TestEachNodeEndsAGrant(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		backups := t.TempDir()
		cluster := testnode.NewClusterFixture(t, 3, func(nodes []*testnode.Node) {
			for _, n := range nodes {
				n.Config.Backup.Destination = backups
			}
		})
		f := programFixture{cluster.Fixture}
		f.SetUpRecovery("shares")
		f.Warder("identity create workload:shop/web --out $DIR/web")
		f.Pipe("one", "secret put shop/db --field key=-")
		f.Warder("policy grant workload:shop/web reader --for 8s")
		granted, backup := time.Now(), f.BackUp("", "")
		readAt := func(n *testnode.Node) string {
			return "secret get shop/db key --context $DIR/web/context.yaml --endpoint https://" + n.Config.API.Advertise
		}
		for _, n := range cluster.Nodes {
			f.Await(readAt(n), "one") // its decision is now cached
		}
		p := f.start("exec --env KEY=shop/db:key --restart --stop-timeout 100ms -- sh -c", `echo "$KEY"; exec sleep 120`)
		p.await(&p.stdout, "one\n")
		p.expectEnd(2, "PERMISSION_DENIED")
		if lasted := time.Since(granted); lasted < 6*time.Second || lasted > 11*time.Second {
			t.Errorf("the program has stopped after %s", lasted)
		}
		for _, n := range cluster.Nodes {
			f.Fails(readAt(n), "PERMISSION_DENIED")
			f.Check(cluster.Runs[n].End())
			cluster.Start(n)
			cluster.AwaitMembers()
			f.Fails(readAt(n), "PERMISSION_DENIED")
		}
		f.Warder("policy grants --namespace shop", `reader +\S+Z \(ended\)`)

		for _, n := range cluster.Nodes {
			f.Check(cluster.Runs[n].End())
		}
		f.Run = cluster.Runs[f.Node]
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone " + backup + " --socket $SOCKET --yes --from " + backups)
		f.Await("policy grants --namespace shop", "reader")
		cluster.Nodes = []*testnode.Node{f.Node, testnode.NewMember(t, "four"), testnode.NewMember(t, "five")}
		for _, n := range cluster.Nodes[1:] {
			cluster.Add(n)
		}
		cluster.AwaitMembers()
		for _, n := range cluster.Nodes {
			f.Fails(readAt(n), "PERMISSION_DENIED")
		}
	})
}

func TestAPermitThatEndsIsNoAdministratorsRight(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		until := `@until("` + time.Now().Add(time.Hour).Format(time.RFC3339) + `") `
		const all = `permit (principal in Group::"system/admins", action, resource);`
		f.WriteFile("timed", []byte(until+all))
		f.Fails("policy put system/bootstrap $DIR/timed", "without an administrator")
		f.Warder("policy put system/second $DIR/timed")
		f.Fails("policy delete system/bootstrap --yes", "without an administrator")
		for text, refusal := range map[string]string{
			`@until("soon") ` + all: "needs a time", `@until("0001-01-01T00:00:00Z") ` + all: "needs a time",
			until + `forbid (principal is Device, action, resource);`: "only a permit can have @until",
		} {
			f.WriteFile("invalid", []byte(text))
			f.Fails("policy put system/invalid $DIR/invalid", refusal)
		}
	})
}

func TestAnApprovalCoversOneEnd(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		lead := identityIn(f, "operator:shop/lead", "")
		f.Pipe(`permit (principal == Operator::"shop/lead", action == Action::"policy.write", resource);
			@approvals("1") forbid (principal, action == Action::"policy.write", resource)
			when { context.loosens };`, "policy put shop/lead -")
		_, refusal, _ := f.Try("policy grant group:shop/team reader --for 1h"+lead, "")
		_, rest, _ := strings.Cut(refusal, "repeat the command with ")
		until, _, _ := strings.Cut(rest, " in place")
		f.Warder("approval approve --yes " + testnode.PendingHash(t, refusal))
		time.Sleep(2 * time.Second)
		f.Warder("policy grant group:shop/team reader "+until+lead, "until")
		f.Fails("policy grant group:shop/team reader --for 2h"+lead, "APPROVAL_REQUIRED")
	})
}
