package agent

import (
	"context"
	"sync"

	"warder/cli/agent/delivery"
)

// answerLockTests runs a probe whenever a rotation asks whether the program works, until stop is called. The result changes
// nothing here: it is no trial.
func answerLockTests(ctx context.Context, source *delivery.Source, probe delivery.Probe) (stop func()) {
	if probe.Target == "" {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		source.Store.RunProbes(ctx, func(attempt context.Context) error {
			err := probe.Try(attempt, source.Client.Session)
			if err != nil && ctx.Err() == nil {
				source.Client.Noticef("--ready has failed in a rotation's lock test: %s", err)
			}
			return err
		})
	})
	return func() { cancel(); running.Wait() }
}
