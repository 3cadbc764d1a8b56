package risk

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/deadman"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// DeadManSwitches returns the dead-man switches that are in force. A node that may have missed a change returns only those of the credentials
// that it serves without quorum, or else an error.
func (b *Rulebook) DeadManSwitches(ctx context.Context) (map[credential.Handle]deadman.Switch, error) {
	stale := b.checkCurrent()
	current, err := b.known(ctx)
	if err != nil {
		if stale != nil {
			return nil, stale
		}
		return nil, err
	}
	switches := map[credential.Handle]deadman.Switch{}
	for _, l := range current.limits {
		if l.DeadMan == 0 {
			continue
		}
		isAlone := b.outage.IsSeparated() && b.ServesWithoutQuorum(ctx, l.Credential, l.Identity)
		if stale == nil || isAlone {
			switches[l.Credential] = deadman.Switch{Timeout: l.DeadMan, Markets: l.Markets, Symbols: l.Symbols, IsWithoutQuorum: isAlone}
		}
	}
	if stale != nil && len(switches) == 0 {
		return nil, stale
	}
	return switches, nil
}

// checkDeadMan returns an error unless the broker's timers accept the timeout, and cover every kind of market that the limit allows.
func (l *Limit) checkDeadMan(p *broker.Profile) error {
	if l.DeadMan == 0 {
		return nil
	}
	var covered []trade.MarketKind
	for _, name := range p.MarketsWithTimers() {
		covered = slicesx.AppendNew(covered, p.Markets[name].Kind)
	}
	if len(covered) == 0 {
		return invalid("%s has no cancel-all timer that Warder can use for a dead-man switch; docs/reference/exchanges.md says what works where", p.Title)
	}
	for _, kind := range trade.MarketKinds() {
		if (slices.Contains(l.Markets, kind) || len(l.Markets) == 0 && p.HasMarket(kind)) && !slices.Contains(covered, kind) {
			return invalid("no timer of %s cancels orders in the market %s; with a dead-man switch, --markets can allow only %s", p.Title, kind, joinKinds(covered))
		}
	}
	timers := p.Timers(l.Markets, l.Symbols)
	if len(timers) == 0 {
		return invalid("%s has a timer for each symbol, so a dead-man switch needs --symbols", p.Title)
	}
	for _, timer := range timers {
		spec := p.Account.TimerSpec(timer.Name)
		if l.DeadMan < spec.Shortest || l.DeadMan > spec.Longest || l.DeadMan%time.Second != 0 {
			return invalid("a dead-man switch at %s needs whole seconds, from %.0fs to %.0fs", p.Title, spec.Shortest.Seconds(), spec.Longest.Seconds())
		}
		// Renewals may use one request a second on average, so that the bots keep most of the rate limit.
		if needed := time.Duration(len(timers)) * deadman.Renewals * time.Second; timer.Symbol != "" && l.DeadMan < needed {
			return invalid("%s has a timer for each symbol, and their renewals use its rate limit; %d symbols need a dead-man switch of at least %.0fs",
				p.Title, len(timers), needed.Seconds())
		}
	}
	return nil
}

// CheckNewTimers asks the broker whether the account can have the timers that l needs and previous did not. Other changes of a limit
// must work while the broker is down.
func (s *LimitStore) CheckNewTimers(ctx context.Context, l, previous *Limit, p *broker.Profile) error {
	known := previous.timers(p)
	added := slices.DeleteFunc(l.timers(p), func(t accountspec.Timer) bool { return slices.Contains(known, t) })
	if len(added) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timing.Read)
	defer cancel()
	if err := s.checkTimers(ctx, l.Credential, added); err != nil {
		return invalid("cannot confirm that the account can have a dead-man switch: %s; check --markets and --symbols, and see docs/reference/exchanges.md", err.Error())
	}
	return nil
}

func (l *Limit) timers(p *broker.Profile) []accountspec.Timer {
	if l.DeadMan == 0 {
		return nil
	}
	return p.Timers(l.Markets, l.Symbols)
}

// DeadManWarnings says what a new, changed or removed dead-man switch does. previous is the limit that l has replaced, or the zero value.
func (l *Limit) DeadManWarnings(previous *Limit, p *broker.Profile) []string {
	switch {
	case l.DeadMan == previous.DeadMan && slices.Equal(l.timers(p), previous.timers(p)):
		return nil
	case l.DeadMan == 0:
		return []string{`removed the dead-man switch; the leader now disarms the exchange's timer, and "warder status" warns if that fails`}
	}
	return []string{
		"the exchange's timer cancels stop orders too, and closes no position, so a position can be left without its stop-loss",
		"the timer is for the whole account: it also cancels your own orders, and any bot of this credential keeps it from ending",
		fmt.Sprintf("a bot needs an open WebSocket or a request well within every %.0fs; the timer also ends if the cluster is down for that long", l.DeadMan.Seconds()),
		fmt.Sprintf("%s may keep strategies and orders in separate lists; bots can now enter only these of its markets: %s",
			p.Title, strings.Join(slices.DeleteFunc(p.MarketsWithTimers(), func(name string) bool { return !l.allowsMarket(p.Markets[name].Kind) }), ", ")),
	}
}

// checkTimerCovers refuses an entry that would stay open after the timers of a dead-man switch have ended.
func (l *Limit) checkTimerCovers(o *order, p *broker.Profile) error {
	if l.DeadMan == 0 || o.Amends || o.Market != nil && o.Kind == o.Market.Kind && p.Account.HasTimer(o.Market.Name) {
		return nil
	}
	return l.exceededError("the dead-man switch would not cancel this order; it covers only the markets %s", strings.Join(p.MarketsWithTimers(), ", "))
}

// protectTimers refuses a request with a credential that has a dead-man switch. A node that may have missed the switch refuses it too.
func (b *Rulebook) protectTimers(ctx context.Context, of credential.Handle, why string) error {
	current, err := b.current(ctx)
	if err != nil {
		return err
	}
	if l := current.limits[limitScope{credential: of}]; l != nil && l.DeadMan != 0 {
		return l.exceededError("Warder sets the exchange's cancel-all timer for a dead-man switch, so %s", why)
	}
	return nil
}

// checkTimerRequest refuses a bot's request that sets a timer of a dead-man switch.
func (b *Rulebook) checkTimerRequest(ctx context.Context, r *Request) error {
	if !r.SetsTimer {
		return nil
	}
	return b.protectTimers(ctx, r.Credential, "a bot may not set it")
}
