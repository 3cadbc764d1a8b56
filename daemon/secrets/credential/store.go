package credential

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/core/kvread"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/profile"
	"warder/daemon/exchange/secretfield"
	"warder/internal/version"
	"warder/keystore"
	"warder/keystore/kv"
)

// Store stores the credentials of all namespaces. It is safe for concurrent use.
type Store struct {
	db       *kv.DB
	profiles *profile.Store
	index    index
	kept     keptIndex
	managers []Manager

	mu    sync.RWMutex
	cache map[Handle]signer // guarded by mu
}

// New returns a store for the credentials in db. Call [Store.Run] to keep its cache up to date.
func New(db *kv.DB, builtin *catalog.Registry, managers ...Manager) *Store {
	return &Store{
		db: db, managers: managers, profiles: profile.New(db, builtin), cache: map[Handle]signer{},
		index: index{records: db.Follow(keystore.Prefix(Kind)), seed: maphash.MakeSeed()},
		kept:  keptIndex{records: db.Follow(keystore.Prefix(keptKind))},
	}
}

// Profiles returns the profiles that credentials can use.
func (s *Store) Profiles() *profile.Store { return s.profiles }

// Create stores a new credential, whose first version is active. It is pinned to the result of [profile.Store.Choose]. Its errors include [ErrExists], [ErrInvalid],
// [broker.ErrUnknownProfile] and [secretfield.ErrInvalid].
func (s *Store) Create(ctx context.Context, h Handle, profileName string, values Values, now time.Time) (Credential, error) {
	return s.CreateIn(ctx, h, profileName, "", Change{Values: values}, now)
}

// CreateIn is [Store.Create] for a key of one of the broker's environments. Its errors also include those of [Store.SetEnvironment].
func (s *Store) CreateIn(ctx context.Context, h Handle, profileName, environment string, first Change, now time.Time) (Credential, error) {
	values := first.Values
	p, err := s.profiles.Choose(ctx, profileName)
	if err == nil {
		err = values.Extract(p)
	}
	if err != nil {
		return Credential{}, h.wrapError(err)
	}
	return s.change(ctx, h, func(tx *kv.Tx) (keystore.Entry, error) {
		info, err := s.encodeInfo(tx, entryInfo{Profile: p.Name, ProfileVersion: p.Version, Environment: environment})
		if err != nil {
			return keystore.Entry{}, err
		}
		material, err := encodeVersion(tx, p, values)
		if err != nil {
			return keystore.Entry{}, err
		}
		defer material.Wipe()
		entry := keystore.Entry{Info: info}
		described, err := describeVersion(tx, &entry, first, values, versionInfo{})
		if err != nil {
			return keystore.Entry{}, err
		}
		return keystore.Create(tx, h.ref(), entry.Info, material, described, now)
	})
}

// Rotate adds a new version and makes it active. The previous version is kept for the grace period, and then destroyed (see
// [Store.Sweep]). Later rotations do not change when that period ends. If grace is 0, Rotate destroys the previous version in the same
// transaction.
func (s *Store) Rotate(ctx context.Context, h Handle, values Values, grace time.Duration, now time.Time) (Credential, error) {
	return s.AddVersion(ctx, h, Change{Values: values, Grace: grace}, now)
}

// keptFields returns the fields that a change keeps. None of those that it removes may be among its values.
func keptFields(tx *kv.Tx, h Handle, change Change, now time.Time) (Values, error) {
	if !change.Keep {
		return Values{}, nil
	}
	material, _, err := usableMaterial(tx, h, change.From, now)
	if err != nil {
		return nil, err
	}
	kept, err := decode(material)
	if err != nil {
		return nil, err
	}
	for _, name := range change.Remove {
		if _, isSet := change.Values[name]; isSet {
			err = fmt.Errorf("%w: the field %q is both set and removed", ErrInvalid, name)
		} else if _, exists := kept[name]; !exists {
			err = fmt.Errorf("%w: the active version has no field %q to remove", ErrInvalid, name)
		}
		if err != nil {
			material.Wipe()
			return nil, err
		}
		kept[name].Wipe()
		delete(kept, name)
	}
	return kept, nil
}

// addVersion adds a version with the user's values, and with those that readKept returns under other names.
func (s *Store) addVersion(ctx context.Context, h Handle, change Change, now time.Time, readKept func(*kv.Tx) (Values, error)) (Credential, error) {
	values := change.Values
	if change.Grace < 0 || change.Grace > MaxGrace {
		return Credential{}, fmt.Errorf("%w: the grace period must be between 0 and %s", ErrInvalid, MaxGrace)
	}
	isExtracted := false // the transaction may run again
	return s.change(ctx, h, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, err := getUnchanged(tx, h, change.IfRevision)
		if err != nil {
			return keystore.Entry{}, err
		}
		d, err := s.destinationOf(tx, entry)
		if err == nil && !isExtracted {
			err = values.Extract(d.Profile)
			isExtracted = err == nil
		}
		if err != nil {
			return keystore.Entry{}, err
		}
		kept, err := readKept(tx)
		if err != nil {
			return keystore.Entry{}, err
		}
		defer kept.Wipe()
		grace, err := keepImport(tx, h, entry, change, kept, now)
		if err != nil {
			return keystore.Entry{}, err
		}
		if err := checkSameDestination(d.Profile, kept, values); err != nil {
			return keystore.Entry{}, err
		}
		all := maps.Clone(kept)
		maps.Copy(all, values)
		if err := checkSameVaultPath(tx, h, change, kept, all); err != nil {
			return keystore.Entry{}, err
		}
		if err := s.checkSourceFields(tx, h, values, all); err != nil {
			return keystore.Entry{}, err
		}
		if change.KeepsDestination {
			if err := checkActiveDestination(tx, h, d.Profile, all, now); err != nil {
				return keystore.Entry{}, err
			}
		}
		material, err := encodeVersion(tx, d.Profile, all)
		if err != nil {
			return keystore.Entry{}, err
		}
		defer material.Wipe()
		inherited := inheritedExpiry(entry, change, kept)
		inherited.Original = copiedOriginal(entry, change)
		inherited.Guesses, err = guessesAfter(tx, entry, change, all, now)
		if err != nil {
			return keystore.Entry{}, err
		}
		if grace == 0 {
			entry, err = destroyCopiesOfActive(tx, h, now)
			if err != nil {
				return keystore.Entry{}, err
			}
		}
		described, err := describeVersion(tx, &entry, change, all, inherited)
		if err != nil {
			return keystore.Entry{}, err
		}
		return keystore.AddVersion(tx, entry, material, described, now, now.Add(grace))
	})
}

// encodeVersion checks the fields of a version against the profile, and returns them encoded.
func encodeVersion(tx *kv.Tx, p *broker.Profile, values Values) (material keystore.Secret, err error) {
	fields, err := values.Parse(p)
	if err != nil {
		return keystore.Secret{}, err
	}
	fields.Wipe()
	if material, err = encode(values); err != nil || values.isSmall() {
		return material, err
	}
	if err := requireFeature(tx, version.LargeCredentials, "an empty value, more than 16 fields, 16 KiB in a field or 64 KiB in all"); err != nil {
		material.Wipe()
		return keystore.Secret{}, err
	}
	return material, nil
}

// Extract replaces each of a user's values by the result of [broker.Profile.ExtractField]. After an error, the values are unchanged.
// Create and Rotate call it.
func (v Values) Extract(p *broker.Profile) error {
	if p.AnyFields {
		return nil
	}
	extracted := Values{}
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
func (v Values) Parse(p *broker.Profile) (*secretfield.Fields, error) {
	revealed := make(map[string][]byte, len(v))
	for name, value := range v {
		revealed[name] = value.Reveal()
	}
	return p.DecodeFields(revealed)
}

// change runs a transaction that changes a credential, and returns the changed credential.
func (s *Store) change(ctx context.Context, h Handle, change func(*kv.Tx) (keystore.Entry, error)) (Credential, error) {
	entry, err := keystore.UpdateEntry(ctx, s.db, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, err := change(tx)
		if err != nil {
			return entry, err
		}
		return noteCallersChange(tx, entry)
	})
	s.removeFromCache(h)
	if err != nil {
		return Credential{}, h.wrapError(err)
	}
	changed, err := fromEntry(h, entry)
	return changed, kv.WrapPostCommitReadError(err)
}

// read loads the credential's keystore entry and passes it to the callback, in one read transaction.
func (s *Store) read(ctx context.Context, h Handle, use func(*kv.Tx, keystore.Entry) error) error {
	return h.wrapError(s.db.View(ctx, func(tx *kv.Tx) error {
		entry, err := keystore.Get(tx, h.ref())
		if err != nil {
			return err
		}
		return use(tx, entry)
	}))
}

// Get returns a credential without its secret fields.
func (s *Store) Get(ctx context.Context, h Handle) (c Credential, err error) {
	err = s.read(ctx, h, func(_ *kv.Tx, entry keystore.Entry) (err error) {
		c, err = fromEntry(h, entry)
		return err
	})
	return c, err
}

// Read is [Store.Get] within a transaction.
func Read(tx *kv.Tx, h Handle) (Credential, error) {
	entry, err := keystore.Get(tx, h.ref())
	if err != nil {
		return Credential{}, h.wrapError(err)
	}
	return fromEntry(h, entry)
}

// List returns a namespace's credentials without their secret fields, sorted by name.
func (s *Store) List(ctx context.Context, namespace identity.Name) ([]Credential, error) {
	return s.list(ctx, func(tx *kv.Tx) iter.Seq2[keystore.Entry, error] { return keystore.List(tx, Kind, namespace.String()) })
}

// ListAll returns the credentials of all namespaces, like [Store.List].
func (s *Store) ListAll(ctx context.Context) ([]Credential, error) {
	return s.list(ctx, func(tx *kv.Tx) iter.Seq2[keystore.Entry, error] { return keystore.ListAll(tx, Kind) })
}

func (s *Store) list(ctx context.Context, entries func(*kv.Tx) iter.Seq2[keystore.Entry, error]) ([]Credential, error) {
	out, err := kvread.View(ctx, s.db, func(tx *kv.Tx) ([]Credential, error) { return kvread.Collect(entries(tx), fromListedEntry) })
	slices.SortFunc(out, func(a, b Credential) int { return strings.Compare(a.Handle.String(), b.Handle.String()) })
	return out, err
}

func fromListedEntry(entry keystore.Entry) (Credential, error) {
	namespace, err1 := identity.ParseName(entry.Ref.Namespace)
	name, err2 := identity.ParseName(entry.Ref.Name)
	if err := errors.Join(err1, err2); err != nil {
		return Credential{}, err
	}
	return fromEntry(Handle{namespace, name}, entry)
}

// Reveal returns the secret fields of a version, or of the active version if number is 0. The caller must have checked the action
// credential.reveal, and must wipe the values after use. After a version's grace period, Reveal returns keystore.ErrDestroyed even if
// Sweep has not destroyed the version yet.
func (s *Store) Reveal(ctx context.Context, h Handle, number uint32, now time.Time) (values Values, version keystore.Version, err error) {
	err = s.db.View(ctx, func(tx *kv.Tx) error {
		material, found, err := usableMaterial(tx, h, number, now)
		if err != nil {
			return err
		}
		if isUnconfirmed(found) {
			material.Wipe()
			return errUnconfirmed
		}
		version = found
		values, err = decode(material)
		return err
	})
	return values, version, h.wrapError(err)
}
