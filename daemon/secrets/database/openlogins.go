package database

import (
	"context"
	"fmt"

	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/database/engine"
)

// checkOpenLogins refuses a role whose users could set the password of a lasting login, and so outlast their end.
// A stored role with the same rights may change its other settings, because that opens nothing.
// It only reads, so a rehearsal calls it too.
func (s *Store) checkOpenLogins(ctx context.Context, d Database, r, stored Role) error {
	if r.AllowsLogin || r.MemberOf == stored.MemberOf {
		return nil
	}
	if kvwrite.LeavesOut(ctx, "whether the server has the role, and that role cannot log in") {
		return nil
	}
	slots := s.slotsOf(d.ID)
	if err := slots.takeEmpty(ctx); err != nil {
		return err
	}
	defer slots.free()
	conn, err := s.connect(ctx, d)
	if err != nil {
		return serverError(ErrSettings, err)
	}
	defer conn.Close()
	logins, err := conn.OpenLogins(ctx, r.MemberOf)
	if err != nil || len(logins) == 0 {
		return serverError(ErrSettings, err)
	}
	return fmt.Errorf("%w: each user could set the password of %[2]q, and log in with it after its own end; run ALTER ROLE %[2]q NOLOGIN, "+
		"or add --allow-login (in a file, allow_login: true) while programs still need that login", ErrSettings, logins[0])
}

// findOpenLogins returns the value for [Upkeep].
func (s *Store) findOpenLogins(ctx context.Context, conn engine.Conn, d Database) (found map[string]string, _ error) {
	roles, err := s.Roles(ctx, d.Namespace)
	if err != nil {
		return nil, err
	}
	isChecked := map[string]bool{}
	for _, r := range roles {
		if r.Database != d.Name || isChecked[r.MemberOf] {
			continue
		}
		isChecked[r.MemberOf] = true
		logins, err := conn.OpenLogins(ctx, r.MemberOf)
		if err != nil {
			return nil, serverError(ErrUnavailable, err)
		}
		if len(logins) == 0 {
			continue
		}
		if found == nil {
			found = map[string]string{}
		}
		found[r.MemberOf] = logins[0]
	}
	return found, nil
}

// MarkOpenLogins sets [Role.AllowsLogin] in those of the database's roles that would need it if they were new.
func (d Database) MarkOpenLogins(roles []Role) {
	for i, r := range roles {
		if r.database() == d.ID && d.OpenLogins[r.MemberOf] != "" {
			roles[i].AllowsLogin = true
		}
	}
}
