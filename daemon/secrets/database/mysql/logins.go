package mysql

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/secrets/database/engine"
)

// EnableLogin implements [engine.Logins]. The mark is the comment of an event that never runs. It comes last, so that a replica with
// the mark has the login too.
func (c *Conn) EnableLogin(ctx context.Context, name, password, role, mark string) error {
	if err := c.putUser(ctx, name, password, role); err != nil {
		return err
	}
	return c.execute(ctx, "DROP EVENT IF EXISTS "+c.event(name),
		"CREATE EVENT "+c.event(name)+" ON SCHEDULE EVERY 1 YEAR DISABLE COMMENT '"+mark+"' DO DO 0")
}

// DisableLogin implements [engine.Logins]. It ends sessions again for a login that was under way during Lock.
func (c *Conn) DisableLogin(ctx context.Context, name string) error {
	locking := c.Lock(ctx, name)
	voiding := c.setOnlyPassword(ctx, "IF EXISTS "+quote(name), rand.Text())
	if err := errors.Join(locking, voiding, c.endSessions(ctx, name, "TRUE")); err != nil {
		return err
	}
	return c.execute(ctx, "DROP EVENT IF EXISTS "+c.event(name))
}

// Logins implements [engine.Logins]. It cannot see locks, and sees others' accounts only with an optional privilege.
func (c *Conn) Logins(ctx context.Context, prefix string) (all map[string]engine.LoginState, isComplete bool, _ error) {
	names, err := c.column(ctx, "SELECT user FROM mysql.user WHERE INSTR(user, ?) = 1", prefix)
	all, isComplete = map[string]engine.LoginState{}, err == nil
	for _, name := range names {
		all[name] = engine.LoginState{CanLogIn: true}
	}
	events, err := c.column(ctx, `SELECT CONCAT_WS(' ', event_name, event_comment) FROM information_schema.events
		WHERE event_schema = ? AND INSTR(event_name, ?) = 1 AND INSTR(event_name, ?) = 1`, c.server.Admin, engine.LoginPrefix, prefix)
	for _, event := range events {
		name, mark, _ := strings.Cut(event, " ")
		all[name] = engine.LoginState{CanLogIn: all[name].CanLogIn || !isComplete, IsOwn: true, Mark: mark}
	}
	if err == nil {
		err = c.execute(ctx, c.needsEvent())
	}
	return all, isComplete, err
}

// Sessions implements [engine.Logins].
func (c *Conn) Sessions(ctx context.Context, name string) ([]string, error) {
	sessions, err := c.column(ctx, "SELECT DISTINCT CONCAT('ID ', id, ' from ', host) FROM "+
		"information_schema.processlist WHERE user = ?", name)
	if err == nil {
		err = c.execute(ctx, needsProcess)
	}
	return sessions, err
}

// definedBy lists what runs with the rights of a user.
const definedBy = `SELECT object FROM (SELECT CONCAT('trigger ', trigger_name) object, definer FROM information_schema.triggers
	UNION SELECT CONCAT('routine ', routine_name), definer FROM information_schema.routines WHERE security_type = 'DEFINER'
	UNION SELECT CONCAT('view ', table_name), definer FROM information_schema.views WHERE security_type = 'DEFINER'
	UNION SELECT CONCAT('event ', event_name), definer FROM information_schema.events) d WHERE SUBSTRING_INDEX(definer, '@', 1) = ?`

// columnAs is like column for another user, because the administrator does not see the programs' schemas.
func (c *Conn) columnAs(ctx context.Context, a engine.Account, query string, arguments ...any) ([]string, error) {
	own, err := open(ctx, c.server, c.network, a.Name, a.Password)
	if err != nil {
		return nil, err
	}
	defer own.Close()
	return own.column(ctx, query, arguments...)
}

// HandOver implements [engine.Logins]. MariaDB ignores a definer's roles, so a login's triggers and routines work only in its own
// sessions. Its views and events have never worked.
func (c *Conn) HandOver(ctx context.Context, from string, to engine.Account) error {
	if !c.isMariaDB {
		return nil
	}
	objects, err := c.columnAs(ctx, to, definedBy+" AND object RLIKE '^(trigger|routine)'", from)
	if len(objects) > 0 {
		return fmt.Errorf("no other login can run what %s has defined (%s); create these again with DEFINER=CURRENT_ROLE",
			from, engine.Some(objects))
	}
	return err
}

// Settings implements [engine.Logins]. Users have no settings here.
func (c *Conn) Settings(context.Context, ...string) (map[string][]engine.Setting, error) {
	return nil, nil
}

// Compare implements [engine.Logins].
func (c *Conn) Compare(ctx context.Context, present, next engine.Account) (all engine.Comparison, _ error) {
	const tables = "SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables"
	kept, err := c.columnAs(ctx, next, tables)
	if err != nil {
		return all, err
	}
	viewer := present
	lost, err := c.columnAs(ctx, present, tables)
	if err != nil { // its account may admit only the programs' hosts
		viewer = next
		all.Losses = []string{"Warder cannot log in as " + quote(present.Name) + ", so compare its privileges with the role yourself"}
	}
	lost = slices.DeleteFunc(lost, func(table string) bool { return slices.Contains(kept, table) })
	if len(lost) > 0 {
		const format = "%s has tables that %s lacks: %s"
		all.Losses = append(all.Losses, fmt.Sprintf(format, quote(present.Name), quote(next.Role), engine.Some(lost)))
	}
	if viewer == present {
		rights, err := c.LostRights(ctx, present, next)
		if err != nil {
			return all, err
		}
		all = all.With(rights)
	}
	objects, err := c.columnAs(ctx, viewer, definedBy, present.Name)
	if len(objects) > 0 {
		all.Losses = append(all.Losses, fmt.Sprintf("%s is a definer; create these again with DEFINER=%s before the rotation: %s",
			quote(present.Name), quote(next.Role), engine.Some(objects)))
	}
	return all, err
}

// EndingStatement implements [engine.Engine]. Warder cannot see a lock.
func (Engine) EndingStatement(name string) string { return "DROP USER " + quote(name) }

// IsStandby implements [engine.Engine]. A replica need not be read-only, but it has a server ID of its own.
func (Engine) IsStandby(ctx context.Context, server engine.Server, network engine.Network, address, name, password string) bool {
	var ids []string
	for _, server.Address = range []string{server.Address, address} {
		c := Conn{server: server, network: network}
		id, _ := c.columnAs(ctx, engine.Account{Name: name, Password: password}, "SELECT @@server_id") // the login's test reports a failure
		ids = append(ids, id...)
	}
	return len(ids) == 2 && ids[0] != ids[1]
}
