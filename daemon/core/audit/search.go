package audit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"time"

	"warder/api/verify"
)

// Query selects records. An empty field matches every record.
type Query struct {
	Since, Until time.Time // records from Since on and before Until
	Principal    string    // in the form "workload:trading/bot"
	Action       string
	Resource     verify.Resource // each of its fields can be empty
	Decision     verify.Decision
	RequestID    string
}

// Limits of one call of [Log.Search].
const (
	MaxFound      = 1000      // records in the result
	maxFoundBytes = 512 << 10 // total size of the result's records; the last record may exceed it
	maxExamined   = 50_000    // records that are read
)

// SearchPage is one page of a search.
type SearchPage struct {
	Entries []verify.Entry
	Next    uint64 // the index at which the next page begins
	More    bool   // the log has further records that were not searched yet
}

// Search returns up to limit matching records in log order, beginning at index from. One call reads only a limited part of the
// log. While Found.More is true, call Search again with Found.Next. Search skips segments that have no records in the query's
// time range. Only one search runs at a time, and it never blocks writers.
func (l *Log) Search(ctx context.Context, q Query, from uint64, limit int) (SearchPage, error) {
	select {
	case l.searching <- struct{}{}:
		defer func() { <-l.searching }()
	case <-ctx.Done():
		return SearchPage{}, fmt.Errorf("audit search: %w", ctx.Err())
	}
	if limit <= 0 || limit > MaxFound {
		limit = MaxFound
	}
	m, end := newMatcher(q), l.Size()
	found, room := SearchPage{Next: min(from, end)}, maxFoundBytes
	for examined := 0; found.Next < end; {
		s, next := l.segmentAt(found.Next)
		if err := l.checkNotDeleted(found.Next); err != nil {
			return SearchPage{}, err
		}
		if s.isOutsideTimeRange(m.since, m.until) {
			found.Next = min(next, end)
			continue
		}
		err := l.readFrames(s, found.Next, end, func(f frame) error {
			if examined++; examined%1024 == 0 && ctx.Err() != nil {
				return ctx.Err()
			}
			found.Next = f.index + 1
			matches, err := m.matches(f.leaf)
			if err != nil {
				return err
			}
			if matches {
				found.Entries = append(found.Entries, verify.Entry{Index: f.index, Leaf: slices.Clone(f.leaf)})
				room -= len(f.leaf)
			}
			if len(found.Entries) >= limit || room <= 0 || examined >= maxExamined {
				found.More = found.Next < end
				return errStop
			}
			return nil
		})
		if errors.Is(err, errStop) {
			return found, nil
		}
		if err != nil {
			return SearchPage{}, fmt.Errorf("audit search: %w", err)
		}
	}
	return found, nil
}

// ScanOptions narrow and observe a [Log.Scan].
type ScanOptions struct {
	Since time.Time
	// Containing, if set, skips most of the records that lack this text, before they are decoded.
	Containing string
	// Progress, if set, is often called with the number of records that lie behind the scan, and of all. Its error ends the scan.
	Progress func(done, total uint64) error
}

// Scan calls visit for each record from a time on, up to the log's present end. The record is valid only during the call. Like
// [Log.Search], Scan skips older segments, and never blocks writers.
func (l *Log) Scan(ctx context.Context, o ScanOptions, visit func(*Record) error) error {
	var record Record
	first, start, text := nanoseconds(o.Since), l.Start().Index, []byte(o.Containing)
	for from, end := start, l.Size(); from < end; {
		s, next := l.segmentAt(from)
		if !s.isOutsideTimeRange(first, math.MaxInt64) {
			err := l.readFrames(s, from, end, func(f frame) error {
				if f.index%256 == 0 {
					runtime.Gosched() // requests go first
				}
				if f.index%256 == 0 && o.Progress != nil {
					if err := o.Progress(f.index-start, end-start); err != nil {
						return err
					}
				}
				if err := ctx.Err(); err != nil {
					return err
				}
				if verify.LeafTime(f.leaf) < first || !bytes.Contains(f.leaf, text) {
					return nil
				}
				if err := record.UnmarshalBinary(f.leaf); err != nil {
					return err
				}
				return visit(&record)
			})
			if err != nil && !errors.Is(err, errStop) {
				return fmt.Errorf("read the audit log: %w", err)
			}
		} else if err := l.checkNotDeleted(from); err != nil {
			return err
		}
		from = next
	}
	return nil
}

// segmentAt returns the segment that contains an entry, and the index of the next segment's first entry.
func (l *Log) segmentAt(index uint64) (s *segment, next uint64) {
	l.files.Lock()
	defer l.files.Unlock()
	next = math.MaxUint64
	for _, s := range slices.Backward(l.segments) {
		if s.first <= index {
			return s, next
		}
		next = s.first
	}
	return l.segments[0], next
}

// Filter returns a function that passes the entries that match the query to visit.
func (q Query) Filter(visit func(verify.Entry) error) func(verify.Entry) error {
	m := newMatcher(q)
	return func(entry verify.Entry) error {
		if matches, err := m.matches(entry.Leaf); err != nil || !matches {
			return err
		}
		return visit(entry)
	}
}

// matcher is a query in a form that is fast to compare with many records.
type matcher struct {
	Query
	since, until int64    // nanoseconds since 1970
	texts        [][]byte // every matching record's encoding contains all of these
}

func newMatcher(q Query) *matcher {
	m := &matcher{Query: q, since: math.MinInt64, until: math.MaxInt64}
	if !q.Since.IsZero() {
		m.since = nanoseconds(q.Since)
	}
	if !q.Until.IsZero() {
		m.until = nanoseconds(q.Until)
	}
	for _, text := range []string{q.RequestID, q.Principal, q.Action, q.Resource.Type, q.Resource.Namespace, q.Resource.Name} {
		if text != "" {
			m.texts = append(m.texts, []byte(text))
		}
	}
	return m
}

// nanoseconds returns the time as nanoseconds since 1970, limited to the range of an int64.
func nanoseconds(t time.Time) int64 {
	switch year := t.UTC().Year(); {
	case year < 1678:
		return math.MinInt64
	case year > 2261:
		return math.MaxInt64
	}
	return t.UnixNano()
}

// matches reports whether an encoded record matches. It checks the time and the raw bytes first, because decoding is slow and
// most records do not match.
func (m *matcher) matches(leaf []byte) (bool, error) {
	if at := verify.LeafTime(leaf); at < m.since || at >= m.until {
		return false, nil
	}
	for _, text := range m.texts {
		if !bytes.Contains(leaf, text) {
			return false, nil
		}
	}
	var r Record
	if err := r.UnmarshalBinary(leaf); err != nil {
		return false, err
	}
	same := func(wanted, has string) bool { return wanted == "" || wanted == has }
	return same(m.RequestID, r.RequestID) && same(m.Principal, r.Principal) && same(m.Action, r.Action) &&
		same(m.Resource.Type, r.Resource.Type) && same(m.Resource.Namespace, r.Resource.Namespace) && same(m.Resource.Name, r.Resource.Name) &&
		(m.Decision == 0 || m.Decision == r.Decision), nil
}
