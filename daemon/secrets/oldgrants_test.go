// SPDX-License-Identifier: Apache-2.0

package secrets_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/testkit/testnode"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// folderOf090 is what release 0.9.0 has exported after "policy grant" and "secret allow".
const folderOf090 = "testdata/grants-0.9.0"

// returnTo090 gives the policies the records of release 0.9.0, and switches the next release's feature off.
func returnTo090(tx *kv.Tx) error {
	files, _ := filepath.Glob(folderOf090 + "/*/policies/*.cedar") // the pattern is valid
	for _, file := range files {
		key := kv.K("policy", filepath.Base(filepath.Dir(filepath.Dir(file))), strings.TrimSuffix(filepath.Base(file), ".cedar"))
		record := map[string]any{}
		if _, err := kvjson.Find(tx, key, &record); err != nil {
			return err
		}
		delete(record, "grant")
		if err := kvjson.Put(tx, key, record); err != nil {
			return err
		}
	}
	var state upgrade.State
	if _, err := kvjson.Find(tx, upgrade.StateKey(), &state); err != nil {
		return err
	}
	state.Features = slices.DeleteFunc(state.Features, func(f version.Feature) bool { return f.Name == version.Release0100 })
	state.Hold = "0.9.0"
	return kvjson.Put(tx, upgrade.StateKey(), state)
}

//suite:slow
func TestGrantsOfTheLastRelease(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var db *kv.DB
		f := &testnode.Fixture{T: t, Dir: t.TempDir(), Features: []daemon.Feature{{
			Name: "records", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
			New: func(n *feature.Node) feature.Parts {
				db = n.DB
				return feature.Parts{}
			},
		}}}
		f.StartEmptyNode("one")
		f.Warder("operator init --socket $SOCKET")
		f.Check(os.CopyFS(filepath.Join(f.Dir, "files"), os.DirFS(folderOf090)))
		f.Warder("apply $DIR/files --yes") // before its secret is stored
		f.PutSecret("shop/db")
		f.Check(db.Update(t.Context(), returnTo090))

		f.Warder("apply $DIR/files --check", "no changes")
		f.Warder("policy grants -A", "group:shop/team +editor", "operator:shop/ann +viewer", "operator:system/bob +reader",
			"workload:shop/ci +deployer", "workload:shop/web +editor", "workload:shop/web +planner")
		f.Warder("policy grant group:shop/team editor")
		f.Warder("secret allow shop/db workload:mail/job")
		f.Warder("apply $DIR/files --check", "no changes")

		f.Warder("policy grant group:shop/team reader --path secret/shop/*")
		for _, newer := range []string{
			"operator:shop/ann owner", "group:shop/team editor --prefix a-", "operator:shop/ann reader --namespace mail --for 1h",
		} {
			f.Fails("policy grant "+newer, "needs the feature")
		}
		f.Fails("device ca create shop/services --services", "needs the feature")
		f.Warder("device ca create shop/devices")
		f.Fails("device profile put shop/services --issuer devices --allow-dns *", "needs the feature")
		f.WriteFile("certificates.cedar", []byte(`permit (principal, action == Action::"certificate.issue", resource);`))
		f.Fails("policy put shop/certificates $DIR/certificates.cedar", "needs the feature")
		f.WriteFile("owner.cedar", []byte(f.Warder("policy grant operator:shop/ann owner --dry-run")))
		f.Fails("policy put shop/copy $DIR/owner.cedar", "needs the feature")

		edited, _ := filepath.Glob(filepath.Join(f.Dir, "files/shop/policies/grant-viewer-*"))
		text, err := os.ReadFile(edited[0])
		f.Check(err)
		put := "policy put shop/" + strings.TrimSuffix(filepath.Base(edited[0]), ".cedar") + " -"
		f.Pipe("// reviewed\n"+string(text), put)
		f.Warder("policy grants -A", "viewer")
		f.Pipe(strings.Replace(string(text), ";", " when { true };", 1), put)
		f.Warder("policy grants -A", "!viewer")
		f.Fails("policy revoke operator:shop/ann viewer", "is deleted, but .* keeps credential.read by shop/grant-editor-team")
		f.Warder("policy revoke operator:system/bob reader --namespace shop")
		f.Warder("secret disallow shop/db workload:mail/job")
		f.Fails("apply $DIR/files --yes", "has ended this access")
	})
}
