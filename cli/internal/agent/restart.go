package agent

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"sync"
	"time"

	"warder/cli/internal/process"
	"warder/cli/internal/session"
)

// starts has a variable for each start of a program. It finds the processes that have gone into the background with their secrets.
type starts []string

func (s *starts) mark(program *exec.Cmd) *exec.Cmd {
	variable := "WARDER_EXEC_" + rand.Text() + "=1" // a nested exec must not replace it
	*s, program.Env = append(*s, variable), append(program.Env, variable)
	return program
}

// haveSurvivors reports whether a process is left from any start, except from so many last ones.
func (s *starts) haveSurvivors(except int) bool {
	earlier := max(len(*s)-except, 0)
	left := slices.DeleteFunc(slices.Clone((*s)[:earlier]), func(variable string) bool { return !process.AnyHas(variable) })
	*s = slices.Concat(left, (*s)[earlier:])
	return len(left) > 0
}

// restarter runs a program again after each change of its variables.
type restarter struct {
	*watcher
	wanted environment
	proof  proofOptions

	mu         slowLock // guards the rollout and the fields below, and is held to fill or empty stop
	stop       chan struct{}
	started    *starts
	first      []string        // the variables of the first start, which the program must not lose
	mustRun    time.Duration   // for a proof without --ready
	variables  []string        // for the next start
	confirm    func(...string) // reports the latest versions
	isOutdated bool            // the running program has other variables
	isProven   bool            // it works, or has nothing to prove
	mayBeJob   bool            // it has no probe, and its previous start was short
	began      time.Time
	before     versions // the good ones at its start; nil unless it has started with new ones
	whyEnded   error
}

// runAndRestart runs the program until it ends by itself, or may no longer run.
func (r *restarter) runAndRestart(runner *childRunner, patience time.Duration, newProgram func([]string) *exec.Cmd) error {
	r.confirm, r.first = r.store.BeginSwitch(), r.variables
	for _, from := range r.wanted.single {
		if !slices.Contains(r.wanted.whole, from.credential) {
			r.noteUse(from)
		}
	}
	program, err := r.next(newProgram)
	ctx, stopWatching := context.WithCancel(context.WithoutCancel(r.Context())) // a signal is for the program, which may go on
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stopWatching()
	watching.Go(func() {
		if err := r.run(ctx, func() { r.compare(ctx) }); err != nil {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.update(nil, err)
		}
	})
	for err == nil {
		if startsAgain, err := r.runOnce(ctx, runner, program, patience); !startsAgain {
			return err
		}
		program, err = r.next(newProgram)
		if err == nil && runner.wasTerminated {
			return nil
		} else if err == nil {
			r.Notice("a secret has changed, so the program starts again")
		}
	}
	r.Notice("the program was stopped, because it may no longer use its secrets")
	return err
}

func (r *restarter) runOnce(ctx context.Context, runner *childRunner, program *exec.Cmd, patience time.Duration) (again bool, err error) {
	running, end := context.WithCancel(ctx)
	var proving sync.WaitGroup
	proving.Go(func() { r.prove(running) })
	var isFresh, isUnproven, isEarly bool
	noteEnd := sync.OnceFunc(func() { // at the program's end, and not at that of its children
		end()
		proving.Wait()
		r.mu.Lock()
		defer r.mu.Unlock()
		isFresh, isUnproven, isEarly = r.before == nil, !r.isProven, time.Since(r.began) < proofTime
	})
	hasFailed := func(hasError bool) bool { noteEnd(); return isUnproven || isEarly && hasError }
	runner.startsAgain = func(hasError bool) bool { return hasFailed(hasError) && !isFresh && (hasError || r.proof.ready != "") }
	var wasStopped bool
	r.ExitCode, wasStopped, err = runner.run(program, r.stop, patience)
	hasError := r.ExitCode != 0 || err != nil
	// A supervisor may stop every start of an unready program before --ready-timeout.
	if !hasFailed(hasError) || wasStopped || runner.wasSignalled && (!isFresh || !isUnproven) {
		return wasStopped && err == nil, err
	}
	if r.mayBeJob && !hasError {
		r.noteProof(ctx)
		return false, nil
	}
	cause := fmt.Sprintf("the program has ended with exit code %d", r.ExitCode)
	if err != nil {
		cause = "the program could not be started"
	}
	again = runner.startsAgain(hasError)
	return r.fallBack(ctx, cause, again) && again, err
}

// prove waits until the program works. One that is not ready, and has no values to return to, may still become ready.
func (r *restarter) prove(running context.Context) {
	if r.proof.ready == "" {
		_ = session.Sleep(running, r.mustRun) // checked below
	}
	for r.proof.ready != "" {
		err := r.proof.awaitReady(running, r.Session)
		if err == nil || running.Err() != nil {
			break
		}
		r.Noticef("%s: %s", r.proof.notReady(), err)
		isEnding := r.Context().Err() != nil
		if !isEnding && r.fallBack(context.WithoutCancel(running), r.proof.notReady(), true) {
			return
		}
	}
	r.noteProof(running)
}

func (r *restarter) noteProof(running context.Context) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if running.Err() == nil && !r.isOutdated {
		r.isProven = true
		r.pass(running, maps.Clone(r.given), r.began)
		r.confirmIfSwitched()
	}
}

// fallBack reports that the running program has failed, and whether there are other variables to start it with.
func (r *restarter) fallBack(ctx context.Context, cause string, mayReturn bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isOutdated {
		return true
	}
	if r.before != nil {
		r.good, r.isProven = maps.Clone(r.before), false // it may have passed --ready just before its end
	} else {
		r.good = maps.Clone(r.given) // versions since its start have the same values
	}
	if r.fail(ctx, cause, mayReturn) {
		r.update(r.wanted.variables(r.watcher))
	}
	return r.isOutdated
}

// next returns the program with the chosen values.
func (r *restarter) next(newProgram func([]string) *exec.Cmd) (*exec.Cmd, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.stop) > 0 {
		<-r.stop
	}
	program := newProgram(r.variables)
	r.mayBeJob = r.proof.ready == "" && r.before == nil && time.Since(r.began) < proofTime
	r.isOutdated, r.began, r.before = false, time.Now(), nil
	if len(r.onTrial()) > 0 {
		r.before = maps.Clone(r.good)
	}
	if r.mustRun = proofTime; r.turn.delay < maxDelay-time.Second {
		r.mustRun = min(proofTime, maxDelay-r.turn.delay)
	}
	r.turn.delay = 0
	r.isProven = r.before == nil && r.proof.ready == ""
	r.confirmIfSwitched()
	return program, r.whyEnded
}

// compare stops the program if its secrets are withdrawn, or if they have changed and its turn has come.
func (r *restarter) compare(ctx context.Context) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var next []string
	var err error
	previous := r.given
	r.confirm = r.store.BeginSwitch()
	r.choose(ctx, func() (bool, error) {
		if next, err = r.wanted.variables(r.watcher); err != nil {
			return false, nil //nolint:nilerr // handled below
		}
		return !slices.Equal(next, r.variables), checkNoneLost(r.first, next)
	})
	if err != nil && !isWithdrawn(err) {
		r.given = previous
		r.Noticef("the program keeps its old values: %s", describe(err))
		return
	}
	r.update(next, err)
}

// update sets the variables for the next start. The caller holds r.mu.
func (r *restarter) update(next []string, err error) {
	mustStop := err != nil || !slices.Equal(next, r.variables)
	if mustStop && len(r.stop) == 0 {
		r.stop <- struct{}{}
	}
	r.variables, r.isOutdated, r.whyEnded = next, r.isOutdated || mustStop, cmp.Or(r.whyEnded, err)
	r.confirmIfSwitched()
}

func (r *restarter) confirmIfSwitched() {
	if r.isOutdated || !r.isProven || r.whyEnded != nil {
		return
	}
	r.good = maps.Clone(r.given)
	if !r.started.haveSurvivors(1) {
		r.confirm(r.given.changes(r.latest)...)
	}
}
