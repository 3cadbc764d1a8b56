package policy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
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
	// IsForWorkloads means that its permits for workloads to write count. See [Stored.HasDormantPermits].
	IsForWorkloads bool
	// HasSecretChanges means that the rules in secretchanges.go count.
	HasSecretChanges bool
	// Grant is the grant whose policy this is, or nil. Callers must not modify it.
	Grant *grant.Grant
}

// record is the stored form of a policy, in JSON. Its key is policy/<namespace>/<name>.
type record struct {
	Text             string    `json:"text"`
	Updated          time.Time `json:"updated"`
	IsForWorkloads   bool      `json:"for_workloads,omitempty"`
	HasSecretChanges bool      `json:"secret_changes,omitempty"`
	// Grant needs no feature gate: a node that ignores it decides by the same text.
	Grant *grant.Grant `json:"grant,omitempty"`
}

const (
	keyPrefix   = "policy"
	quotaPrefix = "policy-quota" // two counters for each namespace: "documents" and "bytes"
)

// Store stores policies, and keeps a compiled [Set] of them in memory.
type Store struct {
	// Clock ends the permits with @until. The default is [time.Now]. Set it before [Store.Run].
	Clock func() time.Time

	db      *kv.DB
	log     *slog.Logger
	current atomic.Pointer[Set]
	watcher *kv.Follower

	mu          sync.Mutex  // held by Reload, so that an older set never replaces a newer one
	last        *Set        // the last set that was compiled; the next one reuses its policies; guarded by mu
	credentials Credentials // see [Store.LookUpIn]; guarded by mu

	byRecord   map[kv.Target]Stored // guarded by mu
	isCompiled bool                 // last has what byRecord has; guarded by mu

	narrows func(*kv.Tx) (bool, error) // see [Store.NarrowOnlyIf]; may be nil
	isWide  bool                       // narrows has reported false; guarded by mu
}

// New returns a store of the policies in db. Call [Store.Run]: until it has loaded the policies, every request is denied. log can be
// nil.
func New(db *kv.DB, log *slog.Logger) *Store {
	log = cmp.Or(log, slog.New(slog.DiscardHandler))
	s := &Store{Clock: time.Now, db: db, log: log, watcher: db.Follow(kv.K(keyPrefix))}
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
func (s *Store) Current() *Set {
	set := s.current.Load()
	if set.period.isEndless() {
		return set
	}
	present := set.at(s.Clock())
	if present != set {
		s.current.CompareAndSwap(set, present) // a reload may have stored later policies
	}
	return present
}

// Reload compiles the stored policies. If they cannot be read, Current denies every request from then on. If ctx ends, nothing changes.
func (s *Store) Reload(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reload(ctx)
}

// Latest is like Current, but first compiles the changes that this node has stored and Current still lacks.
func (s *Store) Latest(ctx context.Context) *Set {
	if s.HasUnseenChanges() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.HasUnseenChanges() { // the caller may have waited for that very reload
			_ = s.reload(ctx) // the set has the error
		}
	}
	return s.Current()
}

func (s *Store) reload(ctx context.Context) error {
	changes := s.watcher.ChangeCount()
	err := s.readChanged(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		s.current.Store(DenyAll(err))
		return err
	}
	if s.isCompiled { // a write and the watcher both ask for a reload
		s.watcher.SetSeen(changes)
		return nil
	}
	s.last, s.isCompiled = Compile(s.last, slices.SortedFunc(maps.Values(s.byRecord), compareNames)), true
	s.last.credentials, s.last.isWide, s.last.clock = s.credentials, s.isWide, s.Clock
	for namespace, err := range s.last.InvalidPolicies() {
		s.log.ErrorContext(ctx, "a stored policy is invalid: every request that this namespace's policies decide is denied until you replace or delete the policy",
			"namespace", namespace.String(), "error", err)
	}
	s.current.Store(s.last)
	s.watcher.SetSeen(changes)
	return nil
}

// readChanged brings s.byRecord up to date. The caller holds s.mu.
func (s *Store) readChanged(ctx context.Context) error {
	reset := func() { s.byRecord, s.isCompiled, s.isWide = map[kv.Target]Stored{}, false, s.narrows != nil }
	return s.watcher.CatchUp(ctx, reset, func(tx *kv.Tx, change kv.Change) (err error) {
		if change.Item != nil && change.Item.Key.Parts()[0] != keyPrefix {
			return s.readFeature(tx)
		}
		delete(s.byRecord, change.Target)
		if change.Item != nil {
			s.byRecord[change.Target], err = decode(*change.Item)
		}
		s.isCompiled = false
		return err
	})
}

func compareNames(a, b Stored) int {
	if a.Namespace != b.Namespace {
		return strings.Compare(a.Namespace.String()+"/", b.Namespace.String()+"/")
	}
	return strings.Compare(a.ID.String(), b.ID.String())
}

// HasUnseenChanges reports whether a policy on this node has changed since Current was compiled.
func (s *Store) HasUnseenChanges() bool { return s.watcher.HasUnseen() }

// Prefix returns the key to watch for changes of any policy.
func Prefix() kv.Key { return kv.K(keyPrefix) }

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

// Namespaces returns the namespace of each policy.
func (s *Store) Namespaces(ctx context.Context) (names []string, _ error) {
	all, err := s.scan(ctx, kv.K(keyPrefix))
	for i := range all {
		names = append(names, all[i].Namespace.String())
	}
	return names, err
}

func (s *Store) scan(ctx context.Context, prefix kv.Key) ([]Stored, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) ([]Stored, error) { return readAll(tx, prefix) })
}

// readAll returns the policies below a key prefix, sorted by namespace and name.
func readAll(tx *kv.Tx, prefix kv.Key) ([]Stored, error) {
	out, err := kvread.Collect(tx.Scan(prefix), decode)
	slices.SortFunc(out, compareNames)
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
	one := Stored{ID: name, Namespace: namespace, Revision: item.Rev}
	r, err := kvjson.Decode[record](item.Value)
	if err != nil {
		one.Fault = fmt.Errorf("%w: cannot decode the stored policy %s: %w", ErrInvalid, one.fullName(), err)
		return one, nil
	}
	one.Text, one.Updated, one.IsForWorkloads, one.HasSecretChanges = r.Text, r.Updated, r.IsForWorkloads, r.HasSecretChanges
	if one.Grant = r.Grant; r.Grant == nil { // release 0.9.0 and earlier have stored only a grant's text
		one.Grant = grant.FromText(namespace, name, r.Text)
	}
	return one, nil
}

// IDs returns all policies as other policies name them.
func IDs(tx *kv.Tx) ([]string, error) { return kvread.IDs(tx, keyPrefix) }
