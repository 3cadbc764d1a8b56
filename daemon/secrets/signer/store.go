package signer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const signerPrefix = "signer"

func (id ID) key() kv.Key { return kv.K(signerPrefix, id.Namespace.String(), id.Name.String()) }

// Store keeps the signers in the replicated state.
type Store struct {
	DB    *kv.DB
	Clock func() time.Time
}

// Read returns a signer as part of a transaction. It never returns nil.
func Read(tx *kv.Tx, id ID) (*Signer, error) {
	s, found, err := find(tx, id)
	if err == nil && !found {
		err = fmt.Errorf("%w: %s", errNotFound, id)
	}
	return s, err
}

func find(tx *kv.Tx, id ID) (s *Signer, found bool, err error) {
	s = &Signer{ID: id}
	if found, err = kvjson.Find(tx, id.key(), s); err == nil {
		s.restores, err = countRestores(tx)
	}
	return s, found, err
}

// Get returns a signer.
func (st Store) Get(ctx context.Context, id ID) (*Signer, error) {
	return kvread.View(ctx, st.DB, func(tx *kv.Tx) (*Signer, error) { return Read(tx, id) })
}

// List returns the signers of a namespace by their names, or those of all namespaces if it is zero.
func (st Store) List(ctx context.Context, namespace identity.Name) ([]*Signer, error) {
	return kvread.View(ctx, st.DB, func(tx *kv.Tx) ([]*Signer, error) { return list(tx, namespace) })
}

func list(tx *kv.Tx, namespace identity.Name) (all []*Signer, _ error) {
	prefix := kv.K(signerPrefix)
	if !namespace.IsZero() {
		prefix = kv.K(signerPrefix, namespace.String())
	}
	restores, err := countRestores(tx)
	if err != nil {
		return nil, err
	}
	stored, err := kvjson.List[Signer](tx, prefix)
	if err != nil {
		return nil, err
	}
	for _, s := range stored {
		s.restores = restores
		all = append(all, &s)
	}
	slices.SortFunc(all, func(a, b *Signer) int { return cmp.Compare(a.String(), b.String()) })
	return all, nil
}

// Put creates a signer with an active key, or changes its issuer's URL.
func (st Store) Put(ctx context.Context, id ID, settings Settings) (s *Signer, err error) {
	if err := settings.Check(); err != nil {
		return nil, err
	}
	err = kvwrite.Update(ctx, st.DB, func(tx *kv.Tx) (err error) {
		var found bool
		if s, found, err = find(tx, id); err != nil {
			return err
		}
		if found {
			err = s.checkKind(settings.IsSSH)
		} else {
			err = checkRoom(tx, id.Namespace)
		}
		s.Settings = settings
		if err == nil && !found && kvwrite.Rehearsal(ctx) == nil { // a key is too dear to discard
			backup.Request(tx)
			err = s.addKey(active, st.Clock())
		}
		if err != nil {
			return err
		}
		return kvjson.Put(tx, id.key(), s)
	})
	return s, err
}

func checkRoom(tx *kv.Tx, namespace identity.Name) error {
	others, err := list(tx, namespace)
	if len(others) >= maxSigners {
		return fmt.Errorf("%w: a namespace can have %d signers", errTooMany, maxSigners)
	}
	return err
}

// Update changes a stored signer, and returns the result.
func (st Store) Update(ctx context.Context, id ID, change func(*Signer) error) (s *Signer, err error) {
	err = st.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		if s, err = Read(tx, id); err != nil {
			return err
		}
		before := slices.Clone(s.Keys)
		if err := change(s); err != nil {
			return err
		}
		backup.Request(tx)
		if err := noteDropped(tx, slices.DeleteFunc(before, s.hasKey)); err != nil {
			return err
		}
		return kvjson.Put(tx, id.key(), s)
	})
	return s, err
}

// Delete removes a signer with its keys.
func (st Store) Delete(ctx context.Context, id ID) error {
	return st.DB.Update(ctx, func(tx *kv.Tx) error {
		s, err := Read(tx, id)
		if err != nil {
			return err
		}
		tx.Delete(id.key())
		backup.Request(tx)
		return noteDropped(tx, s.Keys)
	})
}

// IDs returns all signers as policies name them.
func IDs(tx *kv.Tx) ([]string, error) { return kvread.IDs(tx, signerPrefix) }
