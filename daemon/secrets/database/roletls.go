package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/secrets/database/engine"
	"warder/internal/wait"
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

// tryAddresses logs in as the programs will. A failure is only a doubt, because the address may be that of a pooler beside each program.
// A failure of TLS in a mode that the role demands is an error.
func (s *Store) tryAddresses(ctx context.Context, d Database, r Role, addresses []string, l Login) (doubts []string, _ error) {
	demanded := r.Protection(d)
	protection := cmp.Or(demanded, Protection{d.TLS, d.CA})
	for _, address := range addresses {
		if address == d.Address && protection.TLS == d.TLS { // the caller has just tried that
			continue
		}
		server := engine.Server{Engine: d.Engine, Address: address, TLS: protection.TLS, CA: protection.CA}
		err := s.tryLogin(ctx, server, r.DBName, l.Name, l.Password)
		if errors.Is(err, engine.ErrRefused) && wait.Sleep(ctx, replicaLag) == nil {
			err = s.tryLogin(ctx, server, r.DBName, l.Name, l.Password)
		}
		switch {
		case err == nil:
		case !engine.IsTLSFailure(err):
			doubts = append(doubts, fmt.Sprintf("this node could not log in at %s: %s", address, engine.OneLine(err)))
		case demanded.TLS != "":
			return nil, fmt.Errorf("programs could not connect to %s with %s; give that address a certificate from the database's CA, "+
				"or choose another mode with --tls (in a file, tls): %w", address, demanded.TLS, err)
		}
	}
	return doubts, nil
}

// replicaLag is how long a replica gets to receive a new user.
const replicaLag = 500 * time.Millisecond

// ReachPoolers returns an error unless a login works at each address of its role that is no listed server. It tries only a role whose
// addresses the nodes could reach when it was stored.
func (s *Store) ReachPoolers(ctx context.Context, l Login) error {
	r, d, err := s.role(ctx, l.Role)
	if err != nil || !r.IsChecked {
		return err
	}
	doubts, err := s.tryAddresses(ctx, d, r, slices.DeleteFunc(r.Addresses, d.lists), l)
	if len(doubts) > 0 {
		err = fmt.Errorf("%s; if only programs can reach that address, put the role again with --no-check", doubts[0])
	}
	return serverError(ErrUnavailable, err)
}
