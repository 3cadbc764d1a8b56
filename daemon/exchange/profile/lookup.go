package profile

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/syntax"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Pin names one version of a profile.
type Pin struct {
	Name    string
	Version uint32 // 0 for the built-in profile
}

// PinOf returns the pin that selects a profile.
func PinOf(p *broker.Profile) Pin { return Pin{p.Name, p.Version} }

// String returns "name@version", or the name of a built-in profile.
func (p Pin) String() string {
	if p.Version == 0 {
		return p.Name
	}
	return fmt.Sprintf("%s@%d", p.Name, p.Version)
}

// Store has the built-in profiles and the stored ones. It is safe for concurrent use.
type Store struct {
	db      *kv.DB
	builtin *catalog.Registry

	mu sync.Mutex // guards compiled
	// compiled has at most [MaxVersions] entries. A version stays while it is stored, because open connections and rate limits refer to it.
	compiled map[cacheKey]*broker.Profile
}

// cacheKey has the digest, because a restore can take a version back.
type cacheKey struct {
	Pin
	digest string
}

// New returns a store for the profiles in db.
func New(db *kv.DB, builtin *catalog.Registry) *Store {
	return &Store{db: db, builtin: builtin, compiled: map[cacheKey]*broker.Profile{}}
}

// Get returns the profile that a pin names, or [broker.ErrUnknownProfile].
func (s *Store) Get(tx *kv.Tx, pin Pin) (*broker.Profile, error) {
	if pin.Version == 0 {
		return s.builtin.Get(pin.Name)
	}
	history, err := readHistory(tx, pin.Name)
	if err != nil {
		return nil, err
	}
	v, err := history.find(pin.Version)
	if err != nil {
		return nil, err
	}
	return s.compile(tx, cacheKey{pin, v.Digest})
}

func (s *Store) compile(tx *kv.Tx, key cacheKey) (*broker.Profile, error) {
	s.mu.Lock()
	p := s.compiled[key]
	s.mu.Unlock()
	if p != nil {
		return p, nil
	}
	file, err := kvjson.Get[fileRecord](tx, fileKey(key.Pin))
	if err != nil {
		return nil, err
	}
	if p, err = s.builtin.LoadStored([]byte(file.Text), key.Version); err != nil {
		return nil, fmt.Errorf("%w: this release cannot compile %s: %s", ErrInvalid, key.Pin, err.Error())
	}
	all, err := readHistories(tx)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if first := s.compiled[key]; first != nil {
		return first, nil
	}
	if len(s.compiled) >= MaxVersions {
		stored := cacheKeys(all)
		maps.DeleteFunc(s.compiled, func(key cacheKey, _ *broker.Profile) bool { return !slices.Contains(stored, key) })
	}
	s.compiled[key] = p
	return p, nil
}

// cacheKeys returns the keys of all versions. The newest version of a name comes first.
func cacheKeys(all []History) (keys []cacheKey) {
	for _, history := range all {
		for _, v := range slices.Backward(history.Versions) {
			keys = append(keys, cacheKey{Pin{history.Name, v.Number}, v.Digest})
		}
	}
	return keys
}

// Find is [Store.Get] outside a transaction.
func (s *Store) Find(ctx context.Context, pin Pin) (*broker.Profile, error) {
	if pin.Version == 0 {
		return s.builtin.Get(pin.Name)
	}
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (*broker.Profile, error) { return s.Get(tx, pin) })
}

// Choose returns the profile that a user means: NAME@3, NAME@latest, NAME@builtin or NAME. The name of a built-in profile means that
// profile without additions. Any other name means the newest stored version.
func (s *Store) Choose(ctx context.Context, text string) (*broker.Profile, error) {
	pin, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (Pin, error) { return s.parsePin(tx, text) })
	if err != nil {
		return nil, err
	}
	return s.Find(ctx, pin)
}

func (s *Store) parsePin(tx *kv.Tx, text string) (Pin, error) {
	name, version, hasVersion := strings.Cut(text, "@")
	_, unknown := s.builtin.Get(name)
	if !syntax.IsProfileName(name) || version == "builtin" {
		return Pin{Name: name}, unknown
	}
	history, err := readHistory(tx, name)
	if err != nil {
		return Pin{}, err
	}
	switch isOwn := slices.ContainsFunc(history.Versions, func(v Version) bool { return !v.IsAddition }); {
	case !hasVersion && isOwn && unknown == nil: // a later release has added the name; either choice could send a secret to the wrong host
		return Pin{}, fmt.Errorf("%w: %s is now a built-in profile and a stored one; write %[2]s@builtin or %[2]s@%d", broker.ErrUnknownProfile, name, history.newest())
	case !hasVersion && !isOwn && unknown != nil:
		return Pin{}, fmt.Errorf("%w; warder exchange versions lists the stored ones", unknown)
	case !hasVersion && !isOwn:
		return Pin{Name: name}, nil
	case !hasVersion, version == "latest":
		_, err := history.find(history.newest())
		return Pin{name, history.newest()}, err
	}
	number, err := strconv.ParseUint(version, 10, 32)
	if err != nil || number == 0 {
		return Pin{}, fmt.Errorf("%w %q: after @, write the number of a version, latest or builtin", broker.ErrUnknownProfile, text)
	}
	return Pin{name, uint32(number)}, nil
}

// Registry returns the built-in profiles together with the versions that are stored at the time of each use. It is for questions that no
// credential belongs to, such as the list of all hosts. It leaves out what the node cannot read, for example while it is sealed.
func (s *Store) Registry() *catalog.Registry {
	return s.builtin.With(func() []*broker.Profile {
		stored, _ := kvread.View(context.Background(), s.db, func(tx *kv.Tx) (stored []*broker.Profile, err error) {
			all, err := readHistories(tx)
			for _, key := range cacheKeys(all) {
				if p, err := s.compile(tx, key); err == nil {
					stored = append(stored, p)
				}
			}
			return stored, err
		})
		return stored
	})
}
