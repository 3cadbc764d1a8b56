package agent

import (
	"cmp"
	"context"
	"crypto/rand"
	"os/exec"
	"slices"
	"sync"
	"time"

	"warder/cli/internal/process"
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

	mu         sync.Mutex // guards the fields below, and is held to fill or empty stop
	stop       chan struct{}
	started    *starts
	variables  []string        // for the next start
	confirm    func(...string) // reports the versions in variables
	isOutdated bool            // the running program has other variables
	whyEnded   error
}

// runAndRestart runs the program until it ends by itself, or may no longer run.
func (r *restarter) runAndRestart(runner *childRunner, patience time.Duration, newProgram func([]string) *exec.Cmd) error {
	r.confirm = r.store.BeginSwitch()
	r.confirm()
	ctx, stopWatching := context.WithCancel(context.WithoutCancel(r.Context())) // a signal is for the program, which may go on
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stopWatching()
	watching.Go(func() {
		if err := r.run(ctx, func() { r.compare(ctx) }); err != nil {
			r.update(nil, nil, err)
		}
	})
	for isFirst := true; ; isFirst = false {
		program, err := r.next(newProgram)
		switch {
		case err != nil:
			r.Notice("the program was stopped, because it may no longer use its secrets")
			return err
		case runner.wasTerminated:
			return nil
		case !isFirst:
			r.Notice("a secret has changed, so the program starts again")
		}
		var wasStopped bool
		if r.ExitCode, wasStopped, err = runner.run(program, r.stop, patience); err != nil || !wasStopped {
			return err
		}
	}
}

// next returns the program with the newest values.
func (r *restarter) next(newProgram func([]string) *exec.Cmd) (*exec.Cmd, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.stop) > 0 {
		<-r.stop
	}
	program := newProgram(r.variables)
	r.isOutdated = false
	r.confirmIfSwitched()
	return program, r.whyEnded
}

// compare stops the program if its secrets are withdrawn, or if they have changed and its turn has come.
func (r *restarter) compare(ctx context.Context) {
	var next []string
	var err error
	confirm := r.store.BeginSwitch()
	mustWait := r.mustWait(ctx, func() bool {
		next, err = r.wanted.variables(r.watcher)
		err = cmp.Or(err, checkNoneLost(r.variables, next)) // only this goroutine writes r.variables
		return err == nil && !slices.Equal(next, r.variables)
	})
	switch {
	case mustWait:
	case err == nil || isWithdrawn(err):
		r.update(next, confirm, err)
	default:
		r.Noticef("the program keeps its old values: %s", describe(err))
	}
}

func (r *restarter) update(next []string, confirm func(...string), err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	mustStop := err != nil || !slices.Equal(next, r.variables)
	if mustStop && len(r.stop) == 0 {
		r.stop <- struct{}{}
	}
	r.variables, r.confirm, r.isOutdated, r.whyEnded = next, confirm, r.isOutdated || mustStop, cmp.Or(r.whyEnded, err)
	r.confirmIfSwitched()
}

func (r *restarter) confirmIfSwitched() {
	if !r.isOutdated && r.whyEnded == nil && !r.started.haveSurvivors(1) {
		r.confirm()
	}
}
