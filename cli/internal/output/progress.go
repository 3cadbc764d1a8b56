package output

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	warderv1 "warder/api/warder/v1"
)

// progressDelay is the time before the first line of progress, and between two lines. Short work prints nothing.
const progressDelay = 2 * time.Second

// ReportFunc receives the progress of long work. It ignores nil, and is safe for concurrent use.
type ReportFunc func(*warderv1.Progress)

// WithProgress runs work, and regularly prints its latest progress on stderr. work must not write to stderr itself.
func (p *Printer) WithProgress(work func(ReportFunc) error) error {
	var latest atomic.Pointer[warderv1.Progress]
	var printer sync.WaitGroup
	finished := make(chan struct{})
	defer printer.Wait()
	defer close(finished)
	printer.Go(func() {
		for {
			select {
			case <-finished:
				return
			case <-time.After(progressDelay):
			}
			if progress := latest.Load(); progress != nil {
				p.Logf("%s", Safe(formatProgress(progress)))
			}
		}
	})
	return work(func(progress *warderv1.Progress) {
		if progress != nil {
			latest.Store(progress)
		}
	})
}

// SearchProgress shows a person how far the searches of some audit logs are. It is safe for concurrent use, and nil shows nothing.
type SearchProgress struct {
	printer *Printer

	mu         sync.Mutex // guards the fields below
	byLog      map[string]*warderv1.Progress
	quietSince time.Time
}

// NewSearchProgress returns nil unless stderr is a terminal. Scripts parse it as one error.
func (p *Printer) NewSearchProgress(isTerminal bool) *SearchProgress {
	if !isTerminal || p.JSON() {
		return nil
	}
	return &SearchProgress{printer: p, byLog: map[string]*warderv1.Progress{}, quietSince: time.Now()}
}

// Note records how many records of a log are searched. It regularly prints the sum of all logs.
func (s *SearchProgress) Note(log string, done, total uint64) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byLog[log] = &warderv1.Progress{Done: done, Total: total}
	if time.Since(s.quietSince) < progressDelay {
		return
	}
	sum := &warderv1.Progress{Step: "searching the audit logs", Unit: "records"}
	for _, one := range s.byLog {
		sum.Done, sum.Total = sum.GetDone()+one.GetDone(), sum.GetTotal()+one.GetTotal()
	}
	s.printer.Logf("%s", formatProgress(sum))
	s.quietSince = time.Now()
}

func formatProgress(p *warderv1.Progress) string {
	switch {
	case p.GetTotal() > 0:
		return fmt.Sprintf("%s: %d of %d %s", p.GetStep(), min(p.GetDone(), p.GetTotal()), p.GetTotal(), p.GetUnit())
	case p.GetDone() > 0:
		return fmt.Sprintf("%s: %d %s", p.GetStep(), p.GetDone(), p.GetUnit())
	}
	return p.GetStep()
}
