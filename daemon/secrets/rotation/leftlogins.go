package rotation

import (
	"context"
	"errors"
	"slices"
	"strings"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const leftLoginPrefix = "secret-left-login"

// leftLogin is a login that Warder has made for a deleted secret. It is revoked once that secret can no longer be restored.
type leftLogin struct {
	Secret   credential.Handle `json:"secret"`
	Database database.ID       `json:"database"`
	Login    string            `json:"login"`
}

func leftLoginsOf(h credential.Handle) kv.Key {
	return kv.K(leftLoginPrefix, h.Namespace.String(), h.Name.String())
}

func (l leftLogin) key() kv.Key {
	return kv.K(leftLoginPrefix, l.Secret.Namespace.String(), l.Secret.Name.String(), l.Login)
}

// leaveLogins hands the logins of a secret that is being deleted to [Store.RevokeLeftLogins]. The record needs no values.
func (r *Record) leaveLogins(tx *kv.Tx) error {
	if !r.isDatabase() {
		return nil
	}
	logins, err := database.Logins(tx, r.Secret.Namespace)
	for _, k := range logins {
		if k.IsAdopted || k.IsRevoked {
			continue
		}
		if slices.Contains(k.Secrets, r.Secret.Name) {
			left := leftLogin{r.Secret, k.Database, k.Name}
			err = errors.Join(err, kvjson.Put(tx, left.key(), left))
		}
	}
	return err
}

// keepLeftLogins undoes [Record.leaveLogins] for a restored secret, whose programs may use either login.
func keepLeftLogins(tx *kv.Tx, h credential.Handle) error {
	all, err := kvjson.List[leftLogin](tx, leftLoginsOf(h))
	for _, left := range all {
		tx.Delete(left.key())
	}
	return err
}

// AwaitLeftLogin waits until a deleted secret has left a login.
func (s *Store) AwaitLeftLogin(ctx context.Context) {
	kvread.AwaitAny(ctx, s.DB, kv.K(leftLoginPrefix))
}

// RevokeLeftLogins revokes the logins of the secrets that can no longer be restored. The leader calls it regularly.
func (s *Store) RevokeLeftLogins(ctx context.Context) error {
	_, err := s.revokeLeft(ctx, kv.K(leftLoginPrefix))
	return err
}

// RevokeLoginsOf is [Store.RevokeLeftLogins] for one secret. It returns the logins that remain for later.
func (s *Store) RevokeLoginsOf(ctx context.Context, h credential.Handle) (remaining []string) {
	remaining, _ = s.revokeLeft(ctx, leftLoginsOf(h)) // the leader tries again
	return remaining
}

func (s *Store) revokeLeft(ctx context.Context, prefix kv.Key) (remaining []string, _ error) {
	all, failures := kvread.List[leftLogin](ctx, s.DB, prefix)
	for _, left := range all {
		isDone, err := s.revokeIfDue(ctx, left)
		if !isDone {
			remaining = append(remaining, left.Login)
		}
		if !errors.Is(err, database.ErrUnavailable) && !errors.Is(err, database.ErrInUse) { // the database's own check reports the first
			failures = errors.Join(failures, err)
		}
	}
	return remaining, failures
}

func (s *Store) revokeIfDue(ctx context.Context, left leftLogin) (isDone bool, _ error) {
	isRestorable, err := kvread.View(ctx, s.DB, func(tx *kv.Tx) (bool, error) {
		history, err := credential.ReadHistory(tx, left.Secret, s.Clock())
		if err != nil {
			return false, err
		}
		return slices.ContainsFunc(history.All(), func(v credential.PastVersion) bool { return v.Source() != nil }), nil
	})
	if isRestorable || err != nil {
		return false, err
	}
	isCopied := func() (bool, error) { return s.isInAnySecret(ctx, left.Login) }
	if hasCopy, err := isCopied(); hasCopy || err != nil { // the record stays until the last copy is gone
		return false, err
	}
	if err := s.Databases.RevokeUnlessUsed(ctx, left.Database, left.Login, isCopied); err != nil {
		return false, err
	}
	err = s.DB.Update(ctx, func(tx *kv.Tx) error {
		tx.Delete(left.key())
		return nil
	})
	return err == nil, err
}

// isInAnySecret finds a copy of the login, as from "warder secret copy", whose programs must keep it.
func (s *Store) isInAnySecret(ctx context.Context, login string) (bool, error) {
	holders, err := s.holdersOf(ctx, "login "+login, func(_, text string) bool { return strings.Contains(text, login) })
	return len(holders) > 0, err
}
