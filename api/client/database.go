package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/dblogin"
)

// IsDatabaseUser reports whether a name of a [SecretStore] is database/namespace/role. Such a secret is a user of that role, with the
// fields PGUSER, PGPASSWORD, PGHOST, PGPORT, PGDATABASE and DATABASE_URL. At MySQL and MariaDB, the first five are MYSQL_USER,
// MYSQL_PWD, MYSQL_HOST, MYSQL_TCP_PORT and MYSQL_DATABASE. If the role has a TLS mode, that is in the URL and in PGSSLMODE or
// MYSQL_SSL_MODE. PGSSLROOTCERT or MYSQL_SSL_CA then names a file with the CA, and DATABASE_CA has a server's own CA in PEM.
//
// The store renews the user. When that is no longer possible, it
// gets a new user as the next version, while the old one still works. After a failover, the next version has the new address.
func IsDatabaseUser(name string) bool {
	return strings.HasPrefix(name, databasePrefix) && strings.Count(name, "/") == 2
}

const databasePrefix = "database/"

// CreateDatabaseUser creates a user of the role namespace/name. It requests tokens like [Client.ReadCredential].
func (c *Client) CreateDatabaseUser(ctx context.Context, role string) (*warderv1.CreateDatabaseUserResponse, error) {
	return c.createDatabaseUser(ctx, role, "", "")
}

func (c *Client) createDatabaseUser(ctx context.Context, role, program, start string) (*warderv1.CreateDatabaseUserResponse, error) {
	ctx, namespace, name, err := c.withTokenForRole(ctx, role)
	if err != nil {
		return nil, err
	}
	return c.Databases.CreateDatabaseUser(ctx,
		&warderv1.CreateDatabaseUserRequest{Namespace: namespace, Name: name, Program: program, Start: start})
}

// RenewDatabaseUser lets a user last for ttl from now, within its role's limits. If ttl is 0, the cluster extends the user only when that
// is due. The error is [ErrNotFound] if the user has ended.
func (c *Client) RenewDatabaseUser(ctx context.Context, role, user string, ttl time.Duration) (*warderv1.DatabaseLease, error) {
	ctx, namespace, name, err := c.withTokenForRole(ctx, role)
	if err != nil {
		return nil, err
	}
	request := &warderv1.RenewDatabaseUserRequest{Namespace: namespace, Name: name, User: user}
	if ttl != 0 {
		request.Ttl = durationpb.New(ttl)
	}
	response, err := c.Databases.RenewDatabaseUser(ctx, request)
	return response.GetLease(), err
}

// LookUpDatabaseUser returns a user's lease, and does not extend it. The error is [ErrNotFound] if the user has ended.
func (c *Client) LookUpDatabaseUser(ctx context.Context, role, user string) (*warderv1.DatabaseLease, error) {
	ctx, namespace, name, err := c.withTokenForRole(ctx, role)
	if err != nil {
		return nil, err
	}
	request := &warderv1.RenewDatabaseUserRequest{Namespace: namespace, Name: name, User: user, LookUp: true}
	response, err := c.Databases.RenewDatabaseUser(ctx, request)
	return response.GetLease(), err
}

// ReleaseDatabaseUser ends a user and its sessions.
func (c *Client) ReleaseDatabaseUser(ctx context.Context, role, user string) error {
	ctx, namespace, name, err := c.withTokenForRole(ctx, role)
	if err == nil {
		_, err = c.Databases.ReleaseDatabaseUser(ctx, &warderv1.ReleaseDatabaseUserRequest{Namespace: namespace, Name: name, User: user})
	}
	return err
}

// withTokenForRole splits a role's full name. If the caller needs a token and has none, the context gets a new one.
func (c *Client) withTokenForRole(ctx context.Context, role string) (_ context.Context, namespace, name string, err error) {
	namespace, name, _ = strings.Cut(role, "/")
	if !c.needsOwnToken(ctx) {
		return ctx, namespace, name, nil
	}
	token, err := c.issueToken(ctx, "database.connect", "databaserole", role)
	return context.WithValue(ctx, tokenKey{}, token), namespace, name, err
}

// heldUser is a database user that a store has got.
type heldUser struct {
	name        string
	expires     time.Time
	renewWithin time.Duration
	version     uint32 // of the secret with this user, as long as its address counts; otherwise 0
}

func (u *heldUser) extend(lease *warderv1.DatabaseLease) {
	u.expires, u.renewWithin = time.Now().Add(lease.GetExpiresIn().AsDuration()), lease.GetRenewWithin().AsDuration()
}

// keepDatabaseUser renews an entry's user, or gets a new one. It returns the entry's next state, also with an error.
func (s *SecretStore) keepDatabaseUser(ctx context.Context, name string, entry secretEntry) (secretEntry, error) {
	role := strings.TrimPrefix(name, databasePrefix)
	if entry.users = slices.Clone(entry.users); len(entry.users) > 0 {
		current, old := &entry.users[len(entry.users)-1], entry.secret.Fields
		lease, err := s.client.RenewDatabaseUser(ctx, role, current.name, 0)
		switch {
		case errors.Is(err, ErrNotFound):
			current.expires = time.Time{}
			entry.giveUpVersions()
		case err != nil:
			return entry, err
		default:
			current.extend(lease)
			login := dblogin.FromFields(old)
			login.Addresses = lease.GetAddresses()
			fields := login.Fields()
			if len(lease.GetAddresses()) > 0 && !maps.Equal(fields, old) {
				entry.giveUpVersions()
				entry.addVersion(fields)
			}
			if !lease.GetReplace() || lease.GetOnlyMoved() {
				return entry, nil
			}
		}
	}
	program, start := s.origin.get()
	user, err := s.client.createDatabaseUser(ctx, role, program, start)
	if err != nil {
		return entry, err
	}
	held, addresses := heldUser{name: user.GetUser()}, user.GetLease().GetAddresses()
	held.extend(user.GetLease())
	if len(addresses) == 0 {
		addresses = []string{net.JoinHostPort(user.GetHost(), strconv.Itoa(int(user.GetPort())))}
	}
	caFile, err := s.placeCA(name, user)
	if err != nil {
		_ = s.client.ReleaseDatabaseUser(ctx, role, held.name) // otherwise it expires
		return entry, fmt.Errorf("write the database's CA certificate: %w", err)
	}
	entry.users = append(slices.DeleteFunc(entry.users, heldUser.hasEnded), held)
	entry.addVersion(dblogin.Login{
		IsMySQL: user.GetEngine() == warderv1.DatabaseEngine_DATABASE_ENGINE_MYSQL,
		User:    user.GetUser(), Password: user.GetPassword(), DBName: user.GetDbname(), Addresses: addresses,
		SSLMode: user.GetTls(), CA: user.GetCaCertificatePem(), CAFile: caFile,
	}.Fields())
	return entry, nil
}

// addVersion makes fields, which belong to the last user, the entry's secret.
func (e *secretEntry) addVersion(fields map[string]string) {
	e.secret = Secret{e.secret.Version + 1, fields}
	e.users[len(e.users)-1].version = e.secret.Version
}

// giveUpVersions notes that no version works any more. Nobody renews the earlier users, but what has hit the last one has probably hit them.
func (e *secretEntry) giveUpVersions() {
	for i := range e.users {
		e.users[i].version = 0
	}
}

func (u heldUser) hasEnded() bool { return !time.Now().Before(u.expires) }

// describeUser says how long an entry's user still works, after a failed renewal.
func (e secretEntry) describeUser() string {
	if len(e.users) == 0 {
		return ""
	}
	if current := e.users[len(e.users)-1]; !current.hasEnded() {
		return fmt.Sprintf(", whose user can log in for another %s", time.Until(current.expires).Round(time.Second))
	}
	return ", whose user has ended"
}

// pause returns the time until the next round of reads.
func (s *SecretStore) pause() time.Duration {
	s.mu.RLock()
	defer s.mu.RUnlock()
	pause := s.config.Refresh
	for _, entry := range s.entries {
		if len(entry.users) > 0 {
			pause = min(pause, cmp.Or(entry.users[len(entry.users)-1].renewWithin, pause))
		}
	}
	return pause
}

// ReleaseDatabaseUsers ends the store's database users and their sessions. Call it after Run has returned. Otherwise the users count
// towards their identity's limit until they expire.
func (s *SecretStore) ReleaseDatabaseUsers(ctx context.Context) error {
	var failures []error
	for _, name := range s.names() {
		s.mu.Lock()
		users := s.entries[name].users
		if len(users) > 0 {
			s.entries[name] = secretEntry{err: fmt.Errorf("the user of %s was released", name)}
		}
		s.mu.Unlock()
		for _, user := range slices.DeleteFunc(users, heldUser.hasEnded) {
			if err := s.client.ReleaseDatabaseUser(ctx, strings.TrimPrefix(name, databasePrefix), user.name); err != nil {
				failures = append(failures, fmt.Errorf("end the database user %s: %w", user.name, err))
			}
		}
	}
	return errors.Join(failures...)
}
