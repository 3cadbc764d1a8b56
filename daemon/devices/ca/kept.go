package ca

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/signingkey"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// A restore keeps the CAs that later backups have. An intruder may have made them, so their records and keys are stored apart from the
// others. Nothing signs with them or trusts them until an operator confirms them.
const keptPrefix = "device-ca-kept"

func keptKey(namespace, name identity.Name) kv.Key {
	return kv.K(keptPrefix, namespace.String(), name.String())
}

func (c CA) keyRef(kind string) keystore.Ref {
	return keystore.Ref{Kind: kind, Namespace: c.Namespace.String(), Name: c.Name.String()}
}

// HasKeyOf reports whether two CAs have the same key. Names would not tell, because a new CA can take that of a deleted one.
func (c CA) HasKeyOf(other CA) bool { return bytes.Equal(c.Request, other.Request) }

// ListKept returns the unconfirmed CAs of a namespace, or of all if it is zero.
func ListKept(tx *kv.Tx, namespace identity.Name) ([]CA, error) {
	return kvjson.List[CA](tx, below(keptPrefix, namespace))
}

// Keep adds to a restored state the CAs that a later state has, confirmed there or not. It returns those that it has added.
func Keep(ctx context.Context, m backup.Merge) (added []CA, _ error) {
	for _, source := range []struct{ prefix, kind string }{{caPrefix, signingkey.KindCA}, {keptPrefix, signingkey.KindKeptCA}} {
		all, err := kvjson.List[CA](m.Other, kv.K(source.prefix))
		if err != nil {
			return added, err
		}
		for _, later := range all {
			canKeep, err := kvread.View(ctx, m.Restored, later.canBeKept)
			if err != nil {
				return added, err
			}
			if !canKeep {
				continue
			}
			err = m.Restored.Update(ctx, func(tx *kv.Tx) error {
				copyErr := signingkey.CopyKey(tx, signingkey.KindKeptCA, m.Other, later.keyRef(source.kind))
				return errors.Join(copyErr, kvjson.Put(tx, keptKey(later.Namespace, later.Name), later))
			})
			if err != nil {
				return added, err
			}
			added = append(added, later)
		}
	}
	return added, nil
}

// canBeKept reports whether a restored state lacks the CA, and has no unconfirmed one of its name.
func (c CA) canBeKept(restored *kv.Tx) (bool, error) {
	confirmed, err := List(restored, c.Namespace)
	if err != nil || slices.ContainsFunc(confirmed, c.HasKeyOf) {
		return false, err
	}
	isTaken, err := kvjson.Find(restored, keptKey(c.Namespace, c.Name), new(CA))
	return !isTaken, err
}

func getKept(tx *kv.Tx, namespace, name identity.Name) (CA, error) {
	return kvread.Require[CA](tx, keptKey(namespace, name), fmt.Errorf("%w: %s/%s", ErrNoCA, namespace, name))
}

// Confirm makes a kept CA an ordinary one. No other CA may have its name.
func (s *Store) Confirm(ctx context.Context, namespace, name identity.Name) (ca CA, err error) {
	err = s.db.Update(ctx, func(tx *kv.Tx) (err error) {
		if ca, err = getKept(tx, namespace, name); err != nil {
			return err
		}
		if err := add(tx, ca); err != nil {
			return err
		}
		if err := signingkey.CopyKey(tx, signingkey.KindCA, tx, ca.keyRef(signingkey.KindKeptCA)); err != nil {
			return err
		}
		if err := raiseListNumber(tx, ca, s.clock()); err != nil {
			return err
		}
		backup.Request(tx)
		return deleteKept(tx, namespace, name)
	})
	return ca, err
}

// deleteKept destroys an unconfirmed CA, or returns [ErrNoCA].
func deleteKept(tx *kv.Tx, namespace, name identity.Name) error {
	ca, err := getKept(tx, namespace, name)
	if err != nil {
		return err
	}
	tx.Delete(keptKey(namespace, name))
	return keystore.Delete(tx, ca.keyRef(signingkey.KindKeptCA))
}
