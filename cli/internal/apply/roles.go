package apply

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/dbrole"
)

// This file has the database roles. A folder without their files makes no request about them, so it needs no further right.

// kindsIn returns the kinds that a run may read in a namespace of a folder.
func kindsIn(files objects, namespace string) []kind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool { return k == databaseRole && !files.hasKind(namespace, k) })
}

func (c *cluster) listRoles(ctx context.Context, all objects, namespace string) error {
	databases := client.Service(c.Client.Client, warderv1connect.NewDatabaseServiceClient)
	reply, err := databases.ListDatabases(ctx, &warderv1.ListDatabasesRequest{Namespace: namespace})
	dbnames := map[string]string{}
	for _, d := range reply.GetDatabases() {
		dbnames[d.GetName()] = d.GetDbname()
	}
	return each(reply.GetRoles(), err, func(r *warderv1.DatabaseRole) error {
		return c.add(all, ref{databaseRole, namespace, r.GetName(), ""}, &object{settings: r, defaultDBName: dbnames[r.GetDatabase()]})
	})
}

// addRolesOfSources adds a namespace's database roles if its sources need some.
func (c *cluster) addRolesOfSources(ctx context.Context, all objects, namespace string) error {
	needsRole := func(r ref) bool {
		return r.namespace == namespace && settingsOf[*warderv1.SourceSettings](all[r]).GetDatabaseRole() != ""
	}
	if all.hasKind(namespace, databaseRole) || !slices.ContainsFunc(all.sorted(), needsRole) {
		return nil
	}
	err := c.list(ctx, all, namespace, databaseRole)
	if errors.Is(err, client.ErrPermissionDenied) {
		c.Noticef("the database roles of %s are left out, because you may not list them; a new cluster needs them for the sources", namespace)
		return nil
	}
	return err
}

func checkRole(r *warderv1.DatabaseRole) error {
	if r.GetDatabase() == "" || r.GetRole() == "" {
		return errors.New("a database role needs database, and role, which names the server's role whose rights its users get")
	}
	for _, address := range r.GetAddresses() {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return fmt.Errorf("addresses: write %.70q as HOST:PORT", address)
		}
	}
	return checkNames("database", r.GetDatabase())
}

// clearRoleDefaults clears the settings of a stored role that its file leaves out, and that have their default.
func clearRoleDefaults(stored, file *warderv1.DatabaseRole, dbname string) {
	ttl, maxTTL := dbrole.Lifetimes(file.GetTtl().AsDuration(), file.GetMaxTtl().AsDuration())
	if file.GetTtl() == nil && stored.GetTtl().AsDuration() == ttl {
		stored.Ttl = nil
	}
	if file.GetMaxTtl() == nil && stored.GetMaxTtl().AsDuration() == maxTTL {
		stored.MaxTtl = nil
	}
	if file.GetMaxUsers() == 0 && stored.GetMaxUsers() == dbrole.MaxUsers {
		stored.MaxUsers = 0
	}
	if file.GetTls() == "" { // a stored role keeps its mode
		stored.Tls = ""
	}
	if !file.GetAllowLogin() { // only a new role needs it
		stored.AllowLogin = false
	}
	stored.NoCheck = file.GetNoCheck() // it says how to store a role, so it is no difference
	if file.GetDbname() == "" && stored.GetDbname() == dbname {
		stored.Dbname = ""
	}
}

func putRoleRequest(r ref, role *warderv1.DatabaseRole) *warderv1.PutDatabaseRoleRequest {
	return &warderv1.PutDatabaseRoleRequest{
		Namespace: r.namespace, Name: r.name, Database: role.GetDatabase(), Role: role.GetRole(), Dbname: role.GetDbname(),
		Ttl: role.GetTtl(), MaxTtl: role.GetMaxTtl(), MaxUsers: role.GetMaxUsers(), Addresses: role.GetAddresses(),
		Tls: role.GetTls(), AllowLogin: role.GetAllowLogin(), NoCheck: role.GetNoCheck(),
	}
}
