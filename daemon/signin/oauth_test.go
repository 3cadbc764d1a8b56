package signin_test

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/rpc"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

func startOAuthClient(t *testing.T) (*oauthClient, *testnode.Node) {
	c := startOAuthCluster(t, "one").newClient(t)
	return c, c.nodes[0]
}

// get sends a GET without credentials, as a web page of another site would.
func (c *oauthClient) get(path string) testnode.Answer {
	request, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, c.url+path, nil)
	testnode.FailOn(c.t, err)
	request.Host = "other.example"
	request.Header.Set("Origin", otherService)
	return c.direct.Ask(c.t, request)
}

func (c *oauthClient) wantsActive(issued oauthToken, want bool) {
	c.t.Helper()
	got := string(c.manage(introspectionEndpoint, issued).wants("ok").Body)
	if want && !strings.Contains(got, `"active":true`) || !want && got != `{"active":false}`+"\n" {
		c.t.Errorf("got %s, want active %v", got, want)
	}
}

func TestOAuthTokens(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		c, n := startOAuthClient(t)
		testnode.Case(t, "defaults", func() { checkAPIPortHasSafeDefaults(t, c, n) })
		testnode.Case(t, "exchange", func() { checkExchangedTokenIsLimitedByItsSubjectToken(t, c, n) })
		testnode.Case(t, "owners", func() { checkOnlyOwnersAndOperatorsManageTokens(t, c, n) })
		testnode.Case(t, "malformed", func() { checkMalformedTokenRequestsAreRefused(c) })
		testnode.Case(t, "removed issuer", func() { checkExchangedTokenEndsWithItsIssuer(t, c, n) })
	})
}

func checkExchangedTokenIsLimitedByItsSubjectToken(t *testing.T, c *oauthClient, n *testnode.Node) {
	exchange := func(subject oauthToken) *oauthCall { return c.byCertificate().exchanging(subject.Text) }

	first := c.byCertificate().with("scope", scopeOne+" "+scopeTwo).with("ttl", "60").issued()
	second, sibling := exchange(first).with("ttl", "3600").issued(), exchange(first).issued()
	third := exchange(second).with("scope").issued()
	if second.ExpiresIn != 60 {
		t.Errorf("the token lives for %d s, want the 60 s of its subject token", second.ExpiresIn)
	}
	c.reveal(third).calling(testnode.RevealRPC, credentialTwo).wants("TOKEN_SCOPE")
	exchange(exchange(exchange(third).issued()).issued()).wants("invalid_request INVALID_ARGUMENT")
	c.manage(revocationEndpoint, sibling).wants("ok")
	c.reveal(third).wants("ok")
	c.manage(revocationEndpoint, first).wants("ok")
	c.reveal(third).wants("TOKEN_REVOKED")
	c.wantsActive(third, false)
	exchange(second).wants("invalid_request TOKEN_REVOKED")

	counted := oauthToken{Text: n.WithToken(t, c.mutual, fmt.Sprintf(testnode.IssueRevealToken, `,"maxUses":2`)).Token, Type: "Bearer"}
	one, two := exchange(counted).issued(), exchange(counted).issued()
	c.reveal(counted).wants("ok")
	c.reveal(one).wants("ok")
	c.reveal(two).wants("TOKEN_USED_UP")
	c.wantsActive(two, false)
}

func checkMalformedTokenRequestsAreRefused(c *oauthClient) {
	subject := c.byCertificate().issued()
	for _, call := range []*oauthCall{
		c.byCertificate().with("grant_type"),
		c.byCertificate().with("ttl", "4"),
		c.byCertificate().with("ttl", "3601"),
		c.byCertificate().exchanging(""),
		c.byCertificate().exchanging(subject.Text).with("actor_token", subject.Text),
		c.byCertificate().exchanging(subject.Text).with("requested_token_type", "urn:ietf:params:oauth:token-type:refresh_token"),
		c.byAssertion().with("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:saml2-bearer"),
	} {
		call.wants("invalid_request INVALID_ARGUMENT")
	}
	c.byCertificate().with("ttl", "5").issued()
}

func checkExchangedTokenEndsWithItsIssuer(t *testing.T, c *oauthClient, n *testnode.Node) {
	issued := c.byIssuerToken().issued()
	derived := c.byAssertion().exchanging(issued.Text).issued()
	if issued.ExpiresIn != 100 {
		t.Errorf("the token lives for %d s, want the 100 s of its subject token", issued.ExpiresIn)
	}
	n.Permit(t, "default", "only-pods", `forbid (principal is Workload, action == Action::"credential.reveal", resource)
		unless { principal.sign_in.subject == "system:serviceaccount:shop:web" };`)
	c.reveal(issued).wants("ok")
	c.reveal(c.byAssertion().issued()).wants("PERMISSION_DENIED")
	n.MustPost(t, n.Operator, "/warder.v1.IssuerService/RemoveIssuer", fmt.Sprintf(`{"namespace":"default","name":%q}`, c.name))
	c.reveal(derived).wants("TOKEN_REVOKED")
	c.byIssuerToken().wants("ok") // a new issuer with the same name
	c.reveal(issued).wants("TOKEN_REVOKED")
	c.wantsActive(issued, false)
}

func checkOnlyOwnersAndOperatorsManageTokens(t *testing.T, c *oauthClient, n *testnode.Node) {
	issued, other := c.byAssertion().issued(), c.newClient(t)
	other.wantsActive(issued, false)
	other.manage(revocationEndpoint, issued).wants("unauthorized_client PERMISSION_DENIED")
	other.manage(revocationEndpoint, oauthToken{Text: "unknown"}).wants("ok")
	c.wantsActive(issued, true)
	n.MustPost(t, n.Operator, "/warder.v1.TokenService/InspectToken", fmt.Sprintf(`{"token":%q}`, issued.Text))
	other.mutual = n.Operator
	other.wantsActive(issued, true)
	other.manage(revocationEndpoint, issued).wants("ok")
	c.reveal(issued).wants("TOKEN_REVOKED")
}

// TestAssertionNeedsTheKeyOfAValidCertificate also checks that the refusals do not show which identities exist.
func TestAssertionNeedsTheKeyOfAValidCertificate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		c, n := startOAuthClient(t)
		refusals := map[string]bool{}
		refused := func(r *oauthCall) {
			t.Helper()
			refusals[regexp.MustCompile(`[A-Z2-7]{26}`).ReplaceAllString(string(r.wants(refusedAssertion).Body), "")] = true
		}
		for _, id := range []string{"operator:system/admin", "workload:default/nobody", "no name", c.id()} {
			r := c.byAssertion()
			r.assertion.claims["iss"], r.assertion.claims["sub"], r.assertion.key.Key = id, id, n.Operator.Certificate.PrivateKey
			refused(r)
		}

		disabled, issued := c.newClient(t), c.byAssertion().issued()
		testnode.FailOn(t, n.Admin().Disable(t.Context(), testnode.WorkloadNamed("default", disabled.name)))
		refused(disabled.byAssertion())
		testnode.FailOn(t, n.Admin().Revoke(t.Context(), testnode.WorkloadNamed("default", c.name)))
		refused(c.byAssertion())
		c.reveal(issued).wants("TOKEN_REVOKED")

		key, csr := testnode.NewCSR(t)
		short, err := n.Client.Identities.IssueCertificate(t.Context(), &warderv1.IssueCertificateRequest{
			Principal: testnode.WorkloadNamed("default", c.name), Csr: csr, Ttl: &durationpb.Duration{Seconds: 3600},
		})
		testnode.FailOn(t, err)
		c.mutual = n.Caller(t, testnode.CertificateOf(t, short.GetCertificate().GetChainPem(), key))
		c.seconds.Add(3590)
		if got := c.byAssertion().issued().ExpiresIn; got != 10 {
			t.Errorf("the token lives for %d s, want the 10 s that the certificate has left", got)
		}
		c.seconds.Add(11)
		refused(c.byAssertion())

		old := c.newClient(t)
		n.MustPost(t, n.Operator, "/warder.v1.ClusterService/RotateAuthority", "{}")
		old.byAssertion().wants("ok")
		renewed, err := n.Client.Identities.RenewCertificate(t.Context(), &warderv1.RenewCertificateRequest{Csr: csr})
		testnode.FailOn(t, err)
		n.MustPost(t, n.Caller(t, testnode.CertificateOf(t, renewed.GetCertificate().GetChainPem(), key)), "/warder.v1.ClusterService/DropOldAuthority", "{}")
		refused(old.byAssertion())
		if len(refusals) != 1 {
			t.Errorf("the refusals differ: %v", refusals)
		}
	})
}

// TestDPoPTokenReachesOnlyItsScope calls every RPC without a certificate, although the policies permit everything.
func TestDPoPTokenReachesOnlyItsScope(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		c, n := startOAuthClient(t)
		n.Permit(t, "system", "everything", `permit (principal == Workload::"default/`+c.name+`", action, resource);`)
		issued := c.byAssertion().with("scope", scopeTwo+" token.issue=token:default/"+c.name).issued()
		bodies := testnode.SampleRequests(t, "default")
		for _, procedure := range testnode.Procedures(t, bodies) {
			r := c.reveal(issued).calling("/warder.v1."+procedure, bodies[procedure])
			contentType := "application/json"
			if rpc.IsStream(r.path) {
				r.body, contentType = string(testnode.Framed(0, []byte(r.body))), "application/connect+json"
			}
			request := r.request()
			request.Header.Set("Content-Type", contentType)
			if got := r.via.Ask(t, request); got.Reason == "" || got.Reason == "INTERNAL" || got.Reason == "TOKEN_NOT_BOUND" {
				t.Errorf("%s: %d %s; want that the proof is accepted and the request refused", procedure, got.Status, got.Body)
			}
		}
		request := c.reveal(issued).calling(testnode.RevealRPC, credentialTwo).request()
		request.Header.Set("Warder-Consistency", "linearizable") // the node authenticates such a request twice
		if got := c.direct.Ask(t, request); got.Status != http.StatusOK {
			t.Errorf("a linearizable request: %d %s", got.Status, got.Body)
		}
	})
}

func TestOAuthRequestsAreRecordedOnceAndRateLimited(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		c, n := startOAuthClient(t)
		issued, replayed, anonymous, powerless := c.byAssertion().issued(), c.byAssertion(), c.byCertificate(), c.byCertificate()
		anonymous.via, powerless.via = c.direct, n.Workload(t, "other", "powerless")
		for i, row := range []struct {
			call    *oauthCall
			want    string
			records int // 0 if the caller is unknown, and the request is only counted
		}{
			{c.byCertificate(), "ok", 1},
			{c.byIssuerToken(), "ok", 1},
			{replayed, "ok", 1},
			{replayed, refusedAssertion, 0},
			{anonymous, "invalid_client UNAUTHENTICATED", 0},
			{powerless, "unauthorized_client PERMISSION_DENIED", 1},
			{c.byCertificate().with("grant_type", "password"), "unsupported_grant_type INVALID_ARGUMENT", 1},
			{c.byCertificate().with("client_secret", testnode.CanarySecret), "invalid_request INVALID_ARGUMENT", 1},
			{c.byCertificate().with("scope", testnode.CanarySecret), "invalid_scope INVALID_ARGUMENT", 1},
			{c.byAssertion().with("padding", strings.Repeat("x", 32<<10)), "invalid_request INVALID_ARGUMENT", 0},
			{c.reveal(issued), "ok", 1},
			{c.manage(introspectionEndpoint, issued), "ok", 1},
			{c.manage(revocationEndpoint, issued), "ok", 1},
		} {
			records, counted := n.AuditRecords(t), n.CountedRefusals(t)
			testnode.NoCanary(t, "the response", row.call.wants(row.want).Body, testnode.CanarySecret, issued.Text)
			if records, counted = n.AuditRecords(t)-records, n.CountedRefusals(t)-counted; records != row.records || records+counted != 1 {
				t.Errorf("request %d has %d records and was counted %d times, want %d and %d", i, records, counted, row.records, 1-row.records)
			}
		}
		testnode.NoCanary(t, "the log", []byte(n.Output.String()), testnode.CanarySecret, issued.Text)

		for range 1000 { // the address's burst; the clock stands still
			c.direct.Ask(t, anonymous.request())
		}
		if got := c.byAssertion().wants("temporarily_unavailable RATE_LIMITED"); got.Status != http.StatusTooManyRequests || got.Header.Get("Retry-After") == "" {
			t.Errorf("got status %d and %v, want 429 with Retry-After", got.Status, got.Header)
		}
		c.seconds.Add(1)
		n.Seal(t)
		c.byAssertion().wants("temporarily_unavailable SEALED")
	})
}

// TestAPIPortHasSafeDefaults checks what a stranger gets from a node with the default configuration.
func checkAPIPortHasSafeDefaults(t *testing.T, c *oauthClient, n *testnode.Node) {
	for path, want := range map[string]int{
		"/healthz": 200, "/.well-known/oauth-authorization-server": 200, tokenEndpoint + "?grant_type=client_credentials": 400,
		"/": 404, "/metrics": 404, "/debug/pprof/": 404, "/debug/vars": 404, "/oauth/authorize": 404, "/warder.v0.TokenService/IssueToken": 404,
	} {
		got := c.get(path)
		if got.Status != want || strings.Contains(string(got.Body), "other.example") {
			t.Errorf("%s: got %d %s, want %d without the caller's Host header", path, got.Status, got.Body, want)
		}
		for name, want := range map[string]string{
			"Cache-Control": "no-store", "X-Content-Type-Options": "nosniff", "Access-Control-Allow-Origin": "", "Server": "",
		} {
			if got.Header.Get(name) != want {
				t.Errorf("%s: %s is %q, want %q", path, name, got.Header.Get(name), want)
			}
		}
	}
	outdated := &tls.Config{RootCAs: n.Roots, MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11}
	if conn, err := memnet.DialTLS(t, n.Config.API.Advertise, outdated); err == nil {
		conn.Close()
		t.Error("the node accepts TLS 1.1")
	}
}

func TestFederatedTokenEndsWithADPoPTokenAndBuysNoOther(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		c, n := startOAuthClient(t)
		const signer, issuer = `{"namespace":"default","name":"cloud"`, "https://id.example.com"
		n.CallJSON(t, "SignerService/PutSigner", signer+`,"settings":{"issuerUrl":"`+issuer+`"}}`)
		n.Permit(t, "default", "cloud", `permit (principal, action == Action::"token.federate", resource);`)
		issued := c.byAssertion().with("scope", "token.federate=signer:default/cloud").issued()
		answer := c.reveal(issued).calling("/warder.v1.SignerService/FederateToken", signer+`,"audience":"warder","ttl":"3600s"}`).wants("ok")
		var federated struct{ Token string }
		testnode.FailOn(t, json.Unmarshal(answer.Body, &federated))
		if claims := testnode.ClaimsOf(t, federated.Token); !strings.Contains(claims, fmt.Sprintf(`"exp":%d,`, c.now().Unix()+issued.ExpiresIn)) {
			t.Errorf("%s does not end with the caller's token, after %d seconds", claims, issued.ExpiresIn)
		}

		_, err := n.Client.Issuers.AddIssuer(t.Context(), &warderv1.AddIssuerRequest{Namespace: "default", Name: "own", Settings: &warderv1.IssuerSettings{
			Preset: "jwt", Url: issuer, Audience: "warder", Keys: n.CallJSON(t, "SignerService/ExportSigner", signer+"}")["jwks"].(string),
			Identity:   testnode.WorkloadNamed("default", c.name),
			Conditions: []*warderv1.ClaimCondition{{Claim: "sub", Values: []string{"spiffe://" + testnode.TrustDomain + "/ns/default/workload/" + c.name}}},
		}})
		testnode.FailOn(t, err)
		exchange := c.byIssuerToken().with("client_id", "default/own").with("subject_token", federated.Token)
		exchange.subject = nil
		if got := exchange.via.Ask(t, exchange.request()); got.Status == http.StatusOK {
			t.Error("a federated token was exchanged for an access token")
		}
		n.WantOutput(t, 0, []string{"issuer", "show", "default/own"}, "only for other systems")
	})
}

func TestPermitForOneSecretCoversNoOtherScope(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		c, n := startOAuthClient(t)
		n.Permit(t, "default", "clients", `@only("secret") permit (principal, action == Action::"token.issue", resource);
			@only("secret") permit (principal, action == Action::"credential.reveal", resource == Credential::"default/two");
			permit (principal, action == Action::"credential.reveal", resource);`+testnode.WithoutToken)
		c.byAssertion().with("scope", scopeTwo).issued()
		c.byAssertion().with("scope", scopeTwo+" credential.reveal=credential:default/one").wants("unauthorized_client PERMISSION_DENIED")
	})
}
