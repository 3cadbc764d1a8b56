package secrets

import (
	"context"
	"fmt"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/engine"
)

// unsafeRoles returns the stored roles whose users may log in without TLS, or can outlast their end.
func (s databaseService) unsafeRoles(ctx context.Context) (all []attention.Condition, _ error) {
	databases, err := s.store.Databases(ctx, identity.Name{})
	if len(databases) == 0 {
		return nil, err
	}
	byID := map[database.ID]database.Database{}
	for _, d := range databases {
		byID[d.ID] = d
	}
	roles, err := s.store.Roles(ctx, identity.Name{})
	for _, r := range roles {
		for _, c := range risksOfRole(r, byID[database.ID{Namespace: r.Namespace, Name: r.Database}]) {
			c.IsShownTo = func(ctx context.Context) bool {
				return rpc.Permits(ctx, databaseRead, policy.Resource{Type: policy.Namespace, Namespace: r.Namespace})
			}
			all = append(all, c)
		}
	}
	return all, err
}

func risksOfRole(r database.Role, d database.Database) (risks []attention.Condition) {
	if r.TLS == "" && d.TLS != engine.NoTLS {
		remedy := fmt.Sprintf("run warder database role put %s --database %s --rights-of %s --tls inherit, with its other settings",
			r.ID, r.Database, r.MemberOf)
		risks = append(risks, attention.New(remedy, "the users of database role %s get no TLS mode, so they may log in without TLS", r.ID))
	}
	if login := d.OpenLogins[r.MemberOf]; login != "" {
		remedy := fmt.Sprintf("once no program needs that login, run ALTER ROLE %q NOLOGIN in database %s", login, d.ID)
		risks = append(risks, attention.New(remedy, "the users of database role %s can set the password of %q, and so outlast their end", r.ID,
			login))
	}
	return risks
}
