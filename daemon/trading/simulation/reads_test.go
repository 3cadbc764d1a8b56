package simulation_test

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/market"
)

// The parts of the exchange's API. They lag and fail apart. In futures, "balances" is the equity.
var parts = []string{"open", "lookups", "history", "balances", "positions", "flows"}

var errRead = errors.New("the exchange does not answer")

// api is what the exchange says to the nodes. It draws no random numbers, because lookups run in parallel.
type api struct {
	*world
	lags map[string]lag
	// failsUntil and hangsUntil are by part. "" stands for all parts.
	failsUntil, hangsUntil map[string]time.Time
	emptyUntil             map[string]time.Time
	frozen                 map[string]period // a part shows the start of its period
	unpricedUntil          [symbolCount]time.Time
	// meanwhile happens right after the next read of a part, between two requests of a reading.
	meanwhile    map[string]func()
	hangUp       chan struct{} // nil while no read may hang
	lastBalances time.Time
	// Only endings change these. extra is a part of the equity that belongs to no fill and no transfer.
	accountID, wallets string
	extra              float64
	deposit            trade.Flow
	deposited          time.Time
	spot               *trade.Market // beside futures
	lacksFeePrice      bool

	rotations uint64    // of the key
	lastRead  time.Time // of the open orders

	mu         sync.Mutex // held by lookups while they note what they have stated
	lastLookup time.Time
}

// lag says that a part shows the state of some time ago. It never goes back behind what it has shown.
type lag struct {
	by    time.Duration
	shown time.Time
}

// shownTime returns the time whose state a part shows.
func (a *api) shownTime(part string) time.Time {
	l := a.lags[part]
	return latest(l.shown, time.Now().Add(-l.by))
}

func (a *api) isFailing() bool {
	for _, until := range a.failsUntil {
		if time.Now().Before(until) {
			return true
		}
	}
	return false
}

// read returns the time whose state a part shows. A read hangs only for a bot's request: the nodes tick one after the other, so one would
// stop all others.
func (a *api) read(ctx context.Context, part string) (shown time.Time, err error) {
	now := time.Now()
	if !now.Before(a.failsUntil[part]) && !now.Before(a.failsUntil[""]) {
		return a.misstate(part), ctx.Err()
	}
	if a.hangUp != nil && (now.Before(a.hangsUntil[part]) || now.Before(a.hangsUntil[""])) {
		select {
		case <-ctx.Done():
			return shown, ctx.Err()
		case <-a.hangUp:
		}
	}
	return shown, errRead
}

// misstate returns the time whose state a part shows, with its faults. The account was empty at the zero time.
func (a *api) misstate(part string) time.Time {
	shown, frozen, isEmpty := a.shownTime(part), a.frozen[part], time.Now().Before(a.emptyUntil[part])
	if isFrozen := frozen.has(time.Now()); (isEmpty || isFrozen && frozen != a.truth.stalled) && (part == "positions" || part == "open") {
		a.truth.misled = time.Now()
	}
	switch {
	case isEmpty && part != "balances":
		return time.Time{}
	case frozen.has(time.Now()):
		return earliest(shown, frozen.from)
	}
	return shown
}

// mayHang lets reads hang during a call. Those that outlast the call fail then, so that only one goroutine acts at a time.
func (a *api) mayHang(call func()) {
	if !a.isFailing() {
		call()
		return
	}
	a.hangUp = make(chan struct{})
	call()
	close(a.hangUp)
	synctest.Wait()
	a.hangUp = nil
}

// pass lets the time of a request pass, after the exchange has made its answer.
func (a *api) pass(part string) {
	time.Sleep(time.Millisecond)
	if act := a.meanwhile[part]; act != nil {
		delete(a.meanwhile, part)
		act()
	}
}

// withoutFees returns a state as the exchange lists it.
func (a *api) withoutFees(listed trade.ListedOrder) trade.ListedOrder {
	if a.setup.LateFees {
		listed.Fee, listed.QuoteFee, listed.OtherFee, listed.OtherFeeAsset = money.Amount{}, money.Amount{}, money.Amount{}, ""
		listed.FeesUnknown = true
	}
	return listed
}

func (a *api) OpenOrders(ctx context.Context, f account.Filter) (found []trade.ListedOrder, err error) {
	shown, err := a.read(ctx, "open")
	if err != nil {
		return nil, err
	}
	defer a.pass("open")
	a.lastRead = time.Now()
	for _, o := range a.exchange.orders {
		if listed, ok := o.stateAt(shown); ok && !listed.Ended && (len(f.Symbols) == 0 || slices.Contains(f.Symbols, listed.Symbol)) {
			found = append(found, a.withoutFees(listed))
		}
	}
	return found, nil
}

func (a *api) LookUp(ctx context.Context, _, name, id string) (trade.ListedOrder, error) {
	shown, err := a.read(ctx, "lookups")
	if err != nil {
		return trade.ListedOrder{}, err
	}
	for _, o := range a.exchange.orders {
		if o.id != id || a.symbols[o.symbol] != name {
			continue
		}
		if listed, ok := o.stateAt(shown); ok {
			a.noteLookup(o, &listed)
			return listed, nil
		}
	}
	return trade.ListedOrder{}, account.ErrNotFound
}

// noteLookup notes what a node has learned, unless a fault may keep it from storing that.
func (a *api) noteLookup(o *order, listed *trade.ListedOrder) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.lastLookup = time.Now()
	if !a.isFailing() && a.hangUp == nil && a.cluster.isWhole() && o.isAnswered {
		o.noteStated(listed)
	}
}

// Now returns the exchange's time, which the real client learns from its answers.
func (a *api) Now() time.Time { return time.Now().Add(a.setup.Skew) }

func (a *api) RecentFills(ctx context.Context, f account.Filter, since time.Time) (found []trade.ListedOrder, err error) {
	for _, name := range f.Symbols {
		listed, err := a.Recent(ctx, "", name, since)
		if err != nil {
			return nil, err
		}
		found = append(found, slices.DeleteFunc(listed, func(o trade.ListedOrder) bool { return !o.Ended })...)
	}
	return found, nil
}

func (a *api) Recent(ctx context.Context, _, name string, since time.Time) (found []trade.ListedOrder, err error) {
	shown, err := a.read(ctx, "history")
	if err != nil {
		return nil, err
	}
	for _, o := range a.exchange.orders {
		if listed, ok := o.stateAt(shown); ok && listed.Symbol == name && !o.created.Before(since) {
			found = append(found, a.withoutFees(listed))
		}
	}
	return found, nil
}

func (a *api) SearchRecent(ctx context.Context, list, name string, since time.Time, isWanted func(string) bool) []trade.ListedOrder {
	found, _ := a.Recent(ctx, list, name, since)
	return slices.DeleteFunc(found, func(o trade.ListedOrder) bool { return !isWanted(o.ID) })
}

func (a *api) Funds(ctx context.Context, assets []string) (map[string]trade.Balance, error) {
	shown, err := a.read(ctx, "balances")
	if err != nil {
		return nil, err
	}
	if a.setup.Account == "credit" {
		return nil, account.ErrUnsupported
	}
	defer a.pass("balances")
	a.lastBalances = time.Now()
	balances := map[string]money.Amount{"USDT": amount(a.exchange.cash.at(shown))}
	for symbol, coin := range coinNames {
		if !a.exchange.isFutures() && (len(assets) == 0 || slices.Contains(assets, coin)) {
			balances[coin] = amount(a.exchange.balances[symbol].at(shown))
		}
	}
	if a.spot != nil {
		balances[coinNames[0]] = amount(a.setup.Owner / firstPrices[0])
	}
	funds := map[string]trade.Balance{}
	for asset, amount := range balances {
		funds[asset] = trade.Balance{Asset: asset, Amount: amount, Free: amount}
	}
	return funds, nil
}

func (a *api) Positions(ctx context.Context, _ account.Filter) (positions []trade.Position, err error) {
	if !a.exchange.isFutures() {
		return nil, nil
	}
	shown, err := a.read(ctx, "positions")
	if err != nil {
		return nil, err
	}
	defer a.pass("positions")
	for symbol := range symbolCount {
		for _, side := range []string{buy, sell} {
			if size := a.exchange.held(symbol, side, shown); size != 0 {
				facts := a.newFacts(symbol, side)
				facts.Qty, facts.IsHedged = amount(size), false // most exchanges' positions do not say that
				positions = append(positions, trade.Position{OrderFacts: facts})
			}
		}
	}
	return positions, nil
}

func sideOf(size float64) string {
	if size < 0 {
		return sell
	}
	return buy
}

func (a *api) Equity(ctx context.Context, _ account.Filter) (trade.Equity, error) {
	shown, err := a.read(ctx, "balances")
	if err != nil {
		return trade.Equity{}, err
	}
	defer a.pass("balances")
	equity := a.exchange.cash.at(shown) + a.extra
	for symbol := range symbolCount {
		equity += a.exchange.balances[symbol].at(shown) * a.exchange.prices[symbol].at(shown)
	}
	var coins float64
	if a.setup.Unified {
		coins = a.setup.Owner / firstPrices[0]
	}
	value := coins * a.exchange.prices[0].at(shown)
	if time.Now().Before(a.emptyUntil["balances"]) {
		_, highest := a.exchange.prices[0].between(time.Time{}, time.Now())
		a.truth.noteEquity(shown, equity, 0, math.Abs(equity)+coins*highest)
		return trade.Equity{Markets: a.market.Name + a.wallets, IncludesSpot: a.setup.Unified}, nil
	}
	a.truth.noteEquity(shown, equity, equity+value, 0)
	if !a.setup.Unified {
		return trade.Equity{Value: amount(equity), Markets: a.market.Name + a.wallets}, nil
	}
	return trade.Equity{Value: amount(equity + value), Markets: a.market.Name + a.wallets, IncludesSpot: true, Coins: map[string]trade.Valuation{
		"USDT": {Amount: amount(equity), Dollars: amount(equity)}, coinNames[0]: {Amount: amount(coins), Dollars: amount(value)},
	}}, nil
}

func (a *api) Flows(ctx context.Context, _ account.Filter, since time.Time) (flows []trade.Flow, err error) {
	shown, err := a.read(ctx, "flows")
	a.truth.noteFlows(shown, err != nil)
	for _, flow := range a.exchange.flows {
		if err == nil && flow.at.Add(a.setup.Skew).After(since) && !flow.at.After(shown) {
			flows = append(flows, trade.Flow{Asset: "USDT", Amount: amount(flow.value)})
		}
	}
	if a.deposited.Add(a.setup.Skew).After(since) {
		flows = append(flows, a.deposit)
	}
	return flows, err
}

func (*api) Splits(context.Context, time.Time) ([]trade.Split, error) { return nil, nil }
func (*api) Modes(context.Context) ([]string, error)                  { return nil, nil }
func (a *api) Revision(context.Context, credential.Handle) (uint64, error) {
	return 1 + a.rotations, nil
}
func (a *api) AccountID(context.Context, credential.Handle) (string, error) {
	return "account" + a.accountID, nil
}
func (*api) NewDirectory(market.FetchFunc) *market.Directory { return nil }

func (a *api) Market(name string) *trade.Market {
	if a.spot != nil && name == a.spot.Name {
		return a.spot
	}
	if name == a.market.Name {
		return a.market
	}
	return nil
}

func (a *api) isPriced(symbol int) bool { return !time.Now().Before(a.unpricedUntil[symbol]) }

func (a *api) Price(_ context.Context, _ *trade.Market, name string) (money.Amount, error) {
	if strings.HasPrefix(name, "BNB") && !a.lacksFeePrice {
		return money.Int(bnbPrice), nil
	}
	symbol := slices.Index(a.symbols, name)
	if symbol < 0 || !a.isPriced(symbol) {
		return money.Amount{}, market.ErrUnknown
	}
	return amount(a.exchange.price(symbol)), nil
}

func (a *api) Worth(ctx context.Context, o trade.OrderFacts) (money.Amount, error) {
	if o.Qty.IsZero() {
		return o.QuoteQty, nil
	}
	price, err := a.Price(ctx, nil, o.Symbol)
	return o.Qty.Mul(price), err
}

// Value follows "The value of an order" in docs/reference/counting.md.
func (a *api) Value(ctx context.Context, o trade.OrderFacts, margin money.Amount) (money.Amount, error) {
	if o.Qty.IsZero() || o.Side == buy && !o.AtMarket {
		return o.Notional, nil
	}
	price, err := a.Price(ctx, nil, o.Symbol)
	if trigger, ok := money.Parse(o.Trigger); ok {
		price, err = trigger, nil
	}
	if o.AtMarket {
		price = price.Add(price.Mul(margin).Div(money.Int(100), money.Up))
	}
	return o.Qty.Mul(money.Max(price, o.Price)).Round(money.Decimals, money.Up), err
}

func (a *api) Deviation(ctx context.Context, o trade.OrderFacts) (money.Amount, error) {
	if o.Price.IsZero() {
		return money.Amount{}, nil
	}
	price, err := a.Price(ctx, nil, o.Symbol)
	if err != nil && o.Effect == trade.Reduces {
		return money.Amount{}, &market.StaleError{}
	} else if err != nil {
		return money.Amount{}, err
	}
	return amount(max(0, sign(o.Side)*(o.Price.Float64()/price.Float64()-1)*100)), nil
}
