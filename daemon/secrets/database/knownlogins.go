package database

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/database/engine"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// keepEnded is how long the record of a refused login stays, because a failover can bring the login back.
const keepEnded = 30 * 24 * time.Hour

// KnownLogin is a login that Warder has made or adopted. It outlives its secret and its role. It has no password.
type KnownLogin struct {
	Name     string `json:"name"`
	Database ID     `json:"database"`
	// Role, MemberOf and Secrets are zero for a login that [Store.Check] has found in the server. Warder has made it for the first secret.
	Role      identity.Name   `json:"role,omitzero"`
	MemberOf  string          `json:"member_of,omitempty"`
	Secrets   []identity.Name `json:"secrets,omitempty"`
	IsAdopted bool            `json:"adopted,omitempty"` // somebody else has made it, so Warder never changes it
	Enabled   time.Time       `json:"enabled,omitzero"`  // when it got its password, if that is known
	Mark      string          `json:"mark,omitempty"`    // of that password: see [Store.mark]
	SeenAt    engine.History  `json:"seen_at,omitzero"`  // of the server where it was enabled at the last check
	Ended     time.Time       `json:"ended,omitzero"`    // zero while it may work
	IsRevoked bool            `json:"revoked,omitempty"` // by Warder
	// Copies has the other secrets that have had the present password, each with the time at which it was last replaced or deleted there.
	Copies map[string]time.Time `json:"copies,omitempty"`
	OwnSettings
}

func (k KnownLogin) key() kv.Key {
	return kv.K(loginPrefix, k.Database.Namespace.String(), k.Database.Name.String(), k.Name)
}

// MayBeOf reports whether a secret of the database's namespace may have had the login.
func (k KnownLogin) MayBeOf(secret identity.Name) bool {
	return slices.Contains(k.Secrets, secret) || len(k.Secrets) == 0 && strings.HasPrefix(k.Name, loginPrefixOf(secret.String()))
}

// WasMadeForAnother reports whether a secret has the login only as a copy.
func (k KnownLogin) WasMadeForAnother(namespace, secret identity.Name) bool {
	return !k.IsAdopted && k.Database.Namespace == namespace && slices.Index(k.Secrets, secret) > 0
}

// HasPassword reports whether Warder has last given this password to the login.
func (k KnownLogin) HasPassword(password string) bool {
	return strings.HasSuffix(k.Mark, digestOf(password))
}

// Remedy says how to end a login that no secret has.
func (k KnownLogin) Remedy(tx *kv.Tx) string {
	roles, _ := kvjson.List[Role](tx, below(rolePrefix, k.Database.Namespace)) // the first advice needs none
	roles = slices.DeleteFunc(roles, func(r Role) bool { return r.Database != k.Database.Name })
	if k.IsAdopted || len(roles) == 0 {
		return "drop it and end its sessions; to notice that in MySQL or MariaDB, the administrator needs SELECT (User) ON mysql.user"
	}
	role := roles[max(0, slices.IndexFunc(roles, func(r Role) bool { return r.Name == k.Role }))]
	return fmt.Sprintf("when no program or other cluster uses it, run warder database revoke %s --user %s", role.ID, k.Name)
}

// Logins returns the known logins of a namespace, or for the zero name those of all.
func Logins(tx *kv.Tx, namespace identity.Name) ([]KnownLogin, error) {
	return kvjson.List[KnownLogin](tx, below(loginPrefix, namespace))
}

// ChangeLogin modifies the record of a login. A new record has only its name and database. An adopted login that has ended is forgotten.
func ChangeLogin(tx *kv.Tx, database ID, name string, modify func(*KnownLogin)) error {
	k := KnownLogin{Name: name, Database: database}
	found, err := kvjson.Find(tx, k.key(), &k)
	old := k
	modify(&k)
	switch {
	case err != nil, found && reflect.DeepEqual(old, k):
		return err
	case k.IsAdopted && !k.Ended.IsZero():
		tx.Delete(k.key())
		return nil
	}
	return kvjson.Put(tx, k.key(), k)
}

func (s *Store) noteLogin(ctx context.Context, database ID, name string, modify func(*KnownLogin)) error {
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return ChangeLogin(tx, database, name, modify) })
}

// holder returns what [Config.HeldLogins] says about a login, or ErrChanged if its record is no longer k.
func (s *Store) holder(ctx context.Context, k KnownLogin) (password string, isHeld bool, err error) {
	err = s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		for _, secret := range slices.Backward(k.Secrets) {
			held, err := s.cfg.HeldLogins(tx, k.Database.Namespace, secret)
			if err != nil {
				return err
			} else if found, exists := held[k.Name]; exists {
				password, isHeld = found, true
			}
		}
		return k.checkStored(tx)
	})
	return password, isHeld, err
}

func (k KnownLogin) checkStored(tx *kv.Tx) error {
	stored, err := kvread.Require[KnownLogin](tx, k.key(), ErrChanged)
	if err == nil && !reflect.DeepEqual(stored, k) {
		return ErrChanged
	}
	return err
}

// checkLogins compares the records with the server, and repeats what a failover has lost. It adds the logins in use to roleOfUser.
// Each warning has the form "problem; remedy".
func (s *Store) checkLogins(ctx context.Context, conn engine.Conn, d Database, roleOfUser map[string]string) (warnings []string, _ error) {
	records, err := kvread.List[KnownLogin](ctx, s.cfg.DB, kv.K(loginPrefix)) // before the server, which gets each change first
	if err != nil {
		return nil, err
	}
	states, isComplete, err := conn.Logins(ctx, "")
	connected, sessionsErr := conn.Connected(ctx)
	if err := errors.Join(err, sessionsErr); err != nil {
		return nil, serverError(ErrUnavailable, err)
	}
	isKnown := map[string]bool{}
	for _, k := range records {
		isKnown[k.Name] = true // two entries can lead to one server
		if k.Database != d.ID {
			continue
		}
		isGone := isComplete && !states[k.Name].CanLogIn && !slices.Contains(connected, k.Name)
		isHeld, err := s.checkLogin(ctx, conn, &k, states[k.Name], isGone)
		switch {
		case errors.Is(err, ErrUnavailable):
			warnings = append(warnings, fmt.Sprintf("a failover has lost the last change of the login %s; Warder tries again (%s)", k.Name, err))
		case err != nil, k.IsAdopted, !k.Ended.IsZero(): // the next check repeats what has failed
		case !isHeld:
			remedy, _ := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (string, error) { return k.Remedy(tx), nil })
			warnings = append(warnings, fmt.Sprintf("the login %s may still work, but no secret has it; %s", k.Name, remedy))
		case k.MemberOf != "":
			roleOfUser[k.Name] = k.MemberOf
		}
	}
	for name, state := range states {
		isOfOtherCluster := state.Mark != "" && !strings.HasPrefix(state.Mark, s.namePrefix)
		if state.IsOwn && state.CanLogIn && !isOfOtherCluster && !isKnown[name] { // the next check names it
			err = errors.Join(err, s.noteLogin(ctx, d.ID, name, func(*KnownLogin) {}))
		}
	}
	return warnings, err
}

// checkLogin updates k and its record.
func (s *Store) checkLogin(ctx context.Context, conn engine.Conn, k *KnownLogin, state engine.LoginState, isGone bool) (bool, error) {
	old, now := *k, s.cfg.Clock()
	password, isHeld, err := s.holder(ctx, old)
	if err != nil {
		return false, err
	}
	hasPassword := k.Mark != "" && state.Mark == k.Mark
	hasFailedOver := k.SeenAt != engine.History{} && k.SeenAt != conn.History()
	isLockedByOthers := state.Mark != "" && !state.CanLogIn // a revocation removes the mark
	k.SeenAt = engine.History{}
	switch {
	case k.IsRevoked && hasPassword:
		err = s.repeat(ctx, conn, old, "RevokeLogin", password, func() error { return conn.DisableLogin(ctx, k.Name) })
	case !k.IsRevoked && !hasPassword && hasFailedOver && !isLockedByOthers && s.mark(password) == k.Mark:
		enable := func() error { return conn.EnableLogin(ctx, k.Name, password, k.MemberOf, k.Mark) }
		err = s.repeat(ctx, conn, old, "CreateLogin", password, enable)
		k.SeenAt = conn.History()
	case hasPassword && state.CanLogIn:
		k.SeenAt, k.Ended = conn.History(), time.Time{}
	case state.IsOwn && state.CanLogIn:
		k.Ended = time.Time{}
	case isGone && k.Ended.IsZero():
		k.Ended = now
	}
	isObsolete := !k.Ended.IsZero() && (k.IsAdopted || now.Sub(k.Ended) > keepEnded)
	if err != nil || !isObsolete && reflect.DeepEqual(old, *k) {
		return isHeld, err
	}
	return isHeld, s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if err := old.checkStored(tx); err != nil || isObsolete {
			tx.Delete(k.key())
			return err
		}
		return kvjson.Put(tx, k.key(), k)
	})
}

// repeat changes a login outside a rotation, unless a rotation has got to it meanwhile.
func (s *Store) repeat(ctx context.Context, conn engine.Conn, k KnownLogin, step, password string, change func() error) error {
	if err := takeOver(ctx, conn, k.Name, func() error { return s.cfg.DB.Barrier(ctx) }); err != nil {
		return err
	}
	if current, _, err := s.holder(ctx, k); err != nil || current != password {
		return ErrChanged
	}
	if err := s.cfg.AuditLogin(ctx, step, k); err != nil {
		return err
	}
	return serverError(ErrUnavailable, change())
}

// RevokeLogin disables a login that Warder has made, and that no secret has. If the login's role is gone or unknown, each role of its
// database can end it.
func (s *Store) RevokeLogin(ctx context.Context, role ID, name string) error {
	r, d, err := s.role(ctx, role)
	if err != nil {
		return err
	}
	k, found, err := kvread.Find[KnownLogin](ctx, s.cfg.DB, KnownLogin{Name: name, Database: d.ID}.key())
	if err != nil {
		return err
	}
	_, _, err = s.role(ctx, ID{role.Namespace, k.Role})
	isOfRole := k.Role == r.Name || k.Role.IsZero() || errors.Is(err, ErrNoRole)
	if !found || k.IsAdopted || !isOfRole {
		return ErrNotOfRole
	}
	return s.DisableLogin(ctx, Login{Role: role, Name: name}, func() error {
		_, isHeld, err := s.holder(ctx, k)
		if isHeld {
			return fmt.Errorf("%w: a secret still has this login; rotate or delete that secret", ErrInUse)
		}
		return err
	})
}
