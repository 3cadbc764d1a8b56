package signin_test

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

// exchangeWithNewKey presents a proof to an issuer of the namespace default. It returns the signed-in caller, or the error's message.
func exchangeWithNewKey(t *testing.T, n *testnode.Node, issuer, proof string) (signedIn testnode.Caller, refusal string) {
	key, csr := testnode.NewCSR(t)
	got := n.Post(t, n.Caller(t, nil), "/warder.v1.IssuerService/ExchangeProof",
		fmt.Sprintf(`{"namespace":"default","name":%q,"proof":%q,"csr":%q}`, issuer, proof, base64.StdEncoding.EncodeToString(csr)))
	var response struct {
		Message     string
		Certificate struct{ ChainPem string }
	}
	testnode.FailOn(t, json.Unmarshal(got.Body, &response))
	if got.Reason != "" {
		return testnode.Caller{}, got.Reason + ": " + response.Message
	}
	return n.Caller(t, testnode.CertificateOf(t, response.Certificate.ChainPem, key)), ""
}

//suite:slow
func TestTokenSignsInOnceInTheWholeCluster(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two, _ := testnode.StartTwo(t)
		stub := stubissuer.New(t)
		one.Workload(t, "default", "ci")
		one.MustPost(t, one.Operator, "/warder.v1.IssuerService/AddIssuer", testnode.AddIssuerRequest(stub, "default", "ci"))
		token := stub.Token("warder", stubissuer.Claims{"sub": "job"})
		_, uniform := exchangeWithNewKey(t, one, "unknown", token)

		winners := make(chan testnode.Caller, 20)
		var thieves sync.WaitGroup
		for i := range cap(winners) {
			thieves.Go(func() {
				if who, refusal := exchangeWithNewKey(t, []*testnode.Node{one, two}[i%2], "ci", token); refusal == "" {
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
		two.MustPost(t, winner, anyRequest, `{}`)
		two.MustPost(t, one.Operator, "/warder.v1.IssuerService/RemoveIssuer", `{"namespace":"default","name":"ci"}`)
		if got := two.Post(t, winner, anyRequest, `{}`); got.Reason != "SESSION_ENDED" {
			t.Errorf("after the issuer's removal: got the reason %q; want SESSION_ENDED", got.Reason)
		}
	})
}

func TestIssuerCommands(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, flags := testnode.NewIssuerCommands(t)
		add := "issuer add ci --preset github-actions --identity workload:default/ci --require ref=refs/heads/*" + flags
		f.Fails(add, "repository_id or repository_owner_id")
		add += " --require repository_id=73 --require repository_id=74"
		f.Fails(add, "warder identity create workload:default/ci")
		f.Warder("identity create workload:default/ci")
		f.Warder(add, "73 or 74", stub.KeysURL, `ttl +15m`, `single use +true`)
		f.Fails(add, "already exists")
		f.Warder("issuer list -n default", `default/ci +github-actions`, "!sso")
		for _, repository := range []string{"74", "75"} {
			exchangeWithNewKey(t, f.Node, "ci", stub.Token("https://"+testnode.TrustDomain, stubissuer.GitHubActions(repository)))
		}
		f.Warder("issuer show default/ci", `on one: the claim repository_id is \["75"\]`)
		f.Warder("audit search --format json", "repo:acme/shop")
		f.Fails("login --device", "no device codes")
		f.Fails("login --issuer other", "one of: sso")

		f.Warder("identity create operator:system/alice")
		f.Warder("issuer link sso operator:system/alice alice@example.com")
		f.SetUpRecovery("shares")
		before := f.BackUp("", "")
		f.Warder("issuer unlink sso operator:system/alice --yes")
		f.Warder("issuer remove default/ci --yes")
		f.BackUp("", "")
		f.StartEmptyNode("two")
		f.Warder("recovery run $SHARES --dry-run --socket $SOCKET --from $DIR/backups "+before,
			"keeps +issuer default/ci was removed", "keeps .*lost the link from alice@example.com", "!undoes")
	})
}

func TestIssuerGivesNoRightsThatItsCreatorLacks(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, flags := testnode.NewIssuerCommands(t)
		for _, name := range []string{"operator:system/clerk --out $DIR/clerk", "operator:system/boss --group admins", "workload:system/weak", "workload:system/strong"} {
			f.Warder("identity create " + name)
		}
		f.Pipe(`permit (principal == Operator::"system/clerk", action in [Action::"issuer.add", Action::"identity.set-groups"], resource);
		permit (principal == Workload::"system/strong", action == Action::"credential.reveal", resource);`+testnode.WithoutToken,
			"policy put system/clerk -")
		const asClerk = " --context $DIR/clerk/context.yaml"
		f.Warder("issuer add weak --preset jwt --require sub=job --identity workload:system/weak" + flags + asClerk)
		f.Fails("issuer add strong --preset jwt --require sub=job --identity workload:system/strong"+flags+asClerk, "RIGHTS_NOT_HELD")
		f.Fails("issuer add own --preset oidc --client-id warder"+flags+asClerk, "RIGHTS_NOT_HELD")
		f.Fails("issuer link sso operator:system/boss clerk@example.com"+asClerk, "RIGHTS_NOT_HELD")

		f.Warder("identity create operator:shop/owner --out $DIR/owner")
		f.Pipe(`permit (principal is Operator, action, resource);`, "policy put shop/everything -")
		const asOwner = " --context $DIR/owner/context.yaml"
		f.Fails("issuer remove system/sso --yes"+asOwner, "PERMISSION_DENIED")
		f.Fails("issuer link sso operator:bank/teller owner@example.com"+asOwner, "NAMESPACE_FOREIGN")
	})
}

func TestLoginAndLogoutLeaveLongLivedKeysAlone(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, _ := testnode.NewIssuerCommands(t)
		f.Warder("logout", "not signed in")
		dir := filepath.Join(f.Dir, ".config", "warder")
		misplaced := filepath.Join(dir, "context.login.pem")
		f.Check(os.Link(filepath.Join(dir, "certificate.pem"), misplaced))
		f.Fails("logout", "does not come from warder login")
		f.Fails("login --device", "does not come from warder login")
		f.Check(os.Remove(misplaced))
		f.Warder("issuer list")
	})
}

func TestExpiredLoginDoesNotFallBackToTheOwnCertificate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, _ := testnode.NewIssuerCommands(t)
		key, _ := testnode.NewCSR(t)
		expired := stubissuer.NewAuthority(t).SVID("spiffe://a/b", key.Public(), func(c *x509.Certificate) { c.NotAfter = c.NotBefore })
		f.Check(os.WriteFile(filepath.Join(f.Dir, ".config", "warder", "context.login.pem"), []byte(expired), 0o600))
		f.Fails("issuer list", "your sign-in expired", "run warder login")
	})
}
