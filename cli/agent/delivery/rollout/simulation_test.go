package rollout_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/cli/agent/delivery/rollout"
	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/group"
	"warder/internal/rollouttime"
	"warder/internal/testkit/seedtest"
)

var (
	histories = flag.Uint64("histories", 0, "how many histories TestSimulation runs")
	first     = flag.Uint64("first", 0, "the number of its first history")
)

// setup is what stays the same in one history.
type setup struct {
	size                              int
	hasProbes, hasSource              bool
	hasOwnIdentities, hasJobs         bool
	spread                            time.Duration
	startTime, stopTime, restartPause time.Duration
}

func (s setup) limit() time.Duration {
	if s.hasProbes {
		return 74 * time.Second
	}
	return 24 * time.Second
}

// stats show that the histories reach what the checks are about.
type stats struct{ stops, lastStops, allClears, flaws, goodValues, needlessSteps, largest int }

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func newWorld(seed, history uint64, counts *stats, log *strings.Builder) *world {
	random := rand.New(rand.NewPCG(seed, history)) //nolint:gosec // it must be repeatable
	s := setup{
		size: oneOf(random, 1, 1, 2, 2, 2, 3, 3, 4, 5, 8), hasProbes: random.IntN(4) > 0, hasSource: random.IntN(4) == 0,
		hasOwnIdentities: random.IntN(2) == 0, hasJobs: random.IntN(8) == 0,
		spread:    oneOf(random, time.Minute, time.Minute, time.Minute, 20*time.Second, 5*time.Second, 5*time.Second, 0),
		startTime: oneOf[time.Duration](random, 1, 3, 14, 20, 45) * time.Second, stopTime: oneOf(random, 0, time.Second, 8*time.Second),
		restartPause: oneOf(random, 100*time.Millisecond, time.Second, 5*time.Second),
	}
	if history%50 == 1 {
		s.size = 9 + random.IntN(30)
	} else if history%500 == 2 {
		s.size = oneOf(random, 60, 120, 200)
	}
	began := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	w := &world{
		setup: s, random: random, began: began, now: began, stats: counts, log: log,
		consumers: map[group.Key]*use{},
	}
	w.logf("%+v", s)
	counts.largest = max(counts.largest, s.size)
	w.store(none, -1)
	for range s.size {
		w.addSlot()
	}
	return w
}

func (w *world) addSlot() {
	name := fmt.Sprint("m", len(w.slots))
	s := &slot{w: w, name: name, host: name, isJob: w.hasJobs && len(w.slots) < 2}
	if !w.hasOwnIdentities {
		name = "web"
	}
	s.identity = identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("shop"), Name: identity.MustName(name)}
	w.slots = append(w.slots, s)
	s.supervise(w.between(0, 3*time.Second))
}

func (w *world) anySlot() *slot { return oneOf(w.random, w.slots...) }

func (w *world) storeAny() {
	f := oneOf(w.random, none, none, none, crashes, crashes, neverReady, quits, failsLate)
	w.store(f, oneOf(w.random, -1, -1, -1, -1, -1, -1, -1, 0, 30*time.Second, 10*time.Minute))
}

// deploy replaces each command in turn. Half of the deploys bring new hosts, as with pods.
func (w *world) deploy() {
	hasNewHosts, needs := w.random.IntN(2) == 0, uint32(0)
	if !hasNewHosts && w.active().flaw == none && w.random.IntN(3) == 0 {
		needs = w.active().id.Number
	}
	w.logf("a deploy begins; new hosts: %t; it needs version %d", hasNewHosts, needs)
	for i, s := range w.slots {
		w.after(time.Duration(i)*min(w.startTime+time.Second, 3*time.Minute/time.Duration(w.size)), func() {
			s.wasStoppedInStart = s.run == nil || s.run.machine.Phase() == rollout.Starting
			s.endCommand(false)
			if s.needs = max(s.needs, needs); hasNewHosts {
				s.host += "+"
			}
			s.supervise(w.restartPause)
		})
	}
}

func (w *world) causeFault() {
	s := w.anySlot()
	switch w.random.IntN(10) {
	case 0, 1:
		w.storeAny()
	case 2, 3:
		if s.works() {
			w.logf("%s crashes for another reason", s.name)
			s.run.crash()
		}
	case 4:
		w.logf("the disk of %s is full", s.name)
		s.hasFault = true
		w.after(w.between(10*time.Second, 3*time.Minute), func() { s.hasFault = false })
		if s.works() && w.random.IntN(2) == 0 {
			s.run.crash()
		}
	case 5:
		w.logf("%s vanishes", s.name)
		s.isVanished, s.wasFaulty = true, true
		s.endCommand(true)
		w.after(w.between(5*time.Second, 4*time.Minute), func() {
			if s.isVanished {
				s.isVanished = false
				s.supervise(0)
			}
		})
	case 6:
		w.deploy()
	case 7:
		w.downUntil = w.now.Add(w.between(time.Second, 2*time.Minute))
		w.logf("the cluster is down for %s", w.downUntil.Sub(w.now))
	case 8:
		w.addSlot()
	case 9:
		if w.active().flaw == none || w.random.IntN(4) == 0 {
			w.takeNamedSteps()
		}
	}
}

// checkStop checks that Warder does not take the last working member of a group with probes down.
func (w *world) checkStop(s *slot) {
	if !w.hasProbes || !s.works() {
		return
	}
	w.stats.stops++
	if slices.ContainsFunc(w.slots, func(other *slot) bool { return other != s && other.works() }) {
		return
	}
	w.stats.lastStops++
	old := s.program.version
	isEnding := old.isExplicit || !w.IsAvailable(secretName, old.id)
	if w.spread == 0 || isEnding {
		return
	}
	for _, other := range w.slots {
		if other != s && w.couldWork(other) {
			w.failf("%s is the last that works, and is stopped although %s could work", s.name, other.name)
		}
	}
}

// couldWork reports whether a member is on its way to work, and the cluster has had the time to learn that.
func (w *world) couldWork(s *slot) bool {
	const reportTime = 200 * time.Millisecond
	switch {
	case s.isVanished, s.hasFault, s.wasFaulty:
		return false
	case s.faultyAt.After(s.worksUntil) && w.now.Sub(s.worksUntil) > 30*time.Second: // it was down, also with another version
		return false
	case w.now.Sub(s.worksUntil) < reportTime, w.now.Sub(s.firstStart) < reportTime:
		return false
	case s.worksUntil.Before(w.downUntil) && w.now.Sub(w.downUntil) < 2*refresh: // its reports wait for the next round
		return false
	case s.run == nil || s.run.attempt == 0:
		return w.now.Sub(s.worksUntil) < 20*time.Second && !w.countsOnVanished()
	case s.program == nil || s.run.isStopping:
		return true
	}
	return s.program.version.flaw == none || s.run.machine.Phase() == rollout.Switching
}

// countsOnVanished reports whether a member that has vanished still counts as working, as it does for two minutes.
func (w *world) countsOnVanished() bool {
	return slices.ContainsFunc(w.group.Members, func(m *group.Member) bool {
		return m.IsWorking() && !slices.ContainsFunc(w.slots, func(s *slot) bool { return s.run != nil && s.run.key == m.Key })
	})
}

// checkAllClear checks the programs at each moment at which the all-clear begins.
func (w *world) checkAllClear() {
	wasClear := w.wasClear
	if w.wasClear = w.isClear(); !w.wasClear {
		return
	}
	for _, s := range w.slots {
		if s.program != nil && s.program.version != w.active() && !w.mayReturnUnseen(s) {
			w.failf("%s uses version %d at the all-clear", s.name, s.program.version.id.Number)
		}
	}
	w.revokeByHand()
	if wasClear {
		return
	}
	w.stats.allClears++
	w.logf("all-clear")
	for _, s := range w.slots {
		if w.hasProbes && w.isDownBecauseOfValue(s) {
			w.failf("%s is down because of the new version at the all-clear", s.name)
		}
	}
}

// revokeByHand follows the guide: it waits a minute after an all-clear, and revokes the earlier versions at the next one.
func (w *world) revokeByHand() {
	hasPassed := func(m *group.Member) bool { return m.IsWorking() && m.Uses[secretName] == w.active().id }
	if w.clearSince.IsZero() {
		if slices.ContainsFunc(w.group.Members, hasPassed) {
			w.clearSince = w.now
		}
	} else if w.now.Sub(w.clearSince) > rollouttime.Steady+time.Second && !w.isDown() {
		w.revokedUpTo = w.active().id.Number - 1
	}
}

// mayReturnUnseen reports whether a program has failed after its pass, and gone back while its report was on its way.
func (w *world) mayReturnUnseen(s *slot) bool {
	return s.run.declared != *w.consumers[s.run.key] && s.flawed == w.active()
}

func (w *world) isDownBecauseOfValue(s *slot) bool {
	if s.works() || s.flawed != w.active() || s.isVanished {
		return false
	}
	if s.worksUntil.After(s.flawedAt) { // something else has stopped it since
		return false
	}
	if s.run == nil && s.wasStoppedInStart { // a deploy has stopped it before its probe could say anything
		return false
	}
	if s.faultyAt.UnixNano() > w.active().id.Stored || w.forgottenAt.UnixNano() > w.active().id.Stored { // or a person has overruled it
		return false
	}
	return s.flawedAt.After(w.downUntil) && w.now.Sub(s.flawedAt) > time.Second
}

// noteFlaw is called when a version stops a program. If that comes after the all-clear, Warder must say so.
func (w *world) noteFlaw(s *slot, p *program) {
	w.stats.flaws++
	s.flawed, s.flawedAt = p.version, w.now
	if p.version != w.active() { // so it is not down because of the active version alone
		s.faultyAt = w.now
	}
	isLate := p.version.flaw == failsLate && p.version == w.active()
	if !isLate || !w.wasClear {
		return
	}
	host, allClears := s.host, w.stats.allClears
	w.after(time.Second, func() {
		hasEnded := !w.wasClear || w.stats.allClears != allClears // a quick restart can bring the next all-clear within this second
		if w.isDown() || w.now.Sub(w.downUntil) < 2*time.Second || hasEnded {
			return
		}
		isReported := func(m *group.Member) bool { return m.Host == host && !m.DownSince.IsZero() }
		if !slices.ContainsFunc(w.group.Members, isReported) {
			w.failf("%s has failed after the all-clear, and nothing reports that", s.name)
		}
	})
}

// awaitRest runs until all programs work and there is an all-clear, or for as long as a rollout of the group can take.
func (w *world) awaitRest() (isAtRest bool) {
	for range 60 + 2*min(len(w.slots), 20) {
		w.runFor(20 * time.Second)
		if w.wasClear && w.firstDown() == nil {
			return true
		}
	}
	return false
}

func (w *world) firstDown() *slot {
	for _, s := range w.slots {
		if !s.works() {
			return s
		}
	}
	return nil
}

// canGoBack reports whether Warder has the means to keep a program working despite a bad active version.
func (w *world) canGoBack(s *slot) bool {
	good := w.group.Secrets[secretName].Good
	if !w.hasProbes || !w.IsAvailable(secretName, good) {
		return false
	}
	if w.active().isTested && s.faultyAt.UnixNano() > w.active().id.Stored { // its own fault has spoilt the comparison
		return false
	}
	return w.versions[good.Number-1].flaw == none && good.Number >= s.needs
}

// settle ends the faults. Each program must then work, and the rollout must end, or name a step for a person.
func (w *world) settle() {
	w.runFor(4 * time.Minute)
	for _, s := range w.slots {
		s.isJob = false
	}
	w.logf("the faults have ended")
	if w.active().flaw != none {
		w.checkBadValue()
		w.store(none, -1)
	}
	w.stats.goodValues++
	if w.awaitRest() {
		return
	}
	// Without a probe, a bad version can become the last good one. Only a person can then end a stop that returns to it.
	good := w.group.Secrets[secretName].Good.Number
	isMisled := func(s *slot) bool {
		hasBadWayBack := good != 0 && w.versions[good-1].flaw != none
		return !w.hasProbes && (hasBadWayBack || s.runsWith(neverReady))
	}
	if s := w.firstDown(); s != nil && !isMisled(s) {
		w.failf("%s does not work, although the active version is good", s.name)
	}
	isSilent := false
	for _, c := range w.consumers {
		blocks := c.isPending || c.oldest != w.active()
		isSilent = isSilent || (c.isSilent && blocks)
	}
	if !isSilent {
		w.stats.needlessSteps++
	}
	if !w.takeNamedSteps() {
		w.failf("the rollout neither ends, nor names a step")
	} else if !w.awaitRest() {
		w.failf("the rollout does not end after the named steps")
	}
}

func (w *world) checkBadValue() {
	w.runFor(4 * time.Minute)
	waiting := slices.Clone(w.slots)
	for range 40 { // a retry can take a program down for a while
		waiting = slices.DeleteFunc(waiting, func(s *slot) bool { return s.works() || !w.canGoBack(s) })
		if len(waiting) == 0 {
			return
		}
		w.runFor(15 * time.Second)
	}
	w.failf("%s does not work, although its group has a good version", waiting[0].name)
}

func (w *world) live() {
	w.runFor(oneOf(w.random, 5*time.Second, time.Minute, 3*time.Minute, 3*time.Minute))
	w.storeAny()
	for range w.random.IntN(7) {
		w.runFor(w.between(0, oneOf(w.random, 5*time.Second, 30*time.Second, 2*time.Minute, 11*time.Minute)))
		if !w.isDown() {
			w.causeFault()
		}
	}
	w.settle()
}

// In this history, a job that has long finished with a replaced version is still a member when two further versions arrive.
func TestFinishedJobKeepsNoRevokedVersionAsTheWayBack(t *testing.T) {
	w := newWorld(1, 58069, &stats{}, nil)
	if w.live(); w.problem != "" {
		t.Error(w.problem)
	}
}

// TestSimulation runs the real machine and the cluster's real rules in virtual time, and checks them against simulated programs.
//
//suite:simulation
func TestSimulation(t *testing.T) {
	seed, count := seedtest.Seed(t), *histories
	if count == 0 {
		count = seedtest.Size[uint64](300, 5000)
	}
	var counts stats
	problems := 0
	for history := *first; history < *first+count; history++ {
		w := newWorld(seed, history, &counts, nil)
		if w.live(); w.problem == "" {
			continue
		}
		t.Errorf("history %d of %d members: %s", history, w.size, w.problem)
		if problems++; count == 1 {
			var log strings.Builder
			newWorld(seed, history, &stats{}, &log).live()
			t.Log("\n" + log.String())
		}
	}
	t.Logf("%d histories, %d with problems: %+v; to see one, add -first NUMBER -histories 1", count, problems, counts)
	if count > 100 && min(counts.stops, counts.lastStops, counts.allClears, counts.flaws) == 0 {
		t.Error("the histories do not reach all checks")
	}
}
