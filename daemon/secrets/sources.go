package secrets

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/rotation"
)

var (
	rotationConfigure = policy.Declare(policy.ActionSpec{
		Name: "rotation.configure", Resources: []policy.ResourceType{policy.Credential},
		Principals: []identity.Kind{identity.Operator, identity.Workload}, MustBeNamed: true, ExceptForAdmins: true,
		Doc: "set or remove a secret's source; outside the group system/admins, only a permit that names this action gives it",
	})
	rotationRun = policy.Declare(policy.ActionSpec{
		Name: "rotation.run", Resources: []policy.ResourceType{policy.Credential},
		Principals: []identity.Kind{identity.Operator, identity.Workload}, MustBeNamed: true, ExceptForAdmins: true, NeverLoosens: true,
		Doc: "run the steps of a rotation; outside the group system/admins, only a permit that names this action gives it",
	})
)

func newSources(n *feature.Node, databases *database.Store, consumers *consumer.Tracker) *rotation.Store {
	return &rotation.Store{
		DB: n.DB, Databases: databases, Consumers: consumers, Clock: n.Clock, Leads: n.Leads, Logger: n.Logger, Explain: publicMessage,
		SteadyClock: n.SteadyClock,
		Audit: func(ctx context.Context, step string, secret credential.Handle) error {
			return n.AuditOwnStep(ctx, feature.OwnStep{Name: step, Action: policy.CredentialRotate, Resource: secret.Resource()})
		},
	}
}

// sourceParts rotates secrets at their sources, and reports the rotations that need a person.
func sourceParts(n *feature.Node, s sourceService) feature.Parts {
	gauge := func(name, help string, counts func(*rotation.Record) bool) prometheus.Collector {
		return feature.Gauge(name, help, func() (count float64) {
			all, _ := s.store.List(context.Background()) // a sealed node counts none
			for _, r := range all {
				count += feature.OneIf(counts(r))
			}
			return count
		})
	}
	return feature.Parts{
		Name: "sources", Services: []*rpc.Service{newSourceService(s)},
		Loops: []func(context.Context) error{s.store.Run, s.store.RunUnlocks},
		Jobs: []feature.Job{
			{Every: 30 * time.Second, When: n.Leads, Slow: true, Run: s.store.CheckFormerLogins, AwaitWork: s.store.Databases.AwaitDatabase},
			{Every: 30 * time.Second, When: n.Leads, Slow: true, Run: s.store.ForecastLosses, AwaitWork: s.store.Databases.AwaitDatabase},
			{Every: 30 * time.Second, When: n.Leads, Slow: true, Run: s.store.RevokeLeftLogins, AwaitWork: s.store.AwaitLeftLogin},
		},
		Attention: attention.Sources{
			{For: attention.Status | attention.Diagnosis, Check: warderv1.Check_CHECK_RULES, Most: maxConcerns, Find: s.formerLogins},
			{For: attention.Status | attention.Diagnosis | attention.Messages, Most: maxConcerns, Find: s.troubles},
			{For: attention.Status | attention.Diagnosis | attention.Messages, Check: warderv1.Check_CHECK_RULES, Find: s.obstacles},
			{For: attention.Status | attention.Diagnosis | attention.Messages, Most: maxConcerns, Find: s.stuckLocks},
			{For: attention.Messages, Find: s.ignoredConsumers},
			{For: attention.Diagnosis, Check: warderv1.Check_CHECK_RULES, Find: s.unsafeSources},
		},
		Review: review.Source{List: s.listForReview},
		Metrics: []prometheus.Collector{
			gauge("warder_rotations_waiting", "Rotations that wait before they revoke a value.",
				func(r *rotation.Record) bool { return r.IsWaiting() }),
			gauge("warder_rotations_failing", "Rotations that have failed, are stuck, or have waited for a day.",
				func(r *rotation.Record) bool {
					return r.Remedy(n.Clock()) != "" || s.store.Obstacle(context.Background(), r) != nil
				}),
		},
	}
}

func (s sourceService) troubles(ctx context.Context) (troubles []attention.Condition, _ error) {
	all, err := s.store.List(ctx)
	failures, failuresErr := s.store.Consumers.Failures(ctx, credential.Handle{})
	expired, expiredErr := s.store.Consumers.Expired(ctx, credential.Handle{})
	now, isListed := s.store.Clock(), map[string]bool{}
	add := func(h credential.Handle, c attention.Condition) {
		c.Namespace = h.Namespace
		c.IsShownTo = readsSecret(h)
		if c.Remedy != "" && !isListed[c.Kind.String()+c.Subject] {
			troubles, isListed[c.Kind.String()+c.Subject] = append(troubles, c), true
		}
	}
	hasFailed := map[credential.Handle]bool{}
	for _, e := range failures {
		hasFailed[e.Secret] = true
		verdict, _ := s.store.Verdict(ctx, e.Secret, consumer.Status{Entries: []consumer.Entry{e}})
		add(e.Secret, attention.Condition{
			Problem: fmt.Sprintf("%s (%s: %s)", verdict.Failure, e, e.Detail), Remedy: verdict.Remedy, IsUrgent: true,
			Kind: attention.RolloutFailed, Subject: fmt.Sprintln(e.Secret, e.Version.Stored),
			Title: fmt.Sprintf("the rollout of %s has failed", e.Secret),
		})
	}
	for _, r := range all {
		c := attention.Condition{Remedy: r.Remedy(now), Subject: r.Secret.String(), IsUrgent: r.IsUnconfirmed}
		switch isOnlyWaiting := r.IsWaiting() && r.Error+r.Failure == ""; {
		case c.Remedy == "", isOnlyWaiting && hasFailed[r.Secret]: // the failure has its own message
			continue
		case s.store.Obstacle(ctx, r) != nil: // so has the obstacle
			continue
		case isOnlyWaiting && r.NeededBy() != "":
			c.Kind, c.Title = attention.RotationLoginInUse, fmt.Sprintf("a program still uses the old login of %s", r.Secret)
			c.Problem = fmt.Sprintf("%s (%s)", c.Title, r.NeededBy())
		case isOnlyWaiting:
			c.Kind, c.Title = attention.RotationWaiting, fmt.Sprintf("the rotation of %s has waited for more than a day", r.Secret)
			c.Problem = fmt.Sprintf("%s (for %s)", c.Title, strings.Join(r.WaitsFor, "; "))
			c.Subject += " " + c.Remedy // another step needs another message, as when a silent consumer becomes unknown
		default:
			c.Kind, c.Title = attention.RotationFailing, fmt.Sprintf("the rotation of %s needs attention", r.Secret)
			c.Patience = 20 * time.Second
			c.Problem = fmt.Sprintf("%s (%s)", c.Title, r.Summary(now))
		}
		add(r.Secret, c)
	}
	for _, e := range expired {
		add(e.Secret, onlyExpired(e))
	}
	return troubles, errors.Join(err, failuresErr, expiredErr)
}

// obstacles names the sources at which no routine rotation can start.
func (s sourceService) obstacles(ctx context.Context) (found []attention.Condition, _ error) {
	all, err := s.store.List(ctx)
	for _, r := range all {
		obstacle := s.store.Obstacle(ctx, r)
		if obstacle == nil {
			continue
		}
		title := fmt.Sprintf("no rotation of %s can start", r.Secret)
		found = append(found, attention.Condition{
			Problem: fmt.Sprintf("%s (%s)", title, obstacle.Problem), Remedy: obstacle.Remedy, IsUrgent: r.IsUnconfirmed,
			Kind: attention.RotationFailing, Subject: r.Secret.String(), Title: title,
			Namespace: r.Secret.Namespace, IsShownTo: readsSecret(r.Secret),
		})
	}
	return found, err
}

func (s sourceService) stuckLocks(ctx context.Context) (found []attention.Condition, _ error) {
	all, err := s.store.StuckLocks(ctx)
	for _, left := range all {
		title := fmt.Sprintf("Warder cannot unlock the login that it has locked for a test of %s", left.Secret)
		found = append(found, attention.Condition{
			Problem: fmt.Sprintf("%s (%s)", title, left.Login),
			Remedy:  fmt.Sprintf("repair the database, and keep the role %s until then; or unlock the login by hand", left.Role),
			Kind:    attention.RotationLoginLocked, Subject: left.Login, Title: title, Patience: 20 * time.Second,
			Namespace: left.Secret.Namespace, IsShownTo: readsSecret(left.Secret),
		})
	}
	return found, err
}

// ignoredConsumers returns the rotations that have ended within a day, although quiet consumers may have had the revoked value.
func (s sourceService) ignoredConsumers(ctx context.Context) (found []attention.Condition, _ error) {
	all, err := s.store.List(ctx)
	for _, r := range all {
		if len(r.Ignored) == 0 || r.IsRunning() || s.store.Clock().Sub(r.Ended) > 24*time.Hour {
			continue
		}
		title := fmt.Sprintf("the rotation of %s has stopped waiting for silent consumers", r.Secret)
		found = append(found, attention.Condition{
			Problem: fmt.Sprintf("%s (%s)", title, strings.Join(r.Ignored, "; ")),
			Remedy:  "restart those that still run, unless they read the secret again by themselves",
			Kind:    attention.RotationIgnoredConsumers, Subject: fmt.Sprintln(r.Secret, r.ID), Title: title, Namespace: r.Secret.Namespace,
		})
	}
	return found, err
}

func onlyExpired(e consumer.Entry) attention.Condition {
	return attention.Condition{
		Problem: fmt.Sprintf("a consumer of %s has only expired, so its program may still use an old value (%s)", e.Secret, e),
		Remedy:  fmt.Sprintf("check that the program is gone, and run warder rotation forget %s %s", e.Secret, e.ID),
		Kind:    attention.ConsumerExpired, Subject: e.Secret.String(), Title: fmt.Sprintf("a consumer of %s has only expired", e.Secret),
	}
}

func (s sourceService) formerLogins(ctx context.Context) (found []attention.Condition, _ error) {
	all, err := s.store.List(ctx)
	for _, r := range all {
		if !r.IsUnfinished() {
			continue
		}
		statement, holders := s.endOfFormer(ctx, r)
		remedy := "once no program uses it, run this in the database: " + statement
		if len(holders) > 0 {
			remedy = "before you end it, replace or remove it in " + strings.Join(holders, "; ")
		}
		found = append(found, attention.Condition{
			Problem: fmt.Sprintf("the earlier login %q of %s still works", r.Former, r.Secret), Remedy: remedy, IsShownTo: readsSecret(r.Secret),
		})
	}
	return found, err
}

// unsafeSources names the settings that do not stop a rotation, but can harm programs.
func (s sourceService) unsafeSources(ctx context.Context) (found []attention.Condition, _ error) {
	all, err := s.store.List(ctx)
	for _, listed := range all {
		r, err := s.store.Get(ctx, listed.Secret)
		if err != nil { // it is just deleted, or its rotation reports the damage
			continue
		}
		for _, p := range slices.Concat(s.store.CheckFields(ctx, r), r.CheckDeadline(), r.CheckForecast()) {
			found = append(found, attention.Condition{Problem: p.Problem, Remedy: p.Remedy, IsShownTo: readsSecret(r.Secret)})
		}
	}
	return found, err
}

func readsSecret(h credential.Handle) func(context.Context) bool {
	return func(ctx context.Context) bool {
		return rpc.Sees(ctx, h.Namespace) && rpc.Permits(ctx, policy.CredentialRead, h.Resource())
	}
}
