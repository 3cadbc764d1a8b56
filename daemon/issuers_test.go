package daemon_test

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"warder/internal/stubissuer"
)

// addIssuerRequest returns a request for an issuer with the same name as its workload. It accepts the audience "warder" and the subject "job".
func addIssuerRequest(stub *stubissuer.Issuer, namespace, name string) string {
	return fmt.Sprintf(`{%[1]s,"settings":{"preset":"jwt","url":%[2]q,"keys":%[3]q,"audience":"warder","conditions":[{"claim":"sub","values":["job"]}],
		"identity":{"kind":"PRINCIPAL_KIND_WORKLOAD",%[1]s}}}`, fmt.Sprintf(`"namespace":%q,"name":%q`, namespace, name), stub.URL, stub.JWKS())
}

// exchangeWithNewKey presents a proof to an issuer of the namespace default. It returns the signed-in caller, or the error's message.
func (n *testNode) exchangeWithNewKey(t *testing.T, issuer, proof string) (signedIn caller, refusal string) {
	key, csr := newRequest(t)
	got := n.post(t, n.caller(t, nil), "/warder.v1.IssuerService/ExchangeProof",
		fmt.Sprintf(`{"namespace":"default","name":%q,"proof":%q,"csr":%q}`, issuer, proof, base64.StdEncoding.EncodeToString(csr)))
	var response struct {
		Message     string
		Certificate struct{ ChainPem string }
	}
	failOn(t, json.Unmarshal(got.body, &response))
	if got.reason != "" {
		return caller{}, got.reason + ": " + response.Message
	}
	return n.caller(t, certificateOf(t, response.Certificate.ChainPem, key)), ""
}

func TestTokenSignsInOnceInTheWholeCluster(t *testing.T) {
	t.Parallel()
	one, two, _ := startTwoNodes(t)
	stub := stubissuer.New(t)
	one.workload(t, "default", "ci")
	one.mustPost(t, one.operator, "/warder.v1.IssuerService/AddIssuer", addIssuerRequest(stub, "default", "ci"))
	token := stub.Token("warder", stubissuer.Claims{"sub": "job"})
	_, uniform := one.exchangeWithNewKey(t, "unknown", token)

	winners := make(chan caller, 20)
	var thieves sync.WaitGroup
	for i := range cap(winners) {
		thieves.Go(func() {
			if who, refusal := []*testNode{one, two}[i%2].exchangeWithNewKey(t, "ci", token); refusal == "" {
				winners <- who
			} else if refusal != uniform {
				t.Errorf("got %q; want %q", refusal, uniform)
			}
		})
	}
	thieves.Wait()
	if len(winners) != 1 {
		t.Fatalf("%d keys got a certificate for one token; want 1", len(winners))
	}
	winner := <-winners
	const anyRequest = "/warder.v1.LeaseService/ListBrokers"
	two.mustPost(t, winner, anyRequest, `{}`)
	two.mustPost(t, one.operator, "/warder.v1.IssuerService/RemoveIssuer", `{"namespace":"default","name":"ci"}`)
	if got := two.post(t, winner, anyRequest, `{}`); got.reason != "SESSION_ENDED" {
		t.Errorf("after the issuer's removal: got the reason %q; want SESSION_ENDED", got.reason)
	}
}

// newFixtureWithIssuers returns the command line of a cluster that reaches issuers on loopback.
func newFixtureWithIssuers(t *testing.T) *backupFixture {
	f := &backupFixture{t: t, dir: t.TempDir(), node: newTestNode(t, "one")}
	f.node.cfg.Issuers.PrivateNetworks = []string{"127.0.0.0/8"}
	noBrokers := httptest.NewServer(http.NotFoundHandler()) // setting a limit asks the broker for its symbols
	t.Cleanup(noBrokers.Close)
	f.node.cfg.Brokers.Proxy = noBrokers.Listener.Addr().String()
	f.node.cfg.Backup.Destination = filepath.Join(f.dir, "backups")
	f.run = f.node.launch(t)
	f.node.socketClient(t)
	f.warder("operator init --socket $SOCKET")
	return f
}

// newIssuerCommands returns the command line of a cluster with the issuer system/sso for people. flags point to the stub.
func newIssuerCommands(t *testing.T) (f *backupFixture, stub *stubissuer.Issuer, flags string) {
	t.Parallel()
	f, stub = newFixtureWithIssuers(t), stubissuer.New(t)
	f.check(os.WriteFile(filepath.Join(f.dir, "issuer.pem"), []byte(stub.CA), 0o600))
	flags = " --issuer-ca $DIR/issuer.pem --url " + stub.URL
	f.fails("login", "no identity provider")
	f.warder("issuer add sso --preset oidc --client-id warder" + flags)
	return f, stub, flags
}

func TestIssuerCommands(t *testing.T) {
	f, stub, flags := newIssuerCommands(t)
	add := "issuer add ci --preset github-actions --identity workload:default/ci --require ref=refs/heads/*" + flags
	f.fails(add, "repository_id or repository_owner_id")
	add += " --require repository_id=73 --require repository_id=74"
	f.fails(add, "warder identity create workload:default/ci")
	f.warder("identity create workload:default/ci")
	f.warder(add, "73 or 74", stub.KeysURL, `ttl +15m`, `single use +true`)
	f.fails(add, "already exists")
	f.warder("issuer list -n default", `default/ci +github-actions`, "!sso")
	for _, repository := range []string{"74", "75"} {
		f.node.exchangeWithNewKey(t, "ci", stub.Token("https://"+trustDomain, stubissuer.GitHubActions(repository)))
	}
	f.warder("issuer show default/ci", `on one: the claim repository_id is \["75"\]`)
	f.warder("audit search --format json", "repo:acme/shop")
	f.fails("login --device", "no device codes")
	f.fails("login --provider other", "one of: sso")

	f.warder("identity create operator:system/alice")
	f.warder("issuer link sso operator:system/alice alice@example.com")
	f.setUpRecovery("shares")
	before := f.backUp("", "")
	f.warder("issuer unlink sso operator:system/alice --yes")
	f.warder("issuer remove default/ci --yes")
	f.backUp("", "")
	f.startEmptyNode("two")
	f.warder("recovery run $SHARES --dry-run --socket $SOCKET --from $DIR/backups "+before, "issuer default/ci.*was removed", "lost the link from alice@example.com")
}

func TestIssuerGivesNoRightsThatItsCreatorLacks(t *testing.T) {
	f, _, flags := newIssuerCommands(t)
	for _, name := range []string{"operator:system/clerk --out $DIR/clerk", "operator:system/boss --group admins", "workload:system/weak", "workload:system/strong"} {
		f.warder("identity create " + name)
	}
	f.pipe(`permit (principal == Operator::"system/clerk", action in [Action::"issuer.add", Action::"identity.set-groups"], resource);
		permit (principal == Workload::"system/strong", action == Action::"credential.reveal", resource);`, "policy put system/clerk -")
	const asClerk = " --context $DIR/clerk/context.yaml"
	f.warder("issuer add weak --preset jwt --require sub=job --identity workload:system/weak" + flags + asClerk)
	f.fails("issuer add strong --preset jwt --require sub=job --identity workload:system/strong"+flags+asClerk, "RIGHTS_NOT_HELD")
	f.fails("issuer add own --preset oidc --client-id warder"+flags+asClerk, "RIGHTS_NOT_HELD")
	f.fails("issuer link sso operator:system/boss clerk@example.com"+asClerk, "RIGHTS_NOT_HELD")

	f.warder("identity create operator:shop/owner --out $DIR/owner")
	f.pipe(`permit (principal is Operator, action, resource);`, "policy put shop/everything -")
	const asOwner = " --context $DIR/owner/context.yaml"
	f.fails("issuer remove system/sso --yes"+asOwner, "PERMISSION_DENIED")
	f.fails("issuer link sso operator:bank/teller owner@example.com"+asOwner, "NAMESPACE_FOREIGN")
}

func TestLoginAndLogoutLeaveLongLivedKeysAlone(t *testing.T) {
	f, _, _ := newIssuerCommands(t)
	f.warder("logout", "not signed in")
	dir := filepath.Join(f.dir, ".config", "warder")
	misplaced := filepath.Join(dir, "context.login.pem")
	f.check(os.Link(filepath.Join(dir, "certificate.pem"), misplaced))
	f.fails("logout", "does not come from warder login")
	f.fails("login --device", "does not come from warder login")
	f.check(os.Remove(misplaced))
	f.warder("issuer list")
}

func TestExpiredLoginDoesNotFallBackToTheOwnCertificate(t *testing.T) {
	f, _, _ := newIssuerCommands(t)
	key, _ := newRequest(t)
	expired := stubissuer.NewAuthority(t).SVID("spiffe://a/b", key.Public(), func(c *x509.Certificate) { c.NotAfter = c.NotBefore })
	f.check(os.WriteFile(filepath.Join(f.dir, ".config", "warder", "context.login.pem"), []byte(expired), 0o600))
	f.fails("issuer list", "your sign-in expired", "run warder login")
}
