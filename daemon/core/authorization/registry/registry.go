package registry

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/cache"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Limits of one identity.
const (
	MaxGroups = 64
	MaxKeys   = 64
)

var (
	ErrNotFound = problem.Public(problem.NotFound, "no such identity")
	ErrExists   = problem.Public(problem.AlreadyExists, "an identity with this name already exists")
	ErrReserved = problem.Public(problem.InvalidArgument, "this name is reserved for requests over a node's local socket: choose another name")
	ErrState    = problem.Public(problem.IllegalState, "invalid state: an identity is either active or disabled")
	ErrEpoch    = problem.Public(problem.Conflict, "the identity was revoked or disabled during the request")
	ErrDisabled = problem.Public(problem.IllegalState, "the operator is disabled: ask another operator to enable it, or use a name that is not registered yet")
	ErrTooMany  = problem.Public(problem.LimitReached, "an identity can have at most 64 groups and 64 keys: revoke the identity to remove its keys")
)

// LocalSocketPrincipal is the principal that the audit log records for requests over a node's local socket. It cannot be registered, so
// that no other caller's requests look like those of root.
func LocalSocketPrincipal() identity.Principal {
	return identity.Principal{Kind: identity.Operator, Namespace: identity.MustName("system"), Name: identity.MustName("local-socket")}
}

// KeyHash is the SHA-256 of a key's DER SubjectPublicKeyInfo (RFC 5280, section 4.1.2.7).
type KeyHash [sha256.Size]byte

// String returns "sha256:" and 64 hexadecimal digits.
func (h KeyHash) String() string { return "sha256:" + hex.EncodeToString(h[:]) }

// MarshalText returns 64 hexadecimal digits, for the stored record.
func (h KeyHash) MarshalText() ([]byte, error) { return []byte(hex.EncodeToString(h[:])), nil }

// UnmarshalText is the inverse of MarshalText.
func (h *KeyHash) UnmarshalText(text []byte) error {
	if hex.DecodedLen(len(text)) != len(h) {
		return errors.New("a key's hash must have 64 hexadecimal digits")
	}
	_, err := hex.Decode(h[:], text)
	return err
}

// State says whether an identity may send requests.
type State string

const (
	Enabled  State = "active"
	Disabled State = "disabled"
)

// Identity is a registered principal. Callers must not modify an Identity that a Registry returns, because it shares memory.
type Identity struct {
	Principal identity.Principal `json:"principal"`
	Groups    []identity.Name    `json:"groups,omitempty"`
	// Keys are the public keys that are bound to the identity. A certificate must have one of them, or belong to a session.
	Keys []Key `json:"keys,omitempty"`
	// Epoch grows with each revocation. Tokens from an earlier epoch are invalid.
	Epoch   uint64    `json:"epoch"`
	State   State     `json:"state"`
	Created time.Time `json:"created"`
	// Recovered records when a node last issued a certificate to the identity over the node's local socket; nil if never.
	Recovered *Recovery `json:"recovered,omitempty"`
	// LastSignIn is a recent sign-in of an operator; nil if there was none since the last revocation. It is updated at most once an hour.
	LastSignIn *identity.SignIn `json:"last_sign_in,omitempty"`
	// CreatedBy is the issuer that has created the operator at its first sign-in; empty for a registered identity.
	CreatedBy string `json:"created_by,omitempty"`
	// OnlyAt has the issuers that demand that the operator signs in only there.
	OnlyAt []string `json:"only_at,omitempty"`
	// SeenGroups are the mapped groups of the last sign-in at a provider. They serve reviews, and never decide a request.
	SeenGroups identity.MappedGroups `json:"seen_groups,omitempty"`
	// PrunedEpoch is the epoch that has begun with the last [Registry.Prune]; 0 if there was none.
	PrunedEpoch uint64 `json:"pruned_epoch,omitempty"`
	// Revoked is when a new epoch has last left the identity without keys; zero if that is unknown.
	Revoked time.Time `json:"revoked,omitzero"`
	// ProofsAfter is the time of the last [Registry.Revoke]. An issuer's proof signs in only if it was issued later. Disabling does not set
	// it, so that an enabled pod can sign in with the token that it has.
	ProofsAfter time.Time `json:"proofs_after,omitzero"`
	// EndedBy says who has revoked or disabled the identity last; zero if that is unknown.
	EndedBy Ending `json:"ended_by,omitzero"`
	// Revision is the revision of the stored record.
	Revision uint64 `json:"-"`
}

// HasKey reports whether the key is bound to the identity.
func (i Identity) HasKey(key KeyHash) bool {
	return slices.ContainsFunc(i.Keys, func(k Key) bool { return k.Hash == key })
}

// ChangeGuard runs a change to a registered identity as part of tx. It can refuse the change by returning an error, for example
// because the change would remove the last administrator.
type ChangeGuard func(tx *kv.Tx, p identity.Principal, change func() error) error

// Observer keeps other records in step with an identity that was revoked, disabled or enabled. It runs as part of that change.
type Observer func(tx *kv.Tx, before, after Identity) error

// Registry stores all registered identities. It is safe for concurrent use.
type Registry struct {
	// View has the identities in memory. While it is empty, for example because the node is sealed, the node authenticates nobody.
	*cache.View[byPrincipal]
	// SteadyClock decides when an identity's expired keys are deleted. The default is the registry's clock.
	SteadyClock func() time.Time

	db    *kv.DB
	clock func() time.Time
	guard ChangeGuard

	notices   *noticeCache
	observers []Observer
	caller    identity.Principal // see [Registry.By]
}

// New returns the registry that is stored in db. It is empty until Run, Reload or a change has loaded it. A nil guard allows
// every change.
func New(db *kv.DB, clock func() time.Time, guard ChangeGuard, observers ...Observer) *Registry {
	if guard == nil {
		guard = func(_ *kv.Tx, _ identity.Principal, change func() error) error { return change() }
	}
	r := &Registry{SteadyClock: clock, db: db, clock: clock, guard: guard, observers: observers, notices: &noticeCache{}}
	l := &loader{records: db.Follow(recordPrefix())}
	read := func(ctx context.Context) (*byPrincipal, error) {
		defer r.notices.loads.Add(1)
		return l.read(ctx)
	}
	r.View = cache.NewView(l.records.Watcher, read, errors.New("the identities have not been loaded yet"))
	return r
}

func recordPrefix() kv.Key { return kv.K("identity") }

func recordKey(p identity.Principal) kv.Key {
	return kv.K("identity", p.Namespace.String(), p.Kind.String(), p.Name.String())
}

// Get returns an identity from memory, or ErrNotFound if the principal is not registered.
func (r *Registry) Get(p identity.Principal) (Identity, error) {
	found, ok := r.Lookup(p)
	if !ok {
		return Identity{}, fmt.Errorf("%w: %s", ErrNotFound, p)
	}
	return found, nil
}

// List returns the identities of a namespace, sorted by principal. If kind is not 0, it returns only those of that kind.
func (r *Registry) List(namespace identity.Name, kind identity.Kind) (found []Identity) {
	for one := range r.In(namespace) {
		if kind == 0 || one.Principal.Kind == kind {
			found = append(found, one)
		}
	}
	slices.SortFunc(found, func(a, b Identity) int { return strings.Compare(a.Principal.String(), b.Principal.String()) })
	return found
}

// ListTx returns a namespace's identities of one kind as part of a transaction. The transaction commits only if no such
// identity was changed, added or removed since.
func ListTx(tx *kv.Tx, namespace identity.Name, kind identity.Kind) ([]Identity, error) {
	return scanTx(tx, kv.K("identity", namespace.String(), kind.String()))
}

// ListOperatorsTx returns the operators of all namespaces as part of a transaction. It reads every identity.
func ListOperatorsTx(tx *kv.Tx) ([]Identity, error) { return ListKindTx(tx, identity.Operator) }

// ListKindTx is like [ListOperatorsTx], for any kind.
func ListKindTx(tx *kv.Tx, kind identity.Kind) ([]Identity, error) {
	all, err := scanTx(tx, recordPrefix())
	return slices.DeleteFunc(all, func(i Identity) bool { return i.Principal.Kind != kind }), err
}

// scanTx leaves out the records that decodeItem refuses.
func scanTx(tx *kv.Tx, prefix kv.Key) (found []Identity, err error) {
	for item, err := range tx.Scan(prefix) {
		if err != nil {
			return nil, err
		}
		if one, ok := decodeItem(&item); ok {
			found = append(found, one)
		}
	}
	return found, nil
}

// CreateTx registers a principal as part of a transaction. It returns ErrExists if the principal is already registered, and
// ErrReserved for [LocalSocketPrincipal].
func (r *Registry) CreateTx(tx *kv.Tx, p identity.Principal, groups []identity.Name, keys ...Key) (Identity, error) {
	if p == LocalSocketPrincipal() {
		return Identity{}, ErrReserved
	}
	_, _, err := tx.Get(recordKey(p))
	if err == nil {
		return Identity{}, fmt.Errorf("%w: %s", ErrExists, p)
	}
	if !errors.Is(err, kv.ErrNotFound) {
		return Identity{}, err
	}
	created := Identity{Principal: p, Groups: groups, Keys: slices.Clone(keys), Epoch: 1, State: Enabled, Created: r.clock().UTC()}
	return created, put(tx, created)
}

// Create registers a principal and binds the keys that authenticate it.
func (r *Registry) Create(ctx context.Context, p identity.Principal, groups []identity.Name, keys ...Key) (Identity, error) {
	err := kvwrite.Update(ctx, r.db, func(tx *kv.Tx) error {
		_, err := r.CreateTx(tx, p, groups, keys...)
		return err
	})
	return r.reloadAfterUpdate(ctx, p, err)
}

// SetGroups replaces an identity's groups.
func (r *Registry) SetGroups(ctx context.Context, p identity.Principal, groups []identity.Name) (Identity, error) {
	return r.change(ctx, p, func(i *Identity) { i.Groups = groups })
}

// CheckCreatorTx returns ErrEpoch if the creator of a token was revoked or disabled after creating the token.
func CheckCreatorTx(tx *kv.Tx, creator identity.Creator) error {
	found, err := GetTx(tx, creator.Principal)
	if err == nil && found.Epoch != creator.Epoch {
		err = ErrEpoch
	}
	return err
}

// BindKey binds a key to an identity. epoch is the identity's epoch when the request for the key's certificate was authorized. If
// the epoch has changed since, Bind returns ErrEpoch, so that a certificate issued during a revocation is useless.
func (r *Registry) BindKey(ctx context.Context, p identity.Principal, epoch uint64, bound Key) (Identity, error) {
	err := r.db.Update(ctx, func(tx *kv.Tx) error {
		found, err := GetTx(tx, p)
		switch {
		case err != nil:
			return err
		case found.Epoch != epoch:
			return ErrEpoch
		case !found.BindKey(bound, r.SteadyClock()):
			return nil
		}
		found.makeRoomForKeys(r.clock())
		return put(tx, found)
	})
	return r.reloadAfterUpdate(ctx, p, err)
}

// SetState enables or disables an identity. Disabling also starts a new epoch, so that old tokens stay invalid after the identity
// is enabled again.
func (r *Registry) SetState(ctx context.Context, p identity.Principal, state State) (Identity, error) {
	if state != Enabled && state != Disabled {
		return Identity{}, ErrState
	}
	return r.reloadAfterUpdate(ctx, p, kvwrite.Update(ctx, r.db, func(tx *kv.Tx) error { return r.SetStateTx(tx, p, state) }))
}

// SetStateTx is [Registry.SetState] as part of a transaction. Disabling a disabled identity starts a new epoch too, which ends the
// approvals to enable it. Observers are not told of that: to them, a new epoch in the same state is a revocation.
func (r *Registry) SetStateTx(tx *kv.Tx, p identity.Principal, state State) error {
	found, err := GetTx(tx, p)
	if err != nil {
		return err
	}
	if state == Disabled && found.State == Disabled {
		found.Epoch++
		r.noteEnding(tx, &found, found.Epoch-1)
		return put(tx, found)
	}
	return r.ChangeTx(tx, p, func(i *Identity) { i.SetState(state) })
}

// SetState is [Registry.SetState] for [Registry.ChangeTx], except that repeating it changes nothing.
func (i *Identity) SetState(state State) {
	if state == Disabled && i.State != Disabled {
		i.Epoch++
	}
	i.State = state
}

// Revoke invalidates all tokens and certificates of an identity: it starts a new epoch and removes all bound keys.
func (r *Registry) Revoke(ctx context.Context, p identity.Principal) (Identity, error) {
	return r.change(ctx, p, func(i *Identity) {
		i.Revoke()
		i.ProofsAfter = r.clock().UTC()
	})
}

// Revoke is [Registry.Revoke] for [Registry.ChangeTx], except that earlier proofs stay valid.
func (i *Identity) Revoke() { i.Epoch, i.Keys, i.LastSignIn = i.Epoch+1, nil, nil }

func (r *Registry) change(ctx context.Context, p identity.Principal, change func(*Identity)) (Identity, error) {
	return r.reloadAfterUpdate(ctx, p, kvwrite.Update(ctx, r.db, func(tx *kv.Tx) error { return r.ChangeTx(tx, p, change) }))
}

// ChangeTx modifies an identity and stores it, if the guard allows the change.
func (r *Registry) ChangeTx(tx *kv.Tx, p identity.Principal, change func(*Identity)) error {
	return r.guard(tx, p, func() error { return r.changeUnguarded(tx, p, change) })
}

func (r *Registry) changeUnguarded(tx *kv.Tx, p identity.Principal, change func(*Identity)) error {
	before, err := GetTx(tx, p)
	if err != nil {
		return err
	}
	after := before
	if change(&after); after.Epoch != before.Epoch || after.State != before.State {
		for _, observe := range r.observers {
			if err := observe(tx, before, after); err != nil {
				return err
			}
		}
	}
	if after.Epoch != before.Epoch && len(after.Keys) == 0 {
		after.Revoked = r.clock().UTC()
	}
	after.makeRoomForKeys(r.clock())
	r.noteEnding(tx, &after, before.Epoch)
	return put(tx, after)
}

// reloadAfterUpdate returns the changed identity, or err if the change failed. It first reloads the registry, so that Lookup shows the
// change on this node.
func (r *Registry) reloadAfterUpdate(ctx context.Context, p identity.Principal, err error) (Identity, error) {
	if err != nil {
		return Identity{}, fmt.Errorf("change identity %s: %w", p, err)
	}
	if err := r.Reload(ctx); err != nil {
		return Identity{}, fmt.Errorf("reload identity %s after changing it: %w", p, kv.WrapPostCommitReadError(err))
	}
	return r.Get(p)
}

// GetTx reads an identity as part of a transaction.
func GetTx(tx *kv.Tx, p identity.Principal) (Identity, error) {
	text, revision, err := tx.Get(recordKey(p))
	if errors.Is(err, kv.ErrNotFound) {
		return Identity{}, fmt.Errorf("%w: %s", ErrNotFound, p)
	}
	if err != nil {
		return Identity{}, err
	}
	return decode(text, revision)
}

// put stores an identity as part of tx. It sorts the groups and removes duplicates.
func put(tx *kv.Tx, i Identity) error {
	byName := func(a, b identity.Name) int { return strings.Compare(a.String(), b.String()) }
	i.Groups = slices.Compact(slices.SortedFunc(slices.Values(i.Groups), byName))
	if len(i.Groups) > MaxGroups || len(i.Keys) > MaxKeys {
		return ErrTooMany
	}
	if i.IsProviderOnly() && len(i.Keys) > 0 {
		return ErrNoCertificate
	}
	return kvjson.Put(tx, recordKey(i.Principal), i)
}

func decode(text []byte, revision uint64) (Identity, error) {
	found, err := kvjson.Decode[Identity](text)
	if err != nil {
		return Identity{}, errors.New("cannot decode the stored record of an identity")
	}
	found.Revision = revision
	return found, nil
}

// RecordKey returns the key to watch for changes of an identity.
func RecordKey(p identity.Principal) kv.Key { return recordKey(p) }
