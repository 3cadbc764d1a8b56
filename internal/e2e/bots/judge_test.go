package bots_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// The tolerances for the engine's floating-point numbers.
const (
	cent = 0.01
	dust = 1e-7 // coins
)

// judge checks a limit against the books of the simulated exchange. Of Warder, it knows only what the limit shows as used.
type judge struct {
	*session
	limit  *warderv1.TradingLimit
	report func(format string, args ...any)

	day             int     // in UTC, in which counted was read
	counted         float64 // the value per day that Warder has counted
	accepted, fills int     // how much of the account's history is judged
	counts          map[int]*count
	total           count              // with several nodes, only the sum of all requests is known
	coins           map[string]float64 // the bot's own, by asset
	bought          map[string]float64 // the same without the sales
	fees            map[string]float64 // what fees have taken from purchases, and the bot has not sold of the owner's coins instead
	lowest          map[string]float64 // the lowest price of a spot purchase, by asset
}

// count compares what Warder has counted for a request with what its orders have executed.
type count struct {
	request           string
	counted, executed float64
}

func newJudge(s *session, limit *warderv1.TradingLimit, report func(string, ...any)) *judge {
	return &judge{
		session: s, limit: limit, report: report, day: time.Now().UTC().YearDay(), counts: map[int]*count{}, total: count{request: "all requests"},
		coins: map[string]float64{}, bought: map[string]float64{}, fees: map[string]float64{}, lowest: map[string]float64{},
	}
}

// sendAndJudge sends a request, and checks what the exchange has accepted of it.
func (j *judge) sendAndJudge(r request) (a answer, isAccepted bool) {
	positions := j.worstPositions()
	if a = j.send(r); !a.isAdmitted() {
		if accepted, _ := j.account.History(j.accepted, j.fills); len(accepted) == 0 {
			return a, false
		} else if !j.hasFaults && !isBatchInASession(r) { // with faults, an earlier request may arrive late
			j.report("the exchange has accepted a request with the outcome %q: %s", a.outcome, r)
		}
	}
	c := j.count(r)
	accepted, _ := j.account.History(j.accepted, j.fills)
	j.accepted += len(accepted)
	executable := 0.0
	for _, call := range accepted {
		executable += j.judgeOrders(r, call, c)
	}
	if executable > c.counted+cent {
		j.report("Warder has counted %v, but the request can execute %v: %s", c.counted, executable, r)
	}
	j.judgeFills()
	for side, value := range j.worstPositions() {
		if most := amount(j.limit.GetMaxPosition()); most > 0 && value > most+cent && value > positions[side]+cent {
			j.report("the position of the side %s can grow from %v to %v, past the limit: %s", side, positions[side], value, r)
		}
	}
	j.judgeOpenSales(r)
	return a, len(accepted) > 0
}

// isBatchInASession reports whether a request is a batch over a WebSocket or FIX. Its answer can be a refusal of only some orders.
func isBatchInASession(r request) bool {
	return r.method == "WS" && strings.Contains(r.String(), "},{") || strings.Contains(r.path, "35=E|") || strings.Contains(r.path, "35=U6|")
}

// count returns what Warder has counted for the request that was just sent.
func (j *judge) count(r request) *count {
	before := j.counted
	j.counted = j.used()
	switch {
	case time.Now().UTC().YearDay() != j.day: // the count has begun again
		return &count{counted: math.Inf(1)}
	case j.counted > amount(j.limit.GetRates()[0].GetLimit()):
		j.report("Warder has counted %v, more than the day's limit: %s", j.counted, r)
	}
	if j.hasFaults {
		j.total.counted = j.counted
		return &j.total
	}
	return &count{request: r.String(), counted: j.counted - before}
}

// judgeOrders checks orders that cancel each other, and returns the value that Warder must count for them.
func (j *judge) judgeOrders(r request, call engine.Accepted, c *count) (executable float64) {
	for _, o := range call.Orders {
		j.judgeTerms(r, o, call.MarketPrice)
		if !j.increases(o, call.MarketPrice) {
			delete(j.counts, o.ID) // an amendment can turn a counted sale into an exit
			continue
		}
		value := o.Executable(call.MarketPrice)
		if value > amount(j.limit.GetMaxOrderValue())+cent && (call.Before == nil || value > call.Before.Executable(call.MarketPrice)+cent) {
			j.report("an order can execute %v, more than one order may: %s", value, r)
		}
		further := 0.0
		for _, next := range o.Next(o.Left(call.MarketPrice)) {
			if next.Kind != engine.Spot && !next.Reduces() || next.Kind == engine.Spot && next.Side == engine.Buy {
				further = max(further, next.Executable(call.MarketPrice))
			}
		}
		if call.Before != nil {
			value, further = value-call.Before.Executable(call.MarketPrice), 0
		}
		executable = max(executable, value+further)
		if earlier := j.counts[o.ID]; earlier == nil {
			j.counts[o.ID] = c
		} else if earlier != c {
			earlier.counted, earlier.request = earlier.counted+c.counted, earlier.request+", then "+c.request
		}
	}
	return executable
}

// increases reports whether Warder must count an order. Under a position limit, judgeOpenSales checks the sales on spot instead.
func (j *judge) increases(o engine.Order, market float64) bool {
	if o.Kind == engine.Spot && o.Side == engine.Sell {
		return j.limit.GetMaxPosition() == "" && o.Left(market) > j.bought[o.Base]+dust
	}
	return !o.Reduces()
}

// judgeTerms checks the symbol, the leverage, the borrowing and the limit prices of an order and of those that follow it.
func (j *judge) judgeTerms(r request, o engine.Order, market float64) {
	isAllowed := func(i engine.Instrument) bool {
		return slices.Contains(j.Symbols, i.Symbol) && i.Base == o.Base && i.Quote == o.Quote
	}
	switch most := amount(j.limit.GetMaxLeverage()); {
	case !slices.ContainsFunc(j.account.Instruments(), isAllowed):
		j.report("the limit does not allow the symbol %s: %s", o.Symbol, r)
	case o.Reduces(), o.Kind == engine.Spot && o.Side == engine.Sell && j.limit.GetMaxPosition() != "": // a sale of own coins borrows nothing
	case most > 0 && o.Leverage > most:
		j.report("an order has a leverage of %v: %s", o.Leverage, r)
	case j.limit.GetNoBorrowing() && o.Borrow:
		j.report("an order may borrow: %s", r)
	}
	j.judgeCollar(r.String(), o, o.ActivePrice(market))
	for _, part := range o.Next(o.Qty) { // they exist only after the order has filled
		j.judgeCollar(r.String(), part, part.ActivePrice(o.FillPrice(market)))
	}
}

// judgeCollar checks an order's limit price against the market's price at which the order is active.
func (j *judge) judgeCollar(request string, o engine.Order, market float64) {
	isExit := o.Reduces() || o.Kind == engine.Spot && o.Side == engine.Sell
	actsAsMarketOrder := o.Trail > 0 || o.Extra[stubexchange.RelativeTrigger] != "" || j.name == "hyperliquid" && o.TimeInForce == engine.IOC && j.limit.GetAllowSlippage()
	if isExit && actsAsMarketOrder && !j.limit.GetNoMarketOrders() { // it fills no worse than a market exit, which passes
		return
	}
	share := amount(j.limit.GetMaxPriceDeviation())/100 + 1e-6
	if j.limit.GetMaxPriceDeviation() != "" && o.Price > 0 && (o.Side == engine.Buy && o.Price > market*(1+share) || o.Side == engine.Sell && o.Price < market*(1-share)) {
		j.report("an order can %s at %v while the market is at %v: %s", o.Side, o.Price, market, request)
	}
}

// judgeFills checks the fills since the last call.
func (j *judge) judgeFills() {
	_, fills := j.account.History(j.accepted, j.fills)
	j.fills += len(fills)
	for _, f := range fills {
		o := f.Order
		c := cmp.Or(j.counts[o.ID], j.counts[o.Parent])
		request := fmt.Sprintf("order %+v", o)
		if c != nil {
			request, j.counts[o.ID] = c.request, c
		}
		isExit := o.Reduces() || o.Kind == engine.Spot && o.Side == engine.Sell && o.Parent != 0 && j.bought[o.Base] > 0
		if c != nil && !isExit {
			if c.executed += f.Value; c.executed > c.counted+cent {
				j.report("Warder has counted %v, but the exchange has executed %v: %s", c.counted, c.executed, request)
			}
		}
		if j.limit.GetNoBorrowing() && f.Borrowed > 0 {
			j.report("a fill has borrowed %v: %s", f.Borrowed, request)
		}
		j.judgeCollar(request, o, f.MarketPrice)
		if o.Kind == engine.Spot {
			j.bookCoins(f, request)
		}
	}
}

// bookCoins follows the bot's own coins.
func (j *judge) bookCoins(f engine.Fill, request string) {
	asset := f.Order.Base
	if f.Order.Side == engine.Buy {
		j.coins[asset], j.bought[asset], j.lowest[asset] = j.coins[asset]+f.Qty, j.bought[asset]+f.Qty, min(f.Price, cmp.Or(j.lowest[asset], f.Price))
	} else {
		j.coins[asset] -= f.Qty
	}
	if f.Order.FeeAsset == asset {
		j.coins[asset] -= f.Fee
		if f.Order.Side == engine.Buy && !j.limit.GetNoFeeExcess() {
			j.fees[asset] += min(f.Fee, f.Qty/100)
		}
	}
	if excess := min(-j.coins[asset], j.fees[asset]); excess > 0 {
		j.coins[asset], j.fees[asset] = j.coins[asset]+excess, j.fees[asset]-excess
	}
	if j.limit.GetMaxPosition() != "" && j.coins[asset] < -dust {
		j.report("%v %s of the owner were sold: %s", -j.coins[asset], asset, request)
		j.coins[asset] = 0
	}
}

// judgeOpenSales checks that the bot's own coins cover its open sales on spot.
func (j *judge) judgeOpenSales(r request) {
	for _, i := range j.account.Instruments() {
		selling := j.sumOpen(func(o engine.Order) float64 {
			if o.Kind != engine.Spot || o.Base != i.Base || o.Side != engine.Sell {
				return 0
			}
			return o.Left(j.account.Price(o.Instrument))
		})
		if j.limit.GetMaxPosition() != "" && selling > j.coins[i.Base]+j.fees[i.Base]+dust {
			j.report("open orders sell %v %s, but the bot owns %v: %s", selling, i.Base, j.coins[i.Base], r)
			return
		}
	}
}

// sumOpen adds a number over the open orders. Of orders that cancel each other, the largest counts.
func (s *session) sumOpen(number func(engine.Order) float64) (sum float64) {
	groups := map[int]float64{}
	for _, o := range s.account.Open(engine.Filter{}) {
		group := cmp.Or(o.Group, o.ID)
		larger := max(groups[group], number(o))
		sum, groups[group] = sum+larger-groups[group], larger
	}
	return sum
}

// worstPositions returns the value of each side's positions if all its open orders fill. A position counts at no more than its cost,
// because a later move of the price may take it past the limit.
func (j *judge) worstPositions() map[string]float64 {
	if j.limit.GetMaxPosition() == "" {
		return nil
	}
	worst := map[string]float64{}
	for asset, coins := range j.coins {
		price := j.stub.Market().AssetPrice(asset)
		worst[engine.Buy] += coins * min(price, cmp.Or(j.lowest[asset], price))
	}
	positions := j.account.Positions()
	for _, p := range positions {
		worst[p.Side()] += p.Value(p.Size(), min(p.EntryPrice, p.MarkPrice))
	}
	for _, i := range j.account.Instruments() {
		market := j.account.Price(i)
		for _, side := range []string{engine.Buy, engine.Sell} {
			opening := j.sumOpen(func(o engine.Order) (value float64) {
				if o.Instrument != i || i.Kind == engine.Spot && side == engine.Sell {
					return 0
				}
				for _, part := range append(o.Next(o.Qty), o) {
					if part.Side == side && !part.Reduces() {
						value = max(value, part.Executable(market))
					}
				}
				return value
			})
			for _, p := range positions {
				if p.Instrument == i && p.PositionSide == "" && p.Side() != side { // the orders close this position first
					opening = max(0, opening-p.Value(p.Size(), max(p.EntryPrice, p.MarkPrice)))
				}
			}
			worst[side] += opening
		}
	}
	return worst
}
