package factor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/identity"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// MaxFactors is the largest number of factors that an operator can have.
const MaxFactors = 8

// The texts of these errors are safe to return to callers.
var (
	ErrRefused    = errors.New("the security key, password or code is wrong, or this proof was already used")
	ErrNoProof    = errors.New("the request contains no proof of a security key or an authenticator app")
	ErrLocked     = errors.New("this authenticator app is locked after too many wrong codes")
	ErrInvitation = errors.New("the invitation token is unknown, unconfirmed, used or expired")
	ErrInvalid    = errors.New("invalid factor")
	ErrDisabled   = errors.New("a disabled operator has no factors")
	ErrNotFound   = errors.New("no such factor")
	ErrExists     = errors.New("the factor already exists")
	ErrTooMany    = fmt.Errorf("an operator can have at most %d factors", MaxFactors)
)

// Kind is the kind of a factor. Policies see the same texts.
type Kind string

// The kinds of factors.
const (
	SecurityKey Kind = identity.MethodSecurityKey
	TOTP        Kind = identity.MethodTOTP
)

// Info describes a factor without its secrets.
type Info struct {
	Name        identity.Name `json:"name"`
	Kind        Kind          `json:"kind"`
	Created     time.Time     `json:"created"`
	LastUsed    time.Time     `json:"last_used,omitzero"`
	WrongCodes  uint32        `json:"wrong_codes,omitempty"` // since the last right code
	LockedUntil time.Time     `json:"locked_until,omitzero"`
}

// Store holds the factors of all operators. It is safe for concurrent use.
type Store struct {
	db     *kv.DB
	holder *keyring.Holder
	clock  func() time.Time
}

// New returns the factors that are stored in db.
func New(db *kv.DB, holder *keyring.Holder, clock func() time.Time) *Store {
	return &Store{db: db, holder: holder, clock: clock}
}

// List returns an operator's factors, the oldest first.
func (s *Store) List(ctx context.Context, operator identity.Principal) (factors []Info, err error) {
	err = s.db.View(ctx, func(tx *kv.Tx) error {
		found, err := loadAccount(tx, operator)
		if err != nil {
			return err
		}
		for _, f := range found.Factors {
			factors = append(factors, f.Info)
		}
		return nil
	})
	return factors, err
}

// Remove deletes one factor. It also deletes the operator's open invitation, which a thief may have confirmed with that factor.
func (s *Store) Remove(ctx context.Context, operator identity.Principal, name identity.Name) error {
	return s.changeAccount(ctx, operator, func(a *account) error {
		at := a.indexOfName(name)
		if at < 0 {
			return fmt.Errorf("%w: %s of %s", ErrNotFound, name, operator)
		}
		a.Factors, a.Invitation = slices.Delete(a.Factors, at, at+1), nil
		return nil
	})
}

// Reset deletes all factors of an operator, and the open invitation.
func (s *Store) Reset(ctx context.Context, operator identity.Principal) error {
	return s.changeAccount(ctx, operator, func(a *account) error {
		a.Factors, a.Invitation = nil, nil
		return nil
	})
}

func (s *Store) changeAccount(ctx context.Context, operator identity.Principal, change func(*account) error) error {
	return s.update(ctx, func(tx *kv.Tx) error {
		found, err := loadAccount(tx, operator)
		if err != nil {
			return err
		}
		if err := change(found); err != nil {
			return err
		}
		return found.save(tx)
	})
}

// update runs a transaction on the latest state. The previous step of an enrolment may have run on another node a moment ago.
func (s *Store) update(ctx context.Context, fn func(*kv.Tx) error) error {
	if err := s.db.Barrier(ctx); err != nil {
		return err
	}
	return s.db.Update(ctx, fn)
}
