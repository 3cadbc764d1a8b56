package issuer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// merge keeps the ways to sign in closed that another state has closed. It runs after [registry.KeepRevocations].
type merge struct {
	backup.Merge
	store *Store // of the restored state; it has only the identities
}

// KeepRevocations removes from a restored state the issuers and links that were removed since. It also keeps a disabled operator who is
// newer than the backup from signing in as a new person.
func KeepRevocations(ctx context.Context, from backup.Merge) error {
	identities := registry.New(from.Restored, func() time.Time { return from.Now }, nil)
	m := merge{from, &Store{cfg: Config{Identities: identities}}}
	return errors.Join(m.keepRemovals(ctx), m.keepDisabledPeople(ctx), m.keepDisabledLinks(ctx))
}

func (m merge) keepRemovals(ctx context.Context) error {
	if !m.IsDescendant {
		return nil
	}
	issuers, err := kvread.List[*Issuer](ctx, m.Restored, kv.K(issuerPrefix))
	for _, issuer := range issuers {
		err = errors.Join(err, m.keepRemovalsAt(ctx, issuer))
	}
	return err
}

// keepRemovalsAt removes an issuer's links that the other state lacks, and then the issuer, unless a readmitted identity needs it.
func (m merge) keepRemovalsAt(ctx context.Context, issuer *Issuer) error {
	links, err := kvread.View(ctx, m.Restored, func(tx *kv.Tx) ([]*Link, error) { return LinksTx(tx, issuer.ID) })
	if err != nil {
		return err
	}
	var later Issuer
	exists, err := kvjson.Find(m.Other, issuerKey(issuer.ID), &later)
	if err != nil {
		return err
	}
	isRemoved := !exists || later.Removing
	isNeeded := m.Readmitted[issuer.Identity] || slices.ContainsFunc(links, func(link *Link) bool { return m.Readmitted[link.Identity] })
	err = kvwrite.Each(ctx, m.Restored, links, 32, func(tx *kv.Tx, link *Link) error { return m.keepUnlinked(tx, issuer, link, isRemoved) })
	if err != nil || !isRemoved || isNeeded {
		return err
	}
	m.Report("issuer "+issuer.ID.String(), "was removed")
	return m.Restored.Update(ctx, func(tx *kv.Tx) error { return deleteWithLinks(tx, issuer.ID) })
}

func (m merge) keepUnlinked(tx *kv.Tx, issuer *Issuer, link *Link, isIssuerRemoved bool) error {
	var later Link
	if _, err := kvjson.Find(m.Other, linkKey(issuer.ID, link.Account), &later); err != nil {
		return err
	}
	isLinked := later.Identity == link.Identity && !isIssuerRemoved
	if isLinked || m.Readmitted[link.Identity] {
		return nil
	}
	m.Report("issuer "+issuer.ID.String(), fmt.Sprintf("lost the link from %s to %s", link.Account, link.Identity))
	return m.store.removeLink(tx, issuer, link)
}

func (m merge) isDisabled(p identity.Principal) bool {
	known, _ := registry.GetTx(m.Other, p) // zero if it is missing
	return known.State == registry.Disabled && !m.Readmitted[p]
}

// keepDisabledPeople copies the records that tie an account to a disabled operator.
func (m merge) keepDisabledPeople(ctx context.Context) error {
	var items []kv.Item
	for _, prefix := range []string{personPrefix, unlinkedPrefix} {
		for item, err := range m.Other.Scan(kv.K(prefix)) {
			if err != nil {
				return err
			}
			if known, _ := kvjson.Decode[person](item.Value); m.isDisabled(known.Identity) { // a damaged record names nobody
				items = append(items, kv.Item{Key: item.Key, Value: slices.Clone(item.Value)})
			}
		}
	}
	return kvwrite.Each(ctx, m.Restored, items, 1, func(tx *kv.Tx, item kv.Item) error {
		if exists, err := kvjson.Find(tx, item.Key, new(person)); err != nil || exists {
			return err
		}
		if parts := item.Key.Parts(); parts[0] == personPrefix {
			tx.Add(kv.K(peopleCountPrefix, parts[1]), 1, kv.NoUpperLimit)
		}
		tx.Put(item.Key, item.Value)
		return nil
	})
}

// keepDisabledLinks remembers the accounts of disabled operators, whose links the restored state may lack.
func (m merge) keepDisabledLinks(ctx context.Context) error {
	issuers, err := kvjson.List[*Issuer](m.Other, kv.K(issuerPrefix))
	for _, issuer := range issuers {
		links, listErr := LinksTx(m.Other, issuer.ID)
		links = slices.DeleteFunc(links, func(link *Link) bool { return !m.isDisabled(link.Identity) })
		remember := func(tx *kv.Tx, link *Link) error { return issuer.rememberLinks(tx, []*Link{link}) }
		err = errors.Join(err, listErr, kvwrite.Each(ctx, m.Restored, links, 128, remember))
	}
	return err
}
