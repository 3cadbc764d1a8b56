package secrets

import (
	"context"
	"fmt"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/keycheck"
	"warder/daemon/secrets/keyschedule"
	"warder/daemon/secrets/signingkey"
)

// rotationParts checks the keys of exchanges, rotates signing keys on their schedules, and reports on both.
func rotationParts(n *feature.Node, keys *signingkey.Keys, checks *keycheck.Checker, sources sourceService) feature.Parts {
	schedules := &keyschedule.Schedules{
		DB: n.DB, Keys: keys, Clock: n.Clock, SteadyClock: n.SteadyClock, Audit: rotationAuditor(n), Explain: publicMessage,
	}
	s := rotationService{checks, schedules, sources.store.Consumers, sources, n.Clock}
	return feature.Parts{
		Name:     "rotation",
		Services: []*rpc.Service{newRotationService(s)},
		Jobs: []feature.Job{
			{Every: 5 * time.Minute, When: n.Leads, Slow: true, Run: schedules.RotateDue},
			{Every: 5 * time.Minute, When: n.WhileOn(product.Trading, n.Leads), Slow: true, Run: checks.CheckDue},
		},
		Attention: attention.Sources{{For: attention.Status, Find: s.urgentConcerns}, {For: attention.Messages, Find: s.endingKeys}},
		Diagnose:  s.diagnose,
	}
}

func publicMessage(err error) string {
	_, message := rpc.PublicReasonAndMessage(err)
	return message
}

// rotationAuditor returns the function that records a rotation which no caller has asked for.
func rotationAuditor(n *feature.Node) func(ctx context.Context, namespace, name identity.Name) error {
	return func(ctx context.Context, namespace, name identity.Name) error {
		return n.AuditOwnStep(ctx, feature.OwnStep{Name: "RotateKey", Action: policy.KeyRotate, Resource: policy.Resource{Type: policy.Key, Namespace: namespace, Name: name}})
	}
}

// endingKeys returns the keys whose end, as their exchange states it, is near or past.
func (s rotationService) endingKeys(ctx context.Context) (troubles []attention.Condition, err error) {
	checks, err := s.checks.Results(ctx)
	now := s.clock()
	for _, check := range checks {
		if check.IsDue(now) {
			t := check.Concerns(now)[0]
			t.Kind, t.Namespace = attention.KeyEnding, check.Credential.Namespace
			t.Subject = fmt.Sprintln(check.Credential, check.Rights.Expires.Unix())
			t.Title = fmt.Sprintf("the key in %s needs a replacement", check.Credential)
			troubles = append(troubles, t)
		}
	}
	return troubles, err
}

// maxConcerns bounds the lines of "warder status" and "warder diagnose".
const maxConcerns = 20

// concerns returns what is wrong with the credentials and keys that the caller may read, and the number of checked keys.
func (s rotationService) concerns(ctx context.Context, onlyUrgent bool) (all []attention.Condition, checked int) {
	checks, schedules, _ := s.visible(ctx, "") // a node that cannot read its records reports that as a problem of its own
	for _, schedule := range schedules {
		all = append(all, schedule.Concerns()...)
	}
	for _, check := range checks {
		if all = append(all, check.Concerns(s.clock())...); !check.Accepted.IsZero() {
			checked++
		}
	}
	urgent := urgentFirst(all, func(c attention.Condition) bool { return c.IsUrgent })
	if onlyUrgent {
		all = all[:urgent]
	}
	if len(all) > maxConcerns {
		all = append(all[:maxConcerns], attention.Condition{Problem: fmt.Sprintf("keys have %d more problems", len(all)-maxConcerns), Remedy: "see warder rotation status"})
	}
	return all, checked
}

func (s rotationService) urgentConcerns(ctx context.Context) ([]attention.Condition, error) {
	concerns, _ := s.concerns(ctx, true)
	return concerns, nil
}

func (s rotationService) diagnose(ctx context.Context) (findings diagnose.Findings) {
	concerns, checked := s.concerns(ctx, false)
	for _, c := range concerns {
		findings = append(findings, c.Finding(warderv1.Check_CHECK_KEYS))
	}
	if len(findings) == 0 && checked > 0 {
		return diagnose.Findings{{
			Check: warderv1.Check_CHECK_KEYS, Severity: warderv1.Severity_SEVERITY_OK,
			Message: fmt.Sprintf("no exchange reports that a key may withdraw or ends soon (keys checked: %d)", checked),
		}}
	}
	return findings
}
