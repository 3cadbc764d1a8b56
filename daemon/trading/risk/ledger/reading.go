package ledger

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/problem"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/keystore/kv"
)

const (
	// readTimeout bounds one reading.
	readTimeout = 8 * time.Second
	// freshIntervals is for how many of the broker's reading intervals a reading admits entries.
	freshIntervals = 3
	// activeTime is how long after the last entry a node reads an account at the broker's interval.
	activeTime = 5 * time.Minute
	// IdleInterval is the time between readings while no bot trades, if there is a loss limit or a spot order to follow.
	IdleInterval = time.Minute
	// maxWaiting is how many entries may wait for one reading.
	maxWaiting = 64
)

var (
	// ErrUnread means that an entry needs a fresh reading of the account, and there is none.
	ErrUnread = problem.Internal("there is no fresh reading of the account")
	// ErrBusy means that too many orders wait for the broker's answer about the account.
	ErrBusy = reader.ErrBusy
)

// Needs says what the limits of a credential need to know about its account.
type Needs struct {
	Filter    account.Filter // the symbols and kinds of markets of all limits on positions and losses
	Positions bool           // a position is limited
	MaxLoss   money.Amount   // in a day; 0 for no limit
	// ObservesLoss means that reaching MaxLoss halts nothing.
	ObservesLoss bool
	// LossFilter selects the symbols and kinds of markets whose results count for MaxLoss.
	LossFilter account.Filter
	Margin     money.Amount // for open market orders, as in [Prices]
	// Dust is the value of coins, all together, that may lack a price without failing a reading.
	Dust money.Amount
	// IsDedicated means that all coins of the symbols are the bots'.
	IsDedicated bool
	// Scope identifies what is read. A reading counts only for the scope for which it was made.
	Scope string
}

// SetScope computes Scope from the other fields.
func (n *Needs) SetScope() {
	text := fmt.Append(nil, n.Filter, n.Positions, !n.MaxLoss.IsZero(), n.LossFilter, n.Margin.Units())
	if n.IsDedicated { // a node of an earlier release must compute the same scope for a shared account
		text = append(text, " dedicated"...)
	}
	digest := sha256.Sum256(text)
	n.Scope = hex.EncodeToString(digest[:8])
}

// attempt is a try to read the account.
type attempt struct {
	began, ended time.Time
	scope        string
	err          error
}

// AdmitEntries returns nil if there is a fresh reading, and it does not show the loss limit reached. It reads the account if necessary. The
// error wraps [ErrUnread], or is [ErrTooManyOrders] or a [*LossError].
func (l *Ledger) AdmitEntries(ctx context.Context, of credential.Handle, needs *Needs) error {
	b, now := l.book(of), l.cfg.Clock()
	if err := b.followKey(ctx); err != nil {
		return fmt.Errorf("%w: %s", ErrUnread, err) //nolint:errorlint // as below
	}
	b.mu.Lock()
	r := b.copy
	b.lastEntry = now
	b.mu.Unlock()
	err := r.admitsEntries(needs, now)
	if err == nil {
		return nil
	}
	if err := b.reload(ctx); err != nil {
		return err
	}
	if b.current().admitsEntries(needs, now) != nil {
		if b.current().Day.IsHalted { // an operator has resumed trading, or the order would not have come this far
			l.NoteChange(of)
		}
		if err := b.read(ctx); errors.Is(err, ErrBusy) {
			return err
		} else if err != nil {
			return fmt.Errorf("%w: %s", ErrUnread, err) //nolint:errorlint // the kind of the broker's error must not decide what the bot is told
		}
	}
	return b.current().admitsEntries(needs, l.cfg.Clock())
}

func (r *record) admitsEntries(needs *Needs, now time.Time) error {
	if r.Reading.Scope != needs.Scope || now.Sub(r.Reading.Began).Abs() > freshIntervals*r.Reading.Interval {
		return ErrUnread
	}
	if !needs.MaxLoss.IsZero() && !r.Day.Loss.Less(needs.MaxLoss) {
		return &LossError{r.Day.Loss}
	}
	if len(r.Orders) >= MaxOrders {
		return ErrTooManyOrders
	}
	return nil
}

// mayHaveChanged reports whether a new reading could show less than the last one.
func (b *book) mayHaveChanged() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.hasChanged || b.cfg.Clock().Sub(b.copy.Reading.Began).Abs() >= b.copy.Reading.Interval*2/5
}

// isReadingDue reports whether this node should read the account although no order waits for it.
func (b *book) isReadingDue(now time.Time) bool {
	needs := b.cfg.Needs(b.of)
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.copy
	interval := cmp.Or(r.Reading.Interval, IdleInterval)
	age, sinceAttempt := now.Sub(r.Reading.Began).Abs(), now.Sub(b.lastRead.began).Abs()
	if r.Reading.By != b.process { // the node that has read last goes on, so that two nodes do not read at once
		age -= 2 * tick
	}
	hasUnreadFill := b.lastFill.After(r.Reading.Began) && now.Sub(b.lastFill) < activeTime && (needs != nil || len(r.Orders) > 0)
	if hasUnreadFill || needs != nil && now.Sub(b.lastEntry) < activeTime {
		return age >= interval && sinceAttempt >= interval/2
	}
	if !b.cfg.IsLeader() {
		return false
	}
	if len(r.Orders) > maxUnlimited/2 {
		return min(age, sinceAttempt) >= interval
	}
	if needs != nil && r.hasDifference() {
		return min(age, sinceAttempt) >= max(interval, balancesLife/2)
	}
	hasCoins := r.hasBalancesFeature && slices.ContainsFunc(r.Coins, (*coins).mayHaveCoins)
	hasOldOrder := slices.ContainsFunc(r.Orders, func(o *order) bool { return now.Sub(o.Sent) >= IdleInterval })
	return (hasOldOrder || needs != nil && (hasCoins || !needs.MaxLoss.IsZero())) && min(age, sinceAttempt) >= max(interval, IdleInterval)
}

// read reads the account and stores the result. Callers that arrive during a reading share the next one. After a failure, the broker is not
// asked again for a moment.
func (b *book) read(ctx context.Context) error {
	return b.readUntil(ctx, context.WithoutCancel(ctx)) // other orders wait for the result
}

// readUntil is read. ctx ends the wait for another reading, and work ends this one.
func (b *book) readUntil(ctx, work context.Context) error {
	defer b.waiting.Add(-1)
	if b.waiting.Add(1) > maxWaiting {
		return ErrBusy
	}
	asked := b.cfg.Clock()
	if err := b.reading.take(ctx); err != nil {
		return err
	}
	defer b.reading.end()
	needs := cmp.Or(b.cfg.Needs(b.of), &Needs{})
	b.mu.Lock()
	last, hasChanged := b.lastRead, b.hasChanged
	isRecent := last.scope == needs.Scope && b.cfg.Clock().Sub(last.ended).Abs() < tick
	isShared := isRecent && (last.err != nil || !hasChanged || last.began.After(asked))
	if !isShared {
		b.hasChanged = false
	}
	b.mu.Unlock()
	if isShared {
		return last.err
	}
	next := attempt{began: b.cfg.Clock(), scope: needs.Scope}
	readCtx, cancel := context.WithTimeout(work, readTimeout)
	defer cancel()
	next.err = b.readAndStore(readCtx, needs)
	if next.ended = b.cfg.Clock(); next.err != nil && last.err == nil && work.Err() == nil && !errors.Is(next.err, credential.ErrNotFound) { // a limit can outlive its credential
		b.cfg.Logger.WarnContext(ctx, "cannot read an account; entries that need the reading are refused", "credential", b.of, "error", next.err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lastRead = next
	return next.err
}

// snapshot is everything that one reading has found.
type snapshot struct {
	reading
	orders    orderReport
	entries   []valuedOrder // the open orders that can increase a position
	coinPrice map[string]money.Amount
	unpriced  []string // the symbols of the coins that have left the limits, and of dust without a price
	delisted  []string // the symbols of the dust and the common coins that have lost their price
	equity    *equityReading

	needs            *Needs
	key              key
	balances         *balanceReading // nil if they were not read
	unreadBalances   error
	positions        map[string]money.Amount // by [sizeKey]; negative for a short one
	feePrice         map[feePair]money.Amount
	lastCancellation time.Time
}

type valuedOrder struct {
	Exposure
	id string
}

func (b *book) readAndStore(ctx context.Context, needs *Needs) error {
	reader, profile, err := b.cfg.Open(ctx, b.of)
	if err != nil {
		return err
	}
	ctx = b.cfg.WithKey(ctx, b.of)
	if err := b.update(ctx, func(*kv.Tx, *record) error { return nil }); err != nil { // so that this node's last orders are looked up too
		return err
	}
	if err := b.identifyKey(ctx); err != nil {
		return err
	}
	before := b.current()
	s := &snapshot{reading: reading{Began: b.cfg.Clock(), Scope: needs.Scope, By: b.process, Interval: b.nextInterval(profile, needs)}}
	s.orders.began, s.needs, s.key = s.Began, needs, before.Key
	// Prices come before balances, because a split changes both. Balances come before orders, so they show no sale that the orders lack.
	priceErr := b.readCoinPrices(ctx, reader, needs, before, s)
	if err := b.readBalances(ctx, reader, profile, before, s); err != nil {
		return err
	}
	// Orders come before positions. An order that is filled in between then counts twice, and not never.
	if err := b.readOrders(ctx, reader, needs, before, s); err != nil {
		return err
	}
	if err := b.readPositions(ctx, reader, needs, s); err != nil {
		return err
	}
	if priceErr != nil {
		return errors.Join(priceErr, b.storeWithoutPrices(ctx, s))
	}
	if !needs.MaxLoss.IsZero() {
		b.readFeePrices(ctx, reader, profile, before, s)
		if err := b.readEquityForLoss(ctx, reader, profile, needs, before, s); err != nil {
			return err
		}
	}
	b.mu.Lock()
	s.lastCancellation = b.lastCancellation
	b.mu.Unlock()
	return b.update(ctx, func(tx *kv.Tx, r *record) error {
		defer b.logNotices(tx, r)
		return b.store(tx, r, needs, s)
	})
}

// storeWithoutPrices stores the orders and balances of a snapshot that lacks a price. The coins without it may have left the account, as
// after a conversion.
func (b *book) storeWithoutPrices(ctx context.Context, s *snapshot) error {
	return b.update(ctx, func(tx *kv.Tx, r *record) error {
		if r.Key == s.key {
			r.applyReport(&s.orders, b.cfg.Clock())
			r.compareBalances(s)
			b.logNotices(tx, r)
		}
		return nil
	})
}

func (b *book) readOrders(ctx context.Context, reader Account, needs *Needs, r *record, s *snapshot) (err error) {
	filter := filterFor(r.Orders)
	if needs.Positions {
		filter = account.Filter{Symbols: slices.Concat(needs.Filter.Symbols, filter.Symbols), Kinds: needs.Filter.Kinds}
		for _, o := range r.Orders {
			if len(filter.Kinds) > 0 {
				filter.Kinds = appendNew(slices.Clip(filter.Kinds), o.Kind)
			}
		}
	}
	if len(filter.Symbols) == 0 {
		return nil
	}
	if s.orders.open, err = reader.OpenOrders(ctx, filter); err != nil {
		return fmt.Errorf("open orders: %w", err)
	}
	_ = s.orders.lookUp(ctx, reader, r.Orders) // an order that was not looked up keeps counting in full
	for i := range s.orders.open {
		o := &s.orders.open[i]
		isFollowed := o.Kind == trade.Spot && r.findSpotOrder(o.Symbol, o.ID) != nil
		if !needs.Positions || isFollowed || o.Effect == trade.Reduces || o.Kind == trade.Spot && o.Side == sell || slices.Contains(r.Modes, o.ReducesInMode) {
			continue
		}
		value, err := UnfilledValue(ctx, b.cfg.Prices, o, needs.Margin)
		if err != nil {
			return err
		}
		for _, side := range Sides(o.Side) {
			s.entries = append(s.entries, valuedOrder{Exposure{Slot{Symbol: o.Symbol, Kind: o.Kind, Side: side}, value}, o.ID})
		}
	}
	return nil
}

// UnfilledValue returns the most that the rest of an open order can cost.
func UnfilledValue(ctx context.Context, prices Prices, o *trade.ListedOrder, margin money.Amount) (money.Amount, error) {
	if o.NoValue || o.Qty.IsZero() && o.Notional.IsZero() {
		return zero, fmt.Errorf("the exchange does not say how much the order or strategy %s for %s (%s) can cost; stop it at the exchange", o.ID, o.Symbol, o.List)
	}
	value, err := prices.Value(ctx, o.OrderFacts, margin)
	if err != nil {
		return zero, fmt.Errorf("the open order %s for %s: %w", o.ID, o.Symbol, err)
	}
	return value.Sub(scale(value, money.Min(o.Filled, o.Qty), o.Qty)), nil
}

// Sides returns the sides on which an order counts: its own, or both if it is unknown.
func Sides(side string) []string {
	if side == "" {
		return []string{buy, sell}
	}
	return []string{side}
}

func (b *book) readPositions(ctx context.Context, reader Account, needs *Needs, s *snapshot) error {
	if !needs.Positions {
		return nil
	}
	positions, err := reader.Positions(ctx, needs.Filter)
	if err != nil {
		return fmt.Errorf("positions: %w", err)
	}
	s.positions = map[string]money.Amount{}
	for _, p := range positions {
		key := sizeKey(p.Symbol, p.Kind)
		s.positions[key] = s.positions[key].Add(signed(p.Qty, p.Side))
		value, err := b.cfg.Prices.Worth(ctx, p.OrderFacts)
		if err != nil {
			return fmt.Errorf("the position in %s: %w", p.Symbol, err)
		}
		s.addExposure(Exposure{Slot{Symbol: p.Symbol, Kind: p.Kind, Side: p.Side}, value})
	}
	return nil
}

func (r *reading) addExposure(e Exposure) {
	if i := slices.IndexFunc(r.Exposures, func(other Exposure) bool { return other.Slot == e.Slot }); i >= 0 {
		r.Exposures[i].Value = r.Exposures[i].Value.Add(e.Value)
		return
	}
	r.Exposures = append(r.Exposures, e)
}

// readCoinPrices reads the prices of the coins that bots own or are buying, for the symbols of the limits.
func (b *book) readCoinPrices(ctx context.Context, reader Account, needs *Needs, r *record, s *snapshot) error {
	markets, values, wasPriced := map[string]string{}, map[string]money.Amount{}, map[string]bool{}
	common := map[string]money.Amount{} // the value of the coins that no bot has bought; their lack of a price stops no bot
	for _, o := range r.Orders {
		if o.Kind == trade.Spot {
			markets[o.Symbol], values[o.Symbol], wasPriced[o.Symbol] = o.Market, values[o.Symbol].Add(o.exposure()), true
		}
	}
	for _, c := range r.Coins {
		if c.mayHaveCoins() {
			if markets[c.Symbol] = c.Market; c.isCommon() {
				common[c.Symbol] = c.Value
			} else {
				values[c.Symbol] = values[c.Symbol].Add(c.Value)
			}
			wasPriced[c.Symbol] = wasPriced[c.Symbol] || !c.IsUnpriced
		}
	}
	s.coinPrice = map[string]money.Amount{}
	var dust money.Amount
	for name, market := range markets {
		isSelected := selects(needs.Filter, name, trade.Spot)
		if !isSelected {
			s.unpriced = append(s.unpriced, name)
			if !wasPriced[name] || !r.hasLeewayFeature || needs.MaxLoss.IsZero() { // otherwise the loss needs one last price
				continue
			}
		}
		price, err := b.cfg.Prices.Price(ctx, reader.Market(market), name)
		if err == nil {
			s.coinPrice[name] = price
		} else if isSelected {
			if dust = dust.Add(values[name]); needs.Dust.Less(dust) {
				return fmt.Errorf("the price of %s: %w", name, err)
			}
			if !needs.Dust.Less(common[name]) { // otherwise their next price counts for the loss
				s.unpriced = append(s.unpriced, name)
			}
			if wasPriced[name] {
				s.delisted = append(s.delisted, name)
			}
		}
	}
	return nil
}

// selects reports whether a filter, which has symbols, includes a symbol in a kind of market.
func selects(f account.Filter, name string, kind trade.MarketKind) bool {
	return (len(f.Kinds) == 0 || slices.Contains(f.Kinds, kind)) && slices.ContainsFunc(f.Symbols, func(entry string) bool { return symbol.Includes(entry, name) })
}

// store adds a snapshot to the record.
func (b *book) store(tx *kv.Tx, r *record, needs *Needs, s *snapshot) error {
	now := b.cfg.Clock()
	if r.Key.Account != s.key.Account && s.key.Account != "" {
		return errOtherKey
	}
	r.applyReport(&s.orders, now)
	if r.Reading.Began.After(s.Began) && r.Reading.Began.Sub(now) < listingDelay { // another node has stored a newer reading
		return nil
	}
	sizes := r.matchFills(s)
	if r.Reading = s.reading; len(sizes) > 0 {
		r.Reading.Sizes, r.Reading.Ended = sizes, now
	}
	r.Reading.Exposures = slices.Clone(s.Exposures)
	for _, e := range s.entries {
		if e.Kind != trade.Spot || !r.knows(e.Symbol, e.id) {
			r.Reading.addExposure(e.Exposure)
		}
	}
	r.Orders = slices.DeleteFunc(r.Orders, s.includes)
	r.revalueCoins(s)
	return b.storeLoss(tx, r, needs, s)
}

// revalueCoins brings the bots' coins and their values up to date.
func (r *record) revalueCoins(s *snapshot) {
	r.compareBalances(s)
	for _, name := range s.delisted {
		r.notify(s.Began, "%s has no price, so the bots' coins or dust of it keep their last value", name)
	}
	if errors.Is(s.unreadBalances, account.ErrNoAccess) {
		r.notify(s.Began, "the key may not read balances, so Warder does not notice if the bots' coins leave the account; give the key that right")
	}
	for _, c := range r.Coins {
		c.payOtherFees(s)
		if price, isKnown := s.coinPrice[c.Symbol]; isKnown && !r.keepsValue(c, price) {
			before := c.Value
			if c.Value = valueAt(price, c.Qty); c.IsUnpriced {
				c.Cash = c.Cash.Add(before).Sub(c.Value)
			}
		}
		c.IsUnpriced = r.hasLeewayFeature && slices.Contains(s.unpriced, c.Symbol)
	}
}

// includes reports whether the snapshot shows all that an order for futures or margin can add to a position.
func (s *snapshot) includes(o *order) bool {
	switch {
	case o.Kind == trade.Spot || o.awaitsPosition(s.Began):
		return false
	case o.ID == "":
		return s.Began.Sub(o.lastArrival()) > listingDelay
	case s.Began.Sub(o.Seen) >= listingDelay:
		return true
	}
	return !o.Amends && slices.ContainsFunc(s.entries, func(e valuedOrder) bool {
		return e.id == o.ID && e.Kind == o.Kind && e.Side == o.Side && isSamePair(e.Symbol, o.Symbol) && s.Began.After(o.Seen)
	})
}
