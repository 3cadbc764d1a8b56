package ledger

import (
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/loss"
	"warder/daemon/trading/risk/timing"
)

// Status is what Warder knows about an account.
type Status struct {
	ReadAt      time.Time           // zero if the account was never read
	Interval    time.Duration       // between readings while bots trade; 0 if the account was never read
	Unread      error               // why a refresh has failed
	Positions   []book.Position     // of all bots together, sorted
	OfBots      []book.Position     // each bot's part of the spot positions, sorted
	Coins       []book.Coins        // sorted
	Left        []book.LeftPosition // that keep their exits outside the limits
	Loss        money.Amount
	LossSince   time.Time     // zero without a limit on losses
	LossHistory []loss.Sample // since LossSince, as far as this node has seen it; the caller must not change it
	// Drawdown is by how much the running Result is below its Peak.
	Drawdown, Result, Peak money.Amount
	// Notices tell the owner what has happened in the account without the bots, and which command helps.
	Notices []string
	Missing []book.MissingCoins // among the notices
	// Inflow is the net inflow from a start that moves on every few minutes. It is zero without a limit on losses.
	Inflow money.Amount
	// LacksBalances means that bots have coins, and that the last readings could not compare them with the balances.
	LacksBalances bool
}

// Status returns the state of an account. With refresh, it first reads the account, unless the last reading cannot be outdated.
func (l *Ledger) Status(ctx context.Context, of credential.Handle, refresh bool) (s Status, err error) {
	r := l.replica(of)
	if err := r.reload(ctx); err != nil {
		return s, err
	}
	needs := r.needs()
	if refresh && (r.mayHaveChanged() || needs != &noNeeds && needs.Scope != r.current().Reading.Scope) {
		s.Unread = r.readForOrder(ctx)
	}
	r.mu.Lock()
	b, samples := r.copy, r.history.Samples
	r.mu.Unlock()
	s.ReadAt, s.Interval, s.Notices = b.Reading.Began, b.Reading.Interval, b.Messages(&needs.Rules, l.now())
	s.Coins, s.Left, s.Missing, s.Inflow = b.AllCoins(), b.Left, b.MissingCoins(), b.Day.Inflow
	s.LacksBalances = b.Reading.Began.Sub(b.Balances.At) > timing.Balances && b.HasCoins()
	s.Positions = b.Positions(func(slot book.Slot) (book.Slot, bool) { slot.Owner = identity.Principal{}; return slot, true })
	s.OfBots = b.Positions(func(slot book.Slot) (book.Slot, bool) {
		return slot, slot.Kind == trade.Spot && slot.Owner != identity.Principal{}
	})
	if needs.CountsLoss() {
		s.Loss, s.LossSince, s.LossHistory = b.Day.Loss, b.Day.Began, samples
		s.Drawdown, s.Result, s.Peak = b.Total.Drawdown(), b.Total.Result, b.Total.Peak
	}
	return s, nil
}

// CoinsOf returns all bots' own coins, as this node knows them.
func (l *Ledger) CoinsOf(of credential.Handle) []book.Coins {
	return slices.DeleteFunc(l.Book(of).AllCoins(), func(c book.Coins) bool { return c.Owner == identity.Principal{} })
}

// MayHoldPosition reports whether this node knows of coins, positions or orders of a credential's bots. A recent cancellation counts too.
func (l *Ledger) MayHoldPosition(of credential.Handle) bool {
	l.mu.Lock()
	r := l.replicas[of]
	l.mu.Unlock()
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.facts) > 0 || !r.copy.IsEmpty() || l.now().Sub(r.lastChange) < timing.Idle
}

// Notices returns [Status.Notices] of the accounts that mayRead selects, each after the name of its credential.
func (l *Ledger) Notices(mayRead func(credential.Handle) bool) (texts []string) {
	for _, r := range l.allReplicas() {
		if all := r.current().Messages(&r.needs().Rules, l.now()); len(all) > 0 && mayRead(r.of) {
			for _, text := range all {
				texts = append(texts, fmt.Sprintf("the account of %s: %s", r.of, text))
			}
		}
	}
	slices.Sort(texts)
	return texts
}

// Questions returns what the owners of all accounts must decide.
func (l *Ledger) Questions() map[credential.Handle][]book.Question {
	all := map[credential.Handle][]book.Question{}
	for _, r := range l.allReplicas() {
		all[r.of] = r.current().Questions(&r.needs().Rules)
	}
	return all
}

// Holdings returns the selected holdings of an account, sorted. It first asks the exchange what has become of their orders. Without quorum,
// it does that in a book of its own.
func (l *Ledger) Holdings(ctx context.Context, of credential.Handle, selects func(owner identity.Principal, symbol string) bool) (all []book.Holding, err error) {
	r := l.replica(of)
	current, follow := r.current, r.followOrdersAt
	switch err = r.reload(ctx); {
	case err != nil:
	case l.cfg.Outage.IsSeparated():
		own := r.known()
		own.Merge(r.localSales(), l.now())
		current, err = func() *book.Book { return own }, l.local.err
		follow = func(ctx context.Context, at book.Place) error {
			return r.follow(ctx, func() []*book.Order { return own.OrdersIn(at) }, func(p *book.Report) error {
				own.ApplyReport(p, l.now())
				own.Conclude(l.now())
				return nil
			})
		}
	case r.hasNews():
		err = r.flush(ctx)
	}
	if err != nil {
		return nil, err
	}
	for _, at := range current().Held() {
		if selects(at.Owner, at.Symbol) {
			reading, cancel := context.WithTimeout(ctx, timing.Read)
			unread := follow(reading, at)
			cancel()
			all = append(all, current().HoldingAt(at))
			all[len(all)-1].Unread = unread
		}
	}
	return all, nil
}

// KnownModes returns the modes of an account that a node has stored last, or nil.
func (l *Ledger) KnownModes(ctx context.Context, of credential.Handle) []string {
	_ = l.replica(of).reload(ctx) // otherwise the copy counts
	return l.Book(of).Modes
}

// StoreModes stores the modes of an account for other nodes. These can read them too, so a failure does not matter.
func (l *Ledger) StoreModes(ctx context.Context, of credential.Handle, modes []string) {
	if !slices.Equal(modes, l.Book(of).Modes) && !l.cfg.Outage.IsSeparated() {
		ctx, cancel := context.WithTimeout(ctx, timing.Tick) // an exit waits, and the quorum may just have been lost
		defer cancel()
		_ = l.replica(of).update(ctx, func(b *book.Book) error { b.Modes = modes; return nil })
	}
}
