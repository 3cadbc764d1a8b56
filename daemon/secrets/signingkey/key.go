package signingkey

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/hsm"
	"warder/internal/signing"
	"warder/keystore"
)

// The kinds of keys in the keystore. Callers can sign only with those of the first.
const (
	keyKind        = "device-key"
	KindCA         = "device-ca-key"
	KindKeptCA     = "kept-device-ca-key" // of a CA that a restore has kept, until it is confirmed
	KindDelegation = "delegation-key"
)

// Custody says where a private key can be used: only inside an HSM, or also in the memory of this process.
type Custody string

// The custody levels.
const (
	CustodyHSM    Custody = "hsm"
	CustodySealed Custody = "sealed"
)

// Purpose says what a key is for. Each purpose needs its own key (NIST SP 800-57 part 1, section 5.2).
type Purpose string

// The purposes of keys.
const (
	PurposeTelemetry  Purpose = "telemetry"
	PurposeFirmware   Purpose = "firmware"
	PurposeOrder      Purpose = "order"
	PurposeEncryption Purpose = "encryption"
)

// Errors of this package. It also returns errors of the packages keystore and hsm.
var (
	ErrAlgorithm          = problem.Public(problem.InvalidArgument, "invalid key algorithm")
	ErrInput              = problem.Public(problem.InvalidArgument, "invalid input")
	ErrPurpose            = problem.Public(problem.InvalidArgument, "the key has another purpose", problem.Hint("warder key list shows the purpose of each key"))
	ErrCustodyUnsupported = problem.Public(problem.CustodyUnsupported, "the HSM does not support keys of this type")
	ErrOwner              = problem.Public(problem.NamespaceForeign, "a key and its owner must be in the same namespace",
		problem.Hint("create the key in its owner's namespace"))
	ErrNotOwner = problem.Public(problem.PermissionDenied, "the key belongs to another identity",
		problem.Hint("sign as the key's owner; for several signers, create a key with --shared"))
	errChooseVersion = problem.Public(problem.InvalidArgument,
		"the key has several versions, and a device accepts only the one that it trusts",
		problem.Hint("choose one with --key-version; warder firmware list KEY shows what each has signed"))
)

// Spec describes a key. Only MinVersion ever changes.
type Spec struct {
	Algorithm hsm.SigningAlgorithm `json:"algorithm"`
	Custody   Custody              `json:"custody"`
	Purpose   Purpose              `json:"purpose"`
	Owner     identity.Principal   `json:"owner,omitzero"` // a key that encrypts has none
	// These fields are false for a key from before release 0.2.0.
	OwnerEnforced bool `json:"owner_enforced,omitempty"` // see CheckSigner
	Published     bool `json:"published,omitempty"`      // anyone may read the public keys
	FullHistory   bool `json:"full_history,omitempty"`   // each signature of a firmware key has its record

	MinVersion uint32 `json:"min_version,omitempty"` // of a key that encrypts: lower versions may not be used
}

// CheckSigner returns [ErrNotOwner] unless the principal may sign. An enforced owner is the only signer of telemetry, and the only device
// that signs anything. People and build jobs share firmware keys, as the policies permit.
func (s Spec) CheckSigner(signer identity.Principal) error {
	if s.OwnerEnforced && signer != s.Owner && (s.Purpose == PurposeTelemetry || signer.Kind == identity.Device) {
		return fmt.Errorf("%w: %s", ErrNotOwner, s.Owner)
	}
	return nil
}

// Scheme returns the details of the key's algorithm.
func (s Spec) Scheme() signing.Algorithm {
	algorithm, _ := signing.ByName(s.Algorithm) // no key with an unknown algorithm is stored
	return algorithm
}

// Key is a signing key without its private part.
type Key struct {
	Namespace, Name identity.Name
	Spec            Spec
	Versions        []KeyVersion
	Revision        uint64

	// A request can set these fields. They are not stored.
	Chosen     uint32 // the version that signs; 0 is the active one
	MustChoose bool   // a firmware key with an earlier version needs Chosen
	SaltLength int    // for RSA-PSS; 0 is the usual one
}

// KeyVersion is one version of a key. Public is its public key as DER SubjectPublicKeyInfo (RFC 5280, section 4.1.2.7).
type KeyVersion struct {
	Number   uint32
	State    keystore.State
	Public   []byte
	Created  time.Time
	Retired  time.Time
	Imported bool
	// IsUnconfirmed means that a restore has kept the version from a later backup. It is retired, and may only decrypt.
	IsUnconfirmed bool
}

// IsPublished reports whether verifiers may trust the version's public key.
func (v KeyVersion) IsPublished() bool { return v.State != keystore.Destroyed && !v.IsUnconfirmed }

// Active returns the key version that is used for new signatures. ok is false if there is none.
func (k Key) Active() (version KeyVersion, ok bool) {
	for _, version := range k.Versions {
		if version.State == keystore.Active {
			return version, true
		}
	}
	return KeyVersion{}, false
}

// Signing returns the version that signs.
func (k Key) Signing() (KeyVersion, error) {
	if k.Spec.Purpose == PurposeEncryption {
		return KeyVersion{}, fmt.Errorf("%w: %s/%s encrypts, and never signs", ErrPurpose, k.Namespace, k.Name)
	}
	if k.MustChoose && k.isVersionAGuess() {
		return KeyVersion{}, fmt.Errorf("%w: %s/%s", errChooseVersion, k.Namespace, k.Name)
	}
	if err := k.CheckConfirmed(k.Chosen); err != nil {
		return KeyVersion{}, err
	}
	if active, ok := k.Active(); ok && (k.Chosen == 0 || k.Chosen == active.Number) {
		return active, nil
	} else if k.Chosen == 0 {
		return KeyVersion{}, keystore.ErrNoActiveVersion
	}
	switch at := slices.IndexFunc(k.Versions, func(v KeyVersion) bool { return v.Number == k.Chosen }); {
	case at < 0:
		return KeyVersion{}, fmt.Errorf("%w: version %d of key %s/%s", keystore.ErrNoVersion, k.Chosen, k.Namespace, k.Name)
	case k.Versions[at].State == keystore.Destroyed:
		return KeyVersion{}, fmt.Errorf("%w: version %d of key %s/%s", keystore.ErrDestroyed, k.Chosen, k.Namespace, k.Name)
	case k.Spec.Purpose != PurposeFirmware:
		return KeyVersion{}, fmt.Errorf("%w: version %d is retired, and only a key for firmware signs with such a version", ErrInput, k.Chosen)
	default:
		return k.Versions[at], nil
	}
}

// isVersionAGuess reports whether the signer has chosen no version, although devices may trust another one.
func (k Key) isVersionAGuess() bool {
	isRetired := func(v KeyVersion) bool { return v.State == keystore.Retired }
	return k.Spec.Purpose == PurposeFirmware && k.Chosen == 0 && slices.ContainsFunc(k.Versions, isRetired)
}

// Warnings tells a signer who has chosen no version that devices may trust an earlier one.
func (k Key) Warnings() []string {
	if !k.isVersionAGuess() {
		return nil
	}
	active, _ := k.Active()
	return []string{fmt.Sprintf("version %d of key %s/%s signs, and devices that trust only an earlier version refuse its signatures; choose one with --key-version",
		active.Number, k.Namespace, k.Name)}
}

// versionInfo is the public data of a key version, stored as JSON.
type versionInfo struct {
	Public   []byte `json:"public,omitempty"`
	Imported bool   `json:"imported,omitempty"`

	IsUnconfirmed bool `json:"unconfirmed,omitempty"`
}

// Digest returns what records say about an input to sign, in hexadecimal: the digest or μ itself, or the SHA-256 of any other input.
func (k Key) Digest(input []byte) string {
	if scheme := k.Spec.Scheme(); scheme.Hash != 0 && len(input) == scheme.Hash.Size() || scheme.IsMLDSA() && len(input) == signing.MuSize {
		return hex.EncodeToString(input)
	}
	sum := sha256.Sum256(input)
	return hex.EncodeToString(sum[:])
}

// fromEntry decodes a key's stored entry.
func fromEntry(entry keystore.Entry) (Key, error) {
	namespace, err := identity.ParseName(entry.Ref.Namespace)
	if err != nil {
		return Key{}, fmt.Errorf("a stored key has an invalid namespace: %w", err)
	}
	name, err := identity.ParseName(entry.Ref.Name)
	if err != nil {
		return Key{}, fmt.Errorf("a stored key has an invalid name: %w", err)
	}
	key := Key{Namespace: namespace, Name: name, Revision: entry.Revision}
	if err := json.Unmarshal(entry.Info, &key.Spec); err != nil {
		return Key{}, fmt.Errorf("decode key %s/%s: %w", namespace, name, err)
	}
	for _, stored := range entry.Versions {
		var info versionInfo
		if err := json.Unmarshal(stored.Info, &info); err != nil {
			return Key{}, fmt.Errorf("decode version %d of key %s/%s: %w", stored.Number, namespace, name, err)
		}
		key.Versions = append(key.Versions, KeyVersion{
			Number: stored.Number, State: stored.State, Public: info.Public, Created: stored.Created, Retired: stored.Retired, Imported: info.Imported,
			IsUnconfirmed: info.IsUnconfirmed && stored.State != keystore.Destroyed,
		})
	}
	return key, nil
}
