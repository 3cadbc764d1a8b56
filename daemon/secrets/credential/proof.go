package credential

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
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
	// VaultPatch, if set, stands for Values, Keep and Remove: see [Change.WithVaultPatch].
	VaultPatch []byte
	// IsDefaultGrace means that the caller has not chosen Grace.
	IsDefaultGrace bool
	// NeedsProof also refuses a key for which no check exists.
	NeedsProof bool
	// KeepsDestination refuses a version that is sent to another place than the active one.
	KeepsDestination bool
	// IfRevision, unless it is nil, makes the change fail with [ErrChanged] if a caller has changed the credential since that revision.
	IfRevision *uint64
	By         identity.Principal
	Metadata   Metadata
	// CannotRead means that the writer may not read the fields that it keeps: see [Guessed].
	CannotRead bool
	// InUse has the numbers of the versions that running programs have. They stay readable for their grace period in a flood of writes.
	InUse []uint32
	// CopiedFrom, if set, is where the writer has read Values.
	CopiedFrom *Original
	// Ending, if set, describes the destruction of the replaced version. It matters only if Grace is 0.
	Ending *Ending
	// ContinuesPath means that a client of Vault writes. A deleted secret with the same path then keeps its grants.
	ContinuesPath bool
	// EndedGrants, if set, gets the grants of a deleted secret that have ended because a new credential has taken its name.
	EndedGrants *[]grant.Grant
	// AfterRestore, if set, runs in the transaction of [Store.Restore], with the version whose value is active again.
	AfterRestore func(*kv.Tx, PastVersion) error
	// Verify, if set, runs in the transaction of [Store.AddVersion], when the new version is active. Its error undoes the change.
	Verify func(*kv.Tx) error
}

func (c Change) isInUse(v keystore.Version) bool { return slices.Contains(c.InUse, v.Number) }

// AddVersion is like [Store.Rotate], but can keep fields of the active version.
func (s *Store) AddVersion(ctx context.Context, h Handle, change Change, now time.Time) (Credential, error) {
	return s.addVersion(ctx, h, change, now, func(tx *kv.Tx, change Change) (Values, error) {
		return s.fieldsToKeep(tx, h, change, now)
	})
}

// AddProvedVersion is like [Store.AddVersion], but first passes the new version's fields to prove, whose error stops it. If the credential
// no longer has this revision, the proof is about another key or environment, and the error is [ErrBusy].
func (s *Store) AddProvedVersion(
	ctx context.Context, h Handle, revision uint64, change Change, clock func() time.Time, prove func(Values) error,
) (Credential, error) {
	var format Format
	readKept := func(tx *kv.Tx, change Change) (Values, error) {
		entry, err := keystore.Get(tx, h.ref())
		if err != nil {
			return nil, err
		} else if entry.Revision != revision {
			return nil, fmt.Errorf("%w; try again", ErrBusy)
		}
		if format, err = s.formatOfEntry(tx, entry); err != nil {
			return nil, err
		}
		return s.fieldsToKeep(tx, h, change, clock())
	}
	kept, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (Values, error) { return readKept(tx, change) })
	if err != nil {
		return Credential{}, h.wrapError(err)
	}
	defer kept.Wipe()
	given := Values{} // a copy, because addVersion extracts the user's values again
	defer given.Wipe()
	for name, value := range change.Values {
		given[name] = keystore.NewSecret(bytes.Clone(value.Reveal()))
	}
	if err := format.Extract(given); err != nil {
		return Credential{}, h.wrapError(err)
	}
	if err := checkSameDestination(format, kept, given); err != nil { // the proof already uses the kept secrets
		return Credential{}, h.wrapError(err)
	}
	all := maps.Clone(kept)
	maps.Copy(all, given)
	if err := format.Check(all); err != nil {
		return Credential{}, h.wrapError(err)
	}
	if err := prove(all); err != nil {
		return Credential{}, err
	}
	return s.addVersion(ctx, h, change, clock(), readKept)
}
