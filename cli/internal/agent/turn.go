package agent

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/output"
)

const (
	// urgentSpread bounds the turns of programs whose old values no longer work.
	urgentSpread = 5 * time.Second
	// turnTimeout bounds the requests about a turn, because no revocation takes effect meanwhile.
	turnTimeout = 2 * time.Second
	// firstGaps is the number of gaps into which the cluster divides the spread at first.
	firstGaps = 5
)

// turn is the moment at which a program takes new values. Programs with the same secrets get different moments from the cluster.
type turn struct {
	names          []string
	group, program string
	spread         time.Duration
	at             time.Time     // zero if no change waits
	gap            time.Duration // between the first turns
	isFirst        bool          // the program has begun the last trial
	awaitsProof    bool          // the moment has come, and another replica was the first
	afterProof     time.Duration // by which the program then follows that one's proof
	delay          time.Duration // by which that wait has delayed the last switch
	alarm          *time.Timer   // or nil
}

func (t *turn) reset() { t.at, t.awaitsProof, t.afterProof = time.Time{}, false, 0 }

func newTurn(names []string, spread time.Duration) turn {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	return turn{names: names, group: fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, names))), program: rand.Text(), spread: spread}
}

// mustWait returns the changed secrets that the program must not take yet.
func (w *watcher) mustWait(ctx context.Context, inUse versions) []string {
	t, changed := &w.turn, inUse.changes(w.given)
	if len(changed) == 0 {
		return nil
	}
	isUnproven := func(name string) bool { return !w.good.agrees(inUse, name) && !w.failed.agrees(inUse, name) }
	if t.at.IsZero() && t.isFirst && slices.ContainsFunc(changed, isUnproven) { // it may be down, and the others wait for it
		t.at = time.Now()
	} else if t.at.IsZero() && t.spread > 0 { // asking about a credential reveals its old version, so only a program that must wait does it
		users := slices.DeleteFunc(slices.Clone(changed), func(name string) bool { return !client.IsDatabaseUser(name) })
		w.takeTurn(ctx, w.longestWait(ctx, inUse, users))
	}
	if time.Until(t.at) > 0 {
		if longest := w.longestWait(ctx, inUse, changed); time.Until(t.at) > longest {
			w.takeTurn(ctx, longest)
		}
		return changed
	}
	changed = slices.DeleteFunc(changed, client.IsDatabaseUser) // a user may expire meanwhile
	if pause := w.untilProven(ctx, changed); pause > 0 {
		w.wakeAfter(pause)
		return slices.DeleteFunc(changed, func(name string) bool { return w.hasEnded(name) && !t.at.IsZero() }) // or it needs a new turn
	}
	if t.awaitsProof {
		t.delay = time.Since(t.at)
	}
	return nil
}

// untilProven returns how long a program whose turn has come waits before it asks again, or 0 if it may switch.
func (w *watcher) untilProven(ctx context.Context, names []string) (pause time.Duration) {
	const atOnce = time.Nanosecond
	t, request := &w.turn, &warderv1.ReportTrialRequest{}
	if w.trialLimit > 0 {
		request.Event, request.Duration = warderv1.TrialEvent_TRIAL_EVENT_BEGIN, durationpb.New(min(w.trialLimit, output.Day))
	}
	trials, err := w.ask(ctx, request, w.latest, names)
	t.isFirst = false
	for _, name := range names {
		if w.failed.agrees(w.latest, name) && !w.hasEnded(name) {
			w.Noticef("the program keeps its old values: a replica has failed with version %d of %s", w.latest[name].Version, name)
			return atOnce // for its other secrets
		}
	}
	maps.DeleteFunc(trials, func(name string, _ *warderv1.Trial) bool { return w.hasEnded(name) })
	switch hasEnded := slices.ContainsFunc(names, w.hasEnded); {
	case hasEnded && t.awaitsProof: // the waiting replicas must not restart together
		t.reset()
		return atOnce
	case t.spread == 0, !slices.ContainsFunc(names, func(name string) bool { return !w.hasEnded(name) }):
		return 0
	case isOutage(err):
		if !hasEnded && time.Since(t.at) > max(t.gap, proofTime) { // nor when the cluster is back
			t.reset()
		}
		return time.Second
	}
	for _, trial := range trials {
		t.isFirst = trial.GetSinceBegin() == nil
		if !t.awaitsProof && t.isFirst && trial.GetWait() { // no trial can begin yet; a whole round later, the turns are still apart
			t.at, t.isFirst = t.at.Add(firstGaps*t.gap), false
			return max(time.Until(t.at), time.Second)
		}
		if !t.awaitsProof && !t.isFirst {
			// The proof replaces the first gap. So a quick one delays nobody, and a slow one shifts all later turns alike.
			t.awaitsProof, t.afterProof = true, trial.GetSinceBegin().AsDuration()%(t.spread+t.gap)
			// A trial can also begin between two turns. Without that gap, two replicas could then get the same moment.
			if gaps := t.afterProof.Round(t.gap); gaps > 0 && (t.afterProof-gaps).Abs() < t.gap/5 {
				t.afterProof -= t.gap
			}
		}
		if trial.GetWait() {
			pause = max(pause, t.afterProof, time.Second)
		} else if trial.GetSinceProof() != nil {
			pause = max(pause, t.afterProof-trial.GetSinceProof().AsDuration())
		}
	}
	return pause
}

func (w *watcher) wakeAfter(pause time.Duration) {
	if w.turn.alarm != nil {
		w.turn.alarm.Stop()
	}
	w.turn.alarm = time.AfterFunc(pause, w.wake)
}

// longestWait returns how long the program can keep its versions of some secrets. It uses at most half of the time that each has left.
func (w *watcher) longestWait(ctx context.Context, inUse versions, names []string) time.Duration {
	longest := w.turn.spread
	for _, name := range names {
		if left := w.store.UsableFor(ctx, name, inUse[name].Version); left > 0 {
			longest = min(longest, left/2+1)
		} else {
			longest = min(longest, urgentSpread)
		}
	}
	return longest
}

func (w *watcher) takeTurn(ctx context.Context, within time.Duration) {
	t := &w.turn
	reply, err := client.Service(w.Client.Client, warderv1connect.NewTurnServiceClient).
		TakeTurn(ctx, &warderv1.TakeTurnRequest{Group: t.group, Program: t.program, Within: durationpb.New(within)})
	wait := min(reply.GetWait().AsDuration(), within)
	if err != nil { // an older node, or none
		wait = mathrand.N(within)
	}
	t.at, t.gap = time.Now().Add(wait), within/firstGaps
	w.wakeAfter(wait)
	if wait >= time.Second {
		w.Noticef("a secret has changed; the program's turn to take it comes in %s", wait.Round(time.Second))
	}
}
