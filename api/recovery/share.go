package recovery

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
)

// MaxShares is the largest number of shares of one key.
const MaxShares = 15

// The errors of [Combine] and [ParseShare].
var (
	ErrInvalidShare   = errors.New("invalid share")
	ErrDuplicateShare = errors.New("duplicate share")
	ErrOtherSetup     = errors.New("share of another recovery set-up")
	ErrTooFewShares   = errors.New("too few shares")
)

// Share is one holder's part of a recovery key. Only [Share.Words] reveals it.
type Share struct {
	keyID     [idSize]byte
	threshold byte
	index     byte
	value     func() [KeySize]byte // a function, because fmt never prints what a function returns
}

// KeyID returns the ID of the share's recovery key.
func (s Share) KeyID() string { return hex.EncodeToString(s.keyID[:]) }

// Threshold returns the number of shares that [Combine] needs.
func (s Share) Threshold() int { return int(s.threshold) }

// Index returns the share's number, starting at 1.
func (s Share) Index() int { return int(s.index) }

// CheckThreshold returns an error unless a key can be split into count shares with this threshold.
func CheckThreshold(threshold, count int) error {
	if count < 1 || count > MaxShares {
		return fmt.Errorf("there must be 1 to %d holders, not %d", MaxShares, count)
	}
	if threshold < 1 || threshold > count {
		return fmt.Errorf("the threshold must be between 1 and the number of holders (%d), not %d", count, threshold)
	}
	return nil
}

// Split divides a key into count shares with Shamir's secret sharing. Any set of threshold shares yields the key. Fewer shares reveal only
// the key's ID.
func Split(key Key, threshold, count int) ([]Share, error) {
	if err := CheckThreshold(threshold, count); err != nil {
		return nil, err
	}
	// Each byte of the key is the constant term of its own random polynomial. Share x contains the polynomials' values at x.
	coefficients := make([][KeySize]byte, threshold)
	defer clear(coefficients)
	coefficients[0] = key.secret()
	for i := 1; i < threshold; i++ {
		_, _ = rand.Read(coefficients[i][:]) // never returns an error: if it fails, crypto/rand ends the process
	}
	id := key.Public().id()
	shares := make([]Share, count)
	for i := range shares {
		x := byte(i + 1)
		shares[i] = Share{keyID: id, threshold: byte(threshold), index: x, value: hide(evaluate(coefficients, x))}
	}
	return shares, nil
}

// evaluate returns the polynomials' values at x (Horner's method).
func evaluate(coefficients [][KeySize]byte, x byte) (values [KeySize]byte) {
	for _, coefficient := range slices.Backward(coefficients) {
		for i := range values {
			values[i] = multiply(values[i], x) ^ coefficient[i]
		}
	}
	return values
}

// Combine computes the key from its shares. It uses all of them, so it also detects a changed share beyond the threshold.
// It returns [ErrTooFewShares] only if it finds no other fault.
func Combine(shares []Share) (Key, error) {
	if len(shares) == 0 {
		return Key{}, fmt.Errorf("%w: got none", ErrTooFewShares)
	}
	first := shares[0]
	var seen [MaxShares + 1]bool
	for _, share := range shares {
		if share.keyID != first.keyID {
			return Key{}, fmt.Errorf("%w: it has key ID %s, but the first share has key ID %s", ErrOtherSetup, share.KeyID(), first.KeyID())
		}
		if seen[share.index] {
			return Key{}, fmt.Errorf("%w: got share %d twice", ErrDuplicateShare, share.index)
		}
		seen[share.index] = true
	}
	if len(shares) < first.Threshold() {
		return Key{}, fmt.Errorf("%w: got %d, but recovery key %s needs %d", ErrTooFewShares, len(shares), first.KeyID(), first.threshold)
	}
	key := Key{secret: hide(interpolate(shares))}
	if key.Public().id() != first.keyID {
		return Key{}, fmt.Errorf("%w: the shares do not yield recovery key %s, so one of them was changed", ErrInvalidShare, first.KeyID())
	}
	return key, nil
}

// interpolate returns the polynomials' values at 0 (Lagrange interpolation). The shares must have different indexes.
func interpolate(shares []Share) (secret [KeySize]byte) {
	for _, share := range shares {
		weight := byte(1)
		for _, other := range shares {
			if other.index != share.index {
				weight = multiply(weight, multiply(other.index, invert(other.index^share.index)))
			}
		}
		for i, value := range share.value() {
			secret[i] ^= multiply(weight, value)
		}
	}
	return secret
}
