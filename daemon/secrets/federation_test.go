package secrets_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

const (
	issuerURL = "https://id.example.com/shop"
	federate  = "token federate shop/cloud --context $DIR/web/context.yaml --audience "
	// permitTokens permits all audiences but one.
	permitTokens = `permit (principal, action == Action::"token.federate", resource == Signer::"shop/cloud") unless { context.audience like "*other" };`
)

func newFederationFixture(t *testing.T) programFixture {
	f := newProgramFixture(t)
	f.Warder("signer put shop/cloud --issuer-url " + issuerURL)
	f.Warder("signer export shop/cloud --out $DIR")
	f.Pipe(permitTokens, "policy put shop/cloud -")
	return f
}

// asOperator lets a test call the fixture's node without a command.
func asOperator(f *testnode.Fixture) *testnode.Node {
	f.Warder("identity create operator:system/direct --group admins --out $DIR/direct")
	pair, err := tls.X509KeyPair([]byte(f.ReadFile("direct/certificate.pem")), []byte(f.ReadFile("direct/key.pem")))
	f.Check(err)
	f.Node.Roots.AppendCertsFromPEM([]byte(f.ReadFile("direct/ca.pem")))
	f.Node.Operator = f.Node.Caller(f.T, &pair)
	return f.Node
}

// federated is a verified token. Its types refuse fractions of seconds, and a list of audiences.
type federated struct {
	Iss, Sub, Aud string
	Iat, Nbf, Exp int64
	header        map[string]string
	key           jose.JSONWebKey
}

func (f programFixture) verify(token string) (v federated) {
	f.T.Helper()
	var keys jose.JSONWebKeySet
	f.Check(json.Unmarshal([]byte(f.ReadFile("jwks.json")), &keys))
	signed, err := jose.ParseSignedCompact(strings.TrimSpace(token), []jose.SignatureAlgorithm{jose.RS256})
	f.Check(err)
	payload, err := signed.Verify(keys)
	f.Check(err)
	decoder := json.NewDecoder(strings.NewReader(string(payload)))
	decoder.DisallowUnknownFields() // such as jti
	f.Check(decoder.Decode(&v))
	header, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[0])
	f.Check(err)
	f.Check(json.Unmarshal(header, &v.header))
	v.key = keys.Keys[0]
	return v
}

//suite:slow
func TestFederatedTokensSuitTheirVerifiers(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFederationFixture(t)
		testnode.Case(t, "Azure", func() { checkShortTokenFilesForAzureHaveAWarning(f) })
		testnode.Case(t, "demands", func() { checkFederatedTokensMeetEachVerifiersDemands(t, f) })
	})
}

// TestFederatedTokensMeetEachVerifiersDemands checks what the verifiers' documents demand. programFixture.verify checks RS256, integer
// times, the single audience, and that there is no jti. The test of rotation checks Google's limit of 8 keys.
func checkFederatedTokensMeetEachVerifiersDemands(t *testing.T, f programFixture) {
	var discovery map[string]any
	f.Check(json.Unmarshal([]byte(f.ReadFile(".well-known/openid-configuration")), &discovery))
	google := "https://iam.googleapis.com/projects/123456789012/locations/global/workloadIdentityPools/" +
		strings.Repeat("p", 32) + "/providers/" + strings.Repeat("q", 32)
	forModels := func(v federated) bool { return v.Iat > 0 && v.header["kid"] == v.key.KeyID && v.Exp-v.Iat == 3600 }
	for audience, accepts := range map[string]func(federated) bool{
		"sts.amazonaws.com": func(v federated) bool {
			return discovery["issuer"] == v.Iss && discovery["jwks_uri"] == v.Iss+"/jwks.json" && discovery["claims_supported"] != nil &&
				fmt.Sprint(discovery["response_types_supported"], discovery["subject_types_supported"],
					discovery["id_token_signing_alg_values_supported"]) == "[id_token] [public] [RS256]"
		},
		google: func(v federated) bool {
			return v.Iat < time.Now().Unix()-30 && v.Exp-v.Iat <= 24*3600 && len(v.Sub) <= 127 && len(v.Aud) > 128
		},
		"api://AzureADTokenExchange": func(v federated) bool { return v.key.Algorithm == "RS256" && v.key.Use == "sig" && v.key.IsPublic() },
		"https://api.anthropic.com":  forModels,
		"https://api.openai.com/v1":  forModels,
		"spiffe://example.com/peer": func(v federated) bool {
			return v.Sub == "spiffe://"+testnode.TrustDomain+"/ns/shop/workload/web" && v.header["typ"] == "JWT" &&
				slices.Equal(slices.Sorted(maps.Keys(v.header)), []string{"alg", "kid", "typ"})
		},
	} {
		if v := f.verify(f.Warder(federate + audience + " --ttl 1h")); v.Iss != issuerURL || v.Aud != audience || !accepts(v) {
			t.Errorf("%s would refuse %+v", audience, v)
		}
	}
	f.Warder("audit search --action token.federate --format json", google[:128], google[128:])
	f.Fails(federate+google+"other", "PERMISSION_DENIED") // policies read all of a long audience
	for _, slip := range []string{`when { context.audience != "sts.amazonaws.com" }`, `when { context.ttl < 3600 }`} {
		f.WriteFile("slip", []byte(strings.Replace(permitTokens, "unless", slip+" unless", 1)))
		f.WantExit(2, "policy put shop/cloud $DIR/slip", `takes .*shop/cloud from shop/web \(tokens for sts.amazonaws.com\)`, "--stop-programs")
	}
	f.Pipe(strings.Replace(permitTokens, "unless", `when { context.audience != "unused" && context.ttl <= 3600 } unless`, 1),
		"policy put shop/cloud -")
	const moved = " --issuer-url https://id.example.com:8443"
	f.WantExit(2, "signer put shop/cloud --yes"+moved, "stops workload:shop/web, whose tokens", "--stop-programs")
	f.Fails("signer put shop/cloud --stop-programs"+moved, "verifiers that trust "+issuerURL)
	f.Warder("signer put shop/cloud --yes --stop-programs"+moved, "id.example.com:8443")
	f.Warder("signer put shop/cloud"+moved, "id.example.com:8443")
	f.Fails("signer put system/cloud"+moved, "another signer in shop")
	f.Warder("signer list -n system", "!cloud")
}

func TestFederatedTokensNeedAPermitAndOpenNothingInWarder(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFederationFixture(t)
		n := asOperator(f.Fixture)
		f.Pipe(`permit (principal, action, resource);`, "policy put shop/all -")
		f.Fails(federate+"other", "PERMISSION_DENIED")
		f.Fails("token federate shop/cloud --audience a", "PERMISSION_DENIED") // an administrator
		f.Fails(federate+"a --ttl 61m", "ttl")
		token := strings.TrimSpace(f.Warder(federate + "warder"))
		v := f.verify(token)
		if v.Exp-v.Iat != 16*60 {
			t.Errorf("by default, the token lasts %d seconds from its backdated start", v.Exp-v.Iat)
		}

		n.CallJSON(t, "IssuerService/AddIssuer", fmt.Sprintf(`{"namespace":"shop","name":"own","settings":{"preset":"jwt","url":%q,"keys":%q,
			"audience":"warder","conditions":[{"claim":"sub","values":[%q]}],
			"identity":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"shop","name":"web"}}}`, issuerURL, f.ReadFile("jwks.json"), v.Sub))
		key, csr := testnode.NewCSR(t)
		anonymous := n.PersonClient(t, &tls.Certificate{})
		if _, err := anonymous.Issuers.ExchangeProof(t.Context(), &warderv1.ExchangeProofRequest{Namespace: "shop", Name: "own", Proof: token, Csr: csr}); err == nil {
			t.Error("a federated token has become a certificate")
		}
		f.Warder("issuer show shop/own", "only for other systems")

		stub := stubissuer.New(t)
		n.CallJSON(t, "IssuerService/AddIssuer", strings.Replace(testnode.AddIssuerRequest(stub, "shop", "web"), `"preset"`, `"ttl":"300s","preset"`, 1))
		signedIn, err := anonymous.Issuers.ExchangeProof(t.Context(), &warderv1.ExchangeProofRequest{
			Namespace: "shop", Name: "web", Proof: stub.Token("warder", stubissuer.Claims{"sub": "job"}), Csr: csr,
		})
		f.Check(err)
		pair := testnode.CertificateOf(t, signedIn.GetCertificate().GetChainPem(), key)
		leaf, err := x509.ParseCertificate(pair.Certificate[0])
		f.Check(err)
		reply, err := n.PersonClient(t, pair).Signers.FederateToken(t.Context(), &warderv1.FederateTokenRequest{Namespace: "shop", Name: "cloud", Audience: "a"})
		f.Check(err)
		if got := f.verify(reply.GetToken()).Exp; got != leaf.NotAfter.Unix() {
			t.Errorf("the token ends at %d, and the sign-in at %d", got, leaf.NotAfter.Unix())
		}
	})
}

func checkShortTokenFilesForAzureHaveAWarning(f programFixture) {
	f.Warder("identity issue workload:shop/web --ttl 10m --out $DIR/brief")
	for flags, pattern := range map[string]string{
		"api://AzureADTokenExchange --federate-ttl 5m":                 "Azure's SDKs.*--federate-ttl",
		"api://AzureADTokenExchangeUSGov --federate-ttl 13m":           "Azure's SDKs",
		"api://AzureADTokenExchange --context $DIR/brief/context.yaml": "Azure's SDKs",
		"api://AzureADTokenExchange":                                   "!Azure's SDKs",
		"sts.amazonaws.com --federate-ttl 5m":                          "!Azure's SDKs",
	} {
		f.WantExit(0, "agent secrets --once --context $DIR/web/context.yaml --federate $DIR/token=shop/cloud:"+flags, pattern)
	}
}

func TestTokenFilesAreRenewedAndWithdrawn(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFederationFixture(t)
		const withBoth = "exec --env AWS_ACCESS_KEY_ID=shop/app:DB_USER --federate AWS_WEB_IDENTITY_TOKEN_FILE=shop/cloud:minio"
		f.start(withBoth+" -- true").expectEnd(1, "not started: AWS_.* is set")
		f.start(withBoth+" --restart -- true").expectEnd(1, "not started: AWS_.* is set")
		p := f.start(withBoth+" --no-check -- sh -c", `echo "$AWS_WEB_IDENTITY_TOKEN_FILE"; cat "$AWS_WEB_IDENTITY_TOKEN_FILE"`)
		p.expectEnd(0, "")
		path, token, _ := strings.Cut(p.stdout.String(), "\n")
		if _, err := os.Stat(filepath.Dir(path)); err == nil || f.verify(token).Aud != "minio" {
			t.Errorf("%s outlasts the program, or has the wrong token", path)
		}
		f.start("exec --federate A=shop/cloud:other -- true").expectEnd(2, "token.federate for the signer shop/cloud, the audience other and --federate-ttl 15m")
		f.start("exec --federate $DIR/token=shop/cloud:a -- true").expectEnd(0, "")
		expectNoFile := func(after string) {
			if _, err := os.Stat(filepath.Join(f.Dir, "token")); err == nil {
				t.Errorf("the file outlasts %s", after)
			}
		}
		expectNoFile("its only program")
		f.start("agent secrets --federate $DIR/a=shop/cloud:a --file $DIR/a=shop/app:DB_USER").expectEnd(1, "named twice")

		p = f.start("agent secrets --federate $DIR/token=shop/cloud:api://a --federate-ttl 30s")
		defer p.exitCode()
		defer p.stop()
		p.await(&p.stderr, "wrote")
		f.start("exec --federate $DIR/token=shop/cloud:api://a -- true").expectEnd(0, "")
		f.verify(f.ReadFile("token"))
		for range 20 {
			time.Sleep(time.Second)
			if left := f.verify(f.ReadFile("token")).Exp - time.Now().Unix(); left < 20 {
				t.Fatalf("the token would survive an outage of only %d seconds", left)
			}
		}
		f.Says("policy delete shop/cloud --yes", "shop/web")
		p.await(&p.stderr, "deleted")
		expectNoFile("the permit")
		f.Pipe(permitTokens, "policy put shop/cloud -")
		p.await(&p.stderr, "has a new token")
		f.Warder("operator seal --socket $SOCKET --yes")
		time.Sleep(20 * time.Second)
		time.Sleep(time.Until(time.Unix(f.verify(f.ReadFile("token")).Exp, 1e8)))
		expectNoFile("its token")
	})
}

func TestTokenFileEndsWithItsIdentity(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFederationFixture(t)
		p := f.start("agent secrets --federate $DIR/token=shop/cloud:api://a --federate-ttl 1m")
		defer p.exitCode()
		defer p.stop()
		p.await(&p.stderr, "wrote")
		expires := time.Unix(f.verify(f.ReadFile("token")).Exp, 0)
		f.Warder("identity disable workload:shop/web --yes")
		time.Sleep(time.Until(expires) - 5*time.Second)
		if _, err := os.Stat(filepath.Join(f.Dir, "token")); err == nil {
			t.Errorf("the agent keeps the token of a disabled identity:\n%s", &p.stderr)
		}
	})
}
