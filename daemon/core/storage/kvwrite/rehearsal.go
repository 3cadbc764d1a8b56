package kvwrite

import (
	"context"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// ErrRehearsed means that [Update] has made its change only in a rehearsal. As an error, it skips whatever follows a real change.
var ErrRehearsed = problem.Internal("the change was only rehearsed")

type rehearsalKey struct{}

// Rehearse returns a context in which [Update] writes to tx, which must be that of a [kv.DB.View]. Later steps see what earlier ones have
// written, and nothing is stored. Other writes are not affected, such as that of a nonce for a read at an exchange.
func Rehearse(ctx context.Context, tx *kv.Tx) context.Context {
	return context.WithValue(ctx, rehearsalKey{}, tx)
}

// Rehearsal returns the transaction of ctx's rehearsal, or nil.
func Rehearsal(ctx context.Context) *kv.Tx {
	tx, _ := ctx.Value(rehearsalKey{}).(*kv.Tx)
	return tx
}

// Update is [kv.DB.Update] for the first write of a request that can be a step of a plan. In a rehearsal it returns [ErrRehearsed] instead of nil.
func Update(ctx context.Context, db *kv.DB, update func(*kv.Tx) error) error {
	tx := Rehearsal(ctx)
	if tx == nil {
		return db.Update(ctx, update)
	}
	if err := update(tx); err != nil {
		return err
	}
	return ErrRehearsed
}

// View is [kvread.View] for a check that must see the earlier steps of a rehearsal. Its result must not be cached.
func View[Result any](ctx context.Context, db *kv.DB, read func(*kv.Tx) (Result, error)) (Result, error) {
	if tx := Rehearsal(ctx); tx != nil {
		return read(tx)
	}
	return kvread.View(ctx, db, read)
}

type offlineKey struct{}

// Offline returns the context for a rehearsal that must neither open a connection nor read a secret's value. [LeavesOut] adds to unchecked.
func Offline(ctx context.Context, unchecked *[]string) context.Context {
	return context.WithValue(ctx, offlineKey{}, unchecked)
}

// LeavesOut reports whether a check that needs a connection or a value must be left out. The caller of the plan then gets its description.
func LeavesOut(ctx context.Context, check string) bool {
	unchecked, isOffline := ctx.Value(offlineKey{}).(*[]string)
	if isOffline {
		*unchecked = append(*unchecked, check)
	}
	return isOffline
}
