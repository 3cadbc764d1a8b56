package consumer

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/daemon/secrets/credential"
)

// maxHandoverSize bounds the bytes of all handovers in a report. See consumersPerBatch.
const maxHandoverSize = 80 << 10

// Handover says where a consumer keeps a version for other programs, and what they use. warder.v1.HeldSecret describes the fields.
// It is a part of the consumer's use, so its states say nothing about a later version, however late the next report is.
type Handover struct {
	Copies     []string    `json:"copies,omitempty"`
	Dependents []Dependent `json:"dependents,omitempty"`
}

// Dependent is a program for which a consumer reports.
type Dependent struct {
	Program string `json:"program"`
	Host    string `json:"host,omitempty"`
	State   State  `json:"state"`
	Version uint32 `json:"version,omitempty"`
	Detail  string `json:"detail,omitempty"`
}

// checkHandovers refuses a report that would fail the others in its batch.
func checkHandovers(report Report) error {
	var all []Handover
	for _, use := range report.Uses {
		if len(use.Copies)+len(use.Dependents) > 0 {
			all = append(all, use.Handover)
		}
	}
	if len(all) == 0 {
		return nil
	}
	if encoded, err := json.Marshal(all); err != nil || len(encoded) > maxHandoverSize {
		return fmt.Errorf("%w: a report can have %d bytes of copies and dependents", errTooMany, maxHandoverSize)
	}
	return nil
}

// isKubernetesSecret reports whether a dependent stands for a Secret itself, and so for the readers that no list shows.
func isKubernetesSecret(program, host string) bool {
	return host == "Kubernetes" && strings.HasPrefix(program, "Secret ")
}

// entries returns the consumer's own entry, and those of its dependents. The own one blocks as long as the consumer is behind.
func (c *record) entries(use Use, active Version, now time.Time) []Entry {
	own := c.entry(use, active, now)
	own.IsPending = own.IsPending || len(use.Copies) > 0 // a copy may have a later version that no report has named yet
	all := []Entry{own}
	isLeft := own.Blocks && !own.IsRunning
	for _, d := range use.Dependents {
		e := own
		e.Program, e.Host, e.IsDependent, e.Version.Number = d.Program, d.Host, true, d.Version
		if own.Detail != "" {
			e.Detail = "its agent: " + own.Detail
		}
		isSecret := isKubernetesSecret(d.Program, d.Host)
		switch {
		case isLeft && isSecret:
			e.Detail = "no agent updates it; give it to an agent again, or move its pods to another Secret"
		case isLeft:
		case d.State == Current && isSecret: // its workloads say enough
			continue
		case d.State == Current && !own.Blocks:
			e.Detail = cmp.Or(e.Detail, d.Detail)
		case d.State == Current && use.IsPending && d.Version == active.Number: // the consumer waits for its other dependents
			e.State, e.Detail, e.Blocks = Current, d.Detail, false
		case d.State == Current:
		case d.State == Failed && own.Blocks: // that may be about another version
			e.Detail = d.Detail
		default:
			e.State, e.Detail, e.Blocks = d.State, d.Detail, true
		}
		if e.State == Failed {
			e.Version = active
		}
		all = append(all, e)
	}
	return all
}

// handOver removes what a successor at the same destination keeps now, and reports whether the record has changed.
// If the successor lacks a copy, what remains names that copy's Secret and its readers.
func (c *record) handOver(successor Report) bool {
	hasChanged := false
	for i, left := range c.Uses {
		own := successor.useOf(left.Secret)
		if own == nil || !slices.ContainsFunc(left.Copies, func(id string) bool { return slices.Contains(own.Copies, id) }) {
			continue
		}
		c.Uses[i].Dependents = slices.DeleteFunc(left.Dependents, func(d Dependent) bool {
			return slices.ContainsFunc(own.Dependents, func(kept Dependent) bool { return kept.Program == d.Program })
		})
		hasChanged = hasChanged || len(c.Uses[i].Dependents) < len(left.Dependents)
	}
	return c.drop(successor.takesOver) || hasChanged
}

// WithoutFailures returns what counts of the report of an identity that may no longer read the secret.
func (h Handover) WithoutFailures() Handover {
	h.Dependents = slices.DeleteFunc(slices.Clone(h.Dependents), func(d Dependent) bool { return d.State == Failed })
	return h
}

func (u Use) hasFailedDependent() bool {
	return slices.ContainsFunc(u.Dependents, func(d Dependent) bool { return d.State == Failed })
}

// failedDependents is the part of [Tracker.Failures] that comes from reports.
func (t *Tracker) failedDependents(ctx context.Context, only credential.Handle) ([]Entry, error) {
	var failing []*record
	err := t.withIndex(ctx, func() { failing = slices.Collect(maps.Values(t.failing)) })
	if err != nil {
		return nil, err
	}
	entries, err := t.entriesOf(ctx, failing, only)
	return slices.DeleteFunc(entries, func(e Entry) bool { return e.State != Failed }), err
}

// forget removes one entry, and reports whether the record has changed. A dependent's siblings stay.
func (c *record) forget(e Entry) bool {
	if use := c.useOf(e.Secret); use != nil && e.IsDependent {
		use.Dependents = slices.DeleteFunc(use.Dependents, func(d Dependent) bool { return d.Program == e.Program })
		c.IsOutdated = true
		return true
	}
	return c.drop(func(u Use) bool { return u.Secret == e.Secret })
}
