package child

import (
	"context"
	"crypto/rand"
	"fmt"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/rollout"
	"warder/cli/agent/host"
	"warder/cli/agent/process"
)

// Starts has a variable for each start of a program. It finds the processes that have gone into the background with their secrets.
type Starts []string

// Mark adds a new variable to a program.
func (s *Starts) Mark(program *exec.Cmd) *exec.Cmd {
	variable := "WARDER_EXEC_" + rand.Text() + "=1" // a nested exec must not replace it
	*s, program.Env = append(*s, variable), append(program.Env, variable)
	return program
}

// HaveSurvivors reports whether a process is left from any start, except from so many last ones.
func (s *Starts) HaveSurvivors(except int) bool {
	earlier := max(len(*s)-except, 0)
	left := slices.DeleteFunc(slices.Clone((*s)[:earlier]), func(variable string) bool { return !process.AnyHas(variable) })
	*s = slices.Concat(left, (*s)[earlier:])
	return len(left) > 0
}

// Process is the [delivery.Target] for a program that gets its secrets as variables.
type Process struct {
	*host.Host
	Runner      *Runner
	Environment Environment
	// NewProgram must mark each program in Starts.
	NewProgram func(variables []string) *exec.Cmd
	// OnValues is called with the values of each start.
	OnValues func(delivery.Values)
	Starts   *Starts
	Probe    delivery.Probe
	Patience time.Duration // between SIGTERM and SIGKILL
	// IsSignalled reports whether the command has got SIGINT or SIGTERM.
	IsSignalled func() bool
	// ExitCode is that of the last start.
	ExitCode int

	first atomic.Pointer[[]string] // the variables of the first start, which the program must not lose
	link  delivery.Link
	clean rollout.Values // the last versions with which no process of an earlier start was left
}

// Secrets implements [delivery.Target].
func (p *Process) Secrets() map[string][]string { return p.Environment.Secrets() }

// environment lets fields be missing only after the first start, which needs each field that the flags name.
func (p *Process) environment() Environment {
	wanted := p.Environment
	wanted.MayLack = p.first.Load() != nil
	return wanted
}

// Compare implements [delivery.Target].
func (p *Process) Compare(current, next delivery.Values) (differs bool, err error) {
	wanted, first := p.environment(), p.first.Load()
	before, _ := wanted.Variables(current) // without them, the next ones differ
	after, err := wanted.Variables(next)
	if delivery.IsWithdrawn(err) { // the program is stopped anyway
		return false, nil
	} else if err != nil {
		return true, delivery.WithoutValues(err)
	}
	if first != nil {
		err = checkNoneLost(*first, after)
	}
	return !slices.Equal(before, after), delivery.WithoutValues(err)
}

// start is an order with its variables, or with the reason why the program must end.
type start struct {
	delivery.Order
	variables []string
	err       error
}

func (p *Process) prepare(order delivery.Order) *start {
	variables, err := p.environment().Variables(order.Values)
	if order.End != nil {
		err = order.End
	}
	return &start{order, variables, err}
}

func (s *start) isWithdrawal() bool { return s.End != nil || delivery.IsWithdrawn(s.err) }

// Run runs the program until it ends by itself, or may no longer run. It implements [delivery.Target].
func (p *Process) Run(ctx context.Context, link delivery.Link) error {
	p.link = link
	next := p.prepare(<-link.Orders)
	if next.err != nil {
		return next.err
	}
	p.first.Store(&next.variables)
	for next.err == nil {
		var err error
		if next, err = p.runOnce(ctx, next); next == nil {
			return err
		}
		if next.err == nil && p.Runner.wasTerminated {
			return nil
		} else if next.err == nil {
			p.Notice("a secret has changed, so the program starts again")
		}
	}
	p.Notice("the program was stopped, because it may no longer use its secrets")
	return next.err
}

// runOnce returns the next start, or nil if there is none.
func (p *Process) runOnce(ctx context.Context, current *start) (next *start, err error) {
	wasEnding := p.IsSignalled() // the program may have survived a SIGINT
	isEnding := func() bool { return !wasEnding && p.IsSignalled() }
	program, stop, exited := p.NewProgram(current.variables), make(chan struct{}), make(chan struct{})
	p.OnValues(current.Values)
	p.describe(current.Values)
	p.link.Send(current.Attempt, rollout.Started{})
	var exit Exit
	go func() {
		defer close(exited)
		exit, err = p.Runner.Run(program, stop, p.Patience)
	}()
	probing, stopProbing := context.WithCancel(ctx)
	var prober sync.WaitGroup
	attempt := current.Attempt
	prober.Go(func() { p.probe(probing, attempt, isEnding) })
	next = p.follow(current, exited)
	stopProbing()
	if next != nil {
		close(stop)
	}
	<-exited
	prober.Wait()
	p.ExitCode = exit.Code
	if !exit.WasStopped && (exit.WasSignalled || isEnding()) {
		if exit.hasFailedAfterSignal() {
			p.link.Send(current.Attempt, exitedEvent(exit, err))
		}
		return nil, err
	}
	if next == nil {
		p.link.Send(current.Attempt, exitedEvent(exit, err))
		next = p.follow(current, nil)
	}
	if next == nil {
		return nil, err
	}
	exit.EndChildren()
	return p.newest(next), nil
}

func exitedEvent(exit Exit, err error) rollout.Exited {
	if err != nil {
		return rollout.Exited{Cause: "the program could not be started", HasError: true}
	}
	cause := fmt.Sprintf("the program has ended with exit code %d", exit.Code)
	return rollout.Exited{Cause: cause, HasError: exit.Code != 0, IsFinal: exit.WasSignalled}
}

// follow reads orders until the program needs another start. It returns nil when it has exited, or the orders end.
func (p *Process) follow(current *start, exited <-chan struct{}) *start {
	for {
		select {
		case <-exited:
			return nil
		case order, isOpen := <-p.link.Orders:
			if !isOpen {
				return nil
			}
			switch next := p.prepare(order); {
			case next.isWithdrawal():
				return next
			case next.err != nil: // it must leave its values, but cannot have the next ones
				p.link.Doubt(order.ChangedSince(current.Versions, "the new version cannot be given to the program; see its log"))
				p.Noticef("the program keeps its old values: %s", delivery.Describe(next.err))
				current.Attempt = order.Attempt
			case order.Attempt != current.Attempt:
				return next
			default:
				p.describe(order.Values)
			}
		}
	}
}

// newest replaces a start by an order that has come while the program was being stopped.
func (p *Process) newest(next *start) *start {
	select {
	case order, isOpen := <-p.link.Orders:
		if later := p.prepare(order); isOpen && (later.err == nil || later.isWithdrawal()) {
			return later
		}
	default:
	}
	return next
}

// describe keeps earlier versions from counting as unused while a process that has got them is left.
func (p *Process) describe(given delivery.Values) {
	if !p.Starts.HaveSurvivors(1) {
		p.clean = given.Versions
	}
	p.link.Doubt(given.ChangedSince(p.clean, "a process from an earlier start is still running"))
}

// probe waits until the program is ready. One that has failed, and has no values to return to, may still become ready.
func (p *Process) probe(ctx context.Context, attempt uint64, isEnding func() bool) {
	for p.Probe.Target != "" {
		err := p.Probe.Await(ctx, p.Host)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			p.link.Send(attempt, rollout.Ready{})
			return
		case !isEnding():
			p.Noticef("%s: %s", p.Probe.NotReady(), err)
			p.link.Send(attempt, rollout.Failed{Cause: p.Probe.NotReady()})
		}
	}
}
