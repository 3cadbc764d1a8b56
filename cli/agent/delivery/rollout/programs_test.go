package rollout_test

import (
	"cmp"
	"fmt"
	"time"

	"warder/cli/agent/delivery/rollout"
	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/group"
)

// This file has the simulation's programs, their supervisors, and the commands in between.

const (
	readyTimeout = time.Minute
	refresh      = 30 * time.Second
)

// slot is one machine's service. Its supervisor keeps a command running.
type slot struct {
	w        *world
	name     string
	identity identity.Principal
	host     string
	isJob    bool   // its program exits with 0 by itself
	needs    uint32 // its program fails with earlier versions

	run               *run     // nil between two commands
	program           *program // nil between two programs
	starts            int
	pause             time.Duration // the supervisor's
	isVanished        bool
	hasFault          bool      // its program crashes with any version
	wasFaulty         bool      // since its program last worked
	worksUntil        time.Time // the last moment at which its program worked
	flawed            *version  // the last one that has stopped its program
	faultyAt          time.Time // when its program last failed for another reason than the active version
	wasStoppedInStart bool      // its last command
	flawedAt          time.Time
	firstStart        time.Time // of a command
}

type program struct {
	version *version
	isReady bool
}

func (s *slot) works() bool { return s.program != nil && s.program.isReady }

func (s *slot) hasFailedSinceItWorked() bool {
	return s.wasFaulty || (!s.flawedAt.IsZero() && !s.flawedAt.Before(s.worksUntil))
}

func (s *slot) runsWith(f flaw) bool { return s.program != nil && s.program.version.flaw == f }

func (s *slot) endProgram() {
	if s.works() {
		s.worksUntil = s.w.now
	}
	s.program = nil
}

// startProgram calls back when the program is ready, and when it exits by itself.
func (s *slot) startProgram(v *version, ready func(), exited func(hasError bool)) {
	w, p := s.w, &program{version: v}
	s.program = p
	w.logf("%s starts with %d", s.run.key.ID, v.id.Number)
	isKnownToBeGone := v.isDestroyed && w.now.Sub(w.downUntil) > refresh && w.now.Sub(v.graceEnds) > 5*time.Second+w.stopTime
	if isKnownToBeGone {
		w.failf("%s starts with the destroyed version %d", s.name, v.id.Number)
	}
	if v.id.Number <= w.revokedUpTo {
		w.failf("%s starts with version %d, which the owner has revoked a minute after the all-clear", s.name, v.id.Number)
	}
	if v != w.active() {
		w.clearSince = time.Time{}
	}
	later := func(d time.Duration, do func()) {
		w.after(d, func() {
			if s.program == p {
				do()
			}
		})
	}
	exit := func(hasError bool) {
		w.logf("%s exits; error: %t", s.run.key.ID, hasError)
		s.endProgram()
		exited(hasError)
	}
	s.run.crash = func() {
		if v != w.active() {
			s.faultyAt = w.now
		}
		exit(true)
	}
	startTime := w.between(w.startTime*3/4, w.startTime)
	later(startTime, func() {
		switch {
		case s.hasFault, v.id.Number < s.needs:
			s.wasFaulty, s.faultyAt = true, w.now
			exit(true)
		case v.flaw == crashes, v.flaw == quits:
			w.noteFlaw(s, p)
			exit(v.flaw == crashes)
		case v.flaw == neverReady:
			w.noteFlaw(s, p)
		default:
			p.isReady, s.wasFaulty, s.pause = true, false, 0
			ready()
		}
	})
	if v.flaw == failsLate {
		later(startTime+w.between(time.Second, 40*time.Second), func() { w.noteFlaw(s, p); exit(true) })
	} else if s.isJob {
		later(startTime+w.between(time.Second, 90*time.Second), func() { exit(false) })
	}
}

// stopProgram is a stop that Warder has ordered.
func (s *slot) stopProgram(then func()) {
	if s.program == nil {
		then()
		return
	}
	s.w.checkStop(s)
	run, p := s.run, s.program
	s.endProgram()
	s.program = &program{version: p.version} // it still has the value
	s.w.after(s.w.stopTime, func() {
		if s.run == run {
			s.program = nil
			then()
		}
	})
}

// supervise starts the command after a pause. It fails at once during an outage.
func (s *slot) supervise(pause time.Duration) {
	s.starts++
	starts := s.starts
	s.w.after(pause, func() {
		s.w.whenReachable(func() {
			if s.starts == starts && !s.isVanished {
				s.firstStart = cmp.Or(s.firstStart, s.w.now)
				s.startCommand()
			}
		})
	})
}

func (s *slot) startCommand() {
	w := s.w
	r := &run{slot: s, key: group.Key{Identity: s.identity, ID: fmt.Sprint(s.name, "-", s.starts)}}
	s.wasStoppedInStart = false
	s.run, w.consumers[r.key] = r, &use{oldest: w.active()}
	r.machine = rollout.New(rollout.Config{
		IsMember: true, HasProbe: w.hasProbes, PassesByRunning: !w.hasProbes, Spread: w.spread,
		Compare: func(current, next rollout.Values) (bool, error) {
			return !rollout.Same(current[secretName], next[secretName]), nil
		},
	})
	r.read()
}

// endCommand ends the program and its command, which says so unless it was killed.
func (s *slot) endCommand(isKilled bool) {
	w, r := s.w, s.run
	s.endProgram()
	s.run = nil
	if r == nil {
		return
	}
	if isKilled || w.isDown() { // the leader misses it after two minutes
		w.after(2*time.Minute, func() { w.whenReachable(r.markSilent) })
		return
	}
	var last *rollout.Report
	if r.machine != nil && r.attempt > 0 {
		r.machine.Step(rollout.Stopped{}, w.now)
		last = r.machine.Report()
	}
	w.after(50*time.Millisecond, func() {
		if last != nil {
			w.serveReport(s, r.key, last)
		}
		delete(w.consumers, r.key)
		w.checkAllClear()
	})
}

// restartCommand is what a supervisor does when its command has ended. Its pauses grow.
func (s *slot) restartCommand() {
	s.endCommand(false)
	s.pause = min(max(2*s.pause, s.w.restartPause), 2*time.Minute)
	s.supervise(s.pause)
}

// run is one run of "warder exec --restart".
type run struct {
	*slot
	key     group.Key
	machine *rollout.Machine
	crash   func() // ends the program with an error

	attempt    uint64 // with which the program was started
	isStopping bool
	wakeAt     time.Time
	hasRound   bool
	declared   use
}

func (r *run) isAlive() bool { return r.slot.run == r }

func (r *run) markSilent() {
	if c := r.w.consumers[r.key]; c != nil {
		c.isSilent = true
	}
}

func (r *run) read() {
	if r.isAlive() {
		r.step(rollout.Read{Latest: rollout.Values{secretName: r.w.active().value()}})
	}
}

func (r *run) declare(next use) {
	if next == r.declared {
		return
	}
	r.declared = next
	r.w.whenReachable(func() {
		if _, exists := r.w.consumers[r.key]; exists && r.isAlive() {
			r.w.consumers[r.key] = new(r.declared)
		}
	})
}

func (r *run) step(event rollout.Event) {
	if !r.isAlive() {
		return
	}
	w, actions := r.w, r.machine.Step(event, r.w.now)
	if r.machine.HasEnded() {
		r.restartCommand()
		return
	}
	attempt, given := r.machine.Given()
	if attempt > 0 {
		oldest, isPending := r.machine.Use(secretName)
		r.declare(use{oldest: w.find(oldest), isPending: isPending})
	}
	if report := actions.Report; report != nil {
		var answer rollout.Answered
		w.request(func() { answer = w.serveReport(r.slot, r.key, report) }, func(hasFailed bool) {
			if hasFailed {
				answer = rollout.Answered{HasFailed: true}
			}
			r.step(answer)
		})
	}
	if within := actions.TakeTurn; within > 0 {
		wait := w.between(0, within)
		w.request(func() { wait = w.takeTurn(within) }, func(bool) { r.step(rollout.GotTurn{Wait: wait}) })
	}
	if at := r.machine.WakeAt(); !at.IsZero() && !at.Equal(r.wakeAt) {
		r.wakeAt = at
		w.after(at.Sub(w.now), func() { r.step(rollout.Tick{}) })
	}
	// The rounds of a program that works with the active version change nothing.
	needsRounds := w.find(given[secretName]) != w.active() || r.machine.Phase() == rollout.Down
	if needsRounds && !r.hasRound {
		r.hasRound = true
		w.after(refresh, func() { w.whenReachable(func() { r.hasRound = false; r.read() }) })
	}
	if actions.Give && !r.isStopping {
		r.isStopping = true
		r.stopProgram(func() { w.after(0, r.give) })
	}
}

func (r *run) give() {
	if !r.isAlive() {
		return
	}
	attempt, given := r.machine.Given()
	r.attempt, r.isStopping = attempt, false
	send := func(result rollout.Event) {
		if current, _ := r.machine.Given(); current == attempt {
			r.step(result)
		}
	}
	r.startTested(r.w.find(given[secretName]),
		func() { send(rollout.Ready{}) },
		func() { send(rollout.Failed{Cause: "not ready"}) },
		func(hasError bool) { send(rollout.Exited{Cause: "exit", HasError: hasError}) })
	send(rollout.Started{})
}

// startTested starts the program, and its probe if it has one.
func (r *run) startTested(v *version, ready, notReady func(), exited func(hasError bool)) {
	w := r.w
	var p *program
	probeAfter := func(d time.Duration, wantsReady bool, do func()) {
		w.after(d, func() {
			if w.hasProbes && r.program == p && p.isReady == wantsReady {
				do()
			}
		})
	}
	r.startProgram(v, func() { probeAfter(w.between(0, time.Second), true, ready) }, exited)
	p = r.program
	probeAfter(readyTimeout, false, notReady)
}
