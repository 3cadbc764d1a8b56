package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
)

// IsDatabaseUser reports whether a name of a [SecretStore] is database/namespace/role. Such a secret is a user of that role, with the
// fields PGUSER, PGPASSWORD, PGHOST, PGPORT, PGDATABASE and DATABASE_URL. The store renews the user. When that is no longer possible, it
// gets a new user as the next version, while the old one still works.
func IsDatabaseUser(name string) bool {
	return strings.HasPrefix(name, databasePrefix) && strings.Count(name, "/") == 2
}

const databasePrefix = "database/"

// CreateDatabaseUser creates a user of the role namespace/name. It requests tokens like [Client.ReadCredential].
func (c *Client) CreateDatabaseUser(ctx context.Context, role string) (*warderv1.CreateDatabaseUserResponse, error) {
	ctx, namespace, name, err := c.withOwnToken(ctx, "database.connect", "databaserole", role)
	if err != nil {
		return nil, err
	}
	return c.Databases.CreateDatabaseUser(ctx, &warderv1.CreateDatabaseUserRequest{Namespace: namespace, Name: name})
}

// RenewDatabaseUser lets a user last for ttl from now, within its role's limits. If ttl is 0, the cluster extends the user only when that
// is due. The error is [ErrNotFound] if the user has ended.
func (c *Client) RenewDatabaseUser(ctx context.Context, role, user string, ttl time.Duration) (*warderv1.DatabaseLease, error) {
	ctx, namespace, name, err := c.withOwnToken(ctx, "database.connect", "databaserole", role)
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

// ReleaseDatabaseUser ends a user and its sessions.
func (c *Client) ReleaseDatabaseUser(ctx context.Context, role, user string) error {
	ctx, namespace, name, err := c.withOwnToken(ctx, "database.connect", "databaserole", role)
	if err == nil {
		_, err = c.Databases.ReleaseDatabaseUser(ctx, &warderv1.ReleaseDatabaseUserRequest{Namespace: namespace, Name: name, User: user})
	}
	return err
}

// heldUser is a database user that a store has got.
type heldUser struct {
	name        string
	expires     time.Time
	renewWithin time.Duration
}

func newHeldUser(name string, lease *warderv1.DatabaseLease) heldUser {
	return heldUser{name, time.Now().Add(lease.GetExpiresIn().AsDuration()), lease.GetRenewWithin().AsDuration()}
}

// keepDatabaseUser renews an entry's user, or gets a new one. It returns the entry's next state, also with an error.
func (s *SecretStore) keepDatabaseUser(ctx context.Context, name string, entry secretEntry) (secretEntry, error) {
	role := strings.TrimPrefix(name, databasePrefix)
	if entry.users = slices.Clone(entry.users); len(entry.users) > 0 {
		current := &entry.users[len(entry.users)-1]
		lease, err := s.client.RenewDatabaseUser(ctx, role, current.name, 0)
		switch {
		case errors.Is(err, ErrNotFound):
			current.expires = time.Time{}
		case err != nil:
			return entry, err
		default:
			if *current = newHeldUser(current.name, lease); !lease.GetReplace() {
				return entry, nil
			}
		}
	}
	user, err := s.client.CreateDatabaseUser(ctx, role)
	if err != nil {
		return entry, err
	}
	entry.users = append(slices.DeleteFunc(entry.users, heldUser.hasEnded), newHeldUser(user.GetUser(), user.GetLease()))
	port := strconv.Itoa(int(user.GetPort()))
	address := url.URL{
		Scheme: "postgresql", User: url.UserPassword(user.GetUser(), user.GetPassword()), Host: net.JoinHostPort(user.GetHost(), port),
		Path: "/" + user.GetDbname(), RawPath: "/" + url.PathEscape(user.GetDbname()),
	}
	entry.secret = Secret{entry.secret.Version + 1, map[string]string{
		"PGUSER": user.GetUser(), "PGPASSWORD": user.GetPassword(), "PGHOST": user.GetHost(), "PGPORT": port, "PGDATABASE": user.GetDbname(), "DATABASE_URL": address.String(),
	}}
	return entry, nil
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
