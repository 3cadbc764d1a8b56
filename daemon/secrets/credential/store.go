package credential

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/storage/kvread"
	"warder/internal/slicesx"
	"warder/keystore"
	"warder/keystore/kv"
)

// Store stores the credentials of all namespaces. It is safe for concurrent use.
type Store struct {
	db       *kv.DB
	profiles Profiles
	catalog  catalogIndex
	kept     keptIndex
	managers []Manager
	// deleting has room for one deletion: see [Store.Delete].
	deleting chan struct{}
}

// New returns a store for the credentials in db.
func New(db *kv.DB, profiles Profiles, managers ...Manager) *Store {
	return &Store{
		db: db, managers: managers, profiles: profiles, catalog: catalogIndex{records: db.Follow(keystore.Prefix(Kind))},
		kept:     keptIndex{records: db.Follow(keystore.Prefix(keptKind)), changed: map[string]bool{}},
		deleting: make(chan struct{}, 1),
	}
}

// Create stores a new credential, whose first version is active. It is pinned to the result of [Profiles.Choose].
// Its errors include [ErrExists], [ErrInvalid], and those of the profile.
func (s *Store) Create(ctx context.Context, h Handle, profileName string, values Values, now time.Time) (Credential, error) {
	return s.CreateIn(ctx, h, profileName, "", Change{Values: values}, now)
}

// CreateIn is [Store.Create] for a key of one of the broker's environments. Its errors also include those of [Store.SetEnvironment].
func (s *Store) CreateIn(ctx context.Context, h Handle, profileName, environment string, first Change, now time.Time) (Credential, error) {
	values := first.Values
	pin, format, err := s.profiles.Choose(ctx, profileName)
	if pin == (Pin{Name: Static}) {
		format = anyFields{}
	}
	if err == nil {
		err = format.Extract(values)
	}
	if err != nil {
		return Credential{}, h.wrapError(err)
	}
	return s.change(ctx, h, func(tx *kv.Tx) (keystore.Entry, error) {
		return s.create(tx, h, entryInfo{Profile: pin.Name, ProfileVersion: pin.Version, Environment: environment}, format, first, now)
	})
}

// CreateSecretTx stores a new plain secret as part of a transaction.
func (s *Store) CreateSecretTx(tx *kv.Tx, h Handle, values Values, now time.Time) error {
	entry, err := s.create(tx, h, entryInfo{Profile: Static}, anyFields{}, Change{Values: values}, now)
	if err == nil {
		_, err = noteCallersChange(tx, entry)
	}
	return err
}

func (s *Store) create(tx *kv.Tx, h Handle, kind entryInfo, format Format, first Change, now time.Time) (keystore.Entry, error) {
	if kind.Profile != Static {
		if err := product.Require(tx, product.Trading); err != nil {
			return keystore.Entry{}, err
		}
	}
	info, err := s.encodeInfo(tx, kind)
	if err != nil {
		return keystore.Entry{}, err
	}
	material, err := encodeVersion(format, first.Values)
	if err != nil {
		return keystore.Entry{}, err
	}
	defer material.Wipe()
	if _, err := keystore.Get(tx, h.ref()); err == nil {
		return keystore.Entry{}, keystore.ErrExists
	} else if !errors.Is(err, keystore.ErrNotFound) {
		return keystore.Entry{}, err
	}
	if kind.Profile == Static { // no grant covers an exchange's key
		if err := endPredecessorsGrants(tx, h, first); err != nil {
			return keystore.Entry{}, err
		}
	}
	number, err := firstNumber(tx, h, now)
	if err != nil {
		return keystore.Entry{}, err
	}
	forgetVaultRecord(tx, h, first.Values.Origin().FullPath())
	entry := keystore.Entry{Ref: h.ref(), Info: info}
	described, err := describeVersion(tx, &entry, first, first.Values, versionInfo{IsFirst: number > 1})
	if err != nil {
		return keystore.Entry{}, err
	}
	entry, err = keystore.AddVersionFrom(tx, entry, number, material, described, now)
	if err != nil {
		return keystore.Entry{}, err
	}
	return entry, noteCopy(tx, h, entry, first)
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
	material, _, err := Find(tx, h).usableMaterial(tx, change.From, now)
	if errors.Is(err, keystore.ErrNoActiveVersion) && len(change.Remove) == 0 { // a leaked key is destroyed before its successor is stored
		return Values{}, nil
	}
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
func (s *Store) addVersion(
	ctx context.Context, h Handle, change Change, now time.Time, readKept func(*kv.Tx, Change) (Values, error),
) (Credential, error) {
	if change.Grace < 0 || change.Grace > MaxGrace {
		return Credential{}, fmt.Errorf("%w: the grace period must be between 0 and %s", ErrInvalid, MaxGrace)
	}
	isExtracted := false // the transaction may run again
	ending := cmp.Or(change.Ending, &Ending{})
	changed, err := s.changeWithRoom(ctx, h, now, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, err := getUnchanged(tx, h, change.IfRevision)
		if err != nil {
			return keystore.Entry{}, err
		}
		change, err := change.WithVaultPatch(tx, h)
		if err != nil {
			return keystore.Entry{}, err
		}
		values := change.Values
		if change.VaultPatch != nil {
			defer values.Wipe()
		}
		format, err := s.formatOfEntry(tx, entry)
		if err == nil && !isExtracted {
			err = format.Extract(values)
			isExtracted = err == nil
		}
		if err != nil {
			return keystore.Entry{}, err
		}
		kept, err := readKept(tx, change)
		if err != nil {
			return keystore.Entry{}, err
		}
		defer kept.Wipe()
		grace, err := keepImport(tx, h, entry, change, kept, now)
		if err != nil {
			return keystore.Entry{}, err
		}
		if err := checkSameDestination(format, kept, values); err != nil {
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
		if err := s.retireActive(tx, h, now); err != nil {
			return keystore.Entry{}, err
		}
		if change.KeepsDestination {
			if err := checkActiveDestination(tx, h, format, all, now); err != nil {
				return keystore.Entry{}, err
			}
		}
		material, err := encodeVersion(format, all)
		if err != nil {
			return keystore.Entry{}, err
		}
		defer material.Wipe()
		inherited, err := inheritedInfo(entry, change, kept, all, now)
		if err != nil {
			return keystore.Entry{}, err
		}
		if grace == 0 {
			next := Version{Fields: slices.Sorted(maps.Keys(all)), since: inherited.Since, Original: inherited.Original}
			entry, err = s.endActive(ctx, tx, h, valuesIn(next, all), ending, now)
			if err != nil {
				return keystore.Entry{}, err
			}
		}
		described, err := describeVersion(tx, &entry, change, all, inherited)
		if err != nil {
			return keystore.Entry{}, err
		}
		entry, err = appendVersion(tx, h, entry, newVersion{material, described, now.Add(grace), change.isInUse}, now)
		if err != nil {
			return keystore.Entry{}, err
		}
		if change.Verify != nil {
			if err := change.Verify(tx); err != nil {
				return keystore.Entry{}, err
			}
		}
		return entry, noteCopy(tx, h, entry, change)
	})
	s.finishEnding(ctx, ending, now)
	return changed, err
}

// inheritedInfo returns what a new version takes from the one whose fields it keeps.
func inheritedInfo(entry keystore.Entry, change Change, kept, all Values, now time.Time) (info versionInfo, err error) {
	info = inheritedExpiry(entry, change, kept)
	if change.Keep {
		active, _ := entry.Active()
		stored, _ := entry.Version(cmp.Or(change.From, active.Number)) // its fields were read
		base, _ := fromVersion(stored)                                 // [Store.change] returns the error
		info.Since = sinceAfter(base, all, func(field string) bool {
			_, isGiven := change.Values[field]
			return !isGiven
		})
		if len(change.Values)+len(change.Remove) == 0 {
			info.Original = base.Original
		}
	}
	info.Guesses, err = guessesAfter(entry, change, all, now)
	return info, err
}

// encodeVersion checks the fields of a version against the profile, and returns them encoded.
func encodeVersion(format Format, values Values) (keystore.Secret, error) {
	if err := format.Check(values); err != nil {
		return keystore.Secret{}, err
	}
	return encode(values)
}

// change runs a transaction that changes a credential, and returns the changed credential.
func (s *Store) change(ctx context.Context, h Handle, change func(*kv.Tx) (keystore.Entry, error)) (Credential, error) {
	var entry keystore.Entry
	err := s.withBacklog(ctx, func() (err error) {
		entry, err = keystore.UpdateEntry(ctx, s.db, func(tx *kv.Tx) (keystore.Entry, error) {
			entry, err := change(tx)
			if err != nil {
				return entry, err
			}
			return noteCallersChange(tx, entry)
		})
		return err
	})
	s.profiles.Forget(h)
	if err != nil {
		return Credential{}, h.wrapError(err)
	}
	changed, err := fromEntry(h, entry)
	return changed, kv.WrapPostCommitReadError(err)
}

// ReadEntry loads the credential's keystore entry and passes it to the callback, in one read transaction.
func (s *Store) ReadEntry(ctx context.Context, h Handle, use func(*kv.Tx, keystore.Entry) error) error {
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
	err = s.ReadEntry(ctx, h, func(_ *kv.Tx, entry keystore.Entry) (err error) {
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

// ReadNewest is [Read] with only the newest version, which is the active one if there is any. It spares a write the decoding of the others.
func ReadNewest(tx *kv.Tx, h Handle) (Credential, error) {
	entry, err := keystore.Get(tx, h.ref())
	if err != nil {
		return Credential{}, h.wrapError(err)
	}
	entry.Versions = entry.Versions[max(len(entry.Versions)-1, 0):]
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
	out, err := kvread.View(ctx, s.db, func(tx *kv.Tx) ([]Credential, error) { return kvread.Collect(entries(tx), FromEntry) })
	slices.SortFunc(out, func(a, b Credential) int { return strings.Compare(a.Handle.String(), b.Handle.String()) })
	return out, err
}

// FromEntry decodes the stored entry of a credential.
func FromEntry(entry keystore.Entry) (Credential, error) {
	namespace, err1 := identity.ParseName(entry.Ref.Namespace)
	name, err2 := identity.ParseName(entry.Ref.Name)
	if err := errors.Join(err1, err2); err != nil {
		return Credential{}, err
	}
	return fromEntry(Handle{namespace, name}, entry)
}

// Namespaces returns the namespaces that have credentials, sorted.
func (s *Store) Namespaces(ctx context.Context) ([]string, error) {
	catalog, err := s.Catalog(ctx)
	return slicesx.Map(catalog.Namespaces(), identity.Name.String), err
}

// ValuesOf returns the fields of an entry's active version. The caller must wipe them.
func ValuesOf(tx *kv.Tx, entry keystore.Entry) (Values, keystore.Version, error) {
	material, version, err := keystore.Material(tx, entry.Ref, 0)
	if err != nil {
		return nil, version, err
	}
	values, err := decode(material)
	if err != nil {
		material.Wipe()
	}
	return values, version, err
}
