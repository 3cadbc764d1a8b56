package ledger

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
)

// Keys tells which account a credential's key belongs to.
type Keys interface {
	// Revision changes whenever the credential gets another key. It asks no exchange.
	Revision(context.Context, credential.Handle) (uint64, error)
	// AccountID returns a name that all keys of one account share, or "" if the exchange does not say.
	AccountID(context.Context, credential.Handle) (string, error)
}

// KeyOf returns the key that an account's book describes, or the zero value. Unlike [Ledger.Book], it starts no reading.
func (l *Ledger) KeyOf(of credential.Handle) book.Key {
	l.mu.Lock()
	r := l.replicas[of]
	l.mu.Unlock()
	if r == nil {
		return book.Key{}
	}
	return r.current().Key
}

// followKey is identifyKey for an order, which waits only if the book could describe another account.
func (r *replica) followKey(ctx context.Context) error {
	if r.current().Key.Account == "" {
		return nil
	}
	return r.identifyKey(ctx)
}

// identifyKey makes the book describe the account of the credential's present key. It asks the exchange once for each key.
func (r *replica) identifyKey(ctx context.Context) error {
	known := r.current()
	if r.cfg.Keys == nil {
		return nil
	}
	revision, err := r.cfg.Keys.Revision(ctx, r.of)
	if err != nil || revision <= known.Key.Revision {
		return err
	}
	pause, isNeeded := timing.Idle, known.Key.Account != ""
	if isNeeded {
		pause = timing.Cheap
	}
	err = r.cfg.Reader(r.of).Share(ctx, "the account of the key", r.now().Add(-pause), func() error {
		id, err := r.cfg.Keys.AccountID(ctx, r.of)
		if err != nil {
			return fmt.Errorf("the account of the new key: %w", err)
		}
		next := book.Key{Revision: revision}
		if digest := sha256.Sum256([]byte(r.of.String() + " " + id)); id != "" {
			next.Account = hex.EncodeToString(digest[:12])
		}
		r.NoteChange(r.of)
		return r.update(ctx, func(b *book.Book) error { b.SetKey(next, r.now()); return nil })
	})
	if !isNeeded {
		return nil
	}
	return err
}
