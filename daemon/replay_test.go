package daemon_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/daemon"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/review"
	"warder/internal/testkit/testnode"
)

const (
	webMayRead = `@id("read") permit (principal in Group::"shop/web"` + revealDB
	webRefused = `would have refused 2 requests for credential.reveal on credential:shop/db by workload:shop/web, the last just now`
)

// readTwice lets shop/web read shop/db. The file other.cedar has a policy that does not permit this.
func readTwice(f *testnode.Fixture) {
	startReader(f, "web")
	f.Pipe(webMayRead, "policy put shop/web -")
	for range 2 {
		f.Warder("credential show shop/db --reveal --context $DIR/web/context.yaml")
	}
	f.WriteFile("other.cedar", []byte(otherPermit("x")))
}

func TestEachWayToChangeAPolicyShowsTheReplay(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		readTwice(f)
		f.Warder("policy replay shop/web $DIR/other.cedar", webRefused, `covers \d+ requests from .* on 1 node \(one\)`)
		f.Says("policy replay shop/new $DIR/other.cedar", "no difference", "there is no policy shop/new")
		f.Warder("policy review --namespace shpo", "namespace:shpo is empty")
		f.Fails("policy replay --delete shop/none", "policy not found")
		f.Fails("policy replay shop/web", "has no file")
		f.Fails("policy replay shop/web $DIR/web/context.yaml", "is invalid")
		f.Fails("policy replay --delete shop/web --since 2200-01-01", "in the future")
		stdout, stderr, _ := f.Try("policy put shop/web $DIR/other.cedar", "")
		if strings.Contains(stdout, "replay") || !strings.Contains(stderr, webRefused) || strings.Count(stderr, "replay:") != 1 {
			t.Errorf("got %s, and on stderr %s; want one line of the replay, and only there", stdout, stderr)
		}
		if stdout, stderr, _ := f.Try("policy put shop/web - --format json", webMayRead); !json.Valid([]byte(stdout)) || stderr != "" {
			t.Errorf("got %s, and on stderr %s; want only the result", stdout, stderr)
		}

		f.Warder("identity create operator:system/bob --group admins --out $DIR/bob")
		f.Pipe(`@approvals("1") forbid (principal, action == Action::"policy.write", resource);`, "policy put system/review -")
		editConfig(f, "shop/policies/web.cedar", otherPermit("x"), "shop/workloads/job.yaml", "{}")
		for _, command := range []string{"policy put shop/web $DIR/other.cedar", "policy delete shop/web --yes", applyConfig} {
			_, stderr, _ := f.Try(command, "")
			f.Match(command, stderr, []string{webRefused})
			asBob := testnode.PendingHash(t, stderr) + " --context $DIR/bob/context.yaml"
			f.Says("approval show "+asBob, webRefused)
			f.Warder("policy replay --approval "+asBob, webRefused)
		}
	})
}

func TestReplayAndReviewNeedTheirRight(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		readTwice(f)
		const asOwner, all = " --context $DIR/owner/context.yaml", `permit (principal == Operator::"shop/owner", action, resource);`
		f.Warder("identity create operator:shop/owner --out $DIR/owner")
		f.Pipe(all, "policy put shop/owner -")
		f.Says("policy put shop/new $DIR/other.cedar"+asOwner, "revision", "!replay")
		f.Warder("audit search --decision deny", "!shop/owner")
		f.Fails("policy replay --delete shop/web"+asOwner, "policy.review", "!shop/db")
		f.Fails("policy review --namespace shop"+asOwner, "policy.review")

		f.Pipe(`permit (principal, action == Action::"policy.review", resource);`, "policy put system/reviewers -")
		f.Warder("policy replay --delete shop/web"+asOwner, webRefused)
		f.Pipe(webMayRead, "policy put system/hidden -")
		f.Warder("policy review credential:shop/db"+asOwner, `workload:shop/web +credential.reveal +yes +2 `, "others ", "!system/")
		f.Fails("policy replay --delete system/tokens"+asOwner, "different namespaces")
		f.Fails("policy replay --delete shop/web --delete system/tokens"+asOwner, "different namespaces")
		f.Fails("policy review --namespace default"+asOwner, "different namespaces")
		f.Warder("identity create operator:system/guest --out $DIR/guest")
		f.Fails("policy replay --delete system/tokens --context $DIR/guest/context.yaml", "no policy permits")

		f.Pipe(`@second_factor("5m") forbid (principal, action == Action::"policy.review", resource);`, "policy put shop/factor -")
		f.Says("policy delete shop/new --yes"+asOwner, "!replay", "is deleted")
	})
}

func TestASlowReplayIsLeftOutOfPolicyPut(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		slow := review.Source{Reads: func(ctx context.Context, _ func(identity.Principal) bool) ([]review.Read, error) {
			select {
			case <-time.After(2100 * time.Millisecond):
			case <-ctx.Done():
			}
			return nil, ctx.Err()
		}}
		f := &testnode.Fixture{T: t, Dir: t.TempDir(), Features: []daemon.Feature{{
			Name: "slow", New: func(*feature.Node) feature.Parts { return feature.Parts{Review: slow} }, Keys: inventory.None,
			Restore: []backup.RevocationFinder{feature.NothingToList},
		}}}
		f.StartEmptyNode("one")
		f.Warder("operator init --socket $SOCKET")
		f.WriteFile("other.cedar", []byte(otherPermit("x")))
		f.WantExit(0, "policy put shop/new $DIR/other.cedar", "revision", "!replay")
		f.Warder("policy replay --delete shop/new", "no difference")
	})
}

func TestReviewAdvisesRemovingOnlyWhatNobodyNeeds(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		readTwice(f)
		for _, name := range []string{"old", "bait"} {
			f.Warder("credential put shop/" + name + " --profile static --field password=env:KEY")
		}
		f.Warder("alert decoy shop/bait")
		f.Warder("key create shop/cards --purpose encryption")
		f.Warder("identity create workload:shop/idle")
		f.Warder("identity create workload:shop/guard")
		f.Pipe(`@id("halt") permit (principal == Workload::"shop/guard", action == Action::"trading.halt", resource);
			@id("idle") permit (principal == Workload::"shop/idle", action == Action::"credential.reveal", resource) when { principal.sign_in.method == "jwt" };`,
			"policy put shop/more -")
		f.Pipe(strings.Repeat(`permit (principal == Workload::"shop/web"`+revealDB, 40), "policy put shop/many -") // more than a record names
		wantUnused := func(flags, want string) {
			t.Helper()
			var got struct{ Unused []struct{ Kind, Name string } }
			f.Check(json.Unmarshal([]byte(f.Warder("policy review --namespace shop --format json"+flags)), &got))
			if fmt.Sprint(got.Unused) != want {
				t.Errorf("unused are %v; want %s", got.Unused, want)
			}
		}
		const unused = "[{credential shop/old} {permit shop/more/idle} {workload shop/idle}]"
		wantUnused("", unused)
		f.Warder("policy review --namespace shop", "shop/bait +it is a decoy", "shop/more/halt +it permits trading.halt", "shop/guard +it has trading.halt", "!shop/db")
		f.Warder("policy delete shop/many --yes")
		f.Warder("policy review credential:shop/db", `shop/web +credential.reveal +yes +2 +just now +shop/web/read`, `shop/idle +credential.reveal +sometimes +0 `, "!guard|sign")
		f.Warder("policy review key:shop/cards", `system/admin +key.decrypt +yes +0 `, "!key.sign")
		f.Fails("policy review credential:shop/none", "no such secret")

		// A program reads once, and runs on.
		time.Sleep(62 * time.Second) // its token expires
		wantUnused(" --since 1s", unused)
		f.Warder("policy review --namespace system --since 1s", "system/tokens#0 +workload:shop/web read credential:shop/db on .*may still run")
		f.Warder("policy replay --delete shop/web --since 1s", "would have refused a request for credential.reveal .* may still run")

		// It leaves its group for a while.
		f.Warder("identity groups workload:shop/web none")
		wantUnused("", unused)
		f.Warder("policy review credential:shop/db", `shop/web +credential.reveal +no +2 `)
	})
}

func TestReviewCountsEveryReadableVersion(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		n.Workload(t, "shop", "ci")
		n.Workload(t, "shop", "web")
		n.Permit(t, "shop", "folders", folderReader("ci", "ci")+folderReader("web", "prod"))
		const secret = `{"namespace":"shop","name":"db",`
		n.CallJSON(t, "CredentialService/PutCredential", secret+`"profile":"static",`+secretFields("ci/db")+"}")
		n.CallJSON(t, "CredentialService/RotateCredential", secret+`"grace":"2s",`+secretFields("prod/db")+"}")
		for _, isReadable := range []bool{true, false} {
			got := askFor(t, n, n.Operator, `ReviewService/ReviewAccess {"resource":`+secret+`"type":"credential"}}`, "")
			if strings.Contains(got, "workload:shop/ci") != isReadable || !strings.Contains(got, "workload:shop/web") {
				t.Errorf("version 1 is readable: %t, but the review has %s", isReadable, got)
			}
			time.Sleep(3 * time.Second)
		}
	})
}
