package policy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/core/kvread"
	"warder/internal/wait"
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Stored is a policy document with its revision and the time of its last change.
type Stored struct {
	Document
	Revision uint64
	Updated  time.Time
	Fault    error // why the stored record cannot be decoded, or nil
}

// record is the stored form of a policy, in JSON. Its key is policy/<namespace>/<name>.
type record struct {
	Text    string    `json:"text"`
	Updated time.Time `json:"updated"`
}

const (
	keyPrefix   = "policy"
	quotaPrefix = "policy-quota" // two counters for each namespace: "documents" and "bytes"
)

// Store stores policies, and keeps a compiled [Set] of them in memory.
type Store struct {
	db      *kv.DB
	log     *slog.Logger
	current atomic.Pointer[Set]
	watcher *kv.Watcher

	mu   sync.Mutex // held by Reload, so that an older set never replaces a newer one
	last *Set       // the last set that was compiled; the next one reuses its policies; guarded by mu
}

// New returns a store of the policies in db. Call [Store.Run]: until it has loaded the policies, every request is denied. log can be
// nil.
func New(db *kv.DB, log *slog.Logger) *Store {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	s := &Store{db: db, log: log, watcher: db.Watch(kv.K(keyPrefix))}
	s.current.Store(DenyAll(errors.New("the policies are not loaded yet")))
	return s
}

// Run loads the policies again after every change, until ctx ends. Then it returns ctx's error.
func (s *Store) Run(ctx context.Context) error {
	defer s.watcher.Close()
	s.reloadAndLog(ctx)
	wait.OnEach(ctx, s.watcher.C(), func() { s.reloadAndLog(ctx) })
	return ctx.Err()
}

// reloadAndLog calls Reload and logs its error. It does not log that the node is sealed, because that is a normal state.
func (s *Store) reloadAndLog(ctx context.Context) {
	if err := s.Reload(ctx); err != nil && ctx.Err() == nil && !errors.Is(err, keyring.ErrSealed) {
		s.log.ErrorContext(ctx, "cannot read the stored policies; every request is denied", "error", err)
	}
}

// Current returns the compiled policies. If the node is sealed or the storage fails, the set denies every request and [Set.Err] returns
// the reason.
func (s *Store) Current() *Set { return s.current.Load() }

// Reload compiles the stored policies. If they cannot be read, Current denies every request from then on. If ctx ends, nothing changes.
func (s *Store) Reload(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	changes := s.watcher.ChangeCount()
	stored, err := s.scan(ctx, kv.K(keyPrefix))
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		s.current.Store(DenyAll(err))
		return err
	}
	s.last = Compile(s.last, stored)
	for namespace, err := range s.last.InvalidPolicies() {
		s.log.ErrorContext(ctx, "a stored policy is invalid: every request that this namespace's policies decide is denied until you replace or delete the policy",
			"namespace", namespace.String(), "error", err)
	}
	s.current.Store(s.last)
	s.watcher.SetSeen(changes)
	return nil
}

// HasUnseenChanges reports whether a policy on this node has changed since Current was compiled.
func (s *Store) HasUnseenChanges() bool { return s.watcher.HasUnseen() }

// Put validates and stores a policy, and replaces an existing one with the same name.
// When Put returns, Current on this node includes the policy. If expected is not nil, the
// stored policy must have that revision; 0 means that it must not exist yet. Errors are
// [InvalidError], [ErrTooMany], [ErrLastAdministrator], [kv.ErrConflict], and those of
// the replicated store.
func (s *Store) Put(ctx context.Context, doc Document, expected *uint64) (Stored, error) {
	if doc.ID.IsZero() || doc.Namespace.IsZero() {
		return Stored{}, fmt.Errorf("%w: the policy has no name or no namespace", ErrInvalid)
	}
	compiled, err := compileDocument(doc)
	if err != nil {
		return Stored{}, err
	}
	err = s.db.Update(ctx, func(tx *kv.Tx) error {
		if expected != nil {
			tx.ExpectRevision(doc.key(), *expected)
		}
		if err := compiled.checkFeatures(tx); err != nil {
			return err
		}
		return s.preventAdminLockout(tx, doc.Namespace, func() error {
			if err := doc.put(tx, time.Now()); err != nil {
				return err
			}
			return s.checkApproversExist(tx, compiled)
		})
	})
	s.reloadAndLog(ctx)
	if errors.Is(err, kv.ErrLimit) {
		return Stored{}, fmt.Errorf("%w: cannot store policy %s: a namespace can hold at most %d policies with a total of %d MiB; delete some first",
			ErrTooMany, doc.fullName(), MaxDocuments, MaxBytes>>20)
	}
	if err != nil {
		return Stored{}, fmt.Errorf("store policy %s: %w", doc.fullName(), err)
	}
	stored, err := s.Get(ctx, doc.Namespace, doc.ID)
	return stored, kv.WrapPostCommitReadError(err)
}

// put stores the policy as part of tx, and updates the quota.
func (d Document) put(tx *kv.Tx, now time.Time) error {
	value, err := json.Marshal(record{Text: d.Text, Updated: now.UTC().Truncate(time.Millisecond)})
	if err != nil {
		return fmt.Errorf("encode policy %s: %w", d.fullName(), err)
	}
	old, _, err := tx.Get(d.key())
	added := 0
	if errors.Is(err, kv.ErrNotFound) {
		added, err = 1, nil
	}
	if err != nil {
		return err
	}
	tx.Put(d.key(), value)
	updateQuota(tx, d.Namespace, added, len(value)-len(old))
	return nil
}

// delete deletes the policy as part of tx, and updates the quota.
func (d Document) delete(tx *kv.Tx) error {
	old, _, err := tx.Get(d.key())
	if err != nil {
		return err
	}
	tx.Delete(d.key())
	updateQuota(tx, d.Namespace, -1, -len(old))
	return nil
}

// updateQuota adds documents and bytes, which can be negative, to the counters of the namespace's quota. The limit is checked when the
// change is applied, so that concurrent writers cannot exceed it together. A change that lowers a counter is always allowed, even above the
// limit.
func updateQuota(tx *kv.Tx, namespace identity.Name, documents, bytes int) {
	add := func(counter string, change int, limit int64) {
		if change < 0 {
			limit = kv.NoLowerLimit
		}
		if change != 0 {
			tx.Add(kv.K(quotaPrefix, namespace.String(), counter), int64(change), limit)
		}
	}
	add("documents", documents, MaxDocuments)
	add("bytes", bytes, MaxBytes)
}

func (d Document) key() kv.Key { return kv.K(keyPrefix, d.Namespace.String(), d.ID.String()) }

// Get returns a policy, or [ErrNotFound].
func (s *Store) Get(ctx context.Context, namespace, name identity.Name) (Stored, error) {
	var out Stored
	doc := Document{ID: name, Namespace: namespace}
	err := s.db.View(ctx, func(tx *kv.Tx) error {
		value, revision, err := tx.Get(doc.key())
		if err != nil {
			return err
		}
		out, err = decode(kv.Item{Key: doc.key(), Value: value, Rev: revision})
		return errors.Join(err, out.Fault)
	})
	if errors.Is(err, kv.ErrNotFound) {
		return Stored{}, fmt.Errorf("%w: %s", ErrNotFound, doc.fullName())
	}
	return out, err
}

// List returns the policies of a namespace, sorted by name.
func (s *Store) List(ctx context.Context, namespace identity.Name) ([]Stored, error) {
	return s.scan(ctx, kv.K(keyPrefix, namespace.String()))
}

// Delete deletes a policy, or returns [ErrNotFound]. When it returns, Current on this node no longer includes the policy. If expected
// is not nil and the policy has another revision, the error is [kv.ErrConflict].
func (s *Store) Delete(ctx context.Context, namespace, name identity.Name, expected *uint64) error {
	doc := Document{ID: name, Namespace: namespace}
	err := s.db.Update(ctx, func(tx *kv.Tx) error {
		if expected != nil {
			tx.ExpectRevision(doc.key(), *expected)
		}
		return s.preventAdminLockout(tx, namespace, func() error { return doc.delete(tx) })
	})
	s.reloadAndLog(ctx)
	if errors.Is(err, kv.ErrNotFound) {
		return fmt.Errorf("%w: %s", ErrNotFound, doc.fullName())
	}
	if err != nil {
		return fmt.Errorf("delete policy %s: %w", doc.fullName(), err)
	}
	return nil
}

func (s *Store) scan(ctx context.Context, prefix kv.Key) ([]Stored, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) ([]Stored, error) { return readAll(tx, prefix) })
}

// readAll returns the policies below a key prefix, sorted by namespace and name.
func readAll(tx *kv.Tx, prefix kv.Key) ([]Stored, error) {
	out, err := kvread.Collect(tx.Scan(prefix), decode)
	slices.SortFunc(out, func(a, b Stored) int { return strings.Compare(a.fullName(), b.fullName()) })
	return out, err
}

// decode decodes a stored policy. If only the value is corrupted, decode returns the policy's name with Fault set. It returns
// an error if the key is not that of a policy.
func decode(item kv.Item) (Stored, error) {
	parts := item.Key.Parts()
	if len(parts) != 3 {
		return Stored{}, fmt.Errorf("%w: the key of a stored policy has %d parts instead of 3", ErrInvalid, len(parts))
	}
	namespace, err1 := identity.ParseName(parts[1])
	name, err2 := identity.ParseName(parts[2])
	if err := errors.Join(err1, err2); err != nil {
		return Stored{}, fmt.Errorf("%w: a stored policy has the invalid name %s/%s: %w", ErrInvalid, parts[1], parts[2], err)
	}
	one := Stored{Document: Document{ID: name, Namespace: namespace}, Revision: item.Rev}
	r, err := kvjson.Decode[record](item.Value)
	if err != nil {
		one.Fault = fmt.Errorf("%w: cannot decode the stored policy %s: %w", ErrInvalid, one.fullName(), err)
		return one, nil
	}
	one.Text, one.Updated = r.Text, r.Updated
	return one, nil
}
