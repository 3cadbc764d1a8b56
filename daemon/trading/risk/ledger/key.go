package ledger

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// Keys tells which account a credential's key belongs to.
type Keys interface {
	// Revision changes whenever the credential gets another key. It asks no broker.
	Revision(context.Context, credential.Handle) (uint64, error)
	// AccountID returns a name that all keys of one account share, or "" if the broker does not say.
	AccountID(context.Context, credential.Handle) (string, error)
}

// keyPause is how long a node does not ask again after the broker has not named a key's account.
const keyPause = 5 * time.Second

var errOtherKey = errors.New("the credential has got another key during the reading")

// key says which account the record describes.
type key struct {
	Revision uint64 `json:"revision"`          // of the credential
	Account  string `json:"account,omitempty"` // a digest; "" if it is unknown
}

// formerAccount keeps the bots' coins and orders in the account of an earlier key, for the case that the rotation was a mistake.
type formerAccount struct {
	Account string   `json:"account"`
	Coins   []*coins `json:"coins,omitempty"`
	Orders  []*order `json:"orders,omitempty"`
}

// followKey is identifyKey for an order, which waits only if the record could describe another account.
func (b *book) followKey(ctx context.Context) error {
	if b.current().Key.Account == "" {
		return nil
	}
	return b.identifyKey(ctx)
}

// identifyKey makes the record describe the account of the credential's present key. It asks the broker once for each key.
func (b *book) identifyKey(ctx context.Context) error {
	known := b.current()
	if b.cfg.Keys == nil || !known.hasBalancesFeature {
		return nil
	}
	revision, err := b.cfg.Keys.Revision(ctx, b.of)
	if err != nil || revision <= known.Key.Revision {
		return err
	}
	pause := keyPause
	if known.Key.Account == "" { // nothing waits for the answer
		pause = IdleInterval
	}
	b.mu.Lock()
	last := b.lastIdentified
	b.mu.Unlock()
	id, err := "", last.err
	if err == nil || last.scope != fmt.Sprint(revision) || b.cfg.Clock().Sub(last.ended).Abs() >= pause {
		id, err = b.cfg.Keys.AccountID(ctx, b.of)
		b.mu.Lock()
		b.lastIdentified = attempt{ended: b.cfg.Clock(), scope: fmt.Sprint(revision), err: err}
		b.mu.Unlock()
	}
	if err != nil && known.Key.Account == "" {
		return nil
	} else if err != nil {
		return fmt.Errorf("the account of the new key: %w", err)
	}
	next := key{Revision: revision}
	if digest := sha256.Sum256([]byte(b.of.String() + " " + id)); id != "" {
		next.Account = hex.EncodeToString(digest[:12])
	}
	b.NoteChange(b.of)
	return b.update(ctx, func(tx *kv.Tx, r *record) error {
		r.setKey(next, b.cfg.Clock())
		b.logNotices(tx, r)
		return nil
	})
}

// setKey notes a new key. If it belongs to another account, the bots have no coins there. The day's loss so far keeps counting.
func (r *record) setKey(next key, now time.Time) {
	last := r.Key
	if next.Revision <= last.Revision {
		return
	}
	if r.Key = next; last.Account == "" || next.Account == "" || last.Account == next.Account {
		return
	}
	left := &formerAccount{last.Account, r.Coins, r.Orders}
	r.Coins, r.Orders, r.Ended, r.Modes = nil, nil, endedOrders{Forgotten: now}, nil
	r.Reading, r.Balances, r.Day.Scope = reading{}, balances{}, ""
	if former := r.Former; former != nil && former.Account == next.Account {
		r.Coins, r.Orders = former.Coins, former.Orders
		r.notify(now, "the key belongs to the earlier account again, and the bots have their coins in it back")
	} else {
		r.notify(now, "the new key belongs to another account, so the bots cannot sell what they hold in the earlier one; return to a key of that account, "+
			"or give them coins in this one with: warder limit assign %s", r.Credential)
	}
	if r.Former == nil || r.Former.Account == next.Account || len(left.Coins)+len(left.Orders) > 0 {
		r.Former = left
	}
}
