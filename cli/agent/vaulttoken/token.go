// Package vaulttoken has the tokens of "warder agent vault". A token is "wvs." and then, in base64url:
//
//	nonce (24 bytes) | XChaCha20-Poly1305 of: the claims in JSON | "\n" | the session's certificate in DER
package vaulttoken

import (
	"bytes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/chacha20poly1305"
)

const tokenPrefix = "wvs."

// Token is what a token's text contains.
type Token struct {
	Namespace string    `json:"ns"`
	Workload  string    `json:"workload"`
	Mount     string    `json:"mount"`
	Role      string    `json:"role"`
	Created   time.Time `json:"created"`
	// Ends is the latest end. The session's record says whether the token has ended earlier.
	Ends time.Time `json:"ends"`
	// TTL is how long the token had when it was created, and Period is that of a periodic issuer. Both are in seconds.
	TTL    int64 `json:"ttl,omitempty"`
	Period int64 `json:"period,omitempty"`
	// NoChildren means that the token may not call auth/token/create.
	NoChildren bool `json:"no_children,omitempty"`
	// IsChild means that the token has the session of another one, which may last longer.
	IsChild bool `json:"child,omitempty"`

	Certificate []byte `json:"-"` // of the session, in DER
}

// Sealer turns tokens into their texts and back.
type Sealer struct{ aead cipher.AEAD }

// NewSealer returns a sealer for a key of 32 bytes.
func NewSealer(key []byte) (*Sealer, error) {
	aead, err := chacha20poly1305.NewX(key)
	return &Sealer{aead}, err
}

// Seal returns a token's text.
func (s *Sealer) Seal(t Token) string {
	claims, _ := json.Marshal(t) // only texts and times
	nonce := make([]byte, s.aead.NonceSize())
	_, _ = rand.Read(nonce) // never fails
	sealed := s.aead.Seal(nonce, nonce, slices.Concat(claims, []byte("\n"), t.Certificate), []byte(tokenPrefix))
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(sealed)
}

// Open returns the token in a text. It does not check whether the token has ended.
func (s *Sealer) Open(text string) (t Token, isValid bool) {
	encoded, hasPrefix := strings.CutPrefix(text, tokenPrefix)
	sealed, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	if !hasPrefix || err != nil || len(sealed) < s.aead.NonceSize() {
		return t, false
	}
	content, err := s.aead.Open(nil, sealed[:s.aead.NonceSize()], sealed[s.aead.NonceSize():], []byte(tokenPrefix))
	if err != nil {
		return t, false
	}
	var claims []byte
	claims, t.Certificate, _ = bytes.Cut(content, []byte("\n"))
	err = json.Unmarshal(claims, &t)
	return t, err == nil
}

// Accessor returns the start of the hash by which audit records name the session's certificate.
func (t Token) Accessor() string {
	hash := sha256.Sum256(t.Certificate)
	return hex.EncodeToString(hash[:12])
}
