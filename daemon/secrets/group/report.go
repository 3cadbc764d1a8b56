package group

import (
	"maps"
	"time"
)

// Apply stores a member's report in the group, and returns the answer.
func (v View) Apply(r Report) Answer {
	switch r.State {
	case Asking:
		return Answer{Secrets: v.advise(&Member{Key: r.Key, HasProbe: r.HasProbe}, r)}
	case Joining:
		return Answer{Secrets: v.adviseStart(r)}
	}
	m := v.memberFor(r)
	if r.Sequence < m.Sequence { // a request has arrived late
		return Answer{Pause: time.Second, Secrets: v.advise(m, r)}
	}
	v.adoptGood(r)
	v.noteRejection(m, r)
	v.noteState(m, r)
	v.advanceGood()
	advice := v.advise(m, r)
	answer := v.admit(m, r, advice)
	answer.Secrets = advice
	return answer
}

// memberFor returns the place of a report's sender, which may be new.
func (v View) memberFor(r Report) *Member {
	if m := v.Find(r.Key); m != nil {
		return m
	}
	if m := v.predecessor(r); m != nil {
		m.Key, m.Sequence, m.Rejected = r.Key, 0, 0
		return m
	}
	m := &Member{Key: r.Key, Host: r.Host}
	v.Members = append(v.Members, m)
	return m
}

// predecessor returns the member that a supervisor has probably started again, or nil.
func (v View) predecessor(r Report) (last *Member) {
	for _, m := range v.Members {
		if !m.HasEnded() || m.Identity != r.Identity || m.Host != r.Host {
			continue
		}
		if last == nil || m.Since.After(last.Since) {
			last = m
		}
	}
	return last
}

func (v View) noteState(m *Member, r Report) {
	before, isNews := m.State, r.Sequence > m.Sequence
	m.State, m.Sequence, m.HasProbe = r.State, r.Sequence, r.HasProbe
	if m.State != before {
		m.Since = v.now
	}
	if m.Uses == nil {
		m.Uses = map[string]Version{}
	}
	for name, use := range r.Secrets {
		m.Uses[name] = use.Given
	}
	if m.isTesting() && isNews {
		m.Began, m.Until = v.now, v.now.Add(r.Limit)
	}
	if !m.IsWorking() || (before != Passed && before != Steady) {
		m.Tested = maps.Clone(m.Uses)
	}
	switch {
	case m.showsThatItWorks(m.State):
		v.noteWorking(m)
	case m.State == Down, m.State == Crashed:
		v.noteDown(m, before)
	case m.State == Left && before == Switching && !r.OutlastsCommand:
		m.Health = max(m.Health, Interrupted)
	}
	if m.State == Steady && before == Passed {
		m.Crashes = 0
		v.noteProof(m)
	}
}

func (v View) advise(m *Member, r Report) map[string]Advice {
	all := make(map[string]Advice, len(r.Secrets))
	needsComparison := m.State == Down || len(m.Troubles) > 0 // it is costly
	for name, use := range r.Secrets {
		all[name] = Advice{
			HoldsBack: v.holdsBack(m, name),
			Good:      v.wayBack(name, use.Fields),
			IsOnTrial: v.isOnTrial(name, use),
			HasPassed: needsComparison && !v.IsStoppedFor(m.Identity, name) && v.isCleared(m, name),
		}
	}
	return all
}
