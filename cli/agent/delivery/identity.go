package delivery

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"warder/api/client"
	"warder/internal/wait"
)

// KeepUpToDate keeps the secrets and the caller's certificate up to date, until stop is called. An expired certificate is no
// revocation, so the values then stay until they are too old.
func (s *Source) KeepUpToDate(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if err := s.awaitSignIn(ctx); err != nil {
			s.Abandon(err)
		}
		if s.Identity.AwaitsSignIn() {
			return
		}
		running.Go(func() { s.Run(ctx) })
		if err := s.Identity.StayAuthenticated(ctx); err != nil && ctx.Err() == nil {
			s.Abandon(err)
		}
	})
	return func() { cancel(); running.Wait() }
}

// awaitSignIn signs in a workload that has started from its copy. It returns only a refusal. Meanwhile the store must not read:
// it would not know that it needs tokens.
func (s *Source) awaitSignIn(ctx context.Context) error {
	const maxPause = 30 * time.Second
	ctx, cancel := context.WithCancel(ctx)
	var rounds sync.WaitGroup
	defer rounds.Wait()
	defer cancel()
	rounds.Go(func() { // so that the targets notice when the values are too old
		for wait.Sleep(ctx, 5*time.Second) == nil {
			s.Wake()
		}
	})
	backoff := wait.Backoff{First: time.Second, Max: maxPause}
	for pause := backoff.First; s.Identity.AwaitsSignIn(); pause = backoff.Next(pause) {
		if wait.Sleep(ctx, pause/2+rand.N(pause/2)) != nil { //nolint:gosec // it is no secret
			break
		}
		err := s.Identity.SignIn(ctx)
		if client.IsRefusal(err) {
			return err
		} else if err != nil && ctx.Err() == nil {
			s.Notice(Describe(err))
			s.Store.NoteFailedSignIn(ctx)
		}
	}
	return nil
}

// KeepSignedIn keeps a workload signed in beside a program without --restart, so that the cluster can confirm its copy.
func (s *Source) KeepSignedIn(ctx context.Context) error {
	if err := s.awaitSignIn(ctx); err != nil {
		return err
	}
	if !s.Identity.SignsIn() || s.Identity.AwaitsSignIn() {
		return nil
	}
	return s.Identity.StayAuthenticated(ctx)
}
