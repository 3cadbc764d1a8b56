package hsm

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
)

// SharedToken is a [Token] that can hold the keys of several nodes. Whoever knows its PIN can use them all.
type SharedToken interface {
	// Keys lists the keys of all nodes that this login can use.
	Keys(ctx context.Context) ([]StoredKey, error)
	// ClaimRootKey makes [Token.Check] fail if this root key is gone. That is also so for each key that the token has generated since it was
	// opened. Any other root key may belong to another node, which destroys it at its next rotation.
	ClaimRootKey(ctx context.Context, fp Fingerprint) error
}

// KeyKind says what a key in a token is for.
type KeyKind string

// The kinds of keys.
const (
	KindRoot      KeyKind = "root"
	KindNode      KeyKind = "node"
	KindTransport KeyKind = "transport"
	KindKEK       KeyKind = "custody"
)

// StoredKey describes a key that Warder has stored in a token.
type StoredKey struct {
	Kind        KeyKind
	Label       string
	ID          []byte      // CKA_ID, which both halves of a key pair have
	Owner       string      // see [OwnerTag]; empty for a KEK, and for a key from before release 0.9.0
	Fingerprint Fingerprint // zero for a KEK
	Public      []byte      // of a node key, in DER SubjectPublicKeyInfo
}

// OwnerTag returns the 12 hex digits that mark a node's keys in a token. A node's name would be too long for some tokens' labels.
func OwnerTag(trustDomain, node string) string {
	sum := sha256.Sum256([]byte(trustDomain + "\x00" + node))
	return hex.EncodeToString(sum[:6])
}
