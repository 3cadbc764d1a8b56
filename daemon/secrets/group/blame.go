package group

import (
	"cmp"
	"maps"
	"time"
)

// Verdict says whether a version is to blame for a member that has not worked with it.
//
//	          another version works
//	Suspected ─────────────────────► Failed
//	    │ another version fails too
//	    ▼     another version works             it fails again
//	Doubtful ──────────────────────► Recovered ──────────────► Suspected
type Verdict string

// The verdicts. Suspected and Failed stop the group.
const (
	Suspected Verdict = "suspected"
	Failed    Verdict = "failed"
	Doubtful  Verdict = "doubtful"
	Recovered Verdict = "recovered"
)

// Trouble says that a member has not worked with the active version of a secret.
type Trouble struct {
	Verdict Verdict   `json:"verdict"`
	Version Version   `json:"version"`
	Fields  []string  `json:"fields,omitempty"` // it lasts while later versions keep these
	Cause   string    `json:"cause,omitempty"`
	Time    time.Time `json:"time"`
	By      string    `json:"by"` // the ID of the run; its successor inherits the trouble
}

// IsFailure reports whether the version has the blame, at least until it has been compared. A failure stops the group.
func (t Trouble) IsFailure() bool { return t.Verdict == Suspected || t.Verdict == Failed }

// Rejection says that a program has not passed with some versions.
type Rejection struct {
	Attempt  uint64 // tells the rejections of one member apart
	Versions map[string]Version
	Cause    string
	// IsOfStart means that the program had no other versions before.
	IsOfStart bool
	// HasQuit means that it has exited with 0, as a job may do at any time.
	HasQuit bool
}

func (v View) dropOutdatedTroubles(m *Member) {
	if len(m.Troubles) == 0 {
		return
	}
	maps.DeleteFunc(m.Troubles, func(name string, t Trouble) bool {
		return !v.facts.IsActive(name, t.Version, t.Fields) || !v.facts.MayRead(m.Identity, name)
	})
}

func (v View) noteRejection(m *Member, r Report) {
	rejection := r.Rejection
	if isInterruptedAgain(m, r) {
		rejection = &Rejection{Versions: m.Uses, Cause: "the program was stopped twice before it was ready", IsOfStart: true}
	} else if rejection == nil || rejection.Attempt == m.Rejected {
		return
	}
	m.Rejected = rejection.Attempt
	for name, version := range rejection.Versions {
		fields := r.Secrets[name].Fields
		if !v.facts.IsActive(name, version, fields) || !v.facts.MayRead(m.Identity, name) {
			continue
		}
		verdict := v.firstVerdict(m, name, rejection)
		if rejection.IsOfStart && !v.isNew(name, fields) {
			if !r.HasProbe || v.lastGood(name) != (Version{}) {
				continue
			}
			verdict = cmp.Or(m.Troubles[name].Verdict, Doubtful) // no version has ever worked, so none can be compared
		}
		if m.Troubles == nil {
			m.Troubles = map[string]Trouble{}
		}
		m.Troubles[name] = Trouble{Verdict: verdict, Version: version, Fields: fields, Cause: rejection.Cause, Time: v.now, By: m.ID}
	}
}

// isNew reports whether the group has worked with an earlier version of a secret, and not yet with the active one.
func (v View) isNew(name string, fields []string) bool {
	good := v.lastGood(name)
	return v.Secrets[name].IsUnproven || (good != Version{} && !v.facts.IsActive(name, good, fields))
}

// isInterruptedAgain finds a supervisor that stops each unready program before its probe gives up.
func isInterruptedAgain(m *Member, r Report) bool {
	if r.State != Left || !m.HasProbe {
		return false
	}
	return m.Health == Interrupted && m.State == Starting
}

func (v View) firstVerdict(m *Member, name string, rejection *Rejection) Verdict {
	switch known := m.Troubles[name]; {
	case known.IsFailure():
		return known.Verdict
	case m.isBroken(): // it did not work before either
		return Doubtful
	case rejection.HasQuit && !v.hasRecovered(name):
		return Doubtful
	}
	return Suspected
}

// hasRecovered reports whether a member that was down with a secret's active version has worked with another one since.
func (v View) hasRecovered(name string) bool {
	for _, m := range v.Members {
		if m.Troubles[name].Verdict == Recovered {
			return true
		}
	}
	return false
}

var (
	verdictIfOtherWorks = map[Verdict]Verdict{Suspected: Failed, Doubtful: Recovered}
	verdictIfOtherFails = map[Verdict]Verdict{Suspected: Doubtful, Recovered: Doubtful}
)

// showsThatItWorks reports whether a state is enough for a comparison. Without a probe, a pass says little.
func (m *Member) showsThatItWorks(state State) bool {
	return state == Steady || (state == Passed && m.HasProbe)
}

func (v View) noteWorking(m *Member) {
	m.DownSince = time.Time{}
	m.Health = Healthy
	v.compare(m, verdictIfOtherWorks)
	maps.DeleteFunc(m.Troubles, func(name string, t Trouble) bool { // a failure lasts until the member is steady
		return !t.IsFailure() && v.facts.IsActive(name, m.Uses[name], t.Fields)
	})
}

func (v View) noteDown(m *Member, before State) {
	if m.State == before {
		return
	}
	if !m.isBroken() {
		m.DownSince = v.now
	}
	if v.usesTroubledVersion(m) { // its next start may well work
		return
	}
	m.Crashes++
	if m.showsThatItWorks(before) {
		return
	}
	if m.isBroken() {
		m.Health = Looping
	} else {
		m.Health = Broken
	}
	v.compare(m, verdictIfOtherFails)
}

func (v View) usesTroubledVersion(m *Member) bool {
	for name, t := range m.Troubles {
		if v.facts.IsActive(name, m.Uses[name], t.Fields) {
			return true
		}
	}
	return false
}

// compare changes the verdicts on the versions that a member does not use now.
func (v View) compare(m *Member, next map[Verdict]Verdict) {
	for name, t := range m.Troubles {
		if verdict, changes := next[t.Verdict]; changes && !v.facts.IsActive(name, m.Uses[name], t.Fields) {
			t.Verdict = verdict
			m.Troubles[name] = t
		}
	}
}

// holdsBack reports whether a member must keep away from the active version of a secret.
// One that is down has nothing to lose, and may have been deployed for that version. So it tries it from time to time.
func (v View) holdsBack(m *Member, name string) bool {
	if m.State != Down {
		return v.IsStoppedFor(m.Identity, name) || v.doubts(m, name)
	}
	t := m.Troubles[name]
	if t.By != m.ID || v.now.Sub(t.Time) >= retryDelay {
		return false
	}
	return v.IsStoppedFor(m.Identity, name) || v.doubts(m, name)
}

// doubts reports whether the active version may be why a member has lately been down.
func (v View) doubts(m *Member, name string) bool {
	t := m.Troubles[name]
	if t.Verdict != Doubtful || v.now.Sub(t.Time) >= retryDelay {
		return false
	}
	return !v.isCleared(m, name)
}

// isCleared reports whether the active version cannot be the reason why a member is down, because it works elsewhere.
// For a member with a probe, only a pass with a probe counts, and only after it has failed with another version too.
func (v View) isCleared(m *Member, name string) bool {
	if v.facts.IsActive(name, v.Secrets[name].Good, nil) {
		return true
	}
	return (m.isBroken() || !m.HasProbe) && v.facts.HasPassed(name, m.HasProbe)
}

// Blocks reports whether a member prevents the all-clear for a secret, even if it has ended.
func (v View) Blocks(m *Member, name string) bool {
	if m.Health != Interrupted || !m.HasProbe || v.facts.IsActive(name, v.lastGood(name), nil) {
		return v.hasOpenTrouble(m, name)
	}
	return v.awaitsSuccessor(m) || m.State == Starting || v.hasOpenTrouble(m, name)
}

// IsOnProbation reports whether a member has the active version of a secret, and a failure would still count against that version.
// The all-clear waits for that, at most until the steady time after the group's last pass.
func (v View) IsOnProbation(m *Member, name string) bool {
	if m.State != Starting && m.State != Passed {
		return false
	}
	good := v.lastGood(name)
	return good != Version{} && !v.facts.IsActive(name, good, nil)
}

func (v View) hasOpenTrouble(m *Member, name string) bool {
	t, exists := m.Troubles[name]
	return t.IsFailure() || (exists && !v.isCleared(m, name))
}

// HasPassed is this group's part of [Facts].HasPassed.
func (g *Group) HasPassed(facts Facts, name string, needsProbe bool) bool {
	for _, m := range g.Members {
		if !m.IsWorking() || (needsProbe && !m.HasProbe) {
			continue
		}
		if facts.IsActive(name, m.Tested[name], nil) && facts.MayRead(m.Identity, name) {
			return true
		}
	}
	return false
}

// Forget removes a member's trouble with a secret, so that the version is tried again.
func (v View) Forget(key Key, name string) {
	if m := v.Find(key); m != nil {
		delete(m.Troubles, name)
	}
}
