package closing

import (
	"context"
	"time"
)

const (
	// retryPause is the time between two attempts to put an exit back.
	retryPause = 5 * time.Second
	// longestRetry leaves time for three orders of unknown outcome in a row. The ledger searches for each for about three minutes.
	longestRetry = 10 * time.Minute
)

// attempt reads a position again, and puts its exits back. It reports whether another attempt can be needed.
type attempt func(context.Context) bool

// finish says what has become of a position's exits. If one is missing, the owner gets an alert too: nobody reads the result of a loss limit.
// Unless again is nil, the node keeps trying. The caller must not use e afterwards.
func (r *run) finish(ctx context.Context, i *Item, e *exits, again attempt) {
	e.stopAlarm()
	e.noteExits(i)
	item, lost, isLost := Item{Symbol: i.Symbol, Owner: i.Owner}, r.lostStop(i, e, false), e.lacksAny()
	if again != nil {
		lost.IsRetried = r.start(func(running context.Context) {
			defer r.own.users.Add(-1)
			ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // its values say who has asked
			defer cancel()
			defer context.AfterFunc(running, cancel)()
			r.keepTrying(ctx, &item, e, again)
		})
	}
	if lost.IsRetried {
		r.own.users.Add(1)
	}
	if isLost && lost.IsRetried {
		i.notef("the node keeps trying to put the exits back for %d minutes; see the alert lost-stop", longestRetry/time.Minute)
	}
	if isLost {
		r.cfg.Report(lost)
	}
}

// keepTrying repeats an attempt while this run's halt lasts. After a resume, the bot's position can be a new one.
func (r *run) keepTrying(ctx context.Context, i *Item, e *exits, again attempt) {
	ctx, cancel := context.WithTimeout(ctx, longestRetry)
	defer cancel()
	for goesOn := true; goesOn && sleep(ctx, retryPause); {
		end, err := r.takeTurn(ctx, r.Credential)
		if err != nil {
			break
		}
		lacked, before := e.lacksAny(), r.lostStop(i, e, true)
		goesOn = !r.haltOf(r.Scope).At.IsZero() && again(ctx)
		end()
		if lost := r.lostStop(i, e, true); goesOn && e.lacksAny() && (!lacked || before.IsTakeProfit && !lost.IsTakeProfit) {
			r.cfg.Report(lost)
		}
	}
	e.noteExits(i)
	if e.lacksAny() {
		r.cfg.Logger.Error("a position has lost an exit, because it could not be closed", "credential", r.Credential, "symbol", i.Symbol, "notes", i.Notes)
		r.cfg.Report(r.lostStop(i, e, false))
		return
	}
	r.cfg.Logger.Info("a position that could not be closed has its exits again, or is gone", "credential", r.Credential, "symbol", i.Symbol, "notes", i.Notes)
}
