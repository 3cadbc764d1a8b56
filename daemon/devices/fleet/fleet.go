// Package fleet enrols devices, renews their certificates, and keeps their inventory.
//
//	pending ─► active ─► expired       Any state can be suspended and resumed, or revoked.
//	              ▲─────────┘          A new enrolment token makes an expired or revoked device active again.
//
// The registry decides whether a node serves a device. This package observes the registry, so that every way to revoke or disable a device
// also reaches the revocation list of its CA.
package fleet

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/storage/cache"
	"warder/daemon/devices/acme"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/delegation"
	"warder/daemon/devices/enrolment"
	"warder/daemon/secrets/signingkey"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	entryPrefix = "device-entry"
	idPrefix    = "device-id" // the name for a maker's ID; it stays when the device gets another ID
)

// Errors of this package.
var (
	ErrNotFound = problem.Public(problem.NotFound, "no such device", problem.Hint("list them with: warder device list"))
	ErrEnrolled = problem.Public(problem.AlreadyExists, "the device has enrolled already",
		problem.Hint("let it renew its certificate, or create a token with: warder device token NAME --re-enrol"))
	ErrOtherKey = problem.Public(problem.AlreadyExists, "the device has enrolled already, with another key",
		problem.Hint("if it has lost that key or the answer, revoke the key and let it enrol again: "+
			"warder device replace NAME --id ID --keep-readings; if somebody else may have enrolled, write --keep-readings=false"))
	ErrNotAdmitted = problem.Public(problem.PermissionDenied, "the device may not enrol or renew", problem.Hint("an operator can see its state with: warder device show NAME"))
	ErrChanged     = problem.Public(problem.Conflict, "the device has changed during the request", problem.Hint("repeat the request"))
)

// Config configures a Store. Every field is required.
type Config struct {
	DB         *kv.DB
	Identities *registry.Registry
	Authority  *pki.Authority // issues the certificates of devices without a profile
	CAs        *ca.Store
	Tokens     *enrolment.Tokens
	Series     delegation.Series
	Clock      func() time.Time
	// SteadyClock decides when a device's expired certificates are forgotten.
	SteadyClock func() time.Time
}

// Store keeps the devices of all namespaces. It is safe for concurrent use.
type Store struct {
	cfg      Config
	index    *cache.View[index]
	contacts sync.Map // a time.Time for each identity.Principal whose contact is not stored yet
}

// New returns the store of the devices in cfg.DB. The caller runs [Store.Run].
func New(cfg Config) *Store { return &Store{cfg: cfg, index: newIndex(cfg.DB)} }

// Principal returns the principal of a device.
func Principal(namespace, name identity.Name) identity.Principal {
	return identity.Principal{Kind: identity.Device, Namespace: namespace, Name: name}
}

// Entry is a device in the inventory.
type Entry struct {
	Principal identity.Principal `json:"principal"`
	ID        string             `json:"id,omitempty"`
	Model     string             `json:"model,omitempty"`
	Labels    []string           `json:"labels,omitempty"` // each as key=value, sorted
	Profile   identity.Name      `json:"profile,omitzero"`
	// ProfileGroups are the groups that the profile had at the device's latest enrolment or renewal.
	// It is nil in an entry from before release 0.3.0.
	ProfileGroups []identity.Name `json:"profile_groups,omitzero"`
	Suspended     bool            `json:"suspended,omitempty"`
	Revoked       bool            `json:"revoked,omitempty"`
	// NeedsToken means that a manufacturer's certificate with the ID does not admit the device. Only a replacement by ID ends that.
	NeedsToken bool `json:"needs_token,omitempty"`
	// AttestedKey is the key of the latest enrolment, if a TPM has attested it.
	AttestedKey registry.KeyHash `json:"attested_key,omitzero"`
	// AdmittedBy is [ByToken], or the fingerprint of the maker's CA that vouched for the latest enrolment.
	// Releases before 0.8.0 have not stored it.
	AdmittedBy string `json:"admitted_by,omitempty"`
	// KeptBy has the earlier values of AdmittedBy for hardware whose readings were kept, because such hardware can still sign.
	KeptBy []string `json:"kept_by,omitempty"`
	// Generation grows with each enrolment and revocation, which end the device's other enrolment tokens.
	Generation uint64 `json:"generation,omitempty"`
	// TokenRound grows when an operator ends the device's unused tokens.
	TokenRound uint64 `json:"token_round,omitempty"`
	// Certificates are those from device CAs that are not revoked, the oldest first. Expired ones stay until the next renewal.
	Certificates []certificate `json:"certificates,omitempty"`
	Latest       answer        `json:"latest,omitzero"`
}

type certificate struct {
	ca.Issued
	Hash []byte `json:"hash"` // SHA-256 of its DER
}

// answer is the result of a device's latest enrolment or renewal, for a request that is repeated.
type answer struct {
	Chain  [][]byte         `json:"chain"`
	Serial string           `json:"serial"`
	Key    registry.KeyHash `json:"key"`
	Time   time.Time        `json:"time"`
	Renews string           `json:"renews,omitempty"` // the serial number of the certificate with which the device asked
}

func (e *Entry) holder() ca.Holder {
	return ca.Holder{Principal: e.Principal, ID: e.ID, Model: e.Model, HasCertificate: e.Latest.Serial != ""}
}

// record is a device as one transaction sees it. A device that an earlier release enrolled has an identity but no entry.
type record struct {
	Entry
	known              registry.Identity
	listed, registered bool
}

func entryKey(p identity.Principal) kv.Key {
	return kv.K(entryPrefix, p.Namespace.String(), p.Name.String())
}

func idKey(namespace identity.Name, id string) kv.Key {
	sum := sha256.Sum256([]byte(strings.ToLower(id))) // MAC addresses come in both cases
	return kv.K(idPrefix, namespace.String(), fmt.Sprintf("%x", sum))
}

func read(tx *kv.Tx, p identity.Principal) (r record, err error) {
	r.Principal = p
	if r.listed, err = kvjson.Find(tx, entryKey(p), &r.Entry); err == nil && !r.listed {
		r.Generation, err = generationAfterDeletion(tx, p)
	}
	if err != nil {
		return r, err
	}
	if r.known, err = registry.GetTx(tx, p); errors.Is(err, registry.ErrNotFound) {
		return r, nil
	}
	r.registered = err == nil
	return r, err
}

func (e *Entry) put(tx *kv.Tx) error {
	return kvjson.Put(tx, entryKey(e.Principal), e)
}

// State is what a device can do now.
type State string

// The states of a device.
const (
	Pending   State = "pending"
	Active    State = "active"
	Expired   State = "expired"
	Suspended State = "suspended"
	Revoked   State = "revoked"
)

func (r *record) state(now time.Time) State {
	newest, hasKey := r.known.NewestKey()
	switch {
	case r.isSuspended():
		return Suspended
	case r.Revoked && !hasKey:
		return Revoked
	case !hasKey:
		return Pending
	case now.After(newest.Ends):
		return Expired
	}
	return Active
}

func (r *record) isSuspended() bool {
	return r.known.State == registry.Disabled || r.Suspended && !r.registered
}

// IsSuspended reports whether a device is suspended.
func IsSuspended(tx *kv.Tx, p identity.Principal) (bool, error) {
	r, err := read(tx, p)
	return r.isSuspended(), err
}

// Transition is a change of a device's state.
type Transition struct {
	// To is the new state. [Active] resumes the device. [Pending] revokes it, and lets the hardware with the ID enrol in its place.
	To State
	ID string
	// MayResume lets [Pending] and [Revoked] end a suspension too. Without it, a revoked device stays suspended, and a replacement fails.
	MayResume bool
	// KeepsReadings lets [Pending] and [Revoked] leave the device's delegated tokens valid.
	KeepsReadings bool
	By            identity.Principal // the caller
}

func (t Transition) revokes() bool { return t.To == Pending || t.To == Revoked }

func (t Transition) check() error {
	switch {
	case (t.To == Pending) != (t.ID != ""), t.To == Expired:
		return fmt.Errorf("%w: a device can be resumed, suspended, revoked, or replaced by one with a given ID", signingkey.ErrInput)
	case !t.KeepsReadings:
		return nil
	case !t.revokes():
		return fmt.Errorf("%w: only a revocation or a replacement can keep readings", signingkey.ErrInput)
	}
	return nil
}

// SetState changes a device's state.
func (s *Store) SetState(ctx context.Context, p identity.Principal, t Transition) error {
	err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if err := t.check(); err != nil {
			return err
		}
		if err := product.Require(tx, product.Devices); err != nil {
			return err
		}
		if t.To != Active {
			backup.Request(tx)
		}
		r, err := readExisting(tx, p)
		switch {
		case err != nil:
			return err
		case t.To == Active && r.state(s.cfg.Clock()) == Revoked:
			return fmt.Errorf("%w: %s is revoked, and needs a new enrolment token", signingkey.ErrInput, p)
		case !t.revokes():
			return s.suspend(tx, r, t)
		case t.To == Pending && r.isSuspended() && !t.MayResume:
			return ErrChanged
		}
		end := s.revoke
		if t.KeepsReadings {
			end = s.retire
		}
		if err := end(tx, &r, t); err != nil || t.To == Revoked {
			return err
		}
		if err := checkIDIsFree(tx, p, t.ID); err != nil {
			return err
		}
		if err := setID(tx, &r.Entry, t.ID); err != nil {
			return err
		}
		r.Revoked, r.NeedsToken = false, false
		return r.put(tx)
	})
	if err != nil {
		return err
	}
	return kv.WrapPostCommitReadError(s.cfg.Identities.Reload(ctx))
}

func readExisting(tx *kv.Tx, p identity.Principal) (record, error) {
	r, err := read(tx, p)
	if err == nil && !r.listed && !r.registered {
		err = fmt.Errorf("%w: %s/%s", ErrNotFound, p.Namespace, p.Name)
	}
	return r, err
}

// suspend suspends or resumes a device.
func (s *Store) suspend(tx *kv.Tx, r record, t Transition) error {
	if !r.registered {
		r.Suspended = t.To == Suspended
		return r.put(tx)
	}
	state := registry.Enabled
	if t.To == Suspended {
		state = registry.Disabled
	}
	return s.cfg.Identities.By(t.By).SetStateTx(tx, r.Principal, state)
}

// revoke revokes a device's certificates and tokens, and updates r. With t.MayResume, that ends a suspension, so that a replacement can
// enrol.
func (s *Store) revoke(tx *kv.Tx, r *record, t Transition) (err error) {
	if !r.registered {
		r.Revoked, r.NeedsToken, r.Suspended, r.Generation = true, true, r.Suspended && !t.MayResume, r.Generation+1
		return errors.Join(r.put(tx), s.cfg.Series.Revoke(tx, r.Principal)) // a restore may have forgotten its enrolment
	}
	if err := s.cfg.Identities.By(t.By).ChangeTx(tx, r.Principal, (*registry.Identity).Revoke); err != nil {
		return err
	}
	if r.isSuspended() && t.MayResume {
		if err := s.suspend(tx, *r, Transition{To: Active}); err != nil {
			return err
		}
	}
	*r, err = read(tx, r.Principal)
	return err
}

// retire is like revoke, but leaves the device's delegated tokens valid, so that its readings still verify.
func (s *Store) retire(tx *kv.Tx, r *record, t Transition) error {
	kept := r.vouchers()
	if err := s.cfg.Series.KeepTokens(tx, r.Principal, func() error { return s.revoke(tx, r, t) }); err != nil {
		return err
	}
	if len(kept) == 0 {
		return nil
	}
	r.KeptBy = kept
	return r.put(tx)
}

// FollowIdentity updates a device's entry and the revocation lists after a change of its identity. See [registry.Observer].
func FollowIdentity(tx *kv.Tx, before, after registry.Identity, now time.Time) error {
	if after.Principal.Kind != identity.Device {
		return nil
	}
	r, err := read(tx, after.Principal)
	if err != nil {
		return err
	}
	concerned, reason := r.Certificates, ca.Released
	switch r.Suspended = after.State == registry.Disabled; {
	case after.State == before.State:
		r.Revoked, r.NeedsToken, r.Generation = true, true, r.Generation+1
		r.Certificates, r.Latest, reason = nil, answer{}, ca.Unspecified
		r.AdmittedBy, r.KeptBy = "", nil
	case r.Suspended:
		reason = ca.OnHold
	}
	for _, one := range concerned {
		if err := ca.Revoke(tx, r.Principal.Namespace, one.Issued, reason, now); err != nil {
			return err
		}
	}
	return r.put(tx)
}

// DeleteCA deletes a CA, unless a device has an unexpired certificate from it, or may have one that a restore has lost.
// If it is stolen, only the latest certificate of each holder counts.
func (s *Store) DeleteCA(ctx context.Context, namespace, name identity.Name, isStolen bool) error {
	return s.cfg.CAs.Delete(ctx, namespace, name, func(tx *kv.Tx) error {
		var holder identity.Principal
		var end time.Time
		err := eachEntry(tx, namespace, func(e Entry) error {
			for i, c := range e.Certificates {
				counts := !isStolen || i == len(e.Certificates)-1
				if counts && c.CA == name && c.NotAfter.After(end) {
					holder, end = e.Principal, c.NotAfter
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		if end.After(s.cfg.Clock()) {
			return fmt.Errorf("%w: its last certificate, that of %s, is valid until %s", ca.ErrUnexpired, holder, end.UTC().Format(time.RFC3339))
		}
		if err := acme.CheckCAUnused(tx, namespace, name, s.cfg.Clock(), isStolen); err != nil {
			return err
		}
		if err := ca.CheckServicesLeft(tx, namespace, name, s.cfg.Clock(), isStolen); err != nil {
			return err
		}
		return checkNoneLost(tx, namespace, name, s.cfg.Clock())
	})
}

// DeleteProfile deletes a profile, unless a device that is not revoked has it.
func (s *Store) DeleteProfile(ctx context.Context, namespace, name identity.Name) error {
	return s.cfg.CAs.DeleteProfile(ctx, namespace, name, func(tx *kv.Tx) error {
		if err := acme.CheckProfileUnused(tx, namespace, name); err != nil {
			return err
		}
		return eachEntry(tx, namespace, func(e Entry) error {
			if e.Profile == name && !e.Revoked {
				return fmt.Errorf("%w by %s", ca.ErrInUse, e.Principal)
			}
			return nil
		})
	})
}

// LockedOutBy returns the expired devices that can still renew with a profile, and could not if it allowed that only for grace.
func (s *Store) LockedOutBy(tx *kv.Tx, profile ca.Profile, grace time.Duration) (devices []identity.Principal, _ error) {
	now := s.cfg.Clock()
	err := eachEntry(tx, profile.Namespace, func(e Entry) error {
		if e.Profile != profile.Name || e.Suspended || len(e.Certificates) == 0 { // a revoked device has no certificate
			return nil
		}
		if late := now.Sub(e.Certificates[len(e.Certificates)-1].NotAfter); late > grace && late <= profile.RenewAfterExpiry {
			devices = append(devices, e.Principal)
		}
		return nil
	})
	return devices, err
}

// eachEntry visits a namespace's inventory, until the first error.
func eachEntry(tx *kv.Tx, namespace identity.Name, visit func(Entry) error) error {
	for item, err := range tx.Scan(kv.K(entryPrefix, namespace.String())) {
		if err != nil {
			return err
		}
		entry, err := kvjson.Decode[Entry](item.Value)
		if err == nil {
			err = visit(entry)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// FindRevocations reports the devices that were suspended, revoked, enrolled or deleted between two states. A restore takes their certificates off the
// revocation list, or lets them enrol again.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	err := earlier.EachChanged(kv.K(entryPrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[Entry](item.Value)
		after, _ := kvjson.Decode[Entry](laterValue) // zero if it is deleted
		switch object := "device " + strings.Join(item.Key.Parts()[1:], "/"); {
		case laterValue == nil:
			report(object, "was deleted")
		case after.Generation > before.Generation:
			report(object, "was revoked or has enrolled")
		case after.Suspended && !before.Suspended:
			report(object, "was suspended")
		}
		return err
	})
	if err != nil {
		return err
	}
	// A device that the earlier state lacks can renew as soon as the inventory lists it again. See [record.recoverLost].
	return later.EachChanged(kv.K(entryPrefix), earlier, func(item kv.Item, earlierValue []byte) error {
		if earlierValue != nil {
			return nil
		}
		added, err := kvjson.Decode[Entry](item.Value)
		switch object := "device " + strings.Join(item.Key.Parts()[1:], "/"); {
		case added.Revoked || added.Generation > 1:
			report(object, "was added, and then revoked or enrolled again")
		case added.Suspended:
			report(object, "was added, and then suspended")
		}
		return err
	})
}
