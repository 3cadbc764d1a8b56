package testnode

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"warder/internal/testkit/stubissuer"
)

// Person is the result of a sign-in at an identity provider.
type Person struct {
	Caller
	Name    string // as NAMESPACE/NAME
	Groups  []string
	Ends    time.Time
	Refusal string // the reason and the message; empty after a success
	// Flags let a command of a [Fixture] run in this session.
	Flags string
}

// PersonClaims returns the claims of NAME@example.com, who is in some of the provider's groups.
func PersonClaims(name string, groups ...string) stubissuer.Claims {
	claims := stubissuer.Claims{"sub": "id-of-" + name, "email": name + "@example.com", "email_verified": true}
	if len(groups) > 0 {
		claims["groups"] = groups
	}
	return claims
}

// SignIn presents an ID token to an issuer of the namespace system.
func (f *Fixture) SignIn(issuer, idToken string) Person {
	f.T.Helper()
	key, csr := NewCSR(f.T)
	request := fmt.Sprintf(`{"namespace":"system","name":%q,"proof":%q,"csr":%q}`, issuer, idToken, base64.StdEncoding.EncodeToString(csr))
	stranger := f.Node.Caller(f.T, nil)
	defer stranger.HTTP.CloseIdleConnections() // a node limits the connections of one address
	got := f.Node.Post(f.T, stranger, "/warder.v1.IssuerService/ExchangeProof", request)
	var response struct {
		Message      string
		Principal    struct{ Namespace, Name string }
		MappedGroups []string
		Certificate  struct {
			ChainPem string
			NotAfter time.Time
		}
	}
	f.Check(json.Unmarshal(got.Body, &response))
	if got.Reason != "" {
		return Person{Refusal: got.Reason + ": " + response.Message}
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	f.Check(err)
	file := fmt.Sprintf("session-%x.pem", csr[len(csr)-8:])
	f.WriteFile(file, append([]byte(response.Certificate.ChainPem), PEMKey(private)...))
	return Person{
		Caller: f.Node.Caller(f.T, CertificateOf(f.T, response.Certificate.ChainPem, key)),
		Name:   response.Principal.Namespace + "/" + response.Principal.Name, Groups: response.MappedGroups, Ends: response.Certificate.NotAfter,
		Flags: " --certificate $DIR/" + file + " --key-file $DIR/" + file,
	}
}

// MustSignIn is SignIn at the issuer system/sso, and fails the test after a refusal.
func (f *Fixture) MustSignIn(stub *stubissuer.Issuer, claims ...stubissuer.Claims) Person {
	f.T.Helper()
	person := f.SignIn("sso", stub.Token("warder", claims...))
	if person.Refusal != "" {
		f.T.Fatalf("sign in with %v: %s", claims, person.Refusal)
	}
	return person
}

// NewProviderFixture returns a cluster without issuers, and the command that adds a provider as system/sso.
func NewProviderFixture(t *testing.T, prepare ...func(*Node)) (f *Fixture, stub *stubissuer.Issuer, addIssuer string) {
	f, stub = NewFixtureWithIssuers(t, prepare...), stubissuer.New(t)
	f.WriteFile("issuer.pem", []byte(stub.CA))
	f.ConnectAsOperator()
	return f, stub, "issuer add sso --preset oidc --client-id warder --issuer-ca $DIR/issuer.pem --url " + stub.URL
}

// ConnectAsOperator gives the node's Operator and Client the certificate that the fixture's commands use.
func (f *Fixture) ConnectAsOperator() {
	own, err := tls.X509KeyPair([]byte(f.ReadFile(".config/warder/certificate.pem")), []byte(f.ReadFile(".config/warder/key.pem")))
	f.Check(err)
	f.Node.Roots.AppendCertsFromPEM([]byte(f.ReadFile(".config/warder/ca.pem")))
	f.Node.Operator = f.Node.Caller(f.T, &own)
	f.Node.Client = f.Node.Dial(f.T, f.Node.Operator)
}
