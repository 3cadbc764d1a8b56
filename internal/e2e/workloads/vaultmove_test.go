//go:build e2e

package workloads_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testcluster"
)

// movePolicies has a line for each rule. ACCESSOR is that of the method kubernetes.
var movePolicies = map[string]string{
	"shop": `secret/+/shop/* read,list,create,update,patch,delete
		secret/+/shared/* read
		secret/data/shop/root deny
		transit/+/cards update
		pki/issue/web update
		auth/token/create update`,
	"billing": `secret/data/billing/* read,create,update,delete
		secret/+/shared/* read
		secret/data/drop/* create
		transit/encrypt/cards update
		transit/encrypt/later update
		sys/tools/random update`,
	"per-namespace": `secret/data/{{identity.entity.aliases.ACCESSOR.metadata.service_account_namespace}}/* read`,
	"per-team":      `secret/data/{{identity.entity.metadata.team}}/* read`,
	"deploy":        "secret/data/+/db read\nlegacy/* read",
	"deploy-old":    "secret/* read,list",
}

var moveRequests = []string{
	"GET secret/data/shop/db", "GET secret/data/shop/root", "GET secret/data/billing/db", "GET secret/data/shared/smtp",
	"GET secret/data/shop/absent", "GET secret/metadata/shop/db", "LIST secret/metadata/shop/", "GET legacy/old",
	`POST secret/data/shop/new {"data":{"k":"v"}}`, `POST secret/data/shop/new {"data":{"k":"w"},"options":{"cas":1}}`,
	"GET secret/data/shop/new", "DELETE secret/data/shop/new", "DELETE secret/metadata/shop/new",
	`POST secret/data/billing/new {"data":{"k":"v"}}`, "DELETE secret/data/billing/new",
	`POST secret/metadata/shop/db {"max_versions":5}`, `POST secret/data/drop/ONCE {"data":{"k":"v"}}`,
	`POST transit/encrypt/cards {"plaintext":"aGk="}`, `POST transit/hmac/cards {"input":"aGk="}`,
	`POST transit/encrypt/later {"plaintext":"aGk="}`, `POST pki/issue/web {"common_name":"a.shop.internal"}`,
	`POST pki/issue/web {"common_name":"a.example.org"}`, "POST sys/tools/random {}", "POST auth/token/create {}",
	"GET auth/token/lookup-self", "POST auth/token/renew-self {}", "GET sys/internal/ui/mounts/secret/shop/db",
}

// tokenService signs tokens, and is the part of Kubernetes' API server that Vault and Warder ask about them.
type tokenService struct {
	*httptest.Server
	key *ecdsa.PrivateKey
}

const podIssuer = "https://kubernetes.default.svc.cluster.local"

func startTokenService(t *testing.T) tokenService {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"issuer":%q}`, podIssuer)
	})
	mux.HandleFunc("GET /openid/v1/jwks", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public(), KeyID: "one"}}})
	})
	mux.HandleFunc("POST /apis/authentication.k8s.io/v1/tokenreviews", func(w http.ResponseWriter, r *http.Request) {
		var review struct{ Spec struct{ Token string } }
		var claims struct{ Sub string }
		_ = json.NewDecoder(r.Body).Decode(&review)
		payload, _ := base64.RawURLEncoding.DecodeString(strings.Split(review.Spec.Token+"..", ".")[1])
		_ = json.Unmarshal(payload, &claims)
		fmt.Fprintf(w, `{"status":{"authenticated":true,"audiences":[%q],"user":{"username":%q,"uid":%[2]q}}}`, podIssuer, claims.Sub)
	})
	s := tokenService{httptest.NewTLSServer(mux), key}
	t.Cleanup(s.Close)
	return s
}

func (s tokenService) sign(t *testing.T, claims map[string]any) string {
	payload, _ := json.Marshal(claims)
	return stubissuer.Sign(t, jose.JSONWebKey{Key: s.key, KeyID: "one", Algorithm: "ES256"}, nil, payload)
}

// podToken returns a pod's default token.
func (s tokenService) podToken(t *testing.T, namespace, account string) string {
	now, subject := time.Now().Unix(), "system:serviceaccount:"+namespace+":"+account
	return s.sign(t, map[string]any{
		"iss": podIssuer, "aud": []string{podIssuer}, "sub": subject, "iat": now, "exp": now + 365*24*3600,
		"kubernetes.io": map[string]any{
			"namespace": namespace, "warnafter": now + 3600, "serviceaccount": map[string]string{"name": account, "uid": subject},
		},
	})
}

// moveLogin is how one program logs in. role is as --check writes it.
type moveLogin struct {
	role string
	body map[string]string
}

// fillVault returns the logins of several teams.
func fillVault(t *testing.T, vault *programs.Vault, tokens tokenService) (logins []moveLogin) {
	post := func(path string, body any) map[string]any { return vault.Call(t, "POST", path, body) }
	data := func(response map[string]any, key string) string {
		return response["data"].(map[string]any)[key].(string)
	}
	for _, method := range []string{"approle", "jwt", "kubernetes"} {
		post("sys/auth/"+method, map[string]string{"type": method})
	}
	for mount, engine := range map[string]string{"transit": "transit", "pki": "pki", "legacy": "kv"} {
		post("sys/mounts/"+mount, map[string]string{"type": engine})
	}
	for path := range strings.FieldsSeq("shop/db shop/root billing/db shared/smtp") {
		post("secret/data/"+path, `{"data": {"k": "v"}}`)
	}
	post("legacy/old", `{"k": "v"}`)
	post("transit/keys/cards", `{"exportable": true}`)
	post("transit/keys/later", `{}`)
	post("pki/root/generate/internal", `{"common_name": "root", "key_type": "ec", "ttl": "700h"}`)
	post("pki/roles/web", `{"allowed_domains": "shop.internal", "allow_subdomains": true, "key_type": "ec", "max_ttl": "72h",
		"country": "DE", "organization": "Acme", "ou": "shop"}`)
	accessor := func(method string) string { return data(vault.Call(t, "GET", "sys/auth/"+method, nil), "accessor") }
	for name, rules := range movePolicies {
		text := ""
		for line := range strings.Lines(strings.ReplaceAll(rules, "ACCESSOR", accessor("kubernetes"))) {
			rule := strings.Fields(line)
			text += fmt.Sprintf("path %q { capabilities = [\"%s\"] }\n", rule[0], strings.ReplaceAll(rule[1], ",", `", "`))
		}
		post("sys/policies/acl/"+name, map[string]string{"policy": text})
	}

	for _, role := range [][2]string{{"shop_web", "shop"}, {"billing", "billing"}, {"reports", "per-team"}} {
		path := "auth/approle/role/" + role[0]
		post(path, map[string]string{"token_policies": role[1], "token_ttl": "20m", "token_max_ttl": "2h"})
		logins = append(logins, moveLogin{"approle/" + role[0], map[string]string{
			"role_id": data(vault.Call(t, "GET", path+"/role-id", nil), "role_id"), "secret_id": data(post(path+"/secret-id", "{}"), "secret_id"),
		}})
	}
	entity := data(post("identity/entity", `{"name": "reports", "metadata": {"team": "billing"}}`), "id")
	post("identity/entity-alias", map[string]string{
		"name": logins[2].body["role_id"], "canonical_id": entity, "mount_accessor": accessor("approle"),
	})

	public, _ := x509.MarshalPKIXPublicKey(tokens.key.Public())
	post("auth/jwt/config", map[string]string{
		"jwt_validation_pubkeys": string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})),
		"bound_issuer":           "https://ci.example", "default_role": "ci_deploy",
	})
	post("auth/jwt/role/ci_deploy", `{"role_type": "jwt", "user_claim": "sub", "bound_audiences": "vault", "token_policies": "deploy",
		"bound_claims_type": "glob", "bound_claims": {"project": "shop/*"}, "token_ttl": "20m"}`)
	now := time.Now().Unix()
	job := tokens.sign(t, map[string]any{
		"iss": "https://ci.example", "aud": "vault", "sub": "job", "project": "shop/web", "iat": now, "exp": now + 3600,
	})
	logins = append(logins, moveLogin{"jwt/ci_deploy", map[string]string{"role": "ci_deploy", "jwt": job}})
	logins = append(logins, moveLogin{"jwt/ci_deploy", map[string]string{"jwt": job}})

	post("auth/kubernetes/config", map[string]any{
		"kubernetes_host": tokens.URL, "disable_local_ca_jwt": true,
		"kubernetes_ca_cert": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: tokens.Certificate().Raw})),
	})
	post("auth/kubernetes/role/apps", `{"bound_service_account_names": "web", "bound_service_account_namespaces": "shop,billing",
		"token_policies": "per-namespace", "token_ttl": "20m"}`)
	post("auth/kubernetes/role/billing", `{"bound_service_account_names": "*", "bound_service_account_namespaces": "billing",
		"token_policies": "per-namespace", "token_ttl": "20m"}`)
	for _, pod := range [][3]string{{"apps", "shop", "web"}, {"apps", "billing", "web"}, {"billing", "billing", "any"}} {
		body := map[string]string{"role": pod[0], "jwt": tokens.podToken(t, pod[1], pod[2])}
		logins = append(logins, moveLogin{"kubernetes/" + pod[0], body})
	}
	return logins
}

// runTraffic returns the status of each login's requests.
func runTraffic(t *testing.T, address string, logins []moveLogin) (statuses [][]int) {
	for _, login := range logins {
		mount, _, _ := strings.Cut(login.role, "/")
		auth := (&programs.Vault{Address: address}).Call(t, "POST", "auth/"+mount+"/login", login.body)["auth"].(map[string]any)
		if auth["lease_duration"] != 1200.0 {
			t.Errorf("%s: at %s, a token lasts %v seconds", login.role, address, auth["lease_duration"])
		}
		var own []int
		for _, line := range moveRequests {
			parts := append(strings.SplitN(line, " ", 3), "")
			path := strings.Replace(parts[1], "ONCE", address[strings.LastIndex(address, ":")+1:], 1) // a role may only create it
			request, _ := http.NewRequestWithContext(t.Context(), parts[0], address+"/v1/"+path, strings.NewReader(parts[2]))
			request.Header.Set("X-Vault-Token", auth["client_token"].(string))
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			_, _ = io.Copy(io.Discard, response.Body)
			_ = response.Body.Close()
			own = append(own, response.StatusCode)
		}
		statuses = append(statuses, own)
	}
	return statuses
}

// TestTeamsMoveWithThePrintedCommands also shows that the drafts give no role more than Vault, and that --check names exactly what fails.
func TestTeamsMoveWithThePrintedCommands(t *testing.T) {
	t.Parallel()
	vault, tokens, dir := programs.StartVault(t), startTokenService(t), t.TempDir()
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: func(testing.TB, *testcluster.Node) string {
		return "dev: true\nissuers:\n  private_networks: [127.0.0.1/32]\n"
	}})
	logins := fillVault(t, vault, tokens)
	shell := func(script string) *exec.Cmd {
		command := exec.CommandContext(t.Context(), "sh", "-ec", script)
		command.Dir, command.Env = dir, append(programs.VaultEnv(dir, vault.Address, vault.Token), "WARDER_CONTEXT="+cluster.ContextFile(),
			"PATH="+filepath.Dir(os.Getenv(testcluster.BinaryEnv))+":"+filepath.Dir(programs.Path(t, "vault"))+":"+os.Getenv("PATH"))
		return command
	}
	run := func(script string) string {
		output, err := shell(script).CombinedOutput()
		t.Logf("$ %s\n%s", script, output)
		if err != nil {
			t.Fatal(err)
		}
		return string(output)
	}
	run(`(vault read -format=json transit/keys/cards; vault read -format=json transit/export/encryption-key/cards) >cards.json
		warder key import acme/cards cards.json --purpose encryption; warder device ca create acme/pki --services`)
	printed := run("warder secret import --from-vault secret --namespace acme --drafts drafts")
	command := func(start string) string {
		return regexp.MustCompile(regexp.QuoteMeta(start) + ".*").FindString(printed)
	}
	if applied := run(command("warder apply") + " --yes"); strings.Contains(applied, "Group::") {
		t.Error("apply warns about a group")
	}
	run(command("warder apply") + " --check")
	for _, login := range logins[:3] {
		name := strings.NewReplacer("approle/", "", "_", "-").Replace(login.role)
		run("printf " + login.body["secret_id"] + " | warder issuer secret-id add acme/" + name + " --secret - --ttl never")
	}
	run("vault audit enable file file_path=$PWD/audit.log")
	atVault := runTraffic(t, vault.Address, logins)
	run("warder secret import --from-vault secret/drop --namespace acme")

	run(command("warder agent vault --check") + " || test $? = 2")
	run(command("warder agent vault --check") + " --format json >report.json || test $? = 2")
	named := namedFailures(t, filepath.Join(dir, "report.json"))

	run(command("warder identity create"))
	address := testcluster.FreeAddress(t)
	endpoint := shell("exec " + command("warder agent vault --context") + " --listen " + address)
	if err := endpoint.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = endpoint.Wait() }) // the test's context has killed it
	testcluster.Eventually(t, "the endpoint is ready", time.Minute, func() error {
		_, err := (&programs.Vault{Address: "http://" + address}).TryCall("GET", "sys/health", nil)
		return err
	})
	run("warder device profile show acme/web | grep 'C=DE,O=Acme,OU=shop,CN='")
	var failed []string
	for i, statuses := range runTraffic(t, "http://"+address, logins) {
		for j, status := range statuses {
			before, path := atVault[i][j], strings.Fields(moveRequests[j])[1]
			wasServed := before < 300 || before == http.StatusNotFound
			if wasServed && status != before {
				failed = append(failed, logins[i].role+" "+path)
			}
			isImplied := strings.HasPrefix(path, "sys/internal/") || moveRequests[j] == "GET secret/metadata/shop/db" // by reading its data
			if !wasServed && status < 300 && !isImplied {
				t.Errorf("%s: %s: Vault answers %d, and the endpoint %d", logins[i].role, moveRequests[j], before, status)
			}
		}
	}
	failed = slices.Compact(slices.Sorted(slices.Values(failed)))
	want := []string{
		"approle/billing sys/tools/random", "approle/billing transit/encrypt/later",
		"approle/shop_web secret/metadata/shop/db", "approle/shop_web transit/hmac/cards", "jwt/ci_deploy legacy/old",
	}
	// Vault's log hashes numbers, and most clients send max_versions as 0. The report says that it cannot judge that setting.
	canBeNamed := slices.DeleteFunc(slices.Clone(want), func(line string) bool { return strings.Contains(line, "/metadata/") })
	if !slices.Equal(failed, want) || !slices.Equal(named, canBeNamed) {
		t.Errorf("these fail:\n%q\n--check names:\n%q\nwant:\n%q", failed, named, want)
	}

	run("vault delete auth/jwt/role/ci_deploy")
	if again := run("warder secret import --from-vault secret/shared --namespace acme"); strings.Count(again, "outdated: ") != 1 {
		t.Error("the import does not report the one deleted role")
	}
	if one := run("warder secret import --from-vault secret/shop --namespace shop --drafts shop; ls shop/shop/workloads"); strings.Contains(
		one, "\nbilling.yaml") || !strings.Contains(one, "--from-vault secret/shared") {
		t.Error("the import of a folder drafts another team's role, or is silent about the shared folder")
	}
}

// namedFailures returns the roles and paths in the JSON of --check, sorted.
func namedFailures(t *testing.T, file string) (named []string) {
	var report struct {
		Roles []struct {
			Role     string
			Failures []struct{ Path string }
		}
	}
	text, _ := os.ReadFile(file)
	if err := json.Unmarshal(text, &report); err != nil {
		t.Fatal(err)
	}
	for _, role := range report.Roles {
		for _, failure := range role.Failures {
			named = append(named, role.Role+" "+failure.Path)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(named)))
}
