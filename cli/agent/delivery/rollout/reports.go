package rollout

import (
	"time"

	"warder/api/client"
)

// Report tells the cluster the program's state. It may be repeated, and a later one replaces it.
type Report struct {
	Sequence  uint64 // changes with the phase and the given values
	Phase     Phase
	Secrets   map[string]Use // without database users
	Rejection *Rejection     // or nil
	Turn      *Turn          // nil unless the program asks for a place
}

// Use is the program's use of one secret.
type Use struct {
	Latest, Given, Previous Value
	IsWanted                bool // the program asks for a place to take Latest
	NeedsGood               bool // the runner must read the group's last good version, if it holds the program back, and is not the given one
	IsUnusable              bool // a start cannot take the latest versions, so it needs the last good one even if that holds nobody back
}

// Rejection says that the program has not passed with some values.
type Rejection struct {
	Attempt   uint64
	Values    Values
	Cause     string
	IsOfStart bool // the program had no other values before
	HasQuit   bool // it has exited with 0
}

// Turn says that the program's turn has come.
type Turn struct {
	Overdue  time.Duration
	IsUrgent bool // half of the old values' remaining life is over
}

// Answered is the cluster's answer to the last [Report].
type Answered struct {
	HasFailed bool // there was none, and the other fields are empty
	// KeepsNoFailures means that the cluster keeps no group for the program, which must then remember its own failures.
	KeepsNoFailures bool
	MaySwitch       bool
	IsFirst         bool          // no member has passed the versions to which the program may switch
	Pause           time.Duration // before the next request for a place
	Secrets         map[string]Advice
}

// Advice is the cluster's answer about one secret.
type Advice struct {
	HoldsBack bool  // the program must not take the latest version
	Good      Value // what it can have instead; has fields only after [Use].NeedsGood
	IsOnTrial bool  // another member is testing the latest version, and none has passed
	HasPassed bool  // the latest version works elsewhere

	HasEnded, HasPreviousEnded bool      // revoked or destroyed
	Ends                       time.Time // of the given version's life; zero if that has no end
}

// reporter sends one report at a time.
type reporter struct {
	sequence  uint64
	rejection *Rejection // that the cluster lacks
	isDue     bool
	sent      *Report       // nil unless the runner is waiting for the answer
	notBefore time.Time     // of the next report that says nothing new
	backoff   time.Duration // not 0 during an outage
}

func (r *reporter) noteChange() {
	r.sequence++
	r.isDue, r.notBefore = true, time.Time{}
}

func (m *Machine) reportIfDue() {
	r := &m.reporter
	if !r.isDue || r.sent != nil || m.now.Before(r.notBefore) {
		return
	}
	r.isDue = false
	if m.config.IsMember || m.phase == Joining || m.awaitsNews() {
		r.sent = m.Report()
		m.actions.Report = r.sent
	}
}

// Report describes the present state. The runner sends one more when the machine has ended.
func (m *Machine) Report() *Report {
	report := &Report{Sequence: m.reporter.sequence, Phase: m.phase, Secrets: map[string]Use{}, Rejection: m.reporter.rejection}
	asks := m.hasTurnCome() && !m.phase.isFinal()
	for name, latest := range m.latest {
		if client.IsDatabaseUser(name) {
			continue
		}
		use := Use{Latest: latest, Given: m.given[name], Previous: m.secrets[name].previous}
		use.IsWanted = asks && m.wants(name) && m.needsPlace(name)
		use.NeedsGood = m.phase == Down || (m.phase == Failing && !m.hasOwnWayBack(name))
		if m.phase == Joining {
			use.Previous, use.NeedsGood = m.config.Found[name], m.config.IsMember
			use.IsUnusable = m.config.IsMember && m.cannotStartWith(m.latest)
		}
		if use.IsWanted {
			isUrgent := !m.turn.deadline.IsZero() && !m.now.Before(m.turn.deadline)
			report.Turn = &Turn{Overdue: m.now.Sub(m.turn.at), IsUrgent: isUrgent}
		}
		report.Secrets[name] = use
	}
	return report
}

func (e Answered) apply(m *Machine) {
	sent := m.reporter.sent
	m.noteDelivery(e)
	for _, s := range m.secrets {
		s.advice.Good = Value{} // it may have been destroyed since the last answer
	}
	for name, advice := range e.Secrets {
		m.noteAdvice(name, sent.Secrets[name], advice)
	}
	isCurrent := sent.Sequence == m.reporter.sequence
	switch {
	case m.phase == Joining:
		m.start(e.Secrets)
	case m.phase == Failing && isCurrent:
		m.goBack(sent.Rejection.Values)
	case sent.Turn != nil && m.hasTurnCome():
		m.useAnswer(sent, e)
	case m.phase == Down && isCurrent:
		m.tryGood()
	}
	for name := range m.given {
		if m.phase == Down && m.isCleared(name) {
			m.confirm(name)
		}
	}
}

func (m *Machine) noteDelivery(e Answered) {
	const maxBackoff = 30 * time.Second
	r := &m.reporter
	sent, pause := r.sent, e.Pause
	r.sent = nil
	if e.HasFailed {
		r.backoff = min(max(r.backoff+r.backoff/4, time.Second), maxBackoff)
		r.isDue, pause = true, r.backoff
	} else {
		r.backoff = 0
	}
	if sent.Sequence != r.sequence { // the next report is news, and repeats the rejection
		return
	}
	if e.HasFailed || sent.Turn != nil {
		r.notBefore = m.now.Add(pause)
	}
	if !e.HasFailed && !e.KeepsNoFailures {
		r.rejection = nil
	}
}

// noteAdvice keeps what is still about the program's versions.
func (m *Machine) noteAdvice(name string, asked Use, advice Advice) {
	s := m.secrets[name]
	if Same(asked.Latest, m.latest[name]) {
		if advice.HoldsBack && m.wants(name) && m.needsPlace(name) {
			m.noticef("the program keeps its old values: version %d of %s has not worked in its group", asked.Latest.Version, name)
		}
		s.advice = advice
	}
	if advice.HasPreviousEnded && Same(asked.Previous, s.previous) {
		s.hasPreviousEnded = true
	}
	if m.phase == Joining || !Same(asked.Given, m.given[name]) {
		return
	}
	if advice.HasEnded && !s.hasEnded {
		m.noteEnd(name)
	}
	if !advice.Ends.IsZero() {
		m.noteLifetime(name, advice.Ends.Sub(m.now))
	}
}

// noteEnd makes the program leave a version that is revoked or destroyed. Found files can only be replaced together.
func (m *Machine) noteEnd(ended string) {
	m.turn.at = time.Time{} // the members that have been waiting must not switch together
	for name, value := range m.given {
		if name == ended || (IsFound(value) && IsFound(m.given[ended])) {
			m.secrets[name].hasEnded = true
			m.noteLifetime(name, 0)
		}
	}
}
