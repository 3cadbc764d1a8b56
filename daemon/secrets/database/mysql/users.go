package mysql

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/secrets/database/engine"
)

func (c *Conn) event(user string) string { return quote(c.server.Admin) + "." + quote(user) }

// schedule rounds up, because events know only whole seconds.
func schedule(at time.Time) string {
	return " ON SCHEDULE AT '" + at.Add(time.Second).UTC().Format(time.DateTime) + "' ON COMPLETION PRESERVE"
}

// CreateUser implements [engine.Users]. The event comes first, so that no crash leaves a user without an end.
func (c *Conn) CreateUser(ctx context.Context, name, password, role string, until time.Time) (warnings []string, err error) {
	body := "ALTER USER " + quote(name) + " ACCOUNT LOCK"
	if !c.isMariaDB { // MySQL 9.6 runs missed events while it starts, and ALTER USER then crashes it. So wait for its first client.
		body = `BEGIN WHILE (SELECT variable_value FROM performance_schema.global_status WHERE variable_name = 'Max_used_connections') = 0
			DO DO SLEEP(0.1); END WHILE; ` + body + "; END"
	}
	if err := c.execute(ctx, "CREATE EVENT "+c.event(name)+schedule(until)+" DO "+body); err != nil {
		return nil, err
	}
	if err := c.putUser(ctx, name, password, role); err != nil {
		return nil, err
	}
	return nil, c.checkUnexpired(ctx, name)
}

// Extend implements [engine.Users]. It never unlocks the user, who may just have been revoked.
func (c *Conn) Extend(ctx context.Context, name string, until time.Time) error {
	err := c.execute(ctx, "ALTER USER "+quote(name)+" PASSWORD EXPIRE NEVER", "ALTER EVENT "+c.event(name)+schedule(until))
	if hasCode(err, codeNoUser, codeWeakPassword, codeNoEvent) { // the first statement only shows whether the user exists; see [Conn.alter]
		return engine.ErrNoUser
	}
	if err != nil {
		return err
	}
	if err := c.enableEvents(ctx); err != nil {
		return err
	}
	return c.checkUnexpired(ctx, name)
}

// enableEvents enables the users' events at a promoted replica, which has received them as disabled.
func (c *Conn) enableEvents(ctx context.Context) error {
	names, err := c.column(ctx, `SELECT event_name FROM information_schema.events
		WHERE event_schema = ? AND status LIKE '%SIDE_DISABLED' AND INSTR(event_name, 'warder_') = 1`, c.server.Admin)
	for _, name := range names {
		if failure := c.execute(ctx, "ALTER EVENT "+c.event(name)+" ENABLE"); err == nil && !hasCode(failure, codeNoEvent) {
			err = failure
		}
	}
	return err
}

func (c *Conn) checkUnexpired(ctx context.Context, name string) error {
	found, err := c.column(ctx, "SELECT 1 FROM information_schema.events WHERE event_schema = ? AND event_name = ? AND status = 'ENABLED'",
		c.server.Admin, name)
	if err == nil && len(found) == 0 {
		return fmt.Errorf("%w: it has expired there; check the server's clock", engine.ErrNoUser)
	}
	return err
}

// Users implements [engine.Users].
func (c *Conn) Users(ctx context.Context, prefix string) (map[string]time.Time, error) {
	events, err := c.column(ctx, `SELECT CONCAT_WS(' ', event_name, execute_at) FROM information_schema.events
		WHERE event_schema = ? AND INSTR(event_name, ?) = 1`, c.server.Admin, prefix)
	users := map[string]time.Time{}
	for _, event := range events {
		name, at, _ := strings.Cut(event, " ")
		users[name], _ = time.Parse(time.DateTime, at) // the store repairs a wrong time
	}
	if err == nil {
		err = c.execute(ctx, c.needsEvent())
	}
	return users, err
}

// Reconcile implements [engine.Users]. Roles have no settings here, so it only makes sure that users expire.
func (c *Conn) Reconcile(ctx context.Context, _ map[string]string) (warnings []string, err error) {
	if err := c.enableEvents(ctx); err != nil {
		return nil, err
	}
	return c.checkScheduler(ctx)
}

// checkScheduler returns a problem with its remedy if the server runs no events. That is MariaDB's default.
func (c *Conn) checkScheduler(ctx context.Context) ([]string, error) {
	scheduler, err := c.column(ctx, "SELECT @@event_scheduler")
	if err != nil || slices.Contains(scheduler, "ON") {
		return nil, err
	}
	return []string{"short-lived users do not expire while Warder is down; " +
		"run SET GLOBAL event_scheduler = ON, and add event_scheduler=ON to the server's configuration"}, nil
}

// putUser creates or unlocks a user.
func (c *Conn) putUser(ctx context.Context, name, password, role string) error {
	user, hash := quote(name), c.identifiedBy(password)
	err := c.execute(ctx, "CREATE USER IF NOT EXISTS "+user+hash+" ACCOUNT LOCK")
	if err != nil && !hasCode(err, codeIsDefiner) { // MySQL also says that of an account that exists
		return c.explainRefusedHash(ctx, err)
	}
	if err := c.execute(ctx, "GRANT "+quote(role)+" TO "+user); err != nil {
		return fmt.Errorf("%w; Warder needs CREATE ROLE %s, and GRANT %[2]s TO %s WITH ADMIN OPTION", err, quote(role), quote(c.server.Admin))
	}
	if err := c.execute(ctx, "ALTER USER "+user+hash+" PASSWORD EXPIRE NEVER ACCOUNT UNLOCK"); err != nil {
		return c.explainRefusedHash(ctx, err)
	} else if !c.isMariaDB {
		return c.execute(ctx, "SET DEFAULT ROLE "+quote(role)+" TO "+user)
	}
	own, err := open(ctx, c.server, c.network, name, password) // the administrator would need to write to the schema mysql
	if err != nil {
		return err
	}
	defer own.Close()
	return own.execute(ctx, "SET DEFAULT ROLE "+quote(role))
}

// alter changes an account without setting a password. If the account is missing, MySQL 8.4 gives an empty password to its component
// validate_password, and reports the refusal, even with IF EXISTS.
func (c *Conn) alter(ctx context.Context, account, change string) error {
	err := c.execute(ctx, "ALTER USER "+account+" "+change)
	if hasCode(err, codeWeakPassword) {
		return nil
	}
	return err
}

// Lock implements [engine.Users]. An expired password would not do, because the user could set a new one.
func (c *Conn) Lock(ctx context.Context, name string) error {
	lockErr := c.alter(ctx, "IF EXISTS "+quote(name), "ACCOUNT LOCK")
	endErr := c.endSessions(ctx, name, "TRUE") // even if the account is not locked
	if lockErr != nil {
		return lockErr
	}
	return endErr
}

// Drop implements [engine.Users]. MySQL needs the definer of a view, routine or trigger, so that account stays, disabled.
func (c *Conn) Drop(ctx context.Context, name, _ string) error {
	err := c.execute(ctx, "DROP USER IF EXISTS "+quote(name))
	if hasCode(err, codeIsDefiner) {
		err = c.DisableLogin(ctx, name)
	}
	endErr := c.endSessions(ctx, name, "TRUE") // even if the account remains
	if err != nil {
		return err
	}
	if endErr != nil {
		return endErr
	}
	return c.execute(ctx, "DROP EVENT IF EXISTS "+c.event(name))
}

// Connected implements [engine.Users].
func (c *Conn) Connected(ctx context.Context) ([]string, error) {
	users, err := c.column(ctx, "SELECT DISTINCT user FROM information_schema.processlist")
	if err == nil {
		err = c.execute(ctx, needsProcess)
	}
	return users, err
}

// TakeOver marks the session with a lock of its own, and then ends the administrator's other sessions with such a mark. If all shared
// one lock, any user could hold it to block its own revocation.
func (c *Conn) TakeOver(ctx context.Context, lock string) error {
	if _, err := c.column(ctx, "SELECT GET_LOCK(CONCAT(?, CONNECTION_ID()), 0)", lock); err != nil {
		return err
	}
	return c.endSessions(ctx, c.server.Admin, "id <> CONNECTION_ID() AND IS_USED_LOCK(CONCAT(?, id)) = id", lock)
}

// endSessions ends those sessions of a user that meet a condition, and waits until they are gone.
func (c *Conn) endSessions(ctx context.Context, user, condition string, arguments ...any) error {
	query := "SELECT id FROM information_schema.processlist WHERE " + condition + " AND user = ?"
	return c.waiter.Await(ctx, "a session of "+user+" does not end", func() (bool, error) {
		ids, err := c.column(ctx, query, append(arguments, user)...)
		for _, id := range ids {
			err := c.execute(ctx, "KILL CONNECTION "+id)
			if hasCode(err, codeKillDenied) { // Amazon RDS and Azure have procedures instead
				err = c.execute(ctx, "CALL mysql.rds_kill("+id+")")
				if err != nil && !hasCode(err, codeNoSession) {
					err = c.execute(ctx, "CALL mysql.az_kill("+id+")")
				}
			}
			if err != nil && !hasCode(err, codeNoSession) {
				return false, fmt.Errorf("cannot end a session, which needs CONNECTION_ADMIN, or EXECUTE on mysql.rds_kill or az_kill: %w", err)
			}
		}
		if err == nil {
			err = c.execute(ctx, needsProcess)
		}
		return len(ids) == 0, err
	})
}
