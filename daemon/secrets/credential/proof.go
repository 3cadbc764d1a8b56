package credential

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/core/kvread"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/keystore"
	"warder/keystore/kv"
)

// Change describes a new version of a credential.
type Change struct {
	Values Values
	Keep   bool     // the version also gets the other fields of the active one
	Remove []string // except these
	From   uint32   // Keep reads this version instead, unless it is 0
	Grace  time.Duration
	// IsDefaultGrace means that the caller has not chosen Grace.
	IsDefaultGrace bool
	// NeedsProof makes [Store.AddProvedVersion] ask for a proof even if the profile has no hosts.
	NeedsProof bool
	// KeepsDestination refuses a version that is sent to another place than the active one.
	KeepsDestination bool
	// IfRevision, unless it is nil, makes the change fail with [ErrChanged] if a caller has changed the credential since that revision.
	IfRevision *uint64
	By         identity.Principal
	Metadata   Metadata
	// CannotRead means that the writer may not read the fields that it keeps: see [Guessed].
	CannotRead bool
	// AfterRestore, if set, runs in the transaction of [Store.Restore], with the version whose value is active again.
	AfterRestore func(*kv.Tx, PastVersion) error
}

// AddVersion is like [Store.Rotate], but can keep fields of the active version.
func (s *Store) AddVersion(ctx context.Context, h Handle, change Change, now time.Time) (Credential, error) {
	return s.addVersion(ctx, h, change, now, func(tx *kv.Tx) (Values, error) { return keptFields(tx, h, change, now) })
}

// AddProvedVersion is like [Store.AddVersion], but first passes the new version's key to prove, whose error stops it. If the credential
// changes meanwhile, the proof is about another key or environment, and the error is [ErrBusy]. Profiles without hosts need no proof.
// prove may lengthen the change's grace period.
func (s *Store) AddProvedVersion(ctx context.Context, h Handle, change *Change, clock func() time.Time, prove func(Destination, *secretfield.Fields) error) (Credential, error) {
	d, err := s.Destination(ctx, h)
	if err != nil {
		return Credential{}, err
	}
	if len(d.Profile.Hosts) == 0 && !change.NeedsProof {
		return s.AddVersion(ctx, h, *change, clock())
	}
	readKept := func(tx *kv.Tx) (Values, error) {
		if entry, err := keystore.Get(tx, h.ref()); err != nil {
			return nil, err
		} else if entry.Revision != d.Revision {
			return nil, fmt.Errorf("%w; try again", ErrBusy)
		}
		return keptFields(tx, h, *change, clock())
	}
	key, err := s.newKey(ctx, d.Profile, change.Values, readKept)
	if err != nil {
		return Credential{}, h.wrapError(err)
	}
	defer key.Wipe()
	if err := prove(d, key); err != nil {
		return Credential{}, err
	}
	return s.addVersion(ctx, h, *change, clock(), readKept)
}

// newKey returns the fields that a version with these values would have. It does not change the values.
func (s *Store) newKey(ctx context.Context, profile *broker.Profile, values Values, readKept func(*kv.Tx) (Values, error)) (*secretfield.Fields, error) {
	given := Values{}
	defer given.Wipe()
	for name, value := range values {
		given[name] = keystore.NewSecret(bytes.Clone(value.Reveal()))
	}
	if err := given.Extract(profile); err != nil {
		return nil, err
	}
	kept, err := kvread.View(ctx, s.db, readKept)
	if err != nil {
		return nil, err
	}
	defer kept.Wipe()
	if err := checkSameDestination(profile, kept, given); err != nil { // the proof already uses the kept secrets
		return nil, err
	}
	all := maps.Clone(kept)
	maps.Copy(all, given)
	return all.Parse(profile)
}
