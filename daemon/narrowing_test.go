package daemon_test

import (
	"crypto/ed25519"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/policynote"
	"warder/internal/testkit/testnode"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// newHeldFixture returns a cluster, and a function that puts it into the state before "warder upgrade finish".
func newHeldFixture(t *testing.T) (f *testnode.Fixture, holdAt090 func()) {
	var db *kv.DB
	f = &testnode.Fixture{T: t, Dir: t.TempDir(), Features: []daemon.Feature{{
		Name: "test", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
		New: func(n *feature.Node) feature.Parts {
			db = n.DB
			return feature.Parts{}
		},
	}}}
	f.StartEmptyNode("one")
	f.Warder("operator init --socket $SOCKET")
	return f, func() {
		isNew := func(one version.Feature) bool { return one.Name == version.Release0100 }
		state := upgrade.State{Format: 1, Hold: "0.9.0", Features: slices.DeleteFunc(slices.Clone(version.Current().Features), isNew)}
		f.Check(db.Update(t.Context(), func(tx *kv.Tx) error { return kvjson.Put(tx, upgrade.StateKey(), state) }))
		time.Sleep(time.Second)
	}
}

//suite:slow
func TestTheFeatureWaitsForRequestsThatItWouldRefuse(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, holdAt090 := newHeldFixture(t)
		holdAt090()
		f.Warder("credential put shop/main --profile binance --field api_key=env:KEY --field secret=env:KEY")
		f.Warder("secret put shop/payroll --generate token")
		f.Warder("signer put shop/servers --ssh")
		f.Warder("identity create operator:shop/bob --out $DIR/bob")
		f.Warder("identity create operator:system/dana --out $DIR/dana")
		f.Warder("policy grant operator:system/dana reader --namespace shop")
		const (
			team = `permit (principal == Operator::"shop/bob", action in [Action::"credential.reveal", Action::"ssh.sign"], resource);`
			shut = `forbid (principal, action, resource == Credential::"shop/payroll")`
			dana = `forbid (principal == Operator::"system/dana", action == Action::"credential.delete", resource);`

			readKey     = "secret get shop/main secret --context $DIR/bob/context.yaml"
			signRoot    = "ssh shop/servers --user deploy --user root --public-key $DIR/id.pub --context $DIR/bob/context.yaml"
			readPayroll = "secret get shop/payroll token --context $DIR/dana/context.yaml"
		)
		public, err := ssh.NewPublicKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public())
		f.Check(err)
		f.Check(os.WriteFile(filepath.Join(f.Dir, "id.pub"), ssh.MarshalAuthorizedKey(public), 0o600))
		f.Pipe(team, "policy put shop/team -")
		f.Pipe(shut+";", "policy put shop/shut -")
		meant := dana + "\n" + policynote.MayBeMissing(`Operator::"system/dana"`)
		if _, stderr, _ := f.Try("policy put shop/dana -", meant); !strings.Contains(stderr, "until the upgrade is finished") {
			t.Errorf("a policy that release 0.9.0 counts as invalid got %q", stderr)
		}
		f.Warder("upgrade check", "!would refuse", "shop/team#0 .*: shop/main", "shop/team#0 .*root", "shop/shut#0 .*operator:system/dana")
		for _, command := range []string{readKey, signRoot, readPayroll} {
			f.Warder(command)
		}
		time.Sleep(2 * time.Second)
		f.Fails("upgrade finish --yes", "nothing was changed", "shop/main by operator:shop/bob", "bob, for root", "payroll by .*dana")

		f.Pipe(shut+` unless { principal in Namespace::"system" };`, "policy put shop/shut -")
		f.Fails("upgrade finish --yes", "shop/main", "!payroll")
		f.Warder("upgrade hold 0.10.0") // it holds nothing back
		time.Sleep(time.Minute)
		f.Warder("upgrade check", "release-0.10.0 .* waits", "would refuse +credential.reveal")
		f.Warder("upgrade finish --yes --stop-programs")
		f.Await("upgrade check", "release-0.10.0 .* is on")
		f.Warder(readPayroll)
		f.Fails(readKey, "names an exchange's key", `resource == Credential::"shop/main"`)
		f.Fails(signRoot, "names the login root")
		f.Pipe(shut+";", "policy put shop/shut -")
		f.Fails(readPayroll, "binds the identities of system")
		f.Warder("secret get shop/payroll token")
		f.Pipe(dana, "policy put shop/dana -")

		holdAt090()
		f.Fails("upgrade finish --yes", "shop/main")
		f.ClockOffset.Add(int64(29 * 24 * time.Hour))
		f.Fails("upgrade finish --yes", "shop/main")
		f.Warder("identity create operator:system/later --group admins --out $DIR/later")
		f.ClockOffset.Add(int64(25 * time.Hour))
		f.Warder("upgrade finish --yes --context $DIR/later/context.yaml")
		f.Await("upgrade check --context $DIR/later/context.yaml", "release-0.10.0 .* is on")
	})
}

// TestNoPageGivesAwayAKey checks each permit of the manual, which has the commands' help too, as if each namespace had an exchange's key.
func TestNoPageGivesAwayAKey(t *testing.T) {
	permit := regexp.MustCompile(`(?:@\w+\("[^"]*"\)\s*)*\bpermit \(\s*principal[^;` + "`" + `]*;`)
	namespace := regexp.MustCompile(`::"([a-z0-9-]+)["/]`)
	root, checked := os.DirFS(".."), 0
	check := func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !slices.Contains([]string{".md", ".cedar", ".yaml"}, path.Ext(name)) {
			return err
		}
		page, err := fs.ReadFile(root, name)
		for _, text := range permit.FindAllString(string(page), -1) {
			keys := []*warderv1.Credential{{Namespace: "any", Name: "key"}}
			for _, named := range namespace.FindAllStringSubmatch(text, -1) {
				keys = append(keys, &warderv1.Credential{Namespace: named[1], Name: "key"})
			}
			found, err := daemon.FindNarrowed([]*warderv1.Policy{{Namespace: "system", Name: "page", Text: text}}, keys, nil)
			if len(found) > 0 || err != nil {
				t.Errorf("%s: %s\n%v %v", name, text, found, err)
			}
			checked += strings.Count(text, "credential.reveal")
		}
		return err
	}
	for _, top := range []string{"README.md", "docs", "deploy"} {
		testnode.FailOn(t, fs.WalkDir(root, top, check))
	}
	if checked == 0 {
		t.Error("found no permit for credential.reveal")
	}
}
