package secrets

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/config"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/engine"
	"warder/daemon/secrets/rotation"
)

func newDatabases(n *feature.Node) *database.Store {
	return database.New(database.Config{
		DB: n.DB, TrustDomain: n.Self.TrustDomain, Clock: n.Clock, SteadyClock: n.SteadyClock,
		Network: engine.Network{Sockets: n.Network, Private: config.ParseNetworks(n.Config.Databases.PrivateNetworks)},
		AuditEnd: func(ctx context.Context, u database.User) error {
			resource := policy.Resource{Type: policy.DatabaseRole, Namespace: u.Database.Namespace, Name: u.Role}
			if u.Role.IsZero() {
				resource.Type, resource.Name = policy.Database, u.Database.Name
			}
			return n.AuditOwnStep(ctx, feature.OwnStep{Name: "EndDatabaseUser", Action: databaseRevoke, Resource: resource, Facts: map[string]any{verify.NoteDatabaseUser: u.Name}})
		},
		AuditFailover: databaseAuditor(n, "FollowDatabaseFailover"), CheckUnused: rotation.CheckUnused, HeldLogins: rotation.NamedLogins,
		AuditLogin: func(ctx context.Context, step string, k database.KnownLogin) error {
			resource := policy.Resource{Type: policy.Database, Namespace: k.Database.Namespace, Name: k.Database.Name}
			facts := map[string]any{verify.NoteDatabaseUser: k.Name}
			return n.AuditOwnStep(ctx, feature.OwnStep{Name: step, Action: databaseWrite, Resource: resource, Facts: facts})
		},
	})
}

func databaseAuditor(n *feature.Node, step string) func(context.Context, database.Database) error {
	return func(ctx context.Context, d database.Database) error {
		resource := policy.Resource{Type: policy.Database, Namespace: d.Namespace, Name: d.Name}
		return n.AuditOwnStep(ctx, feature.OwnStep{Name: step, Action: databaseWrite, Resource: resource})
	}
}

// databaseParts hands out users of databases, ends them, and reports what it cannot end.
func databaseParts(n *feature.Node, s databaseService) feature.Parts {
	return feature.Parts{
		Name:        "databases",
		Services:    []*rpc.Service{newDatabaseService(s)},
		Resources:   feature.Resources{policy.Database: database.IDs, policy.DatabaseRole: database.RoleIDs},
		Review:      review.Source{List: s.listForReview, Holdings: s.holdings, Exposure: s.exposure},
		HeldSecrets: heldRoles(s.store),
		Jobs: []feature.Job{
			{Every: time.Second, When: n.Leads, Slow: true, Run: s.store.Sweep, AwaitWork: s.store.AwaitUser},
			{Every: 5 * time.Second, When: n.Leads, Slow: true, AwaitWork: s.store.AwaitUser, Run: func(ctx context.Context) error {
				return s.store.EndUnpermitted(ctx, mayStillConnect(n))
			}},
			{Every: 2 * time.Second, When: n.Leads, Slow: true, Run: s.store.Follow, AwaitWork: s.store.AwaitDatabase},
			{Every: 30 * time.Second, When: n.Leads, Slow: true, Run: s.store.Check},
			{Every: 30 * time.Second, When: n.Leads, Slow: true, Run: func(ctx context.Context) error {
				return s.store.RotateDue(ctx, databaseAuditor(n, "RotateDatabasePassword"), publicMessage)
			}},
		},
		Attention: attention.Sources{{For: attention.Status | attention.Messages, Most: maxConcerns, Find: func(ctx context.Context) ([]attention.Condition, error) {
			return s.troubles(ctx, n.Clock())
		}}, {For: attention.Diagnosis, Check: warderv1.Check_CHECK_RULES, Find: s.unsafeRoles}},
	}
}

// mayStillConnect asks the present policies. In doubt, the function reports true.
func mayStillConnect(n *feature.Node) func(identity.Principal, database.ID) bool {
	reviewer := review.Node{Policies: n.Policies.Current()}
	damaged := maps.Collect(reviewer.Policies.InvalidPolicies())
	return func(who identity.Principal, role database.ID) bool {
		if reviewer.Policies.Err() != nil || !n.Current() {
			return true
		}
		for _, namespace := range []identity.Name{policy.SystemNamespace(), who.Namespace, role.Namespace} {
			if damaged[namespace] != nil {
				return true // a damaged policy denies everything, but has ended nobody's access
			}
		}
		known, exists := n.Identities.Lookup(who)
		resource := policy.Resource{Type: policy.DatabaseRole, Namespace: role.Namespace, Name: role.Name}
		return !exists || reviewer.MayUse(known, databaseConnect, resource) // Sweep ends the users of a deleted identity
	}
}

// databaseWarnings returns what needs a person although the database works.
func databaseWarnings(d database.Database) (all []attention.Condition) {
	if len(d.Rivals) > 0 {
		title := fmt.Sprintf("database %s has more than one server that accepts writes", d.ID)
		all = append(all, attention.Condition{
			Kind: attention.DatabaseSplit, Title: title, IsUrgent: true,
			Problem: fmt.Sprintf("%s (Warder stays with %s, and not %s)", title, d.Address, strings.Join(d.Rivals, " or ")),
			Remedy:  "stop the wrong one, or give the right one to warder database put",
		})
	}
	if d.Schedule.Failure != "" {
		title := fmt.Sprintf("the scheduled rotation of the administrator of database %s has failed", d.ID)
		all = append(all, attention.Condition{
			Kind: attention.DatabaseRotationFailing, Title: title, Problem: fmt.Sprintf("%s (%s)", title, d.Schedule.Failure),
			Remedy: "the leader tries again every hour; to try now, run warder database rotate " + d.ID.String(),
		})
	}
	for _, text := range d.Lacking {
		problem, remedy, _ := strings.Cut(text, "; ")
		all = append(all, attention.Condition{Problem: fmt.Sprintf("in database %s, %s", d.ID, problem), Remedy: remedy})
	}
	return all
}

// troubles returns the warnings of each database, a failover of the last hour, and why the leader cannot use it or end a user.
func (s databaseService) troubles(ctx context.Context, now time.Time) (troubles []attention.Condition, err error) {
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
		found, trouble := databaseWarnings(d), attention.Condition{Patience: time.Minute}
		if users := stuck[d.ID]; d.Failure != "" {
			trouble.Kind = attention.DatabaseFailing
			trouble.Title = fmt.Sprintf("Warder can neither renew nor end the users of database %s", d.ID)
			trouble.Problem, trouble.Remedy = fmt.Sprintf("%s (%s)", trouble.Title, d.Failure), "see warder database list --namespace "+d.Namespace.String()
			found = append(found, trouble)
		} else if len(users) > 0 {
			open := urgentFirst(users, func(u database.User) bool { return u.State != database.Locked })
			trouble.Kind, trouble.Title = attention.DatabaseUserStuck, fmt.Sprintf("database %s has users that Warder cannot drop", d.ID)
			trouble.Problem = fmt.Sprintf("%s (%d, of which %d may still have access; %s)", trouble.Title, len(users), open, users[0].Failure)
			trouble.Remedy = "see warder database users --namespace " + d.Namespace.String()
			found = append(found, trouble)
		}
		if now.Sub(d.FailedOver) < time.Hour {
			title := fmt.Sprintf("database %s has failed over to %s", d.ID, d.Address)
			found = append(found, attention.Condition{
				Kind: attention.DatabaseFailover, Subject: fmt.Sprintf("%s at %d", d.ID, d.FailedOver.UnixMilli()), Title: title,
				Problem: title + ", and Warder has followed",
				Remedy:  "make the former primary a standby, or leave it out of warder database put; this notice ends an hour after the failover",
			})
		}
		for _, c := range found {
			c.Subject, c.Namespace = cmp.Or(c.Subject, d.ID.String()), d.Namespace
			c.IsShownTo = func(ctx context.Context) bool {
				return rpc.Permits(ctx, databaseRead, policy.Resource{Type: policy.Namespace, Namespace: d.Namespace})
			}
			troubles = append(troubles, c)
		}
	}
	return troubles, err
}
