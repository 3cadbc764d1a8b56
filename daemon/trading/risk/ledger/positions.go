package ledger

import (
	"slices"

	"warder/daemon/secrets/credential"
)

// MayHoldPosition reports whether this node knows of coins, positions or orders of a credential's bots. A recent cancellation counts too.
func (l *Ledger) MayHoldPosition(of credential.Handle) bool {
	l.mu.Lock()
	b := l.books[of]
	l.mu.Unlock()
	if b == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.settled)+len(b.copy.Orders)+len(b.copy.Reading.Exposures) > 0 || l.cfg.Clock().Sub(b.lastCancellation) < IdleInterval ||
		slices.ContainsFunc(b.copy.Coins, func(c *coins) bool { return c.Qty.Add(c.Unconfirmed).Add(c.Credit).Sign() > 0 })
}

// LacksReading reports whether an entry would have to wait for a reading of the account.
func (l *Ledger) LacksReading(of credential.Handle, needs *Needs) bool {
	return needs != nil && l.book(of).current().admitsEntries(needs, l.cfg.Clock()) != nil
}
