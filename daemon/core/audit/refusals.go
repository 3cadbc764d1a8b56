package audit

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"warder/internal/connlimit"
	"warder/internal/wait"
)

// These limits bound how many bytes unknown callers can add to the log in an hour.
const (
	refusalsEvery  = time.Minute // the interval at which counted refusals are written
	maxRefusals    = 100         // combinations of address and reason with separate counts; further refusals are counted by reason only
	severalMethods = "several"   // replaces the method in a record about refusals of different methods
)

// refusalCounter counts refused requests of unknown callers by address and reason. Each combination becomes one record.
type refusalCounter struct {
	mu      sync.Mutex
	byCause map[refusalCause]*Record // guarded by mu
	closed  bool                     // guarded by mu: the log is being closed
	counted uint64                   // guarded by mu: all refusals since the log was opened
}

// refusalCause identifies the refusals that share one record.
type refusalCause struct {
	network netip.Prefix // the caller's address or network; zero for refusals that are counted by reason only
	reason  string
}

// CountRefusal counts a refused request of an unknown caller without waiting for the disk. Refusals from the same address (for IPv6,
// the same /64 network) with the same reason share a record. It has the first request's id, the number of refusals, and the
// times of the first and the last. The record is written within a minute, or when the log is closed. A crash loses counts that
// are not written yet. While the disk is almost full ([Log.FreeDiskSpace]), the counts stay in memory. Errors are those of
// [Log.Append].
func (l *Log) CountRefusal(r Record) error {
	l.mu.Lock()
	err := l.checkWritable()
	l.mu.Unlock()
	if err != nil {
		return err
	}
	if err := l.prepareRecord(&r); err != nil {
		return err
	}
	r.Time = r.Time.Round(0) // compare wall clock readings, as readers of the log do: the clock may be set back
	return l.refusals.add(refusalCause{connlimit.ClientSubnet(r.Remote.Addr()), r.Reason}, r)
}

// FormatCallerNetwork formats a caller's address as it is grouped in refusal records: an IPv4 address or an IPv6 network. It returns "" for an invalid
// address.
func FormatCallerNetwork(address netip.Addr) string {
	shared := connlimit.ClientSubnet(address)
	switch {
	case !shared.IsValid():
		return ""
	case shared.IsSingleIP():
		return shared.Addr().String()
	}
	return shared.String()
}

func (s *refusalCounter) add(of refusalCause, r Record) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	if _, known := s.byCause[of]; !known && len(s.byCause) >= maxRefusals {
		of.network = netip.Prefix{}
	}
	shared, known := s.byCause[of]
	if !known {
		r.Count, r.First, r.Remote, r.Inputs = 0, r.Time, netip.AddrPort{}, nil
		if of.network.IsValid() {
			r.Remote = netip.AddrPortFrom(of.network.Addr(), 0)
		}
		shared = &r
	}
	shared.Count++
	if r.Time.After(shared.Time) {
		shared.Time = r.Time
	}
	if r.Time.Before(shared.First) {
		shared.First = r.Time
	}
	if shared.Method != r.Method {
		shared.Method, shared.Action = severalMethods, ""
	}
	if _, err := shared.MarshalBinary(); !known && err != nil {
		return err
	}
	s.byCause[of] = shared
	s.counted++
	return nil
}

// take returns the counted refusals, sorted by the time of their first refusal, and resets the counts.
func (s *refusalCounter) take() []*Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	records := slices.SortedFunc(maps.Values(s.byCause), func(a, b *Record) int { return a.First.Compare(b.First) })
	clear(s.byCause)
	return records
}

// writeRefusalsIfSpace writes the counted refusals, unless the disk is almost full.
func (l *Log) writeRefusalsIfSpace() error {
	if _, low, err := l.FreeDiskSpace(); low && err == nil {
		return nil // the remaining space is reserved for requests of known callers
	}
	return l.writeRefusals()
}

// writeRefusals writes the counted refusals and waits until they are on disk.
func (l *Log) writeRefusals() error {
	var last *group
	for _, r := range l.refusals.take() {
		prefixed, err := r.AppendBinary([]byte{0}) // 0 is the prefix of a leaf's hash (RFC 6962, section 2.1)
		if err == nil {
			last, _, err = l.enqueue(context.Background(), prefixed, Durable)
		}
		if err != nil {
			return err
		}
	}
	if last == nil {
		return nil
	}
	wait.Wake(l.wake)
	<-last.done
	return last.err
}

// closeRefusals refuses further calls of CountRefusal and writes the remaining counts.
func (l *Log) closeRefusals() {
	l.refusals.mu.Lock()
	l.refusals.closed = true
	l.refusals.mu.Unlock()
	if _, low, err := l.FreeDiskSpace(); low && err == nil {
		l.cfg.Logger.Warn("the last refusals of unknown callers are not in the audit log, because the disk is almost full", "records", len(l.refusals.take()))
		return
	}
	_ = l.writeRefusals() // Close returns the error
}
