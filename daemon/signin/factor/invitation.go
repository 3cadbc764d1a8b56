package factor

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// The prefixes let secret scanners recognize invitations and passwords. The digit is the format's version.
const (
	invitationPrefix = "wfi1."
	passwordPrefix   = "wfp1."
)

type storedInvitation struct {
	Hash      string           `json:"hash"`
	Expires   time.Time        `json:"expires"`
	Creator   identity.Creator `json:"creator"`
	Confirmed bool             `json:"confirmed"`
}

// Invitation permits an operator to add one factor.
type Invitation struct {
	Token   string
	Expires time.Time
	// Confirmed is false until the creator has proved a factor for this invitation. Root on a node needs no factor.
	Confirmed bool
}

// Invite creates an invitation. It replaces the operator's previous one.
func (s *Store) Invite(ctx context.Context, creator identity.Creator, operator identity.Principal, ttl time.Duration) (Invitation, error) {
	created := Invitation{Token: invitationPrefix + rand.Text(), Expires: s.clock().Add(ttl).UTC(), Confirmed: isRoot(creator)}
	err := s.changeAccount(ctx, operator, func(a *account) error {
		if len(a.Factors) >= MaxFactors {
			return ErrTooMany
		}
		a.Invitation = &storedInvitation{Hash: hashInvitation(created.Token), Expires: created.Expires, Creator: creator, Confirmed: created.Confirmed}
		return nil
	})
	if err != nil {
		return Invitation{}, err
	}
	return created, nil
}

func isRoot(creator identity.Creator) bool {
	return creator.Principal == registry.LocalSocketPrincipal()
}

// Confirm makes an invitation usable. proved must come from a proof by the invitation's creator.
func (s *Store) Confirm(ctx context.Context, token string, proved Proved) error {
	return s.update(ctx, func(tx *kv.Tx) error {
		found, err := findAccount(tx, hashInvitation(token), ErrInvitation)
		if err != nil {
			return err
		}
		if found.Invitation.Creator != (identity.Creator{Principal: proved.Operator, Epoch: proved.Epoch}) {
			return ErrInvitation
		}
		found.Invitation.Confirmed = true
		return found.save(tx)
	})
}

// Invited returns the operator who can add a factor with an invitation. The invitation stays valid.
func (s *Store) Invited(ctx context.Context, token string) (operator identity.Principal, err error) {
	if err := s.db.Barrier(ctx); err != nil {
		return operator, err
	}
	found, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (*account, error) { return s.findInvited(tx, token) })
	if err != nil {
		return operator, err
	}
	return found.Operator, nil
}

// findInvited returns the account of a usable invitation, or ErrInvitation.
func (s *Store) findInvited(tx *kv.Tx, token string) (*account, error) {
	found, err := findAccount(tx, hashInvitation(token), ErrInvitation)
	if err != nil {
		return nil, err
	}
	invitation := found.Invitation
	if !invitation.Confirmed || !s.clock().Before(invitation.Expires) {
		return nil, ErrInvitation
	}
	if isRoot(invitation.Creator) {
		return found, nil
	}
	if err := registry.CheckCreatorTx(tx, invitation.Creator); errors.Is(err, registry.ErrEpoch) {
		return nil, ErrInvitation
	} else if err != nil {
		return nil, err
	}
	return found, nil
}

// redeem deletes an invitation and stores a factor, in one transaction. A factor without a name is named after its kind.
func (s *Store) redeem(ctx context.Context, token string, added storedFactor) (Info, error) {
	added.Created = s.clock().UTC()
	unnamed := added.Name.IsZero()
	err := s.update(ctx, func(tx *kv.Tx) error {
		found, err := s.findInvited(tx, token)
		if err != nil {
			return err
		}
		if unnamed {
			added.Name = found.unusedName(added.Kind)
		}
		if found.indexOfName(added.Name) >= 0 || found.indexOfHash(added.Hash) >= 0 {
			return fmt.Errorf("%w: %s", ErrExists, added.Name)
		}
		found.Factors, found.Invitation = append(found.Factors, added), nil
		return found.save(tx)
	})
	if err != nil {
		return Info{}, err
	}
	return added.Info, nil
}

func (a *account) unusedName(kind Kind) identity.Name {
	name := identity.MustName(string(kind))
	for n := 2; a.indexOfName(name) >= 0; n++ {
		name = identity.MustName(fmt.Sprintf("%s-%d", kind, n))
	}
	return name
}
