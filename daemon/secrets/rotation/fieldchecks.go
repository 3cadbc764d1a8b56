package rotation

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/connstring"
	"warder/keystore/kv"
)

// FieldProblem is something about a secret's fields that a person should know before the next rotation.
type FieldProblem struct{ Problem, Remedy string }

func (p FieldProblem) String() string { return p.Problem + "; " + p.Remedy }

// ExistingFields returns the fields that the secret has, and that a rotation replaces. The record must have its values.
func (r *Record) ExistingFields() []string { return slices.Sorted(maps.Keys(r.Active.Fields)) }

// stringFields returns the fields that get a connection string.
func (r *Record) stringFields() []string {
	return slices.DeleteFunc(slices.Clone(r.Fields), func(name string) bool { return !r.isDatabase() || r.part(name) != urlField })
}

// UnknownForms returns the fields whose connection strings Warder cannot parse. The record must have its values.
func (r *Record) UnknownForms() []string {
	return slices.DeleteFunc(r.stringFields(), func(name string) bool {
		_, ok := connstring.Parse(r.Active.Fields[name])
		return ok
	})
}

func (r *Record) unknownForm(name string) FieldProblem {
	return FieldProblem{
		fmt.Sprintf("Warder cannot parse the field %s of %s, so no rotation starts", name, r.Secret),
		"leave it out of --field, and let the program read a URL, or username and password",
	}
}

// getsParameters reports whether [Settings.URLParameters] apply. Beside a URL, they would break a string of another form.
func (r *Record) getsParameters(s connstring.String) bool {
	return s.IsURL() || len(r.stringFields()) == 1
}

// rewrite returns a field's string with the next login.
func (r *Record) rewrite(name string, present connstring.String, to database.Destination) string {
	if !r.getsParameters(present) {
		return present.Rewrite(to.Login, "")
	}
	query := r.Settings.URLParameters
	if r.Active.Fields[name] == "" && to.RoleTLS != "" && !tlsLike().MatchString(query) { // no program depends on a new URL yet
		query = present.MissingTLS(to.Engine, to.RoleTLS) + "&" + query
	}
	return present.Rewrite(to.Login, strings.Trim(query, "&"))
}

// CheckFields returns what is wrong with the fields of a source that has its values. It asks no server.
func (s *Store) CheckFields(ctx context.Context, r *Record) (problems []FieldProblem) {
	to, err := s.Databases.Destination(ctx, r.role())
	if err != nil { // the source is a program
		return nil
	}
	for _, name := range r.Fields {
		var found []FieldProblem
		if present, ok := connstring.Parse(r.Active.Fields[name]); ok && r.part(name) == urlField {
			found = r.checkString(name, present, to)
		} else if r.part(name) == "PGHOST" && len(to.Addresses) > 1 {
			found = r.checkHostList(name)
		}
		for _, p := range found {
			problems = append(problems, FieldProblem{fmt.Sprintf("the field %s of %s %s", name, r.Secret, p.Problem), p.Remedy})
		}
	}
	if len(r.Settings.Fields) == 0 { // otherwise the secret may have a second login on purpose
		problems = append(problems, s.unrotatedLogins(ctx, r)...)
	}
	return problems
}

func (r *Record) checkString(name string, present connstring.String, to database.Destination) []FieldProblem {
	if present.IsForOtherService() {
		return nil // see [Record.checkStrings]
	}
	return slices.Concat(r.checkTLS(name, present, to), r.checkAddress(name, present, to))
}

func (r *Record) startCommand() string { return "warder rotation start " + r.Secret.String() }

func (r *Record) checkTLS(name string, present connstring.String, to database.Destination) []FieldProblem {
	const lacks = "lacks the database's TLS mode"
	to.User = "any"
	next, _ := connstring.Parse(r.rewrite(name, present, to)) // Warder can parse what it writes
	missing := next.MissingTLS(to.Engine, to.TLS)
	remedy := fmt.Sprintf("run warder rotation source %s --url-parameters %s, or what your client needs, and %s",
		r.Secret, quoteForShell(missing), r.startCommand())
	if !r.getsParameters(present) {
		remedy = fmt.Sprintf("run warder rotation source %s --off, set %s in the field, and set the source again", r.Secret, missing)
	}
	switch {
	case missing != "":
		return []FieldProblem{{lacks + ", so programs may connect in plain text, or to a false server", remedy}}
	case r.Active.Fields[name] != "" && present.MissingTLS(to.Engine, to.TLS) != "":
		return []FieldProblem{{lacks + " until the next rotation", "run " + r.startCommand()}}
	}
	return nil
}

func quoteForShell(query string) string {
	if strings.Contains(query, "&") {
		return "'" + query + "'"
	}
	return query
}

// hasAddress reports whether a rotation would keep the address and the database of a string.
func hasAddress(present connstring.String, to database.Destination) bool {
	isAt := func(address, host string) bool { return strings.HasPrefix(address+":", host+":") } // host may lack the port
	return present.DBName == to.DBName && slices.EqualFunc(to.Addresses, present.Hosts, isAt)
}

var getsHostList = FieldProblem{
	"gets a list of hosts at the next rotation, which Node's pg and some other drivers reject",
	"for those, give the role one --address that follows the primary",
}

func (r *Record) checkAddress(name string, present connstring.String, to database.Destination) (problems []FieldProblem) {
	becomesList := len(to.Addresses) > 1 && len(present.Hosts) <= 1
	if becomesList && !present.TakesHostList() {
		problems = append(problems, getsHostList)
	}
	if present.Form == connstring.Keywords {
		problems = append(problems, FieldProblem{"is no URL, so a rotation makes it one", "its other keywords become parameters"})
	}
	switch {
	case r.Active.Fields[name] == "":
	case !hasAddress(present, to):
		problems = append(problems, FieldProblem{
			fmt.Sprintf("lacks the role's address %s/%s, which a rotation sets", strings.Join(to.Addresses, ","), to.DBName),
			"if that address is right, run " + r.startCommand(),
		})
	case present.MayReachStandby():
		problems = append(problems, FieldProblem{"lets programs connect to a standby until the next rotation", "run " + r.startCommand()})
	}
	return problems
}

func (r *Record) checkHostList(name string) (problems []FieldProblem) {
	const selector = "PGTARGETSESSIONATTRS"
	if strings.Contains(r.Active.Fields[name], ",") {
		return nil
	}
	if !slices.ContainsFunc(r.Fields, func(field string) bool { return r.part(field) == selector }) {
		problems = append(problems, FieldProblem{"may lead programs to a standby", "add " + selector + " to --field"})
	}
	return append(problems, getsHostList)
}

// unrotatedLogins names the other fields that have a login for the role's database.
func (s *Store) unrotatedLogins(ctx context.Context, r *Record) (problems []FieldProblem) {
	to, _ := s.Databases.Destination(ctx, r.role()) // a rotation reports both errors
	c, _ := kvread.View(ctx, s.DB, func(tx *kv.Tx) (content, error) { return readContent(tx, r.Secret) })
	for _, l := range c.findLogins(to) {
		if !slices.Contains(r.Fields, l.field) {
			problems = append(problems, FieldProblem{
				fmt.Sprintf("a rotation leaves the login in the field %s of %s as it is", l.field, r.Secret),
				"to rotate it, " + r.withNewSource("add --field "+strings.Join(l.mappings, ",")),
			})
		}
	}
	return problems
}

// SettingNotices names the settings that somebody has given to one of the source's logins.
func (s *Store) SettingNotices(ctx context.Context, r *Record) []string {
	notices, _ := s.Databases.SettingNotices(ctx, r.role(), r.Pair+"a", r.Pair+"b") // a program has no role; the status has them too
	return notices
}
