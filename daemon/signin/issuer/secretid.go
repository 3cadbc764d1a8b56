package issuer

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// This file has the secret IDs of the preset approle. They are the only proofs that Warder itself keeps, and it keeps only their hashes.

const (
	// MinSecretID is the shortest secret that an operator can store: the length of a UUID, which Vault generates.
	MinSecretID = 36
	// maxSecretIDs is how many secret IDs an issuer can have that have not expired.
	maxSecretIDs = 64
	// keepExpired is how long an expired secret ID stays listed. Its sessions end sooner.
	keepExpired = 30 * 24 * time.Hour
	// useWriteInterval is the shortest time between two updates of [SecretID.Used]. Each one conflicts with a revocation.
	useWriteInterval = time.Hour
)

// Errors of secret IDs.
var (
	ErrNoSecretID = problem.Public(problem.NotFound, "the issuer has no such secret ID",
		problem.Hint("warder issuer secret-id list shows the accessors"))
	errSecretIDExists = problem.Public(problem.AlreadyExists, "this secret ID is already stored",
		problem.Hint("to change its end, revoke it and add it again"))
)

// SecretID is the record of a shared secret. It belongs to one registration of an issuer, and ends when its workload is revoked.
type SecretID struct {
	Accessor     string             `json:"accessor"`
	Hash         string             `json:"hash"` // see hashSecretID
	Issuer       ID                 `json:"issuer"`
	Registration string             `json:"registration"`
	Identity     identity.Principal `json:"identity"`
	Created      time.Time          `json:"created"`
	CreatedBy    identity.Principal `json:"created_by"`
	Expires      time.Time          `json:"expires,omitzero"` // zero if it never does
	Used         time.Time          `json:"used,omitzero"`    // see useWriteInterval
	// Revoking means that [Store.RevokeSecretID] has begun and not finished.
	Revoking bool `json:"revoking,omitempty"`
}

// HasExpired reports whether the secret ID is refused because of its age.
func (s *SecretID) HasExpired(now time.Time) bool { return !s.Expires.IsZero() && now.After(s.Expires) }

func (s *SecretID) key() kv.Key { return secretIDKey(s.Issuer.Namespace, s.Hash) }

func secretIDKey(namespace identity.Name, hash string) kv.Key {
	return kv.K(secretIDPrefix, namespace.String(), hash)
}

// hashSecretID covers the role ID, so that one read finds the issuer. A slow hash would add nothing for a secret of this length.
func hashSecretID(roleID, secret string) string {
	hash := sha256.Sum256(fmt.Appendf(nil, "%d:%s%s", len(roleID), roleID, secret))
	return hex.EncodeToString(hash[:])
}

// ClientRoleID returns what the programs of an AppRole send as their role ID.
func (i *Issuer) ClientRoleID() string { return cmp.Or(i.RoleID, i.ID.Name.String()) }

func (i *Issuer) validateAppRole() error {
	others := []string{i.URL, i.Audience, i.Keys, i.KeysURL, i.CA, i.AccountClaim, i.PublicClientSecret}
	hasRules := len(i.Conditions) > 0 || i.SingleUse || !i.People.IsZero()
	switch {
	case hasRules || strings.Join(others, "") != "":
		return errors.New("the preset approle has only an identity, a role ID, and the settings of its tokens")
	case i.Identity.Kind != identity.Workload:
		return errors.New("the preset approle needs a workload as its identity")
	case i.Identity.Namespace != i.ID.Namespace:
		return fmt.Errorf("the issuer must be in its identity's namespace: name it %s/%s", i.Identity.Namespace, i.ID.Name)
	case !isSubject(i.ClientRoleID()):
		return errors.New("the role ID must be printable text")
	}
	return nil
}

// AppRoleTx returns an issuer that can get secret IDs.
func AppRoleTx(tx *kv.Tx, id ID) (*Issuer, error) {
	found, err := GetTx(tx, id)
	switch {
	case err != nil:
		return nil, err
	case found.Removing:
		return nil, fmt.Errorf("%w: %s", ErrNotFound, id)
	case found.Preset != AppRole:
		return nil, fmt.Errorf("%w: %s has the preset %s, and only the preset approle has secret IDs", ErrInvalid, id, found.Preset)
	}
	return found, nil
}

// AddSecretID stores the hash of a secret. It fails if the issuer was replaced since the caller has read it. With a ttl of 0, the secret
// never expires.
func (s *Store) AddSecretID(ctx context.Context, role *Issuer, secret string, ttl time.Duration, by identity.Principal) (SecretID, error) {
	now := s.cfg.Clock().UTC()
	added := SecretID{
		Accessor: strings.ToLower(rand.Text()[:16]), Hash: hashSecretID(role.ClientRoleID(), secret),
		Issuer: role.ID, Registration: role.Registration, Identity: role.Identity, Created: now, CreatedBy: by,
	}
	if ttl > 0 {
		added.Expires = now.Add(ttl)
	}
	err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		current, err := AppRoleTx(tx, role.ID)
		if err != nil {
			return err
		}
		if current.Registration != role.Registration {
			return kv.ErrConflict
		}
		if err := checkEnabled(tx, role.Identity); err != nil {
			return err
		}
		others, err := secretIDsTx(tx, kv.K(secretIDPrefix, role.ID.Namespace.String()))
		if err != nil {
			return err
		}
		others = slices.DeleteFunc(others, func(other SecretID) bool { return other.HasExpired(now) })
		if slices.ContainsFunc(others, func(other SecretID) bool { return other.Hash == added.Hash }) {
			return errSecretIDExists
		}
		if own := slices.DeleteFunc(others, func(other SecretID) bool { return other.Issuer != role.ID }); len(own) >= maxSecretIDs {
			return fmt.Errorf("%w: an issuer can have %d secret IDs; revoke one", ErrTooMany, maxSecretIDs)
		}
		return added.putOverExpired(tx)
	})
	return added, err
}

// putOverExpired stores a secret ID. If the same secret has expired, it keeps that accessor, so that a revocation ends all its sessions.
func (s *SecretID) putOverExpired(tx *kv.Tx) error {
	var expired SecretID
	if _, err := kvjson.Find(tx, s.key(), &expired); err != nil {
		return err
	}
	if expired.Registration == s.Registration && !expired.Revoking {
		s.Accessor = expired.Accessor
	}
	return kvjson.Put(tx, s.key(), s)
}

// secretIDsTx returns the secret IDs below a prefix whose issuers were neither replaced nor removed, the oldest first.
func secretIDsTx(tx *kv.Tx, prefix kv.Key) (current []SecretID, _ error) {
	all, err := kvjson.List[SecretID](tx, prefix)
	if err != nil {
		return nil, err
	}
	for _, one := range all {
		role, err := one.issuerTx(tx)
		if err != nil {
			return nil, err
		}
		if role != nil {
			current = append(current, one)
		}
	}
	slices.SortFunc(current, func(a, b SecretID) int {
		return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Accessor, b.Accessor))
	})
	return current, nil
}

// issuerTx returns nil if the secret ID's issuer was replaced or removed.
func (s *SecretID) issuerTx(tx *kv.Tx) (*Issuer, error) {
	var role Issuer
	if _, err := kvjson.Find(tx, issuerKey(s.Issuer), &role); err != nil || role.Registration != s.Registration {
		return nil, err
	}
	return &role, nil
}

// SecretIDs returns the secret IDs of an issuer, including those that have lately expired.
func (s *Store) SecretIDs(ctx context.Context, id ID) ([]SecretID, error) {
	return kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) ([]SecretID, error) { return secretIDsOf(tx, id) })
}

// HasValidSecretIDTx reports whether a program could log in with one of an issuer's secret IDs.
func (s *Store) HasValidSecretIDTx(tx *kv.Tx, id ID) bool {
	all, _ := secretIDsOf(tx, id) // other presets have none, and a damaged one lets nobody in
	return slices.ContainsFunc(all, func(one SecretID) bool { return !one.Revoking && !one.HasExpired(s.cfg.Clock()) })
}

func secretIDsOf(tx *kv.Tx, id ID) ([]SecretID, error) {
	if _, err := AppRoleTx(tx, id); err != nil {
		return nil, err
	}
	all, err := secretIDsTx(tx, kv.K(secretIDPrefix, id.Namespace.String()))
	return slices.DeleteFunc(all, func(one SecretID) bool { return one.Issuer != id }), err
}

// AllSecretIDs is [Store.SecretIDs] for all issuers.
func (s *Store) AllSecretIDs(ctx context.Context) ([]SecretID, error) {
	return kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) ([]SecretID, error) { return secretIDsTx(tx, kv.K(secretIDPrefix)) })
}

// RevokeSecretID stops the sign-ins with a secret ID, ends its sessions, and then deletes it. After an interruption, it can be repeated.
func (s *Store) RevokeSecretID(ctx context.Context, id ID, accessor string) error {
	var revoked SecretID
	err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		all, err := secretIDsOf(tx, id)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(all, func(one SecretID) bool { return one.Accessor == accessor })
		if at < 0 {
			return ErrNoSecretID
		}
		revoked = all[at]
		revoked.Revoking = true
		backup.Request(tx)
		return kvjson.Put(tx, revoked.key(), revoked)
	})
	if err != nil {
		return err
	}
	return kv.WrapPostCommitReadError(s.finishRevocation(ctx, revoked))
}

func (s *Store) finishRevocation(ctx context.Context, revoked SecretID) error {
	isOther := func(subject string) bool { return subject != revoked.Accessor }
	if err := s.cfg.Sessions.EndUnless(ctx, revoked.Issuer.String(), isOther); err != nil {
		return fmt.Errorf("end the sessions of the secret ID: %w", err)
	}
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		var current SecretID
		_, err := kvjson.Find(tx, revoked.key(), &current)
		if current.Accessor == revoked.Accessor { // a parallel call may have finished, and the secret may have been added again
			tx.Delete(revoked.key())
		}
		return err
	})
}

// FinishRevocations ends the sessions that an interrupted [Store.RevokeSecretID] has left.
func (s *Store) FinishRevocations(ctx context.Context) error {
	all, err := kvread.List[SecretID](ctx, s.cfg.DB, kv.K(secretIDPrefix))
	for _, one := range all {
		if one.Revoking {
			err = errors.Join(err, s.finishRevocation(ctx, one))
		}
	}
	return err
}

// DeleteOldSecretIDs deletes the secret IDs that have long expired, and those whose issuers were replaced or removed.
func (s *Store) DeleteOldSecretIDs(ctx context.Context, now time.Time) error {
	all, err := kvread.List[SecretID](ctx, s.cfg.DB, kv.K(secretIDPrefix))
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, s.cfg.DB, all, 32, func(tx *kv.Tx, one SecretID) error {
		if exists, err := kvjson.Find(tx, one.key(), &one); err != nil || !exists {
			return err
		}
		role, err := one.issuerTx(tx)
		if role == nil || one.HasExpired(now.Add(-keepExpired)) {
			tx.Delete(one.key())
		}
		return err
	})
}

// FollowIdentities deletes the secret IDs of a workload that is revoked. It is a [registry.Observer]. A disabled workload keeps them,
// as it keeps its keys.
func FollowIdentities(tx *kv.Tx, before, after registry.Identity) error {
	if after.Principal.Kind != identity.Workload || after.State != before.State {
		return nil
	}
	for item, err := range tx.Scan(kv.K(secretIDPrefix, after.Principal.Namespace.String())) {
		if err != nil {
			return err
		}
		if one, _ := kvjson.Decode[SecretID](item.Value); one.Identity == after.Principal { // an unreadable record authenticates nobody
			tx.Delete(item.Key)
		}
	}
	return nil
}
