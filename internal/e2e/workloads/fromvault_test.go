//go:build e2e

package workloads_test

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/runbook"
	"warder/internal/testkit/testcluster"
)

// TestPageFromVault runs the guide's commands, and those that it links to for keys and databases. Vault stops before the agent starts.
func TestPageFromVault(t *testing.T) {
	t.Parallel()
	vault, s := programs.StartVault(t), newDatabaseShell(t, programs.StartPostgres(t, programs.DebianPostgres(t)), 1)
	read := func(name string) string {
		text, err := os.ReadFile("../../../docs/guides/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	exports := "export PATH=$PATH:" + filepath.Dir(programs.Path(t, "vault")) + " " + strings.Join(programs.VaultEnv(s.dir, vault.Address, vault.Token)[1:], " ") + "\n"
	s.run(exports + `vault kv put secret/prod/db password=correct-horse; vault secrets enable transit; vault auth enable approle
		echo 'path "secret/+/prod/*" { capabilities = ["read", "list", "update"] } path "transit/decrypt/sops" { capabilities = ["update"] }' | vault policy write web -
		vault write auth/approle/role/web token_policies=web
		echo 'password: from-sops' >secrets.yaml; sops encrypt --in-place --hc-vault-transit $VAULT_ADDR/v1/transit/keys/sops secrets.yaml`)
	s.run(exports + regexp.MustCompile("(?s)## Import a key from Vault.*?```sh\n(.*?)```").FindStringSubmatch(read("encryption.md"))[1])
	if got := s.run(exports + "VAULT_TOKEN=$(vault token create -policy=default -field=token) vault read secret/data/none 2>&1 || true"); !strings.Contains(got, "Code: 403") {
		t.Errorf("at Vault, a missing path outside the policy gives: %s", got)
	}
	s.followGuide("Give a program a user")

	address := testcluster.FreeAddress(t)
	sections, err := runbook.Parse(strings.ReplaceAll(read("from-vault.md"), "127.0.0.1:8200", address))
	if err != nil {
		t.Fatal(err)
	}
	for _, section := range sections {
		for _, policy := range section.Files["cedar"] {
			s.run("cat >web.cedar <<'END'\n" + policy + "END")
		}
		for _, command := range section.Commands {
			if agent, isBackground := strings.CutSuffix(command.Text, " &"); isBackground {
				vault.Stop()
				s.start(agent)
				testcluster.Eventually(t, "the agent listens", time.Minute, func() error {
					response, err := http.Get("http://" + address + "/v1/sys/health")
					if err != nil {
						return err
					}
					return response.Body.Close()
				})
			} else if strings.HasPrefix(command.Text, "export ") {
				exports += command.Text + "\n"
				if got := s.run(exports + "vault kv get secret/prod/mail 2>&1 || true"); !strings.Contains(got, "No value found") {
					t.Errorf("a missing path that the policy names gives: %s", got)
				}
			} else if output := s.run(exports + command.Text); !showsOutput(command, output) {
				t.Errorf("from-vault.md:%d: %s\n%s\nwant: %q", command.Line, command.Text, output, command.Output)
			}
		}
	}
	if got := s.run("warder credential show shop/prod-db --reveal --field password"); got != "correct-horse" {
		t.Errorf("after the rollback, the password is %q", got)
	}
}

func showsOutput(command runbook.Command, output string) bool {
	_, ok := command.Match(output)
	return ok
}
