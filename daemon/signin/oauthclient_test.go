package signin_test

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

const (
	tokenEndpoint         = "/oauth/token"
	introspectionEndpoint = "/oauth/introspect"
	revocationEndpoint    = "/oauth/revoke"
	scopeOne              = "credential.reveal=credential:default/one"
	scopeTwo              = "credential.reveal=credential:default/two"
	credentialTwo         = `{"namespace":"default","name":"two"}`
	otherService          = "https://other.example"
)

// oauthCluster is a cluster whose nodes share one URL, as behind a load balancer. A JWT for one node therefore fits the others.
// Its clock stands still until a test advances it.
type oauthCluster struct {
	nodes    []*testnode.Node
	runs     []*testnode.Running
	url      string
	seconds  atomic.Int64
	platform *stubissuer.Issuer
	clients  int
}

func startOAuthCluster(t *testing.T, names ...string) *oauthCluster {
	t.Helper()
	c := &oauthCluster{platform: stubissuer.New(t)}
	c.seconds.Store(time.Now().Unix())
	for i, name := range names {
		n := testnode.NewMember(t, name)
		c.nodes = append(c.nodes, n)
		n.Clock, n.Config.API.Advertise = c.now, c.nodes[0].Config.API.Advertise
		n.Config.Staleness = time.Minute // the machine may be busy
		c.runs = append(c.runs, n.Launch(t))
		if i == 0 {
			n.InitCluster(t)
		} else {
			testnode.FailOn(t, n.Join(t, c.nodes[0]))
		}
	}
	first := c.nodes[0]
	c.url = "https://" + first.Config.API.Advertise
	first.PutSecret(t, "default", "one")
	first.PutSecret(t, "default", "two")
	first.Permit(t, "default", "clients", `permit (principal is Workload,
action in [Action::"credential.reveal", Action::"token.issue", Action::"token.inspect", Action::"token.revoke"], resource);`)
	return c
}

func (c *oauthCluster) now() time.Time { return time.Unix(c.seconds.Load(), 0) }

// oauthClient is a workload that can authenticate in every way. Its methods return valid requests, which attacks then change.
type oauthClient struct {
	*oauthCluster
	t              *testing.T
	name           string
	mutual, direct testnode.Caller // with and without the client certificate
	dpopKey        jose.JSONWebKey
}

func (c *oauthCluster) newClient(t *testing.T) *oauthClient {
	c.clients++
	name := fmt.Sprint("client-", c.clients)
	return &oauthClient{c, t, name, c.nodes[0].Workload(t, "default", name), c.nodes[0].Caller(t, nil), newJWK(t)}
}

func (c *oauthClient) id() string { return "workload:default/" + c.name }

func newJWK(t *testing.T) jose.JSONWebKey {
	key, _ := testnode.NewCSR(t)
	return jose.JSONWebKey{Key: key, Algorithm: "ES256"}
}

// jwtDraft is a JWT that is not signed yet.
type jwtDraft struct {
	key    jose.JSONWebKey
	header map[jose.HeaderKey]any
	claims map[string]any
}

func (d *jwtDraft) sign(t *testing.T) string {
	payload, err := json.Marshal(d.claims)
	testnode.FailOn(t, err)
	if d.key.Algorithm != "none" {
		return stubissuer.Sign(t, d.key, d.header, payload)
	}
	d.header["alg"] = "none"
	header, err := json.Marshal(d.header)
	testnode.FailOn(t, err)
	return base64.RawURLEncoding.EncodeToString(header) + "." + base64.RawURLEncoding.EncodeToString(payload) + "."
}

// oauthCall is a request to an OAuth endpoint or to the API. Each attempt signs new JWTs with the same IDs.
type oauthCall struct {
	client                    *oauthClient
	via                       testnode.Caller
	node                      int
	path, host                string
	form                      url.Values // for an OAuth endpoint
	body, scheme, token       string     // for the API
	assertion, proof, subject *jwtDraft
}

func (c *oauthClient) newProof(path string) *jwtDraft {
	return &jwtDraft{c.dpopKey, map[jose.HeaderKey]any{"typ": "dpop+jwt", "jwk": c.dpopKey.Public()},
		map[string]any{"jti": rand.Text(), "htm": "POST", "htu": c.url + path, "iat": c.now().Unix()}}
}

// byCertificate asks for a token with mutual TLS.
func (c *oauthClient) byCertificate() *oauthCall {
	return &oauthCall{client: c, via: c.mutual, path: tokenEndpoint, form: url.Values{"grant_type": {"client_credentials"}, "scope": {scopeOne}}}
}

// byAssertion asks for a DPoP token with private_key_jwt.
func (c *oauthClient) byAssertion() *oauthCall {
	r := c.byCertificate().with("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
	r.via, r.proof = c.direct, c.newProof(tokenEndpoint)
	r.assertion = &jwtDraft{jose.JSONWebKey{Key: c.mutual.Certificate.PrivateKey, Algorithm: "ES256"}, map[jose.HeaderKey]any{},
		map[string]any{"jti": rand.Text(), "iss": c.id(), "sub": c.id(), "aud": c.url, "exp": c.now().Unix() + 60}}
	return r
}

// byIssuerToken registers an issuer of single-use tokens for the client, and asks for a DPoP token with one of them.
func (c *oauthClient) byIssuerToken() *oauthCall {
	const issuer, subject = "https://kubernetes.example", "system:serviceaccount:shop:web"
	_, err := c.nodes[0].Client.Issuers.AddIssuer(c.t.Context(), &warderv1.AddIssuerRequest{Namespace: "default", Name: c.name, Settings: &warderv1.IssuerSettings{
		Preset: "kubernetes", Url: issuer, Audience: "warder", Keys: c.platform.JWKS(), Identity: testnode.WorkloadNamed("default", c.name), SingleUse: new(true),
		Conditions: []*warderv1.ClaimCondition{{Claim: "sub", Values: []string{subject}}},
	}})
	testnode.FailOn(c.t, err)
	r := c.byCertificate().exchanging("").with("subject_token_type", "urn:ietf:params:oauth:token-type:jwt").with("client_id", "default/"+c.name)
	r.via, r.proof = c.direct, c.newProof(tokenEndpoint)
	r.subject = &jwtDraft{c.platform.Key(), map[jose.HeaderKey]any{}, stubissuer.Kubernetes("shop", "web")}
	now := c.now().Unix()
	maps.Copy(r.subject.claims, map[string]any{"jti": rand.Text(), "iss": issuer, "aud": "warder", "iat": now, "nbf": now, "exp": now + 100})
	return r
}

// reveal reads the credential "one" with a token, in the way that the token's type demands.
func (c *oauthClient) reveal(issued oauthToken) *oauthCall {
	r := &oauthCall{client: c, via: c.mutual, path: testnode.RevealRPC, body: testnode.CredentialOne, scheme: issued.Type, token: issued.Text}
	if issued.Type == "DPoP" {
		hash := sha256.Sum256([]byte(issued.Text))
		r.via, r.proof = c.direct, c.newProof(testnode.RevealRPC)
		r.proof.claims["ath"] = base64.RawURLEncoding.EncodeToString(hash[:])
	}
	return r
}

// manage introspects or revokes a token.
func (c *oauthClient) manage(endpoint string, issued oauthToken) *oauthCall {
	return &oauthCall{client: c, via: c.mutual, path: endpoint, form: url.Values{"token": {issued.Text}}}
}

func (r *oauthCall) with(name string, values ...string) *oauthCall {
	r.form[name] = values
	return r
}

func (r *oauthCall) exchanging(token string) *oauthCall {
	return r.with("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange").with("subject_token", token).
		with("subject_token_type", "urn:ietf:params:oauth:token-type:access_token")
}

// calling changes the RPC of a request to the API.
func (r *oauthCall) calling(procedure, body string) *oauthCall {
	r.path, r.body = procedure, body
	if r.proof != nil {
		r.proof.claims["htu"] = r.client.url + procedure
	}
	return r
}

// onNode sends the request to another node, after that node has caught up.
func (r *oauthCall) onNode(node int) *oauthCall {
	r.node = node
	probe := oauthCall{client: r.client, via: r.client.nodes[0].Operator, node: node, path: testnode.RevealRPC, body: testnode.CredentialOne}
	testnode.Eventually(r.client.t, "the node catches up", func() error {
		request := probe.request()
		request.Header.Set("Warder-Consistency", "linearizable")
		response, err := probe.via.HTTP.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("status %d", response.StatusCode)
		}
		return nil
	})
	return r
}

func (r *oauthCall) request() *http.Request {
	t, body, header := r.client.t, r.body, http.Header{"Content-Type": {"application/json"}}
	if r.assertion != nil {
		r.with("client_assertion", r.assertion.sign(t))
	}
	if r.subject != nil {
		r.with("subject_token", r.subject.sign(t))
	}
	if r.proof != nil {
		header.Set("DPoP", r.proof.sign(t))
	}
	if r.token != "" {
		header.Set("Authorization", r.scheme+" "+r.token)
	}
	if r.form != nil {
		body = r.form.Encode()
		header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+r.client.nodes[r.node].Config.API.Listen[0]+r.path, strings.NewReader(body))
	testnode.FailOn(t, err)
	request.Header, request.Host = header, r.host
	return request
}

// wants sends the request and checks the result: "ok", an OAuth error code with its reason, or the reason of the API.
func (r *oauthCall) wants(want string) testnode.Answer {
	r.client.t.Helper()
	got := r.via.Ask(r.client.t, r.request())
	var refusal struct{ Error string }
	_ = json.Unmarshal(got.Body, &refusal) // any other body has no OAuth error code
	result := strings.TrimSpace(refusal.Error + " " + got.Reason)
	if got.Status == http.StatusOK {
		result = "ok"
	}
	if result != want {
		r.client.t.Fatalf("%s: got %q, want %q: %d %.400s", r.path, result, want, got.Status, got.Body)
	}
	return got
}

type oauthToken struct {
	Text      string `json:"access_token"`
	Type      string `json:"token_type"`
	ExpiresIn int64  `json:"expires_in"`
}

// issued sends the request and returns the token.
func (r *oauthCall) issued() (token oauthToken) {
	r.client.t.Helper()
	testnode.FailOn(r.client.t, json.Unmarshal(r.wants("ok").Body, &token))
	return token
}
