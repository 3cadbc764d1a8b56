package rollout

import (
	"maps"
	"slices"
	"time"

	"warder/api/client"
	"warder/internal/rollouttime"
)

// test is the state of one attempt.
type test struct {
	started   time.Time
	hasExited bool
	hasPassed bool
	hadWorked bool // in an earlier attempt
	isFirst   bool // the group waits for this member, until it passes
}

// Started says that a process runs with the given values.
type Started struct{}

// Ready says that the program works with the given values.
type Ready struct{}

// Failed says that the program runs, but does not work. Cause is for people, and contains no secret.
type Failed struct{ Cause string }

// WasDown says that the program does not work, and did not work with its earlier values either. That blames no version.
type WasDown struct{}

// Exited says that a process has ended by itself. The machine then gives it values again, or ends.
type Exited struct {
	Cause    string
	HasError bool
	IsFinal  bool // the command must end in any case
}

// Stopped says that the command ends for another reason, such as a signal.
type Stopped struct{}

func (Started) apply(m *Machine) {
	m.test.started = m.now
	if !m.config.PassesByRunning {
		return
	}
	m.dueAt = m.now.Add(PassTime)
	if m.phase == Starting { // it has no other values
		m.confirmAll()
	}
}

func (Ready) apply(m *Machine) {
	if m.phase != Passed && m.phase != Steady {
		m.pass()
	}
}

func (m *Machine) pass() {
	m.enter(Passed)
	m.dueAt, m.test.hasPassed, m.test.isFirst = m.now.Add(rollouttime.Steady), true, false
	m.confirmAll()
}

func (m *Machine) endPhaseIfDue() {
	switch {
	case m.dueAt.IsZero(), m.now.Before(m.dueAt):
	case m.phase == Passed:
		m.enter(Steady)
		m.keepAsPrevious()
	default:
		m.pass()
	}
}

// canFail reports whether the program's failure would count against its versions.
func (m *Machine) canFail() bool {
	isRecent := m.phase == Starting || m.phase == Switching || m.phase == Passed
	return m.config.IsMember && isRecent
}

func (e Failed) apply(m *Machine) {
	if m.canFail() {
		m.reject(e.Cause, false)
		m.enter(Failing)
	} else if m.phase != Failing && m.phase != Down {
		m.enter(Down)
	}
}

func (WasDown) apply(m *Machine) {
	if m.phase == Starting || m.phase == Switching || m.phase == Returning {
		m.enter(Down)
	}
}

func (e Exited) apply(m *Machine) {
	m.test.hasExited = true
	if m.phase == Failing && !e.IsFinal {
		return
	}
	hasQuit := !e.HasError
	if hasQuit && !m.mayHaveQuitBecauseOfValues() {
		m.enter(Finished)
		return
	}
	next := Crashed
	if !e.IsFinal && m.mayRunAgain(e.HasError) {
		next = Failing
	}
	if m.canFail() {
		m.reject(e.Cause, hasQuit)
	}
	m.enter(next)
}

// mayHaveQuitBecauseOfValues reports whether an exit with 0 needs a look. A program that has never run for long is a job.
func (m *Machine) mayHaveQuitBecauseOfValues() bool {
	if m.config.HasProbe {
		return m.phase != Passed && m.phase != Steady
	}
	return m.test.hadWorked && (m.phase == Switching || m.hasJustSwitched())
}

// hasJustSwitched reports whether the program has passed new versions, but has not run for PassTime yet.
func (m *Machine) hasJustSwitched() bool {
	return m.phase == Passed && m.now.Sub(m.test.started) < PassTime && len(m.onTrial(m.given)) > 0
}

// mayRunAgain reports whether a program that has exited is run again. Otherwise that is left to its supervisor.
func (m *Machine) mayRunAgain(hasError bool) bool {
	if m.phase == Switching && len(m.onTrial(m.given)) > 0 {
		return hasError || m.config.HasProbe
	}
	return hasError && m.hasJustSwitched()
}

func (Stopped) apply(m *Machine) { m.enter(Left) }

// reject tells the cluster that the program has not passed. After a start, only the cluster knows whether any version is new.
func (m *Machine) reject(cause string, hasQuit bool) {
	rejection := &Rejection{Attempt: m.attempt, Values: m.onTrial(m.given), Cause: cause, HasQuit: hasQuit}
	for _, name := range rejection.Values.names() {
		m.secrets[name].isPending = true
		m.noticef("version %d of %s has failed: %s", m.given[name].Version, name, cause)
	}
	if len(rejection.Values) == 0 {
		rejection.Values, rejection.IsOfStart = maps.Clone(m.given), true
		maps.DeleteFunc(rejection.Values, func(name string, _ Value) bool { return client.IsDatabaseUser(name) })
	}
	m.reporter.rejection = rejection
}

// goBack ends the phase Failing. The rejection is still unreported if the cluster has not answered.
func (m *Machine) goBack(rejected Values) {
	next, returns := maps.Clone(m.given), false
	for _, name := range rejected.names() {
		if way, exists := m.wayBack(name); exists {
			next[name], returns = way, true
			m.secrets[name].previous, m.secrets[name].hasPreviousEnded = way, false
			m.noticef("the program returns to its previous version of %s", name)
		}
	}
	switch {
	case returns:
		m.give(next, Returning)
	case m.test.hasExited:
		m.enter(Crashed)
	default:
		m.enter(Down)
	}
}

// tryGood gives a program that is down its group's last good versions, if it has others.
func (m *Machine) tryGood() {
	next := m.given
	for _, name := range m.given.names() {
		if s := m.secrets[name]; m.canUse(next, name, s.advice.Good) {
			next, s.previous, s.hasPreviousEnded = next.with(name, s.advice.Good), s.advice.Good, false
			m.noticef("the program gets version %d of %s, with which its group has last worked", s.advice.Good.Version, name)
		}
	}
	if !maps.EqualFunc(next, m.given, Same) {
		m.give(next, Returning)
	}
}

// wayBack returns the version with which the program has last worked, or else its group's last good one.
func (m *Machine) wayBack(name string) (way Value, exists bool) {
	s := m.secrets[name]
	if _, isGiven := m.given[name]; !isGiven || m.isCleared(name) {
		return Value{}, false
	}
	if m.hasOwnWayBack(name) {
		return s.previous, true
	}
	if m.canUse(m.given, name, s.advice.Good) {
		return s.advice.Good, true
	}
	if s.hasPreviousEnded {
		m.noticef("the previous version of %s cannot come back, because it is destroyed or revoked", name)
	}
	return Value{}, false
}

func (m *Machine) hasOwnWayBack(name string) bool {
	return !Same(m.secrets[name].previous, m.given[name]) && !m.secrets[name].hasPreviousEnded
}

// HasNoWayBack reports whether a version on trial has replaced one that is revoked or destroyed.
func (m *Machine) HasNoWayBack() bool {
	return slices.ContainsFunc(m.onTrial(m.given).names(), func(name string) bool { return m.secrets[name].hasPreviousEnded })
}

// Cleared returns the secrets that are not why the program is down.
func (m *Machine) Cleared() map[string]bool {
	cleared := map[string]bool{}
	for name := range m.given {
		cleared[name] = m.phase == Down && !m.secrets[name].isPending
	}
	return cleared
}

// isCleared reports whether the cluster knows that the given version is not why the program is down.
func (m *Machine) isCleared(name string) bool {
	advice := m.secrets[name].advice
	return Same(m.given[name], m.latest[name]) && advice.HasPassed && !m.isHeldBack(name)
}
