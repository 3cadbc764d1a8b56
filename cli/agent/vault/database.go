package vault

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"path"
	"strings"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// maxIncrement is the longest renewal that the cluster accepts. It shortens each to the role's limits.
const maxIncrement = 30 * 24 * time.Hour

// DatabaseUsers creates and ends the caller's users in databases. See [client.Client].
type DatabaseUsers interface {
	CreateDatabaseUser(ctx context.Context, role string) (*warderv1.CreateDatabaseUserResponse, error)
	RenewDatabaseUser(ctx context.Context, role, user string, ttl time.Duration) (*warderv1.DatabaseLease, error)
	LookUpDatabaseUser(ctx context.Context, role, user string) (*warderv1.DatabaseLease, error)
	ReleaseDatabaseUser(ctx context.Context, role, user string) error
}

// databases answers Vault's database engine and its leases. A lease's ID is its path and the user's name. So the agent keeps no state,
// and a lease outlasts its restart.
type databases struct {
	users  DatabaseUsers
	secret func(ctx context.Context, name string) (client.TaggedSecret, error)
	roles  map[string]string
}

// databaseMount is the [Engine] for the paths of one mount.
type databaseMount struct {
	databases
	paths []string
}

// CutDatabasePath splits MOUNT/creds/NAME or MOUNT/static-creds/NAME.
func CutDatabasePath(path string) (mount, name string, isStatic bool) {
	mount, name, isDynamic := strings.Cut(path, "/creds/")
	if isDynamic {
		return mount, name, false
	}
	return strings.Cut(path, "/static-creds/")
}

// MountDatabases serves users of databases. roles maps the paths of [CutDatabasePath] to the full names of roles or of secrets.
func (s *Server) MountDatabases(users DatabaseUsers, secret func(string) (client.TaggedSecret, error), roles map[string]string) error {
	kept := func(_ context.Context, name string) (client.TaggedSecret, error) { return secret(name) }
	return s.mountDatabases(databases{users, kept, roles})
}

func (s *Server) mountDatabases(d databases) error {
	for _, folder := range []string{"sys/leases/", "sys/"} { // older clients use the second
		s.Handle(folder+"renew", d.aboutLease(d.renew))
		s.Handle(folder+"revoke", d.aboutLease(d.revoke))
	}
	s.Handle("sys/leases/lookup", d.aboutLease(d.lookUp))
	mounts := map[string][]string{}
	for path := range d.roles {
		mount, _, _ := CutDatabasePath(path)
		mounts[mount] = append(mounts[mount], strings.TrimPrefix(path, mount+"/"))
	}
	for mount, paths := range mounts {
		if err := s.Mount(mount, databaseMount{d, paths}); err != nil {
			return err
		}
	}
	return nil
}

func (m databaseMount) Type() (string, map[string]string) { return "database", nil }

func (m databaseMount) Paths() []string { return m.paths }

func (m databaseMount) Serve(ctx context.Context, r *Request) (*Response, error) {
	_, name, isStatic := CutDatabasePath("/" + r.Path)
	if name == "" || r.Operation != Read {
		return nil, Unsupported(`manage databases; use "warder database" or "warder rotation"`)
	}
	role := m.roles[r.Mount+"/"+r.Path]
	if role == "" {
		return nil, Errorf(http.StatusBadRequest, "unknown role: %s", name)
	}
	if isStatic {
		return m.staticCredentials(ctx, role)
	}
	user, err := m.users.CreateDatabaseUser(ctx, role)
	if errors.Is(err, client.ErrNotFound) {
		return nil, Errorf(http.StatusBadRequest, "unknown role: %s; Warder has no database role %s", name, role)
	}
	if err != nil {
		return nil, err
	}
	return &Response{
		Data:    map[string]string{"username": user.GetUser(), "password": user.GetPassword()},
		LeaseID: r.Mount + "/" + r.Path + "/" + user.GetUser(), LeaseDuration: secondsOf(user.GetLease()), Renewable: true,
	}, nil
}

// staticCredentials makes Vault's clients read again after a minute, because a rotation can begin at any time.
func (d databases) staticCredentials(ctx context.Context, name string) (*Response, error) {
	secret, err := d.secret(ctx, name)
	if err != nil {
		return nil, err
	}
	if secret.Fields["username"] == "" {
		return nil, Errorf(http.StatusBadRequest, "the secret %s has no field username", name)
	}
	return &Response{Data: map[string]any{
		"username": secret.Fields["username"], "password": secret.Fields["password"], "ttl": 60, "rotation_period": 60,
		"last_vault_rotation": secret.StoredAt,
	}}, nil
}

func secondsOf(lease *warderv1.DatabaseLease) int {
	return int(lease.GetExpiresIn().AsDuration().Round(time.Second).Seconds())
}

// leaseRequest is a request about one lease.
type leaseRequest struct {
	id, role, user string
	increment      time.Duration
}

var errNoLease = Errorf(http.StatusBadRequest, "lease not found")

func (d databases) aboutLease(answer func(context.Context, leaseRequest) (*Response, error)) Handler {
	return func(ctx context.Context, r *Request) (*Response, error) {
		var body struct {
			LeaseID   string `json:"lease_id"`
			Increment seconds
		}
		if r.Operation != Write {
			return nil, Unsupported("list leases")
		}
		if err := r.Decode(&body); err != nil {
			return nil, err
		}
		id := cmp.Or(body.LeaseID, r.Path)
		role := d.roles[path.Dir(id)]
		if role == "" || !strings.Contains(id, "/creds/") {
			return nil, errNoLease
		}
		increment := min(cmp.Or(body.Increment.duration(), maxIncrement), maxIncrement) // without one, as much as the role allows
		response, err := answer(ctx, leaseRequest{id, role, path.Base(id), increment})
		if errors.Is(err, client.ErrNotFound) {
			return nil, errNoLease
		}
		return response, err
	}
}

func (d databases) renew(ctx context.Context, r leaseRequest) (*Response, error) {
	lease, err := d.users.RenewDatabaseUser(ctx, r.role, r.user, r.increment)
	return &Response{LeaseID: r.id, LeaseDuration: secondsOf(lease), Renewable: true}, err
}

func (d databases) lookUp(ctx context.Context, r leaseRequest) (*Response, error) {
	lease, err := d.users.LookUpDatabaseUser(ctx, r.role, r.user)
	return &Response{Data: map[string]any{
		"id": r.id, "ttl": secondsOf(lease), "renewable": true, "last_renewal": nil,
		"issue_time": lease.GetCreatedAt().AsTime(), "expire_time": time.Now().UTC().Add(lease.GetExpiresIn().AsDuration()),
	}}, err
}

func (d databases) revoke(ctx context.Context, r leaseRequest) (*Response, error) {
	return nil, d.users.ReleaseDatabaseUser(ctx, r.role, r.user)
}
