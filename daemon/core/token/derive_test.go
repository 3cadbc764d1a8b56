package token_test

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/core/token"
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
