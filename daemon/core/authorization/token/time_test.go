package token_test

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/core/authorization/token"
)

// Sweeps delete the revocation and the use counter, and rotate the keys.
func TestEndedTokenNeverWorksAgain(t *testing.T) {
	c := newCluster(t)
	request := newRequest()
	request.TTL, request.MaxUses = token.MaxTTL, 1
	revoked, revokedClaims := c.issue(t, request)
	used, usedClaims := c.issue(t, request)
	kept, _ := c.issue(t, request)
	if err := errors.Join(c.service.Revoke(t.Context(), operator, revokedClaims.ID), c.service.CountUse(t.Context(), usedClaims)); err != nil {
		t.Fatal(err)
	}
	for _, age := range []time.Duration{0, token.MaxTTL / 2, token.MaxTTL - time.Second, 2 * token.MaxTTL, 48 * time.Hour, 400 * 24 * time.Hour} {
		c.now = noon.Add(age)
		c.service.Sweep(t.Context())
		restarted := c.serve(t, "cluster-a", 0)
		for _, service := range []*token.Service{c.service, restarted} {
			if _, err := service.Verify(t.Context(), revoked, certificate); err == nil {
				t.Errorf("the revoked token works after %s", age)
			}
			if claims, err := service.Verify(t.Context(), used, certificate); err == nil &&
				!errors.Is(service.CountUse(t.Context(), claims), token.ErrUsedUp) {
				t.Errorf("the used token works after %s", age)
			}
			if _, err := service.Verify(t.Context(), kept, certificate); (err == nil) != (age < token.MaxTTL) {
				t.Errorf("another token after %s: %v", age, err)
			}
		}
	}
}
