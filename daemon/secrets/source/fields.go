package source

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/internal/lazy"
)

const urlField = "DATABASE_URL"

var (
	userParts     = []string{usernameField, "PGUSER", "MYSQL_USER"}
	passwordParts = []string{passwordField, "PGPASSWORD", "MYSQL_PWD"}
	// Warder shows the present user's name, and sends its password to the server. So a mapping must not make either of any other field.
	userLike     = lazy.Regexp(`(?i)(user|usr|login|uid|role|account)[._-]?(name|id)?$`)
	passwordLike = lazy.Regexp(`(?i)pass|pw|secret$`)
	// urlParts accepts what clients do and package url does not, such as several hosts.
	urlParts = lazy.Regexp(`^([\w+:.-]+)://(?:([^/:]*)(?::([^/]*))?@)?([^/?]*)([^?]*)\??(.*)$`)
	// keyword matches a setting in libpq's other form, "host=db user='app'".
	keyword      = lazy.Regexp(`(\w+)\s*=\s*(?:'((?:\\.|[^'])*)'|((?:\\.|\S)*))`)
	onlyKeywords = lazy.Regexp(`^(\s*(([a-z_]+|TimeZone)\s*=\s*('(\\.|[^'])*'|(\\.|[^\s;])*)|password=\S*))+\s*$`)
	ownLogin     = lazy.Regexp(`wr_\w+`) // see [engine.LoginPrefix]
	// overriding matches the parameters that a client would take in place of a URL's user, password or address.
	overriding = lazy.Regexp(`(?i)^(user(name)?|passw(or)?d|host(addr)?|port|db(name)?|database|(unix_)?socket(path)?)$`)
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
	case err != nil, slices.ContainsFunc(slices.Collect(maps.Keys(given)), overriding().MatchString):
		return fmt.Errorf("%w: URL parameters have the form a=1&b=2, and cannot set the user, password or address", errSettings)
	}
	return nil
}

// link is a database's URL. Its parts keep their escapes. Any other text has only a query, made of its keywords.
type link struct{ scheme, user, password, hosts, path, query string }

func parseLink(text string) link {
	if p := urlParts().FindStringSubmatch(strings.TrimSpace(text)); p != nil {
		return link{p[1], p[2], p[3], p[4], p[5], p[6]}
	}
	query := url.Values{}
	for _, k := range keyword().FindAllStringSubmatch(text, -1) {
		query.Set(k[1], strings.NewReplacer(`\\`, `\`, `\`, "").Replace(k[2]+k[3]))
	}
	return link{query: strings.ReplaceAll(query.Encode(), "+", "%20")} // libpq takes + literally
}

func unescape(text string) string {
	decoded, _ := url.PathUnescape(text) // some clients take a single % as it is
	return cmp.Or(decoded, text)
}

// nextURL returns a generated URL with the scheme and the parameters of the present one. The setting NAME= removes one.
func (r *Record) nextURL(generated, present string) string {
	next, old := parseLink(generated), parseLink(present)
	if old.scheme == "" && !onlyKeywords().MatchString(present) { // in another syntax, a value may include the password
		old.query = ""
	}
	var kept, taken []string
	for i, query := range []string{r.Settings.URLParameters, old.query, next.query} { // by precedence
		earlier := taken
		for parameter := range strings.SplitSeq(strings.TrimPrefix(query, "?"), "&") {
			name, _, _ := strings.Cut(unescape(parameter), "=")
			taken = append(taken, name)
			isRemoval := i == 0 && unescape(parameter) == name+"="
			if name != "" && !isRemoval && !overriding().MatchString(name) && !slices.Contains(earlier, name) {
				kept = append(kept, parameter)
			}
		}
	}
	login := next.user + ":" + next.password + "@"
	if strings.HasPrefix(old.scheme, "jdbc:") {
		login, kept = "", append(kept, "user="+next.user, "password="+next.password)
	}
	return strings.TrimSuffix(cmp.Or(old.scheme, next.scheme)+"://"+login+next.hosts+next.path+"?"+strings.Join(kept, "&"), "?")
}

// logins returns the logins in a value. Only one from before the source can have several, or none.
func (r *Record) logins(fields map[string]string) (all []database.Login) {
	const maxName = 128 // no server has longer ones
	add := func(name, password string) {
		if name != "" && len(name) <= maxName && !slices.ContainsFunc(all, func(l database.Login) bool { return l.Name == name }) {
			all = append(all, database.Login{Role: r.role(), Name: name, Password: password})
		}
	}
	var password string
	for _, name := range r.Fields {
		if slices.Contains(passwordParts, r.part(name)) {
			password = cmp.Or(password, fields[name])
		}
	}
	add(strings.TrimSpace(fields[usernameField]), cmp.Or(fields[passwordField], password))
	for _, name := range r.Fields {
		if part := r.part(name); slices.Contains(userParts, part) {
			add(strings.TrimSpace(fields[name]), password)
		} else if part == urlField {
			l := parseLink(fields[name])
			query, _ := url.ParseQuery(l.query) // it has the valid parameters
			add(cmp.Or(query.Get("user"), unescape(l.user)), cmp.Or(query.Get("password"), unescape(l.password), password))
		}
	}
	return all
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

// CheckURLs returns what is wrong with the URLs of a source that has its values. Each text has the form "problem; remedy".
func (s *Store) CheckURLs(ctx context.Context, r *Record) (problems []string) {
	for _, name := range r.Fields {
		if !r.isDatabase() || r.part(name) != urlField {
			continue
		}
		generated, _ := s.Databases.LoginFields(ctx, database.Login{Role: r.role()}) // a source's role exists
		text, rotate := r.Active.Fields[name], "warder rotation start "+r.Secret.String()
		present, next := parseLink(text), parseLink(r.nextURL(generated[urlField], text))
		add := func(problem string) {
			problems = append(problems, fmt.Sprintf("the field %s of %s %s", name, r.Secret, problem))
		}
		if missing := s.Databases.MissingTLS(ctx, r.role(), next.query); missing != "" {
			add(fmt.Sprintf("lacks the database's TLS mode, so programs may connect in plain text; run warder rotation source %s "+
				"--url-parameters %s, or what your client needs, and %s", r.Secret, missing, rotate))
		} else if text != "" && s.Databases.MissingTLS(ctx, r.role(), present.query) != "" {
			add("lacks the database's TLS mode until the next rotation; run " + rotate)
		}
		hasAddress := present.path == next.path && strings.HasPrefix(next.hosts+":", present.hosts+":") // it may leave out the port
		if text != "" && present.scheme == "" {
			add("is no URL, so a rotation makes it one, and keeps only settings in libpq's form; give others to --url-parameters")
		} else if text != "" && !hasAddress {
			add(fmt.Sprintf("lacks the role's address %s, which a rotation sets; if that address is right, run %s", next.hosts+next.path, rotate))
		}
	}
	return problems
}
