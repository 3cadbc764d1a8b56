package secrets_test

import (
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

func TestImportFromVaultLeavesTheFieldsOfASource(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		f.Warder("secret delete shop/app --destroy --yes")
		vault := &fakeVault{secrets: map[string]string{}}
		run := f.startFakeVault(vault)
		inVault := func(others string) { vault.set("app", `{"password":"`+firstPassword+`",`+others+`}`) }
		inVault(`"host":"one","old":true`)
		run("teams/kv", 0)
		f.Warder("rotation source shop/app --program --overlap 1s")
		inVault(`"host":"two","old":true`)
		run("teams/kv", 0, "1 updated", "1 equal", "!Vault's value")

		f.serve().Warder("rotation start shop/app")
		time.Sleep(time.Second)
		rotated := f.Warder("secret get shop/app password")
		run("teams/kv", 0, "1 unchanged", "the source sets password, so Vault's value is not copied")
		inVault(`"host":"three","port":5432`)
		run("teams/kv", 0, "1 updated", "1 equal, 0 different")
		f.Warder("credential export shop/app --type env", "host=three", "port=5432", "password="+rotated+"", "!old")
		f.expectWorking(rotated)

		f.set("update shop/app", "host", "mine")
		f.Warder("rotation start shop/app")
		rotated = f.Warder("secret get shop/app password")
		run("teams/kv", 0, "shop/app +keep")
		vault.set("app", `{"host":"four"}`)
		run("teams/kv", 2, "conflict +it was changed in Warder")
		run("teams/kv --existing replace", 0, "1 updated", "1 equal")
		f.Warder("credential export shop/app --type env", "host=four", "password="+rotated+"", "!port")

		// A client of Vault can patch the other fields too.
		f.ConnectAsOperator()
		patch := func(text string) error {
			_, err := f.Node.Client.Credentials.RotateCredential(t.Context(), &warderv1.RotateCredentialRequest{
				Namespace: "shop", Name: "app", IfVault: &warderv1.VaultCondition{Path: "teams/kv/app"}, VaultPatch: []byte(text),
			})
			return err
		}
		f.Check(patch(`{"host":"five"}`))
		for _, text := range []string{`{"password":"` + rotated + `"}`, `{"password":null}`} {
			if err := patch(text); client.Reason(err) != warderv1.Reason_REASON_ILLEGAL_STATE {
				t.Errorf("a patch of the source's field gives %v", err)
			}
		}
		f.Warder("credential export shop/app --type env", "host=five", "password="+rotated)
	})
}
