package delivery

import (
	"context"
	"sync"
)

// AnswerLockTests runs a probe whenever a rotation asks whether the program works, until stop is called. The result changes
// nothing here: it is no trial.
func (s *Source) AnswerLockTests(ctx context.Context, probe Probe) (stop func()) {
	if probe.Target == "" {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		s.Store.RunProbes(ctx, func(attempt context.Context) error {
			err := probe.Try(attempt, s.Host)
			if err != nil && ctx.Err() == nil {
				s.Noticef("--ready has failed in a rotation's lock test: %s", err)
			}
			return err
		})
	})
	return func() { cancel(); running.Wait() }
}
