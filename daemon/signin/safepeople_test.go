package signin_test

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/signin/issuer"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestNewProviderIsTheOnlyWayIn(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, add := testnode.NewProviderFixture(t)
		const file, isOn, isOff = "files/system/issuers/sso.yaml", "provider only +(true|yes)", "!provider only +(true|yes)"
		f.Warder(add, isOn)
		touch := f.Node.AddSecurityKey(t, "ann")
		f.Warder("issuer link sso operator:system/ann ann@example.com")
		if _, err := signInWithKey(t, f.Node, touch); err == nil {
			t.Error("a linked operator signs in with her factor alone")
		}
		f.Warder(add+" --replace --ttl 2h", isOn)
		f.Warder(add+" --replace --provider-only=false", isOff)
		f.Warder(add+" --replace --ttl 3h", isOff)

		t.Log("A file without the key keeps the stored value, and a new issuer gets the default.")
		f.Warder("export $DIR/files system")
		f.Match("the export", f.ReadFile(file), []string{"provider_only: false"})
		withoutKey := strings.Replace(f.ReadFile(file), "provider_only: false\n", "", 1)
		f.WriteFile(file, []byte(withoutKey))
		f.WriteFile("files/system/issuers/new.yaml", []byte(withoutKey))
		f.Warder("apply $DIR/files --yes", "done: create issuer system/new", "!system/sso")
		f.Warder("issuer show new", isOn)

		t.Log("The default does not stall a folder that links the administrator who applies it.")
		f.WriteFile("files/system/issuers/own.yaml", []byte(withoutKey))
		f.WriteFile("files/system/links/own.operator.system.admin.yaml", []byte("account: admin@example.com\n"))
		f.Warder("apply $DIR/files --yes", "provider_only stays off", "done: create link system/own")
		f.Warder("export $DIR/files --yes")
		f.Match("the next export", f.ReadFile(file), []string{"provider_only: false"})
	})
}

func TestIssuerForJobsNeedsABranch(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, flags := testnode.NewIssuerCommands(t)
		f.Warder("identity create workload:shop/ci")
		github := "issuer add github --replace --identity workload:shop/ci --preset github-actions --require repository_id=74" + flags
		gitlab := "issuer add gitlab --replace --identity workload:shop/ci --preset gitlab --require project_id=74" + flags
		for _, add := range []string{github, gitlab, github + " --require sub=repo:acme/shop:*", github + " --require ref_type=branch"} {
			f.Fails(add, "every branch and pull request", "environment=NAME", `refs/\*`)
		}
		for _, condition := range []string{"ref=refs/heads/main", "environment=live", "ref=refs/*", "sub=repo:acme/shop:ref:refs/tags/*"} {
			f.Warder(github + " --require " + condition)
		}
		f.Warder(gitlab + " --require ref_protected=true")
		f.Fails(github, "every branch and pull request")
		f.Says("diagnose", "!every branch")
	})
}

func TestStoredIssuerWithoutABranchIsNamedAndKept(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var db *kv.DB
		probe := daemon.Feature{
			Name: "probe", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
			New: func(node *feature.Node) feature.Parts {
				db = node.DB
				return feature.Parts{}
			},
		}
		f, stub, _ := testnode.NewProviderFixture(t, func(n *testnode.Node) { n.Features = append(n.Features, probe) })
		f.Warder("identity create workload:shop/ci")
		add := "issuer add github --replace --identity workload:shop/ci --preset github-actions --require repository_id=74" +
			" --issuer-ca $DIR/issuer.pem --url " + stub.URL
		f.Warder(add + " --require ref=refs/heads/main")
		f.Check(db.Update(t.Context(), func(tx *kv.Tx) error { // as release 0.8.0 could store it
			key := kv.K("issuer", "shop", "github")
			stored, err := kvjson.Get[issuer.Issuer](tx, key)
			f.Check(err)
			stored.Conditions = stored.Conditions[:1]
			return kvjson.Put(tx, key, stored)
		}))
		f.Warder(add + " --ttl 10m")
		f.Says("diagnose", "every branch and pull request can sign in at the issuer shop/github", "--replace, and --require ref=")

		f.Warder("export $DIR/files shop")
		f.Warder("apply $DIR/files --check", "no changes")
		rebuilt := testnode.NewFixtureWithIssuers(t)
		rebuilt.Warder("apply "+f.Dir+"/files --yes", `refs/\*`, "done: create issuer shop/github")
		rebuilt.Warder("apply "+f.Dir+"/files --check", "no changes")

		f.Warder(add + " --require ref=refs/heads/main")
		f.Says("diagnose", "!every branch")
	})
}

func TestEarlierNameReachesTheLinkedOperator(t *testing.T) {
	for _, verb := range []string{"disable", "revoke"} {
		testnode.Subtest(t, verb, func(t *testing.T) {
			f, stub, _ := newTeams(t)
			f.MustSignIn(stub, claimsOf("ann", "shop-devs"))
			f.Warder("identity create operator:staff/ann")
			f.Warder("issuer link sso operator:staff/ann ann@example.com")
			ann := f.MustSignIn(stub, claimsOf("ann", "shop-devs"))
			command := "identity " + verb + " operator:people/ann --yes"

			f.Warder("identity create operator:people/clerk --out $DIR/clerk")
			f.Pipe(`permit (principal == Operator::"people/clerk", action, resource);`, "policy put people/clerk -")
			f.WantExit(2, command+" --context $DIR/clerk/context.yaml", "still has access", "ask an administrator", "!staff/ann")
			f.Warder("secret get shop/db" + ann.Flags)

			f.WantExit(0, command, "operator:staff/ann has the same account")
			f.Fails("secret get shop/db" + ann.Flags)
		})
	}
}

func TestNameInAPolicyGoesToNobody(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		f.Warder("secret put people/salaries --generate password")
		f.Fails("secret allow people/salaries operator:people/bo-chen", "after the first sign-in")
		f.Pipe(`permit (principal == Operator::"people/bo-chen", action, resource);
			permit (principal, action, resource) when { principal.name == "people/cy" };
			permit (principal == Operator::"people/di", action, resource);
			forbid (principal == Operator::"people/di", action == Action::"credential.write", resource);
			forbid (principal == Operator::"people/ed", action, resource);`, "policy put people/named -")
		for _, address := range []string{"bo_chen@other.example", "cy@example.com"} {
			first := f.MustSignIn(stub, claimsOf(address, "shop-devs"), stubissuer.Claims{"email": address})
			f.Fails("secret get people/salaries"+first.Flags, "PERMISSION_DENIED")
		}
		wantRefusal(t, f.SignIn("sso", stub.Token("warder", claimsOf("di", "shop-devs"))), "policies expect operator:people/di")
		f.Fails("secret get shop/db"+f.MustSignIn(stub, claimsOf("ed", "shop-devs")).Flags, "people/named")
	})
}

func TestDisabledPersonStaysOutUnderAnotherClientID(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := testnode.NewProviderFixture(t)
		add += twoTeams + " --account-claim oid"
		signIn := func(client, name string) testnode.Person {
			pairwise := stubissuer.Claims{"oid": "oid-" + name, "sub": client + "-" + name}
			return f.SignIn("sso", stub.Token(client, claimsOf(name, "shop-devs"), pairwise))
		}
		f.Warder(add)
		ann, bob := signIn("warder", "ann"), signIn("warder", "bob")
		f.Warder("identity disable --yes operator:" + ann.Name)
		f.Warder("issuer remove system/sso --yes")
		f.Warder(add + " --client-id second")
		wantRefusal(t, signIn("second", "ann"), "UNAUTHENTICATED")
		for range 2 {
			if again := signIn("second", "bob"); again.Name != bob.Name {
				t.Errorf("%s returns as %q, with the refusal %q", bob.Name, again.Name, again.Refusal)
			}
		}
	})
}

func TestMissingClaimOfGroupsIsNamed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := testnode.NewProviderFixture(t)
		f.Warder(add + twoTeams + " --groups-claim realm_access.roles")
		roles := stubissuer.Claims{"realm_access": map[string]any{"roles": []string{"shop-devs"}}}
		wantRefusal(t, f.SignIn("sso", stub.Token("warder", claimsOf("ann"))), "the claim realm_access.roles is missing")
		wantRefusal(t, f.SignIn("sso", stub.Token("warder", claimsOf("ann"), roles)), "--groups-claim /realm_access/roles")
		f.Warder(add + twoTeams + " --groups-claim /realm_access/roles --replace")
		f.MustSignIn(stub, claimsOf("ann"), roles)
	})
}

// TestIssuerBehindAProxy runs in a network in memory, where only the proxy knows the name example.com.
func TestIssuerBehindAProxy(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var target atomic.Value
		var tunnels atomic.Int32
		proxy := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			far, err := memnet.Of(t).Dial(r.Context(), "tcp", target.Load().(string))
			if err != nil || r.Host != "example.com:443" {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			defer far.Close()
			tunnels.Add(1)
			near, _, _ := http.NewResponseController(w).Hijack()
			defer near.Close()
			_, _ = io.WriteString(near, "HTTP/1.1 200 OK\r\n\r\n")
			go func() { _, _ = io.Copy(far, near); far.Close() }()
			_, _ = io.Copy(near, far)
		}))
		f, stub, add := testnode.NewProviderFixture(t, func(n *testnode.Node) { n.Config.Issuers.Proxy = proxy.Listener.Addr().String() })
		target.Store(strings.TrimPrefix(stub.URL, "https://"))
		f.Warder(add)
		if tunnels.Load() != 0 {
			t.Error("the request to a private network has used the proxy")
		}
		f.Warder(add + twoTeams + " --replace --keys-url https://example.com/keys")
		f.MustSignIn(stub, claimsOf("ann", "shop-devs"))
		if tunnels.Load() == 0 {
			t.Error("no request has used the proxy")
		}
	})
}

func TestPersonCannotEndHerOwnWayIn(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := testnode.NewProviderFixture(t)
		f.Warder(add)
		f.Warder("identity create operator:system/ann --group admins")
		f.Warder("issuer link sso operator:system/ann ann@example.com")
		ann := f.MustSignIn(stub, testnode.PersonClaims("ann"))
		const unlink = "issuer unlink system/sso operator:system/ann --yes"
		for _, command := range []string{add + " --replace --ttl 2h", "issuer remove system/sso --yes", unlink} {
			f.Fails(command+" "+ann.Flags, "lock yourself out")
		}
	})
}
