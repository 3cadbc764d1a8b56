// Package signer issues what other systems accept: OIDC tokens and SSH certificates. A [Signer] has the keys for one of the two. They are in
// no other store, so nothing else can sign with them.
//
// Verifiers hold copies of the public keys, and only an operator can update those. So keys never rotate by themselves:
//
//	Prepare ──► next ── Activate ──► active ── Activate of another ──► retired      Drop removes a key in any state
package signer

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/internal/slicesx"
)

const (
	maxKeys    = 8   // Google accepts no more in an uploaded key set
	maxSigners = 100 // in one namespace
	// backdating allows for a verifier whose clock is behind.
	backdating = time.Minute
)

// ErrInvalid means that a request or a setting is malformed.
var ErrInvalid = problem.Public(problem.InvalidArgument, "invalid request")

var (
	seeList     = problem.Hint("see warder signer list -n NAMESPACE")
	errNotFound = problem.Public(problem.NotFound, "no such signer or key", seeList)
	errTooMany  = problem.Public(problem.LimitReached, "too many signers or keys", seeList)
	errUnusable = problem.Public(problem.IllegalState, "the signer needs an operator", seeList)
	errEnding   = problem.Public(problem.CertificateExpired, "your certificate or sign-in ends within a second")
)

// ID names a signer.
type ID struct {
	Namespace identity.Name `json:"namespace"`
	Name      identity.Name `json:"name"`
}

func (id ID) String() string { return id.Namespace.String() + "/" + id.Name.String() }

// Settings has exactly one field set.
type Settings struct {
	IssuerURL string `json:"issuer_url,omitempty"`
	IsSSH     bool   `json:"ssh,omitempty"`
}

// Signer is an issuer of tokens, or a CA for SSH.
type Signer struct {
	ID
	Settings
	Keys []Key `json:"keys"`

	restores uint64 // the cluster's count: see [NoteRestore]
}

// State says whether a key signs. Keys of all states are exported.
type State string

const (
	next    State = "next"
	active  State = "active"
	retired State = "retired"
)

// Key is one key of a signer.
type Key struct {
	ID      string    `json:"id"`
	State   State     `json:"state"`
	Created time.Time `json:"created"`
	Private []byte    `json:"private"` // PKCS #8
	// Restores is the cluster's count when the key was created or confirmed.
	Restores uint64 `json:"restores,omitempty"`
}

func (k Key) parse() (crypto.Signer, error) {
	parsed, err := x509.ParsePKCS8PrivateKey(k.Private)
	private, ok := parsed.(crypto.Signer)
	if err != nil || !ok {
		return nil, fmt.Errorf("the signer's key %s is damaged", k.ID)
	}
	return private, nil
}

func (s *Signer) addKey(state State, now time.Time) (err error) {
	if len(s.Keys) >= maxKeys && !s.NeedsConfirmation() { // Activate or Confirm makes room before the next export
		return fmt.Errorf("%w: %s has %d keys; remove one with warder signer drop", errTooMany, s.ID, maxKeys)
	}
	var private crypto.Signer
	if s.IsSSH {
		private, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	} else {
		private, err = rsa.GenerateKey(rand.Reader, 2048) // Microsoft Entra accepts only RS256
	}
	if err != nil {
		return err
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	public, publicErr := x509.MarshalPKIXPublicKey(private.Public())
	hash := sha256.Sum256(public)
	s.Keys = append(s.Keys, Key{ID: hex.EncodeToString(hash[:8]), State: state, Created: now, Private: encoded, Restores: s.restores})
	return errors.Join(err, publicErr)
}

func (s *Signer) findKey(id string) (int, error) {
	at := slices.IndexFunc(s.Keys, func(k Key) bool { return k.ID == id })
	if at < 0 {
		return 0, fmt.Errorf("%w: %s has no key %s", errNotFound, s.ID, id)
	}
	return at, nil
}

// Active returns the key that signs, or zero.
func (s *Signer) Active() Key {
	return slicesx.First(s.Keys, func(k Key) bool { return k.State == active })
}

// Prepare adds the next key, unless there is a usable one.
func (s *Signer) Prepare(now time.Time) error {
	if slices.ContainsFunc(s.Keys, func(k Key) bool { return k.State == next && !s.IsUnconfirmed(k) }) {
		return nil
	}
	return s.addKey(next, now)
}

// Activate chooses the key that signs. It replaces all unconfirmed keys.
func (s *Signer) Activate(id string) error {
	at, err := s.findKey(id)
	if err != nil {
		return err
	}
	if s.IsUnconfirmed(s.Keys[at]) {
		return s.checkConfirmed()
	}
	for i := range s.Keys {
		if s.Keys[i].State == active {
			s.Keys[i].State = retired
		}
	}
	s.Keys[at].State = active
	s.Keys = slices.DeleteFunc(s.Keys, s.IsUnconfirmed)
	return nil
}

// Drop removes a key.
func (s *Signer) Drop(id string) error {
	at, err := s.findKey(id)
	if err == nil {
		s.Keys = slices.Delete(s.Keys, at, at+1)
	}
	return err
}

// Trouble returns why the signer signs nothing, or the zero value.
func (s *Signer) Trouble() attention.Condition {
	switch {
	case s.NeedsConfirmation():
		return s.restoreTrouble()
	case s.Active().ID == "":
		return attention.New(fmt.Sprintf("after a theft, drop its other keys too; then run warder signer rotate %[1]s", s.ID),
			"signer %s signs nothing, because its active key was dropped", s.ID)
	}
	return attention.Condition{}
}

// CheckSigns returns an error unless the signer can sign SSH certificates, or else tokens.
func (s *Signer) CheckSigns(isSSH bool) error {
	if err := s.checkKind(isSSH); err != nil {
		return err
	}
	if warning := s.Trouble().Warning(); warning != "" {
		return fmt.Errorf("%w: %s", errUnusable, warning)
	}
	return nil
}

func (s *Signer) checkKind(isSSH bool) error {
	switch {
	case s.IsSSH && !isSSH:
		return fmt.Errorf("%w: signer %s is for SSH; tokens need another signer", ErrInvalid, s.ID)
	case !s.IsSSH && isSSH:
		return fmt.Errorf("%w: signer %s is for tokens; SSH needs another signer", ErrInvalid, s.ID)
	}
	return nil
}

// Lifetime is how long a token or a certificate may last.
type Lifetime struct {
	Now      time.Time
	TTL      time.Duration
	NotAfter time.Time // the end of the caller's own certificate or sign-in
}

// begin returns the key that signs, and the period in seconds since 1970.
func (s *Signer) begin(isSSH bool, l Lifetime) (private crypto.Signer, from, until int64, err error) {
	if err := s.CheckSigns(isSSH); err != nil {
		return nil, 0, 0, err
	}
	until = min(l.Now.Add(l.TTL).Unix(), l.NotAfter.Unix())
	if until <= l.Now.Unix() {
		return nil, 0, 0, errEnding
	}
	private, err = s.Active().parse()
	return private, l.Now.Add(-backdating).Unix(), until, err
}
