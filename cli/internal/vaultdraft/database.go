package vaultdraft

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/vaultsource"
	"warder/internal/durationtext"
	"warder/internal/lazy"
	"warder/internal/slicesx"
	"warder/internal/vaultorigin"
)

// The nodes' limits for the lifetime of a database user.
const (
	minUserTTL = 10 * time.Second
	maxUserTTL = 30 * 24 * time.Hour
)

const (
	sqlUser = `["'` + "`" + `]?\{\{(?:name|username)\}\}["'` + "`" + `]?(?:@'%')?`
	sqlRole = `("[^"]+"|'[^']+'|\w+)`
)

// The statements that give a user nothing but the rights of one role, in PostgreSQL and MySQL. The first group is that role.
var (
	createsUser = lazy.Regexp(`(?i)^CREATE (?:ROLE|USER) ` + sqlUser + `(?: (?:WITH|LOGIN|INHERIT|ENCRYPTED|NO[A-Z]+|` +
		`(?:PASSWORD|IDENTIFIED BY) '\{\{password\}\}'|VALID UNTIL '\{\{expiration\}\}'|IN ROLE ` + sqlRole + `))*$`)
	grantsRole = lazy.Regexp(`(?i)^GRANT ` + sqlRole + ` TO ` + sqlUser + `$`)
	setsRole   = lazy.Regexp(`(?i)^(?:ALTER (?:ROLE|USER) ` + sqlUser + ` SET ROLE (?:= |TO )?\S+|SET DEFAULT ROLE \S+ (?:TO|FOR) ` +
		sqlUser + `)$`)
)

// roleInServer returns the one role whose rights the statements give to a user, or "" if they do anything else.
func roleInServer(statements []string) string {
	var roles []string
	for statement := range strings.SplitSeq(strings.Join(statements, ";"), ";") {
		statement = strings.Join(strings.Fields(statement), " ")
		if statement == "" || setsRole().MatchString(statement) {
			continue
		}
		match := createsUser().FindStringSubmatch(statement)
		if match == nil {
			match = grantsRole().FindStringSubmatch(statement)
		}
		if match == nil {
			return ""
		}
		if match[1] != "" {
			roles = slicesx.AppendNew(roles, match[1])
		}
	}
	if len(roles) != 1 {
		return ""
	}
	name := strings.Trim(roles[0], `"'`)
	if name == roles[0] && name != strings.ToLower(name) { // PostgreSQL would change it to lower case, and MySQL would not
		return ""
	}
	return name
}

func databaseOf(source vaultsource.DatabaseRole) string {
	return vaultorigin.Names(source.Mount, source.Database)[0]
}

// problemOf says why Vault itself serves no user of a role, or returns "".
func problemOf(source vaultsource.DatabaseRole) string {
	allows := func(pattern string) bool {
		matches, _ := path.Match(pattern, source.Name)
		return matches
	}
	if source.AllowedRoles != nil && !slices.ContainsFunc(source.AllowedRoles, allows) {
		return "the allowed_roles of its database do not have it"
	}
	return ""
}

func (d *drafter) databaseRoles() (all []*object) {
	for _, source := range d.access.DatabaseRoles {
		rightsOf := roleInServer(source.Statements)
		isForeign := func(name string) bool {
			stored := d.storedDatabaseRole(name)
			return stored != nil && rightsOf != "" && stored.GetRole() != rightsOf
		}
		all = append(all, &object{
			mount: source.Mount, inVault: source.Name, kind: "DatabaseRole", isForeign: isForeign, problem: problemOf(source),
			uses:  []use{{source.Mount + "/creds/" + source.Name, "read", []string{"database.connect"}}},
			draft: func(o *object) { d.addDatabaseRole(o, source, rightsOf) },
		})
	}
	return all
}

func (d *drafter) storedDatabaseRole(name string) *warderv1.DatabaseRole {
	return slicesx.First(d.target.Databases.GetRoles(), func(r *warderv1.DatabaseRole) bool { return r.GetName() == name })
}

// addDatabaseRole leaves a stored role as it is, because an operator may have given it settings that Vault's lacks.
func (d *drafter) addDatabaseRole(o *object, source vaultsource.DatabaseRole, rightsOf string) {
	d.Flags = append(d.Flags, "--vault-database", source.Mount+"/creds/"+source.Name+"="+d.fullName(o))
	if d.storedDatabaseRole(o.name) != nil {
		return
	}
	ttl, longest := source.Lifetimes.Of(source.TTL, source.MaxTTL)
	format := func(lifetime time.Duration) string {
		return durationtext.Format(min(max(lifetime, minUserTTL), maxUserTTL))
	}
	database, inVault := databaseOf(source), source.Mount+"/roles/"+source.Name
	isStored := func(stored *warderv1.Database) bool { return stored.GetName() == database }
	switch {
	case rightsOf == "":
		d.leaveOutf("%s: the role itself, because its statements do more than grant one role; give these rights to a role in the server, "+
			"and run: warder database role put %s --database %s --rights-of ROLE --ttl %s --max-ttl %s",
			inVault, d.fullName(o), database, format(ttl), format(longest))
	case !slices.ContainsFunc(d.target.Databases.GetDatabases(), isStored):
		d.leaveOutf("%s: the role itself, because Vault does not export the database's password; "+
			"run warder database put %s/%s, and draft again", inVault, d.namespace, database)
	default:
		const text = "database: %q\nrole: %q\nttl: %s\nmax_ttl: %s\n"
		d.addFile("database-roles", o.name+".yaml", fmt.Sprintf(text, database, rightsOf, format(ttl), format(longest)))
	}
}
