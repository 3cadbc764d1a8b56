package group

import (
	"slices"
	"time"
)

// SwitchRequest is a member's request to switch.
type SwitchRequest struct {
	Overdue time.Duration // since its turn came
	Spread  time.Duration // over which the turns of one change lie
	// IsUrgent means that half of the old value's remaining life is over. The member then waits only for the first one.
	IsUrgent bool
}

// Queue keeps the distances between the turns of members that have had to wait together.
type Queue struct {
	IsBlocked bool      `json:"blocked,omitempty"`
	Front     time.Time `json:"front,omitzero"`   // the earliest turn that was waiting when the queue moved again
	Resumed   time.Time `json:"resumed,omitzero"` // when that was
}

// admit gives a member a place, if it has asked for one and the group has one.
func (v View) admit(m *Member, r Report, advice map[string]Advice) Answer {
	wanted := v.wantedBy(r, advice)
	if len(wanted) == 0 {
		m.Turn = time.Time{}
		return Answer{Pause: time.Second}
	}
	if turn := v.now.Add(-r.Turn.Overdue); turn.Sub(m.Turn).Abs() > time.Second { // otherwise each request would be a write
		m.Turn = turn
	}
	if pause := v.waitFor(m, *r.Turn, wanted); pause > 0 {
		return Answer{Pause: pause}
	}
	m.State, m.Since, m.Turn = Switching, v.now, time.Time{}
	m.Began, m.Until = v.now, v.now.Add(r.Limit)
	return Answer{MaySwitch: true, IsFirst: len(v.passers(wanted)) == 0}
}

// wantedBy returns the secrets to which a member wants to switch, and may.
func (v View) wantedBy(r Report, advice map[string]Advice) map[string]Use {
	if r.Turn == nil {
		return nil
	}
	wanted := map[string]Use{}
	for name, use := range r.Secrets {
		if !use.IsWanted || advice[name].HoldsBack {
			continue
		}
		if !v.facts.IsActive(name, use.Latest, use.Fields) || !v.facts.MayRead(r.Identity, name) {
			return nil // it will read again first
		}
		wanted[name] = use
	}
	return wanted
}

// waitFor returns when a member should ask again, or 0 if it may switch now.
func (v View) waitFor(m *Member, turn SwitchRequest, wanted map[string]Use) time.Duration {
	if m.State == Down { // it has nothing to lose
		return 0
	}
	passers := v.passers(wanted)
	if !turn.IsUrgent && slices.ContainsFunc(v.Members, func(other *Member) bool { return other.HasProbe }) {
		if v.awaitsDown(m) || v.isFull(m, passers) || v.isLastWorking(m) {
			return v.pollInterval()
		}
		return 0
	}
	isDelayed := v.awaitsDown(m)
	if turn.IsUrgent { // no reader may keep the others from a value that works
		isDelayed = v.HasTwoDown() && len(passers) == 0
	}
	if isDelayed || v.awaitsFirst(m, passers) {
		v.Queue.IsBlocked = true
		return v.pollInterval()
	}
	if len(passers) == 0 { // it is the first
		return 0
	}
	return v.keepDistance(m, turn.Spread)
}

// passers returns the members that have passed with the active versions of some secrets.
func (v View) passers(wanted map[string]Use) (passers []*Member) {
	for _, m := range v.Members {
		hasPassed := m.IsWorking()
		for name, use := range wanted {
			hasPassed = hasPassed && v.facts.IsActive(name, m.Tested[name], use.Fields) && v.facts.MayRead(m.Identity, name)
		}
		if hasPassed {
			passers = append(passers, m)
		}
	}
	return passers
}

// holdsPlace reports whether the others wait for a member's result.
func (v View) holdsPlace(m *Member) bool {
	if m.State == Starting { // only a probe shows when it is ready
		return m.HasProbe && m.Health != Looping && v.now.Before(m.Until)
	}
	return v.IsSwitching(m)
}

// isFull reports whether as many others are being tested as the group allows. Members without a probe add no place,
// because they may be another program.
func (v View) isFull(m *Member, passers []*Member) bool {
	const share = 4
	var members, passed, testing int
	for _, other := range v.Members {
		if other.HasProbe && !other.HasEnded() {
			members++
		}
		if other != m && v.holdsPlace(other) {
			testing++
		}
	}
	for _, other := range passers {
		if other.HasProbe {
			passed++
		}
	}
	return testing >= max(1, min(passed, members/share))
}

// isLastWorking reports whether a member works alone, while a supervisor may be about to replace another.
func (v View) isLastWorking(m *Member) (awaitsReplacement bool) {
	for _, other := range v.Members {
		if other != m && other.IsWorking() {
			return false
		}
		if other.HasEnded() && other.Health != Looping && v.now.Sub(other.Since) < downPause {
			awaitsReplacement = true
		}
	}
	return awaitsReplacement
}

// awaitsFirst reports whether the first member of the group, or of this identity, has yet to pass.
func (v View) awaitsFirst(m *Member, passers []*Member) bool {
	sharesIdentity := func(other *Member) bool { return other.Identity == m.Identity }
	if slices.ContainsFunc(passers, sharesIdentity) {
		return false
	}
	return slices.ContainsFunc(v.Members, func(other *Member) bool {
		if other == m || !v.IsSwitching(other) {
			return false
		}
		return len(passers) == 0 || sharesIdentity(other)
	})
}

// IsDown reports whether a member runs without passing, or has ended without a comparison that clears the active version.
func (m *Member) IsDown() bool {
	if m.HasEnded() {
		for _, t := range m.Troubles {
			if t.Verdict == Doubtful {
				return true
			}
		}
		return false
	}
	return m.State == Down || (m.State == Starting && m.Health == Looping)
}

// HasTwoDown reports whether the group has stopped, because too many of its members are down.
func (v View) HasTwoDown() bool {
	count := 0
	for _, m := range v.Members {
		if m.IsDown() {
			count++
		}
	}
	return count >= 2
}

func (v View) awaitsDown(m *Member) bool {
	return v.HasTwoDown() || slices.ContainsFunc(v.Members, func(other *Member) bool {
		isDown := other.IsDown() || other.State == Crashed
		return other != m && isDown && v.now.Sub(other.DownSince) < downPause
	})
}

// keepDistance returns how long a member waits so that a delay shifts all turns of one change alike.
func (v View) keepDistance(m *Member, spread time.Duration) time.Duration {
	if v.Queue.IsBlocked {
		v.Queue = Queue{Front: m.Turn, Resumed: v.now}
		for _, other := range v.Members {
			if !other.Turn.IsZero() && other.Turn.Before(v.Queue.Front) {
				v.Queue.Front = other.Turn
			}
		}
	}
	distance := m.Turn.Sub(v.Queue.Front)
	if distance > spread {
		return 0
	}
	return v.Queue.Resumed.Add(distance).Sub(v.now)
}

// pollInterval lets the members of a group ask about twenty times a second in all, and each at most once.
func (v View) pollInterval() time.Duration {
	const perSecond = 20
	waiting := 0
	for _, m := range v.Members {
		if !m.Turn.IsZero() {
			waiting++
		}
	}
	return time.Second * time.Duration(max(waiting, perSecond)) / perSecond
}

// isOnTrial reports whether a member, or its successor, is testing the active version of a secret, and none has passed it.
func (v View) isOnTrial(name string, use Use) bool {
	if use.Given != (Version{}) { // only a start needs the answer
		return false
	}
	isTesting := func(m *Member) bool {
		hasNoResult := v.holdsPlace(m) || v.awaitsSuccessor(m)
		return v.IsSwitching(m) || (hasNoResult && v.facts.IsActive(name, m.Uses[name], use.Fields))
	}
	return slices.ContainsFunc(v.Members, isTesting) && len(v.passers(map[string]Use{name: use})) == 0
}

// awaitsSuccessor reports whether a member has just been stopped in its switch, perhaps because it was not ready.
func (v View) awaitsSuccessor(m *Member) bool {
	return m.State == Left && m.Health == Interrupted && v.now.Sub(m.Since) < downPause
}

// IsSwitching reports whether a member is testing other versions, and its result can still be expected.
func (v View) IsSwitching(m *Member) bool { return m.State == Switching && v.now.Before(m.Until) }
