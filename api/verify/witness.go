package verify

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
	"unicode"

	"golang.org/x/mod/sumdb/note"
)

// ErrNoCosignature means that a checkpoint lacks a valid cosignature of a witness.
var ErrNoCosignature = errors.New("the checkpoint has no valid cosignature")

// Witness is the public key of a witness: a server outside the cluster that cosigns a checkpoint only if it continues the last one.
type Witness struct{ verifier cosignatureVerifier }

// ParseWitness parses a verifier key of the form NAME+ID+KEY, for Ed25519 cosignatures (C2SP tlog-cosignature).
func ParseWitness(text string) (Witness, error) {
	const cosignatureV1 = 4
	name, rest, _ := strings.Cut(text, "+")
	id, encoded, _ := strings.Cut(rest, "+")
	key, err := base64.StdEncoding.DecodeString(encoded)
	hash := sha256.Sum256(append([]byte(name+"\n"), key...))
	isName := name != "" && !strings.ContainsFunc(name, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	if err != nil || !isName || len(key) != 1+ed25519.PublicKeySize || key[0] != cosignatureV1 || id != fmt.Sprintf("%x", hash[:4]) {
		return Witness{}, errors.New("a witness's key must have the form NAME+ID+KEY, for Ed25519 cosignatures (type 4)")
	}
	return Witness{cosignatureVerifier{name, binary.BigEndian.Uint32(hash[:]), key[1:]}}, nil
}

// Name returns the name in the witness's key.
func (w Witness) Name() string { return w.verifier.name }

// Cosignature is a witness's statement that, at Time, it knew no longer log than that of a checkpoint.
type Cosignature struct {
	Line string // as in a signed checkpoint, with its line end
	Time time.Time
}

// Verify returns the witness's cosignature in a signed checkpoint, or [ErrNoCosignature]. It ignores other signatures.
func (w Witness) Verify(signed []byte) (Cosignature, error) {
	opened, err := note.Open(signed, note.VerifierList(w.verifier))
	if err != nil {
		return Cosignature{}, fmt.Errorf("%w of %s", ErrNoCosignature, w.Name())
	}
	signature := opened.Sigs[0]
	raw, _ := base64.StdEncoding.DecodeString(signature.Base64) // it was verified
	at := time.Unix(int64(binary.BigEndian.Uint64(raw[4:])), 0).UTC()
	return Cosignature{Line: fmt.Sprintf("— %s %s\n", signature.Name, signature.Base64), Time: at}, nil
}

// cosignatureVerifier implements [note.Verifier]. A signature is a time in Unix seconds as u64, and 64 bytes of Ed25519.
type cosignatureVerifier struct {
	name string
	hash uint32
	key  ed25519.PublicKey
}

func (v cosignatureVerifier) Name() string    { return v.name }
func (v cosignatureVerifier) KeyHash() uint32 { return v.hash }

func (v cosignatureVerifier) Verify(text, signature []byte) bool {
	if len(signature) != 8+ed25519.SignatureSize {
		return false
	}
	seconds := binary.BigEndian.Uint64(signature)
	return seconds <= math.MaxInt64 && ed25519.Verify(v.key, fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s", seconds, text), signature[8:])
}
