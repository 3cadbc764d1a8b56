package lease

import (
	"crypto/aes"
	"crypto/cipher"
	"fmt"
	"strings"
)

// A stand-in replaces a broker's token, such as a listen key. It begins with the lease, so that the agent finds it and any node can read it:
//
//	lease │ "0" │ base32(nonce │ AES-256-GCM(content))
//
// The key is derived from the lease. The nonce is a MAC of the content, so a token always has the same stand-in: bots compare them.

const standInSeparator = "0" // not a digit of base32

// StandIns creates and reads the stand-ins of one lease.
type StandIns struct {
	lease    string
	aead     cipher.AEAD
	nonceKey [32]byte
}

// StandIns returns the stand-ins of a lease.
func (s *Service) StandIns(text string) (*StandIns, error) {
	k, err := s.keys()
	if err != nil {
		return nil, err
	}
	secret := k.deriveSecret(text)("stand-ins") // no field has a hyphen in its name
	block, err := aes.NewCipher(secret[:32])
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(block)
	return &StandIns{lease: text, aead: aead, nonceKey: [32]byte(secret[32:])}, err
}

// Seal returns the stand-in for a content.
func (s *StandIns) Seal(content []byte) string {
	nonce := mac(s.nonceKey, content)[:s.aead.NonceSize()]
	return s.lease + standInSeparator + encoding.EncodeToString(s.aead.Seal(nonce, nonce, content, nil))
}

// Open returns the content of a stand-in. The error wraps [ErrInvalid] if the stand-in does not belong to the lease.
func (s *StandIns) Open(standIn string) ([]byte, error) {
	encoded, isOwn := strings.CutPrefix(standIn, s.lease+standInSeparator)
	sealed, err := encoding.DecodeString(encoded)
	if size := s.aead.NonceSize(); isOwn && err == nil && len(sealed) > size {
		if content, err := s.aead.Open(nil, sealed[:size], sealed[size:], nil); err == nil {
			return content, nil
		}
	}
	return nil, fmt.Errorf("%w: the token was issued for another lease; request a new token", ErrInvalid)
}
