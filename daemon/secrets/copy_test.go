package secrets_test

import (
	"encoding/json"
	"testing"

	"warder/internal/testkit/testnode"
)

//suite:slow
func TestCopyASecret(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		const binary, text = "\xff\x00\r\n", "\ufeff  gro\u0308ße \r\n\n"
		f.WriteFile("binary", []byte(binary))
		f.WriteFile("text", []byte(text))
		f.WriteFile("empty", nil)
		f.Pipe("hunter2", "secret put staging/db --field password=- --field b=@$DIR/binary --field t=@$DIR/text --field e=@$DIR/empty "+
			"--owner ann --description Zahlungsu\u0308bersicht --expires 2031-02-03")
		f.Says("secret copy staging/db shop/db", "secret +shop/db", "owner +ann", "description +Zahlungsu\u0308bersicht", "expires +2031-02-03",
			"undo +warder secret delete shop/db", "not copied +earlier versions; policies; any rotation source and schedule\n", "!hunter2")
		for _, field := range []string{"password", "b", "t", "e"} {
			if got, want := f.Warder("secret get shop/db "+field), f.Warder("secret get staging/db "+field); got != want {
				t.Errorf("the copy of field %s is %q, want %q", field, got, want)
			}
		}
		for _, flags := range []string{"", " --overwrite"} { // as after an unclear answer
			f.Warder("secret copy staging/db shop/db --format json"+flags, `"outcome": "unchanged"`, `"activeVersion": 1`, "!aHVudGVy")
		}

		f.Warder("secret annotate shop/db --owner bob")
		f.WantExit(2, "secret copy staging/db shop/db", "ALREADY_EXISTS", "add --overwrite")
		f.Pipe("mine", "secret update shop/db --field password=- --field own=env:KEY")
		f.WantExit(2, "secret copy staging/db shop/db", "ALREADY_EXISTS")
		f.Warder("secret get shop/db password", "^mine$")
		f.Says("secret copy staging/db shop/db --overwrite", "active version +3", "owner +bob", "undo .* --version 2",
			"shop/db keeps its own")
		f.Warder("secret copy staging/db shop/db --overwrite", "unchanged +its version 3")
		f.Warder("credential rollback shop/db")
		f.Warder("secret get shop/db password", "^mine$")
		f.Warder("secret copy staging/db db --overwrite -n other", "secret +other/db", "active version +1")
		f.WantExit(1, "secret copy staging/db test", "for the namespace test, write test/db; for a new name, write staging/test or default/test")
		f.Fails("secret show default/test", "NOT_FOUND")
		f.Says("secret copy staging/db test/db", "secret +test/db", "!default namespace")

		f.WantExit(1, "secret copy staging/db db -n staging --overwrite", "both names mean staging/db")
		f.WantExit(2, "secret copy staging/absent shop/new", "read staging/absent", "NOT_FOUND")
		f.Warder("credential put shop/key --profile binance --field api_key=env:KEY --field secret=env:KEY --no-check")
		f.WantExit(2, "secret copy shop/key shop/new", "is a key of the exchange")
		f.WantExit(2, "secret copy staging/db shop/key --overwrite", "is a key of the exchange")
		f.Fails("secret show shop/new", "NOT_FOUND")

		f.Warder("secret put shop/prod-mail --generate password --vault-path secret/prod/mail")
		f.Warder("secret copy shop/prod-mail shop/mail", "fields +password\n", "the path in Vault")
		f.Warder("secret diff shop/prod-mail shop/mail", "!vault")
	})
}

func TestCopyAndDiffNeedTheRightToReveal(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("secret put shop/db --generate api_key --generate secret --owner ann")
		f.Warder("credential put shop/key --profile binance --field api_key=env:KEY --field secret=env:KEY --no-check")
		bob, job := identityIn(f, "operator:shop/bob", ""), identityIn(f, "workload:shop/job", "")
		permit := func(actions string) {
			f.Pipe(`permit (principal is Operator, action in [Action::"credential.write", `+actions+`], resource);`, "policy put shop/bob -")
		}
		permit(`Action::"credential.read"`)
		f.WantExit(2, "secret copy shop/db shop/new"+bob, "PERMISSION_DENIED")
		f.WantExit(2, "secret diff shop/db shop/db"+bob, "PERMISSION_DENIED")
		permit(`Action::"credential.reveal", Action::"credential.rotate"`)
		f.Warder("secret copy shop/db shop/new"+bob, "!ann", "you lack credential.read")
		f.Warder("secret copy shop/db shop/new"+bob, "unchanged")
		f.WantExit(2, "secret copy shop/db bank/db"+bob, "NAMESPACE_FOREIGN")
		f.WantExit(2, "secret copy shop/db shop/key --overwrite"+bob)
		f.Warder("credential show shop/key", "active version +1")

		f.Pipe(`permit (principal is Workload, action in [Action::"token.issue", Action::"credential.read", Action::"credential.reveal",
			Action::"credential.write"], resource);`, "policy put shop/job -")
		f.Warder("secret copy shop/db shop/third"+job, "owner +ann")
		f.Warder("secret diff shop/db shop/third" + job)
	})
}

func TestCompareSecrets(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.WriteFile("empty", nil)
		f.Pipe("hunter2", "secret put staging/db --field password=- --field host=env:KEY --field debug=@$DIR/empty")
		f.Pipe("hunter3", "secret put shop/db --field password=- --field host=env:KEY --generate pool")
		stdout, stderr, code := f.Try("secret diff staging/db shop/db", "")
		want := "FIELD     RESULT\ndebug     only in staging/db\nhost      same\npassword  differs\npool      only in shop/db\n"
		if stdout != want || stderr != "" || code != 3 {
			t.Errorf("exit code %d:\n%s%s", code, stdout, stderr)
		}
		stdout, _, code = f.Try("secret diff staging/db shop/db --format json", "")
		var result any
		f.Check(json.Unmarshal([]byte(stdout), &result))
		compact, _ := json.Marshal(result)
		want = `{"fields":[{"name":"debug","result":"only-in-first"},{"name":"host","result":"same"},{"name":"password","result":"differs"},` +
			`{"name":"pool","result":"only-in-second"}],"first":{"secret":"staging/db","version":1},"same":false,` +
			`"second":{"secret":"shop/db","version":1}}`
		if string(compact) != want || code != 3 {
			t.Errorf("exit code %d: %s", code, compact)
		}
		f.Warder("secret copy staging/db shop/db --overwrite")
		f.Warder("secret diff staging/db shop/db", "!differs", "!only in")
		f.WantExit(2, "secret diff staging/db shop/absent", "read shop/absent", "!FIELD")
	})
}

func TestShellCompletesNamespacesAndFields(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("secret put staging/db --generate password --generate user")
		f.Warder("secret put shop/db --generate password")
		const withSpace, withoutSpace = ":4\n", ":6\n"
		f.Warder("__complete --timeout 1m secret get sta", "^staging/\n"+withoutSpace)
		f.Warder("__complete --timeout 1m secret get staging/", "^staging/db\n"+withSpace)
		f.Warder("__complete --timeout 1m secret get staging/db p", "^password\nuser\n"+withSpace)
		f.Warder("__complete --timeout 1m secret copy staging/db sh", "^shop/\n"+withoutSpace)
		f.Warder("__complete --timeout 1m secret diff staging/db shop/", "^shop/db\n"+withSpace)

		ann := identityIn(f, "operator:system/ann", "")
		f.Warder("secret allow shop/db operator:system/ann")
		f.Warder("__complete --timeout 1m secret get"+ann+" s", "^shop/\n"+withoutSpace)
		f.Warder("__complete --timeout 1m secret get"+ann+" shop/", "^shop/db\n")
		f.Warder("__complete --timeout 1m secret get"+ann+" staging/db p", "^"+withSpace)
	})
}
