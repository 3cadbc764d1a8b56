package rollout_test

import (
	"cmp"
	"container/heap"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"warder/cli/agent/delivery/rollout"
	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/group"
)

// This file has the simulation's clock and cluster. The rules in the cluster are the real ones of package group.

const secretName = "shop/app"

// flaw says what a version does to a program.
type flaw int

const (
	none       flaw = iota
	crashes         // before it is ready
	neverReady      // it runs, but serves nothing
	quits           // it exits with 0 before it is ready
	failsLate       // it is ready, and exits with an error at its first use of the value
)

type version struct {
	id          group.Version
	flaw        flaw
	isTested    bool      // by the source
	graceEnds   time.Time // zero while it is active
	isExplicit  bool      // somebody has chosen its grace period
	isDestroyed bool
}

func (v *version) value() rollout.Value {
	return rollout.Value{
		Version: v.id.Number, Fields: map[string]string{},
		Tag: []byte{byte(v.id.Number)}, StoredAt: time.Unix(0, v.id.Stored),
	}
}

type timer struct {
	at    time.Time
	order int
	do    func()
}

type timers []timer

func (t timers) Len() int      { return len(t) }
func (t timers) Swap(i, j int) { t[i], t[j] = t[j], t[i] }
func (t *timers) Push(x any)   { *t = append(*t, x.(timer)) }
func (t timers) Less(i, j int) bool {
	if t[i].at.Equal(t[j].at) {
		return t[i].order < t[j].order
	}
	return t[i].at.Before(t[j].at)
}

func (t *timers) Pop() any {
	last := (*t)[len(*t)-1]
	*t = (*t)[:len(*t)-1]
	return last
}

// use is what the cluster knows about a consumer.
type use struct {
	oldest    *version
	isPending bool
	isSilent  bool
}

type world struct {
	setup
	random *rand.Rand
	began  time.Time
	now    time.Time
	timers timers
	count  int

	versions  []*version
	group     group.Group
	consumers map[group.Key]*use
	turns     []time.Time
	downUntil time.Time // the end of the last outage

	slots       []*slot
	wasClear    bool
	clearSince  time.Time // the first all-clear at which a program had passed, since the last return to an earlier version
	revokedUpTo uint32    // the owner has revoked these versions by hand, and Warder does not know that
	forgottenAt time.Time
	stats       *stats
	problem     string
	log         *strings.Builder // nil unless the history is repeated to show it
}

func (w *world) logf(format string, args ...any) {
	if w.log != nil {
		fmt.Fprintf(w.log, "%9.3f %s\n", w.now.Sub(w.began).Seconds(), fmt.Sprintf(format, args...))
	}
}

func (w *world) failf(format string, args ...any) {
	if w.problem == "" {
		w.problem = fmt.Sprintf(format, args...)
		w.logf("PROBLEM: %s", w.problem)
	}
}

func (w *world) after(d time.Duration, do func()) {
	w.count++
	heap.Push(&w.timers, timer{w.now.Add(d), w.count, do})
}

func (w *world) runFor(d time.Duration) {
	end := w.now.Add(d)
	for len(w.timers) > 0 && !w.timers[0].at.After(end) && w.problem == "" {
		next := heap.Pop(&w.timers).(timer)
		w.now = next.at
		next.do()
	}
	w.now = end
}

func (w *world) between(least, most time.Duration) time.Duration {
	return least + time.Duration(w.random.Int64N(int64(most-least)+1))
}

func (w *world) latency() time.Duration { return w.between(time.Millisecond, 40*time.Millisecond) }
func (w *world) isDown() bool           { return w.now.Before(w.downUntil) }
func (w *world) active() *version       { return w.versions[len(w.versions)-1] }

// request runs serve at the cluster, and then answer at the caller. During an outage, a request may be served without an answer.
func (w *world) request(serve func(), answer func(hasFailed bool)) {
	w.after(w.latency(), func() {
		if !w.isDown() || w.random.IntN(8) == 0 {
			serve()
			w.checkAllClear()
		}
		if w.isDown() {
			w.after(2*time.Second, func() { answer(true) })
		} else {
			w.after(w.latency(), func() { answer(false) })
		}
	})
}

// whenReachable does something at the cluster as soon as that can be reached.
func (w *world) whenReachable(do func()) {
	w.after(max(w.downUntil.Sub(w.now), 0)+w.latency(), func() {
		if w.isDown() {
			w.whenReachable(do)
			return
		}
		do()
		w.checkAllClear()
	})
}

func (w *world) find(v rollout.Value) *version {
	if v.Version == 0 {
		return &version{}
	}
	return w.versions[v.Version-1]
}

func (w *world) view() group.View { return w.group.At(w, w.now) }

// IsActive implements [group.Facts], as the next five methods do.
func (w *world) IsActive(_ string, v group.Version, _ []string) bool { return v == w.active().id }

func (w *world) IsAvailable(_ string, v group.Version) bool {
	if v.Number == 0 {
		return false
	}
	stored := w.versions[v.Number-1]
	return !stored.isDestroyed && (stored.graceEnds.IsZero() || w.now.Before(stored.graceEnds))
}

func (w *world) HasPassed(name string, needsProbe bool) bool {
	return w.active().isTested || w.group.HasPassed(w, name, needsProbe)
}

func (w *world) MayRead(identity.Principal, string) bool { return true }

func (w *world) IsGone(m *group.Member) bool {
	c := w.consumers[m.Key]
	return c == nil || c.isSilent
}

// store adds a version. A grace period of 0 destroys the previous one, and a negative one stands for the default.
func (w *world) store(f flaw, grace time.Duration) {
	if len(w.versions) > 0 {
		previous := w.active()
		previous.graceEnds, previous.isExplicit, previous.isDestroyed = w.now.Add(grace), grace >= 0, grace == 0
		if grace < 0 {
			previous.graceEnds = w.now.Add(time.Hour)
		}
	}
	id := group.Version{Number: uint32(len(w.versions) + 1), Stored: w.now.UnixNano()} //nolint:gosec // there are few
	w.versions = append(w.versions, &version{id: id, flaw: f, isTested: w.hasSource})
	w.logf("version %d has the flaw %d; the grace period is %s", id.Number, f, grace)
	w.turns, w.wasClear, w.clearSince = nil, false, time.Time{}
	for _, s := range w.slots {
		if !s.works() && s.hasFailedSinceItWorked() { // it was down before
			s.faultyAt = w.now.Add(time.Nanosecond)
		}
	}
	w.wakeAll()
}

func (w *world) wakeAll() {
	for _, s := range w.slots {
		if run := s.run; run != nil {
			w.whenReachable(run.read)
		}
	}
}

// takeTurn gives out moments as package stagger does: a fifth of the spread apart, and then in the gaps.
func (w *world) takeTurn(within time.Duration) time.Duration {
	w.turns = slices.DeleteFunc(w.turns, func(at time.Time) bool { return w.now.Sub(at) > within/5 })
	slices.SortFunc(w.turns, time.Time.Compare)
	for gap := within / 5; gap > 0; gap /= 2 {
		at := w.now
		for _, other := range w.turns {
			if at.Sub(other).Abs() < gap {
				at = other.Add(gap)
			}
		}
		if at.Sub(w.now) <= within {
			w.turns = append(w.turns, at)
			return at.Sub(w.now)
		}
	}
	return 0
}

var groupStates = map[rollout.Phase]group.State{
	rollout.Joining: group.Joining, rollout.Starting: group.Starting, rollout.Switching: group.Switching,
	rollout.Failing: group.Switching, rollout.Returning: group.Switching, rollout.Passed: group.Passed, rollout.Steady: group.Steady,
	rollout.Down: group.Down, rollout.Crashed: group.Crashed, rollout.Finished: group.Finished, rollout.Left: group.Left,
}

// serveReport does what the runner and the RPC do between the two pure parts.
func (w *world) serveReport(s *slot, key group.Key, sent *rollout.Report) rollout.Answered {
	u := sent.Secrets[secretName]
	given, previous := w.find(u.Given), w.find(u.Previous)
	report := group.Report{
		Key: key, Host: s.host, Sequence: sent.Sequence, HasProbe: w.hasProbes, State: groupStates[sent.Phase], Limit: w.limit(),
		Secrets: map[string]group.Use{secretName: {Latest: w.find(u.Latest).id, Given: given.id, Previous: previous.id, IsWanted: u.IsWanted}},
	}
	if r := sent.Rejection; r != nil {
		rejected := map[string]group.Version{secretName: w.find(r.Values[secretName]).id}
		report.Rejection = &group.Rejection{Attempt: r.Attempt, Versions: rejected, Cause: r.Cause, IsOfStart: r.IsOfStart, HasQuit: r.HasQuit}
	}
	if t := sent.Turn; t != nil {
		report.Turn = &group.SwitchRequest{Overdue: t.Overdue, Spread: w.spread, IsUrgent: t.IsUrgent}
	}
	view := w.view()
	answer := view.Apply(report)
	w.holdGood(view)
	a := answer.Secrets[secretName]
	advice := rollout.Advice{
		HoldsBack: a.HoldsBack, IsOnTrial: a.IsOnTrial, HasPassed: a.HasPassed,
		HasEnded: given.isDestroyed, HasPreviousEnded: previous.isDestroyed, Ends: given.graceEnds,
	}
	isOther := a.Good.Number != 0 && a.Good != given.id
	if u.NeedsGood && a.HoldsBack && isOther {
		good := w.versions[a.Good.Number-1]
		advice.Good, w.consumers[key] = good.value(), &use{oldest: good, isPending: true}
	}
	if sent.Turn == nil || answer.MaySwitch {
		w.logReport(report, answer)
	}
	return rollout.Answered{
		MaySwitch: answer.MaySwitch, IsFirst: answer.IsFirst, Pause: answer.Pause, Secrets: map[string]rollout.Advice{secretName: advice},
	}
}

// holdGood stands for the leader's job, which keeps extending the default grace period.
func (w *world) holdGood(view group.View) {
	if good := view.Needs()[secretName]; w.IsAvailable(secretName, good) {
		if v := w.versions[good.Number-1]; !v.isExplicit && v != w.active() {
			v.graceEnds = w.now.Add(time.Hour)
		}
	}
}

// isClear is the all-clear of "warder rotation wait".
func (w *world) isClear() bool {
	for _, c := range w.consumers {
		if c.oldest != w.active() || c.isPending {
			return false
		}
	}
	view := w.view()
	return !slices.ContainsFunc(view.Members, func(m *group.Member) bool { return view.Blocks(m, secretName) })
}

// takeNamedSteps does what the status tells a person to do with a good value, and reports whether it has named anything.
func (w *world) takeNamedSteps() (hasSteps bool) {
	view := w.view()
	w.forgottenAt, w.clearSince = w.now, time.Time{}
	hasTwoDown := view.HasTwoDown()
	for _, m := range view.Members {
		if view.Blocks(m, secretName) || (hasTwoDown && m.IsDown()) {
			view.Forget(m.Key, secretName)
			hasSteps = true
		}
	}
	for key, c := range w.consumers {
		if c.isSilent {
			delete(w.consumers, key)
			hasSteps = true
		}
	}
	w.logf("a person takes the named steps: %t", hasSteps)
	w.wakeAll()
	return hasSteps
}

func (w *world) logReport(r group.Report, answer group.Answer) {
	if w.log == nil {
		return
	}
	advice, m := answer.Secrets[secretName], cmp.Or(w.group.Find(r.Key), &group.Member{})
	w.logf("    %s is %s with %d; held back: %t, may switch: %t, good: %d, health: %d %s", r.ID, r.State, r.Secrets[secretName].Given.Number,
		advice.HoldsBack, answer.MaySwitch, w.group.Secrets[secretName].Good.Number, m.Health, m.Troubles[secretName].Verdict)
}
