//go:build e2e

package workloads_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testcluster"
)

var (
	draftMounts = map[string]int{"secret": 2, "teams/kv": 2, "old": 1} // with their versions
	draftPaths  = strings.Fields("db prod prod/db prod/root prod/db/root prod/eu/db prod/eu/db/root prod/db/db/root prod-old/root eu/db eu/prod/db eu/db/root")
)

// probe is a request to Vault, and the path that Warder's policies see for it.
type probe struct{ kind, inVault, path string }

func allProbes() (probes []probe) {
	for mount, version := range draftMounts {
		data, metadata := mount+"/", mount+"/"
		if version == 2 {
			data, metadata = mount+"/data/", mount+"/metadata/"
		}
		for _, path := range draftPaths {
			probes = append(probes, probe{"read", data + path, mount + "/" + path})
			if version == 2 {
				probes = append(probes, probe{"metadata", metadata + path, mount + "/" + path})
			}
			for at := range path {
				if at == 0 || path[at-1] == '/' {
					probes = append(probes, probe{"list", metadata + path[:at] + "?list=true", mount + "/" + path[:at]})
				}
			}
		}
	}
	slices.SortFunc(probes, func(a, b probe) int { return strings.Compare(a.kind+a.inVault, b.kind+b.inVault) })
	return slices.Compact(probes)
}

// randomPolicy returns up to five rules. Each begins as the path of a probe, so that rules overlap often.
func randomPolicy(random *rand.Rand, probes []probe) (text string) {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	for range 1 + random.IntN(5) {
		segments := strings.Split(strings.TrimSuffix(probes[random.IntN(len(probes))].inVault, "?list=true"), "/")
		for i := range segments {
			if chance := random.IntN(100); chance < 15 {
				segments[i] = "+"
			} else if chance == 15 {
				segments[i] = "{{identity.entity.metadata.team}}"
			}
		}
		path := strings.Join(segments, "/")
		switch cut := random.IntN(len(segments)); random.IntN(6) {
		case 0, 1, 2:
			path = strings.Join(append(segments[:cut], "*"), "/")
		case 3:
			path = strings.Join(append(segments[:cut], pick("p", "prod", "d", "e", "meta")+"*"), "/")
		case 4:
			path = strings.TrimSuffix(path, "/")
		}
		rights := pick(`["read"]`, `["read"]`, `["read", "list"]`, `["read", "list"]`, `["create", "read", "update", "list"]`, `["list"]`, `["update"]`, `["deny"]`)
		if rights = "capabilities = " + rights; random.IntN(20) == 0 {
			rights = pick(`policy = "read"`, `policy = "deny"`, rights+"\n"+`required_parameters = ["version"]`, rights+"\n"+`min_wrapping_ttl = "1s"`)
		}
		text += fmt.Sprintf("path %q {\n%s\n}\n", path, rights)
	}
	return text
}

// isPermitted reports whether Vault, or an agent, answers a request with anything but 403.
func isPermitted(t *testing.T, address, token, path string) bool {
	_, err := (&programs.Vault{Address: address, Token: token}).TryCall("GET", path, nil)
	if err != nil && !strings.Contains(err.Error(), "status 403") {
		t.Errorf("the probe is neither answered nor refused: %v", err)
	}
	return err == nil
}

// TestDraftsNeverPermitMoreThanVault drafts 200 random policies. 200 AppRoles have one each, 60 have several, and 40 further workloads get
// groups that no AppRole combines. The nodes' engine decides each probe by the applied drafts, and a real Vault answers it.
func TestDraftsNeverPermitMoreThanVault(t *testing.T) {
	t.Parallel()
	const policies, appRoles, workloads = 200, 260, 300
	vault, cluster, random, probes := programs.StartVault(t), testcluster.New(t, testcluster.Options{Nodes: 1}), seedtest.Rand(t), allProbes()
	vault.Call(t, "POST", "sys/mounts/teams/kv", `{"type": "kv", "options": {"version": "2"}}`)
	vault.Call(t, "POST", "sys/mounts/old", `{"type": "kv"}`)
	vault.Call(t, "POST", "sys/auth/approle", `{"type": "approle"}`)
	for _, p := range probes {
		if p.kind == "read" {
			vault.Call(t, "POST", p.inVault, `{"data": {"k": "v"}}`)
		}
	}
	texts, owned, tokens := map[string]string{}, make([][]string, workloads), make([]string, workloads)
	for i := range workloads {
		name, role := fmt.Sprint("p", i), fmt.Sprint("auth/approle/role/w", i)
		if i < policies {
			owned[i], texts[name] = []string{name}, randomPolicy(random, probes)
			vault.Call(t, "PUT", "sys/policies/acl/"+name, map[string]string{"policy": texts[name]})
		} else {
			for _, other := range random.Perm(policies)[:2+random.IntN(3)] {
				owned[i] = append(owned[i], fmt.Sprint("p", other))
			}
		}
		if i < appRoles {
			vault.Call(t, "POST", role, map[string]any{"token_policies": owned[i]})
		}
		tokens[i] = vault.Call(t, "POST", "auth/token/create", map[string]any{"policies": owned[i]})["auth"].(map[string]any)["client_token"].(string)
	}

	folder := filepath.Join(t.TempDir(), "drafts")
	cluster.Env = programs.VaultEnv(t.TempDir(), vault.Address, vault.Token)
	for _, flags := range []string{"teams/kv", "old", "secret --drafts " + folder} {
		cluster.Run(t, strings.Fields("credential import --namespace shop --rename-collisions --from-vault "+flags)...)
	}
	for i := appRoles; i < workloads; i++ {
		text := "groups: [vault-" + strings.Join(owned[i], ", vault-") + "]\n"
		if err := os.WriteFile(filepath.Join(folder, "shop", "workloads", fmt.Sprint("w", i, ".yaml")), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cluster.Run(t, "apply", folder, "--yes", "--timeout", "5m")
	cluster.Run(t, "apply", folder, "--check", "--timeout", "5m")
	decide := readDecisions(t, cluster, folder)

	atVault, atBoth := map[string]int{}, map[string]int{}
	best, mostPermits := 0, 0
	for i := range workloads {
		permits, kind := decide(fmt.Sprint("w", i)), map[bool]string{true: "AppRoles", false: "other combinations"}[i < appRoles]
		count := 0
		for _, p := range probes {
			switch isDrafted := permits(p); {
			case isPermitted(t, vault.Address, tokens[i], p.inVault):
				atVault[kind+": "+p.kind]++
				if isDrafted {
					atBoth[kind+": "+p.kind]++
					count++
				}
			case isDrafted:
				for _, name := range owned[i] {
					t.Log(name, texts[name])
				}
				t.Fatalf("the drafts permit %s to w%d, and Vault does not", p.inVault, i)
			}
		}
		if count > mostPermits && count < len(probes)/2 {
			best, mostPermits = i, count
		}
	}
	for kind, count := range atVault {
		t.Logf("%s: the drafts keep %d of %d permits", kind, atBoth[kind], count)
	}
	for kind, percent := range map[string]int{"AppRoles: read": 90, "AppRoles: list": 80} {
		if atVault[kind] < 500 || 100*atBoth[kind] < percent*atVault[kind] {
			t.Errorf("%s: the drafts keep less than %d %%", kind, percent)
		}
	}

	// A real agent of one workload gets from the node what the engine has decided above.
	cluster.Run(t, "identity", "create", "workload:shop/web", "--group", "vault-"+strings.Join(owned[best], ",vault-"), "--out", filepath.Join(cluster.Dir, "web"))
	address, token := startVaultAgent(t, cluster, strings.Fields(`--vault-path secret/=shop --vault-mount teams/kv=kv-v2 --vault-path teams/kv/=shop
		--vault-mount old=kv-v1 --vault-path old/=shop`)...)
	permits := decide("web")
	for _, p := range probes {
		if p.kind != "metadata" && isPermitted(t, address, token, p.inVault) != permits(p) {
			t.Errorf("%s: the agent does not answer as the policies say: %t", p.inVault, permits(p))
		}
	}
}

// readDecisions returns what the policies of an applied folder permit to a workload, with the groups that it has in the cluster.
func readDecisions(t *testing.T, cluster *testcluster.Cluster, folder string) func(workload string) func(probe) bool {
	shop, node := identity.MustName("shop"), cluster.Dial(t, cluster.Nodes...)
	files, _ := filepath.Glob(filepath.Join(folder, "shop", "policies", "*"))
	var stored []policy.Stored
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name := identity.MustName(strings.TrimSuffix(filepath.Base(file), ".cedar"))
		stored = append(stored, policy.Stored{ID: name, Namespace: shop, Text: string(text)})
	}
	set := policy.Compile(nil, stored)
	return func(workload string) func(probe) bool {
		principal := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "shop", Name: workload}
		reply, err := node.Identities.GetIdentity(t.Context(), &warderv1.GetIdentityRequest{Principal: principal})
		if err != nil {
			t.Fatal(err)
		}
		return func(p probe) bool {
			request := policy.Request{
				Principal: identity.Principal{Kind: identity.Workload, Namespace: shop, Name: identity.MustName(workload)},
				Action:    policy.CredentialRead, Resource: policy.Resource{Type: policy.Credential, Namespace: shop, Name: shop}, Context: map[string]any{"vault_path": p.path},
			}
			for _, group := range reply.GetIdentity().GetGroups() {
				request.Groups = append(request.Groups, identity.MustName(group))
			}
			if p.kind == "read" {
				request.Action = policy.CredentialReveal
			} else if p.kind == "list" {
				request.Resource = policy.Resource{Type: policy.Namespace, Namespace: shop}
			}
			return set.Decide(request).Allow
		}
	}
}

func TestAListOfThreeThousandSecretsRevealsNone(t *testing.T) {
	t.Parallel()
	const secrets = 3000
	vault, cluster := programs.StartVault(t), testcluster.New(t, testcluster.Options{Nodes: 1})
	var writers errgroup.Group
	writers.SetLimit(2)
	for i := range secrets {
		writers.Go(func() error {
			_, err := vault.TryCall("POST", fmt.Sprint("secret/data/s", i), `{"data": {"k": "v"}}`)
			return err
		})
	}
	if err := writers.Wait(); err != nil {
		t.Fatal(err)
	}
	cluster.Env = programs.VaultEnv(t.TempDir(), vault.Address, vault.Token)
	cluster.Run(t, "credential", "import", "--from-vault", "secret", "--namespace", "shop")
	cluster.Run(t, "identity", "create", "workload:shop/web", "--out", filepath.Join(cluster.Dir, "web"))
	cluster.Run(t, "policy", "put", "shop/web", writeVaultFile(t, "web.cedar", `
		permit (principal is Workload, action in [Action::"token.issue", Action::"credential.read"], resource);
		permit (principal is Workload, action == Action::"credential.reveal", resource) when { context.vault_path like "secret/s29*" };`))
	address, token := startVaultAgent(t, cluster, "--vault-path", "secret/=shop")
	const list = "secret/metadata?list=true"
	got, want := (&programs.Vault{Address: address, Token: token}).Call(t, "GET", list, nil)["data"], vault.Call(t, "GET", list, nil)["data"]
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the agent lists %.300s", fmt.Sprint(got))
	}
	records := strings.Join(regexp.MustCompile(`.*workload:shop/web.*`).FindAllString(cluster.Run(t, "audit", "tail"), -1), "\n")
	if !strings.Contains(records, "allow  credential.read") || strings.Contains(records, "credential.reveal") {
		t.Errorf("the agent's requests are:\n%.2000s", records)
	}
}
