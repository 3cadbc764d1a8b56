package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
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
func (c *Conn) EnableLogin(ctx context.Context, name, password, role string) error {
	found, err := column(ctx, c.pg, "SELECT 1 FROM pg_roles WHERE rolname = $1", name)
	if err == nil {
		_, err = c.putUser(ctx, len(found) == 0, name, password, role, "'infinity'")
	}
	return err
}

// DisableLogin implements [engine.Logins]. It removes the password after the sessions have ended, because they could set another.
func (c *Conn) DisableLogin(ctx context.Context, name string) error {
	locking := c.Lock(ctx, name)
	err := execute(ctx, c.pg, "ALTER ROLE "+quote(name)+" PASSWORD NULL")
	if err == nil || hasCode(err, codeUndefined) {
		err = c.endSessions(ctx, c.pg, name) // a login that was under way during Lock is visible by now
	}
	return cmp.Or(locking, err)
}

// CanLogIn implements [engine.Logins].
func (c *Conn) CanLogIn(ctx context.Context, name string) (bool, error) {
	found, err := column(ctx, c.pg, "SELECT 1 FROM pg_roles WHERE rolname = $1 AND rolcanlogin", name)
	return len(found) > 0, err
}

// HasSessions implements [engine.Logins].
func (c *Conn) HasSessions(ctx context.Context, name string) (bool, error) {
	for _, o := range append([]other{{address: c.server.Address, conn: c}}, c.standbys(ctx)...) {
		if o.isStopped() {
			continue
		} else if o.err != nil {
			return false, fmt.Errorf("standby %s: %w", o.address, o.err)
		}
		if users, err := o.conn.Connected(ctx); err != nil || slices.Contains(users, name) {
			return err == nil, err
		}
	}
	return false, nil
}
