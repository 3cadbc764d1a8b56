package token_test

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/core/authorization/token"
)

func TestUsesOfADerivedTokenCountAfterItExpires(t *testing.T) {
	c, request := newCluster(t), newRequest()
	request.TTL, request.MaxUses = token.MaxTTL, 1
	text, parent := c.issue(t, request)
	derived, err := c.service.Derive(t.Context(), text, newRequest())
	if err != nil {
		t.Fatal(err)
	}
	_, child := c.issue(t, derived)
	if err := c.service.CountUse(t.Context(), child); err != nil {
		t.Fatal(err)
	}
	c.now = noon.Add(59 * time.Minute)
	c.service.Sweep(t.Context())
	if err := c.service.CountUse(t.Context(), parent); !errors.Is(err, token.ErrUsedUp) {
		t.Errorf("a use of the parent: %v, want ErrUsedUp", err)
	}
}

func TestTokenIsExchangedFourTimesAndEndsWithEachAncestor(t *testing.T) {
	c := newCluster(t)
	for revoked := range 5 {
		text, first := c.issue(t, newRequest())
		chain := []token.Claims{first}
		for range 4 {
			request, err := c.service.Derive(t.Context(), text, newRequest())
			if err != nil {
				t.Fatal(err)
			}
			next, claims := c.issue(t, request)
			text, chain = next, append(chain, claims)
		}
		if _, err := c.service.Derive(t.Context(), text, newRequest()); !errors.Is(err, token.ErrBadRequest) {
			t.Errorf("a fifth exchange: %v, want ErrBadRequest", err)
		}
		if err := c.service.Revoke(t.Context(), first.Subject, chain[revoked].ID); err != nil {
			t.Fatal(err)
		}
		for i, claims := range chain {
			if err := c.service.CheckActive(t.Context(), claims); errors.Is(err, token.ErrRevoked) != (i >= revoked) {
				t.Errorf("token %d after the revocation of token %d: %v", i, revoked, err)
			}
		}
	}
}
