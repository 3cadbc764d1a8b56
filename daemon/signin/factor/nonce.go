package factor

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"time"

	warderv1 "warder/api/warder/v1"
)

const nonceLifetime = 5 * time.Minute

// Nonce returns a value for a security key's challenge. Every node of this cluster can verify it, so nothing is stored.
//
//	time of issue (Unix nanoseconds, 8 bytes, big-endian) | HMAC-SHA-256 of these bytes
func (s *Store) Nonce() ([]byte, error) { return s.nonceAt(s.clock().UnixNano()) }

// noProofError is [ErrNoProof] with a nonce for the next attempt. Nonces have no RPC of their own, because strangers could fill the audit log with it.
type noProofError struct{ store *Store }

func (noProofError) Error() string { return ErrNoProof.Error() }
func (noProofError) Unwrap() error { return ErrNoProof }

func (e noProofError) AddDetails(info *warderv1.ErrorInfo) {
	info.Nonce, _ = e.store.Nonce() // fails only if the node was just sealed
}

func (s *Store) nonceAt(issued int64) ([]byte, error) {
	key, err := s.derive("factor nonces")
	if err != nil {
		return nil, err
	}
	nonce := binary.BigEndian.AppendUint64(nil, uint64(issued))
	mac := hmac.New(sha256.New, key[:])
	mac.Write(nonce)
	return mac.Sum(nonce), nil
}

// verifyNonce returns a nonce's time of issue, or ErrRefused.
func (s *Store) verifyNonce(nonce []byte) (issued int64, err error) {
	if len(nonce) != 8+sha256.Size {
		return 0, ErrRefused
	}
	issued = int64(binary.BigEndian.Uint64(nonce))
	want, err := s.nonceAt(issued)
	if err != nil {
		return 0, err
	}
	if !hmac.Equal(nonce, want) || s.clock().Sub(time.Unix(0, issued)).Abs() >= nonceLifetime {
		return 0, ErrRefused
	}
	return issued, nil
}
