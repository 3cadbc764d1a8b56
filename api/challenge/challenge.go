// Package challenge computes the WebAuthn challenges that security keys sign.
//
// The client and the node each compute the challenge. So a signature serves only the purpose that the client has chosen, even if a
// node is malicious.
package challenge

import (
	"crypto/sha256"
	"slices"
	"strings"
)

// RelyingParty is the WebAuthn relying party ID.
// Browsers do not trust the cluster's CA, so the client serves the WebAuthn page on localhost.
const RelyingParty = "localhost"

// Purpose identifies what a signature permits: SHA-256(label | 0 | subject).
type Purpose [sha256.Size]byte

// SignIn returns the purpose of getting a certificate for a public key (DER SubjectPublicKeyInfo).
func SignIn(publicKey []byte) Purpose { return newPurpose("warder sign-in v1", publicKey) }

// SecondFactor returns the purpose of presenting a second factor for the certificate with a public key (DER SubjectPublicKeyInfo).
func SecondFactor(publicKey []byte) Purpose { return newPurpose("warder second factor v1", publicKey) }

// Change returns the purpose of presenting a second factor for some changes, by their IDs. Without any, it is [SecondFactor].
func Change(publicKey []byte, changes []string) Purpose {
	if len(changes) == 0 {
		return SecondFactor(publicKey)
	}
	keyHash := sha256.Sum256(publicKey)
	return newPurpose("warder change v1", append(keyHash[:], strings.Join(changes, "\n")...))
}

// Confirmation returns the purpose of confirming an invitation to add a factor.
func Confirmation(invitation string) Purpose {
	return newPurpose("warder confirmation v1", []byte(invitation))
}

// Challenge returns SHA-256(purpose | nonce). Only the cluster that issued the nonce accepts the challenge.
func (p Purpose) Challenge(nonce []byte) []byte {
	sum := sha256.Sum256(slices.Concat(p[:], nonce))
	return sum[:]
}

// Enrolment returns the challenge for registering a security key. It needs no nonce, because an invitation is random and works once.
func Enrolment(invitation string) []byte {
	return newPurpose("warder enrolment v1", []byte(invitation)).Challenge(nil)
}

func newPurpose(label string, subject []byte) Purpose {
	return sha256.Sum256(slices.Concat([]byte(label), []byte{0}, subject))
}
