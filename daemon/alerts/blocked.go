package alerts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/cluster"
	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/entries"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
)

const (
	// blockedTime is for how long a bot's entries are refused before an alert. It is also the pause between two findings about one bot.
	blockedTime = time.Minute
	// forgetTime is after how long without a refusal a bot no longer counts as blocked.
	forgetTime = time.Hour
)

// blockades finds the bots that this node keeps from leaving or entering a position. It is safe for concurrent use.
type blockades struct {
	mu  sync.Mutex
	all map[blockadeKey]*blockade // guarded by mu
}

type blockadeKey struct {
	kind  detect.Kind
	bot   identity.Principal
	of    credential.Handle
	isCut bool // a cut order gets an alert of its own, because its bot sees no error
}

// blockade is a series of refusals.
type blockade struct {
	first, last, reported time.Time
	unreported            *gateway.Observed // the latest refusal, until a finding has it
	isUsedUp              bool              // a limit was reached at that refusal
}

// note notes what became of a request.
func (b *blockades) note(o *gateway.Observed, now time.Time) {
	if o.Cut != nil { // the rest of the order is a refused entry
		o = new(*o)
		o.Refusal, o.Purpose = o.Cut, gateway.ToEnter
	}
	isPassedEntry := o.Refusal == nil && o.Purpose == gateway.ToEnter
	isRefused := o.Refusal != nil && o.Purpose != 0 && !errors.Is(o.Refusal, cluster.ErrNoLeader) // the agent goes on to the leader
	awaitsApproval := o.Purpose == gateway.ToEnter && errors.Is(o.Refusal, entries.ErrApproval)   // its request is the message
	if !isPassedEntry && !isRefused || awaitsApproval || o.IsCorrectable {
		return
	}
	key, wait := blockadeKey{detect.BlockedEntries, o.Sender, o.Credential, o.Cut != nil}, blockedTime
	if o.Purpose == gateway.ToExit {
		key.kind, wait = detect.RefusedExit, 0
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	series := b.all[key]
	if isPassedEntry {
		if series != nil && series.isUsedUp { // a smaller entry can still fit
			series.first = time.Time{}
		} else {
			delete(b.all, key)
		}
		return
	}
	if series == nil || now.Sub(series.last).Abs() > forgetTime {
		if b.all == nil {
			b.all = map[blockadeKey]*blockade{}
		}
		series = &blockade{first: now}
		b.all[key] = series
	}
	if series.last = now; series.first.IsZero() {
		series.first = now
	}
	_, isUsedUp := errors.AsType[risk.UsedUpError](o.Refusal)
	isUsedUp = isUsedUp || o.Cut != nil
	if isUsedUp || now.Sub(series.first).Abs() >= wait {
		series.unreported, series.isUsedUp = new(*o), isUsedUp
	}
}

// findings returns the latest unreported refusal of each series. One that follows a finding within blockedTime waits for a later call.
func (b *blockades) findings(now time.Time, node string, halts []risk.Halt) (findings []detect.Finding) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for key, series := range b.all {
		o := series.unreported
		if o == nil || now.Sub(series.reported).Abs() < blockedTime {
			if now.Sub(series.last).Abs() > forgetTime {
				delete(b.all, key)
			}
			continue
		}
		series.reported, series.unreported = now, nil
		what := fmt.Sprintf("An exit or cancellation of %s was refused at %s", o.Sender, series.last.UTC().Format(time.RFC3339))
		advice := remedyOf(o, halts)
		switch {
		case key.kind == detect.RefusedExit:
			advice += wayOut(o)
		case o.Cut != nil:
			what = fmt.Sprintf("Warder made an order of %s reduce-only at %s", o.Sender, series.last.UTC().Format(time.RFC3339))
		case series.isUsedUp:
			what = fmt.Sprintf("%s has reached a limit, and its entry was refused at %s", o.Sender, series.last.UTC().Format(time.RFC3339))
		default:
			what = fmt.Sprintf("All entries of %s were refused from %s to %s", o.Sender, series.first.UTC().Format(time.RFC3339), series.last.UTC().Format(time.RFC3339))
		}
		findings = append(findings, detect.Finding{
			Kind: key.kind, Identity: o.Sender.String(), Credential: o.Credential.String(), Time: series.last, IsCut: key.isCut,
			Summary:  attention.Condition{Problem: what + ": " + problemOf(o, advice), Remedy: advice}.Summary(watch.MaxSummary),
			Evidence: []detect.Evidence{{Node: node, Request: o.ID, Time: series.last}}, HaltAdvice: haltAdviceOf(o, halts),
		})
	}
	return findings
}

// blockedBots returns the summaries of the open alerts about blocked bots, and of those that this node cannot store yet.
func (w *watcher) blockedBots(ctx context.Context) (summaries []string) {
	mayRead, bySubject := readableNamespaces(ctx), map[string]string{}
	halts := w.trading.Risk.Halts.All()
	w.mu.Lock()
	unraised := slices.Collect(maps.Values(w.unraised))
	w.mu.Unlock()
	for _, f := range unraised {
		if namespace, err := identity.ParseName(f.Namespace()); err == nil && f.Kind.NamesRemedy() && mayRead(namespace) {
			bySubject[f.Subject()] = withCurrentAdvice(watch.OneLine(f.Summary), f.HaltAdvice, halts)
		}
	}
	open := slices.SortedFunc(slices.Values(w.alerts.Open()), func(a, b watch.Alert) int { return a.LastSeen.Compare(b.LastSeen) })
	for _, a := range open {
		if a.Kind.NamesRemedy() && a.Response != watch.Record && mayRead(a.Namespace) {
			bySubject[a.Subject] = withCurrentAdvice(a.Summary, a.HaltAdvice, halts)
		}
	}
	return slices.Sorted(maps.Values(bySubject))
}
