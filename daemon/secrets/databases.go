package secrets

import (
	"context"
	"fmt"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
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
		Status: s.addWarnings, Troubles: s.troubles,
	}
}

// troubles returns one trouble for each database that the leader cannot use, or in which it cannot end a user.
func (s databaseService) troubles(ctx context.Context) (troubles []feature.Trouble, err error) {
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
		trouble := feature.Trouble{Subject: d.ID.String(), Namespace: d.Namespace, Patience: time.Minute}
		if users := stuck[d.ID]; d.Failure != "" {
			trouble.Kind, trouble.Title = "database-failing", fmt.Sprintf("Warder can neither renew nor end the users of database %s", d.ID)
			trouble.Text = fmt.Sprintf("%s (%s): see warder database list --namespace %s", trouble.Title, d.Failure, d.Namespace)
		} else if len(users) > 0 {
			open := urgentFirst(users, func(u database.User) bool { return u.State != database.Locked })
			trouble.Kind, trouble.Title = "database-user-stuck", fmt.Sprintf("database %s has users that Warder cannot drop", d.ID)
			trouble.Text = fmt.Sprintf("%s (%d, of which %d may still have access; %s): see warder database users --namespace %s",
				trouble.Title, len(users), open, users[0].Failure, d.Namespace)
		} else {
			continue
		}
		troubles = append(troubles, trouble)
	}
	return troubles, err
}

func (s databaseService) addWarnings(ctx context.Context, status *warderv1.GetStatusResponse) {
	troubles, _ := s.troubles(ctx) // a node that cannot read its records reports that as a problem of its own
	shown := 0
	for _, trouble := range troubles {
		if shown < maxConcerns && rpc.Permits(ctx, databaseRead, policy.Resource{Type: policy.Namespace, Namespace: trouble.Namespace}) {
			status.Warnings, shown = append(status.Warnings, trouble.Text), shown+1
		}
	}
}
