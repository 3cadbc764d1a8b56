package issuer

import (
	"context"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/internal/slicesx"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// An account has one identity at a time. If it is linked after a person was created for it, the linked operator takes that person's place.

// replaceByAccount replaces the people who have last signed in with the account of a new link.
func (s *Store) replaceByAccount(tx *kv.Tx, issuer *Issuer, link Link) error {
	var keys []kv.Key
	for item, err := range tx.Scan(kv.K(personPrefix, issuer.providerID())) {
		if err != nil {
			return err
		}
		if known, _ := kvjson.Decode[person](item.Value); known.Account == link.Account { // a damaged record lets nobody sign in
			keys = append(keys, item.Key)
		}
	}
	for _, key := range keys {
		if err := replacePerson(tx, s.cfg.Identities, key, link.Identity); err != nil {
			return err
		}
	}
	return nil
}

// replacePerson disables the person with a key, if there is one, and notes who has followed.
func replacePerson(tx *kv.Tx, identities *registry.Registry, key kv.Key, successor identity.Principal) error {
	var known person
	exists, err := kvjson.Find(tx, key, &known)
	if err != nil || !exists {
		return err
	}
	if known.Successor != successor {
		known.Successor = successor
		if err := kvjson.Put(tx, key, known); err != nil {
			return err
		}
	}
	earlier, err := registry.GetTx(tx, known.Identity)
	if err != nil || earlier.State == registry.Disabled {
		return err
	}
	return identities.SetStateTx(tx, known.Identity, registry.Disabled)
}

// OtherIdentities returns the created people whose place an operator has taken, or the operator that has taken a created person's.
func (s *Store) OtherIdentities(ctx context.Context, who identity.Principal) ([]identity.Principal, error) {
	return kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) ([]identity.Principal, error) { return OtherIdentitiesTx(tx, who) })
}

// OtherIdentitiesTx is [Store.OtherIdentities] as part of a transaction.
func OtherIdentitiesTx(tx *kv.Tx, who identity.Principal) (others []identity.Principal, _ error) {
	people, err := kvjson.List[person](tx, kv.K(personPrefix))
	for _, p := range people {
		if p.Successor == who {
			others = slicesx.AppendNew(others, p.Identity)
		}
		if p.Identity == who && p.Successor != (identity.Principal{}) {
			others = slicesx.AppendNew(others, p.Successor)
		}
	}
	return others, err
}
