package rotation

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore/kv"
)

// Warder does not end the login that a secret had before its source. Until a person does, no rotation has reached its goal.

// formerTimeout is short, because settings can change while the server is down.
const formerTimeout = 2 * time.Second

// formerState is what the server says about that login.
type formerState int

const (
	formerMayWork     formerState = iota
	formerHasSessions             // but accepts no new ones, or is untestable
	formerIsUntestable
	formerHasEnded
)

// HasReplacedFormer reports whether the login from before the source is replaced, and may still work.
func (r *Record) HasReplacedFormer() bool { return r.Former != "" && r.Active.IsManaged }

// FormerStatement returns the SQL that ends the login from before the source, once that is replaced. Otherwise it returns "".
func (s *Store) FormerStatement(ctx context.Context, r *Record) string {
	if !r.HasReplacedFormer() {
		return ""
	}
	return s.Databases.EndingStatement(ctx, database.Login{Role: r.role(), Name: r.Former})
}

func (s *Store) stateOfFormer(ctx context.Context, r *Record) (_ formerState, sessions string) {
	if !r.HasReplacedFormer() {
		return formerMayWork, ""
	}
	ctx, cancel := context.WithTimeout(ctx, formerTimeout)
	defer cancel()
	login := database.Login{Role: r.role(), Name: r.Former}
	works, testErr := s.testFormer(ctx, r, login)
	if works {
		return formerMayWork, ""
	}
	switch sessions, err := s.Databases.Sessions(ctx, login); {
	case err != nil:
	case sessions != "":
		return formerHasSessions, sessions
	case testErr == nil:
		return formerHasEnded, ""
	case errors.Is(testErr, errors.ErrUnsupported):
		return formerIsUntestable, ""
	}
	return formerMayWork, ""
}

// testFormer takes the password from the last version that had it. Once that is destroyed, it asks the server about the name.
func (s *Store) testFormer(ctx context.Context, r *Record, login database.Login) (works bool, _ error) {
	values, err := kvread.View(ctx, s.DB, func(tx *kv.Tx) (credential.Values, error) {
		return credential.PastValues(tx, r.Secret, r.First-1, s.Clock())
	})
	if err != nil {
		return false, err
	}
	if past := r.login(machine.Value{Fields: r.fieldsOf(values)}); past.Name == login.Name && past.Password != "" {
		return s.Databases.TestLogin(ctx, past)
	}
	return s.Databases.CanLogIn(ctx, login)
}

// endedFormer returns the name of the login from before the source, if the server refuses it and it has no session.
// If Warder cannot test the login, a request that changes no setting is the operator's word that it has ended.
func (s *Store) endedFormer(ctx context.Context, h credential.Handle, next Settings) (name string, warnings []string) {
	r, err := s.Get(ctx, h)
	if err != nil {
		return "", nil
	}
	switch state, sessions := s.stateOfFormer(ctx, r); {
	case state == formerHasSessions:
		return "", []string{fmt.Sprintf("the earlier login %q still has sessions: %s", r.Former, sessions)}
	case state == formerHasEnded:
		return r.Former, nil
	case state == formerIsUntestable && reflect.DeepEqual(r.Settings, next):
		const format = "the earlier login %q is no longer listed; Warder has no password to test it with, so check that you have dropped it"
		return r.Former, []string{fmt.Sprintf(format, r.Former)}
	}
	return "", nil
}

// dropFormer notes that a login has ended, if it is the one from before the source.
func (r *Record) dropFormer(tx *kv.Tx, name string, now time.Time) error {
	if name == "" || r.Former != name {
		return nil
	}
	r.Former, r.FormerPassword = "", ""
	return r.changeLogin(tx, name, false, func(k *database.KnownLogin) { k.Ended = now })
}

// checkFormer drops the login from before the source if it has ended. The next check repeats what fails.
func (s *Store) checkFormer(ctx context.Context, checked *Record) {
	if state, _ := s.stateOfFormer(ctx, checked); state != formerHasEnded {
		return
	}
	_, _ = s.update(ctx, checked.Secret, func(tx *kv.Tx, r *Record, now time.Time) error {
		if !r.HasReplacedFormer() { // a cancellation has brought it back
			return errMovedOn
		}
		return r.dropFormer(tx, checked.Former, now)
	})
}

// CheckFormerLogins notices the logins from before a source that a person has ended. The leader calls it regularly.
func (s *Store) CheckFormerLogins(ctx context.Context) error {
	all, err := s.List(ctx)
	for _, r := range all {
		if !r.HasReplacedFormer() || r.IsRunning() {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, formerTimeout)
		canLogIn, catalogErr := s.Databases.CanLogIn(limited, database.Login{Role: r.role(), Name: r.Former})
		cancel()
		if !canLogIn && !errors.Is(catalogErr, database.ErrUnavailable) { // a test of its password would look like a use in the server's log
			s.checkFormer(ctx, r)
		}
	}
	return err
}
