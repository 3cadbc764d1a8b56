package session

import (
	"context"
	"time"

	"warder/cli/internal/input"
)

// signalPatience is how long a command may clean up after SIGINT or SIGTERM.
const signalPatience = 5 * time.Second

// ExitIfStuck ends the process if the command still runs signalPatience after ctx has ended. A blocked file or pipe ignores ctx.
// Call the result when the command has returned.
func (sess *Session) ExitIfStuck(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() {
		if sess.Env.Exit == nil {
			return
		}
		time.Sleep(signalPatience)
		if !sess.handlesSignals.Load() {
			time.AfterFunc(time.Second, func() { sess.Env.Exit(1) }) // stderr may be blocked too
			sess.Env.Exit(sess.Fail("warder", input.ErrInterrupted))
		}
	})
}

// HandleSignals exempts the rest of the command from [Session.ExitIfStuck], because it has work to finish within a bound of its own.
func (sess *Session) HandleSignals() { sess.handlesSignals.Store(true) }
