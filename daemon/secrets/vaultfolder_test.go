package secrets_test

import (
	"fmt"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

// newFolderFixture has the secrets a, b and c in the folder teams/kv.
func newFolderFixture(t *testing.T) copyFixture {
	f := newCopyFixture(t)
	for _, name := range []string{"a", "b", "c"} {
		f.Pipe("first", "secret put shop/"+name+" --field k=- --vault-mount teams/kv --vault-path teams/kv/"+name)
	}
	return f
}

func TestASecretOfAMappedFolderSwitchesWithinASecond(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFolderFixture(t)
		ask := f.startVaultAgent("teams/kv/")
		for _, name := range []string{"a", "b", "c"} {
			ask("data/"+name, `"k":"first"`)
			f.Pipe("second", "secret update shop/"+name+" --field k=-")
			time.Sleep(time.Second)
			ask("data/"+name, `"k":"second"`)
		}
		time.Sleep(time.Second)
		f.Says("rotation status shop/a", "current", "unknown", `!\bold\b.*agent`)
		f.Warder("rotation forget shop/a unknown --yes")
		f.Warder("rotation wait shop/a --timeout 5s")
	})
}

func TestACopyHasWhatClientsHaveReadFromAFolder(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFolderFixture(t)
		run := func(steps func(ask func(path, want string))) {
			ask, stop := f.startVaultAgentWith("teams/kv/", " --copy $DIR/copy --copy-key file:$DIR/key")
			steps(ask)
			time.Sleep(2 * time.Second)
			stop()
		}
		run(func(ask func(path, want string)) {
			ask("data/a", "^200")
			ask("data/c", "^200")
		})
		f.Warder("secret delete shop/c --yes --stop-programs")
		run(func(ask func(path, want string)) {
			ask("data/b", "^200")
			ask("data/c", "^404")
		})
		f.stopNode()
		run(func(ask func(path, want string)) {
			ask("data/a", `"k":"first"`)
			ask("data/b", `"k":"first"`)
			ask("data/c", "^503")
		})
	})
}

func TestASourceCanIgnoreAStoppedAgentForVaultsClients(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.Pipe("1", "secret update shop/app --field k=- --vault-mount teams/kv --vault-path teams/kv/app")
		ask, stop := f.startVaultAgentWith("teams/kv/", "")
		ask("data/app", "^200")
		time.Sleep(5 * time.Second)
		stop()
		f.Warder("rotation source shop/app --ignore-silent-after 1h")
		f.Warder("rotation start shop/app --no-wait")
		time.Sleep(time.Minute)
		f.Warder(showRotation, "waits for +workload:shop/web: unknown")
		f.passTime(time.Hour)
		f.Await(showRotation, "rotation +done")
	})
}

func TestAnImportKeepsTheDemandForCheckAndSet(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		const required, optional = `{"cas_required":true}`, `{"cas_required":false}`
		vault := &fakeVault{secrets: map[string]string{"a": `{"k":1}`, "b": `{"k":1}`}, others: map[string]string{
			"/v1/teams/kv/config": optional, "/v1/teams/kv/metadata/a": required, "/v1/teams/kv/metadata/b": optional,
		}}
		run := f.startFakeVault(vault)
		run("teams/kv", 0, "2 new")
		ask := f.startVaultAgent("teams/kv/")
		ask("metadata/a", `"cas_required":true`)
		ask("metadata/b", `"cas_required":false`)
		vault.others["/v1/teams/kv/config"] = required
		run("teams/kv", 0, "1 updated, 1 unchanged")
		time.Sleep(2 * time.Second)
		ask("metadata/b", `"cas_required":true`)
	})
}

//suite:slow
func TestAnImportRaisesNoAlertAgainstItself(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, secrets := newProgramFixture(t), map[string]string{}
		for i := range 101 {
			secrets[fmt.Sprint("s", i)] = `{"k":1}`
		}
		run := f.startFakeVault(&fakeVault{secrets: secrets})
		run("teams/kv", 0, "101 equal")
		time.Sleep(3 * time.Minute)
		f.Warder("alert list", "!many-secrets")
		f.ClockOffset.Add(int64(time.Hour))
		run("teams/kv --dry-run", 0, "101 unchanged")
		f.Await("alert list", "many-secrets")
	})
}
