package child

import (
	"context"
	"sync"
	"time"

	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/rollout"
	"warder/cli/agent/tokenfile"
	"warder/internal/wait"
)

// keepRenewing renews the certificate and the database users of a program that keeps its values, until stop is called. Without a valid
// certificate, the program could not start again.
func keepRenewing(ctx context.Context, source *delivery.Source, users *databaseUsers, tokens tokenfile.Files) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // a signal is for the program, which may go on
	var watching sync.WaitGroup
	if len(users.held) == 0 {
		watching.Go(func() { source.Store.Run(ctx, nil) }) // it only reports that the program is running
	}
	switch {
	case len(users.held) > 0:
		watching.Go(func() { users.keep(ctx) })
	case len(tokens) > 0:
		delay := time.Until(tokens[0].RenewAt) / 2 // so that a short program gets no notices about the certificate
		watching.Go(func() {
			if wait.Sleep(ctx, delay) != nil {
				return
			}
			if err := source.Identity.StayAuthenticated(ctx); err != nil {
				source.Noticef("the program's tokens are renewed only until the certificate expires: %s", delivery.Describe(err))
			}
		})
	default:
		watching.Go(func() { source.Identity.RenewQuietly(ctx) })
	}
	return func() { cancel(); watching.Wait() }
}

// followPlainRun tells observe how a program without --restart fares. Its machine belongs to no group, and gets no later values.
// Call end when the program has exited.
func followPlainRun(ctx context.Context, source *delivery.Source, names []string, observe func(delivery.State)) (end func(Exit, error)) {
	values := source.Latest(names)
	machine := rollout.New(rollout.Config{PassesByRunning: true})
	machine.Step(rollout.Read{Latest: values.Versions}, time.Now())
	step := func(event rollout.Event) {
		machine.Step(event, time.Now())
		if source.WhyAbandoned() == nil {
			observe(delivery.State{Phase: machine.Phase(), Values: values})
		}
	}
	step(rollout.Started{})
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var following sync.WaitGroup
	following.Go(func() {
		for !machine.WakeAt().IsZero() && wait.Sleep(ctx, time.Until(machine.WakeAt())) == nil {
			step(rollout.Tick{})
		}
	})
	following.Go(func() {
		if err := source.KeepSignedIn(ctx); err != nil {
			source.Abandon(err)
			observe(delivery.State{Values: source.Latest(names)})
		}
	})
	return func(exit Exit, err error) {
		cancel()
		following.Wait()
		if !exit.WasSignalled {
			step(exitedEvent(exit, err))
		}
	}
}
