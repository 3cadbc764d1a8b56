package rotation

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/connstring"
	"warder/internal/lazy"
)

const urlField = "DATABASE_URL"

var (
	userParts     = []string{usernameField, "PGUSER", "MYSQL_USER"}
	passwordParts = []string{passwordField, "PGPASSWORD", "MYSQL_PWD"}
	// Warder shows the present user's name, and sends its password to the server. So a mapping must not make either of any other field.
	userLike     = lazy.Regexp(`(?i)(user|usr|login|uid|role|account)[._-]?(name|id)?$`)
	passwordLike = lazy.Regexp(`(?i)pass|pw|secret$`)
	tlsLike      = lazy.Regexp(`(?i)(^|&)(use)?(ssl|tls)[_-]?(mode)?=`)
	ownLogin     = lazy.Regexp(`wr_\w+`) // see [engine.LoginPrefix]
)

// part returns the part of a login that a field gets.
func (r *Record) part(field string) string {
	for _, mapping := range r.Settings.Fields {
		if part, found := strings.CutPrefix(mapping, field+"="); found {
			return part
		}
	}
	return field
}

func (s Settings) isExtended() bool {
	return s.URLParameters != "" || strings.Contains(strings.Join(s.Fields, ""), "=")
}

func (r *Record) checkFields() error {
	hasURL := false
	for _, name := range r.Fields {
		switch part := r.part(name); {
		case part != name && (name == usernameField || name == passwordField):
			return fmt.Errorf("%w: the fields username and password cannot be mapped", errSettings)
		case slices.Contains(userParts, part) && !userLike().MatchString(name):
			return fmt.Errorf("%w: %s cannot get the user, which Warder shows; its name must end in user, username or login", errSettings, name)
		case slices.Contains(passwordParts, part) && !passwordLike().MatchString(name):
			return fmt.Errorf("%w: %s cannot get the password; its name must contain pass or pw", errSettings, name)
		case part == urlField:
			hasURL = true
		}
	}
	given, err := url.ParseQuery(r.Settings.URLParameters)
	switch {
	case r.Settings.isExtended() && !r.isDatabase():
		return fmt.Errorf("%w: NAME=PART and URL parameters are only for a database", errSettings)
	case len(given) > 0 && !hasURL:
		return fmt.Errorf("%w: URL parameters need --field DATABASE_URL", errSettings)
	case err != nil, slices.ContainsFunc(slices.Collect(maps.Keys(given)), connstring.SetsLogin):
		return fmt.Errorf("%w: URL parameters have the form a=1&b=2, and cannot set the user, password or address", errSettings)
	}
	return nil
}

// logins returns the logins in a value. Only one from before the source can have several, or none.
// A login that only the field username has comes last, because that field may be for something else.
func (r *Record) logins(fields map[string]string) []database.Login {
	all := r.mappedLogins(fields)
	own := r.newLogin(fields[usernameField], cmp.Or(fields[passwordField], r.mappedPassword(fields)))
	if at := slices.IndexFunc(all, func(l database.Login) bool { return l.Name == own.Name }); at >= 0 {
		all[at].Password = cmp.Or(own.Password, all[at].Password)
	} else if own.Name != "" {
		all = append(all, own)
	}
	return all
}

// mappedLogins returns the logins in the other fields than username.
func (r *Record) mappedLogins(fields map[string]string) (all []database.Login) {
	for _, name := range r.Fields {
		l := r.loginIn(fields, name)
		isListed := slices.ContainsFunc(all, func(other database.Login) bool { return other.Name == l.Name })
		if name != usernameField && l.Name != "" && !isListed {
			all = append(all, l)
		}
	}
	return all
}

// loginIn returns a login without a name unless the field has a user.
func (r *Record) loginIn(fields map[string]string, name string) database.Login {
	password := cmp.Or(r.mappedPassword(fields), fields[passwordField])
	if slices.Contains(userParts, r.part(name)) {
		return r.newLogin(fields[name], password)
	}
	if parsed, ok := connstring.Parse(fields[name]); ok && r.part(name) == urlField {
		return r.newLogin(parsed.User, cmp.Or(parsed.Password, password))
	}
	return database.Login{}
}

func (r *Record) mappedPassword(fields map[string]string) (password string) {
	for _, name := range r.Fields {
		if name != passwordField && slices.Contains(passwordParts, r.part(name)) {
			password = cmp.Or(password, fields[name])
		}
	}
	return password
}

func (r *Record) newLogin(name, password string) database.Login {
	const maxName = 128 // no server has longer ones
	if len(name) > maxName {
		return database.Login{}
	}
	return database.Login{Role: r.role(), Name: strings.TrimSpace(name), Password: password}
}

// fieldsOf returns the values of the source's fields, and wipes all.
func (r *Record) fieldsOf(values credential.Values) map[string]string {
	defer values.Wipe()
	fields := map[string]string{}
	for name, value := range values {
		if slices.Contains(r.Fields, name) && value.Len() > 0 {
			fields[name] = string(value.Reveal())
		}
	}
	return fields
}
