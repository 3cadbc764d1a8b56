package mysql

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/secrets/database/engine"
	"warder/internal/lazy"
)

// needsProcess and needsEvent fail without those privileges, while the lists of sessions and events would silently lack rows.
const needsProcess = "SELECT COUNT(*) FROM information_schema.innodb_cmp"

func (c *Conn) needsEvent() string {
	return "SHOW EVENTS FROM " + quote(c.server.Admin) + " LIKE 'none'"
}

// The patterns match the output of SHOW GRANTS.
var (
	grant     = lazy.Regexp("^GRANT (.+?) ON [A-Z ]*(?:\\*|`((?:[^`]|``)+)`)\\.") // the privileges, and a pattern of schemas
	passesOn  = lazy.Regexp(`^GRANT PROXY|WITH (GRANT|ADMIN) OPTION`)
	onlyReads = lazy.Regexp(`^((USAGE|SELECT|PROCESS|SHOW[ _]\w+|REPLICATION (CLIENT|SLAVE)|\w+ MONITOR)(, ?|$))+$`)
	schedules = lazy.Regexp(`ALL PRIVILEGES|EVENT`)
	toPublic  = lazy.Regexp(` TO PUBLIC( WITH \w+ OPTION)?$`)
	superuser = lazy.Regexp(`(ALL PRIVILEGES|SUPER|SET_USER_ID|ALLOW_NONEXISTENT_DEFINER).* ON \*`)
)

// oldVersion returns a row if the server is too old for Warder's users.
const oldVersion = `SELECT CONCAT('the server has version ', @@version, '; Warder needs MySQL 8.0.14 or MariaDB 10.4, or later')
	FROM DUAL WHERE @@version RLIKE '^(5[.]|8[.]0[.]([0-9]|1[0-3])(-|$)|10[.][0-3][.])'`

// Obstacles implements [engine.Admin].
func (c *Conn) Obstacles(ctx context.Context) ([]string, error) {
	found, err := c.column(ctx, oldVersion)
	if err != nil {
		return nil, err
	}
	if err := checkAnonymous(ctx, c.server, c.network); err != nil {
		found = append(found, err.Error())
	}
	if err := c.checkPlugins(ctx); errors.Is(err, errRefusesHashes) {
		found = append(found, err.Error())
	} else if err != nil {
		return nil, err
	}
	unscheduled, err := c.checkScheduler(ctx)
	if err != nil {
		return nil, err
	}
	grants, err := c.column(ctx, "SHOW GRANTS")
	if slices.ContainsFunc(grants, superuser().MatchString) {
		const problem = " is a superuser, so dropping a user breaks its views: give Warder an administrator of its own"
		found = append(found, quote(c.server.Admin)+problem)
	}
	public, excess := c.checkGrants(ctx, ofPublic(grants))
	if excess != nil {
		found = append(found, "no role will be accepted, because "+engine.OneLine(excess))
	}
	return slices.Concat(found, unscheduled, public), err
}

func ofPublic(grants []string) []string {
	return slices.DeleteFunc(grants, func(line string) bool { return !toPublic().MatchString(line) })
}

// OpenLogins implements [engine.Users]. Here, a member of a role cannot act as its account.
func (c *Conn) OpenLogins(context.Context, string) ([]string, error) { return nil, nil }

// CheckAdmin implements [engine.Admin].
func (c *Conn) CheckAdmin(ctx context.Context) error {
	admin := quote(c.server.Admin)
	if err := c.execute(ctx, needsProcess, c.needsEvent(), "DROP USER IF EXISTS "+quote(rand.Text())); err != nil {
		return fmt.Errorf("%w; run CREATE DATABASE %s; GRANT EVENT ON %[2]s.* TO %[2]s; GRANT CREATE USER, PROCESS ON *.* TO %[2]s",
			err, admin)
	}
	return c.enableEvents(ctx)
}

// CreateTrialUser implements [engine.Users]. It logs in as the user, because the administrator may not see a role's privileges.
func (c *Conn) CreateTrialUser(ctx context.Context, name, password, role string, until time.Time) (doubts []string, err error) {
	unscheduled, err := c.checkScheduler(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := c.CreateUser(ctx, name, password, role, until); err != nil {
		return nil, err
	}
	own, err := open(ctx, c.server, c.network, name, password)
	if err != nil {
		return nil, err
	}
	defer own.Close()
	grants, err := own.column(ctx, "SHOW GRANTS")
	if err == nil {
		doubts, err = c.checkGrants(ctx, grants)
	}
	endErr := c.endSessions(ctx, name, "TRUE") // even if the role is refused
	if err != nil {
		return nil, err
	}
	return append(doubts, unscheduled...), endErr
}

// checkGrants returns an error if lines of SHOW GRANTS would let a user outlast its end.
func (c *Conn) checkGrants(ctx context.Context, grants []string) (doubts []string, err error) {
	for _, line := range grants {
		grantee, remedy := "the role", "choose a role with privileges only on your own schemas"
		if toPublic().MatchString(line) {
			grantee, remedy = "PUBLIC", "revoke that from PUBLIC"
		}
		excess := passesOn().FindString(line)
		if found := grant().FindStringSubmatch(line); found != nil && !onlyReads().MatchString(found[1]) {
			privileges, schemas := found[1], cmp.Or(strings.ReplaceAll(found[2], "``", "`"), "%")
			guarded, failure := c.column(ctx, "SELECT 'mysql' LIKE ? OR ? LIKE ?", schemas, c.server.Admin, schemas)
			if err == nil {
				err = failure
			}
			if slices.Contains(guarded, "1") {
				excess = fmt.Sprintf("%.100s on the schemas %s", privileges, quote(schemas))
			} else if schedules().MatchString(privileges) {
				doubts = append(doubts, "a user can create an event that runs after its end: revoke EVENT on "+quote(schemas)+" from "+grantee)
			}
		}
		if excess != "" {
			return nil, fmt.Errorf("its users could keep their access (%s); %s", excess, remedy)
		}
	}
	return doubts, err
}
