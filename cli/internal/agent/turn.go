package agent

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

const (
	// urgentSpread bounds the turns of programs whose old values no longer work.
	urgentSpread = 5 * time.Second
	// turnTimeout bounds the requests about a turn, because no revocation takes effect meanwhile.
	turnTimeout = 2 * time.Second
)

// turn is the moment at which a program takes new values. Programs with the same secrets get different moments from the cluster.
type turn struct {
	names          []string
	group, program string
	spread         time.Duration
	inUse          map[string]uint32 // the versions that the program has
	at             time.Time         // zero if no change waits
	comes          <-chan time.Time  // delivers once at that time
}

func newTurn(names []string, spread time.Duration) turn {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	return turn{names: names, group: fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, names))), program: rand.Text(), spread: spread}
}

func (w *watcher) versions() map[string]uint32 {
	versions := map[string]uint32{}
	for _, name := range w.turn.names {
		if secret, err := w.store.Get(name); err == nil {
			versions[name] = secret.Version
		}
	}
	return versions
}

// mustWait reports whether the program keeps its values for now. Otherwise, the caller must give it the current ones. wouldRestart reads
// these, and reports whether they differ.
func (w *watcher) mustWait(ctx context.Context, wouldRestart func() bool) bool {
	t, current := &w.turn, w.versions()
	var changed []string
	for name, version := range t.inUse {
		if now, isKnown := current[name]; isKnown && now != version {
			changed = append(changed, name)
		}
	}
	if wouldRestart() && len(changed) > 0 && t.spread > 0 {
		ctx, cancel := context.WithTimeout(ctx, turnTimeout)
		defer cancel()
		if t.at.IsZero() { // asking about a credential reveals its old version, so only a program that must wait does it
			users := slices.DeleteFunc(slices.Clone(changed), func(name string) bool { return !client.IsDatabaseUser(name) })
			w.takeTurn(ctx, w.longestWait(ctx, users))
		}
		if time.Until(t.at) > 0 {
			if longest := w.longestWait(ctx, changed); time.Until(t.at) > longest {
				w.takeTurn(ctx, longest)
			}
		}
		if time.Until(t.at) > 0 {
			return true
		}
	}
	t.inUse, t.at, t.comes = current, time.Time{}, nil
	return false
}

// longestWait returns how long the program can keep its versions of some secrets. It uses at most half of the time that each has left.
func (w *watcher) longestWait(ctx context.Context, names []string) time.Duration {
	longest := w.turn.spread
	for _, name := range names {
		if left := w.store.UsableFor(ctx, name, w.turn.inUse[name]); left > 0 {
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
	t.at, t.comes = time.Now().Add(wait), time.After(wait)
	if wait >= time.Second {
		w.Noticef("a secret has changed; the program's turn to take it comes in %s at the latest", wait.Round(time.Second))
	}
}
