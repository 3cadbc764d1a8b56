// SPDX-License-Identifier: Apache-2.0

package policy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cedar-policy/cedar-go"
)

// This file has the permits that end by themselves. A [Set] is compiled for one moment, and lacks the permits that have ended by then.
// [Store.Current] replaces it, with its cached decisions, when the clock passes an end.

const untilAnnotation = "until"

// endOfTime is later than every end.
var endOfTime = time.Date(10_000, 1, 2, 0, 0, 0, 0, time.UTC)

// period is the time in which a set has the same permits.
type period struct {
	asOf       time.Time // for which the set was compiled
	last, next time.Time // the ends before and after that; zero if there is none
}

func (p period) isEndless() bool { return p.last.IsZero() && p.next.IsZero() }

func (p period) contains(now time.Time) bool {
	if now.Before(p.last) { // the clock was wrong, and is corrected
		return false
	}
	return p.next.IsZero() || now.Before(p.next)
}

// note narrows the period by a permit's end, which can be zero. It reports whether the permit has ended.
func (p *period) note(end time.Time) (hasEnded bool) {
	switch {
	case end.IsZero():
	case !end.After(p.asOf):
		if end.After(p.last) {
			p.last = end
		}
		return true
	case p.next.IsZero(), end.Before(p.next):
		p.next = end
	}
	return false
}

// at returns the set for another moment.
func (s *Set) at(now time.Time) *Set {
	if s.period.contains(now) {
		return s
	}
	return compileAt(s, s.stored, now)
}

// Permanent returns the set without the permits that end. Only it shows whether somebody keeps a right.
func (s *Set) Permanent() *Set { return s.at(endOfTime) }

// LastEnd returns when the set has last lost a permit, or zero.
func (s *Set) LastEnd() time.Time { return s.period.last }

// End returns when the last of the permits that can match ends. It is zero if one of them has no end.
func (e Estimate) End() time.Time {
	return lastEnd(slices.DeleteFunc(slices.Clone(e.matching), func(s statement) bool { return !slices.Contains(e.Permits, string(s.id)) }))
}

// End returns when the last of a policy's statements ends. It is zero if one of them has no end.
func (s Stored) End() time.Time {
	if !strings.Contains(s.Text, untilAnnotation) { // most need not be compiled
		return time.Time{}
	}
	compiled, err := compileDocument(s.Document)
	if err != nil {
		return time.Time{}
	}
	return lastEnd(compiled.statements)
}

// GrantsEndedBefore returns the grants that have ended by themselves before a time.
func (s *Set) GrantsEndedBefore(limit time.Time) []Stored {
	return slices.DeleteFunc(s.Grants(), func(one Stored) bool { return one.Grant.End.IsZero() || !one.Grant.End.Before(limit) })
}

func lastEnd(all []statement) (last time.Time) {
	for _, s := range all {
		if s.end.IsZero() {
			return time.Time{}
		}
		if s.end.After(last) {
			last = s.end
		}
	}
	return last
}

// end returns the time in the statement's @until, or zero.
func (v *statementValidator) end() time.Time {
	value, isSet := v.policy.Annotations()[untilAnnotation]
	if !isSet {
		return time.Time{}
	}
	end, err := time.Parse(time.RFC3339, string(value))
	if err != nil || end.Unix() <= 0 { // the zero time would mean no end
		v.report(untilAnnotation, "@until needs a time with its zone", `such as @until("2030-06-30T18:00:00Z")`)
	}
	if v.policy.Effect() != cedar.Permit {
		v.report(untilAnnotation, "only a permit can have @until", "delete a forbid when it is no longer needed")
	}
	return end
}

// checkNotEnded refuses a policy that would have no effect, as when its author's clock is behind.
func (d *compiledDocument) checkNotEnded(now time.Time) error {
	if end := lastEnd(d.statements); !end.IsZero() && !end.After(now) {
		return fmt.Errorf("%w: it has ended already, because the cluster's time is %s", ErrInvalid, now.UTC().Format(time.RFC3339))
	}
	return nil
}
