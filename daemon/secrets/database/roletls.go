package database

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"warder/daemon/secrets/database/engine"
)

// The values of Role.TLS that are no modes.
const (
	InheritTLS engine.TLS = "inherit" // the database's mode
	UnsetTLS   engine.TLS = "unset"   // the programs choose
)

// Protection says how a role's users must connect. It is zero if the programs choose.
type Protection struct {
	TLS engine.TLS
	CA  string // in PEM; empty means the system's
}

// Protection returns how the role's users must connect to its database.
func (r Role) Protection(d Database) Protection {
	mode := cmp.Or(r.TLS, UnsetTLS)
	if mode == InheritTLS && d.TLS != engine.NoTLS {
		mode = d.TLS
	}
	switch {
	case mode == UnsetTLS, mode == InheritTLS: // without TLS for Warder, the programs may still use it
		return Protection{}
	case mode.Verifies():
		return Protection{mode, d.CA}
	}
	return Protection{TLS: mode}
}

// chooseTLS returns the value to store for r. stored is zero for a new role.
func chooseTLS(r, stored Role, d Database) (engine.TLS, error) {
	switch {
	case r.TLS == UnsetTLS:
		return "", nil
	case r.TLS == "" && !stored.Name.IsZero():
		return stored.TLS, nil
	case r.TLS == engine.VerifyCA && d.CA == "": // anybody can get a certificate from the system's CAs
		return "", fmt.Errorf("%w: verify-ca needs a database with its own CA certificate", ErrSettings)
	}
	return cmp.Or(r.TLS, InheritTLS), nil
}

// tryTLS logs in as the programs will. An address that this node cannot reach is only a warning, such as a pooler beside each program.
func (s *Store) tryTLS(ctx context.Context, d Database, r Role, user, password string) (warnings []string, _ error) {
	protection := r.Protection(d)
	if protection.TLS == "" || protection.TLS == engine.NoTLS {
		return nil, nil
	}
	addresses := slices.DeleteFunc(slices.Clone(r.addresses(d)), func(address string) bool {
		return address == d.Address && protection.TLS == d.TLS // as the administrator has just done
	})
	for _, address := range addresses {
		server := engine.Server{Engine: d.Engine, Address: address, TLS: protection.TLS, CA: protection.CA}
		err := s.tryLogin(ctx, server, r.DBName, user, password)
		if engine.IsTLSFailure(err) {
			return nil, fmt.Errorf("programs could not connect to %s with %s; give that address a certificate from the database's CA, "+
				"or choose another mode with --tls (in a file, tls): %w", address, protection.TLS, err)
		}
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("this node could not log in at %s with %s, so check that your programs can: %s",
				address, protection.TLS, engine.OneLine(err)))
		}
	}
	return warnings, nil
}
