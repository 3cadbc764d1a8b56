package token

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"iter"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
)

// Nothing is stored for a token or lease, so its ID must show who may revoke it, and for how long:
//
//	random 8 │ kind 4 │ the first 4 bytes of SHA-256(random │ kind │ owner)
//
// Before release 0.7.0, all IDs were Unmarked, and in 0.1.0 they had no hash.
// The hash gives no authority: a revocation still applies only within its author's scope.
const kindOffset, hashOffset = 8, 12

// Kind says what an ID names.
type Kind string

// The kinds, as their bytes in an ID.
const (
	Access    Kind = "accs"
	Delegated Kind = "dlgt"

	// Unmarked IDs have random bytes in that place. A lease needs all 96 random bits, because its encryption key is derived from its ID.
	Unmarked Kind = ""
)

func kindOf(id string) Kind {
	raw, err := hex.DecodeString(id)
	if err != nil || len(raw) != 16 {
		return Unmarked
	}
	if kind := Kind(raw[kindOffset:hashOffset]); kind == Access || kind == Delegated {
		return kind
	}
	return Unmarked
}

// ErrNotRevocable means that a token or lease belongs to an identity whose tokens the caller may not revoke.
var ErrNotRevocable = problem.Public(problem.PermissionDenied, "nothing was revoked, because the ID belongs to another identity: ask an operator of its namespace, or of the namespace system")

// NewID returns an ID for a token or lease of the owner.
func NewID(kind Kind, owner identity.Principal) (id [16]byte) {
	_, _ = rand.Read(id[:hashOffset]) // never returns an error
	copy(id[kindOffset:], kind)
	if kindOf(hex.EncodeToString(id[:])) != kind { // the random bytes spell a kind
		id[kindOffset]++
	}
	copy(id[hashOffset:], ownerHash(id[:hashOffset], owner))
	return id
}

func ownerHash(random []byte, owner identity.Principal) []byte {
	hash := sha256.Sum256(append(bytes.Clone(random), owner.String()...))
	return hash[:16-hashOffset]
}

func isIDOf(id string, owner identity.Principal) bool {
	raw, err := hex.DecodeString(id)
	return err == nil && len(raw) == 16 && bytes.Equal(raw[hashOffset:], ownerHash(raw[:hashOffset], owner))
}

// Coverage says what a revocation covers.
type Coverage struct {
	// Owner is zero if the ID names no identity: it is mistyped, or release 0.1.0 has issued it.
	Owner identity.Principal
	// Scope is set if the owner is unknown and the revocation may miss it. It is the namespace or identity to which the revocation applies.
	Scope string
}

// CoverageOf returns what a revocation of the ID by this principal covers. The error is [ErrNotRevocable].
func CoverageOf(id string, by identity.Principal, identities iter.Seq[registry.Identity]) (Coverage, error) {
	raw, err := hex.DecodeString(id)
	if err != nil || len(raw) != 16 {
		return Coverage{}, ErrBadRequest
	}
	for candidate := range identities {
		if !bytes.Equal(raw[hashOffset:], ownerHash(raw[:hashOffset], candidate.Principal)) {
			continue
		}
		if (Claims{Subject: candidate.Principal}).ManagedBy(by) {
			return Coverage{Owner: candidate.Principal}, nil
		}
		err = ErrNotRevocable // unless another identity has the same hash
	}
	if scope := revocationScope(by); err == nil && scope != system {
		return Coverage{Scope: scope}, nil
	}
	return Coverage{}, err
}
