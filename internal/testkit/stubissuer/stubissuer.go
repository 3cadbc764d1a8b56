// Package stubissuer imitates the issuers of workloads' tokens, for tests: Kubernetes, CI services, clouds and SPIFFE.
package stubissuer

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"encoding/pem"
	"maps"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/internal/testkit/memnet"
)

// Issuer signs tokens, and serves OIDC discovery and its keys over HTTPS on loopback. A node reaches it only if the setting
// issuers.private_networks contains 127.0.0.0/8.
type Issuer struct {
	URL     string // the claim "iss"
	KeysURL string
	CA      string // the HTTPS server's certificate in PEM

	t       testing.TB
	key     atomic.Pointer[jose.JSONWebKey]
	fetches atomic.Int64
}

// New starts an issuer that signs with ES256. It stops at the end of the test.
func New(t testing.TB) *Issuer {
	mux := http.NewServeMux()
	server := memnet.NewTLSServer(t, mux)
	i := &Issuer{URL: server.URL, KeysURL: server.URL + "/keys", CA: certificatePEM(server.Certificate().Raw), t: t}
	i.RotateKey(jose.ES256)
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		i.fetches.Add(1)
		_, _ = w.Write([]byte(i.JWKS())) // the client notices an error
	})
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string]string{ // the client notices an error
			"issuer": i.URL, "jwks_uri": i.KeysURL, "authorization_endpoint": i.URL + "/authorize", "token_endpoint": i.URL + "/token",
		})
	})
	return i
}

// RotateKey replaces the signing key by one for ES256, ES384 or RS256.
func (i *Issuer) RotateKey(algorithm jose.SignatureAlgorithm) {
	var key crypto.Signer
	var err error
	switch algorithm {
	case jose.RS256:
		key, err = rsa.GenerateKey(rand.Reader, 2048)
	case jose.ES384:
		key, err = ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	default:
		key = newKey(i.t)
	}
	check(i.t, err)
	i.key.Store(&jose.JSONWebKey{Key: key, KeyID: rand.Text(), Algorithm: string(algorithm), Use: "sig"})
}

// Key returns the private signing key.
func (i *Issuer) Key() jose.JSONWebKey { return *i.key.Load() }

// JWKS returns the public key as a JWK set.
func (i *Issuer) JWKS() string { return encodeKeys(i.t, i.key.Load().Public()) }

// Fetches returns how many requests KeysURL has received.
func (i *Issuer) Fetches() int { return int(i.fetches.Load()) }

// Token signs a token that is valid for ten minutes from now. Later claims replace earlier ones, and nil removes a claim.
func (i *Issuer) Token(audience string, claims ...Claims) string {
	now := time.Now().Unix()
	all := Claims{"iss": i.URL, "aud": audience, "iat": now, "nbf": now, "exp": now + 600, "jti": rand.Text()}
	for _, more := range claims {
		maps.Copy(all, more)
	}
	maps.DeleteFunc(all, func(_ string, value any) bool { return value == nil })
	payload, err := json.Marshal(all)
	check(i.t, err)
	return Sign(i.t, i.Key(), map[jose.HeaderKey]any{"typ": "JWT"}, payload)
}

// Sign signs any payload with any key and headers.
func Sign(t testing.TB, key jose.JSONWebKey, headers map[jose.HeaderKey]any, payload []byte) string {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(key.Algorithm), Key: key}, &jose.SignerOptions{ExtraHeaders: headers})
	check(t, err)
	signed, err := signer.Sign(payload)
	check(t, err)
	token, err := signed.CompactSerialize()
	check(t, err)
	return token
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	return key
}

func encodeKeys(t testing.TB, keys ...jose.JSONWebKey) string {
	text, err := json.Marshal(jose.JSONWebKeySet{Keys: keys})
	check(t, err)
	return string(text)
}

func certificatePEM(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

func check(t testing.TB, err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}
