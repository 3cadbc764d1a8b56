package daemon_test

import (
	"net/http"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestVaultsClientsDeleteAsBeforeUntilTheUpgradeIsFinished(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, holdAt090 := newHeldFixture(t)
		f.ConnectAsOperator()
		holdAt090()
		f.Pipe("1", "secret put shop/db --field k=- --vault-path secret/db")
		f.Pipe("2", "secret update shop/db --field k=-")
		const secret, service = `{"namespace":"shop","name":"db",`, "/warder.v1.VaultSecretService/"
		const annotation, deletion = secret + `"mount":"secret","path":"db",`, secret + `"vaultPath":"secret/db","deletion":"VAULT_DELETION_`
		for _, step := range []struct {
			method, body string
			waits        bool
		}{
			{"AnnotateVaultSecret", annotation + `"casRequired":false}`, false},
			{"AnnotateVaultSecret", annotation + `"casRequired":true}`, true},
			{"DeleteVaultSecret", deletion + `VERSIONS","versions":[1]}`, true},
			{"DeleteVaultSecret", deletion + `DESTROY_VERSIONS","versions":[2]}`, true},
			{"DeleteVaultSecret", deletion + `VERSIONS"}`, false},
		} {
			answer := f.Node.Post(t, f.Node.Operator, service+step.method, step.body)
			waits := strings.Contains(string(answer.Body), "release-0.10.0")
			if waits != step.waits || waits == (answer.Status == http.StatusOK) {
				t.Errorf("%s: got %d %s", step.body, answer.Status, answer.Body)
			}
		}
		f.Warder("secret restore shop/db")
		f.WriteFile("policy", []byte(`permit (principal is Workload, action == Action::"credential.destroy", resource);`))
		f.Fails("policy put shop/destroying $DIR/policy", "release-0.10.0")
	})
}
