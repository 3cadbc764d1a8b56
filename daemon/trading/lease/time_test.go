package lease_test

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/trading/lease"
)

const day = 24 * time.Hour

// sweep deletes the expired revocations, as the leader does regularly.
func (c *cluster) sweep(t *testing.T) {
	t.Helper()
	c.tokens.Sweep(t.Context())
	if err := c.tokens.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// issueLongest returns a lease that a renewal has extended as far as possible. Its own text expires after an hour.
func (c *cluster) issueLongest(t *testing.T, to registry.Identity) (id string, presented lease.Presented) {
	t.Helper()
	claims, presented := c.issue(t, to)
	renewal, _, err := c.Renew(to.Principal, presented, lease.MaxTTL)
	if err != nil {
		t.Fatal(err)
	}
	return claims.ID.String(), lease.Presented{Text: presented.Text, Renewal: renewal}
}

func TestRevokedLeaseNeverWorksAgain(t *testing.T) {
	ctx := t.Context()
	operator := identity.Principal{Kind: identity.Operator, Namespace: identity.MustName("trading"), Name: identity.MustName("ann")}
	for name, revoke := range map[string]func(c *cluster, bot identity.Principal, id string) error{
		"by its holder":  func(c *cluster, bot identity.Principal, id string) error { return c.Revoke(ctx, bot, id) },
		"by an operator": func(c *cluster, _ identity.Principal, id string) error { return c.Revoke(ctx, operator, id) },
		"as a lease, then as a token": func(c *cluster, bot identity.Principal, id string) error {
			return errors.Join(c.Revoke(ctx, bot, id), c.tokens.Revoke(ctx, bot, id))
		},
		"as a token, then as a lease": func(c *cluster, bot identity.Principal, id string) error {
			return errors.Join(c.tokens.Revoke(ctx, bot, id), c.Revoke(ctx, bot, id))
		},
		"with its identity": func(c *cluster, bot identity.Principal, _ string) error {
			_, err := c.identities.Revoke(ctx, bot)
			return err
		},
		"by disabling its identity for a moment": func(c *cluster, bot identity.Principal, _ string) error {
			_, disabling := c.identities.SetState(ctx, bot, registry.Disabled)
			_, enabling := c.identities.SetState(ctx, bot, registry.Enabled)
			return errors.Join(disabling, enabling)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			bot, other, issued := c.workload(t, "bot"), c.workload(t, "other"), c.now
			id, revoked := c.issueLongest(t, bot)
			_, kept := c.issueLongest(t, other)
			if err := revoke(c, bot.Principal, id); err != nil {
				t.Fatal(err)
			}
			for _, age := range []time.Duration{0, 2 * token.MaxTTL, 2 * day, 29 * day, lease.MaxTTL - time.Second, lease.MaxTTL, 400 * day} {
				c.now = issued.Add(age)
				c.sweep(t)
				wantRevoked, wantKept := lease.ErrRevoked, error(nil)
				if age >= lease.MaxTTL {
					wantRevoked, wantKept = lease.ErrExpired, lease.ErrExpired
				}
				_, verifying := c.Verify(bot.Principal, revoked)
				_, _, renewing := c.Renew(bot.Principal, revoked, time.Hour)
				if !errors.Is(verifying, wantRevoked) || !errors.Is(renewing, wantRevoked) {
					t.Errorf("after %s: Verify returns %v and Renew %v; want %v", age, verifying, renewing, wantRevoked)
				}
				if _, err := c.Verify(other.Principal, kept); !errors.Is(err, wantKept) {
					t.Errorf("another lease after %s: got %v, want %v", age, err, wantKept)
				}
			}
		})
	}
}

// A revocation is kept for 30 days, so no lease and no renewal may last longer.
func TestBoundsOfALifetime(t *testing.T) {
	c := newCluster(t)
	bot := c.workload(t, "bot")
	_, presented := c.issue(t, bot)
	profile, err := c.profiles.Get("binance")
	if err != nil {
		t.Fatal(err)
	}
	for ttl, want := range map[time.Duration]error{time.Minute - 1: lease.ErrTTL, time.Minute: nil, 30 * day: nil, 30*day + 1: lease.ErrTTL} {
		_, _, issuing := c.Issue(lease.Request{Subject: bot, Namespace: identity.MustName("trading"), Name: identity.MustName("binance"), TTL: ttl}, profile)
		_, renewed, renewing := c.Renew(bot.Principal, presented, ttl)
		if !errors.Is(issuing, want) || !errors.Is(renewing, want) {
			t.Fatalf("for %s: Issue returns %v and Renew %v; want %v", ttl, issuing, renewing, want)
		}
		if want == nil && renewed.Expires != c.now.Add(ttl).Unix() {
			t.Errorf("a renewal for %s ends after %d s", ttl, renewed.Expires-c.now.Unix())
		}
	}
}
