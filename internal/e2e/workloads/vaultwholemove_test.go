//go:build e2e

package workloads_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

const servicesInVault = 40

var teamsInVault = []string{"shop", "billing", "reports"}

// prepareTeams gives each team a secret, a rotated key, and roles for the database and for certificates. The roles for certificates have
// no max_ttl, and the mount of the root has Vault's default of 32 days again.
const prepareTeams = `
vault secrets tune -max-lease-ttl=768h pki-root
vault secrets enable transit; vault secrets enable database; vault auth enable kubernetes
vault write auth/kubernetes/config kubernetes_host=$API_SERVER kubernetes_ca_cert=@api-ca.pem disable_local_ca_jwt=true
vault write database/config/main plugin_name=postgresql-database-plugin allowed_roles='*' \
	connection_url="postgresql://postgres@$DB/acme?sslmode=disable"
vault write transit/keys/sign-shop type=ed25519; vault write transit/keys/sign-billing type=ecdsa-p256
vault write transit/keys/sign-reports type=rsa-2048
for team in shop billing reports; do
	vault write -field=signature transit/sign/sign-$team input=aGk= >$team.sig
	vault kv put secret/$team/db password=of-$team
	vault write -f transit/keys/$team
	vault write -field=ciphertext transit/encrypt/$team plaintext=aGk= >$team.enc
	vault write -f transit/keys/$team/rotate
	vault write pki/roles/$team allowed_domains=$team.internal allow_subdomains=true key_type=ec
	vault write database/roles/$team db_name=main default_ttl=1h \
		creation_statements="CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}' IN ROLE $team"
	vault policy write $team - <<HCL
path "secret/data/$team/*" { capabilities = ["read"] }
path "transit/decrypt/$team" { capabilities = ["update"] }
path "transit/verify/sign-$team" { capabilities = ["update"] }
path "transit/sign/sign-$team" { capabilities = ["update"] }
path "pki/issue/$team" { capabilities = ["update"] }
path "database/creds/$team" { capabilities = ["read"] }
HCL
done
vault audit enable file file_path=$PWD/audit.log
`

// movedService is a program that uses all four engines.
type movedService struct {
	name, team, mount string
	login             map[string]string
}

// addServices gives Vault a role for each service. Half of them are pods.
func addServices(t *testing.T, vault *programs.Vault, tokens tokenService) (services []movedService) {
	for i := range servicesInVault {
		s := movedService{name: fmt.Sprint("service-", i), team: teamsInVault[i%len(teamsInVault)], mount: []string{"approle", "kubernetes"}[i%2]}
		path := "auth/" + s.mount + "/role/" + s.name
		if s.mount == "approle" {
			vault.Call(t, "POST", path, map[string]string{"token_policies": s.team, "role_id": s.name})
			s.login = map[string]string{"role_id": s.name, "secret_id": textIn(vault.Call(t, "POST", path+"/secret-id", "{}"), "secret_id")}
		} else {
			vault.Call(t, "POST", path, map[string]string{
				"token_policies": s.team, "bound_service_account_names": s.name, "bound_service_account_namespaces": s.team,
			})
			s.login = map[string]string{"role": s.name, "jwt": tokens.podToken(t, s.team, s.name)}
		}
		services = append(services, s)
	}
	return services
}

func textIn(response map[string]any, key string) string {
	return fmt.Sprint(response["data"].(map[string]any)[key])
}

// work checks each result without the server that has returned it.
func (s movedService) work(t *testing.T, address, dir string, pg *programs.Postgres) {
	server := &programs.Vault{Address: address}
	server.Token = server.Call(t, "POST", "auth/"+s.mount+"/login", s.login)["auth"].(map[string]any)["client_token"].(string)
	if got := textIn(server.Call(t, "GET", "secret/data/"+s.team+"/db", nil), "data"); got != "map[password:of-"+s.team+"]" {
		t.Errorf("%s reads %s", s.name, got)
	}
	ciphertext := map[string]string{"ciphertext": readMoveFile(t, dir, s.team+".enc")}
	if got := textIn(server.Call(t, "POST", "transit/decrypt/"+s.team, ciphertext), "plaintext"); got != "aGk=" {
		t.Errorf("%s decrypts %s", s.name, got)
	}
	fresh := textIn(server.Call(t, "POST", "transit/sign/sign-"+s.team, map[string]string{"input": "aGk="}), "signature")
	for _, signature := range []string{readMoveFile(t, dir, s.team+".sig"), fresh} {
		signed := map[string]string{"input": "aGk=", "signature": signature}
		if got := textIn(server.Call(t, "POST", "transit/verify/sign-"+s.team, signed), "valid"); got != "true" {
			t.Errorf("%s does not verify %s", s.name, signature)
		}
	}

	user := server.Call(t, "GET", "database/creds/"+s.team, nil)
	session, err := pg.Connect(textIn(user, "username"), textIn(user, "password"), "acme")
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	if _, err := session.Query("SET ROLE " + s.team); err != nil {
		t.Errorf("%s: %v", s.name, err)
	}

	name := s.name + "." + s.team + ".internal"
	issued := server.Call(t, "POST", "pki/issue/"+s.team, map[string]string{"common_name": name, "ttl": "2160h"})
	options := x509.VerifyOptions{DNSName: name, Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	options.Roots.AppendCertsFromPEM([]byte(readMoveFile(t, dir, "root.pem")))
	options.Intermediates.AppendCertsFromPEM([]byte(textIn(issued, "issuing_ca")))
	pair, err := tls.X509KeyPair([]byte(textIn(issued, "certificate")), []byte(textIn(issued, "private_key")))
	if err == nil {
		_, err = pair.Leaf.Verify(options)
	}
	if err != nil {
		t.Errorf("%s: %v", s.name, err)
	}
}

func storeSecretIDs(s kubernetesShell, services []movedService) {
	for _, service := range services {
		if secret := service.login["secret_id"]; secret != "" {
			s.want(0, "", "printf "+secret+" | warder issuer secret-id add acme/"+service.name+" --secret - --ttl never")
		}
	}
}

func readMoveFile(t *testing.T, dir, name string) string {
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestAMoveTakesAtMostTenCommands runs the guide's commands, and one for each secret_id. All services must then work without Vault.
func TestAMoveTakesAtMostTenCommands(t *testing.T) {
	t.Parallel()
	commands := strings.Split(strings.TrimSpace(manualBlock(t, "guides/from-vault.md", "The whole move")), "\n")
	if len(commands) > 10 {
		t.Errorf("the move takes %d commands", len(commands))
	}
	vault, tokens, pg := programs.StartVault(t), startTokenService(t), programs.StartPostgres(t, programs.CurrentPostgres(t))
	pg.SQL(t, "postgres", "CREATE DATABASE acme", "CREATE ROLE shop; CREATE ROLE billing; CREATE ROLE reports")
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: func(testing.TB, *testcluster.Node) string {
		return "dev: true\nissuers:\n  private_networks: [127.0.0.1/32]\ndatabases:\n  private_networks: [127.0.0.1/32]\n"
	}})
	s := kubernetesShell{T: t, dir: t.TempDir()}
	host, port, _ := strings.Cut(pg.Address, ":")
	s.env = append(programs.VaultEnv(s.dir, vault.Address, vault.Token), "WARDER_CONTEXT="+cluster.ContextFile(),
		"PATH="+filepath.Dir(os.Getenv(testcluster.BinaryEnv))+":"+filepath.Dir(programs.Path(t, "vault"))+":"+os.Getenv("PATH"),
		"API_SERVER="+tokens.URL, "DB="+pg.Address, "PASSWORD=first", "PGHOST="+host, "PGPORT="+port, "PGUSER=postgres")
	apiCA := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: tokens.Certificate().Raw})
	s.want(0, "", "cp "+pg.CAFile+" db-ca.pem; echo '"+string(apiCA)+"' >api-ca.pem"+prepareVaultPKI+prepareTeams)
	services := addServices(t, vault, tokens)
	for _, service := range services {
		service.work(t, vault.Address, s.dir, pg)
	}

	last := len(commands) - 1
	for _, command := range commands[:last] {
		s.want(0, "", command)
		if strings.Contains(command, "--drafts") {
			flags := regexp.MustCompile(`--check audit.log (.*)`).FindStringSubmatch(readMoveFile(t, s.dir, "drafts/ENDPOINT.md"))[1]
			s.env = append(s.env, "FLAGS="+strings.ReplaceAll(flags, "'", ""))
		}
		if strings.HasPrefix(command, "warder apply") {
			storeSecretIDs(s, services)
		}
	}

	// A repeated import brings a key's new version, names those that Vault has retired, and refuses a new key of which a copy would
	// lose something.
	s.want(0, "", `vault write -f transit/keys/shop/rotate; vault write -field=ciphertext transit/encrypt/shop plaintext=aGk= >shop.enc
		vault write transit/keys/shop/config min_decryption_version=2`)
	s.want(2, "warder key min-version acme/shop 2", "warder secret import --from-vault secret --namespace acme --drafts again --with-keys")
	s.want(0, "", `warder key min-version acme/shop 2 --stop-programs
		warder secret import --from-vault secret --namespace acme --drafts again --with-keys
		vault write transit/keys/daily auto_rotate_period=24h
		vault policy write daily - <<<'path "transit/encrypt/daily" { capabilities = ["update"] }'`)
	s.want(2, "auto_rotate_period", "warder secret import --from-vault secret --namespace acme --drafts refused --with-keys")
	s.want(0, "false", "vault read -field=exportable transit/keys/daily")
	vault.Stop()

	address := testcluster.FreeAddress(t)
	endpoint := s.command("exec " + commands[last] + " --listen " + address)
	if err := endpoint.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = endpoint.Process.Kill()
		_ = endpoint.Wait() // it reports the signal
	})
	testcluster.Eventually(t, "the endpoint is ready", time.Minute, func() error {
		_, err := (&programs.Vault{Address: "http://" + address}).TryCall("GET", "sys/health", nil)
		return err
	})
	for _, service := range services {
		service.work(t, "http://"+address, s.dir, pg)
	}
}

// prepareCAs adds a root with a role, a CA with name constraints, and one that can sign no CA. The mount empty has no CA.
const prepareCAs = `
vault secrets enable -path=empty pki
for ca in "limited permitted_dns_domains=shop.internal" "last max_path_length=0"; do
	mount=${ca% *}
	vault secrets enable -path=$mount pki
	vault write -field=csr $mount/intermediate/generate/internal common_name=$mount key_type=ec >vault.csr
	vault write -field=certificate pki-root/root/sign-intermediate csr=@vault.csr format=pem_bundle ttl=8760h ${ca#* } >vault.pem
	vault write $mount/intermediate/set-signed certificate=@vault.pem
done
for mount in pki-root limited last; do vault write $mount/roles/of-$mount allow_any_name=true ttl=1h; done
vault policy write web - <<<'path "+/issue/*" { capabilities = ["update"] }'
vault kv put secret/db password=first
`

func TestTheImportChoosesTheSignerOfEachCA(t *testing.T) {
	t.Parallel()
	vault, cluster := programs.StartVault(t), testcluster.New(t, testcluster.Options{Nodes: 1})
	s := kubernetesShell{T: t, dir: t.TempDir()}
	s.env = append(programs.VaultEnv(s.dir, vault.Address, vault.Token), "WARDER_CONTEXT="+cluster.ContextFile(),
		"PATH="+filepath.Dir(os.Getenv(testcluster.BinaryEnv))+":"+filepath.Dir(programs.Path(t, "vault"))+":"+os.Getenv("PATH"))
	s.want(0, "", prepareVaultPKI+prepareCAs)
	const move = "warder secret import --from-vault secret --with-keys --namespace "
	s.want(2, "the CA of limited: it has name constraints", move+"shop --drafts drafts")
	s.want(0, "", "vault delete limited/roles/of-limited")
	s.want(0, `CA shop/last: in place of last, signed by pki-root
CA shop/pki-root: in place of pki-root, signed by pki-root
CA shop/pki: in place of pki, signed by pki-root
`, move+"shop --drafts drafts --dry-run")
	s.want(1, "", "warder device ca list -n shop | grep shop/")
	s.want(0, "", move+"shop --drafts drafts; warder apply drafts --yes")
	s.want(0, "", `warder cert issue shop/of-last --dns a.shop.internal --out a
		openssl verify -CAfile root.pem -untrusted a/ca.pem a/certificate.pem`)

	// A refusal leaves a CA without a certificate, which the next import finishes.
	s.want(0, "", `vault policy write importer - <<<'path "*" { capabilities = ["read", "list", "update"] }
		path "pki-root/*" { capabilities = ["deny"] }'; vault token create -policy importer -field token >token`)
	s.want(2, "pki-root does not sign it", "VAULT_TOKEN=$(cat token) "+move+"bank --drafts bank")
	s.want(0, "", move+"bank --drafts bank; warder apply bank --yes; warder cert issue bank/of-last --dns a.bank.internal")
}
