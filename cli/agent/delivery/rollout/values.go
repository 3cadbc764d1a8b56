package rollout

import (
	"maps"
	"time"

	"warder/api/client"
)

// Read says what the store has. It comes after each change, and in each round.
type Read struct {
	Latest Values // without the secrets that may no longer be used
	// Lifetimes says how long the given database users can still be used.
	Lifetimes map[string]time.Duration
}

func (e Read) apply(m *Machine) {
	for name, value := range e.Latest {
		s := m.secrets[name]
		if s == nil {
			s = &secret{previous: value, confirmed: value, isPending: true}
			m.secrets[name] = s
		}
		if !Same(value, m.latest[name]) {
			s.advice = Advice{}
		}
	}
	m.latest = e.Latest
	if m.phase == Joining {
		m.join()
		return
	}
	m.followNames()
	m.compare()
	for name, left := range e.Lifetimes {
		m.noteLifetime(name, left)
	}
	m.reporter.isDue = m.reporter.isDue || m.awaitsNews()
	m.reporter.notBefore = time.Time{}
}

// join asks the cluster with which versions to start, if any but the latest are possible.
func (m *Machine) join() {
	if m.config.IsMember || len(m.config.Found) > 0 {
		m.reporter.noteChange()
		return
	}
	m.give(m.latest, Starting)
}

// start gives the program its first values. After an outage, there is no advice, and it gets the latest.
func (m *Machine) start(advice map[string]Advice) {
	first := maps.Clone(m.latest)
	keepsFound := mayKeepFound(m.config.Found, advice)
	for _, name := range first.names() {
		found, isFound := m.config.Found[name]
		switch a := advice[name]; {
		case m.cannotStartWith(first) && m.canUse(first, name, a.Good):
			first[name] = a.Good
			m.noticef("the program starts with version %d of %s, because it cannot take version %d", a.Good.Version, name, m.latest[name].Version)
		case a.HoldsBack && m.canUse(first, name, a.Good):
			first[name] = a.Good
			m.noticef("the program starts with version %d of %s, because version %d has not worked in its group",
				a.Good.Version, name, m.latest[name].Version)
		case keepsFound && isFound && !Same(found, first[name]):
			first[name] = found
			m.noticef("the files keep their old values: a new version of %s is on trial, or has failed", name)
		}
		m.secrets[name].previous, m.secrets[name].confirmed = first[name], first[name]
	}
	m.give(first, Starting)
}

// cannotStartWith reports whether some values lack a field that the program needs, or would set one variable twice.
func (m *Machine) cannotStartWith(values Values) bool {
	_, lacks := m.config.Compare(values, values)
	return lacks != nil
}

// canUse reports whether the cluster has returned a last good version, and that has the fields that the program needs today.
func (m *Machine) canUse(values Values, name string, good Value) bool {
	if good.Fields == nil || Same(good, values[name]) {
		return false
	}
	_, lacks := m.config.Compare(values, values.with(name, good))
	return lacks == nil
}

// mayKeepFound decides for all found files together, because such a file can only be replaced as a whole.
func mayKeepFound(found Values, advice map[string]Advice) (isHeld bool) {
	for name := range found {
		if advice[name].HasPreviousEnded {
			return false
		}
		isHeld = isHeld || advice[name].HoldsBack || advice[name].IsOnTrial
	}
	return isHeld
}

// followNames takes a withdrawn secret away for good, and gives a new one at once.
func (m *Machine) followNames() {
	next, hasChanged := Values{}, len(m.given) != len(m.latest)
	for name, latest := range m.latest {
		value, isGiven := m.given[name]
		if !isGiven {
			value, hasChanged = latest, true
			m.secrets[name] = &secret{previous: latest, confirmed: latest, isPending: true}
		}
		next[name] = value
	}
	if hasChanged {
		m.switchTo(next)
	}
}

// compare notes what the latest versions would change. The program takes those that change nothing at once.
func (m *Machine) compare() {
	var lacks error
	if m.isBehind() {
		_, lacks = m.config.Compare(m.given, m.latest)
	}
	for name, latest := range m.latest {
		s := m.secrets[name]
		lacked := s.lacks != nil
		if s.differs, s.lacks = false, nil; Same(m.given[name], latest) {
			continue
		}
		differs, err := m.config.Compare(m.given, m.given.with(name, latest))
		s.differs = differs || err != nil
		if lacks != nil && !client.IsDatabaseUser(name) {
			s.lacks = err
		}
		if s.lacks != nil && !lacked {
			m.noticef("the program keeps its old values: %s", err)
		}
		if !s.differs {
			m.adopt(name, latest)
		}
	}
}

// adopt replaces the given version by one that has the same values for the program.
func (m *Machine) adopt(name string, latest Value) {
	s := m.secrets[name]
	if Same(s.previous, m.given[name]) {
		s.previous, s.hasPreviousEnded = latest, false
	}
	if Same(s.confirmed, m.given[name]) {
		s.confirmed = latest
	}
	m.given, s.hasEnded = m.given.with(name, latest), false
	m.reporter.noteChange()
}

func (m *Machine) isBehind() bool {
	for name, latest := range m.latest {
		if !Same(m.given[name], latest) {
			return true
		}
	}
	return false
}

// awaitsNews reports whether the cluster may have changed its advice in a way that matters.
func (m *Machine) awaitsNews() bool {
	for name := range m.given {
		s := m.secrets[name]
		if client.IsDatabaseUser(name) {
			continue
		}
		isUnconfirmed := m.phase == Down && s.isPending
		mayReturn := m.config.IsMember && m.hasOwnWayBack(name) // that version may have been destroyed
		if s.differs || isUnconfirmed || mayReturn {
			return true
		}
	}
	return false
}

// switchTo gives the program other values. The versions with which it has worked become its way back.
func (m *Machine) switchTo(next Values) {
	if m.phase == Passed {
		m.keepAsPrevious()
	}
	phase := Starting
	if len(m.onTrial(next)) > 0 {
		phase = Switching
	}
	m.give(next, phase)
}

func (m *Machine) keepAsPrevious() {
	for name, value := range m.given {
		s := m.secrets[name]
		s.previous, s.hasPreviousEnded = value, s.hasEnded
	}
}

// onTrial returns those of some values with which the program has yet to work. A database user needs only a turn.
func (m *Machine) onTrial(values Values) Values {
	tried := Values{}
	for name, value := range values {
		if !client.IsDatabaseUser(name) && !Same(value, m.secrets[name].previous) {
			tried[name] = value
		}
	}
	return tried
}

func (m *Machine) give(next Values, phase Phase) {
	for name, value := range next {
		s := m.secrets[name]
		if Same(value, m.given[name]) {
			continue
		}
		s.isPending, s.hasEnded = true, false
		if value.StoredAt.Before(s.confirmed.StoredAt) {
			s.confirmed = value
		}
	}
	m.given, m.actions.Give = next, true
	m.attempt++
	m.test = test{hadWorked: m.test.hadWorked || m.test.hasPassed, isFirst: m.test.isFirst}
	m.enter(phase)
	m.compare()
}

// confirm notes that the program uses no other version of a secret than the given one.
func (m *Machine) confirm(name string) {
	m.secrets[name].confirmed, m.secrets[name].isPending = m.given[name], false
}

func (m *Machine) confirmAll() {
	for name := range m.given {
		m.confirm(name)
	}
}
