package rotation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/connstring"
	"warder/daemon/secrets/database/engine"
	"warder/internal/lazy"
	"warder/keystore/kv"
)

// This file finds the fields of a secret that have a database's login.

// maxFields is the limit of warder.v1.SourceSettings.fields.
const maxFields = 8

const databaseStem = `(?:.*[._-])?(?:db|database|datasource|pg|postgres|postgresql|mysql|mariadb)[._-]?`

var (
	// databaseUser matches a name such as DB_USER or PGUSER, but not SMTP_USER. Its group is the part before "user".
	databaseUser = lazy.Regexp(`(?i)^(|` + databaseStem + `)user(?:name)?$`)
	// databasePassword matches a name such as DB_PASSWORD or PGPASSWORD.
	databasePassword = lazy.Regexp(`(?i)^` + databaseStem + `(password|passwd|pass|pwd)$`)
	// passwordEnding follows that part in the name of the password.
	passwordEnding = lazy.Regexp(`(?i)^(password|passwd|pass|pwd)$`)
	stringLike     = lazy.Regexp(`(?i)url$|uri$|dsn$|conn`)
)

// content has all fields of a secret's active version.
type content map[string]string

func readContent(tx *kv.Tx, h credential.Handle) (content, error) {
	values, _, err := credential.ActiveValues(tx, h)
	defer values.Wipe()
	c := content{}
	for name, value := range values {
		c[name] = string(value.Reveal())
	}
	return c, err
}

func (c content) names() []string { return slices.Sorted(maps.Keys(c)) }

// foundLogin is a connection string, or a pair of fields, with a login for the role's database.
type foundLogin struct {
	user     string
	field    string   // with the user
	mappings []string // for [Settings.Fields]
	// isElsewhere means that a rotation would change the address in the connection string.
	isElsewhere bool
}

// findLogins leaves out the field username, which each rotation sets.
func (c content) findLogins(to database.Destination) (found []foundLogin) {
	for _, name := range c.names() {
		if password := c.passwordBeside(name); password != "" {
			mappings := []string{name + "=" + usernameField}
			if password != passwordField {
				mappings = append(mappings, password+"="+passwordField)
			}
			found = append(found, foundLogin{user: strings.TrimSpace(c[name]), field: name, mappings: mappings})
			continue
		}
		parsed, ok := connstring.Parse(c[name])
		if !ok || parsed.User == "" {
			continue
		}
		if parsed.DBName == to.DBName && !parsed.IsForOtherService() {
			mapping := strings.TrimPrefix(name+"="+urlField, urlField+"=")
			found = append(found, foundLogin{parsed.User, name, []string{mapping}, !hasAddress(parsed, to)})
		}
	}
	return found
}

// passwordBeside returns DB_PASSWORD for DB_USER, or "" if a field is no user of a database, or has no password.
func (c content) passwordBeside(user string) string {
	match := databaseUser().FindStringSubmatch(user)
	if match == nil || user == usernameField {
		return ""
	}
	for _, name := range c.names() {
		if ending, hasStem := strings.CutPrefix(name, match[1]); hasStem && passwordEnding().MatchString(ending) {
			return name
		}
	}
	return ""
}

// mayHaveLogin reports whether a field looks like a part of some login.
func (c content) mayHaveLogin(name string) bool {
	if parsed, _ := connstring.Parse(c[name]); parsed.User != "" {
		return true
	}
	return passwordLike().MatchString(name) || stringLike().MatchString(name)
}

// loginFields returns the value for [Settings.Fields], or an error if the secret's fields allow several readings.
func (c content) loginFields(to database.Destination) ([]string, error) {
	user, found := strings.TrimSpace(c[usernameField]), c.findLogins(to)
	if strings.HasPrefix(user, engine.LoginPrefix) { // an earlier source has left the other logins alone
		found = slices.DeleteFunc(found, func(l foundLogin) bool { return l.user != user })
	}
	var mappings []string
	for _, l := range found {
		if user == "" {
			user = l.user
		}
		mappings = append(mappings, l.mappings...)
		var doubt string
		switch {
		case l.user != user:
			doubt = "the secret has several logins"
		case l.isElsewhere:
			doubt = "a rotation would set the role's address in " + l.field
		case len(mappings) > maxFields:
			doubt = "too many fields have a login"
		default:
			continue
		}
		return nil, fmt.Errorf("%w: %s; name the fields to rotate, as in --field %s, or --field username,password for no others",
			errUnsafe, doubt, strings.Join(l.mappings, ","))
	}
	if name := c.secondPassword(); name != "" {
		return nil, fmt.Errorf("%w: %s may have the same password as the field password; to rotate both, give --field %[2]s=password, "+
			"or else --field username,password", errUnsafe, name)
	}
	return mappings, nil
}

// secondPassword returns a field such as PGPASSWORD that has no user of its own, beside username and password.
// It does not compare the passwords, because that would confirm a writer's guess.
func (c content) secondPassword() string {
	if c[usernameField] == "" || c[passwordField] == "" {
		return ""
	}
	names := c.names()
	for _, name := range names {
		hasOwnUser := slices.ContainsFunc(names, func(user string) bool { return c.passwordBeside(user) == name })
		if databasePassword().MatchString(name) && !hasOwnUser {
			return name
		}
	}
	return ""
}

// chooseFields returns the fields of a database's source whose settings name none.
func (s *Store) chooseFields(ctx context.Context, h credential.Handle, settings Settings) (fields []string, _ error) {
	to, err := s.Databases.Destination(ctx, database.ID{Namespace: h.Namespace, Name: settings.Role})
	if err != nil {
		return nil, err
	}
	err = s.DB.View(ctx, func(tx *kv.Tx) error {
		stored, found, err := Find(tx, h)
		if err != nil {
			return err
		}
		if fields = stored.Settings.Fields; len(fields) > 0 {
			return nil
		}
		if found && !stored.isUnused() {
			return nil
		}
		c, err := readContent(tx, h)
		if errors.Is(err, credential.ErrNotFound) { // a plan may create it
			return nil
		}
		if err == nil {
			fields, err = c.loginFields(to)
		}
		return err
	})
	return fields, err
}
