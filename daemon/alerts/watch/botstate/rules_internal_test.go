package botstate

import (
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

var ruleTime = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

func TestWhichRefusalWouldHappenAgain(t *testing.T) {
	repeats := func(failure Failure, isExit bool, halts ...Halt) bool {
		return (&Facts{Halts: halts, LimitRevision: 2}).wouldRepeat(&Series{Last: ruleTime, Latest: failure}, &Use{}, isExit)
	}
	halted := Failure{Cause: ByHalt}
	ruletest.True(t, map[string]bool{
		"an exit under a full halt":        repeats(halted, true, Halt{IsPartial: true, At: ruleTime}),
		"an entry under a halt of entries": repeats(halted, false, Halt{IsPartial: true, ReduceOnly: true}),
		"a used-up limit":                  repeats(Failure{Cause: ByUsedUp, LimitRevision: 2}, false),
	})
	ruletest.False(t, map[string]bool{
		"a later halt":                    repeats(halted, true, Halt{IsPartial: true, At: ruleTime.Add(time.Second)}),
		"an exit under a halt of entries": repeats(halted, true, Halt{IsPartial: true, ReduceOnly: true}),
		"the limit has changed":           repeats(Failure{Cause: ByUsedUp, LimitRevision: 1}, false),
	})
}

func TestMergedFailuresBeginWithTheEarliest(t *testing.T) {
	at := func(minute time.Duration) time.Time { return ruleTime.Add(minute * time.Minute) }
	merged := func(first, otherFirst time.Duration) time.Time {
		s := Series{Count: 1, First: at(first), Last: at(5)}
		s.merge(Series{Count: 1, First: at(otherFirst), Last: at(9)})
		return s.First
	}
	ruletest.Equal(t, "its own", merged(1, 2), at(1))
	ruletest.Equal(t, "the other's", merged(2, 1), at(1))
}
