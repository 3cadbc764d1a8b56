package signin_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"testing"

	"warder/api/challenge"
	warderv1 "warder/api/warder/v1"
	"warder/internal/pkcs10"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

// signInWithKey signs in with a security key, and returns the session.
func signInWithKey(t *testing.T, n *testnode.Node, touch func(challenge.Purpose) *warderv1.FactorProof) (testnode.Caller, error) {
	key, csr := testnode.NewCSR(t)
	request, err := pkcs10.Parse(csr)
	testnode.FailOn(t, err)
	reply, err := n.PersonClient(t, &tls.Certificate{}).Factors.SignInWithFactor(t.Context(),
		&warderv1.SignInWithFactorRequest{Csr: csr, Proof: touch(challenge.SignIn(request.RawSubjectPublicKeyInfo))})
	if err != nil {
		return testnode.Caller{}, err
	}
	return n.Caller(t, testnode.CertificateOf(t, reply.GetCertificate().GetChainPem(), key)), nil
}

func TestProviderOnlyClosesEveryOtherWay(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := testnode.NewProviderFixture(t)
		const status, asAnn = "/warder.v1.SystemService/GetStatus", " --context $DIR/ann/context.yaml"
		add += " --provider-only=false"
		f.Warder(add)
		f.Warder(strings.Replace(add, "sso", "second", 1))
		f.Warder("identity create operator:system/ann --group admins --out $DIR/ann")
		touch := f.Node.AddSecurityKey(t, "ann")
		f.Warder("issuer link sso operator:system/ann ann@example.com")
		f.Warder("issuer link second operator:system/ann ann@example.com")
		byFactor, err := signInWithKey(t, f.Node, touch)
		f.Check(err)
		elsewhere, atProvider := f.SignIn("second", stub.Token("warder", claimsOf("ann"))), f.MustSignIn(stub, claimsOf("ann"))
		f.Warder("issuer show sso", "operator:system/ann can sign in by certificate, security-key, issuer system/second")
		f.Warder("identity create operator:system/clerk --out $DIR/reader")
		f.Pipe(`permit (principal == Operator::"system/clerk", action == Action::"issuer.read", resource);`, "policy put system/clerk -")
		f.Warder("issuer show sso --context $DIR/reader/context.yaml", "system/ann can sign in by another way", "!security-key")
		f.Warder("identity disable operator:system/clerk --yes")
		f.Says("diagnose", `without the provider system/sso: .*operator:system/ann \(certificate, security-key`, "--provider-only")

		f.Says(add+" --provider-only --replace", "provider only +(true|yes)")
		f.Warder("issuer show sso", "system/admin can sign in by certificate", "!system/ann can")
		f.Says("diagnose --verbose", `without the provider system/sso: operator:system/admin \(certificate\)\n`)
		f.Fails("status"+asAnn, "CERTIFICATE")
		f.Node.CheckReason(t, "an earlier session from a factor", byFactor, status, `{}`, "UNAUTHENTICATED")
		f.Node.CheckReason(t, "an earlier session from another issuer", elsewhere.Caller, status, `{}`, "UNAUTHENTICATED")
		wantRefusal(t, f.SignIn("second", stub.Token("warder", claimsOf("ann"))), "only at the identity provider")
		if _, err := signInWithKey(t, f.Node, touch); !strings.Contains(fmt.Sprint(err), "only at the identity provider") {
			t.Errorf("a sign-in with a factor: %v", err)
		}
		f.Fails("identity issue operator:system/ann --out $DIR/again"+atProvider.Flags, "gets no certificate")
		f.Fails("operator certificate ann --socket $SOCKET --out $DIR/recovered", "gets no certificate", "another name")

		f.Pipe(`@second_factor("5m") forbid (principal == Operator::"system/ann", action == Action::"cluster.read", resource);`,
			"policy put system/factor -")
		const members = "/warder.v1.ClusterService/ListMembers"
		f.Node.CheckReason(t, "without a second factor", atProvider.Caller, members, `{}`, "SECOND_FACTOR_REQUIRED")
		leaf, err := x509.ParseCertificate(atProvider.Certificate.Certificate[0])
		f.Check(err)
		proof := touch(challenge.Change(leaf.RawSubjectPublicKeyInfo, nil))
		_, err = f.Node.Dial(t, atProvider.Caller).Factors.ProveFactor(t.Context(), &warderv1.ProveFactorRequest{Proof: proof})
		f.Check(err)
		f.Node.CheckReason(t, "with a second factor", atProvider.Caller, members, `{}`, "")

		f.Warder("policy delete system/factor --yes")
		f.Says(add+" --replace", "lets linked operators sign in with their factors")
		_, err = signInWithKey(t, f.Node, touch)
		f.Check(err)
	})
}

func TestRemovingALinkOpensNoOtherWay(t *testing.T) {
	for _, removal := range []string{"issuer unlink sso operator:system/ann --yes", "issuer remove system/sso --yes"} {
		testnode.Subtest(t, removal, func(t *testing.T) {
			f, _, add := testnode.NewProviderFixture(t)
			f.Warder(add + " --provider-only")
			touch := f.Node.AddSecurityKey(t, "ann")
			f.Warder("issuer link sso operator:system/ann ann@example.com")
			f.Warder(removal)
			if _, err := signInWithKey(t, f.Node, touch); err == nil {
				t.Error("the factor signs in again")
			}
			f.Warder("identity issue operator:system/ann --out $DIR/ann")
			f.Warder("status --context $DIR/ann/context.yaml")
		})
	}
}

func TestProviderOnlyLocksNoLastAdministratorOut(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, add := testnode.NewProviderFixture(t)
		const link = "issuer link sso operator:system/admin admin@example.com"
		f.Warder(add)
		f.Fails(link, "LAST_ADMINISTRATOR", "identity create operator:system/spare")
		f.Warder(add + " --replace --provider-only=false")
		f.Warder(link)
		f.MustSignIn(stub, claimsOf("admin"))
		f.Fails(add+" --provider-only --replace", "LAST_ADMINISTRATOR")

		f.Warder("identity create operator:system/spare --group admins --out $DIR/spare")
		f.Warder("export $DIR/files system")
		f.WriteFile("files/system/issuers/sso.yaml",
			[]byte(strings.Replace(f.ReadFile("files/system/issuers/sso.yaml"), "only: false", "only: true", 1)))
		f.Fails("apply $DIR/files --yes", "lock you out")
		f.Warder("apply $DIR/files --yes --context $DIR/spare/context.yaml", "ends the certificates of linked operators")
		admin := f.MustSignIn(stub, claimsOf("admin"))
		f.Fails("identity disable operator:system/spare --yes"+admin.Flags, "LAST_ADMINISTRATOR")
		f.Fails("issuer link sso operator:system/spare spare@example.com"+admin.Flags, "LAST_ADMINISTRATOR")
	})
}

func TestALinkTakesThePlaceOfACreatedPerson(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, _ := newTeams(t)
		earlier, other := f.MustSignIn(stub, claimsOf("ann", "shop-devs")), f.MustSignIn(stub, claimsOf("bob", "shop-devs"))
		f.Warder("identity create operator:staff/promoted")
		f.Warder("issuer link sso operator:staff/promoted ann@example.com")
		f.Warder("identity disable operator:staff/promoted --yes")

		f.Fails("secret list -n shop"+earlier.Flags, "SESSION_ENDED")
		f.Says("secret list -n shop"+other.Flags, "!SESSION_ENDED")
		f.WantExit(2, "identity exposure operator:staff/promoted", "warder identity exposure operator:"+earlier.Name, "!"+other.Name)
		f.WantExit(2, "identity exposure operator:"+earlier.Name, "warder identity exposure operator:staff/promoted")
		moved := stub.Token("warder", claimsOf("ann", "shop-devs"), stubissuer.Claims{"email": "new@example.com"})
		wantRefusal(t, f.SignIn("sso", moved), "UNAUTHENTICATED")

		t.Log("A link to an address that Warder has not seen yet takes effect at its first sign-in.")
		f.Warder("identity create operator:staff/renamed")
		f.Warder("issuer link sso operator:staff/renamed robert@example.com")
		f.MustSignIn(stub, claimsOf("bob", "shop-devs"), stubissuer.Claims{"email": "robert@example.com"})
		f.Fails("secret list -n shop"+other.Flags, "SESSION_ENDED")
	})
}
