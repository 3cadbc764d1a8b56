// Package exchangekey reads credentials as the keys of exchanges: it checks their fields against a profile, and signs requests with them.
//
// [Store.Sign] signs with the active version. It keeps the decoded fields in memory, but reads the credential's revision for each
// signature, so that a rotation takes effect immediately. [Store.Run] removes the fields of changed credentials from memory.
package exchangekey

import (
	"context"
	"hash/maphash"
	"maps"
	"slices"
	"sync"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/profile"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
)

// Store adds the profiles of exchanges to a store of credentials. It is safe for concurrent use.
type Store struct {
	*credential.Store
	db       *kv.DB
	profiles *profile.Store
	index    index

	mu    sync.RWMutex
	cache map[credential.Handle]signer // guarded by mu
}

// New returns a store for the credentials in db. Call [Store.Run] to keep its cache up to date.
func New(db *kv.DB, builtin *catalog.Registry, managers ...credential.Manager) *Store {
	s := &Store{
		db: db, profiles: profile.New(db, builtin), cache: map[credential.Handle]signer{},
		index: index{records: db.Follow(keystore.Prefix(credential.Kind)), seed: maphash.MakeSeed()},
	}
	s.Store = credential.New(db, s, managers...)
	return s
}

// Choose implements [credential.Profiles].
func (s *Store) Choose(ctx context.Context, text string) (credential.Pin, credential.Format, error) {
	p, err := s.profiles.Choose(ctx, text)
	if err != nil {
		return credential.Pin{}, nil, err
	}
	return credential.Pin(profile.PinOf(p)), Format{p}, nil
}

// FormatOf implements [credential.Profiles].
func (s *Store) FormatOf(tx *kv.Tx, pin credential.Pin, environment string) (credential.Format, error) {
	d, err := s.lookUp(tx, pin, environment)
	return Format{d.Profile}, err
}

// Format is a profile as a [credential.Format].
type Format struct{ *broker.Profile }

// Check implements [credential.Format].
func (p Format) Check(v credential.Values) error {
	fields, err := Parse(p.Profile, v)
	if err == nil {
		fields.Wipe()
	}
	return err
}

// Profiles returns the profiles that credentials can use.
func (s *Store) Profiles() *profile.Store { return s.profiles }

// Extract replaces each of a user's values by the result of [broker.Profile.ExtractField]. After an error, the values are unchanged.
func (p Format) Extract(v credential.Values) error {
	if p.AnyFields {
		return nil
	}
	extracted := credential.Values{}
	for _, name := range slices.Sorted(maps.Keys(v)) {
		value, err := p.ExtractField(name, v[name].Reveal())
		if err != nil {
			extracted.Wipe()
			return err
		}
		extracted[name] = keystore.NewSecret(value)
	}
	v.Wipe()
	maps.Copy(v, extracted)
	return nil
}

// Parse decodes the values as the broker's profile says.
func Parse(p *broker.Profile, v credential.Values) (*secretfield.Fields, error) {
	revealed := make(map[string][]byte, len(v))
	for name, value := range v {
		revealed[name] = value.Reveal()
	}
	return p.DecodeFields(revealed)
}

// CountPins returns how many credentials of all namespaces have each pin.
func CountPins(tx *kv.Tx) (map[profile.Pin]int, error) {
	counts := map[profile.Pin]int{}
	for entry, err := range keystore.ListAll(tx, credential.Kind) {
		if err != nil {
			return nil, err
		}
		pin, _, err := credential.PinOf(entry)
		if err != nil {
			return nil, err
		}
		counts[profile.Pin(pin)]++
	}
	return counts, nil
}
