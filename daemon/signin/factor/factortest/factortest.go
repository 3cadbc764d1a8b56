// Package factortest simulates security keys and authenticator apps for tests.
package factortest

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/protocol/webauthncbor"
	"github.com/pquerna/otp/totp"
)

// Code returns what an authenticator app shows at a time. It uses another implementation than the daemon.
func Code(secret []byte, at time.Time) string {
	return must(totp.GenerateCode(base32.StdEncoding.EncodeToString(secret), at))
}

// Key is a security key in a browser. Tests change its fields to make it misbehave.
type Key struct {
	ID                   []byte
	Private              ed25519.PrivateKey
	Origin, RelyingParty string
	Flags                protocol.AuthenticatorFlags
	Counter              uint32
}

// NewKey returns a key that behaves correctly. Like many passkeys, it does not count its signatures.
func NewKey() Key {
	seed := sha256.Sum256([]byte(rand.Text()))
	return Key{
		ID: []byte(rand.Text()), Private: ed25519.NewKeyFromSeed(seed[:]), Origin: "http://localhost:4711", RelyingParty: "localhost",
		Flags: protocol.FlagUserPresent | protocol.FlagUserVerified,
	}
}

// Register returns the result of navigator.credentials.create as JSON.
func (k Key) Register(challenge []byte) []byte {
	k.Flags |= protocol.FlagAttestedCredentialData
	public := must(webauthncbor.Marshal(map[int]any{1: 1, 3: -8, -1: 6, -2: []byte(k.Private.Public().(ed25519.PublicKey))})) // RFC 9053, section 7.2
	model := make([]byte, 16)
	data := slices.Concat(k.authenticatorData(), model, []byte{0, byte(len(k.ID))}, k.ID, public)
	attestation := must(webauthncbor.Marshal(map[string]any{"fmt": "none", "attStmt": map[string]any{}, "authData": data}))
	return k.response(k.clientData("webauthn.create", challenge), fmt.Sprintf(`"attestationObject":%q`, encode(attestation)))
}

// Sign returns the result of navigator.credentials.get as JSON.
func (k Key) Sign(challenge []byte) []byte {
	client, data := k.clientData("webauthn.get", challenge), k.authenticatorData()
	hash := sha256.Sum256(client)
	signature := ed25519.Sign(k.Private, slices.Concat(data, hash[:]))
	return k.response(client, fmt.Sprintf(`"authenticatorData":%q,"signature":%q`, encode(data), encode(signature)))
}

func (k Key) authenticatorData() []byte {
	hash := sha256.Sum256([]byte(k.RelyingParty))
	return binary.BigEndian.AppendUint32(append(hash[:], byte(k.Flags)), k.Counter)
}

func (k Key) clientData(ceremony string, challenge []byte) []byte {
	return fmt.Appendf(nil, `{"type":%q,"challenge":%q,"origin":%q}`, ceremony, encode(challenge), k.Origin)
}

func (k Key) response(clientData []byte, fields string) []byte {
	return fmt.Appendf(nil, `{"type":"public-key","id":%q,"rawId":%[1]q,"response":{"clientDataJSON":%q,%s}}`, encode(k.ID), encode(clientData), fields)
}

func encode(data []byte) string { return base64.RawURLEncoding.EncodeToString(data) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
