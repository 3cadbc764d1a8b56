package factor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// MaxFactors is the largest number of factors that an operator can have.
const MaxFactors = 8

// Errors of this package.
var (
	ErrRefused    = problem.Public(problem.FactorRefused, "the security key, password or code is wrong, or this proof was already used")
	ErrNoProof    = problem.Public(problem.FactorRefused, "the request contains no proof of a security key or an authenticator app")
	ErrLocked     = problem.Public(problem.FactorLocked, "this authenticator app is locked after too many wrong codes")
	ErrInvitation = problem.Public(problem.Unauthenticated, "the invitation token is unknown, unconfirmed, used or expired",
		problem.Hint("ask an operator for a new invitation: warder factor invite IDENTITY"))
	ErrInvalid  = problem.Public(problem.InvalidArgument, "invalid factor")
	ErrDisabled = problem.Public(problem.IllegalState, "a disabled operator has no factors")
	ErrNotFound = problem.Public(problem.NotFound, "no such factor")
	ErrExists   = problem.Public(problem.AlreadyExists, "the factor already exists")
	ErrTooMany  = problem.Public(problem.LimitReached, fmt.Sprintf("an operator can have at most %d factors", MaxFactors))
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
	derive keyring.DeriveFunc
	clock  func() time.Time
}

// New returns the factors that are stored in db.
func New(db *kv.DB, derive keyring.DeriveFunc, clock func() time.Time) *Store {
	return &Store{db: db, derive: derive, clock: clock}
}

// List returns an operator's factors, the oldest first.
func (s *Store) List(ctx context.Context, operator identity.Principal) (factors []Info, err error) {
	found, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (*account, error) { return loadAccount(tx, operator) })
	if err != nil {
		return nil, err
	}
	for _, f := range found.Factors {
		factors = append(factors, f.Info)
	}
	return factors, nil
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
		count := len(found.Factors)
		if err := change(found); err != nil {
			return err
		}
		if len(found.Factors) < count {
			backup.Request(tx)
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
