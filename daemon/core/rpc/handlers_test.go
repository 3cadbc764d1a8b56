package rpc

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"warder/api/codec"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/access/accesstest"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/ratelimit"
	"warder/daemon/core/token"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/rotation"
)

// TestATokenEndsWithItsCertificate issues a token for an hour to a caller whose certificate expires in a minute.
func TestATokenEndsWithItsCertificate(t *testing.T) {
	s := newServer(t)
	s.pipeline.PutPolicy(t, "default", permitAll)
	bot := accesstest.CallerNamed(identity.Workload, "default", "bot")
	bot.Certificate = &x509.Certificate{NotAfter: time.Now().Add(time.Minute)}
	const request = `{"ttl":"3600s","grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"one"}}]}`
	response := s.post(bot, "TokenService/IssueToken", request)
	var issued warderv1.IssueTokenResponse
	if err := protojson.Unmarshal(response.Body.Bytes(), &issued); err != nil || response.Code != http.StatusOK {
		t.Fatalf("%d %s, %v", response.Code, response.Body, err)
	}
	if issued.GetExpiresAt().AsTime().After(bot.Certificate.NotAfter) {
		t.Errorf("the certificate expires at %s, and the token at %s", bot.Certificate.NotAfter, issued.GetExpiresAt().AsTime())
	}
	bot.Scope = accesstest.Scope(policy.TokenIssue)
	if response := s.post(bot, "TokenService/IssueToken", request); !strings.Contains(response.Body.String(), errChained.Error()) {
		t.Errorf("a token for a token: %d %s", response.Code, response.Body)
	}
}

// TestATokenToSignShowsNoSecret checks that a token limited to signing cannot sign a request for the broker Alpaca. The signed request
// would contain the secret itself, so the token must also permit revealing it.
func TestATokenToSignShowsNoSecret(t *testing.T) {
	s := newServer(t)
	s.pipeline.PutPolicy(t, "default", permitAll)
	alpaca, err := s.Profiles.Get("alpaca")
	if err != nil {
		t.Fatal(err)
	}
	signed, err := alpaca.Parse(broker.Request{Method: "GET", URL: "https://api.alpaca.markets/v2/account"})
	if err != nil {
		t.Fatal(err)
	}
	bot := accesstest.CallerNamed(identity.Workload, "default", "bot").Caller
	on := access.Target{
		Resource: policy.Resource{Type: policy.Credential, Namespace: bot.Principal.Namespace, Name: identity.MustName("one")}, Context: signed.PolicyContext(),
	}
	for action, want := range map[policy.Action]error{policy.CredentialSign: errTooBroad, policy.CredentialReveal: nil} {
		bot.Scope = accesstest.Scope(action)
		if err := (credentialService{policies: s.pipeline.Policies}).checkSignatureReuse(bot, on, signed); !errors.Is(err, want) || want == nil && err != nil {
			t.Errorf("with a token for %s: %v; want %v", action, err, want)
		}
	}
}

// TestAGracePeriodOfZeroIsNotTheDefault rotates a credential without a grace period and with one of 0s. Without one, the default of an
// hour applies and the old version is kept.
func TestAGracePeriodOfZeroIsNotTheDefault(t *testing.T) {
	s := newServer(t)
	s.pipeline.PutPolicy(t, "default", permitAll)
	operator := accesstest.CallerNamed(identity.Operator, "default", "op")
	const object = `"namespace":"default","name":"one","fields":[{"name":"password","value":"eA=="}]`
	if response := s.post(operator, "CredentialService/PutCredential", `{"profile":"static",`+object+`}`); response.Code != http.StatusOK {
		t.Fatalf("%d %s", response.Code, response.Body)
	}
	for i, test := range []struct {
		grace string
		want  warderv1.VersionState
	}{{"", warderv1.VersionState_VERSION_STATE_RETIRED}, {`"grace":"0s",`, warderv1.VersionState_VERSION_STATE_DESTROYED}} {
		response := s.post(operator, "CredentialService/RotateCredential", `{`+test.grace+object+`}`)
		var rotated warderv1.RotateCredentialResponse
		if err := protojson.Unmarshal(response.Body.Bytes(), &rotated); err != nil || rotated.GetCredential().GetVersions()[i].GetState() != test.want {
			t.Errorf("rotated with %q: %s, %v", test.grace, response.Body, err)
		}
	}
}

// TestEveryItemIsOnOnePage reads lists page by page, with page sizes up to and beyond the largest.
func TestEveryItemIsOnOnePage(t *testing.T) {
	items := make([]int, 2*maxPage+1)
	for i := range items {
		items[i] = i
	}
	name := func(i int) string { return fmt.Sprintf("%06d", i) }
	for _, size := range []uint32{0, 7, maxPage, maxPage + 1, 1 << 31} {
		next, found := 0, ""
		for {
			some, token, err := Paginate(slices.Clone(items), size, found, name)
			if err != nil || len(some) > maxPage || len(some) == 0 || some[0] != next {
				t.Fatalf("size %d: a page of %d items from %d on, %v", size, len(some), next, err)
			}
			if next, found = next+len(some), token; token == "" {
				break
			}
		}
		if next != len(items) {
			t.Errorf("size %d: %d of %d items", size, next, len(items))
		}
	}
	if _, _, err := Paginate(items, 2, "not base64!", name); !errors.Is(err, ErrField) {
		t.Errorf("an invalid page token: %v", err)
	}
}

// keepingRecorder keeps the slices that were written to it, so that a test sees whether they were wiped.
type keepingRecorder struct {
	*httptest.ResponseRecorder
	written [][]byte
}

func (k *keepingRecorder) Write(b []byte) (int, error) {
	k.written = append(k.written, b)
	return k.ResponseRecorder.Write(b)
}

// TestRequestsAndResponsesAreWiped reveals a secret by a direct handler, and looks at the memory of the request and the response.
func TestRequestsAndResponsesAreWiped(t *testing.T) {
	s := newServer(t)
	s.pipeline.PutPolicy(t, "default", permitAll)
	operator := accesstest.CallerNamed(identity.Operator, "default", "op")
	if response := s.post(operator, "CredentialService/PutCredential", `{"namespace":"default","name":"one","profile":"static","fields":[{"name":"password","value":"eA=="}]}`); response.Code != http.StatusOK {
		t.Fatalf("%d %s", response.Code, response.Body)
	}
	const request = `{"namespace":"default","name":"one"}`
	sent := httptest.NewRequest(http.MethodPost, "/warder.v1.CredentialService/RevealCredential", strings.NewReader(request))
	sent.Header.Set("Content-Type", "application/json")
	response := &keepingRecorder{ResponseRecorder: httptest.NewRecorder()}
	s.serveAs(operator).ServeHTTP(response, sent)
	if response.Code != http.StatusOK || len(response.written) == 0 {
		t.Fatalf("%d %s", response.Code, response.Body)
	}
	for _, written := range response.written {
		if len(bytes.Trim(written, "\x00")) > 0 {
			t.Errorf("the response is still in memory: %q", written)
		}
	}
	body := []byte(request)
	ctx := context.WithValue(t.Context(), callContextKey{}, &callState{request: access.Request{ID: "one", Evidence: operator}})
	_, err := serveEncoded(ctx, s.Server, "/warder.v1.CredentialService/RevealCredential", nil, codec.JSON(MaxMessage), body, credentialService{credentials: s.Credentials, readers: &rotation.Readers{Clock: time.Now}, clock: time.Now}.RevealCredential)
	if err != nil || len(bytes.Trim(body, "\x00")) > 0 {
		t.Errorf("the request is still in memory: %q, %v", body, err)
	}
}

// slotRecorder notes how many requests occupy a concurrency slot while the response is sent.
type slotRecorder struct {
	*httptest.ResponseRecorder
	lanes *ratelimit.Lanes
	used  int
}

func (r *slotRecorder) Write(b []byte) (int, error) {
	for _, lane := range ratelimit.AllLanes() {
		r.used += r.lanes.InUse(lane)
	}
	return r.ResponseRecorder.Write(b)
}

// TestASlowReaderOccupiesNoSlot checks that a request has freed its slot before its response is sent, because a caller can take long to
// read it.
func TestASlowReaderOccupiesNoSlot(t *testing.T) {
	s := newServer(t)
	s.pipeline.PutPolicy(t, "default", permitAll)
	operator := accesstest.CallerNamed(identity.Operator, "default", "op")
	for method, body := range map[string]string{ // with a direct handler, and with Connect's
		"CredentialService/PutCredential": `{"namespace":"default","name":"one","profile":"static","fields":[{"name":"password","value":"eA=="}]}`,
		"PolicyService/GetPolicySchema":   `{}`,
	} {
		request := httptest.NewRequest(http.MethodPost, "/warder.v1."+method, strings.NewReader(body))
		request.Header.Set("Content-Type", "application/json")
		response := &slotRecorder{ResponseRecorder: httptest.NewRecorder(), lanes: s.Access.Lanes}
		s.serveAs(operator).ServeHTTP(response, request)
		if response.Code != http.StatusOK || response.used != 0 {
			t.Errorf("%s: status %d; %d slots were in use", method, response.Code, response.used)
		}
	}
}

// TestNothingIsSentWithoutARecord closes the audit log. The handler of a permitted request must not run, and every request must get
// the same refusal and be counted once.
func TestNothingIsSentWithoutARecord(t *testing.T) {
	s := newServer(t)
	s.pipeline.PutPolicy(t, "default", permitAll)
	operator := accesstest.CallerNamed(identity.Operator, "default", "op")
	if err := s.pipeline.Audit.Close(); err != nil {
		t.Fatal(err)
	}
	const put = `{"namespace":"default","name":"one","profile":"static","fields":[{"name":"password","value":"eA=="}]}`
	for method, body := range map[string]string{"CredentialService/PutCredential": put, "KeyService/GetKey": `{"`, "KeyService/Nothing": `{}`} {
		s.observed = nil
		response := s.post(operator, method, body)
		if response.Code != http.StatusServiceUnavailable || !slices.Equal(s.observed, []string{"audit_unavailable"}) || strings.Contains(response.Body.String(), "404") {
			t.Errorf("%s: %d %s, counted as %v", method, response.Code, response.Body, s.observed)
		}
	}
	stored, err := s.Credentials.List(t.Context(), identity.MustName("default"))
	if err != nil || len(stored) > 0 {
		t.Errorf("a request without a record has stored %v, %v", stored, err)
	}
}

// TestInspectingATokenNeedsItsOwner shows another caller's token.
func TestInspectingATokenNeedsItsOwner(t *testing.T) {
	s := newServer(t)
	s.pipeline.PutPolicy(t, "default", permitAll)
	owner := accesstest.CallerNamed(identity.Workload, "default", "owner")
	raw, _, err := s.Tokens.Issue(token.Request{
		Subject: owner.Identity, NotAfter: time.Now().Add(time.Hour),
		Grants: []token.Grant{{Actions: []string{"key.sign"}, Resource: token.Resource{Type: "key", Namespace: "default", Name: "one"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		caller *accesstest.FakeEvidence
		want   int
	}{
		{owner, http.StatusOK},
		{accesstest.CallerNamed(identity.Operator, "default", "op"), http.StatusOK},
		{accesstest.CallerNamed(identity.Workload, "default", "other"), http.StatusForbidden},
	} {
		if response := s.post(test.caller, "TokenService/InspectToken", fmt.Sprintf(`{"token":%q}`, raw)); response.Code != test.want {
			t.Errorf("%s: %d %s; want %d", test.caller.Principal, response.Code, response.Body, test.want)
		}
	}
}

// TestUsedUpTokenIsInactive inspects a token before and after its only use. Inspecting it must not count as a use.
func TestUsedUpTokenIsInactive(t *testing.T) {
	s := newServer(t)
	s.pipeline.PutPolicy(t, "default", permitAll)
	owner := accesstest.CallerNamed(identity.Workload, "default", "owner")
	registered, err := s.Registry.Create(t.Context(), owner.Principal, nil)
	if err != nil {
		t.Fatal(err)
	}
	raw, claims, err := s.Tokens.Issue(token.Request{
		Subject: registered, NotAfter: time.Now().Add(time.Hour), MaxUses: 1,
		Grants: []token.Grant{{Actions: []string{"key.sign"}, Resource: token.Resource{Type: "key", Namespace: "default", Name: "one"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	inspect := func() *warderv1.InspectTokenResponse {
		t.Helper()
		response, inspected := s.post(owner, "TokenService/InspectToken", fmt.Sprintf(`{"token":%q}`, raw)), &warderv1.InspectTokenResponse{}
		if err := protojson.Unmarshal(response.Body.Bytes(), inspected); err != nil || response.Code != http.StatusOK {
			t.Fatalf("%d %s, %v", response.Code, response.Body, err)
		}
		return inspected
	}
	for range 2 {
		if got := inspect(); !got.GetActive() {
			t.Fatalf("before its use, the token is inactive: %s", got.GetInactiveReason())
		}
	}
	if err := s.Tokens.CountUse(t.Context(), claims); err != nil {
		t.Fatal(err)
	}
	if got := inspect(); got.GetActive() || got.GetInactiveReason() != warderv1.Reason_REASON_TOKEN_USED_UP {
		t.Errorf("after its only use: active %t, reason %s", got.GetActive(), got.GetInactiveReason())
	}
}
