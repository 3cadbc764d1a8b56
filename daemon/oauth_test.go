package daemon_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/rpc"
)

func startOAuthClient(t *testing.T) (*oauthClient, *testNode) {
	t.Parallel()
	c := startOAuthCluster(t, "one").newClient(t)
	return c, c.nodes[0]
}

// get sends a GET without credentials, as a web page of another site would.
func (c *oauthClient) get(path string) answer {
	request, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, c.url+path, nil)
	failOn(c.t, err)
	request.Host = "other.example"
	request.Header.Set("Origin", otherService)
	return c.direct.ask(c.t, request)
}

func (c *oauthClient) wantsActive(issued oauthToken, want bool) {
	c.t.Helper()
	got := string(c.manage(introspectionEndpoint, issued).wants("ok").body)
	if want && !strings.Contains(got, `"active":true`) || !want && got != `{"active":false}`+"\n" {
		c.t.Errorf("got %s, want active %v", got, want)
	}
}

func TestExchangedTokenIsLimitedByItsSubjectToken(t *testing.T) {
	c, n := startOAuthClient(t)
	exchange := func(subject oauthToken) *oauthCall { return c.byCertificate().exchanging(subject.Text) }

	first := c.byCertificate().with("scope", scopeOne+" "+scopeTwo).with("ttl", "60").issued()
	second, sibling := exchange(first).with("ttl", "3600").issued(), exchange(first).issued()
	third := exchange(second).with("scope").issued()
	if second.ExpiresIn != 60 {
		t.Errorf("the token lives for %d s, want the 60 s of its subject token", second.ExpiresIn)
	}
	c.reveal(third).calling(revealRPC, credentialTwo).wants("TOKEN_SCOPE")
	exchange(exchange(exchange(third).issued()).issued()).wants("invalid_request INVALID_ARGUMENT")
	c.manage(revocationEndpoint, sibling).wants("ok")
	c.reveal(third).wants("ok")
	c.manage(revocationEndpoint, first).wants("ok")
	c.reveal(third).wants("TOKEN_REVOKED")
	c.wantsActive(third, false)
	exchange(second).wants("invalid_request TOKEN_REVOKED")

	counted := oauthToken{Text: n.withToken(t, c.mutual, fmt.Sprintf(issueRevealToken, `,"maxUses":2`)).token, Type: "Bearer"}
	one, two := exchange(counted).issued(), exchange(counted).issued()
	c.reveal(counted).wants("ok")
	c.reveal(one).wants("ok")
	c.reveal(two).wants("TOKEN_USED_UP")
	c.wantsActive(two, false)
}

func TestExchangedTokenEndsWithItsIssuer(t *testing.T) {
	c, n := startOAuthClient(t)
	issued := c.byIssuerToken().issued()
	derived := c.byAssertion().exchanging(issued.Text).issued()
	if issued.ExpiresIn != 100 {
		t.Errorf("the token lives for %d s, want the 100 s of its subject token", issued.ExpiresIn)
	}
	n.permit(t, "default", "only-pods", `forbid (principal is Workload, action == Action::"credential.reveal", resource) unless { principal.sign_in.subject == "system:serviceaccount:shop:web" };`)
	c.reveal(issued).wants("ok")
	c.reveal(c.byAssertion().issued()).wants("PERMISSION_DENIED")
	n.mustPost(t, n.operator, "/warder.v1.IssuerService/RemoveIssuer", fmt.Sprintf(`{"namespace":"default","name":%q}`, c.name))
	c.reveal(derived).wants("TOKEN_REVOKED")
	c.byIssuerToken().wants("ok") // a new issuer with the same name
	c.reveal(issued).wants("TOKEN_REVOKED")
	c.wantsActive(issued, false)
}

func TestOnlyOwnersAndOperatorsManageTokens(t *testing.T) {
	c, n := startOAuthClient(t)
	issued, other := c.byAssertion().issued(), c.newClient(t)
	other.wantsActive(issued, false)
	other.manage(revocationEndpoint, issued).wants("unauthorized_client PERMISSION_DENIED")
	other.manage(revocationEndpoint, oauthToken{Text: "unknown"}).wants("ok")
	c.wantsActive(issued, true)
	n.mustPost(t, n.operator, "/warder.v1.TokenService/InspectToken", fmt.Sprintf(`{"token":%q}`, issued.Text))
	other.mutual = n.operator
	other.wantsActive(issued, true)
	other.manage(revocationEndpoint, issued).wants("ok")
	c.reveal(issued).wants("TOKEN_REVOKED")
}

// TestAssertionNeedsTheKeyOfAValidCertificate also checks that the refusals do not show which identities exist.
func TestAssertionNeedsTheKeyOfAValidCertificate(t *testing.T) {
	c, n := startOAuthClient(t)
	refusals := map[string]bool{}
	refused := func(r *oauthCall) {
		t.Helper()
		refusals[regexp.MustCompile(`[A-Z2-7]{26}`).ReplaceAllString(string(r.wants(refusedAssertion).body), "")] = true
	}
	for _, id := range []string{"operator:system/admin", "workload:default/nobody", "no name", c.id()} {
		r := c.byAssertion()
		r.assertion.claims["iss"], r.assertion.claims["sub"], r.assertion.key.Key = id, id, n.operator.certificate.PrivateKey
		refused(r)
	}

	disabled, issued := c.newClient(t), c.byAssertion().issued()
	failOn(t, n.admin().disable(t.Context(), workloadNamed("default", disabled.name)))
	refused(disabled.byAssertion())
	failOn(t, n.admin().revoke(t.Context(), workloadNamed("default", c.name)))
	refused(c.byAssertion())
	c.reveal(issued).wants("TOKEN_REVOKED")

	key, csr := newRequest(t)
	short, err := n.client.Identities.IssueCertificate(t.Context(), &warderv1.IssueCertificateRequest{
		Principal: workloadNamed("default", c.name), Csr: csr, Ttl: &durationpb.Duration{Seconds: 3600},
	})
	failOn(t, err)
	c.mutual = n.caller(t, certificateOf(t, short.GetCertificate().GetChainPem(), key))
	c.seconds.Add(3590)
	if got := c.byAssertion().issued().ExpiresIn; got != 10 {
		t.Errorf("the token lives for %d s, want the 10 s that the certificate has left", got)
	}
	c.seconds.Add(11)
	refused(c.byAssertion())

	old := c.newClient(t)
	n.mustPost(t, n.operator, "/warder.v1.ClusterService/RotateAuthority", "{}")
	old.byAssertion().wants("ok")
	renewed, err := n.client.Identities.RenewCertificate(t.Context(), &warderv1.RenewCertificateRequest{Csr: csr})
	failOn(t, err)
	n.mustPost(t, n.caller(t, certificateOf(t, renewed.GetCertificate().GetChainPem(), key)), "/warder.v1.ClusterService/DropOldAuthority", "{}")
	refused(old.byAssertion())
	if len(refusals) != 1 {
		t.Errorf("the refusals differ: %v", refusals)
	}
}

// TestDPoPTokenReachesOnlyItsScope calls every RPC without a certificate, although the policies permit everything.
func TestDPoPTokenReachesOnlyItsScope(t *testing.T) {
	c, n := startOAuthClient(t)
	n.permit(t, "system", "everything", `permit (principal == Workload::"default/`+c.name+`", action, resource);`)
	issued := c.byAssertion().with("scope", scopeTwo+" token.issue=token:default/"+c.name).issued()
	bodies := requests(t, "default")
	for _, procedure := range procedures(t, bodies) {
		r := c.reveal(issued).calling("/warder.v1."+procedure, bodies[procedure])
		contentType := "application/json"
		if rpc.IsStream(r.path) {
			r.body, contentType = string(framed(0, []byte(r.body))), "application/connect+json"
		}
		request := r.request()
		request.Header.Set("Content-Type", contentType)
		if got := r.via.ask(t, request); got.reason == "" || got.reason == "INTERNAL" || got.reason == "TOKEN_NOT_BOUND" {
			t.Errorf("%s: %d %s; want that the proof is accepted and the request refused", procedure, got.status, got.body)
		}
	}
	request := c.reveal(issued).calling(revealRPC, credentialTwo).request()
	request.Header.Set("Warder-Consistency", "linearizable") // the node authenticates such a request twice
	if got := c.direct.ask(t, request); got.status != http.StatusOK {
		t.Errorf("a linearizable request: %d %s", got.status, got.body)
	}
}

func TestOAuthRequestsAreRecordedOnceAndRateLimited(t *testing.T) {
	c, n := startOAuthClient(t)
	issued, replayed, anonymous, powerless := c.byAssertion().issued(), c.byAssertion(), c.byCertificate(), c.byCertificate()
	anonymous.via, powerless.via = c.direct, n.workload(t, "other", "powerless")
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
		{c.byCertificate().with("client_secret", canarySecret), "invalid_request INVALID_ARGUMENT", 1},
		{c.byCertificate().with("scope", canarySecret), "invalid_scope INVALID_ARGUMENT", 1},
		{c.byAssertion().with("padding", strings.Repeat("x", 32<<10)), "invalid_request INVALID_ARGUMENT", 0},
		{c.reveal(issued), "ok", 1},
		{c.manage(introspectionEndpoint, issued), "ok", 1},
		{c.manage(revocationEndpoint, issued), "ok", 1},
	} {
		records, counted := n.auditRecords(t), n.countedRefusals(t)
		noCanary(t, "the response", row.call.wants(row.want).body, canarySecret, issued.Text)
		if records, counted = n.auditRecords(t)-records, n.countedRefusals(t)-counted; records != row.records || records+counted != 1 {
			t.Errorf("request %d has %d records and was counted %d times, want %d and %d", i, records, counted, row.records, 1-row.records)
		}
	}
	noCanary(t, "the log", []byte(n.output.String()), canarySecret, issued.Text)

	for range 1000 { // the address's burst; the clock stands still
		c.direct.ask(t, anonymous.request())
	}
	if got := c.byAssertion().wants("temporarily_unavailable RATE_LIMITED"); got.status != http.StatusTooManyRequests || got.header.Get("Retry-After") == "" {
		t.Errorf("got status %d and %v, want 429 with Retry-After", got.status, got.header)
	}
	c.seconds.Add(1)
	n.seal(t)
	c.byAssertion().wants("temporarily_unavailable SEALED")
}

// TestAPIPortHasSafeDefaults checks what a stranger gets from a node with the default configuration.
func TestAPIPortHasSafeDefaults(t *testing.T) {
	c, n := startOAuthClient(t)
	for path, want := range map[string]int{
		"/healthz": 200, "/.well-known/oauth-authorization-server": 200, tokenEndpoint + "?grant_type=client_credentials": 400,
		"/": 404, "/metrics": 404, "/debug/pprof/": 404, "/debug/vars": 404, "/oauth/authorize": 404, "/warder.v0.TokenService/IssueToken": 404,
	} {
		got := c.get(path)
		if got.status != want || strings.Contains(string(got.body), "other.example") {
			t.Errorf("%s: got %d %s, want %d without the caller's Host header", path, got.status, got.body, want)
		}
		for name, want := range map[string]string{"Cache-Control": "no-store", "X-Content-Type-Options": "nosniff", "Access-Control-Allow-Origin": "", "Server": ""} {
			if got.header.Get(name) != want {
				t.Errorf("%s: %s is %q, want %q", path, name, got.header.Get(name), want)
			}
		}
	}
	if conn, err := tls.Dial("tcp", n.cfg.API.Advertise, &tls.Config{RootCAs: n.roots, MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11}); err == nil {
		conn.Close()
		t.Error("the node accepts TLS 1.1")
	}
}
