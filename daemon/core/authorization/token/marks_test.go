package token_test

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"testing"
	"time"

	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

const day = 24 * time.Hour

func (c *testCluster) update(t *testing.T, change func(*kv.Tx) error) {
	t.Helper()
	if err := errors.Join(c.db.Update(t.Context(), change), c.service.Reload(t.Context())); err != nil {
		t.Fatal(err)
	}
}

func (c *testCluster) sweepAfter(t *testing.T, sinceNoon time.Duration) {
	t.Helper()
	c.now = noon.Add(sinceNoon)
	c.service.Sweep(t.Context())
	if err := c.service.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func newID(kind token.Kind) string {
	id := token.NewID(kind, bot.Principal)
	return hex.EncodeToString(id[:])
}

// earlierID returns an ID as release 0.6.0 has issued them.
func earlierID(owner identity.Principal) string {
	hash := sha256.Sum256([]byte("twelve bytes" + owner.String()))
	return hex.EncodeToString(append([]byte("twelve bytes"), hash[:4]...))
}

func TestHowLongEachKindOfRevocationStays(t *testing.T) {
	const forever = 100 * 365 * day
	c := newCluster(t)
	c.service = c.start(t, token.Config{
		Issuer: "cluster-a", Clock: func() time.Time { return c.now },
		Delegators: func(*kv.Tx) ([]identity.Principal, error) { return []identity.Principal{bot.Principal}, nil },
	})
	_, claims := c.issue(t, newRequest())
	byEarlierNode := newID(token.Delegated)
	rows := map[string]struct {
		id          string
		stays       time.Duration
		isPublished bool
	}{
		"access token":                   {claims.ID, time.Hour, false},
		"delegated token":                {newID(token.Delegated), forever, true},
		"delegated, revoked by 0.6.0":    {byEarlierNode, forever, true},
		"of 0.6.0, perhaps delegated":    {earlierID(bot.Principal), forever, true},
		"lease, or other token of 0.6.0": {earlierID(operator), 30 * day, true},
	}
	for _, row := range rows {
		if err := c.service.Revoke(t.Context(), operator, row.id); err != nil {
			t.Fatal(err)
		}
	}
	c.update(t, func(tx *kv.Tx) error {
		tx.Put(kv.K("token-revoked", "system", byEarlierNode), []byte(noon.Add(30*day).Format(time.RFC3339)))
		return nil
	})
	for _, age := range []time.Duration{0, time.Hour, 2 * time.Hour, 30 * day, 31 * day, forever} {
		c.sweepAfter(t, age)
		for _, service := range []*token.Service{c.service, c.serveAt(t, 0)} { // the second has just started
			for name, row := range rows {
				isRevoked := errors.Is(service.CheckRevoked(bot.Principal, row.id), token.ErrRevoked)
				isPublished := slices.Contains(service.RevokedIDs(bot.Principal.Namespace), row.id)
				if isRevoked != (age <= row.stays) || isPublished != (isRevoked && row.isPublished) {
					t.Errorf("%s after %s: revoked %t, published %t", name, age, isRevoked, isPublished)
				}
			}
		}
	}
}

func (c *testCluster) recordDeletion(t *testing.T, r token.Resource) {
	t.Helper()
	before := c.service.LastDeletion()
	c.update(t, func(tx *kv.Tx) error { return token.RecordDeletion(tx, r, c.now) })
	if !c.service.IsDeletedAfter(r, before) || c.service.IsDeletedAfter(r, c.service.LastDeletion()) {
		t.Errorf("the deletion of %s must end the earlier tokens, and no later ones", r.Name)
	}
}

func TestMarksOfDeletionsExpire(t *testing.T) {
	c, again := newCluster(t), token.Resource{Type: "credential", Namespace: "default", Name: "again"}
	c.recordDeletion(t, binance)
	c.recordDeletion(t, again)
	c.update(t, func(tx *kv.Tx) error { // data from before release 0.7.0 has only the marks
		tx.Delete(kv.K("token-last-deletion"))
		return nil
	})
	c.recordDeletion(t, binance)
	c.recordDeletion(t, again)

	c.sweepAfter(t, 30*day)
	if !c.service.IsDeletedAfter(binance, 0) {
		t.Error("the mark has ended before the longest lease")
	}
	c.log.BeforeNextProposal(func() { c.recordDeletion(t, again) })
	c.sweepAfter(t, 30*day+time.Hour)
	if restarted := c.serveAt(t, 0); restarted.IsDeletedAfter(binance, 0) || !restarted.IsDeletedAfter(again, 0) {
		t.Error("only the mark that was renewed during the sweep must stay")
	}
	c.sweepAfter(t, 61*day)
	if c.service.IsDeletedAfter(again, 0) {
		t.Error("the second mark has not expired")
	}
	c.recordDeletion(t, binance)
}
