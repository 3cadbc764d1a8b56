package mysql

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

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
	superuser = lazy.Regexp(`(ALL PRIVILEGES|SUPER|SET_USER_ID|ALLOW_NONEXISTENT_DEFINER).* ON \*`)
)

// CheckAdmin implements [engine.Admin].
func (c *Conn) CheckAdmin(ctx context.Context) (warnings []string, err error) {
	admin := quote(c.server.Admin)
	if err := c.execute(ctx, needsProcess, c.needsEvent(), "DROP USER IF EXISTS "+quote(rand.Text())); err != nil {
		return nil, fmt.Errorf("%w; run CREATE DATABASE %s; GRANT EVENT ON %[2]s.* TO %[2]s; GRANT CREATE USER, PROCESS ON *.* TO %[2]s",
			err, admin)
	}
	warnings, err = c.Reconcile(ctx, nil)
	grants, failure := c.column(ctx, "SHOW GRANTS")
	if slices.ContainsFunc(grants, superuser().MatchString) {
		warnings = append(warnings, admin+" is a superuser, so dropping a user breaks its views: give Warder an administrator of its own")
	}
	return warnings, cmp.Or(err, failure)
}

// CreateTrialUser implements [engine.Users]. It logs in as the user, because the administrator may not see a role's privileges.
func (c *Conn) CreateTrialUser(ctx context.Context, name, password, role string, until time.Time) (warnings []string, err error) {
	if _, err := c.CreateUser(ctx, name, password, role, until); err != nil {
		return nil, err
	}
	own, err := open(ctx, c.server, c.network, name, password)
	if err != nil {
		return nil, err
	}
	defer own.Close()
	grants, err := own.column(ctx, "SHOW GRANTS")
	for _, line := range grants {
		excess := passesOn().FindString(line)
		if found := grant().FindStringSubmatch(line); found != nil && !onlyReads().MatchString(found[1]) {
			privileges, schemas := found[1], cmp.Or(strings.ReplaceAll(found[2], "``", "`"), "%")
			guarded, failure := c.column(ctx, "SELECT 'mysql' LIKE ? OR ? LIKE ?", schemas, c.server.Admin, schemas)
			err = cmp.Or(err, failure)
			if slices.Contains(guarded, "1") {
				excess = fmt.Sprintf("%.100s on the schemas %s", privileges, quote(schemas))
			} else if schedules().MatchString(privileges) {
				warnings = append(warnings, "a user can create an event that runs after its end: revoke EVENT on "+quote(schemas)+" from the role")
			}
		}
		if excess != "" {
			return nil, fmt.Errorf("its users could keep their access (%s); choose a role with privileges only on your own schemas", excess)
		}
	}
	return warnings, cmp.Or(err, c.endSessions(ctx, name, "TRUE"))
}
