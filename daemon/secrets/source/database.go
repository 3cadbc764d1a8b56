package source

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/kvread"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/source/machine"
	"warder/keystore/kv"
)

func (r *Record) login(v machine.Value) database.Login {
	name := v.Fields[usernameField]
	return database.Login{Role: r.role(), Pair: name[:max(len(name), 1)-1], Name: name, Password: v.Fields[passwordField]}
}

// spareLogins returns the names of the pair's logins that the active value does not have.
func (r *Record) spareLogins() []string {
	return slices.DeleteFunc([]string{r.Pair + "a", r.Pair + "b"}, func(name string) bool {
		return !r.isDatabase() || name == r.Active.Fields[usernameField]
	})
}

// nextLogin returns the fields of the next value.
func (s *Store) nextLogin(ctx context.Context, r *Record) (map[string]string, error) {
	if r.IsRunning() { // programs may use either login
		r.Pair = s.Databases.NewPair(r.Secret.Name.String())
	}
	login := database.Login{Role: r.role(), Pair: r.Pair, Name: r.spareLogins()[0], Password: r.Password}
	all, err := s.Databases.LoginFields(ctx, login)
	if err != nil {
		return nil, err
	}
	all[usernameField], all[passwordField] = login.Name, login.Password
	fields := map[string]string{}
	for _, name := range r.Fields {
		value, exists := all[name]
		if !exists {
			known := strings.Join(slices.Sorted(maps.Keys(all)), ", ")
			return nil, fmt.Errorf("%w: a database sets no field %s, but only %s", errSettings, name, known)
		}
		fields[name] = value
	}
	return fields, nil
}

// endedFormer returns the name of the login from before the source, if the server refuses it and it has no session.
// If Warder cannot test the login, a request that changes no setting is the operator's word that it has ended.
func (s *Store) endedFormer(ctx context.Context, h credential.Handle, next Settings) (name string, warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // settings can change while the server is down
	defer cancel()
	r, err := s.Get(ctx, h)
	if err != nil || r.Former == "" || !r.Active.IsManaged {
		return "", nil
	}
	login := database.Login{Role: r.role(), Name: r.Former}
	works, testErr := s.testFormer(ctx, r, login)
	switch hasSessions, err := s.Databases.HasSessions(ctx, login); {
	case works, hasSessions, err != nil:
	case testErr == nil:
		return r.Former, nil
	case errors.Is(testErr, errors.ErrUnsupported) && reflect.DeepEqual(r.Settings, next):
		const format = "the earlier login %q is no longer listed; Warder has no password to test it with, so check that you have dropped it"
		return r.Former, []string{fmt.Sprintf(format, r.Former)}
	}
	return "", nil
}

// testFormer takes the password from the last version that had it. Once that is destroyed, it asks the server about the name.
func (s *Store) testFormer(ctx context.Context, r *Record, login database.Login) (works bool, _ error) {
	values, err := kvread.View(ctx, s.DB, func(tx *kv.Tx) (credential.Values, error) {
		return credential.PastValues(tx, r.Secret, r.First-1, s.Clock())
	})
	if err != nil {
		return false, err
	}
	defer values.Wipe()
	login.Password = string(values[passwordField].Reveal())
	if login.Password == "" || string(values[usernameField].Reveal()) != login.Name {
		return s.Databases.CanLogIn(ctx, login)
	}
	return s.Databases.TestLogin(ctx, login)
}

// runAtDatabase runs a step. A former leader may be late, so it checks the stored step again while it has a lock in the server.
func (s *Store) runAtDatabase(ctx context.Context, r *Record) (isAccepted bool, _ error) {
	isDue := func() error {
		if err := s.DB.Barrier(ctx); err != nil {
			return err
		}
		stored, err := s.Get(ctx, r.Secret)
		if err == nil && stored.attempt() != r.attempt() {
			return errMovedOn
		}
		return err
	}
	switch operation, value := r.Operation(); operation {
	case machine.Create:
		return false, s.Databases.EnableLogin(ctx, r.login(value), isDue)
	case machine.Revoke:
		return false, s.Databases.DisableLogin(ctx, r.login(value), isDue)
	default:
		return s.Databases.TestLogin(ctx, r.login(value))
	}
}
