package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/core/problem"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Status is what Warder knows about an account.
type Status struct {
	ReadAt      time.Time     // zero if the account was never read
	Interval    time.Duration // between readings while bots trade; 0 if the account was never read
	Unread      error         // why a refresh has failed
	Positions   []Position    // of all bots together, sorted
	OfBots      []Position    // each bot's part of the spot positions, sorted
	Coins       []Coins       // sorted
	Loss        money.Amount
	LossSince   time.Time // zero without a loss limit
	LossHistory []Sample  // since LossSince, as far as this node has seen it; the caller must not change it
	// Notices tell the owner what has happened in the account without the bots, and which command helps.
	Notices []string
	Missing []MissingCoins // among the notices
	// Inflow is the net inflow from a start that moves on every few minutes. It is zero without a loss limit.
	Inflow money.Amount
	// LacksBalances means that bots have coins, and that the last readings could not compare them with the balances.
	LacksBalances bool
}

// Position is what counts against position limits in one slot.
type Position struct {
	Exposure
	UnknownOutcome money.Amount // the part of Value for orders without an ID, and for those that a dead node may have sent
}

// positions sums up the record for each slot, in a fixed order. group returns the slot for which a value counts, or false to leave it out.
func (r *record) positions(group func(Slot) (Slot, bool)) []Position {
	sums := map[Slot]Position{}
	count := func(e Exposure, unknown money.Amount) {
		if slot, counts := group(e.Slot); counts && (!e.Value.IsZero() || !unknown.IsZero()) {
			sum := sums[slot]
			sums[slot] = Position{Exposure{slot, sum.Value.Add(e.Value)}, sum.UnknownOutcome.Add(unknown)}
		}
	}
	for _, e := range r.exposures() {
		count(e, zero)
	}
	for _, o := range r.Orders {
		if o.ID == "" {
			count(Exposure{Slot: o.Slot}, o.exposure())
		}
	}
	return slices.SortedFunc(maps.Values(sums), func(a, b Position) int { return cmp.Compare(fmt.Sprint(a.Slot), fmt.Sprint(b.Slot)) })
}

// Coins are a bot's own coins of a spot symbol.
type Coins struct {
	Owner            identity.Principal
	Symbol           string
	Qty, InOpenSales money.Amount
	Unconfirmed      money.Amount // the value of orders whose end is unknown
	Oversold         money.Amount // what the bot has sold beyond its confirmed coins
	Credit           money.Amount // what it has ordered and not sold, where Warder does not follow its orders
	InDoubt          money.Amount // what its sales in doubt can turn out to have oversold
}

func (r *record) describe(c *coins) Coins {
	described := Coins{c.Owner, c.Symbol, c.Qty, r.inOpenSales(c.Owner, c.Symbol), c.Unconfirmed, c.Oversold, c.Credit, c.Overdrawn}
	if !c.DoubtPrice.IsZero() {
		described.InDoubt = described.InDoubt.Add(r.uncovered(c))
	}
	return described
}

// Status returns the state of an account. With refresh, it first reads the account, unless the last reading cannot be outdated.
func (l *Ledger) Status(ctx context.Context, of credential.Handle, refresh bool) (s Status, err error) {
	b := l.book(of)
	if err := b.reload(ctx); err != nil {
		return s, err
	}
	needs := l.cfg.Needs(of)
	if refresh && (b.mayHaveChanged() || needs != nil && needs.Scope != b.current().Reading.Scope) {
		s.Unread = b.read(ctx)
	}
	b.mu.Lock()
	r, samples := b.copy, b.history.samples
	b.mu.Unlock()
	s.ReadAt, s.Interval, s.Notices = r.Reading.Began, r.Reading.Interval, r.notices(l.cfg.Clock())
	s.Missing, s.Inflow = r.missingCoins(), r.Day.Inflow
	s.LacksBalances = r.hasBalancesFeature && r.Reading.Began.Sub(r.Balances.At) > balancesLife && slices.ContainsFunc(r.Coins, (*coins).mayHaveCoins)
	s.Positions = r.positions(func(slot Slot) (Slot, bool) { return Slot{Symbol: slot.Symbol, Kind: slot.Kind, Side: slot.Side}, true })
	s.OfBots = r.positions(func(slot Slot) (Slot, bool) {
		return slot, slot.Kind == trade.Spot && slot.Owner != identity.Principal{}
	})
	if needs != nil && !needs.MaxLoss.IsZero() {
		s.Loss, s.LossSince, s.LossHistory = r.Day.Loss, r.Day.Began, samples
	}
	for _, c := range r.Coins {
		if !c.Qty.IsZero() || !c.Unconfirmed.IsZero() || !c.Oversold.Add(c.DoubtPrice).Add(c.Credit).IsZero() {
			s.Coins = append(s.Coins, r.describe(c))
		}
	}
	slices.SortFunc(s.Coins, func(a, b Coins) int { return cmp.Compare(a.Symbol+" "+a.Owner.String(), b.Symbol+" "+b.Owner.String()) })
	return s, nil
}

// LastKnown returns what counts against position limits, and the day's loss, from this node's copy of the record. It does not wait.
func (l *Ledger) LastKnown(of credential.Handle) ([]Exposure, money.Amount) {
	r := l.book(of).current()
	return r.exposures(), r.Day.Loss
}

// ErrNoSpotSymbol means that coins cannot be assigned, because the broker has no price for the symbol in a spot market.
var ErrNoSpotSymbol = problem.Public(problem.InvalidArgument, "cannot assign the coins")

// Assign sets a bot's own coins of a symbol, and returns them with their quantity before. The change is neither a gain nor a loss.
func (l *Ledger) Assign(ctx context.Context, of credential.Handle, owner identity.Principal, name string, qty money.Amount) (now Coins, before money.Amount, err error) {
	b := l.book(of)
	if err := b.reload(ctx); err != nil {
		return now, before, err
	}
	if err := b.followKey(ctx); err != nil && qty.Sign() > 0 {
		return now, before, fmt.Errorf("%w of %s: %s", ErrNoSpotSymbol, name, err) //nolint:errorlint // the caller gets only this package's error
	}
	at, price := place{Slot: Slot{Owner: owner, Symbol: name}}, zero
	if known := b.current().findCoins(owner, name); known == nil || qty.Sign() > 0 { // coins can be taken away although the broker does not answer
		if at, price, err = b.findSpotSymbol(ctx, at); err != nil {
			return now, before, err
		}
	}
	if b.usesOnlyCredit(ctx) {
		return b.assignCredit(ctx, at, qty)
	}
	err = b.update(ctx, func(_ *kv.Tx, r *record) error {
		if !r.canStore(qty) {
			return ErrWideAmount
		}
		c := r.getOrAddCoins(at)
		value := valueAt(price, qty)
		if c.Qty.Sign() > 0 { // at the price with which the loss was last counted
			value = scale(c.Value, qty, c.Qty)
		}
		before, c.Cash = c.Qty, c.Cash.Add(c.Value.Sub(value))
		c.Qty, c.Value, c.Unconfirmed, c.surplus = qty, value, zero, surplus{DoubtPrice: c.DoubtPrice}
		r.clearDoubts()
		if last := r.lastBalance(c.Symbol); last != nil {
			last.othersPeak = othersPeak{}
		}
		r.Notices = slices.DeleteFunc(r.Notices, func(n notice) bool { return n.Text == c.Stopped })
		c.Stopped, c.Missing, now = "", missing{}, r.describe(c)
		return nil
	})
	return now, before, err
}

// findSpotSymbol returns the place with the broker's spelling of its symbol and its market, and its price.
func (b *book) findSpotSymbol(ctx context.Context, at place) (found place, price money.Amount, err error) {
	reader, profile, err := b.cfg.Open(ctx, b.of)
	if err != nil {
		return at, price, err
	}
	pair := symbol.Parse(at.Symbol)
	err = errors.New("Warder does not follow spot orders at " + profile.Title)
	for _, market := range marketsOf(reader, profile, trade.Spot) {
		for _, name := range slices.Compact([]string{market.Spell(pair.Base, pair.Quote), at.Symbol}) {
			if !isSamePair(name, at.Symbol) || pair.IsContract || profile.Account.FollowsSpot() && !profile.Account.FollowsMarket(market.Name) {
				continue
			}
			if price, err = b.cfg.Prices.Price(b.cfg.WithKey(ctx, b.of), market, name); err == nil {
				at.Symbol, at.Market = name, market.Name
				return at, price, nil
			}
		}
	}
	return at, price, fmt.Errorf("%w of %s: %s", ErrNoSpotSymbol, at.Symbol, err) //nolint:errorlint // the caller gets only this package's error
}

// marketsOf returns an account's markets of some kinds, in the order of the kinds.
func marketsOf(reader Account, profile *broker.Profile, kinds ...trade.MarketKind) (found []*trade.Market) {
	for _, kind := range kinds {
		for _, name := range slices.Sorted(maps.Keys(profile.Markets)) {
			if market := reader.Market(name); market != nil && market.Kind == kind {
				found = append(found, market)
			}
		}
	}
	return found
}

// FindRevocations reports the coins that bots have sold between two states. After a restore, they would count as the bots' own again.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return later.EachChanged(kv.K(prefix), earlier, func(item kv.Item, _ []byte) error {
		after, err := kvjson.Decode[*record](item.Value)
		if err != nil {
			return err
		}
		before, _, err := readRecord(earlier, after.Credential)
		if err != nil {
			return err
		}
		for _, c := range before.Coins {
			if left := after.findCoins(c.Owner, c.Symbol); left == nil || left.Qty.Less(c.Qty) {
				report(fmt.Sprintf("own coins of %s in %s at %s", c.Owner, c.Symbol, after.Credential), "were sold or taken away")
			}
		}
		return nil
	})
}
