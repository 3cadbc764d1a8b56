package mask

import (
	"net/url"
	"regexp"
	"strings"

	"warder/internal/lazy"
)

// passwordKey also matches the AccountKey and SharedAccessKey of Azure's connection strings.
const passwordKey = `(?i)(?:password|passwd|pwd|psw|accountkey|accesskey)[ \t]*=[ \t]*`

// passwordForms find the password in connection strings. Drivers disagree about where one ends, so each reading counts.
var passwordForms = []func() *regexp.Regexp{
	lazy.Regexp(`://[^:/@\s]*:([^/\s]+)@`),            // postgresql://app:pw@db/shop, also after jdbc:
	lazy.Regexp(`://[^:/@\s]*:([^?\s]+)@`),            // the same with a slash in the password, which SQLAlchemy accepts
	lazy.Regexp(`^[^:/\s]*:(.+)@\w*(?:\(.*\))?/`),     // app:pw@tcp(db:3306)/shop
	lazy.Regexp(`^jdbc:oracle:\w+:[^/@]+/(.+)@`),      // jdbc:oracle:thin:app/pw@db
	lazy.Regexp(passwordKey + `([^&\r\n]+)`),          // jdbc:postgresql://db/shop?password=pw&ssl=true
	lazy.Regexp(passwordKey + `([^;\r\n]+)`),          // Server=db;Password=pw;Pooling=true
	lazy.Regexp(passwordKey + `(\S+)`),                // host=db password=pw user=app
	lazy.Regexp(passwordKey + `([^,)\s]+)[,)]`),       // jdbc:mysql://(host=db,password=pw)/shop
	lazy.Regexp(passwordKey + `"((?:[^"]|"")+)"`),     // ADO.NET
	lazy.Regexp(passwordKey + `'((?:\\.|''|[^'])+)'`), // ADO.NET and libpq
	lazy.Regexp(passwordKey + `\{((?:[^}]|\}\})+)\}`), // ODBC, and SQL Server's JDBC driver
}

// unquote removes the escapes of the forms with quotes.
var unquote = strings.NewReplacer(`""`, `"`, `''`, `'`, `}}`, `}`, `\\`, `\`, `\'`, `'`)

// passwordsIn returns what may be a password in a URL or a connection string, as it is written and as a driver decodes it.
func passwordsIn(value string) (passwords []string) {
	for _, form := range passwordForms {
		for _, found := range form().FindAllStringSubmatch(value, -1) {
			written := found[1]
			inPath, _ := url.PathUnescape(written) // it is empty if the password has no valid escapes
			inQuery, _ := url.QueryUnescape(written)
			passwords = append(passwords, written, unquote.Replace(written), inPath, inQuery)
		}
	}
	return passwords
}
