package factor

import (
	"context"
	"errors"
	"slices"

	"warder/api/challenge"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// Proof shows that the caller has a factor. It contains either Nonce and Assertion, or Password and Code.
type Proof struct {
	Nonce     []byte // from [Store.Nonce]
	Assertion []byte // the security key's response (WebAuthn Level 3, AuthenticationResponseJSON)

	Password, Code string
}

// Proved identifies the factor to which a proof belongs.
type Proved struct {
	Operator identity.Principal
	Epoch    uint64
	Name     identity.Name
	Kind     Kind
}

// Prove verifies a proof and uses it up in the whole cluster. A security key must have signed the challenge for purpose.
//
// For a right password with a wrong code, Prove returns both the factor and an error. The audit log can then name the operator.
func (s *Store) Prove(ctx context.Context, proof Proof, purpose challenge.Purpose) (Proved, error) {
	if len(proof.Assertion) > 0 {
		return s.proveKey(ctx, proof, purpose)
	}
	if proof.Password == "" && proof.Code == "" {
		return Proved{}, noProofError{s}
	}
	return s.useFactor(ctx, hashPassword(proof.Password), func(f *storedFactor) error { return f.useCode(proof.Code, s.clock()) })
}

// CheckExistsTx returns ErrRefused unless the operator has the named factor. Callers use it to detect a removal since [Store.Prove].
func CheckExistsTx(tx *kv.Tx, operator identity.Principal, name string) error {
	found, err := loadAccount(tx, operator)
	if err == nil && !slices.ContainsFunc(found.Factors, func(f storedFactor) bool { return f.Name.String() == name }) {
		return ErrRefused
	}
	return err
}

// errWrongCode is a refusal that has changed the factor's count of wrong codes.
var errWrongCode = errors.New("wrong code")

// useFactor calls use with the factor that has the hash, and stores the changed factor.
//
// The caller learns whether a code was right only after the attempt is committed. So parallel guesses on several nodes cannot exceed the limit.
func (s *Store) useFactor(ctx context.Context, hash string, use func(*storedFactor) error) (proved Proved, err error) {
	var refusal error
	err = s.update(ctx, func(tx *kv.Tx) error {
		found, err := findAccount(tx, hash, ErrRefused)
		if err != nil {
			return err
		}
		f := &found.Factors[found.indexOfHash(hash)]
		proved = Proved{Operator: found.Operator, Epoch: found.Epoch, Name: f.Name, Kind: f.Kind}
		if refusal = use(f); refusal == nil {
			f.LastUsed = s.clock().UTC()
		} else if !errors.Is(refusal, errWrongCode) {
			return refusal
		}
		return found.save(tx)
	})
	if err == nil && refusal != nil {
		err = ErrRefused
	}
	return proved, err
}
