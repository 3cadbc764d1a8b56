package secrets_test

import (
	"testing"

	"warder/internal/testkit/testnode"
)

func TestAgentWarnsOfMisspeltNamesForVaultsClients(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Warder("key create shop/cards --purpose encryption")
		f.Warder("key create shop/old --purpose encryption")
		f.Pipe(`permit (principal is Workload, action == Action::"key.decrypt", resource);
		permit (principal is Workload, action == Action::"key.encrypt", resource == Key::"shop/cards");
		permit (principal is Workload, action == Action::"database.connect", resource);`, "policy put shop/uses -")
		p := f.start("agent secrets --vault-token-file $DIR/token --vault-listen 127.0.0.1:0 --vault-path secret/a/=shop --vault-path secret/b/=shpo " +
			"--vault-key transit/a=cards --vault-key transit/b=old --vault-key transit/c=crads --vault-database database/creds/a=ap")
		p.await(&p.stderr, "--vault-database: programs cannot use shop/ap: .*no such database role") // the last check
		p.stop()
		p.expectEnd(0, "")
		f.Match("the agent", p.stderr.String(), []string{"cannot use shpo: ", "cannot use shop/crads: ", "!cannot use shop:", "!shop/cards", "!shop/old"})
	})
}
