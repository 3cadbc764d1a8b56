package secrets_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// Whoever imports a key knows its versions. So an import that extends it chooses the key of all new data.
func TestOnlyWhoMayRotateAKeyAddsImportedVersions(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := programFixture{testnode.NewOperatorFixture(t)}
		f.Warder("identity create operator:shop/anna --out $DIR/anna")
		anna := testnode.Dial(t, f.configOf("anna"))
		for _, step := range []struct {
			actions  string
			imported int
			refusal  string
			want     int
		}{
			{`Action::"key.create"`, 1, "", 1},
			{`Action::"key.create"`, 2, "key.rotate", 1},
			{`Action::"key.create", Action::"key.rotate"`, 2, "", 2},
		} {
			f.Pipe(`permit (principal, action in [Action::"key.read", `+step.actions+`], resource);`, "policy put shop/anna -")
			request := &warderv1.CreateEncryptionKeyRequest{Namespace: "shop", Name: "cards"}
			for i := range byte(step.imported) {
				version := &warderv1.ImportedKeyVersion{Number: uint32(i + 1), Key: bytes.Repeat([]byte{i + 1}, 32)}
				request.Versions = append(request.Versions, version)
			}
			_, refusal := anna.Encryption.CreateEncryptionKey(t.Context(), request)
			stored, err := anna.Keys.GetKey(t.Context(), &warderv1.GetKeyRequest{Namespace: "shop", Name: "cards"})
			f.Check(err)
			got := len(stored.GetKey().GetVersions())
			if got != step.want || (refusal == nil) != (step.refusal == "") || !strings.Contains(fmt.Sprint(refusal), step.refusal) {
				t.Errorf("%+v: the key has %d versions after %v", step, got, refusal)
			}
		}
	})
}
