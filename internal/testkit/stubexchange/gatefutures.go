package stubexchange

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// futures answers the private requests below /futures/{settle}.
func (c *gateCall) futures(endpoint string) (any, error) {
	contract, body := c.query.text("contract"), c.request.bodyFields()
	switch strings.Replace(endpoint, "dual_comp/", "", 1) {
	case "GET accounts":
		return c.futuresAccount(), nil
	case "GET positions":
		return describeAll(c.Positions(c.market), c.position), nil
	case "POST orders", "POST bbo_orders":
		return c.placeFutures(body)
	case "POST countdown_cancel_all":
		return c.setTimer(body.text("contract"), body.text("timeout"))
	case "POST batch_orders":
		return c.batch(c.placeFutures)
	case "PUT orders/*":
		body["order_id"] = c.name
		return c.amendFutures(body)
	case "POST batch_amend_orders":
		return c.batch(c.amendFutures)
	case "GET orders":
		return c.page(engine.Plain, contract, c.futuresOrder)
	case "GET orders_timerange":
		c.query["status"] = "finished"
		return c.page(engine.Plain, contract, c.futuresOrder)
	case "GET account_book":
		types := map[engine.EntryType]string{engine.Transfer: "dnw", engine.Profit: "pnl", engine.Fee: "fee"}
		entries := slices.DeleteFunc(c.Ledger(c.market, c.from()), func(e engine.Entry) bool { return cmp.Or(c.query.text("type"), types[e.Type]) != types[e.Type] })
		return describeAll(entries, func(e engine.Entry) object {
			return object{"id": strconv.Itoa(e.ID), "type": types[e.Type], "change": decimal(e.Amount), "time": float64(e.Time.UnixMilli()) / 1000}
		}), nil
	case "GET orders/*":
		return c.lookUp(engine.Plain, "", c.futuresOrder)
	case "DELETE orders":
		return c.cancelAll(engine.Plain, contract, c.futuresOrder)
	case "DELETE orders/*":
		return c.cancel(engine.Plain, "", c.name, c.futuresOrder)
	case "POST price_orders":
		return c.placeFuturesTrigger(body)
	case "GET price_orders":
		return c.page(gateTriggered, contract, c.futuresTrigger)
	case "GET price_orders/*":
		return c.lookUp(gateTriggered, "", c.futuresTrigger)
	case "DELETE price_orders":
		return c.cancelAll(gateTriggered, contract, c.futuresTrigger)
	case "DELETE price_orders/*":
		return c.cancel(gateTriggered, "", c.name, c.futuresTrigger)
	case "POST positions/*/leverage", "POST positions/*/set_leverage":
		return c.setLeverage()
	case "POST dual_mode":
		return object{}, c.SetHedge(c.query.flag("dual_mode"))
	case "POST set_position_mode":
		c.Set("position_mode", c.query.text("position_mode"))
		return object{}, c.SetHedge(c.query.text("position_mode") != "single")
	case "POST positions/*/margin", "POST positions/*/risk_limit", "POST positions/cross_mode":
		return object{}, nil // they change no order and no position
	}
	for _, list := range []string{gateTrailing, gateChasing} {
		if method, action, found := strings.Cut(endpoint, " autoorder/v1/"+list+"/"); found {
			data, err := c.following(list, method+" "+action, body)
			return object{"code": 0, "message": "ok", "data": data, "timestamp": time.Now().UnixMicro()}, err
		}
	}
	return nil, errGateUnknown
}

// newFuturesOrder reads an order. The sign of the size is the side. An order that closes a position has the size 0.
func (c *gateCall) newFuturesOrder(f fields, size float64) (engine.Order, error) {
	i, err := c.Instrument(c.market, f.text("contract"))
	o := engine.Order{
		Instrument: i, Side: engine.Buy, Qty: math.Abs(size), Price: f.number("price"), TimeInForce: gateTimeInForce(f.text("tif")),
		ClientID: f.text("text"), ReduceOnly: f.flag("reduce_only"),
	}
	switch closes := f.text("auto_size"); {
	case size != 0: // whatever close and auto_size say
	case c.Hedge():
		o.ClosePosition, size = o.ReduceOnly && closes != "", map[string]float64{"close_long": -1}[closes]
	default:
		o.ClosePosition = f.flag("close")
		if slices.ContainsFunc(c.Positions(c.market), func(p engine.Position) bool { return p.Instrument == i && p.Qty > 0 }) {
			size = -1
		}
	}
	if size < 0 {
		o.Side = engine.Sell
	}
	if c.Hedge() {
		if o.PositionSide = engine.Long; (o.Side == engine.Sell) != o.ReduceOnly {
			o.PositionSide = engine.Short
		}
	}
	return o, err
}

// positionMode returns single, dual, or dual_plus if the account is in hedge mode and its setting "position_mode" says so.
func (c *gateCall) positionMode() string {
	if !c.Hedge() {
		return "single"
	}
	return c.Setting("position_mode", "dual")
}

func (c *gateCall) placeFutures(f fields) (object, error) {
	if c.positionMode() == "dual_plus" && f.flag("reduce_only") && f.text("pos_margin_mode") != "isolated" { // all positions are isolated here
		return nil, engine.ErrNothingToReduce
	}
	o, err := c.newFuturesOrder(f, f.number("size"))
	if strings.HasSuffix(c.request.Path, "/bbo_orders") {
		o.Price = c.Price(o.Instrument)
	}
	if err != nil {
		return nil, err
	}
	if o.Price == 0 && o.TimeInForce != engine.IOC && o.TimeInForce != engine.FOK {
		return nil, engine.ErrInvalid
	}
	closing := engine.Opposite(o.Side)
	for _, stop := range []engine.Order{
		{Trigger: f.number("tpsl_tp_trigger_price"), When: engine.TakeProfit(closing)}, {Trigger: f.number("tpsl_sl_trigger_price"), When: engine.StopLoss(closing)},
	} {
		if stop.List, stop.SuccessorList, stop.ReduceOnly = gateTriggered, engine.Plain, true; stop.Trigger > 0 {
			o.Then = append(o.Then, stop)
		}
	}
	return c.place(o, c.futuresOrder)
}

func (c *gateCall) placeFuturesTrigger(f fields) (object, error) {
	initial, trigger := f.object("initial"), f.object("trigger")
	o, err := c.newFuturesOrder(initial, cmp.Or(initial.number("amount"), initial.number("size")))
	o.List, o.SuccessorList, o.Trigger, o.RefusePassed = gateTriggered, engine.Plain, trigger.number("price"), true
	o.When = map[string]engine.Direction{"1": engine.Rises, "2": engine.Falls}[trigger.text("rule")]
	if err != nil {
		return nil, err
	}
	if o.Trigger == 0 || o.When == engine.Reached || trigger.number("strategy_type") != 0 {
		return nil, engine.ErrInvalid
	}
	return c.place(o, gateID)
}

// amendFutures changes an order, whichever contract the request names.
func (c *gateCall) amendFutures(f fields) (object, error) {
	o, err := c.find(engine.Plain, "", cmp.Or(f.text("order_id"), f.text("text")))
	if err != nil {
		return nil, err
	}
	o, err = c.Amend(o.ID, func(o *engine.Order) {
		o.Qty, o.Price = cmp.Or(math.Abs(f.number("size")), o.Qty), cmp.Or(f.number("price"), o.Price)
	})
	return c.futuresOrder(o), err
}

// following answers the requests for trailing orders, and for orders that chase the best price.
func (c *gateCall) following(list, action string, f fields) (object, error) {
	filter := engine.Filter{Market: c.market, List: list, Symbol: f.text("contract")}
	describe := func(o engine.Order) object {
		row := object{"id": strconv.Itoa(o.ID), "contract": o.Symbol, "amount": decimal(gateSigned(o, o.Qty)), "reduce_only": o.ReduceOnly, "status": "open"}
		if list == gateChasing {
			row["price_limit"], row["fill_amount"] = decimal(o.Price), decimal(gateSigned(o, o.Filled))
		} else {
			row["activation_price"], row["trigger_price"] = "0", decimal(o.Trigger)
		}
		return row
	}
	switch action {
	case "GET list":
		return object{"orders": describeAll(c.Open(filter), describe)}, nil
	case "POST stop":
		return c.cancel(list, "", f.text("id"), describe)
	case "POST stop_all":
		return object{"orders": describeAll(c.Cancel(filter), describe)}, nil
	case "POST create":
		o, err := c.newFuturesOrder(f, f.number("amount"))
		if err != nil {
			return nil, err
		}
		if o.List = list; list == gateChasing {
			o.Strategy, o.Price = true, f.number("price_limit")
		} else if share, isShare := strings.CutSuffix(f.text("price_offset"), "%"); isShare {
			o.Trail = c.Price(o.Instrument) * fields{"": share}.number("") / 100
		} else {
			o.Trail = f.number("price_offset")
		}
		return c.place(o, describe)
	}
	return nil, errGateUnknown
}

// setLeverage sets the leverage of a contract. 0 selects cross margin, in which 0 means the highest leverage.
func (c *gateCall) setLeverage() (object, error) {
	i, err := c.Instrument(c.market, c.name)
	leverage := cmp.Or(c.query.number("leverage"), c.query.number("cross_leverage_limit"), 100)
	if err != nil {
		return nil, err
	}
	if c.query.text("leverage") == "" || !(leverage > 0) {
		return nil, engine.ErrInvalid
	}
	c.SetLeverage(i, leverage)
	return c.position(engine.Position{Instrument: i}), nil
}

func (c *gateCall) futuresAccount() object {
	sums := map[engine.EntryType]float64{}
	for _, e := range c.Ledger(c.market, time.Time{}) {
		sums[e.Type] += e.Amount
	}
	var b engine.Balance
	for _, balance := range c.Balances(c.market) {
		if strings.EqualFold(balance.Asset, c.market) {
			b = balance
		}
	}
	return object{
		"currency": b.Asset, "total": decimal(b.Total), "available": decimal(b.Free), "unrealised_pnl": decimal(b.Unrealized), "position_mode": c.positionMode(),
		"in_dual_mode": c.Hedge(), "margin_mode": 0,
		"history": object{
			"dnw": decimal(b.Total - sums[engine.Profit] - sums[engine.Fee]), "pnl": decimal(sums[engine.Profit]), "fee": decimal(sums[engine.Fee]), "refr": "0", "fund": "0",
		},
	}
}

// size formats a number of contracts. Unless the caller asks for decimals, Gate rounds toward zero.
func (c *gateCall) size(contracts float64) any {
	if c.request.Header.Get("X-Gate-Size-Decimal") == "1" {
		return decimal(contracts)
	}
	return int64(contracts)
}

func gateSigned(o engine.Order, contracts float64) float64 {
	if o.Side == engine.Sell {
		return -contracts
	}
	return contracts
}

func (c *gateCall) position(p engine.Position) object {
	return object{
		"contract": p.Symbol, "size": c.size(p.Qty), "entry_price": decimal(p.EntryPrice), "mark_price": decimal(p.MarkPrice), "value": decimal(p.Value(p.Size(), p.MarkPrice)),
		"unrealised_pnl": decimal(p.Unrealized), "leverage": decimal(c.Leverage(p.Instrument)), "margin": "0", "maintenance_rate": "0.005",
		"mode": cmp.Or(map[string]string{engine.Long: "dual_long", engine.Short: "dual_short"}[p.PositionSide], "single"), "pos_margin_mode": "isolated",
	}
}

func (c *gateCall) futuresOrder(o engine.Order) object {
	row := object{
		"id": o.ID, "contract": o.Symbol, "text": cmp.Or(o.ClientID, "api"), "status": "open", "create_time": float64(o.Created.UnixMilli()) / 1000,
		"size": c.size(gateSigned(o, o.Qty)), "left": c.size(gateSigned(o, max(0, o.Qty-o.Filled))), "price": decimal(o.Price), "fill_price": decimal(o.AveragePrice),
		"is_reduce_only": o.ReduceOnly, "is_close": o.ClosePosition, "pos_margin_mode": "isolated",
	}
	if !o.IsOpen() {
		row["status"], row["finish_as"] = "finished", cmp.Or(map[engine.Status]string{engine.Filled: "filled", engine.Canceled: "cancelled"}[o.Status], "ioc")
	}
	return row
}

func (c *gateCall) futuresTrigger(o engine.Order) object {
	row := object{
		"id": o.ID, "status": "open", "create_time": o.Created.Unix(), "trade_id": o.Successor,
		"trigger": object{
			"strategy_type": 0, "price_type": 0, "price": decimal(o.Trigger),
			"rule": map[engine.Direction]int{engine.Rises: 1, engine.Falls: 2}[o.When],
		},
		"initial": object{
			"contract": o.Symbol, "size": int64(gateSigned(o, o.Qty)), "amount": decimal(gateSigned(o, o.Qty)), "price": decimal(o.Price),
			"text": cmp.Or(o.ClientID, "api"), "is_reduce_only": o.ReduceOnly, "is_close": o.ClosePosition,
		},
	}
	if !o.IsOpen() {
		row["status"], row["finish_as"] = "finished", cmp.Or(map[engine.Status]string{engine.Triggered: "succeeded", engine.Canceled: "cancelled"}[o.Status], "failed")
	}
	return row
}
