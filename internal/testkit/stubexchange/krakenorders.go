package stubexchange

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

func krakenAddOrder(a *engine.Account, f fields) Response {
	o, err := krakenReadOrder(a, f.text("pair"), f)
	if err == nil && !f.flag("validate") {
		o, err = a.Place(o)
	}
	if err != nil {
		return krakenError(krakenProblem(err))
	}
	result := object{"descr": object{"order": krakenDescription(o)}}
	if o.ID != 0 {
		result["txid"] = list{strconv.Itoa(o.ID)}
	}
	return krakenResult(result)
}

// krakenAddOrders refuses the whole batch if an order is invalid, but only the single order if funds are missing.
func krakenAddOrders(a *engine.Account, f fields) Response {
	var orders []engine.Order
	for _, entry := range f.list("orders") {
		o, err := krakenReadOrder(a, f.text("pair"), entry)
		if err != nil {
			return krakenError(krakenProblem(err))
		}
		orders = append(orders, o)
	}
	return krakenResult(object{"orders": describeAll(orders, func(o engine.Order) object {
		result := object{"descr": object{"order": krakenDescription(o)}}
		if f.flag("validate") {
			return result
		}
		placed, err := a.Place(o)
		if err != nil {
			return object{"error": krakenProblem(err)}
		}
		result["txid"] = strconv.Itoa(placed.ID)
		return result
	})})
}

// krakenReadOrder reads an order of AddOrder or AddOrderBatch.
func krakenReadOrder(a *engine.Account, pair string, f fields) (o engine.Order, err error) {
	flags := strings.Split(strings.ToLower(f.text("oflags")), ",")
	o = engine.Order{Side: strings.ToLower(f.text("type")), Qty: f.number("volume"), ClientID: f.text("cl_ord_id"), FeeInQuote: !slices.Contains(flags, "fcib")}
	if id := o.ClientID; len(id) == 32 && a.Setting("uuid_hyphens", "") != "" { // Kraken reads such an ID as a UUID
		o.ClientID = strings.Join([]string{id[:8], id[8:12], id[12:16], id[16:20], id[20:]}, "-")
	}
	market := "spot"
	if o.Leverage, _ = strconv.ParseFloat(strings.TrimSuffix(f.text("leverage"), ":1"), 64); o.Leverage > 1 { // "none" is 0
		market, o.Borrow, o.ReduceOnly, o.ClosePosition = "margin", true, f.text("reduce_only") == "true", f.text("volume") == "0"
	}
	if o.Instrument, err = krakenInstrument(a, market, pair); err != nil {
		return o, err
	}
	if err := krakenReadPrices(&o, f, a.Price(o.Instrument)); err != nil {
		return o, err
	}
	if slices.Contains(flags, "viqc") && o.Side == engine.Buy && o.Extra["ordertype"] == "market" && market == "spot" {
		o.Qty, o.Money = 0, o.Qty
	}
	o.TimeInForce = map[string]engine.TimeInForce{"IOC": engine.IOC, "FOK": engine.FOK}[f.text("timeinforce")]
	if slices.Contains(flags, "post") {
		o.TimeInForce = engine.PostOnly
	}
	o.Strategy = o.Trigger == 0 && o.Trail == 0 && cmp.Or(f.text("starttm"), "0") != "0"

	// A conditional close is an independent order. It can open a position.
	closing := f.object("close")
	if closing == nil {
		closing = fields{"ordertype": f["close[ordertype]"], "price": f["close[price]"], "price2": f["close[price2]"]}
	}
	if closing.text("ordertype") != "" {
		o.Then = []engine.Order{{Side: engine.Opposite(o.Side), Borrow: o.Borrow, Leverage: o.Leverage, FeeInQuote: true}}
		err = krakenReadPrices(&o.Then[0], closing, a.Price(o.Instrument))
	}
	return o, err
}

// RelativeTrigger is in [engine.Order.Extra] if the request has stated the trigger as a distance from the market's price.
const RelativeTrigger = "relative_trigger"

// krakenReadPrices reads ordertype, price and price2.
func krakenReadPrices(o *engine.Order, f fields, last float64) error {
	kind := strings.ToLower(f.text("ordertype"))
	o.Extra, o.LocksFunds = map[string]string{"ordertype": kind}, true
	base, hasLimit := strings.CutSuffix(kind, "-limit")
	switch base {
	case "market":
	case "limit", "iceberg":
		o.Price = krakenPrice(f.text("price"), last, o.Side == engine.Sell)
	case "stop-loss":
		o.Trigger, o.When = krakenPrice(f.text("price"), last, o.Side == engine.Buy), engine.StopLoss(o.Side)
	case "take-profit":
		o.Trigger, o.When = krakenPrice(f.text("price"), last, o.Side == engine.Sell), engine.TakeProfit(o.Side)
	case "trailing-stop":
		if o.Trail = krakenPrice(f.text("price"), last, true) - last; !strings.HasPrefix(f.text("price"), "+") || math.IsNaN(o.Trail) {
			return engine.ErrInvalid
		}
	default:
		return engine.ErrInvalid
	}
	if o.Trigger != 0 && strings.IndexAny(f.text("price"), "+-#") == 0 {
		o.Extra[RelativeTrigger] = "true"
	}
	if hasLimit {
		o.Price = krakenPrice(f.text("price2"), last, o.Side == engine.Sell)
	}
	return nil
}

// krakenPrice reads a price. With +, - or # it is a distance from the last price, and with % in percent. # adds the distance if isAbove is true.
// The result is NaN if the price is invalid.
func krakenPrice(text string, last float64, isAbove bool) float64 {
	number, isPercent := strings.CutSuffix(strings.TrimLeft(text, "+-#"), "%")
	price, err := strconv.ParseFloat(number, 64)
	if err != nil {
		return math.NaN()
	}
	if isPercent {
		price *= last / 100
	}
	switch {
	case text[0] == '+', text[0] == '#' && isAbove:
		price = last + price
	case text[0] == '-', text[0] == '#':
		price = last - price
	}
	if price <= 0 {
		return math.NaN()
	}
	return price
}

// krakenAmend changes the order with the given ID, whatever pair the request names. Its other arguments name the parameters.
func krakenAmend(a *engine.Account, f fields, qty, limit, trigger string) Response {
	o, _ := a.Find(engine.Filter{ID: parseID(f.text("txid")), ClientID: f.text("cl_ord_id")})
	last := a.Price(o.Instrument)
	_, err := a.Amend(o.ID, func(o *engine.Order) {
		o.Qty = cmp.Or(f.number(qty), o.Qty)
		if f.text(limit) != "" && o.Price > 0 {
			o.Price = krakenPrice(f.text(limit), last, o.Side == engine.Sell)
		}
		if f.text(trigger) != "" && o.Trigger > 0 {
			o.Trigger = krakenPrice(f.text(trigger), last, o.When == engine.Rises)
		}
	})
	if err != nil {
		return krakenError(krakenProblem(err))
	}
	return krakenResult(object{"amend_id": "A" + strconv.Itoa(o.ID), "txid": strconv.Itoa(o.ID)})
}

// krakenCancel returns how many orders it has canceled.
func krakenCancel(a *engine.Account, id, clientID string) int {
	if id == "" && clientID == "" {
		return 0
	}
	return len(a.Cancel(engine.Filter{ID: parseID(id), ClientID: clientID}))
}

func krakenProblem(err error) string {
	if broken, isRule := brokenRule(err); isRule {
		return krakenRuleError(broken)
	}
	switch {
	case errors.Is(err, engine.ErrUnknownSymbol):
		return "EQuery:Unknown asset pair"
	case errors.Is(err, engine.ErrBalance):
		return "EOrder:Insufficient funds"
	case errors.Is(err, engine.ErrNothingToReduce):
		return "EOrder:Reduce only:No position exists"
	case errors.Is(err, engine.ErrWouldTake):
		return "EOrder:Post only order"
	case errors.Is(err, engine.ErrNotFound):
		return "EOrder:Unknown order"
	}
	return "EGeneral:Invalid arguments"
}

func krakenDescription(o engine.Order) string {
	text := o.Side + " " + decimal(o.Qty+o.Money) + " " + o.Symbol + " @ "
	switch {
	case o.Trigger > 0 && o.Price > 0:
		return text + "stop loss " + decimal(o.Trigger) + " -> limit " + decimal(o.Price)
	case o.Trigger > 0:
		return text + "stop loss " + decimal(o.Trigger)
	case o.Price > 0:
		return text + "limit " + decimal(o.Price)
	}
	return text + "market"
}

// krakenOrders describes orders by their IDs. The fee is always stated in the quote currency.
func krakenOrders(orders []engine.Order) object {
	rows := object{}
	for _, o := range orders {
		description := object{
			"pair": o.Symbol, "type": o.Side, "ordertype": cmp.Or(o.Extra["ordertype"], "limit"), "price": decimal(o.Price), "price2": "0",
			"leverage": "none", "order": krakenDescription(o), "close": "",
		}
		if o.Trigger > 0 {
			description["price"], description["price2"] = decimal(o.Trigger), decimal(o.Price)
		}
		if o.Trail > 0 {
			description["price"] = "+" + decimal(o.Trail)
		}
		if o.Kind != engine.Spot {
			description["leverage"] = decimal(o.Leverage) + ":1"
		}
		status := map[engine.Status]string{engine.Filled: "closed", engine.Canceled: "canceled", engine.Expired: "expired"}[o.Status]
		row := object{
			"status": cmp.Or(status, "open"), "opentm": krakenTime(o.Created), "descr": description, "vol": decimal(o.Qty + o.Money), "vol_exec": decimal(o.Filled),
			"cost": decimal(o.Cost), "fee": decimal(o.Fee), "price": decimal(o.AveragePrice), "stopprice": decimal(o.Trigger), "oflags": "fciq",
		}
		if o.FeeAsset == o.Base {
			row["fee"], row["oflags"] = decimal(o.Fee*o.AveragePrice), "fcib"
		}
		if o.Money > 0 {
			row["oflags"] = fields(row).text("oflags") + ",viqc"
		}
		if o.ClientID != "" {
			row["cl_ord_id"] = o.ClientID
		}
		if o.ReduceOnly {
			row["reduce_only"] = true
		}
		rows[strconv.Itoa(o.ID)] = row
	}
	return rows
}
