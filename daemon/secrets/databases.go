package secrets

import (
	"context"
	"fmt"
	"time"

	"warder/api/verify"
	"warder/daemon/core/attention"
	"warder/daemon/core/config"
	"warder/daemon/core/feature"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
	"warder/daemon/secrets/database"
)

// databaseParts hands out users of databases, ends them, and reports what it cannot end.
func databaseParts(n *feature.Node) feature.Parts {
	s := databaseService{database.New(database.Config{
		DB: n.DB, TrustDomain: n.Self.TrustDomain, PrivateNetworks: config.ParseNetworks(n.Config.Databases.PrivateNetworks), Clock: n.Clock,
		AuditEnd: func(ctx context.Context, u database.User) error {
			resource := policy.Resource{Type: policy.DatabaseRole, Namespace: u.Database.Namespace, Name: u.Role}
			if u.Role.IsZero() {
				resource.Type, resource.Name = policy.Database, u.Database.Name
			}
			return n.AuditOwnStep(ctx, feature.OwnStep{Name: "EndDatabaseUser", Action: databaseRevoke, Resource: resource, Facts: map[string]any{verify.NoteDatabaseUser: u.Name}})
		},
	})}
	return feature.Parts{
		Name:     "databases",
		Services: []*rpc.Service{newDatabaseService(s)},
		Jobs: []feature.Job{
			{Every: time.Second, When: n.Leads, Slow: true, Run: s.store.Sweep},
			{Every: 30 * time.Second, When: n.Leads, Slow: true, Run: s.store.Check},
		},
		Attention: attention.Sources{{For: attention.Status | attention.Messages, Most: maxConcerns, Find: s.troubles}},
	}
}

// troubles returns one trouble for each database that the leader cannot use, or in which it cannot end a user.
func (s databaseService) troubles(ctx context.Context) (troubles []attention.Condition, err error) {
	databases, err := s.store.Databases(ctx, identity.Name{})
	if len(databases) == 0 {
		return nil, err
	}
	users, err := s.store.Users(ctx, identity.Name{})
	stuck := map[database.ID][]database.User{}
	for _, u := range users {
		if u.Failure != "" {
			stuck[u.Database] = append(stuck[u.Database], u)
		}
	}
	for _, d := range databases {
		trouble := attention.Condition{Subject: d.ID.String(), Namespace: d.Namespace, Patience: time.Minute, IsShownTo: func(ctx context.Context) bool {
			return rpc.Permits(ctx, databaseRead, policy.Resource{Type: policy.Namespace, Namespace: d.Namespace})
		}}
		if users := stuck[d.ID]; d.Failure != "" {
			trouble.Kind, trouble.Title = "database-failing", fmt.Sprintf("Warder can neither renew nor end the users of database %s", d.ID)
			trouble.Problem, trouble.Remedy = fmt.Sprintf("%s (%s)", trouble.Title, d.Failure), "see warder database list --namespace "+d.Namespace.String()
		} else if len(users) > 0 {
			open := urgentFirst(users, func(u database.User) bool { return u.State != database.Locked })
			trouble.Kind, trouble.Title = "database-user-stuck", fmt.Sprintf("database %s has users that Warder cannot drop", d.ID)
			trouble.Problem = fmt.Sprintf("%s (%d, of which %d may still have access; %s)", trouble.Title, len(users), open, users[0].Failure)
			trouble.Remedy = "see warder database users --namespace " + d.Namespace.String()
		} else {
			continue
		}
		troubles = append(troubles, trouble)
	}
	return troubles, err
}
