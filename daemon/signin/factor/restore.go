package factor

import (
	"context"
	"errors"
	"slices"

	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
)

// KeepRevocations removes from a restored state the factors and invitations that were removed or used since.
func KeepRevocations(ctx context.Context, m backup.Merge) error {
	if !m.IsDescendant {
		return nil
	}
	accounts, err := kvread.View(ctx, m.Restored, func(tx *kv.Tx) ([]*account, error) {
		return kvread.Collect(tx.Scan(kv.K(accountPrefix)), func(item kv.Item) (*account, error) { return decodeAccount(item.Value) })
	})
	if err != nil {
		return err
	}
	accounts = slices.DeleteFunc(accounts, func(a *account) bool { return m.Readmitted[a.Operator] })
	return kvwrite.Each(ctx, m.Restored, accounts, 16, func(tx *kv.Tx, a *account) error { return a.keepRemovals(tx, m) })
}

func (a *account) keepRemovals(tx *kv.Tx, m backup.Merge) error {
	text, _, err := m.Other.Get(accountKey(a.Operator))
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return err
	}
	later, err := decodeAccount(text)
	if err != nil {
		return err
	}
	a.indexed = a.hashes()
	var remaining []storedFactor
	for _, f := range a.Factors {
		if later.indexOfHash(f.Hash) >= 0 {
			remaining = append(remaining, f)
		} else {
			m.Report("factor "+f.Name.String()+" of "+a.Operator.String(), "was removed")
		}
	}
	a.Factors = remaining
	if a.Invitation != nil && !slices.Contains(later.hashes(), a.Invitation.Hash) {
		m.Report("invitation of "+a.Operator.String(), "was used or withdrawn")
		a.Invitation = nil
	}
	return a.save(tx)
}
