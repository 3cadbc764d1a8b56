package database

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/database/engine"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Database is a server with its administrator.
type Database struct {
	ID
	engine.Server
	Password string `json:"password"`
	// NextPassword is set during a rotation. The server then has either password.
	NextPassword string    `json:"next_password,omitempty"`
	Rotated      time.Time `json:"rotated,omitzero"`
	Failure      string    `json:"failure,omitempty"` // of the last [Store.Check]
	Schedule     Schedule  `json:"schedule,omitzero"`
	Upkeep
	isPinned bool // the value is not the stored one, so [Store.withConn] follows no failover
}

// Upkeep is what Warder notes about a server.
type Upkeep struct {
	History    engine.History `json:"history,omitzero"`
	FailedOver time.Time      `json:"failed_over,omitzero"`
	// FormerPasswords are the last ones that a rotation has replaced. A standby may not have got the rotation before its promotion.
	FormerPasswords []string `json:"former_passwords,omitempty"`
	// Rivals are the standbys that accept writes too, and Lacking has warnings about users and logins. [Store.Check] finds both.
	Rivals  []string `json:"rivals,omitempty"`
	Lacking []string `json:"lacking,omitempty"`
	// OpenLogins has a role in the server that can log in, for each Role.MemberOf whose users could set its password.
	OpenLogins map[string]string `json:"open_logins,omitempty"`
}

const maxFormerPasswords = 3

// putDatabase stores d, unless it equals the stored record old.
func putDatabase(tx *kv.Tx, old, d Database) error {
	if reflect.DeepEqual(old, d) {
		return nil
	}
	return kvjson.Put(tx, d.key(databasePrefix), d)
}

// Format prints no password.
func (d Database) Format(f fmt.State, _ rune) { _, _ = fmt.Fprintf(f, "database %s", d.ID) }

func (d Database) traits() engine.Traits { return engines[d.Engine].Traits() }

// lists reports whether an address is that of the primary server or of a standby.
func (d Database) lists(address string) bool {
	return address == d.Address || slices.Contains(d.Standbys, address)
}

func (d Database) passwords() []string {
	return slices.DeleteFunc([]string{d.Password, d.NextPassword}, func(password string) bool { return password == "" })
}

func (s *Store) database(ctx context.Context, id ID) (Database, error) {
	return kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (Database, error) { return databaseTx(tx, id) })
}

func databaseTx(tx *kv.Tx, id ID) (Database, error) {
	return kvread.Require[Database](tx, id.key(databasePrefix), fmt.Errorf("%w: %s", ErrNoDatabase, id))
}

// Databases returns the databases of a namespace, or for the zero name those of all.
func (s *Store) Databases(ctx context.Context, namespace identity.Name) ([]Database, error) {
	return kvread.List[Database](ctx, s.cfg.DB, below(databasePrefix, namespace))
}

func below(prefix string, namespace identity.Name) kv.Key {
	if namespace.IsZero() {
		return kv.K(prefix)
	}
	return kv.K(prefix, namespace.String())
}

// Put stores a database, if its administrator can log in and create users. An empty password keeps the stored one. acceptsObstacles is
// no_check of warder.v1.PutDatabaseRequest. unfinished describes the users that may remain at a former address.
func (s *Store) Put(
	ctx context.Context, id ID, server engine.Server, password string, acceptsObstacles bool,
) (d Database, unfinished []string, err error) {
	addresses, err := withPorts(server.Engine, append([]string{server.Address}, server.Standbys...))
	if err != nil {
		return d, nil, err
	}
	server.Address, server.Standbys = addresses[0], addresses[1:]
	old, err := s.database(ctx, id)
	if err != nil && !errors.Is(err, ErrNoDatabase) {
		return d, nil, err
	}
	if err == nil && old.Engine != server.Engine {
		return d, nil, fmt.Errorf("%w: the engine of a database cannot change; repeat its --engine, or choose another name", ErrSettings)
	}
	d = Database{ID: id, Server: server, Schedule: old.Schedule}
	wouldDisclose := d.traits().SendsPassword && old.Address != server.Address
	if old.Admin == server.Admin && !wouldDisclose {
		d.Password, d.NextPassword, d.FormerPasswords, d.Rotated = old.Password, old.NextPassword, old.FormerPasswords, old.Rotated
	}
	if password != "" {
		d.Password, d.FormerPasswords, d.Rotated = password, nil, time.Time{}
	}
	if d.Password == "" {
		return d, nil, fmt.Errorf("%w: a new administrator needs a password, as does a new address of MySQL or MariaDB", ErrSettings)
	}
	var present map[string]time.Time // the users that the server has
	trial := d
	trial.NextPassword, trial.isPinned = onlyIf(password == "", d.NextPassword), true
	err = s.withConn(ctx, &trial, ErrSettings, func(conn engine.Conn) error {
		d.History = conn.History()
		if err := checkServer(ctx, conn, old.Address == d.Address, acceptsObstacles); err != nil {
			return serverError(ErrSettings, err)
		}
		present, err = conn.Users(ctx, s.namePrefix)
		return serverError(ErrSettings, err)
	})
	if err != nil {
		return d, nil, err
	}
	var left []User
	err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		if err := s.checkReplacement(tx, old, d); err != nil {
			return err
		}
		if old.Address != d.Address {
			left, err = kvjson.List[User](tx, id.key(userPrefix))
		}
		if err != nil {
			return err
		}
		return putDatabase(tx, Database{}, d)
	})
	left = slices.DeleteFunc(left, func(u User) bool { return !present[u.Name].IsZero() })
	if err == nil && len(left) > 0 {
		unfinished = s.endAtFormerServer(ctx, old, left)
	}
	return d, unfinished, err
}

// checkServer refuses a server at which users could not work. Only at a known server can the caller accept that: Warder may need a new
// password or CA to end the users that it has there.
func checkServer(ctx context.Context, conn engine.Conn, isKnown, acceptsObstacles bool) error {
	obstacles, err := conn.Obstacles(ctx)
	if err != nil {
		return err
	}
	if len(obstacles) > 0 && !isKnown {
		return errors.New(strings.Join(obstacles, "; "))
	}
	if err := conn.CheckAdmin(ctx); err != nil { // first, because --no-check does not skip it
		return err
	}
	if len(obstacles) > 0 && !acceptsObstacles {
		return errors.New("correct the server, or add --no-check: " + strings.Join(obstacles, "; "))
	}
	return nil
}

// endAtFormerServer ends users that the server at a database's new address lacks, because no later attempt would reach them. It returns
// what is left for the operator. The former server may be gone for good, so a failure does not stop the change.
func (s *Store) endAtFormerServer(ctx context.Context, former Database, users []User) []string {
	former.isPinned = true
	_, _ = s.markEnding(ctx, users, always) // so that no renewal sends them to the new server; otherwise the next check does it
	unfinished, err := s.connectAndFinish(ctx, former, users)
	if err == nil && len(unfinished) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("not all users could be ended at %s, and Warder will not try again; if that server still runs, "+
		"end the sessions of the users whose names begin with %s there, and drop them", former.Address, s.namePrefix)}
}

func onlyIf(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

// withPorts returns addresses as HOST:PORT.
func withPorts(kind engine.Kind, addresses []string) (full []string, err error) {
	traits := engines[kind].Traits()
	if !traits.HasStandbys && len(addresses) > 1 {
		return nil, fmt.Errorf("%w: standbys and lists of addresses are only for PostgreSQL", ErrSettings)
	}
	for _, address := range addresses {
		host, port, err := engine.ParseAddress(address, traits.DefaultPort)
		if err != nil {
			return nil, serverError(ErrSettings, err)
		}
		full = append(full, net.JoinHostPort(host, strconv.Itoa(int(port))))
	}
	return full, nil
}

// checkReplacement returns an error unless d may replace old, which is zero for a new database.
func (s *Store) checkReplacement(tx *kv.Tx, old, d Database) error {
	all, err := kvjson.List[Database](tx, kv.K(databasePrefix))
	if err != nil {
		return err
	}
	var current Database
	neighbours := 0
	for _, other := range all {
		switch {
		case other.ID == d.ID:
			current = other
		case other.Address == d.Address && other.Admin == d.Admin: // a rotation of one would lock the other out
			return fmt.Errorf("%w: another entry has this server and administrator; give its roles a --dbname, or create another administrator", ErrSettings)
		case other.Namespace == d.Namespace:
			neighbours++
		}
	}
	switch {
	case !slices.Equal(current.passwords(), old.passwords()), current.Schedule.Every != old.Schedule.Every:
		return ErrChanged
	case neighbours >= maxDatabases:
		return ErrTooMany
	case current.Admin == "" || current.Admin == d.Admin:
		return nil
	}
	users, err := kvjson.List[User](tx, d.key(userPrefix))
	if err != nil {
		return err
	}
	if len(users) > 0 {
		return fmt.Errorf("%w: only %s can end its %d users, so the administrator cannot change", ErrInUse, current.Admin, len(users))
	}
	roles, err := kvjson.List[Role](tx, below(rolePrefix, d.Namespace))
	if err != nil {
		return err
	}
	for _, r := range roles {
		if r.Database != d.Name {
			continue
		}
		if err := s.cfg.CheckUnused(tx, r.ID); err != nil {
			return err
		}
	}
	return nil
}

// Rotate gives the administrator a random password. The cluster stores it before the server gets it, and keeps the old one until the
// new one has worked. If a rotation is unfinished, Rotate finishes that one.
func (s *Store) Rotate(ctx context.Context, id ID) (Database, error) {
	d, err := s.database(ctx, id)
	if err != nil {
		return d, err
	}
	err = s.withConn(ctx, &d, ErrUnavailable, func(conn engine.Conn) error {
		_, _, _ = s.checkDatabase(ctx, conn, d) // finds unknown users now, for "operator exposure"; [Store.Check] reports its errors
		d, err = s.rotate(ctx, conn, d, rand.Text())
		return err
	})
	return d, err
}

// rotate finishes a rotation. If none is under way, it begins one with password, unless that is empty.
func (s *Store) rotate(ctx context.Context, conn engine.Conn, d Database, password string) (Database, error) {
	if err := conn.LockPassword(ctx); err != nil {
		return d, serverError(ErrUnavailable, err)
	}
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return d, err
	}
	d, err := s.change(ctx, d, func(d *Database) { d.NextPassword = cmp.Or(d.NextPassword, password) })
	next := d.NextPassword
	if err != nil || next == "" {
		return d, err
	}
	refused, failure := conn.SetPassword(ctx, next)
	keepsOld := refused && s.tryLogin(ctx, d.Server, conn.Server().DBName, d.Admin, d.Password) == nil
	if failure != nil && !keepsOld {
		return d, serverError(ErrUnavailable, fmt.Errorf("%w; Warder keeps both passwords, and finishes the rotation by itself", failure))
	}
	d, err = s.change(ctx, d, func(d *Database) {
		if d.NextPassword != next {
			return
		}
		d.NextPassword = ""
		if failure == nil && d.Password != next {
			d.FormerPasswords = append([]string{d.Password}, d.FormerPasswords[:min(len(d.FormerPasswords), maxFormerPasswords-1)]...)
			d.Password, d.Rotated, d.Schedule = next, s.cfg.Clock(), Schedule{Every: d.Schedule.Every}
		}
	})
	if err != nil {
		return d, err
	}
	return d, serverError(ErrUnavailable, failure)
}

// change modifies the stored record of a database, unless its server or administrator has changed.
func (s *Store) change(ctx context.Context, known Database, modify func(*Database)) (d Database, err error) {
	err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if d, err = databaseTx(tx, known.ID); err != nil {
			return err
		}
		if d.Address != known.Address || d.Admin != known.Admin {
			return ErrChanged
		}
		old := d
		modify(&d)
		if d.Password != old.Password { // only the cluster knows the new one
			backup.Request(tx)
		}
		return putDatabase(tx, old, d)
	})
	return d, err
}

// Delete deletes a database without roles. It refuses one that has users, unless abandon is set: then it forgets them, and returns
// their names. It always returns those of its logins that may still work.
func (s *Store) Delete(ctx context.Context, id ID, abandon bool) (abandoned []string, err error) {
	remaining := func(tx *kv.Tx) ([]User, error) {
		if _, err := databaseTx(tx, id); err != nil {
			return nil, err
		}
		roles, err := kvjson.List[Role](tx, below(rolePrefix, id.Namespace))
		if at := slices.IndexFunc(roles, func(r Role) bool { return r.Database == id.Name }); at >= 0 {
			return nil, fmt.Errorf("%w: first delete its role %s", ErrInUse, roles[at].ID)
		} else if err != nil {
			return nil, err
		}
		return kvjson.List[User](tx, id.key(userPrefix))
	}
	if abandon {
		users, err := kvread.View(ctx, s.cfg.DB, remaining)
		if err == nil {
			err = kvwrite.Each(ctx, s.cfg.DB, users, recordsPerBatch, deleteUser)
		}
		if err != nil {
			return nil, err
		}
		for _, u := range users {
			abandoned = append(abandoned, u.Name)
		}
	}
	err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		users, err := remaining(tx)
		if len(users) > 0 {
			return fmt.Errorf("%w: %d of its users are not dropped yet; wait, or forget them with --abandon-users", ErrInUse, len(users))
		}
		tx.Delete(id.key(databasePrefix))
		return err
	})
	if err != nil {
		return nil, err
	}
	logins, err := kvread.List[KnownLogin](ctx, s.cfg.DB, id.key(loginPrefix))
	for _, k := range logins {
		if k.Ended.IsZero() {
			abandoned = append(abandoned, k.Name)
		}
	}
	return abandoned, errors.Join(err, s.cfg.DB.DeleteIf(ctx, id.key(loginPrefix), func([]byte) bool { return true }))
}
