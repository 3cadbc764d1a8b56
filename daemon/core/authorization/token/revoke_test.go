package token_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

func TestLimitedUsesAreCounted(t *testing.T) {
	c := newCluster(t)
	request := newRequest()
	request.MaxUses = 5
	_, claims := c.issue(t, request)
	var allowed, refused atomic.Int64
	var running sync.WaitGroup
	for range 40 {
		running.Go(func() {
			switch err := c.service.CountUse(t.Context(), claims); {
			case err == nil:
				allowed.Add(1)
			case errors.Is(err, token.ErrUsedUp):
				refused.Add(1)
			default:
				t.Error(err)
			}
		})
	}
	running.Wait()
	if allowed.Load() != 5 || refused.Load() != 35 {
		t.Errorf("%d uses were allowed and %d refused; want 5 and 35", allowed.Load(), refused.Load())
	}
	_, unlimited := c.issue(t, newRequest())
	for range 10 {
		if err := c.service.CountUse(t.Context(), unlimited); err != nil {
			t.Fatal(err)
		}
	}
}

func TestExpiredRecordsAreDeleted(t *testing.T) {
	c := newCluster(t)
	request := newRequest()
	request.MaxUses = 1
	raw, claims := c.issue(t, request)
	if err := c.service.CountUse(t.Context(), claims); err != nil {
		t.Fatal(err)
	}
	if err := c.service.Revoke(t.Context(), operator, claims.ID); err != nil {
		t.Fatal(err)
	}
	count := func() (n int) {
		t.Helper()
		err := c.db.View(t.Context(), func(tx *kv.Tx) error {
			for _, prefix := range []string{"token-revoked", "token-counted"} {
				for _, err := range tx.Scan(kv.K(prefix)) {
					if err != nil {
						return err
					}
					n++
				}
			}
			uses, err := tx.Counter(kv.K("token-uses", claims.ID))
			n += int(uses)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	c.service.Sweep(t.Context())
	if n := count(); n != 3 {
		t.Errorf("got %d records before the expiry; want the revocation, the use counter and the counter's expiry time", n)
	}
	if _, err := c.service.Verify(t.Context(), raw, certificate); !errors.Is(err, token.ErrRevoked) {
		t.Errorf("after a sweep before the expiry: got %v, want %v", err, token.ErrRevoked)
	}
	c.now = noon.Add(2 * time.Hour)
	c.service.Sweep(t.Context())
	if n := count(); n != 0 {
		t.Errorf("%d records are left long after the expiry", n)
	}
	for _, id := range []string{"", "x", strings.Repeat("A", 32), claims.ID + "0", strings.Repeat("z", 32)} {
		if err := c.service.Revoke(t.Context(), operator, id); !errors.Is(err, token.ErrBadRequest) {
			t.Errorf("Revoke(%q) = %v, want %v", id, err, token.ErrBadRequest)
		}
	}
}

// TestWhoMayRevokeAToken revokes a workload's token as several principals.
func TestWhoMayRevokeAToken(t *testing.T) {
	name := identity.MustName
	subject := bot.Principal
	colleague, stranger := subject, operator
	colleague.Name, stranger.Namespace = name("colleague"), name("elsewhere")
	local := identity.Principal{Kind: identity.Operator, Namespace: subject.Namespace, Name: name("local")}
	for by, want := range map[identity.Principal]error{subject: token.ErrRevoked, local: token.ErrRevoked, operator: token.ErrRevoked, colleague: nil, stranger: nil} {
		c := newCluster(t)
		raw, claims := c.issue(t, newRequest())
		if err := c.service.Revoke(t.Context(), by, claims.ID); err != nil {
			t.Fatal(err)
		}
		if _, err := c.service.Verify(t.Context(), raw, certificate); !errors.Is(err, want) {
			t.Errorf("a token that was revoked by %s: got %v, want %v", by, err, want)
		}
	}
}

// maxSkew is the largest difference between two nodes' clocks: each is within 30 s of the majority's.
const maxSkew = time.Minute

// TestRevocationIsKeptUntilTheTokenExpires deletes old revocations and verifies tokens on nodes with the largest allowed clock
// difference. A revoked token must be refused until it has expired on every node, no matter which nodes revoked it, how often,
// and in which order.
func TestRevocationIsKeptUntilTheTokenExpires(t *testing.T) {
	for name, revoke := range map[string][]time.Duration{ // the clock offsets of the revoking nodes, in order
		"by a node whose clock is slow":       {-maxSkew},
		"again by a node whose clock is slow": {0, -maxSkew},
		"first by a node whose clock is slow": {-maxSkew, 0},
		"twice by a node whose clock is slow": {-maxSkew, -maxSkew},
		"by three nodes":                      {0, -maxSkew, -maxSkew / 2},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			request := newRequest()
			request.TTL, request.MaxUses = token.MaxTTL, 1
			raw, claims := c.issue(t, request)
			for _, off := range revoke {
				if err := c.serveAt(t, off).Revoke(t.Context(), operator, claims.ID); err != nil {
					t.Fatal(err)
				}
			}
			verifier, sweeper := c.serveAt(t, -maxSkew), c.serveAt(t, 0)
			for c.now = claims.ExpiresAt().Add(-maxSkew); c.now.Before(claims.ExpiresAt().Add(3 * maxSkew)); c.now = c.now.Add(5 * time.Second) {
				sweeper.Sweep(t.Context())
				if err := verifier.Reload(t.Context()); err != nil {
					t.Fatal(err)
				}
				_, err := verifier.Verify(t.Context(), raw, certificate)
				if !errors.Is(err, token.ErrRevoked) && !errors.Is(err, token.ErrExpired) {
					t.Fatalf("the revoked token, %s after its expiry: got %v", c.now.Sub(claims.ExpiresAt()), err)
				}
			}
		})
	}
}

// TestUsedUpTokenStaysUsedUp uses a single-use token on a node whose clock is a minute slow. Another node regularly deletes the
// use counters of expired tokens. It must not delete the token's counter while the slow node still regards the token as valid:
// otherwise the token could be used again.
func TestUsedUpTokenStaysUsedUp(t *testing.T) {
	c := newCluster(t)
	request := newRequest()
	request.MaxUses = 1
	raw, claims := c.issue(t, request)
	behind, sweeper := c.serveAt(t, -maxSkew), c.serveAt(t, 0)
	if err := behind.CountUse(t.Context(), claims); err != nil {
		t.Fatal(err)
	}
	for c.now = claims.ExpiresAt().Add(-time.Minute); ; c.now = c.now.Add(time.Second) {
		sweeper.Sweep(t.Context())
		if _, err := behind.Verify(t.Context(), raw, certificate); errors.Is(err, token.ErrExpired) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		if err := behind.CountUse(t.Context(), claims); !errors.Is(err, token.ErrUsedUp) {
			t.Fatalf("the used-up token, %s after its expiry: got %v, want %v", c.now.Sub(claims.ExpiresAt()), err, token.ErrUsedUp)
		}
	}
}

// TestOneSweepDeletesEverythingExpired checks that one sweep deletes all expired revocations, also if there are many and a new
// one is added during the sweep.
func TestOneSweepDeletesEverythingExpired(t *testing.T) {
	c := newCluster(t)
	revoke := func(number int) {
		t.Helper()
		if err := c.service.Revoke(t.Context(), operator, fmt.Sprintf("%016x%x00000000", number, token.Access)); err != nil {
			t.Error(err)
		}
	}
	const many = 520
	for i := range many {
		revoke(i)
	}
	c.now = noon.Add(2 * time.Hour)
	before := c.log.Proposals()
	c.log.BeforeNextProposal(func() { revoke(many) })
	c.service.Sweep(t.Context())
	if n := c.log.Proposals() - before; n > 3 {
		t.Errorf("%d changes, including the new revocation; want 3", n)
	}
	left := 0
	err := c.db.View(t.Context(), func(tx *kv.Tx) error {
		for _, err := range tx.Scan(kv.K("token-revoked")) {
			if err != nil {
				return err
			}
			left++
		}
		return nil
	})
	if err != nil || left != 1 {
		t.Errorf("%d revocations are left, want the new one: %v", left, err)
	}
}

// TestConcurrentRevocations revokes a token on two nodes at the same time. The revocation must be kept until the later of the
// two expiry times.
func TestConcurrentRevocations(t *testing.T) {
	c := newCluster(t)
	_, claims := c.issue(t, newRequest())
	ahead := c.serveAt(t, maxSkew)
	c.log.BeforeNextProposal(func() {
		if err := ahead.Revoke(t.Context(), operator, claims.ID); err != nil {
			t.Error(err)
		}
	})
	if err := c.service.Revoke(t.Context(), operator, claims.ID); err != nil {
		t.Fatal(err)
	}
	err := c.db.View(t.Context(), func(tx *kv.Tx) error {
		text, _, err := tx.Get(kv.K("token-revoked", "system", claims.ID))
		if want := noon.Add(maxSkew + token.MaxTTL).Format(time.RFC3339); string(text) != want {
			t.Errorf("the revocation is kept until %s; want %s", text, want)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// TestCanceledReloadKeepsTheKeys checks that a caller that gives up during a reload does not stop the service for the others.
func TestCanceledReloadKeepsTheKeys(t *testing.T) {
	c := newCluster(t)
	raw, _ := c.issue(t, newRequest())
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := c.service.Reload(canceled); err == nil {
		t.Fatal("a canceled reload succeeded")
	}
	if _, err := c.service.Verify(t.Context(), raw, certificate); err != nil || c.service.Problem() != nil {
		t.Errorf("the token is refused after a canceled reload: %v; problem: %v", err, c.service.Problem())
	}
}
