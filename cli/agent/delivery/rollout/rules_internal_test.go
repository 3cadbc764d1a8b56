package rollout

import (
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func numberedValue(number byte) Value {
	return Value{Version: uint32(number), Fields: map[string]string{}, Tag: []byte{number}}
}

// memberIn returns a member of a group whose program has switched from version 1 to version 2.
func memberIn(phase Phase, change func(*Machine)) *Machine {
	m := Machine{
		config: Config{IsMember: true}, phase: phase, latest: Values{"db": numberedValue(2)}, given: Values{"db": numberedValue(2)},
	}
	m.config.Compare = func(Values, Values) (bool, error) { return true, nil }
	m.secrets = map[string]*secret{"db": {previous: numberedValue(1), confirmed: numberedValue(1)}}
	return ruletest.With(m, change)
}

func TestThePhaseAfterAFailure(t *testing.T) {
	after := func(m *Machine, event interface{ apply(*Machine) }) Phase {
		event.apply(m)
		return m.phase
	}
	ruletest.Equal(t, "a member's new version fails", after(memberIn(Switching, nil), Failed{}), Failing)
	ruletest.Equal(t, "it fails again", after(memberIn(Failing, nil), Failed{}), Failing)
	ruletest.Equal(t, "a lone program fails", after(memberIn(Switching, func(m *Machine) { m.config.IsMember = false }), Failed{}), Down)
	ruletest.Equal(t, "a steady program fails", after(memberIn(Steady, nil), Failed{}), Down)
	ruletest.Equal(t, "it was down when it started", after(memberIn(Starting, nil), WasDown{}), Down)
	ruletest.Equal(t, "it was down when it switched", after(memberIn(Switching, nil), WasDown{}), Down)
	ruletest.Equal(t, "it was down when it went back", after(memberIn(Returning, nil), WasDown{}), Down)
	ruletest.Equal(t, "it has passed since", after(memberIn(Passed, nil), WasDown{}), Passed)
	ruletest.Equal(t, "a failing program exits", after(memberIn(Failing, nil), Exited{HasError: true}), Failing)
	ruletest.Equal(t, "it exits for good", after(memberIn(Failing, nil), Exited{HasError: true, IsFinal: true}), Crashed)
}

func TestWhichVersionIsHeldBack(t *testing.T) {
	rejects := func(number byte) func(*Machine) {
		return func(m *Machine) { m.reporter.rejection = &Rejection{Values: Values{"db": numberedValue(number)}} }
	}
	isHeld := func(change func(*Machine)) bool { return memberIn(Steady, change).isHeldBack("db") }
	ruletest.True(t, map[string]bool{
		"this program has rejected it": isHeld(rejects(2)),
		"the group has":                isHeld(func(m *Machine) { m.secrets["db"].advice.HoldsBack = true }),
	})
	ruletest.False(t, map[string]bool{"this program has rejected another": isHeld(rejects(3))})
	isCleared := func(change func(*Machine)) bool {
		m := memberIn(Down, change)
		m.secrets["db"].advice.HasPassed = true
		return m.isCleared("db")
	}
	ruletest.True(t, map[string]bool{"cleared by another member": isCleared(nil)})
	ruletest.False(t, map[string]bool{"cleared, but rejected here": isCleared(rejects(2))})
}

func TestLateAdviceIsIgnored(t *testing.T) {
	hasEnded := func(asked Use) [2]bool {
		m := memberIn(Steady, nil)
		m.noteAdvice("db", asked, Advice{HasEnded: true, HasPreviousEnded: true})
		return [2]bool{m.secrets["db"].hasPreviousEnded, m.secrets["db"].hasEnded}
	}
	ruletest.Equal(
		t, "about the program's versions", hasEnded(Use{Previous: numberedValue(1), Given: numberedValue(2)}), [2]bool{true, true},
	)
	ruletest.Equal(t, "about earlier ones", hasEnded(Use{Previous: numberedValue(0), Given: numberedValue(1)}), [2]bool{})
}

func TestAVersionWithTheSameValuesReplacesOnlyTheGivenOne(t *testing.T) {
	m := memberIn(Switching, nil)
	m.adopt("db", numberedValue(3))
	ruletest.Equal(t, "given", m.given["db"].Version, 3)
	ruletest.Equal(t, "the way back", m.secrets["db"].previous.Version, 1)
	ruletest.Equal(t, "confirmed", m.secrets["db"].confirmed.Version, 1)
}

func TestFoundFilesAreKeptOrReplacedTogether(t *testing.T) {
	keeps := func(a, b Advice) bool {
		return mayKeepFound(Values{"a": {}, "b": {}}, map[string]Advice{"a": a, "b": b})
	}
	ruletest.True(t, map[string]bool{
		"the first is held back": keeps(Advice{HoldsBack: true}, Advice{}),
		"the second is on trial": keeps(Advice{}, Advice{IsOnTrial: true}),
	})
	ruletest.False(t, map[string]bool{
		"no new version is in doubt": keeps(Advice{}, Advice{}),
		"one has ended": keeps(Advice{HoldsBack: true}, Advice{
			HasPreviousEnded: true,
		}),
	})
}

func TestTheWaitAfterAFailedReport(t *testing.T) {
	next := func(last time.Duration) time.Duration {
		m := memberIn(Steady, func(m *Machine) { m.reporter = reporter{sent: &Report{}, backoff: last} })
		m.noteDelivery(Answered{HasFailed: true})
		return m.reporter.notBefore.Sub(m.now)
	}
	ruletest.Equal(t, "the first", next(0), time.Second)
	ruletest.Equal(t, "a later one", next(4*time.Second), 5*time.Second)
	ruletest.Equal(t, "the longest", next(30*time.Second), 30*time.Second)
}
