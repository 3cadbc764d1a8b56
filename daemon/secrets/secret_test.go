package secrets_test

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

// identityIn creates an identity, and returns the flag with which commands act as it.
func identityIn(f *testnode.Fixture, who, flags string) string {
	dir := "$DIR/" + strings.NewReplacer(":", "-", "/", "-").Replace(who)
	f.Warder("identity create " + who + " --out " + dir + " " + flags)
	return " --context " + dir + "/context.yaml"
}

func TestGeneratedSecrets(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		shown := f.Warder("secret put shop/db --generate a --generate b --field c=env:KEY")
		a := f.Warder("secret get shop/db a", `^[0-9A-Za-z]{32}$`, "[0-9]", "[A-Z]", "[a-z]")
		f.Match("secret put", shown, []string{"!" + a})
		f.Warder("secret get shop/db b", "!"+a)
		f.Warder("secret update shop/db --generate b --charset hex --length 64")
		f.Warder("secret get shop/db", a, `b +[0-9a-f]{64}\n`, "c +key")
		f.Warder("secret rotate shop/db --generate a --charset symbols --length 8")
		f.Warder("secret get shop/db a", `^.{8}$`, `[-._~]`)
		f.Fails("secret put shop/empty", "add --generate")
		f.Fails("secret rotate shop/db --generate a --length 7", "from 8 to 4096")
		f.Fails("secret rotate shop/db --generate a --charset emoji", "alphanumeric")
		f.Fails("secret rotate shop/db --generate a --field a=env:KEY", "set twice")
		f.Fails("secret rotate shop/db --generate a --if-revision=", "if-revision")
	})
}

//suite:slow
func TestRestoreASecret(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Warder("secret recovery-window", "30d")
		f.Pipe("first", "secret put shop/db --field a=- --owner ann --expires 90d")
		web := identityIn(f, "workload:shop/web", "")
		f.Pipe("permit (principal, action, resource);", "policy put shop/all -")
		issued := f.Warder("token issue --grant credential.reveal=credential:shop/db --format json" + web)
		f.WriteFile("token", []byte(regexp.MustCompile(`"token": +"(.*)"`).FindStringSubmatch(issued)[1]))
		f.Warder("secret get shop/db a --token @$DIR/token"+web, "first")
		f.Warder("secret delete shop/db --yes", "undo: until .* warder secret restore shop/db")
		f.Fails("secret get shop/db", "NOT_FOUND", "warder secret restore shop/db")
		f.Warder("secret list -A", "!shop/db")
		f.Warder("secret list -A --deleted", "shop/db +2")
		f.Fails("secret restore shop/db"+web, "PERMISSION_DENIED")
		f.Warder("secret restore shop/db --if-revision 0", "owner +ann", "expires +2")
		f.Fails("secret restore shop/db", "undone already")
		f.Warder("secret get shop/db a"+web, "^first$")
		f.Fails("secret get shop/db a --token @$DIR/token"+web, "TOKEN_")

		f.Pipe("second", "secret rotate shop/db --field a=- --grace 1s", "undo +until .* --version 2")
		time.Sleep(15 * time.Second)
		f.Fails("credential rollback shop/db", "warder secret restore")
		f.Warder("secret history shop/db", `3 +active .* operator:system/\S+ +a `, "2 +kept", "1 +deleted", "!first")
		f.Warder("secret delete shop/db --yes")
		f.Pipe("third", "secret put shop/db --field a=-")
		f.Warder("operator rotate data --yes")
		earlier := f.BackUp("", "full")
		f.Warder("secret delete shop/db --destroy --yes", "undo: not possible")
		f.Fails("secret restore shop/db", "NOT_FOUND")
		f.Restore(f.BackUp("--full", "full"))
		f.Retry("secret list")
		f.Fails("secret history shop/db", "NOT_FOUND")

		f.LoseDisk()
		f.Warder("backup restore --original-is-gone "+earlier+" --socket $SOCKET --from $DIR/backups --yes --undo-revocations",
			"undoes +kept-secret shop/db")
		f.Retry("secret list")
		f.Warder("secret restore shop/db --version 3", `active version +10\d\d`)
		f.Warder("secret get shop/db a", "^second$")
		oldest := regexp.MustCompile(`(?s).* (v[a-z2-7]{9})\n`).FindStringSubmatch(f.Warder("secret history shop/db"))[1]
		f.Warder("secret restore shop/db --version " + oldest)
		f.Warder("secret get shop/db a", "^first$")
		f.Warder("secret destroy shop/db --yes --keep-copies "+oldest, "not possible")
		f.Warder("secret history shop/db", "!"+oldest, "deleted")
		f.Fails("secret recovery-window 0s", "permanently destroy")
		f.Warder("secret recovery-window 0s --yes")
		f.Warder("secret history shop/db", "!deleted")
		f.Pipe("fourth", "secret rotate shop/db --field a=-", "no copy is kept")
		f.Warder("secret delete shop/db --yes", "undo: not possible")
	})
}

func TestOnlyFinalChangesCountAsDestruction(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.PutSecret("shop/db")
		f.Warder("credential put shop/key --profile binance --field api_key=env:KEY --field secret=env:KEY --no-check")
		f.Pipe("forbid (principal, action, resource) when { context.destroys };", "policy put system/keep -")
		for _, final := range []string{
			"secret delete shop/db --destroy", "secret destroy shop/db 1", "secret rotate shop/db --generate a --grace 0s",
			"secret recovery-window 29d", "credential delete shop/key",
		} {
			f.Fails(final+" --yes", "PERMISSION_DENIED")
		}
		f.Fails("secret delete shop/key --yes", "is a key of the exchange")
		f.Fails("secret allow shop/key workload:shop/web", "is a key of the exchange")
		f.Fails("secret annotate shop/key --owner ann", "only the profile static")
		f.Warder("secret recovery-window 31d")
		f.Warder("secret rotate shop/db --generate a --grace 1s")
		f.Warder("secret delete shop/db --yes")
		f.Fails("secret delete shop/db --destroy --yes", "PERMISSION_DENIED")

		ann := identityIn(f, "operator:shop/ann", "")
		f.Pipe(`permit (principal, action == Action::"credential.restore", resource);`, "policy put shop/undo -")
		f.Warder("secret restore shop/db" + ann)
		f.Fails("secret restore shop/db --version 2"+ann, "also needs credential.rotate")
	})
}

func TestOneOfTwentyConditionalWritersSucceeds(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		f.Warder("secret put shop/db --generate a")
		shown := f.Warder("secret show shop/db --linearizable")
		condition := " --if-revision " + regexp.MustCompile(`revision +(\d+)`).FindStringSubmatch(shown)[1]
		var writers sync.WaitGroup
		var failures [20]string
		for i := range failures {
			endpoint := " --endpoint https://" + f.Nodes[i%3].Config.API.Advertise
			writers.Go(func() {
				_, failures[i], _ = f.Try("secret rotate shop/db --field a=-"+condition+endpoint, fmt.Sprint(i))
			})
		}
		writers.Wait()
		if all := strings.Join(failures[:], ""); strings.Count(all, "reason CONFLICT") != 19 {
			t.Fatalf("want 19 conflicts:\n%s", all)
		}
		for _, command := range []string{"delete shop/db --yes", "annotate shop/db --owner ann", "restore shop/db --version 1"} {
			f.Fails("secret "+command+condition, "CONFLICT")
		}
		for i, failure := range failures {
			if !strings.Contains(failure, "CONFLICT") {
				f.Warder("secret get shop/db", `version +2 `, fmt.Sprintf(`a +%d\n`, i))
			}
		}
	})
}

func TestRemindersOfExpiry(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewNotifiedFixture(t)
		f.AddReceiver("shop/desk", "slack")
		stranger := identityIn(f.Fixture, "operator:other/bob", "")
		f.Pipe(`permit (principal == Operator::"other/bob", action, resource);`, "policy put system/bob -")
		f.Warder("secret put shop/later --generate a --expires 15d")
		f.Warder("secret put shop/api --generate a --expires 1d --owner payments --description cards")
		f.Says("status", `the secret shop/api \(owner "payments"\) expires at`, "!shop/later")
		f.Says("diagnose", "shop/api", "!recovery window")
		f.Warder("status"+stranger, "!shop/api")
		f.Warder("secret list -A --expiring", `shop/api +1 +\S+ +payments +cards`, "!later")
		f.Warder("secret list -A --search PAYM", "shop/api", "!later")
		f.Warder("secret put shop/forgotten --generate a --expires 1999-12-31")
		time.Sleep(15 * time.Second)
		f.Await("slack", "shop/api")
		if len(f.Receivers.Messages("slack", "shop/forgotten")) > 0 {
			t.Error("a long expired secret takes the room of other messages")
		}
		f.Warder("secret annotate shop/api --expires 1999-12-31", "active version +1", "payments")
		f.Says("status", "shop/api .* has expired")
		f.Warder("secret get shop/api a")
		f.Fails("secret annotate shop/api --expires soon", "2030-06-30")
		f.Fails("secret annotate shop/api --owner a\x1bb", "control characters")
		f.Warder("secret rotate shop/api --generate a", "payments", "!expires")
		f.Says("status", "!shop/api")
	})
}

func TestProtectionNamesTheProgramsThatItStops(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		identityIn(f, "operator:system/bob", "--group admins")
		web, job := identityIn(f, "workload:shop/web", "--group apps"), identityIn(f, "workload:shop/job", "")
		ann := identityIn(f, "operator:shop/ann", "--group apps")
		f.PutSecret("shop/db")
		f.Warder("secret allow shop/db group:shop/apps")
		f.Warder("secret allow shop/db workload:shop/job")
		const protect, undo = "policy protect --approvals 1", "policy delete system/confirm-changes --yes --socket $SOCKET"
		f.Fails(protect+" --socket $SOCKET", "not done: .*programs of shop/job, shop/web", "--except", "add --yes")
		f.Warder("secret get shop/db" + web)
		f.Warder(protect + " --socket $SOCKET --yes")
		f.Fails("secret get shop/db" + web)
		f.Warder(undo)
		f.Fails(protect+" --except operator:shop/ann", "invalid --except")
		f.Fails(protect+" --except group:shop/apps", "programs of shop/job", "!shop/web", "--yes")
		for _, except := range []string{" --except group:shop/apps --except workload:shop/job", " --except namespace:shop"} {
			f.Warder(protect + except)
			f.Warder("secret get shop/db" + web)
			f.Warder("secret get shop/db" + job)
			f.Fails("secret get shop/db"+ann, "APPROVAL_REQUIRED")
			f.Warder(undo)
		}
	})
}

func TestExemptionIsAddedToAStoredProtection(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		identityIn(f, "operator:system/bob", "--group admins")
		web, job := identityIn(f, "workload:shop/web", "--group apps"), identityIn(f, "workload:shop/job", "--group apps")
		f.PutSecret("shop/db")
		f.Warder("secret allow shop/db group:shop/apps")
		const protect, asRoot = "policy protect --approvals 1", " --socket $SOCKET"
		f.Warder(protect + asRoot + " --yes")
		f.Fails(protect+" --except workload:shop/web", "APPROVAL_REQUIRED")
		f.Fails("secret get shop/db"+web, "APPROVAL_REQUIRED")
		f.Warder(protect + " --except workload:shop/web" + asRoot)
		f.Warder(protect + " --except workload:shop/web") // a repetition changes nothing, so it needs no approval
		f.Warder("secret get shop/db" + web)
		f.Fails("secret get shop/db"+job, "APPROVAL_REQUIRED")
		f.Warder(protect + " --except workload:shop/job" + asRoot)
		f.Warder("secret get shop/db" + web)
		f.Warder("secret get shop/db" + job)
		f.Fails("secret get shop/db", "APPROVAL_REQUIRED")

		f.Fails(protect+asRoot, "another text")
		f.Fails("policy protect --approvals 2 --except namespace:shop"+asRoot, "another text")
		f.Pipe(f.Warder("policy show system/confirm-changes")+"forbid (principal is Device, action, resource);\n",
			"policy put system/confirm-changes -"+asRoot)
		f.Fails(protect+" --except namespace:shop"+asRoot, "another text")
	})
}
