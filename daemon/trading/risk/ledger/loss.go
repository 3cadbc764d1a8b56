package ledger

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/journal"
	"warder/keystore/kv"
)

// LossError means that the last reading shows the daily loss limit reached.
type LossError struct{ Loss money.Amount }

func (e *LossError) Error() string { return "the daily loss limit is reached" }

// day counts the loss of one day in UTC: the worth at its start, plus the net inflow, minus the worth now. The worth is the account's equity,
// plus the result of the bots' spot orders if the equity does not include that.
type day struct {
	Scope string    `json:"scope"` // what the worth is made of; a change starts a new count, to which the loss so far carries over
	Began time.Time `json:"began"`
	// Start is the valuation from which the inflow is read. It moves on to Next, an earlier reading, so that the broker's ledger stays short.
	Start valuation    `json:"start"`
	Next  valuation    `json:"next,omitzero"`
	Last  valuation    `json:"last"` // of the latest reading
	Loss  money.Amount `json:"loss"`
	// Carried is the loss before Start, on the same day.
	Carried money.Amount `json:"carried,omitzero"`
	// Inflow is the net inflow since Start, as the broker reported it at FlowsRead.At. FlowsRead.Worth is the equity at that time.
	Inflow    money.Amount `json:"inflow,omitzero"`
	FlowsRead valuation    `json:"flows_read,omitzero"`
	// Unpriced has the deposits since Start that Inflow lacks, by asset. It needs the feature [version.AccountBalances].
	Unpriced map[string]money.Amount `json:"unpriced,omitempty"`
	// IsHalted means that Warder has halted the credential. When an operator resumes, the count begins again.
	IsHalted bool `json:"halted,omitempty"`
}

type valuation struct {
	At    time.Time    `json:"at"`
	Worth money.Amount `json:"worth"`
}

// longestGap is how old the last reading of a day may be to serve as the start of the next day. So what is lost during an outage counts.
// Some brokers list transfers for only a day at once.
const longestGap = 24 * time.Hour

// continued returns the count as it goes on at a time. ok is false if it must begin with the reading of that time.
func (d day) continued(scope string, now time.Time) (next day, ok bool) {
	isSameDay := d.Last.At.UTC().Truncate(24 * time.Hour).Equal(now.UTC().Truncate(24 * time.Hour))
	next = day{Scope: scope, IsHalted: d.IsHalted}
	switch {
	case d.Scope == scope && isSameDay:
		return d, true
	case isSameDay:
		next.Carried, next.Began = d.Loss, d.Began
	case d.Scope == scope && now.Sub(d.Last.At) < longestGap:
		next.Start, next.Began = d.Last, d.Last.At
		return next, true
	}
	return next, false
}

// equityReading is the part of a snapshot that the loss needs.
type equityReading struct {
	trade.Equity
	at     time.Time
	scope  string
	since  time.Time // the start of inflow; zero if the count begins with this reading
	inflow money.Amount
	// unpriced has the deposits that inflow lacks, by asset.
	unpriced map[string]money.Amount
	// hasAllCoins means that the worth has the coins of all symbols. So the scope, and the count, outlast a change of the limit's symbols.
	hasAllCoins bool
	// flowsRead is the time and the equity at which inflow was read.
	flowsRead valuation
	// inflowSinceNext is the part of inflow after day.Next. It is set if the count can move on to that valuation.
	inflowSinceNext   *money.Amount
	unpricedSinceNext map[string]money.Amount // the same part of unpriced
	// history has the earlier losses that this node has seen.
	history lossHistory
}

// startStep is how old a valuation must be to become the start. The broker's ledger then has all entries before it.
const startStep = 10 * time.Minute

// Brokers that allow a reading only less often than cheapInterval have small rate limits. There, the inflow is read once in a [slowInterval], unless the
// equity moves by more than a tenth of the loss limit.
const cheapInterval = 5 * time.Second

// readEquityForLoss reads the equity and the inflow. A transfer between the two requests looks like a loss, so it reads both again before
// that leads to a halt. It does the same after a deposit without a price, which the equity must include.
func (b *book) readEquityForLoss(ctx context.Context, reader Account, profile *broker.Profile, needs *Needs, r *record, s *snapshot) (err error) {
	if s.equity, err = b.readEquity(ctx, reader, profile, needs, r.Day, r.hasLeewayFeature); err != nil {
		return err
	}
	if r.Day.IsHalted || s.equity.since.IsZero() {
		return nil
	}
	next, err := r.clone()
	if err != nil {
		return err
	}
	next.applyReport(&s.orders, b.cfg.Clock())
	next.revalueCoins(s)
	if next.countLoss(needs, s.equity); !next.Day.Loss.Less(needs.MaxLoss) && !needs.ObservesLoss || len(r.Day.newDeposits(s.equity)) > 0 {
		count := r.Day
		count.FlowsRead, count.Unpriced = valuation{}, s.equity.unpriced
		if again, err := b.readEquity(ctx, reader, profile, needs, count, r.hasLeewayFeature); err == nil { // otherwise the first reading counts
			s.equity = again
		}
	}
	return nil
}

func (r *record) clone() (next *record, err error) {
	text, err := json.Marshal(r)
	if err == nil {
		next = &record{hasWideFeature: true, hasLeewayFeature: r.hasLeewayFeature, hasBalancesFeature: r.hasBalancesFeature} // the copy is not stored
		err = json.Unmarshal(text, next)
	}
	return next, err
}

func (b *book) readEquity(ctx context.Context, reader Account, profile *broker.Profile, needs *Needs, before day, hasAllCoins bool) (e *equityReading, err error) {
	b.mu.Lock()
	e = &equityReading{at: b.cfg.Clock(), hasAllCoins: hasAllCoins, history: b.history}
	b.mu.Unlock()
	// The equity of a unified account also moves with the owner's coins, so it does not count for a bot that only trades spot.
	filter := needs.LossFilter
	if len(filter.Kinds) == 0 {
		filter.Kinds = trade.MarketKinds()
	}
	filter.Kinds = slices.DeleteFunc(slices.Clone(filter.Kinds), func(kind trade.MarketKind) bool { return kind == trade.Spot })
	hasEquity := false
	for name, market := range profile.Markets {
		hasEquity = hasEquity || profile.Account.HasEquity(name) && len(filter.Kinds) > 0 && (market.Kind == trade.Spot || slices.Contains(filter.Kinds, market.Kind))
	}
	if hasEquity {
		e.Equity, err = reader.Equity(ctx, filter)
		if hasEquity = !errors.Is(err, account.ErrUnsupported); hasEquity && err != nil { // some environments have only spot
			return nil, fmt.Errorf("equity: %w", err)
		}
	}
	if e.scope = fmt.Sprint(needs.LossFilter, e.IncludesSpot, e.Markets); hasAllCoins {
		e.scope = fmt.Sprint(e.IncludesSpot, e.Markets)
	}
	count, isContinued := before.continued(e.scope, e.at)
	if !isContinued {
		return e, nil
	}
	if e.since = count.Start.At; !hasEquity {
		return e, nil
	}
	moved := e.Value.Sub(count.FlowsRead.Worth).Abs()
	if interval := b.current().Reading.Interval; interval > cheapInterval && e.at.Sub(count.FlowsRead.At) < slowInterval(interval) && !needs.MaxLoss.Less(moved.Mul(money.Int(10))) {
		e.inflow, e.flowsRead, e.unpriced = count.Inflow, count.FlowsRead, count.Unpriced
		return e, nil
	}
	e.flowsRead = valuation{e.at, e.Value}
	inflowSince := func(start valuation) (money.Amount, error) {
		unpriced := map[string]money.Amount{}
		if start == count.Start {
			e.unpriced = unpriced
		}
		if start == count.Next {
			e.unpricedSinceNext = unpriced
		}
		return b.readInflow(ctx, reader, profile, filter, start.At, e.Coins, count.Unpriced, unpriced)
	}
	if count.Next.At.IsZero() || e.at.Sub(count.Next.At) < startStep {
		e.inflow, err = inflowSince(count.Start)
		return e, err
	}
	recent, err1 := inflowSince(count.Next)
	e.inflow, err = inflowSince(count.Start)
	if again, err2 := inflowSince(count.Next); err1 == nil && err2 == nil && again == recent { // no transfer came in between
		e.inflowSinceNext = &recent
	}
	return e, err
}

// readInflow returns the net inflow since a time, in dollars. Where the markets have no price, the broker's valuation in held counts.
// It adds the deposits without both to unpriced. An asset of known has had no price, and keeps having none: its deposits are already discounted.
func (b *book) readInflow(ctx context.Context, reader Account, profile *broker.Profile, filter account.Filter, since time.Time,
	held map[string]trade.Valuation, known, unpriced map[string]money.Amount,
) (inflow money.Amount, err error) {
	flows, err := reader.Flows(ctx, filter, since)
	if err != nil {
		return zero, fmt.Errorf("deposits and transfers: %w", err)
	}
	for _, flow := range flows {
		_, hasNoPrice := known[flow.Asset]
		if _, isNew := unpriced[flow.Asset]; !hasNoPrice && !isNew {
			value, err := b.convert(ctx, reader, profile, flow.Asset, flow.Amount, "USD")
			if v, isHeld := held[flow.Asset]; err != nil && isHeld {
				value, err = scale(v.Dollars, flow.Amount, v.Amount), nil
			}
			if err != nil && flow.Amount.Sign() > 0 && (ctx.Err() != nil || !b.current().hasBalancesFeature) { // the inflow could hide a loss
				return zero, fmt.Errorf("the value of a deposit of %s: %w", flow.Asset, err)
			}
			if inflow = inflow.Add(value); err == nil {
				continue
			}
		}
		if flow.Amount.Sign() > 0 {
			unpriced[flow.Asset] = unpriced[flow.Asset].Add(flow.Amount)
		}
	}
	return inflow, nil
}

// countLoss brings the day's loss up to date.
func (r *record) countLoss(needs *Needs, e *equityReading) {
	now := valuation{At: e.at, Worth: e.Value}
	for _, c := range r.Coins {
		if !e.IncludesSpot && (e.hasAllCoins || selects(needs.LossFilter, c.Symbol, trade.Spot)) {
			now.Worth = now.Worth.Add(c.Value).Add(c.Cash)
		}
	}
	d, isContinued := r.Day.continued(e.scope, e.at)
	lastLoss := e.history.highestSince(&d, d.FlowsRead.At.Add(-longestLedgerLag))
	switch {
	case !isContinued:
		d.Start, d.Began = now, cmp.Or(d.Began, now.At)
	case !d.Start.At.Equal(e.since): // another node has moved the start during this reading
		return
	default:
		d.Inflow, d.FlowsRead = e.inflow, e.flowsRead
	}
	unpriced := e.unpriced
	if recent := e.inflowSinceNext; recent != nil && isContinued {
		d.Carried = d.Carried.Add(d.Inflow.Sub(*recent)).Add(d.Start.Worth.Sub(d.Next.Worth))
		d.Start, d.Inflow, d.Next, unpriced = d.Next, *recent, valuation{}, e.unpricedSinceNext
	}
	d.Next = cmp.Or(d.Next, now)
	d.Last, d.Loss = now, d.Carried.Add(d.Inflow).Add(d.Start.Worth.Sub(now.Worth))
	r.discountDeposits(&d, e, lastLoss)
	d.Unpriced = unpriced
	r.Day = d
}

// storeLoss counts the loss, and halts the credential if it has reached the limit.
func (b *book) storeLoss(tx *kv.Tx, r *record, needs *Needs, s *snapshot) error {
	last := r.Day.reading()
	if needs.MaxLoss.IsZero() {
		journal.AddReading(tx, b.of, last, journal.Reading{})
		r.Day = day{}
		return nil
	}
	if !r.canStore(s.equity.Value, s.equity.inflow) {
		return fmt.Errorf("the equity is too large: %w", ErrWideAmount)
	}
	if r.Day.IsHalted {
		if isHalted, err := b.cfg.IsHalted(tx, b.of); err != nil {
			return err
		} else if !isHalted { // the day's result must not lack what has happened since the last reading
			r.countLoss(needs, s.equity)
			journal.AddReading(tx, b.of, last, r.Day.reading())
			last, r.Day = r.Day.reading(), day{}
		}
	}
	r.countLoss(needs, s.equity)
	if journal.AddReading(tx, b.of, last, r.Day.reading()); r.Day.Loss.Less(needs.MaxLoss) || r.Day.IsHalted || needs.ObservesLoss {
		return nil
	}
	r.Day.IsHalted = true
	return b.cfg.Halt(tx, b.of, r.Day.Loss, needs)
}
