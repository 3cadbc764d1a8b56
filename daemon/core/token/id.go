package token

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"iter"

	"warder/daemon/core/identity"
	"warder/daemon/core/identity/registry"
	"warder/daemon/core/problem"
)

// Nothing is stored for a token or lease, so its ID must show who may revoke it:
//
//	random 12 │ the first 4 bytes of SHA-256(random │ owner)
//
// The IDs of release 0.1.0 are all random. The hash gives no authority: a revocation still applies only within its author's scope.
const randomIDBytes = 12

// ErrNotRevocable means that a token or lease belongs to an identity whose tokens the caller may not revoke.
var ErrNotRevocable = problem.Public(problem.PermissionDenied, "nothing was revoked, because the ID belongs to another identity: ask an operator of its namespace, or of the namespace system")

// NewID returns an ID for a token or lease of the owner.
func NewID(owner identity.Principal) (id [16]byte) {
	_, _ = rand.Read(id[:randomIDBytes]) // never returns an error
	copy(id[randomIDBytes:], ownerHash(id[:randomIDBytes], owner))
	return id
}

func ownerHash(random []byte, owner identity.Principal) []byte {
	hash := sha256.Sum256(append(bytes.Clone(random), owner.String()...))
	return hash[:16-randomIDBytes]
}

func isIDOf(id string, owner identity.Principal) bool {
	raw, err := hex.DecodeString(id)
	return err == nil && len(raw) == 16 && bytes.Equal(raw[randomIDBytes:], ownerHash(raw[:randomIDBytes], owner))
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
		if !bytes.Equal(raw[randomIDBytes:], ownerHash(raw[:randomIDBytes], candidate.Principal)) {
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
