package consumer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/storage/kvwrite"
	"warder/internal/envfields"
	"warder/internal/version"
	"warder/keystore/kv"
)

const (
	maxQueuedReports = 4096
	// consumersPerBatch keeps a batch of the largest records below [kv.MaxBatchSize].
	consumersPerBatch = 25
	// maxReportedFields bounds the names of fields in one record, for the same reason.
	maxReportedFields = 64
)

var errTooMany = problem.Public(problem.LimitReached, "too many consumers")

type queuedReport struct {
	Report
	predecessors []Key
	stored       chan error
}

// Report stores a consumer's report. It may be repeated.
func (t *Tracker) Report(ctx context.Context, report Report) error {
	if err := checkHandovers(report); err != nil {
		return err
	}
	hasRoom, err := t.hasRoomFor(ctx, report.Key)
	if err == nil && !hasRoom {
		err = fmt.Errorf("%w: an identity can have %d, and a cluster %d", errTooMany, maxPerIdentity, maxConsumers)
	}
	queued := queuedReport{Report: report, stored: make(chan error, 1)}
	if err == nil && report.Destination != "" {
		err = t.withIndex(ctx, func() {
			for _, c := range t.consumers[report.Identity] {
				if c.isSilent() && c.Destination == report.Destination && c.ID != report.ID && len(c.Uses) > 0 {
					queued.predecessors = append(queued.predecessors, c.Key)
				}
			}
		})
	}
	if err != nil {
		return err
	}
	t.Hear(report.Key)
	select {
	case t.reports <- queued:
		return await(ctx, queued.stored)
	default:
		return ratelimit.ErrOverloaded
	}
}

// Neighbours ends the consumers that a report's sender has seen to be gone, and returns the others that it may be able to see.
func (t *Tracker) Neighbours(ctx context.Context, report Report, gone []string) (others []string, _ error) {
	const maxNeighbours = 100
	var ended []Key
	err := t.withIndex(ctx, func() {
		known := t.consumers[report.Identity]
		for _, id := range gone {
			if c := known[id]; c != nil && c.isNeighbourOf(report) {
				ended = append(ended, c.Key)
			}
		}
		for id, c := range known {
			if len(others) == maxNeighbours {
				break
			}
			if c.isNeighbourOf(report) && !slices.Contains(gone, id) {
				others = append(others, id)
			}
		}
	})
	return others, errors.Join(err, kvwrite.Each(ctx, t.cfg.DB, ended, consumersPerBatch, func(tx *kv.Tx, key Key) error {
		return update(tx, key, func(c *record, _ bool) bool {
			c.SilentSince = t.cfg.Clock().UTC() // one that runs after all reports again
			return c.drop(func(Use) bool { return true })
		})
	}))
}

// isNeighbourOf reports whether a consumer still uses secrets, and may be another run of a report's program.
func (c *record) isNeighbourOf(report Report) bool {
	if c.ID == report.ID || len(c.Uses) == 0 {
		return false
	}
	hasReported := c.Sequence != 0
	return !hasReported || (c.Host == report.Host && c.Program == report.Program)
}

func await(ctx context.Context, done <-chan error) error {
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// RunReports stores reports until ctx ends. Those that arrive during one write share the next.
func (t *Tracker) RunReports(ctx context.Context) error {
	defer t.changes.Close()
	defer t.Versions.changes.Close()
	defer t.groups.changes.Close()
	defer t.oldReaders.changes.Close()
	for {
		select {
		case <-ctx.Done():
			return nil
		case first := <-t.reports:
			batch := []queuedReport{first}
			for len(batch) < consumersPerBatch && len(t.reports) > 0 {
				batch = append(batch, <-t.reports)
			}
			err := t.storeReports(ctx, batch)
			for _, report := range batch {
				report.stored <- err
			}
		}
	}
}

func (t *Tracker) storeReports(ctx context.Context, batch []queuedReport) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	now := t.cfg.Clock().UTC()
	return kvwrite.Each(ctx, t.cfg.DB, batch, consumersPerBatch, func(tx *kv.Tx, report queuedReport) error {
		stored, err := withStorableFields(tx, report.Report)
		if err != nil {
			return err
		}
		err = update(tx, report.Key, func(c *record, _ bool) bool { return c.addReport(stored, now) })
		for _, key := range report.predecessors[:min(len(report.predecessors), consumersPerBatch)] {
			err = errors.Join(err, update(tx, key, func(c *record, _ bool) bool { return c.handOver(report.Report) }))
		}
		return err
	})
}

// withStorableFields leaves out the names of fields while nodes of release 0.9.0 may run, and those beyond maxReportedFields.
// The program then counts as using all fields of that secret. Beyond the bound, it keeps its [envfields.Layer].
func withStorableFields(tx *kv.Tx, report Report) (Report, error) {
	isOn, err := upgrade.Enabled(tx, version.Release0100)
	report.Uses = slices.Clone(report.Uses)
	count := 0
	for i, use := range report.Uses {
		if count += len(use.Fields); !isOn || count > maxReportedFields {
			report.Uses[i].Fields = nil
			if layer := envfields.Layer(use.Fields); isOn && layer != "" {
				report.Uses[i].Fields = []string{layer}
			}
		}
	}
	return report, err
}

// takesOver reports whether the consumer has replaced what an ended or silent one has left at the same destination.
func (r *Report) takesOver(left Use) bool {
	own := r.useOf(left.Secret)
	return own != nil && !own.IsPending && !slices.ContainsFunc(left.Copies, func(id string) bool { return !slices.Contains(own.Copies, id) })
}

// HasReport reports whether a consumer's record is its report with this number, or a later one. Otherwise, the node must not confirm
// its values: the record may lack them, or be about to expire.
func (t *Tracker) HasReport(ctx context.Context, key Key, sequence uint64) (has bool, err error) {
	err = t.withIndex(ctx, func() {
		c := t.consumers[key.Identity][key.ID]
		has = c != nil && c.Sequence >= sequence && !c.IsOutdated && !c.isSilent()
	})
	return has, err
}
