package factor

import (
	"context"
	"fmt"
	"slices"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// FindRevocations reports the factors and invitations that were removed between two states.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K(accountPrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := decodeAccount(item.Value)
		if err != nil {
			return err
		}
		after, err := decodeAccount(laterValue)
		if err != nil {
			return err
		}
		for _, f := range before.Factors {
			if after.indexOfHash(f.Hash) < 0 {
				report("factor "+f.Name.String()+" of "+before.Operator.String(), "was removed")
			}
		}
		if before.Invitation != nil && !slices.Contains(after.hashes(), before.Invitation.Hash) {
			report("invitation of "+before.Operator.String(), "was used or withdrawn")
		}
		return nil
	})
}

// FindExposed returns the authenticator apps whose seeds a removed node had, and the invitations, which have no time of creation.
func FindExposed(ctx context.Context, db *kv.DB, r inventory.Removal) (all []inventory.Key, _ error) {
	accounts, err := kvread.View(ctx, db, func(tx *kv.Tx) ([]*account, error) {
		return kvread.Collect(tx.Scan(kv.K(accountPrefix)), func(item kv.Item) (*account, error) {
			stored, err := decodeAccount(item.Value)
			if err != nil {
				return nil, err
			}
			known, err := registry.GetTx(tx, stored.Operator)
			if known.Epoch != stored.Epoch { // a revocation has ended its factors
				stored.Factors, stored.Invitation = nil, nil
			}
			return stored, err
		})
	})
	for _, a := range accounts {
		if a.Invitation != nil && a.Invitation.Expires.After(r.Now) {
			next := fmt.Sprintf("use it, or replace it with warder factor invite %s --ttl 1m --socket SOCKET, and let that expire", a.Operator)
			all = append(all, inventory.Key{Name: a.Operator.String(), Part: "invitation", Next: next})
		}
		for _, f := range a.Factors {
			if f.Kind == TOTP && r.Exposes(f.Created) {
				next := fmt.Sprintf("add a new factor; then warder factor remove %s %s", a.Operator, f.Name)
				all = append(all, inventory.Key{Name: a.Operator.String(), Part: f.Name.String(), Created: f.Created, Next: next})
			}
		}
	}
	return all, err
}
