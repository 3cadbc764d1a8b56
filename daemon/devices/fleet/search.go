package fleet

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"golang.org/x/text/unicode/norm"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/cache"
	"warder/internal/slicesx"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// index has in memory what filters need of each entry. The store cannot search, because its keys are blinded and its values encrypted.
type index struct {
	mu      sync.RWMutex
	entries map[kv.Target]*summary
}

// namespaces returns those that have an entry.
func (i *index) namespaces() map[identity.Name]bool {
	found := map[identity.Name]bool{}
	i.mu.RLock()
	defer i.mu.RUnlock()
	for _, one := range i.entries {
		if !one.namespace.IsZero() {
			found[one.namespace] = true
		}
	}
	return found
}

// summary is the part of an [Entry] that filters look at.
type summary struct {
	namespace, name    identity.Name
	id                 string   // in NFC
	labels             []string // in NFC
	text               string   // the name, ID, model and labels in lower case and in NFC, each on a line
	admittedBy         string
	keptBy             []string
	suspended, revoked bool
}

func summarize(item *kv.Item) *summary {
	// Decoding only these fields skips the certificates. A damaged entry stays in the list, and reading it then fails.
	e, _ := kvjson.Decode[struct {
		ID, Model          string
		Labels             []string
		Suspended, Revoked bool
		AdmittedBy         string   `json:"admitted_by"`
		KeptBy             []string `json:"kept_by"`
	}](item.Value)
	s := &summary{
		id: compose(e.ID), labels: slicesx.Map(e.Labels, compose), suspended: e.Suspended, revoked: e.Revoked,
		admittedBy: e.AdmittedBy, keptBy: e.KeptBy,
	}
	parts := item.Key.Parts()
	s.namespace, _ = identity.ParseName(parts[1])
	s.name, _ = identity.ParseName(parts[len(parts)-1])
	s.text = strings.ToLower(strings.Join(append([]string{s.name.String(), s.id, compose(e.Model)}, s.labels...), "\n"))
	return s
}

// compose returns a text in Unicode's form NFC. macOS and some scanners write "ö" as "o" and a combining mark, and both look the same.
func compose(text string) string { return norm.NFC.String(text) }

func newIndex(db *kv.DB) *cache.View[index] {
	records, loaded := db.Follow(kv.K(entryPrefix)), &index{}
	return cache.NewView(records.Watcher, func(ctx context.Context) (*index, error) {
		err := records.CatchUp(ctx, func() { loaded = &index{entries: map[kv.Target]*summary{}} }, func(_ *kv.Tx, change kv.Change) error {
			loaded.mu.Lock()
			defer loaded.mu.Unlock()
			if change.Item == nil {
				delete(loaded.entries, change.Target)
			} else {
				loaded.entries[change.Target] = summarize(change.Item)
			}
			return nil
		})
		if err != nil {
			loaded = nil // a sealed node keeps no copy; the next call begins anew
		}
		return loaded, err
	}, errors.New("the inventory has not been loaded yet"))
}

// Run keeps the inventory's copy in memory up to date, until ctx ends.
func (s *Store) Run(ctx context.Context) error { return s.index.Run(ctx) }

// Filter selects devices. Empty fields select all.
type Filter struct {
	Labels []string
	State  State
	ID     string
	Search string // each of its words must be somewhere in the name, ID, model or labels, in any case
	// AdmittedBy is the fingerprint of a maker's CA, [ByToken] or [ByUnknown].
	AdmittedBy string
}

// Names returns the names of a namespace's devices, in no particular order. It sees every change that this node has applied.
func (s *Store) Names(ctx context.Context, namespace identity.Name, filter Filter) (names []string, err error) {
	if err := s.index.Reload(ctx); err != nil {
		return nil, err
	}
	filter.ID, filter.Labels = compose(filter.ID), slicesx.Map(filter.Labels, compose)
	words, now := strings.Fields(strings.ToLower(compose(filter.Search))), s.cfg.Clock()
	matches := func(one *summary) bool {
		if slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(one.text, word) }) ||
			slices.ContainsFunc(filter.Labels, func(label string) bool { return !slices.Contains(one.labels, label) }) ||
			filter.ID != "" && !strings.EqualFold(filter.ID, one.id) {
			return false
		}
		if filter.State == "" && filter.AdmittedBy == "" {
			return true
		}
		r := record{Suspended: one.suspended, Revoked: one.revoked, AdmittedBy: one.admittedBy}
		r.known, r.registered = s.cfg.Identities.Lookup(Principal(namespace, one.name))
		if filter.AdmittedBy != "" && filter.AdmittedBy != r.admittedBy() && !slices.Contains(one.keptBy, filter.AdmittedBy) {
			return false
		}
		return filter.State == "" || filter.State == r.state(now)
	}
	unlisted := map[identity.Name]bool{} // a device that an earlier release enrolled has no entry
	for known := range s.cfg.Identities.All() {
		if p := known.Principal; p == Principal(namespace, p.Name) && matches(&summary{name: p.Name, text: p.Name.String()}) {
			unlisted[p.Name] = true
		}
	}
	current := s.index.Current()
	current.mu.RLock()
	defer current.mu.RUnlock()
	for _, one := range current.entries {
		if one.namespace != namespace {
			continue
		}
		if delete(unlisted, one.name); matches(one) {
			names = append(names, one.name.String())
		}
	}
	for name := range unlisted {
		names = append(names, name.String())
	}
	if err := s.index.Problem(); err != nil {
		return names, err
	}
	return names, s.cfg.Identities.Problem()
}

// Suspended returns the suspended devices of a namespace. It sees every change that this node has applied.
func (s *Store) Suspended(ctx context.Context, namespace identity.Name) ([]identity.Principal, error) {
	if s.cfg.Identities.HasUnseenChanges() || s.cfg.Identities.Problem() != nil {
		if err := s.cfg.Identities.Reload(ctx); err != nil {
			return nil, err
		}
	}
	names, err := s.Names(ctx, namespace, Filter{State: Suspended})
	return slicesx.Map(names, func(name string) identity.Principal { return Principal(namespace, identity.MustName(name)) }), err
}
