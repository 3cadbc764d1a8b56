package credential

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// Summary is the part of a credential that each node keeps in memory, so that lists, reviews and jobs need not read all credentials.
type Summary struct {
	Handle Handle
	Pin    Pin
	Labels
	// Expires is the expiry date of the active version, or zero.
	Expires time.Time
	// ActiveVersion is 0 if no version is active.
	ActiveVersion uint32
	// MayHaveVaultPath is false if the active version has no path in Vault.
	MayHaveVaultPath bool

	graceEnds time.Time // the earliest end of a retired version, or zero
}

// Summary returns what a [Catalog] has of the credential.
func (c Credential) Summary() *Summary {
	active := c.Active()
	s := &Summary{Handle: c.Handle, Pin: c.Pin(), Labels: c.Labels, Expires: active.Expires, ActiveVersion: active.Number}
	s.MayHaveVaultPath = active.Number == 0 || slices.Contains(active.Fields, vaultorigin.Field)
	for _, v := range c.Versions {
		if !v.Ends.IsZero() && (s.graceEnds.IsZero() || v.Ends.Before(s.graceEnds)) {
			s.graceEnds = v.Ends
		}
	}
	return s
}

// Catalog has summaries, sorted by namespace and name. Callers must modify neither it nor them.
type Catalog []*Summary

// Catalog returns all credentials, with every change that this node has applied. Only the first call reads them all.
func (s *Store) Catalog(ctx context.Context) (Catalog, error) {
	all, _, err := s.catalog.read(ctx)
	return all, err
}

// In returns the credentials of one namespace.
func (c Catalog) In(namespace identity.Name) Catalog {
	first, _ := c.search(Handle{Namespace: namespace})
	rest := c[first:]
	return rest[:sort.Search(len(rest), func(i int) bool { return rest[i].Handle.Namespace != namespace })]
}

// Find returns a credential, or nil.
func (c Catalog) Find(h Handle) *Summary {
	if at, exists := c.search(h); exists {
		return c[at]
	}
	return nil
}

// Finder returns a function like [Catalog.Find] that needs no search for the successor of the credential that it found last.
func (c Catalog) Finder() func(Handle) *Summary {
	next := 0
	return func(h Handle) *Summary {
		at, exists := next, next < len(c) && c[next].Handle == h
		if !exists {
			at, exists = c.search(h)
		}
		if !exists {
			return nil
		}
		next = at + 1
		return c[at]
	}
}

// Namespaces returns the namespaces that have credentials, sorted.
func (c Catalog) Namespaces() (namespaces []identity.Name) {
	for len(c) > 0 {
		namespace := c[0].Handle.Namespace
		namespaces, c = append(namespaces, namespace), c[len(c.In(namespace)):]
	}
	return namespaces
}

func (c Catalog) search(h Handle) (at int, exists bool) {
	return slices.BinarySearchFunc(c, h, func(s *Summary, h Handle) int { return s.Handle.compare(h) })
}

func (h Handle) compare(other Handle) int {
	if h.Namespace != other.Namespace {
		return cmp.Compare(h.Namespace.String(), other.Namespace.String())
	}
	return cmp.Compare(h.Name.String(), other.Name.String())
}

// with returns a copy with some changes. nil stands for a deletion.
func (c Catalog) with(changes map[Handle]*Summary) Catalog {
	changed := make([]Handle, 0, len(changes))
	for h := range changes {
		changed = append(changed, h)
	}
	slices.SortFunc(changed, Handle.compare)
	next := make(Catalog, 0, len(c)+len(changes))
	for _, h := range changed {
		at, exists := c.search(h)
		next, c = append(next, c[:at]...), c[at:]
		if exists {
			c = c[1:]
		}
		if changes[h] != nil {
			next = append(next, changes[h])
		}
	}
	return append(next, c...)
}

// catalogIndex keeps a [Catalog] up to date.
type catalogIndex struct {
	mu       sync.Mutex // guards all fields
	records  *kv.Follower
	byRecord map[kv.Target]*Summary
	all      Catalog
	dated    Catalog // those with an expiry date
}

func (x *catalogIndex) read(ctx context.Context) (all, dated Catalog, _ error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	changes := map[Handle]*Summary{}
	reset := func() { x.byRecord, x.all, x.dated = map[kv.Target]*Summary{}, nil, nil }
	err := x.records.CatchUp(ctx, reset, func(_ *kv.Tx, change kv.Change) error {
		if old := x.byRecord[change.Target]; old != nil {
			changes[old.Handle] = nil
			delete(x.byRecord, change.Target)
		}
		if change.Item == nil {
			return nil
		}
		entry, err := keystore.EntryOf(*change.Item)
		if err != nil {
			return err
		}
		c, err := FromEntry(entry)
		summary := c.Summary()
		changes[c.Handle], x.byRecord[change.Target] = summary, summary
		return err
	})
	if err != nil { // the next call reads all records again
		return nil, nil, err
	}
	if len(changes) > 0 {
		x.all = x.all.with(changes)
		x.dated = slices.DeleteFunc(x.dated.with(changes), func(s *Summary) bool { return s.Expires.IsZero() })
	}
	return x.all, x.dated, nil
}
