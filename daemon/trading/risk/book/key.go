package book

import "time"

// Key says which account the book describes.
type Key struct {
	Revision uint64 `json:"revision"`          // of the credential
	Account  string `json:"account,omitempty"` // a digest; "" if it is unknown
}

// formerAccount keeps the bots' coins and orders in the account of an earlier key, for the case that the rotation was a mistake.
type formerAccount struct {
	Account string        `json:"account"`
	Coins   []*coins      `json:"coins,omitempty"`
	Orders  []storedOrder `json:"orders,omitempty"`
}

// SetKey notes a new key. If it belongs to another account, the bots have no coins there. The loss so far keeps counting.
func (b *Book) SetKey(next Key, now time.Time) {
	last := b.Key
	if next.Revision <= last.Revision {
		return
	}
	b.Key = next
	if last.Account == "" || next.Account == "" || last.Account == next.Account {
		return
	}
	left := &formerAccount{last.Account, b.Coins, b.storedOrders()}
	b.loadOrders(nil)
	b.Coins, b.Hedged, b.Ended, b.Modes = nil, nil, endedOrders{Forgotten: now}, nil
	b.Reading, b.Balances, b.Day.Scope = Reading{}, Balances{}, ""
	if former := b.Former; former != nil && former.Account == next.Account {
		b.Coins = cloneAll(former.Coins)
		b.loadOrders(former.Orders)
		b.notify(now, "the key belongs to the earlier account again, and the bots have their coins in it back")
	} else {
		b.notify(now, "the new key belongs to another account, so the bots cannot sell what they hold in the earlier one; return to a key of that account, "+
			"or give them coins in this one with: warder limit assign %s", b.Credential)
	}
	if b.Former == nil || b.Former.Account == next.Account || len(left.Coins)+len(left.Orders) > 0 {
		b.Former = left
	}
	b.counted = sum(b.Coins, resultOf)
}
