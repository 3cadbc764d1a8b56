// Package peerproof proves to other members that a node's process has reached the node's HSM, so that a copy of its disk is no member.
//
// The HSM's node key endorses, once, a [Key] that exists only in memory. That key signs the challenge of each connection. A proof is:
//
//	signature of the challenge 64 | Ed25519 public key 32 | node key (DER SubjectPublicKeyInfo) | endorsement (ECDSA, DER)
package peerproof

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/crypto/cryptobyte/asn1"

	"warder/hsm"
)

// Subject is the member that a proof is about.
type Subject struct {
	ClusterID, Node string
	NodeKey         hsm.Fingerprint
}

// digest returns what the node key signs. Its label differs from those of the other messages that this key signs.
func (s Subject) digest(public ed25519.PublicKey) []byte {
	sum := sha256.Sum256([]byte("warder peer key v1\x00" + s.ClusterID + "\x00" + s.Node + "\x00" + string(public)))
	return sum[:]
}

// Key makes the proofs of one process. It is safe for concurrent use.
type Key struct {
	endorsed atomic.Pointer[endorsedKey]
	failure  atomic.Pointer[error] // of the last call of Endorse
	ready    chan struct{}
}

type endorsedKey struct {
	private    ed25519.PrivateKey
	credential []byte // what follows the signature in each proof
}

// NewKey returns a key that makes no proofs until [Key.Endorse] has succeeded.
func NewKey() *Key { return &Key{ready: make(chan struct{})} }

// Endorse asks the HSM to sign the key, unless it has done so. [Key.Err] returns the result.
func (k *Key) Endorse(ctx context.Context, token hsm.Token, subject Subject) {
	if k.endorsed.Load() != nil {
		return
	}
	endorsed, err := newEndorsedKey(ctx, token, subject)
	if err != nil {
		k.failure.Store(&err)
	} else if k.endorsed.CompareAndSwap(nil, endorsed) {
		close(k.ready)
	}
}

func newEndorsedKey(ctx context.Context, token hsm.Token, subject Subject) (*endorsedKey, error) {
	signer, err := token.NodeKey(ctx)
	if err != nil {
		return nil, fmt.Errorf("find the node key: %w", err)
	}
	if signer.Fingerprint() != subject.NodeKey {
		return nil, fmt.Errorf("the HSM has the node key %s, but the node has joined with %s", signer.Fingerprint(), subject.NodeKey)
	}
	nodeKey, err := x509.MarshalPKIXPublicKey(signer.Public())
	if err != nil {
		return nil, fmt.Errorf("encode the node key: %w", err)
	}
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	endorsement, err := signer.Sign(ctx, subject.digest(public))
	if err != nil {
		return nil, fmt.Errorf("sign with the node key: %w", err)
	}
	return &endorsedKey{private, slices.Concat([]byte(public), nodeKey, endorsement)}, nil
}

// Err returns why the key makes no proofs, or nil if it does.
func (k *Key) Err() error {
	if k.endorsed.Load() != nil {
		return nil
	}
	if failure := k.failure.Load(); failure != nil {
		return *failure
	}
	return errors.New("the node has not reached its HSM since it started")
}

// Ready returns a channel that is closed once the key is endorsed.
func (k *Key) Ready() <-chan struct{} { return k.ready }

// Prove returns the proof for a challenge, or nil if the key is not endorsed. It does not use the HSM.
func (k *Key) Prove(challenge []byte) []byte {
	endorsed := k.endorsed.Load()
	if endorsed == nil {
		return nil
	}
	return append(ed25519.Sign(endorsed.private, challenge), endorsed.credential...)
}

// Verify checks that the subject's HSM has endorsed the key that signed the challenge.
func Verify(subject Subject, challenge, proof []byte) error {
	var signature, public []byte
	var nodeKey cryptobyte.String
	rest := cryptobyte.String(proof)
	if !rest.ReadBytes(&signature, ed25519.SignatureSize) || !rest.ReadBytes(&public, ed25519.PublicKeySize) ||
		!rest.ReadASN1Element(&nodeKey, asn1.SEQUENCE) {
		return fmt.Errorf("the proof of node %s is malformed", subject.Node)
	}
	if sha256.Sum256(nodeKey) != subject.NodeKey {
		return fmt.Errorf("the proof of node %s is from another HSM", subject.Node)
	}
	parsed, _ := x509.ParsePKIXPublicKey(nodeKey) // nil if it is malformed
	endorser, ok := parsed.(*ecdsa.PublicKey)
	if !ok || !ecdsa.VerifyASN1(endorser, subject.digest(public), rest) || !ed25519.Verify(public, challenge, signature) {
		return fmt.Errorf("the proof of node %s has a wrong signature", subject.Node)
	}
	return nil
}
