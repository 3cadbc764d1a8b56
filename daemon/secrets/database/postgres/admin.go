package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"
)

// CheckAdmin returns an error if the administrator cannot create and end users.
func (c *Conn) CheckAdmin(ctx context.Context) error {
	facts, err := column(ctx, c.pg, `SELECT unnest(ARRAY[CASE WHEN rolsuper THEN 'superuser' END, CASE WHEN rolcreaterole THEN 'createrole' END,
		CASE WHEN rolinherit THEN 'inherit' END]) FROM pg_roles WHERE rolname = session_user`)
	switch admin := quote(c.server.Admin); {
	case err != nil:
		return err
	case slices.Contains(facts, "superuser"): // it may do everything
	case !slices.Contains(facts, "createrole") || !slices.Contains(facts, "inherit"):
		return fmt.Errorf("the administrator could not create and end users; run ALTER ROLE %s CREATEROLE INHERIT", admin)
	}
	for _, o := range c.standbys(ctx) {
		if o.err != nil {
			return fmt.Errorf("standby %s: %w", o.address, o.err)
		}
	}
	return nil
}

// Obstacles implements [engine.Admin]. What keeps a user from working depends on its role.
func (c *Conn) Obstacles(context.Context) ([]string, error) { return nil, nil }

// LockPassword keeps other connections from changing the administrator's password, until c is closed. A node that stalls loses the lock
// only together with its connection, so it cannot undo a later change.
func (c *Conn) LockPassword(ctx context.Context) error {
	_, err := column(ctx, c.pg, "SELECT pg_advisory_lock(hashtext('warder'), hashtext(session_user::text))")
	if hasCode(err, codeLockTimeout) {
		return errors.New("another change of the password is under way")
	}
	return err
}

// SetPassword changes the administrator's password, and logs in with it. If refused is true, the server has not made this change, and c
// still has its lock. After other errors, the server may have either password.
func (c *Conn) SetPassword(ctx context.Context, password string) (refused bool, err error) {
	secret, err := verifier(password)
	if err == nil {
		err = execute(ctx, c.pg, "ALTER ROLE "+quote(c.server.Admin)+" PASSWORD "+secret)
	}
	if err != nil {
		_, isAnswer := errors.AsType[*pgconn.PgError](err)
		return isAnswer && !c.pg.IsClosed(), err
	}
	c.password = password
	return false, Engine{}.TryLogin(ctx, c.server, c.network, c.server.Admin, password)
}
