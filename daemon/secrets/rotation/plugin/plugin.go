// Package plugin connects package rotation to a node.
package plugin

import (
	"context"
	"errors"
	"fmt"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/diagnose"
	"warder/daemon/core/feature"
	"warder/daemon/core/feature/builtin"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
	devices "warder/daemon/devices/plugin"
	"warder/daemon/secrets/rotation"
)

// Feature checks the keys of exchanges, rotates signing keys on their schedules, and reports on both.
func Feature(trading *builtin.Trading, signing *devices.Devices) feature.Feature {
	return feature.New("rotation", func(n *feature.Node) (feature.Parts, error) {
		schedules := &rotation.Schedules{
			DB: n.DB, Keys: signing.Keys, Clock: n.Clock,
			Audit: func(ctx context.Context, namespace, name identity.Name) error {
				return n.AuditOwnStep(ctx, feature.OwnStep{Name: "RotateKey", Action: policy.KeyRotate, Resource: policy.Resource{Type: policy.Key, Namespace: namespace, Name: name}})
			},
			Explain: func(err error) string {
				_, message := rpc.PublicReasonAndMessage(err)
				return message
			},
		}
		s := service{trading.KeyChecks, schedules, trading.Readers, n.Clock}
		due := make(chan struct{}, 1)
		return feature.Parts{
			Services: []*rpc.Service{newService(s)},
			Loops:    []func(context.Context) error{func(ctx context.Context) error { return s.work(ctx, n, due) }},
			Jobs: []feature.Job{
				{Every: 5 * time.Second, When: n.Current, Run: s.readers.Store},
				{Every: 24 * time.Hour, When: n.Leads, Run: s.readers.DeleteOutdated},
				{Every: 5 * time.Minute, When: n.Leads, Run: func(context.Context) error {
					select {
					case due <- struct{}{}:
					default:
					}
					return nil
				}},
			},
			Status: s.addWarnings, Diagnose: s.diagnose,
		}, nil
	}, rotation.FindRevocations)
}

// work waits for HSMs and exchanges in its own loop, because the node's jobs run one after another.
func (s service) work(ctx context.Context, n *feature.Node, due <-chan struct{}) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-due:
		}
		if err := errors.Join(s.schedules.RotateDue(ctx), s.checks.CheckDue(ctx)); err != nil && ctx.Err() == nil {
			n.Logger.Warn("cannot rotate or check all keys that are due; will retry", "error", err)
		}
	}
}

// maxConcerns bounds the lines of "warder status" and "warder diagnose".
const maxConcerns = 20

// concerns returns what is wrong with the credentials and keys that the caller may read, and the number of checked keys.
func (s service) concerns(ctx context.Context, onlyUrgent bool) (all []rotation.Concern, checked int) {
	checks, schedules, _ := s.visible(ctx, "") // a node that cannot read its records reports that as a problem of its own
	for _, schedule := range schedules {
		all = append(all, schedule.Concerns()...)
	}
	for _, check := range checks {
		if all = append(all, check.Concerns(s.clock())...); !check.Accepted.IsZero() {
			checked++
		}
	}
	urgent := urgentFirst(all, func(c rotation.Concern) bool { return c.IsUrgent })
	if onlyUrgent {
		all = all[:urgent]
	}
	if len(all) > maxConcerns {
		all = append(all[:maxConcerns], rotation.Concern{Problem: fmt.Sprintf("keys have %d more problems", len(all)-maxConcerns), Remedy: "see warder rotation status"})
	}
	return all, checked
}

func (s service) addWarnings(ctx context.Context, status *warderv1.GetStatusResponse) {
	concerns, _ := s.concerns(ctx, true)
	for _, c := range concerns {
		status.Warnings = append(status.Warnings, c.String())
	}
}

func (s service) diagnose(ctx context.Context) (findings diagnose.Findings) {
	concerns, checked := s.concerns(ctx, false)
	for _, c := range concerns {
		finding := &warderv1.Finding{Check: warderv1.Check_CHECK_KEYS, Severity: warderv1.Severity_SEVERITY_WARNING, Message: c.Problem, Remedy: c.Remedy}
		if c.IsFault {
			finding.Severity = warderv1.Severity_SEVERITY_FAULT
		}
		findings = append(findings, finding)
	}
	if len(findings) == 0 && checked > 0 {
		return diagnose.Findings{{
			Check: warderv1.Check_CHECK_KEYS, Severity: warderv1.Severity_SEVERITY_OK,
			Message: fmt.Sprintf("no exchange reports that a key may withdraw or ends soon (keys checked: %d)", checked),
		}}
	}
	return findings
}
