package audit

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"warder/api/verify"
	"warder/daemon/core/base/config"
)

// DeleteAction is the action in the audit record of a deletion. Policies do not know it, because no caller can ask for it.
const DeleteAction = "audit.delete"

// Archive keeps copies of audit records outside of the node.
type Archive interface {
	// ReadAuditRange visits the copies of a log's entries in [from, to), in order. It leaves out those that it does not have.
	ReadAuditRange(ctx context.Context, log verify.Origin, from, to uint64, visit func(verify.Entry) error) error
	// ArchiveAuditLog copies the node's log from an entry on.
	ArchiveAuditLog(ctx context.Context, from uint64) error
}

// Retainer deletes the segments that a node's retention no longer keeps. Before it deletes one, it reads the archive's copy and compares it
// with the log's tree. Then it records the deletion in the replicated state and in the log.
type Retainer struct {
	Log     *Log
	Anchors *AnchorStore
	Archive Archive // nil if the node has none; only a retention by age deletes then
	// Needed returns the index of the first entry that the log must keep, because it was not shipped yet.
	Needed func() uint64
	Logger *slog.Logger

	failedAt time.Time // of the last attempt that the archive could not satisfy
	failure  error
	copied   uint64 // the archive had a correct copy of the entries before this one at the last attempt
}

// archiveRetry is the time after which a Retainer asks the archive again for entries that it lacked.
const archiveRetry = time.Minute

// Apply deletes what the retention no longer keeps, as far as the cluster has anchored it. The error says why the log must keep more. Call it
// regularly, from one goroutine, and only while the node's clock is confirmed. now is the time of the steady clock.
func (r *Retainer) Apply(ctx context.Context, rule config.Retention, now time.Time) error {
	if err := r.Log.limitSegments(rule, now); err != nil {
		return err
	}
	if r.Archive == nil {
		rule.MaxBytes = 0
	}
	ends := r.Log.expiredSegmentEnds(rule, now)
	if len(ends) == 0 {
		return nil
	}
	anchored, err := r.Anchors.anchoredSize(ctx, r.Log.origin)
	limit := min(anchored, r.Needed())
	if ends = slices.DeleteFunc(ends, func(end uint64) bool { return end > limit }); err != nil || len(ends) == 0 {
		return err
	}
	if r.Archive == nil {
		return r.delete(ctx, ends[len(ends)-1], rule)
	}
	if r.failure != nil && now.Sub(r.failedAt).Abs() < archiveRetry {
		return r.failure
	}
	r.failure, r.failedAt = r.deleteArchived(ctx, ends, rule), now
	if !errors.Is(r.failure, errNotArchived) {
		return r.failure
	}
	if r.failure = r.Archive.ArchiveAuditLog(ctx, r.copied); r.failure == nil {
		r.failure = r.deleteArchived(ctx, ends, rule)
	}
	return r.failure
}

var errNotArchived = errors.New("the backups lack a correct copy")

// deleteArchived deletes the segments up to the last of ends for which the archive has a correct copy of all entries.
func (r *Retainer) deleteArchived(ctx context.Context, ends []uint64, rule config.Retention) error {
	start, wanted := r.Log.Start(), ends[len(ends)-1]
	tree, verified := start.tree(), start.Index
	var buffer []verify.Hash
	err := r.Archive.ReadAuditRange(ctx, r.Log.origin, start.Index, wanted, func(entry verify.Entry) error {
		if entry.Index != tree.Size() {
			return errStop
		}
		buffer = tree.Append(verify.LeafHash(entry.Leaf), buffer[:0])
		if _, isEnd := slices.BinarySearch(ends, tree.Size()); !isEnd {
			return nil
		}
		own, err := r.Log.treeAt(tree.Size())
		if err != nil || own.Root() != tree.Root() {
			return errors.Join(err, errStop)
		}
		verified = tree.Size()
		return nil
	})
	if verified > start.Index {
		if err := r.delete(ctx, verified, rule); err != nil {
			return err
		}
	}
	if r.copied = verified; err == nil { // the archive has ended, and the entries since the last segment's end may be correct
		r.copied = tree.Size()
	}
	if verified < wanted && (err == nil || errors.Is(err, errStop)) {
		return fmt.Errorf("%w of the entries %d to %d", errNotArchived, verified, wanted-1)
	}
	return err
}

func (r *Retainer) delete(ctx context.Context, end uint64, rule config.Retention) error {
	l := r.Log
	deletion := Deletion{Origin: l.origin.String(), Entries: end, Until: l.latestTimeBefore(end).UTC(), Time: l.cfg.Clock().UTC(), Retention: rule.String(), Archived: r.Archive != nil}
	if err := r.Anchors.recordDeletion(ctx, l.origin, deletion); err != nil {
		return err
	}
	first := l.Start().Index
	inputs, err := verify.Inputs(map[string]any{
		verify.NoteDeletedFrom: int64(first), verify.NoteDeletedTo: int64(end - 1), verify.NoteRetention: deletion.Retention, verify.NoteArchived: deletion.Archived,
	})
	if err == nil {
		_, err = l.Append(ctx, Record{RequestID: rand.Text(), Authn: "none", Method: "retention", Action: DeleteAction, Decision: verify.Allow, Inputs: inputs})
	}
	if err == nil {
		l.write() // in the relaxed mode, Append has not waited for the disk
		err = l.failed()
	}
	if err == nil {
		err = l.deleteBefore(end)
	}
	if err == nil {
		r.Logger.Info("old audit records were deleted", "first", first, "last", end-1, "retention", deletion.Retention, "archived", deletion.Archived)
	}
	return err
}

// segmentsPerRetention is the least number of segments among which the log divides what a retention keeps.
const segmentsPerRetention = 8

// limitSegments keeps the segments small and short enough for a retention, because the log deletes only whole segments.
func (l *Log) limitSegments(rule config.Retention, now time.Time) error {
	limit := l.cfg.SegmentBytes
	if rule.MaxBytes != 0 {
		limit = min(limit, rule.MaxBytes/segmentsPerRetention)
	}
	l.segmentBytes.Store(limit)
	l.writing.Lock()
	defer l.writing.Unlock()
	segments := l.listedSegments()
	if rule.MaxAge == 0 || len(segments) == 0 || l.failed() != nil || l.mustKeepSegment() {
		return nil
	}
	last := segments[len(segments)-1]
	if times, _ := last.timeRange(); times.earliest >= now.Add(-rule.MaxAge/segmentsPerRetention).UnixNano() {
		return nil
	}
	l.files.Lock()
	err := l.startSegment(l.tree.Size(), last)
	l.files.Unlock()
	if err != nil {
		return l.fail(err)
	}
	return nil
}

// expiredSegmentEnds returns the index after each of the oldest segments that a retention does not keep. It returns none until all segments
// were checked, and never the last segment.
func (l *Log) expiredSegmentEnds(rule config.Retention, now time.Time) (ends []uint64) {
	if !l.checkedAll.Load() || l.failed() != nil {
		return nil
	}
	segments := l.listedSegments()
	sizes, total := l.segmentSizes(segments)
	for i := 0; i < len(segments)-1; i++ {
		times, _ := segments[i].timeRange()
		isOld := rule.MaxAge != 0 && times.latest < now.Add(-rule.MaxAge).UnixNano()
		isSurplus := rule.MaxBytes != 0 && total > rule.MaxBytes
		if isOld || isSurplus {
			ends = append(ends, segments[i+1].first)
		} else if times.latest <= l.cfg.Clock().UnixNano() {
			break
		} // otherwise a clock was ahead, so the segment's age is unknown: it goes with the next one
		total -= sizes[i]
	}
	return ends
}
