package authorization

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/internal/testkit/memnet"
)

// TestATokenEndsWithItsCertificate issues a token for an hour to a caller whose certificate expires in a minute.
func TestATokenEndsWithItsCertificate(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.PutPolicy(t, "default", rpctest.PermitAll)
		bot := accesstest.CallerNamed(identity.Workload, "default", "bot")
		bot.Certificate = &x509.Certificate{NotAfter: time.Now().Add(time.Minute)}
		const request = `{"ttl":"3600s","grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"one"}}]}`
		response := s.Post(bot, "TokenService/IssueToken", request)
		var issued warderv1.IssueTokenResponse
		if err := protojson.Unmarshal(response.Body.Bytes(), &issued); err != nil || response.Code != http.StatusOK {
			t.Fatalf("%d %s, %v", response.Code, response.Body, err)
		}
		if issued.GetExpiresAt().AsTime().After(bot.Certificate.NotAfter) {
			t.Errorf("the certificate expires at %s, and the token at %s", bot.Certificate.NotAfter, issued.GetExpiresAt().AsTime())
		}
		bot.Scope = accesstest.Scope(policy.TokenIssue)
		if response := s.Post(bot, "TokenService/IssueToken", request); !strings.Contains(response.Body.String(), errChained.Error()) {
			t.Errorf("a token for a token: %d %s", response.Code, response.Body)
		}
	})
}

// TestInspectingATokenNeedsItsOwner shows another caller's token.
func TestInspectingATokenNeedsItsOwner(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.PutPolicy(t, "default", rpctest.PermitAll)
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
			if response := s.Post(test.caller, "TokenService/InspectToken", fmt.Sprintf(`{"token":%q}`, raw)); response.Code != test.want {
				t.Errorf("%s: %d %s; want %d", test.caller.Principal, response.Code, response.Body, test.want)
			}
		}
	})
}

// TestUsedUpTokenIsInactive inspects a token before and after its only use. Inspecting it must not count as a use.
func TestUsedUpTokenIsInactive(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.PutPolicy(t, "default", rpctest.PermitAll)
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
			response, inspected := s.Post(owner, "TokenService/InspectToken", fmt.Sprintf(`{"token":%q}`, raw)), &warderv1.InspectTokenResponse{}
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
	})
}
