package postgres

import (
	"context"
	"errors"
	"fmt"

	"warder/daemon/secrets/database/engine"
)

// TakeOver marks the session with the lock's name, and then ends the administrator's other sessions with that mark. An advisory lock
// would cover only one database, and any user could hold it to block its own revocation.
func (c *Conn) TakeOver(ctx context.Context, lock string) error {
	if _, err := column(ctx, c.pg, "SELECT set_config('application_name', $1, false)", "warder "+lock); err != nil {
		return err
	}
	err := c.waiter.Await(ctx, "an earlier session of Warder does not end", func() (bool, error) {
		holders, err := column(ctx, c.pg, `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
			WHERE usename = session_user AND application_name = current_setting('application_name') AND pid <> pg_backend_pid()`)
		return len(holders) == 0, err
	})
	for _, o := range c.standbys(ctx) {
		if o.err == nil && o.conn.isStandby { // a late step would end sessions there too
			err = errors.Join(err, o.conn.TakeOver(ctx, lock))
		}
	}
	return err
}

// EnableLogin implements [engine.Logins].
func (c *Conn) EnableLogin(ctx context.Context, name, password, role, mark string) error {
	found, err := column(ctx, c.pg, "SELECT 1 FROM pg_roles WHERE rolname = $1", name)
	if err == nil {
		_, err = c.putUser(ctx, len(found) == 0, name, password, role, "'infinity'", "COMMENT ON ROLE "+quote(name)+" IS '"+mark+"'")
	}
	return err
}

// DisableLogin implements [engine.Logins]. It removes the password after the sessions have ended, because they could set another.
func (c *Conn) DisableLogin(ctx context.Context, name string) error {
	locking := c.Lock(ctx, name)
	err := execute(ctx, c.pg, "ALTER ROLE "+quote(name)+" PASSWORD NULL", "COMMENT ON ROLE "+quote(name)+" IS NULL")
	if err == nil || hasCode(err, codeUndefined) {
		err = c.endSessions(ctx, c.pg, name) // a login that was under way during Lock is visible by now
	}
	if locking != nil {
		return locking
	}
	return err
}

// Logins implements [engine.Logins].
func (c *Conn) Logins(ctx context.Context, prefix string) (map[string]engine.LoginState, bool, error) {
	found, err := rows(ctx, c.pg, 4, `SELECT rolname, rolcanlogin AND coalesce(rolvaliduntil > now(), true), starts_with(rolname, $1)
		AND oid IN (SELECT roleid FROM pg_auth_members WHERE member = (SELECT oid FROM pg_roles WHERE rolname = session_user)),
		substring(shobj_description(oid, 'pg_authid') FROM '^warder_[0-9a-f_]{23}$')
		FROM pg_roles WHERE starts_with(rolname, $2)`, engine.LoginPrefix, prefix)
	all := map[string]engine.LoginState{}
	for _, row := range found {
		all[row[0]] = engine.LoginState{CanLogIn: row[1] == "t", IsOwn: row[2] == "t", Mark: row[3]}
	}
	return all, true, err
}

// Sessions implements [engine.Logins].
func (c *Conn) Sessions(ctx context.Context, name string) (all []string, _ error) {
	for _, o := range append([]other{{address: c.server.Address, conn: c}}, c.standbys(ctx)...) {
		if o.isStopped() {
			continue
		} else if o.err != nil {
			return all, fmt.Errorf("standby %s: %w", o.address, o.err)
		}
		sessions, err := column(ctx, o.conn.pg, `SELECT DISTINCT concat('process ', pid, ' of ' || nullif(application_name, ''),
			' from ' || host(client_addr)) FROM pg_stat_activity WHERE usename = $1`, name)
		if err != nil {
			return all, err
		}
		all = append(all, sessions...)
	}
	return all, nil
}

// HandOver implements [engine.Logins].
func (c *Conn) HandOver(ctx context.Context, from string, to engine.Account) error {
	return c.reassign(ctx, map[string]string{from: to.Role})
}

// reassign gives roles what their logins own. A session acts as its login after SET ROLE NONE, and in some releases after DISCARD ALL.
func (c *Conn) reassign(ctx context.Context, roleOfUser map[string]string) error {
	owners, failures := rows(ctx, c.pg, 2, `SELECT rolname, datname FROM pg_shdepend JOIN pg_roles u ON u.oid = refobjid
		JOIN pg_database d ON d.oid = dbid WHERE deptype = 'o' AND starts_with(rolname, $1) GROUP BY 1, 2`, engine.LoginPrefix)
	for _, row := range owners {
		login, dbname := row[0], row[1]
		if roleOfUser[login] == "" {
			continue
		}
		conn, err := c.openAsAdmin(ctx, c.server.Address, dbname)
		if err == nil {
			err = execute(ctx, conn, "REASSIGN OWNED BY "+quote(login)+" TO "+quote(roleOfUser[login]))
			closeConn(conn)
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("%s owns objects in %s that its role did not get: %w", login, dbname, err))
		}
	}
	return failures
}

// EndingStatement implements [engine.Engine]. DROP ROLE would fail while the login has privileges.
func (Engine) EndingStatement(name string) string { return "ALTER ROLE " + quote(name) + " NOLOGIN" }
