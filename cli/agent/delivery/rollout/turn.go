package rollout

import (
	"maps"
	"slices"
	"time"

	"warder/api/client"
)

// urgentSpread bounds the turns of programs whose old values no longer work.
const urgentSpread = 5 * time.Second

// turn is the moment at which a program may take new versions. Programs with the same secrets get different moments.
type turn struct {
	requested time.Time // zero unless the runner is asking for a turn
	at        time.Time // zero if the program has none
	deadline  time.Time // half of the old values' remaining life; zero if they do not end
}

// GotTurn answers [Actions].TakeTurn.
type GotTurn struct{ Wait time.Duration }

func (e GotTurn) apply(m *Machine) {
	m.turn.at, m.turn.requested = m.turn.requested.Add(e.Wait), time.Time{}
	if e.Wait >= time.Second {
		m.noticef("a secret has changed; the program's turn to take it comes in %s", e.Wait.Round(time.Second))
	}
}

// noteLifetime makes the program use at most half of the time that a given version has left.
func (m *Machine) noteLifetime(name string, left time.Duration) {
	if !m.wants(name) {
		return
	}
	deadline := m.now.Add(left / 2)
	if left <= 0 {
		deadline = m.now.Add(urgentSpread)
	}
	if m.turn.deadline.IsZero() || deadline.Before(m.turn.deadline) {
		m.turn.deadline = deadline
	}
}

// wants reports whether the program should get the latest version of a secret.
func (m *Machine) wants(name string) bool {
	s := m.secrets[name]
	if _, exists := m.latest[name]; !exists || !s.differs {
		return false
	}
	return s.hasEnded || (s.lacks == nil && !m.isHeldBack(name))
}

func (m *Machine) isHeldBack(name string) bool {
	if r := m.reporter.rejection; r != nil && Same(r.Values[name], m.latest[name]) {
		return true
	}
	return m.config.IsMember && m.secrets[name].advice.HoldsBack
}

// needsPlace reports whether a switch must wait for the group, and not only for its turn.
func (m *Machine) needsPlace(name string) bool {
	return m.config.IsMember && !m.secrets[name].hasEnded && !client.IsDatabaseUser(name)
}

func (m *Machine) wanted() (names []string) {
	for name := range m.given {
		if m.wants(name) {
			names = append(names, name)
		}
	}
	return names
}

func (m *Machine) hasTurnCome() bool { return !m.turn.at.IsZero() && !m.now.Before(m.turn.at) }

// approachTurn gets a turn for the wanted versions. When that has come, it asks for a place.
func (m *Machine) approachTurn() {
	wanted := m.wanted()
	switch {
	case !m.turn.requested.IsZero():
		return
	case len(wanted) == 0, m.phase == Failing:
		m.turn = turn{}
		return
	case m.turn.at.IsZero(), !m.turn.deadline.IsZero() && m.turn.at.After(m.turn.deadline) && !m.hasTurnCome():
		m.takeTurn()
	}
	if !m.hasTurnCome() {
		return
	}
	if slices.ContainsFunc(wanted, m.needsPlace) {
		m.reporter.isDue = true
	} else {
		m.take(wanted)
	}
}

// takeTurn needs no turn for a program that is down, or that the others are waiting for.
func (m *Machine) takeTurn() {
	within := m.config.Spread
	if !m.turn.deadline.IsZero() {
		within = min(within, m.turn.deadline.Sub(m.now))
	}
	if within <= 0 || m.phase == Down || m.test.isFirst {
		m.turn.at = m.now
		return
	}
	m.turn.at, m.turn.requested, m.actions.TakeTurn = time.Time{}, m.now, within
}

// useAnswer takes the versions that a request to switch was about, as far as the answer allows.
func (m *Machine) useAnswer(asked *Report, e Answered) {
	mayAll := e.MaySwitch || m.config.Spread == 0
	names := slices.DeleteFunc(m.wanted(), func(name string) bool {
		wasAsked := asked.Secrets[name].IsWanted && Same(asked.Secrets[name].Latest, m.latest[name])
		return m.needsPlace(name) && !(mayAll && wasAsked)
	})
	switch {
	case len(names) > 0:
		m.test.isFirst = e.IsFirst
		m.take(names)
	case e.HasFailed && m.now.Sub(m.turn.at) > PassTime: // the members must not switch together when the cluster is back
		m.turn = turn{}
	}
}

func (m *Machine) take(names []string) {
	next := maps.Clone(m.given)
	for _, name := range names {
		next[name] = m.latest[name]
	}
	m.turn = turn{}
	m.switchTo(next)
}
