package alerts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/cluster"
	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
)

const (
	// blockedTime is for how long a bot's entries are refused before an alert. It is also the pause between two findings about one bot.
	blockedTime = time.Minute
	// forgetTime is after how long without a refusal a bot no longer counts as blocked.
	forgetTime = time.Hour
	// maxExplanation leaves room for the command in an alert's summary. It is in bytes.
	maxExplanation = 300
)

// blockades finds the bots that this node keeps from leaving or entering a position. It is safe for concurrent use.
type blockades struct {
	mu  sync.Mutex
	all map[blockadeKey]*blockade // guarded by mu
}

type blockadeKey struct {
	kind detect.Kind
	bot  identity.Principal
	of   credential.Handle
}

// blockade is a series of refusals.
type blockade struct {
	first, last, reported time.Time
	unreported            *gateway.Observed // the latest refusal, until a finding has it
}

// note notes what became of a request.
func (b *blockades) note(o *gateway.Observed, now time.Time) {
	isPassedEntry := o.Refusal == nil && o.Purpose == gateway.ToEnter
	isRefused := o.Refusal != nil && o.Purpose != 0 && !errors.Is(o.Refusal, cluster.ErrNoLeader) // the agent goes on to the leader
	if !isPassedEntry && !isRefused {
		return
	}
	key, wait := blockadeKey{detect.BlockedEntries, o.Sender, o.Credential}, blockedTime
	if o.Purpose == gateway.ToExit {
		key.kind, wait = detect.RefusedExit, 0
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if isPassedEntry {
		delete(b.all, key)
		return
	}
	series := b.all[key]
	if series == nil || now.Sub(series.last).Abs() > forgetTime {
		if b.all == nil {
			b.all = map[blockadeKey]*blockade{}
		}
		series = &blockade{first: now}
		b.all[key] = series
	}
	if series.last = now; now.Sub(series.first).Abs() >= wait {
		series.unreported = new(*o)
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
		advice := remedy(o, halts)
		if key.kind == detect.BlockedEntries {
			what = fmt.Sprintf("All entries of %s were refused from %s to %s", o.Sender, series.first.UTC().Format(time.RFC3339), series.last.UTC().Format(time.RFC3339))
		} else {
			advice += ` To close positions without the bot, use "warder close".`
		}
		why := o.Explanation
		if len(why) > maxExplanation {
			why = strings.ToValidUTF8(why[:maxExplanation], "") + ".."
		}
		findings = append(findings, detect.Finding{
			Kind: key.kind, Identity: o.Sender.String(), Credential: o.Credential.String(), Time: series.last,
			Summary:  fmt.Sprintf("%s: %s. %s", what, why, advice),
			Evidence: []detect.Evidence{{Node: node, Request: o.ID, Time: series.last}},
		})
	}
	return findings
}

// remedy names the command that helps against a refusal.
func remedy(o *gateway.Observed, halts []risk.Halt) string {
	switch {
	case strings.Contains(o.Explanation, "warder limit assign"): // the bot is not told the command's arguments
		return fmt.Sprintf(`If the coins are the bot's, run "warder limit assign %s --identity %s SYMBOL=QUANTITY".`, o.Credential, o.Sender)
	case errors.Is(o.Refusal, risk.ErrHalted):
		if at := slices.IndexFunc(halts, func(h risk.Halt) bool { return isStoppedBy(o, &h) }); at >= 0 {
			return fmt.Sprintf(`End the halt with "warder resume%s".`, flagsOf(halts[at].Scope))
		}
		return `See "warder halt list".`
	case errors.Is(o.Refusal, risk.ErrLimit):
		return fmt.Sprintf(`See "warder limit show %s", and change the limit with "warder limit set %[1]s".`, o.Credential)
	case errors.Is(o.Refusal, access.ErrDenied):
		return fmt.Sprintf(`Check the policies with "warder policy list --namespace %s".`, o.Credential.Namespace)
	}
	return `Check the node with "warder diagnose".`
}

// isStoppedBy reports whether a halt applies to a request that some halt has refused.
func isStoppedBy(o *gateway.Observed, h *risk.Halt) bool {
	if !h.Scope.Includes(o.Credential, o.Exchange, o.Sender) || h.ReduceOnly && o.Purpose == gateway.ToExit {
		return false
	}
	return o.Call == nil || len(o.Call.Orders()) == 0 ||
		slices.ContainsFunc(o.Call.Orders(), func(order trade.OrderFacts) bool { return order.Symbol == "" || h.Scope.HasSymbol(order.Symbol) })
}

// flagsOf returns the flags of "warder resume" that select a scope, each after a space.
func flagsOf(s risk.Scope) (flags string) {
	switch {
	case !s.Credential.IsZero():
		flags = fmt.Sprintf(" --credential %s/%s", s.Namespace, s.Credential)
	case !s.Namespace.IsZero():
		flags = fmt.Sprintf(" --credential '%s/*'", s.Namespace)
	}
	if s.Broker != "" {
		flags += " --exchange " + s.Broker
	}
	if strings.Contains(s.Symbol, " ") {
		flags += " --symbol '" + s.Symbol + "'"
	} else if s.Symbol != "" {
		flags += " --symbol " + s.Symbol
	}
	if s.Identity != (identity.Principal{}) {
		flags += " --identity " + s.Identity.String()
	}
	return flags
}

// blockedBots returns the summaries of the open alerts about blocked bots, and of those that this node cannot store yet.
func (w *watcher) blockedBots(ctx context.Context) (summaries []string) {
	mayRead, bySubject := readableNamespaces(ctx), map[string]string{}
	w.mu.Lock()
	unraised := slices.Collect(maps.Values(w.unraised))
	w.mu.Unlock()
	for _, f := range unraised {
		if namespace, err := identity.ParseName(f.Namespace()); err == nil && f.Kind.NamesRemedy() && mayRead(namespace) {
			bySubject[f.Subject()] = watch.OneLine(f.Summary)
		}
	}
	open := slices.SortedFunc(slices.Values(w.alerts.Open()), func(a, b watch.Alert) int { return a.LastSeen.Compare(b.LastSeen) })
	for _, a := range open {
		if a.Kind.NamesRemedy() && a.Response != watch.Record && mayRead(a.Namespace) {
			bySubject[a.Subject] = a.Summary
		}
	}
	return slices.Sorted(maps.Values(bySubject))
}
