package secrets

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/engine"
)

var (
	databaseWrite = policy.Declare(policy.ActionSpec{
		Name: "database.write", Resources: []policy.ResourceType{policy.Database, policy.DatabaseRole},
		Principals: []identity.Kind{identity.Operator},
		Doc: "store or delete a database or a role, or rotate the administrator's password; " +
			"storing a role also needs it for the role's database",

		MayDestroy: true,
	})
	databaseRead = policy.Declare(policy.ActionSpec{
		Name: "database.read", Resources: []policy.ResourceType{policy.Namespace}, Principals: []identity.Kind{identity.Operator},
		Doc: "list databases, their roles and their users, without passwords",
	})
	databaseConnect = policy.Declare(policy.ActionSpec{
		Name: "database.connect", Resources: []policy.ResourceType{policy.DatabaseRole},
		Principals:   []identity.Kind{identity.Operator, identity.Workload},
		NeverLoosens: true, Reveals: true, Doc: "get, renew and revoke the caller's own database users",
	})
	databaseRevoke = policy.Declare(policy.ActionSpec{
		Name: "database.revoke", Resources: []policy.ResourceType{policy.DatabaseRole}, Principals: []identity.Kind{identity.Operator},
		NeverLoosens: true, Doc: "revoke any identity's database users",
	})
)

type databaseService struct{ store *database.Store }

func newDatabaseService(s databaseService) *rpc.Service {
	row := func(action policy.Action, limit ratelimit.Class, resolve rpc.TargetResolver) access.Operation {
		return access.Operation{Action: action, Callers: access.Registered, Limit: limit, NeedsToken: action == databaseConnect, Resolve: resolve}
	}
	change := func(action policy.Action, resolve rpc.TargetResolver, judge access.Judge, fields int) access.Operation {
		return access.Operation{
			Action: action, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: resolve, Judge: judge, JudgedFields: fields,
		}
	}
	return rpc.NewService[warderv1connect.DatabaseServiceHandler](warderv1connect.RegisterDatabaseServiceHandler, s, rpc.Rows{
		"PutDatabase":            change(databaseWrite, rpc.TargetByName(policy.Database), setsServer, 11),
		"ListDatabases":          row(databaseRead, ratelimit.Read, databasesTarget),
		"RotateDatabasePassword": change(databaseWrite, rpc.TargetByName(policy.Database), access.Neutral, 2),
		"DeleteDatabase":         change(databaseWrite, rpc.TargetByName(policy.Database), judgeDeleteDatabase, 3),
		"PutDatabaseRole": {
			Action: databaseWrite, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: newRoleTarget,
			Judge: access.Both(setsRole, judgeRoleApprovers), JudgedFields: 12, Asks: access.Asks{access.MayNeedElsewhere: {databaseWrite}},
		},
		"DeleteDatabaseRole":  change(databaseWrite, rpc.TargetByName(policy.DatabaseRole), s.judgeDeleteRole, 2),
		"CreateDatabaseUser":  row(databaseConnect, ratelimit.Write, s.userTarget),
		"RenewDatabaseUser":   row(databaseConnect, ratelimit.Write, s.userTarget),
		"ReleaseDatabaseUser": row(databaseConnect, ratelimit.Write, s.userTarget),
		"ListDatabaseUsers":   row(databaseRead, ratelimit.Read, rpc.NamespaceTarget),
		"RevokeDatabaseUsers": change(databaseRevoke, s.userTarget, endsUsers, 7),
	}).ForWorkloads("PutDatabaseRole", "ListDatabases").WithSteps(rpc.NewStep(s.PutDatabaseRole))
}

// newRoleTarget also asks for the right to the database, because a role can hand out whatever its administrator can.
func newRoleTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	role, err := rpc.NamedResource(policy.DatabaseRole, message)
	if err != nil {
		return access.Target{}, err
	}
	name, err := identity.ParseName(message.(*warderv1.PutDatabaseRoleRequest).GetDatabase())
	if isWorkload(caller) { // its approvers need that right
		return access.Target{Resource: role, Action: roleWrite, Object: name}, err
	}
	also := &access.Permission{Action: databaseWrite, Resource: policy.Resource{Type: policy.Database, Namespace: role.Namespace, Name: name}}
	return access.Target{Resource: role, Also: also, Object: name}, err
}

// userTarget resolves a request to its role. The object is the user's name. It chooses that of a new user, so that the audit log links
// each name in the server's log to an identity.
func (s databaseService) userTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	role, err := rpc.NamedResource(policy.DatabaseRole, message)
	var name string
	if request, ok := message.(interface{ GetUser() string }); ok {
		name = request.GetUser()
	} else {
		name = s.store.NewUserName(ctx, database.ID{Namespace: role.Namespace, Name: role.Name}, caller.Principal)
	}
	return access.Target{Resource: role, Object: name, Notes: map[string]string{verify.NoteDatabaseUser: name}}, err
}

// beginAtDatabase returns the database or role that the request may use. It frees the request's slot, because a server can be slow.
func beginAtDatabase(ctx context.Context) database.ID {
	rpc.Release(ctx)
	resource := rpc.AuthorizedResource(ctx)
	return database.ID{Namespace: resource.Namespace, Name: resource.Name}
}

func (s databaseService) PutDatabase(ctx context.Context, request *warderv1.PutDatabaseRequest) (*warderv1.PutDatabaseResponse, error) {
	d, unfinished, err := s.store.Put(ctx, beginAtDatabase(ctx), engine.Server{
		Address: request.GetAddress(), Standbys: request.GetStandbys(), DBName: request.GetDbname(), Admin: request.GetAdmin(),
		TLS: cmp.Or(databaseTLS[request.GetTls()], engine.VerifyFull), CA: request.GetCaCertificatePem(),
		Engine: databaseEngines[request.GetEngine()],
	}, string(request.GetPassword()), request.GetNoCheck())
	return &warderv1.PutDatabaseResponse{Database: fromDatabase(d), Warnings: unfinished}, err
}

func (s databaseService) ListDatabases(ctx context.Context, _ *warderv1.ListDatabasesRequest) (*warderv1.ListDatabasesResponse, error) {
	databases, err := s.store.Databases(ctx, rpc.AuthorizedResource(ctx).Namespace)
	if err != nil {
		return nil, err
	}
	roles, err := s.store.Roles(ctx, rpc.AuthorizedResource(ctx).Namespace)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(databases, func(a, b database.Database) int { return cmp.Compare(a.Name.String(), b.Name.String()) })
	slices.SortFunc(roles, func(a, b database.Role) int { return cmp.Compare(a.Name.String(), b.Name.String()) })
	for _, d := range databases {
		d.MarkOpenLogins(roles)
	}
	describe := fromDatabase
	if isWorkload(rpc.CallerOf(ctx)) {
		describe = namesOfDatabase
	}
	response := &warderv1.ListDatabasesResponse{Databases: rpc.ConvertAll(databases, describe), Roles: rpc.ConvertAll(roles, fromDatabaseRole)}
	return response, nil
}

// namesOfDatabase returns only what the settings of a role depend on.
func namesOfDatabase(d database.Database) *warderv1.Database {
	return &warderv1.Database{Namespace: d.Namespace.String(), Name: d.Name.String(), Dbname: d.DBName}
}

func (s databaseService) RotateDatabasePassword(ctx context.Context, _ *warderv1.RotateDatabasePasswordRequest) (*warderv1.RotateDatabasePasswordResponse, error) {
	d, err := s.store.Rotate(ctx, beginAtDatabase(ctx))
	return &warderv1.RotateDatabasePasswordResponse{Database: fromDatabase(d)}, err
}

func (s databaseService) DeleteDatabase(ctx context.Context, request *warderv1.DeleteDatabaseRequest) (*warderv1.DeleteDatabaseResponse, error) {
	abandoned, err := s.store.Delete(ctx, beginAtDatabase(ctx), request.GetAbandonUsers())
	return &warderv1.DeleteDatabaseResponse{AbandonedUsers: abandoned}, err
}

func (s databaseService) PutDatabaseRole(ctx context.Context, request *warderv1.PutDatabaseRoleRequest) (*warderv1.PutDatabaseRoleResponse, error) {
	role, err := s.store.PutRole(ctx, database.Role{
		ID: beginAtDatabase(ctx), Database: rpc.AuthorizedObject[identity.Name](ctx), MemberOf: request.GetRole(), DBName: request.GetDbname(),
		TTL: request.GetTtl().AsDuration(), MaxTTL: request.GetMaxTtl().AsDuration(), MaxUsers: request.GetMaxUsers(), Addresses: request.GetAddresses(),
		TLS: engine.TLS(request.GetTls()), AllowsLogin: request.GetAllowLogin(),
	}, rpc.CallerOf(ctx).Identity, request.GetNoCheck())
	return &warderv1.PutDatabaseRoleResponse{Role: fromDatabaseRole(role)}, err
}

func (s databaseService) DeleteDatabaseRole(ctx context.Context, _ *warderv1.DeleteDatabaseRoleRequest) (*warderv1.DeleteDatabaseRoleResponse, error) {
	outcome, err := s.store.DeleteRole(ctx, beginAtDatabase(ctx))
	dropped, unfinished := fromOutcome(outcome)
	return &warderv1.DeleteDatabaseRoleResponse{Dropped: dropped, Unfinished: unfinished}, err
}

func callerAsHolder(ctx context.Context) database.Holder {
	caller := rpc.CallerOf(ctx)
	holder := database.Holder{Identity: caller.Identity, NotAfter: caller.SessionEnd(), SignIn: caller.SignIn.Source(caller.NotAfter())}
	isPerson := caller.Principal.Kind == identity.Operator && caller.SignIn.IsTemporary() // a workload replaces its session by itself
	if isPerson && caller.Certificate != nil {
		holder.Session = database.Session{Key: sha256.Sum256(caller.Certificate.RawSubjectPublicKeyInfo), Ends: caller.NotAfter()}
	}
	if caller.SignIn.IsThroughEndpoint() { // as in Vault, a lease ends with its token
		holder.EndpointSession = sha256.Sum256(caller.Certificate.RawSubjectPublicKeyInfo)
	}
	return holder
}

func (s databaseService) CreateDatabaseUser(ctx context.Context, request *warderv1.CreateDatabaseUserRequest) (*warderv1.CreateDatabaseUserResponse, error) {
	name, origin := rpc.AuthorizedObject[string](ctx), database.Origin{Program: request.GetProgram(), Start: request.GetStart()}
	login, err := s.store.CreateUser(ctx, beginAtDatabase(ctx), callerAsHolder(ctx), name, origin)
	if err != nil {
		return nil, err
	}
	host, port, err := engine.ParseAddress(login.Addresses[0], "")
	return &warderv1.CreateDatabaseUserResponse{
		User: name, Password: login.Password, Host: host, Port: uint32(port), Dbname: login.DBName, Lease: fromDatabaseLease(login.Lease),
		Engine: databaseEngines.Wire(login.Engine), Tls: string(login.TLS), CaCertificatePem: login.CA,
	}, err
}

func (s databaseService) RenewDatabaseUser(ctx context.Context, request *warderv1.RenewDatabaseUserRequest) (*warderv1.RenewDatabaseUserResponse, error) {
	if request.GetLookUp() {
		lease, err := s.store.LookUp(ctx, beginAtDatabase(ctx), callerAsHolder(ctx), request.GetUser())
		return &warderv1.RenewDatabaseUserResponse{Lease: fromDatabaseLease(lease)}, err
	}
	lease, err := s.store.Renew(ctx, beginAtDatabase(ctx), callerAsHolder(ctx), request.GetUser(), request.GetTtl().AsDuration())
	return &warderv1.RenewDatabaseUserResponse{Lease: fromDatabaseLease(lease)}, err
}

func (s databaseService) ReleaseDatabaseUser(ctx context.Context, request *warderv1.ReleaseDatabaseUserRequest) (*warderv1.ReleaseDatabaseUserResponse, error) {
	outcome, err := s.store.Release(ctx, beginAtDatabase(ctx), rpc.CallerOf(ctx).Principal, request.GetUser())
	if err == nil && len(outcome.Unfinished) > 0 && outcome.Unfinished[0].State != database.Locked {
		err = fmt.Errorf("%w, so the user has not ended yet; the leader tries again", database.ErrUnavailable)
	}
	return &warderv1.ReleaseDatabaseUserResponse{}, err
}

func (s databaseService) ListDatabaseUsers(ctx context.Context, request *warderv1.ListDatabaseUsersRequest) (*warderv1.ListDatabaseUsersResponse, error) {
	users, err := s.store.Users(ctx, rpc.AuthorizedResource(ctx).Namespace)
	if err != nil {
		return nil, err
	}
	users, next, err := rpc.Paginate(users, request.GetPageSize(), request.GetPageToken(), func(u database.User) string { return u.Name })
	return &warderv1.ListDatabaseUsersResponse{Users: rpc.ConvertAll(users, fromDatabaseUser), NextPageToken: next}, err
}

func (s databaseService) RevokeDatabaseUsers(ctx context.Context, request *warderv1.RevokeDatabaseUsersRequest) (*warderv1.RevokeDatabaseUsersResponse, error) {
	holder, err := rpc.ToOptionalPrincipal(request.GetHolder())
	if err != nil {
		return nil, err
	}
	role := beginAtDatabase(ctx)
	outcome, err := s.store.Revoke(ctx, role, func(u database.User) bool {
		return cmp.Or(request.GetUser(), u.Name) == u.Name && cmp.Or(holder, u.Holder) == u.Holder
	})
	dropped, unfinished := fromOutcome(outcome)
	if err == nil && request.GetUser() != "" && dropped == 0 && len(unfinished) == 0 {
		err = database.ErrNotOfRole
		if request.GetHolder() == nil {
			dropped, err = 1, s.store.RevokeLogin(ctx, role, request.GetUser())
		}
	} else if err == nil && request.GetHolder() != nil && dropped == 0 && len(unfinished) == 0 && rpc.Sees(ctx, holder.Namespace) {
		err = s.store.CheckHolder(ctx, holder)
	}
	return &warderv1.RevokeDatabaseUsersResponse{Dropped: dropped, Unfinished: unfinished}, err
}

func fromDatabase(d database.Database) *warderv1.Database {
	return &warderv1.Database{
		Namespace: d.Namespace.String(), Name: d.Name.String(), Address: d.Address, Standbys: d.Standbys, Dbname: d.DBName, Admin: d.Admin,
		Tls: databaseTLS.Wire(d.TLS), OwnCa: d.CA != "", RotatedAt: rpc.Timestamp(d.Rotated), Failure: d.Failure,
		Warnings: rpc.ConvertAll(databaseWarnings(d), attention.Condition.Warning), FailedOverAt: rpc.Timestamp(d.FailedOver),
		Engine: databaseEngines.Wire(d.Engine),
	}
}

func fromDatabaseRole(r database.Role) *warderv1.DatabaseRole {
	return &warderv1.DatabaseRole{
		Namespace: r.Namespace.String(), Name: r.Name.String(), Database: r.Database.String(), Role: r.MemberOf, Dbname: r.DBName,
		Ttl: durationpb.New(r.TTL), MaxTtl: durationpb.New(r.MaxTTL), MaxUsers: r.MaxUsers, SurvivesOutage: durationpb.New(r.SurvivesOutage()),
		Addresses: r.Addresses, Tls: string(cmp.Or(r.TLS, database.UnsetTLS)), AllowLogin: r.AllowsLogin,
		NoCheck: len(r.Addresses) > 0 && !r.IsChecked,
	}
}

func fromDatabaseUser(u database.User) *warderv1.DatabaseUser {
	return &warderv1.DatabaseUser{
		User: u.Name, Namespace: u.Database.Namespace.String(), Database: u.Database.Name.String(), Role: u.Role.String(), Holder: rpc.FromOptionalPrincipal(u.Holder),
		State: databaseUserStates.Wire(u.State), CreatedAt: rpc.Timestamp(u.Created), ExpiresAt: rpc.Timestamp(u.Expires), Failure: u.Failure,
	}
}

func fromDatabaseLease(l database.Lease) *warderv1.DatabaseLease {
	return &warderv1.DatabaseLease{
		ExpiresIn: durationpb.New(l.ExpiresIn), RenewWithin: durationpb.New(l.RenewWithin),
		Replace: l.Replace, Addresses: l.Addresses, OnlyMoved: l.OnlyMoved, CreatedAt: rpc.Timestamp(l.Created),
	}
}

func fromOutcome(o database.Outcome) (dropped uint32, unfinished []*warderv1.DatabaseUser) {
	urgentFirst(o.Unfinished, func(u database.User) bool { return u.State != database.Locked })
	return uint32(o.Dropped), rpc.ConvertAll(o.Unfinished[:min(len(o.Unfinished), maxEntries)], fromDatabaseUser)
}

var databaseEngines = rpc.Enum[warderv1.DatabaseEngine, engine.Kind]{
	warderv1.DatabaseEngine_DATABASE_ENGINE_POSTGRESQL: engine.PostgreSQL,
	warderv1.DatabaseEngine_DATABASE_ENGINE_MYSQL:      engine.MySQL,
}

var databaseTLS = rpc.Enum[warderv1.DatabaseTls, engine.TLS]{
	warderv1.DatabaseTls_DATABASE_TLS_VERIFY_FULL: engine.VerifyFull,
	warderv1.DatabaseTls_DATABASE_TLS_VERIFY_CA:   engine.VerifyCA,
	warderv1.DatabaseTls_DATABASE_TLS_DISABLE:     engine.NoTLS,
}

var databaseUserStates = rpc.Enum[warderv1.DatabaseUserState, database.State]{
	warderv1.DatabaseUserState_DATABASE_USER_STATE_CREATING: database.Creating,
	warderv1.DatabaseUserState_DATABASE_USER_STATE_ACTIVE:   database.Active,
	warderv1.DatabaseUserState_DATABASE_USER_STATE_ENDING:   database.Ending,
	warderv1.DatabaseUserState_DATABASE_USER_STATE_LOCKED:   database.Locked,
}
