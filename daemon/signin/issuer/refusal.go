package issuer

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

// refusedError is ErrRefused or ErrNoKeys with a cause. Its text does not contain the cause, which only operators may read.
type refusedError struct {
	error
	check, cause string
}

func (e *refusedError) Unwrap() error { return e.error }

// refusef returns a refusedError. format also identifies the failed check. args may quote a proof only after its signature was verified.
func refusef(format string, args ...any) error {
	const maxCause = 512 // characters
	return &refusedError{error: ErrRefused, check: format, cause: fmt.Sprintf("%.*s", maxCause, fmt.Sprintf(format, args...))}
}

// Refusal says why a proof was refused.
type Refusal struct {
	Time  time.Time
	Cause string
}

// refusalLog keeps the last refusal for each issuer and check in memory. A flood of forged proofs therefore cannot displace the
// refusal of a genuine one.
type refusalLog struct {
	mu     sync.Mutex
	latest map[ID]issuerRefusals
}

// issuerRefusals belong to one registration. A later issuer with the same ID does not inherit them.
type issuerRefusals struct {
	registration string
	byCheck      map[string]Refusal
}

func (l *refusalLog) add(issuer *Issuer, refused *refusedError, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.latest[issuer.ID].registration != issuer.Registration {
		l.latest[issuer.ID] = issuerRefusals{issuer.Registration, map[string]Refusal{}}
	}
	l.latest[issuer.ID].byCheck[refused.check] = Refusal{now, refused.cause}
}

// Refusals returns this node's latest refusal of each kind for an issuer. The newest comes first.
func (s *Store) Refusals(issuer *Issuer) []Refusal {
	s.refusals.mu.Lock()
	defer s.refusals.mu.Unlock()
	known := s.refusals.latest[issuer.ID]
	if known.registration != issuer.Registration {
		return nil
	}
	return slices.SortedFunc(maps.Values(known.byCheck), func(a, b Refusal) int { return b.Time.Compare(a.Time) })
}
