package archive

import (
	"cmp"
	"context"
	"slices"
	"time"

	"warder/api/archive/storage"
	"warder/api/verify"
)

// AuditRange selects records of one audit log in the backups.
type AuditRange struct {
	Origin   verify.Origin
	From, To uint64 // the indexes [From, To); math.MaxUint64 has no end
	// Since and Until, unless they are zero, let [ReadAuditRange] skip backups that cannot have records of that time.
	Since, Until time.Time
}

// copyMargin bounds how long after the time of a backup its audit logs were copied, including the difference between clocks.
const copyMargin = 6 * time.Hour

// ReadAuditRange calls visit for each record of the range that key can read, in order. It returns the index after the last record that it has
// visited or skipped by its time. It calls gap for the records before that which no such backup has.
func ReadAuditRange(ctx context.Context, store storage.Store, key *Key, r AuditRange, visit func(verify.Entry) error, gap func(from, to uint64) error) (next uint64, err error) {
	sections, next, err := findAuditRange(ctx, store, key, r)
	if err != nil || next >= r.To {
		return next, err
	}
	for _, section := range sections {
		if section.First > next {
			if err := gap(next, section.First); err != nil {
				return next, err
			}
			next = section.First
		}
		if section.End <= next {
			continue
		}
		for entry, err := range section.backup.AuditRecords(ctx, store, key, section.AuditLog) {
			if IsUnusable(err) { // another backup may have the rest
				break
			}
			if err == nil && entry.Index == next {
				err, next = visit(entry), next+1
			}
			if err != nil || next >= r.To {
				return next, err
			}
		}
		if !r.Until.IsZero() && next == section.End && len(section.Checkpoint) > 0 && section.backup.Time.After(r.Until.Add(copyMargin)) {
			return r.To, nil
		}
	}
	return next, nil
}

// findAuditRange returns the sections that may have records of the range, ordered by their first index, and the first index that is wanted.
// It loads the manifests from the newest on, and stops as soon as the older ones cannot matter.
func findAuditRange(ctx context.Context, store storage.Store, key *Key, r AuditRange) (sections []auditSection, from uint64, err error) {
	type listed struct{ folder, id string }
	var backups []listed
	for _, folder := range []string{manifestFolder, expiredFolder} { // in this order, so that a backup that expires meanwhile is listed
		ids, err := idsIn(ctx, store, folder)
		if err != nil {
			return nil, r.From, err
		}
		for _, id := range ids {
			backups = append(backups, listed{folder, id})
		}
	}
	slices.SortFunc(backups, func(a, b listed) int { return cmp.Compare(b.id, a.id) })
	from = r.From
	for _, backup := range backups {
		m, err := loadFrom(ctx, store, backup.folder, backup.id)
		if err != nil && !IsUnusable(err) {
			return nil, from, err
		}
		if err != nil || key.CheckAuthor(m) != nil {
			continue
		}
		log, _ := m.AuditLogOf(r.Origin.Node)
		if log.Origin != r.Origin.String() {
			continue
		}
		if m.Time.Before(r.Since.Add(-copyMargin)) {
			from = max(from, log.End)
		}
		if log.End <= from {
			break
		}
		if log.First < r.To {
			sections = append(sections, auditSection{log, m})
		}
	}
	slices.SortStableFunc(sections, func(a, b auditSection) int { return cmp.Compare(a.First, b.First) })
	return sections, from, nil
}
