// Package dblogin names the fields in which a program gets its login to a database. They are the variables of the server's own client.
package dblogin

import (
	"net"
	"net/url"
	"slices"
	"strings"
)

// Login is what a program needs to connect.
type Login struct {
	IsMySQL                bool // or MariaDB; otherwise PostgreSQL
	User, Password, DBName string
	Addresses              []string // as HOST:PORT; of several, libpq takes the first that accepts writes
	// SSLMode is as in libpq, or empty if the program chooses. CA has the server's own CA certificates in PEM.
	// CAFile is where the program finds those that it must trust. Both may be empty.
	SSLMode, CA, CAFile string
}

// IsOptional reports whether only some logins have a field.
func IsOptional(field string) bool {
	return slices.Contains([]string{"PGTARGETSESSIONATTRS", "PGSSLMODE", "PGSSLROOTCERT", "MYSQL_SSL_MODE", "MYSQL_SSL_CA", "DATABASE_CA"},
		field)
}

// TLSFieldsFor returns the fields that protect a user's name or password. Other fields have none; a URL has its own parameters.
func TLSFieldsFor(field string) []string {
	switch field {
	case "PGUSER", "PGPASSWORD":
		return []string{"PGSSLMODE", "PGSSLROOTCERT"}
	case "MYSQL_USER", "MYSQL_PWD":
		return []string{"MYSQL_SSL_MODE", "MYSQL_SSL_CA"}
	}
	return nil
}

// mySQLModes are the values of the option --ssl-mode, by those of libpq.
var mySQLModes = map[string]string{"verify-full": "VERIFY_IDENTITY", "verify-ca": "VERIFY_CA", "require": "REQUIRED", "disable": "DISABLED"}

// Fields returns the login as the fields of a secret.
func (l Login) Fields() map[string]string {
	var hosts, ports []string
	for _, address := range l.Addresses {
		host, port, _ := net.SplitHostPort(address) // the cluster has checked it
		hosts, ports = append(hosts, host), append(ports, port)
	}
	host, port := strings.Join(hosts, ","), strings.Join(ports, ",")
	fields := map[string]string{"PGUSER": l.User, "PGPASSWORD": l.Password, "PGHOST": host, "PGPORT": port, "PGDATABASE": l.DBName}
	link := url.URL{
		Scheme: "postgresql", User: url.UserPassword(l.User, l.Password), Host: strings.Join(l.Addresses, ","),
		Path: "/" + l.DBName, RawPath: "/" + url.PathEscape(l.DBName),
	}
	var query []string
	addOption := func(field, parameter, value string) {
		if value != "" {
			escaped := strings.NewReplacer("+", "%20", "%2F", "/").Replace(url.QueryEscape(value)) // libpq does not read + as a space
			fields[field], query = value, append(query, parameter+"="+escaped)
		}
	}
	if l.IsMySQL {
		link.Scheme = "mysql"
		fields = map[string]string{
			"MYSQL_USER": l.User, "MYSQL_PWD": l.Password, "MYSQL_HOST": host, "MYSQL_TCP_PORT": port, "MYSQL_DATABASE": l.DBName,
		}
		addOption("MYSQL_SSL_MODE", "ssl-mode", mySQLModes[l.SSLMode])
		addOption("MYSQL_SSL_CA", "ssl-ca", l.CAFile)
	} else {
		if len(l.Addresses) > 1 {
			addOption("PGTARGETSESSIONATTRS", "target_session_attrs", "read-write")
		}
		addOption("PGSSLMODE", "sslmode", l.SSLMode)
		addOption("PGSSLROOTCERT", "sslrootcert", l.CAFile)
	}
	if l.CA != "" {
		fields["DATABASE_CA"] = l.CA
	}
	link.RawQuery = strings.Join(query, "&")
	fields["DATABASE_URL"] = link.String()
	return fields
}

// FromFields is the reverse of [Login.Fields], without the addresses.
func FromFields(fields map[string]string) Login {
	if fields["MYSQL_USER"] == "" {
		return Login{
			User: fields["PGUSER"], Password: fields["PGPASSWORD"], DBName: fields["PGDATABASE"],
			SSLMode: fields["PGSSLMODE"], CA: fields["DATABASE_CA"], CAFile: fields["PGSSLROOTCERT"],
		}
	}
	l := Login{
		IsMySQL: true, User: fields["MYSQL_USER"], Password: fields["MYSQL_PWD"], DBName: fields["MYSQL_DATABASE"],
		CA: fields["DATABASE_CA"], CAFile: fields["MYSQL_SSL_CA"],
	}
	for mode, name := range mySQLModes {
		if name == fields["MYSQL_SSL_MODE"] {
			l.SSLMode = mode
		}
	}
	return l
}
