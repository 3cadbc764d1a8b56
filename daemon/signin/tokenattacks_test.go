package signin_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

const (
	refusedAssertion = "invalid_client UNAUTHENTICATED"
	refusedProof     = "invalid_dpop_proof TOKEN_NOT_BOUND"
	refusedSubject   = "invalid_request UNAUTHENTICATED"
)

// TestAttacksOnTokens attacks two running nodes. Each row takes a valid request and changes one thing. The rows that want "ok" show that the
// requests are valid otherwise, and where each limit lies.
func TestAttacksOnTokens(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		cluster, foreign := startOAuthCluster(t, "one", "two"), startOAuthCluster(t, "foreign")
		var (
			// Requests to the token endpoint.
			certificate = (*oauthClient).byCertificate
			assertion   = (*oauthClient).byAssertion
			issuerToken = (*oauthClient).byIssuerToken
			exchange    = func(c *oauthClient) *oauthCall { return assertion(c).exchanging(assertion(c).issued().Text) }
			// Requests to the API.
			bearer = func(c *oauthClient) *oauthCall { return c.reveal(certificate(c).issued()) }
			// Unlike the token endpoint, IssueToken does not use the address's rate limit, which refuses requests if the clock goes back.
			fromRPC = func(c *oauthClient) *oauthCall {
				return c.reveal(oauthToken{Text: c.nodes[0].WithToken(c.t, c.mutual, fmt.Sprintf(testnode.IssueRevealToken, "")).Token, Type: "Bearer"})
			}
			dpop = func(c *oauthClient) *oauthCall { return c.reveal(assertion(c).issued()) }
		)
		type call = *oauthCall
		otherNode := func(r call) { r.onNode(1) }
		replay := func(r call) { r.wants("ok"); r.onNode(1) }
		after := func(seconds int64) func(call) { return func(call) { cluster.seconds.Add(seconds) } }
		in := func(seconds int64) int64 { return cluster.now().Unix() + seconds }
		thief := func(r call) *oauthClient { return cluster.newClient(r.client.t) }

		for _, row := range []struct {
			name   string
			valid  func(*oauthClient) call
			change func(call)
			want   string
		}{
			{"valid/assertion", assertion, otherNode, "ok"},
			{"valid/issuer's token", issuerToken, otherNode, "ok"},
			{"valid/exchange", exchange, otherNode, "ok"},
			{"valid/token with certificate", bearer, otherNode, "ok"},
			{"valid/token with proof", dpop, otherNode, "ok"},

			{"algorithm confusion/unsigned assertion", assertion, func(r call) { r.assertion.key.Algorithm = "none" }, refusedAssertion},
			{"algorithm confusion/unsigned proof", dpop, func(r call) { r.proof.key.Algorithm = "none" }, "TOKEN_NOT_BOUND"},
			{"algorithm confusion/unsigned issuer's token", issuerToken, func(r call) { r.subject.key.Algorithm = "none" }, refusedSubject},
			{"algorithm confusion/unsigned token", bearer, func(r call) { r.editToken(0, "EdDSA", "none"); r.token = r.token[:strings.LastIndex(r.token, ".")+1] }, "TOKEN_INVALID"},
			{"algorithm confusion/HMAC assertion", assertion, func(r call) { r.assertion.key = r.publicKeyAsSecret(r.assertion.key) }, refusedAssertion},
			{"algorithm confusion/HMAC proof", dpop, func(r call) { r.proof.key = r.publicKeyAsSecret(r.proof.key) }, "TOKEN_NOT_BOUND"},
			{"algorithm confusion/HMAC issuer's token", issuerToken, func(r call) { r.subject.key = r.publicKeyAsSecret(r.subject.key) }, refusedSubject},
			{"algorithm confusion/HMAC token", bearer, func(r call) { r.signToken("HS256", []byte(r.tokenKey().Key.(ed25519.PublicKey))) }, "TOKEN_INVALID"},
			{"algorithm confusion/other kind of JWT as proof", dpop, func(r call) { r.proof.header["typ"] = "JWT" }, "TOKEN_NOT_BOUND"},
			{"algorithm confusion/weak RSA key", assertion, call.useWeakDPoPKey, refusedProof},

			{"foreign key/assertion brings its key", assertion, func(r call) { r.assertion.signWithEmbedded(newJWK(t)) }, refusedAssertion},
			{"foreign key/assertion by another client", assertion, func(r call) { r.assertion.key = assertion(thief(r)).assertion.key }, refusedAssertion},
			{"foreign key/issuer's token brings its key", issuerToken, func(r call) { r.subject.signWithEmbedded(newJWK(t)) }, refusedSubject},
			{"foreign key/token with the cluster's key ID", bearer, func(r call) { r.signToken("EdDSA", ed25519.NewKeyFromSeed(make([]byte, 32))) }, "TOKEN_INVALID"},
			{
				"foreign key/token of a cluster with the same name", bearer, func(r call) {
					r.token = certificate(foreign.newClient(t)).issued().Text
				}, "TOKEN_EXPIRED",
			},
			{"foreign key/another client's ID", certificate, func(r call) { r.with("client_id", thief(r).id()) }, "invalid_client UNAUTHENTICATED"},

			{"replay/proof on the same node", dpop, func(r call) { r.wants("ok") }, "TOKEN_NOT_BOUND"},
			{"replay/proof on another node", dpop, replay, "TOKEN_NOT_BOUND"},
			{"replay/proof in parallel", dpop, call.wantsOneWinner, "TOKEN_NOT_BOUND"},
			{"replay/proof of a refused request", dpop, func(r call) { r.body = credentialTwo; r.wants("TOKEN_SCOPE"); r.body = testnode.CredentialOne }, "TOKEN_NOT_BOUND"},
			{"replay/proof with a new assertion", assertion, func(r call) { replay(r); r.assertion.claims["jti"] = "new" }, refusedProof},
			{"replay/assertion on another node", assertion, func(r call) { replay(r); r.proof.claims["jti"] = "new" }, refusedAssertion},
			{"replay/assertion in parallel", assertion, func(r call) { r.path, r.proof = introspectionEndpoint, nil; r.with("token", "any").wantsOneWinner() }, refusedAssertion},
			{"replay/issuer's token on another node", issuerToken, func(r call) { replay(r); r.proof.signWithEmbedded(newJWK(t)) }, refusedSubject},

			{"widened scope/another object", dpop, func(r call) { r.body = credentialTwo }, "TOKEN_SCOPE"},
			{"widened scope/edited token", bearer, func(r call) { r.editToken(1, `"one"`, `"two"`); r.body = credentialTwo }, "TOKEN_INVALID"},
			{"widened scope/exchange for another object", exchange, func(r call) { r.with("scope", scopeOne+" "+scopeTwo) }, "invalid_scope TOKEN_SCOPE"},
			{"widened scope/exchange for another action", exchange, func(r call) { r.with("scope", "credential.read,"+scopeOne) }, "invalid_scope TOKEN_SCOPE"},
			{"widened scope/wildcard", certificate, func(r call) { r.with("scope", "credential.reveal=credential:default/*") }, "invalid_scope INVALID_ARGUMENT"},
			{"widened scope/no scope", certificate, func(r call) { r.with("scope") }, "invalid_scope INVALID_ARGUMENT"},
			{"widened scope/two scopes", certificate, func(r call) { r.with("scope", scopeOne, scopeTwo) }, "invalid_request INVALID_ARGUMENT"},
			{"widened scope/renew a certificate", dpop, func(r call) {
				r.calling("/warder.v1.IdentityService/RenewCertificate", testnode.SampleRequests(t, "default")["IdentityService/RenewCertificate"])
			}, "TOKEN_SCOPE"},
			{"widened scope/renew a lease", bearer, func(r call) { r.calling("/warder.v1.LeaseService/RenewLease", "{}") }, "TOKEN_SCOPE"},
			{"widened scope/create a lease", dpop, func(r call) { r.calling("/warder.v1.LeaseService/CreateLease", testnode.CredentialOne) }, "TOKEN_SCOPE"},

			{"audience/assertion for another service", assertion, func(r call) { r.assertion.claims["aud"], r.host = otherService, "other.example" }, refusedAssertion},
			{"audience/assertion for two services", assertion, func(r call) { r.assertion.claims["aud"] = []string{cluster.url, otherService} }, refusedAssertion},
			{"audience/proof for another service", dpop, func(r call) { r.proof.claims["htu"], r.host = otherService+testnode.RevealRPC, "other.example" }, "TOKEN_NOT_BOUND"},
			{"audience/proof for another path", dpop, func(r call) { r.proof.claims["htu"] = cluster.url + tokenEndpoint }, "TOKEN_NOT_BOUND"},
			{"audience/proof for another method", dpop, func(r call) { r.proof.claims["htm"] = "GET" }, "TOKEN_NOT_BOUND"},
			{"audience/proof for another token", dpop, func(r call) { r.proof = dpop(r.client).proof }, "TOKEN_NOT_BOUND"},
			{"audience/issuer's token for another service", issuerToken, func(r call) { r.subject.claims["aud"] = otherService }, refusedSubject},
			{"audience/exchange for another service", exchange, func(r call) { r.with("audience", cluster.url, otherService) }, "invalid_target INVALID_ARGUMENT"},

			{"stolen token/another certificate", bearer, func(r call) { r.via = thief(r).mutual }, "TOKEN_NOT_BOUND"},
			{"stolen token/no certificate", bearer, func(r call) { r.via = r.client.direct }, "UNAUTHENTICATED"},
			{"stolen token/proof instead of certificate", bearer, func(r call) { *r = *r.client.reveal(oauthToken{Text: r.token, Type: "DPoP"}) }, "TOKEN_NOT_BOUND"},
			{"stolen token/another DPoP key", dpop, func(r call) { r.proof.signWithEmbedded(newJWK(t)) }, "TOKEN_NOT_BOUND"},
			{"stolen token/only the public DPoP key", dpop, func(r call) { r.proof.key = newJWK(t) }, "TOKEN_NOT_BOUND"},
			{"stolen token/no proof", dpop, func(r call) { r.proof = nil }, "TOKEN_NOT_BOUND"},
			{"stolen token/certificate instead of proof", dpop, func(r call) { r.scheme, r.via = "Bearer", r.client.mutual }, "TOKEN_NOT_BOUND"},
			{"stolen token/exchange with another key", exchange, func(r call) { r.proof.signWithEmbedded(newJWK(t)) }, "invalid_request TOKEN_NOT_BOUND"},
			{"stolen token/exchange by another client", exchange, func(r call) { r.assertion = assertion(thief(r)).assertion }, "invalid_request TOKEN_NOT_BOUND"},
			{"unbound token/for an assertion", assertion, func(r call) { r.proof = nil }, refusedProof},
			{"unbound token/for an issuer's token", issuerToken, func(r call) { r.proof = nil }, refusedProof},

			{"clock/token in its last second", bearer, after(300 + 29), "ok"}, // clock_skew_bound is 30 s
			{"clock/token a second later", bearer, after(300 + 30), "TOKEN_EXPIRED"},
			{"clock/token from a node that is ahead", bearer, after(-30), "ok"},
			{"clock/token from the future", fromRPC, after(-31), "TOKEN_EXPIRED"},
			{"clock/expired token with a new proof", dpop, func(r call) { r.proof.claims["iat"] = cluster.seconds.Add(330) }, "TOKEN_EXPIRED"},
			{"clock/exchange at expiry", certificate, func(r call) { r.exchanging(r.issued().Text); cluster.seconds.Add(300) }, "invalid_request INVALID_ARGUMENT"},
			{"clock/proof in its last second", dpop, after(60), "ok"},
			{"clock/proof a second later", dpop, after(61), "TOKEN_NOT_BOUND"},
			{"clock/proof from a client that is ahead", dpop, func(r call) { r.proof.claims["iat"] = in(60) }, "ok"},
			{"clock/proof from the future", dpop, func(r call) { r.proof.claims["iat"] = in(61) }, "TOKEN_NOT_BOUND"},
			{"clock/proof without a time", dpop, func(r call) { delete(r.proof.claims, "iat") }, "TOKEN_NOT_BOUND"},
			{"clock/assertion in its last second", assertion, after(59), "ok"},
			{"clock/assertion a second later", assertion, after(60), refusedAssertion},
			{"clock/longest assertion", assertion, func(r call) { r.assertion.claims["exp"] = in(360) }, "ok"},
			{"clock/longer assertion", assertion, func(r call) { r.assertion.claims["exp"] = in(361) }, refusedAssertion},
			{"clock/assertion without expiry", assertion, func(r call) { delete(r.assertion.claims, "exp") }, refusedAssertion},
			{"clock/assertion from the future", assertion, func(r call) { r.assertion.claims["nbf"] = in(61) }, refusedAssertion},
			{"clock/expired issuer's token", issuerToken, func(r call) { r.proof.claims["iat"] = cluster.seconds.Add(100 + 31) }, refusedSubject},

			{"replay/proof after a restart", dpop, func(r call) {
				r.onNode(1).wants("ok")
				testnode.FailOn(t, cluster.runs[1].End())
				cluster.nodes[1].Launch(t)
				r.onNode(1)
			}, "TOKEN_NOT_BOUND"},
		} {
			testnode.Case(t, row.name, func() {
				cluster.seconds.Add(60) // the last row may have set the clock back, which blocks the rate limiter
				request := row.valid(cluster.newClient(t))
				row.change(request)
				request.wants(row.want)
			})
		}
	})
}

// signWithEmbedded signs with another key under the same key ID, and offers that key in the header.
func (d *jwtDraft) signWithEmbedded(key jose.JSONWebKey) {
	key.KeyID = d.key.KeyID
	d.key, d.header["jwk"] = key, key.Public()
}

// publicKeyAsSecret returns the HMAC key that a verifier would use if it trusted the JWT's alg (RFC 8725, section 2.1).
func (r *oauthCall) publicKeyAsSecret(key jose.JSONWebKey) jose.JSONWebKey {
	der, err := x509.MarshalPKIXPublicKey(key.Public().Key)
	testnode.FailOn(r.client.t, err)
	return jose.JSONWebKey{Key: der, KeyID: key.KeyID, Algorithm: "HS256"}
}

func (r *oauthCall) useWeakDPoPKey() {
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	testnode.FailOn(r.client.t, err)
	r.proof.signWithEmbedded(jose.JSONWebKey{Key: key, Algorithm: "RS256"})
}

// tokenKey returns the cluster's public key for access tokens.
func (r *oauthCall) tokenKey() jose.JSONWebKey {
	var set jose.JSONWebKeySet
	testnode.FailOn(r.client.t, json.Unmarshal(r.client.get("/.well-known/jwks.json").Body, &set))
	return set.Keys[0]
}

// signToken signs the access token's claims with another key, under the cluster's key ID.
func (r *oauthCall) signToken(algorithm string, key any) {
	header := map[jose.HeaderKey]any{"typ": "wt+jwt", "kid": r.tokenKey().KeyID}
	r.token = stubissuer.Sign(r.client.t, jose.JSONWebKey{Key: key, Algorithm: algorithm}, header, []byte(testnode.ClaimsOf(r.client.t, r.token)))
}

// editToken replaces text in the access token's header (part 0) or payload (part 1).
func (r *oauthCall) editToken(part int, from, to string) {
	parts := strings.Split(r.token, ".")
	text, err := base64.RawURLEncoding.DecodeString(parts[part])
	testnode.FailOn(r.client.t, err)
	parts[part] = base64.RawURLEncoding.EncodeToString([]byte(strings.Replace(string(text), from, to, 1)))
	r.token = strings.Join(parts, ".")
}

// wantsOneWinner sends the request to both nodes many times at once. Exactly one copy must succeed.
func (r *oauthCall) wantsOneWinner() {
	var copies []*http.Request
	for i := range 16 {
		copies = append(copies, r.onNode(i%2).request())
	}
	var winners atomic.Int32
	var sending sync.WaitGroup
	for _, request := range copies {
		sending.Go(func() {
			if r.via.Ask(r.client.t, request).Status == http.StatusOK {
				winners.Add(1)
			}
		})
	}
	sending.Wait()
	if winners.Load() != 1 {
		r.client.t.Errorf("%d copies succeeded, want 1", winners.Load())
	}
}
