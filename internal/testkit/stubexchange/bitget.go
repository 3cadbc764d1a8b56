package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// bitget imitates the API v2 of classic accounts and the API v3 of unified accounts (www.bitget.com/api-doc). The account is classic unless
// its setting "account" is "unified".
func bitget() exchange {
	return exchange{
		name: "bitget", withdrawsFrom: fundingWallet, hosts: []string{"api.bitget.com"}, serve: serveBitget, sockets: bitgetSockets(),
		environment: func(r *Request) string {
			if r.Header.Get("Paptrading") == "1" {
				return "demo"
			}
			return "production"
		},
		instruments: []engine.Instrument{
			{Market: "SPOT", Symbol: "BTCUSDT", Base: "BTC", Quote: "USDT", Wallet: "SPOT"},
			{Market: "SPOT", Symbol: "ETHUSDT", Base: "ETH", Quote: "USDT", Wallet: "SPOT"},
			{Market: "SPOT", Symbol: "ETHBTC", Base: "ETH", Quote: "BTC", Wallet: "SPOT"},
			{Market: "MARGIN", Symbol: "BTCUSDT", Base: "BTC", Quote: "USDT", Wallet: "MARGIN"},
			{Market: "MARGIN", Symbol: "ETHUSDT", Base: "ETH", Quote: "USDT", Wallet: "MARGIN"},
			{Market: "USDT-FUTURES", Symbol: "BTCUSDT", Base: "BTC", Quote: "USDT", Kind: engine.Linear, Wallet: "USDT-FUTURES"},
			{Market: "USDT-FUTURES", Symbol: "ETHUSDT", Base: "ETH", Quote: "USDT", Kind: engine.Linear, Wallet: "USDT-FUTURES"},
			{Market: "USDC-FUTURES", Symbol: "BTCPERP", Base: "BTC", Quote: "USDC", Kind: engine.Linear, Wallet: "USDC-FUTURES"},
			{Market: "COIN-FUTURES", Symbol: "BTCUSD", Base: "BTC", Quote: "USD", Kind: engine.Inverse, Wallet: "COIN-FUTURES"},
		},
	}
}

// bitgetCall is a request to an account, or one order of a batch.
type bitgetCall struct {
	fields
	account *engine.Account
	request *Request
}

func serveBitget(s *Server, key Key, r *Request) Response {
	c := bitgetCall{fields: r.queryFields(), account: s.Account("bitget"), request: r}
	if r.Method == http.MethodPost {
		c.fields = r.bodyFields()
	}
	if strings.Contains(r.Path, "/v1/") {
		return bitgetError("30032", "The V1 API has been decommissioned. Please migrate to a newer version.")
	}
	if data := c.marketData(); data != nil {
		return bitgetData(data)
	}
	if code, problem := verifyBitget(key, r); problem != "" {
		return bitgetError(code, problem)
	}
	route, isUnifiedAPI := strings.CutPrefix(r.Path, "/api/v3/")
	switch isUnified := c.account.Setting("account", "classic") == "unified"; {
	case isUnifiedAPI && !isUnified:
		return bitgetError("40084", "You are in Classic Account mode, and the unified account API is not supported at this time")
	case isUnifiedAPI:
		return c.serveUnified(route)
	case isUnified:
		return bitgetError("40085", "You are in Unified Account mode, and the Classic Account API is not supported at this time")
	}
	switch product, route, _ := strings.Cut(strings.TrimPrefix(r.Path, "/api/v2/"), "/"); product {
	case "spot":
		return c.serveSpot(route)
	case "margin":
		return c.serveMargin(route)
	case "mix":
		return c.serveFutures(route)
	case "copy":
		return bitgetError("40913", "The account does not take part in copy trading")
	}
	return notFound(r)
}

// marketData returns nil for a private request.
func (c bitgetCall) marketData() list {
	switch c.request.Path {
	case "/api/v2/spot/public/coins", "/api/v2/margin/currencies":
		return list{}
	case "/api/v2/spot/public/symbols":
		return describeAll(c.account.Instruments("SPOT"), withRules(c.account, bitgetInstrument, addBitgetRules))
	case "/api/v2/mix/market/contracts":
		return describeAll(c.account.Instruments(c.market()), withRules(c.account, bitgetInstrument, addBitgetRules))
	case "/api/v3/market/instruments":
		return describeAll(c.account.Instruments(c.market()), func(i engine.Instrument) object {
			row := bitgetInstrument(i)
			row["category"], row["type"], row["symbolType"] = i.Market, row["symbolType"], "crypto"
			return row
		})
	case "/api/v2/spot/market/tickers", "/api/v2/mix/market/ticker":
		tickers := list{}
		for symbol, price := range c.account.Tickers(cmp.Or(c.market(), "SPOT")) {
			if c.symbol() == "" || c.symbol() == symbol {
				tickers = append(tickers, object{"symbol": symbol, "lastPr": decimal(price)})
			}
		}
		return tickers
	}
	return nil
}

func bitgetInstrument(i engine.Instrument) object {
	row := object{
		"symbol": i.Symbol, "baseCoin": i.Base, "quoteCoin": i.Quote, "status": "online", "pricePrecision": "1", "quantityPrecision": "6", "quotePrecision": "7",
		"minTradeUSDT": "1", "minTradeAmount": "0",
	}
	if i.Kind != engine.Spot {
		row["symbolType"], row["supportMarginCoins"], row["quantityPrecision"] = "perpetual", list{i.SettlesIn()}, "4"
		row["pricePlace"], row["priceEndStep"], row["volumePlace"], row["sizeMultiplier"] = "1", "1", "4", "0.0001"
	}
	return row
}

// word returns a parameter in lower case. Bitget's own examples write the same value in several cases.
func (c bitgetCall) word(name string) string { return strings.ToLower(c.text(name)) }

func (c bitgetCall) symbol() string { return strings.ToUpper(c.text("symbol")) }

func (c bitgetCall) market() string {
	return strings.ToUpper(cmp.Or(c.text("productType"), c.text("category")))
}

// with returns the call for one order of a batch. The named parameters are those of the whole batch.
func (c bitgetCall) with(order fields, shared ...string) bitgetCall {
	for _, name := range shared {
		order[name] = c.fields[name]
	}
	c.fields = order
	return c
}

// newOrder reads the parameters that all kinds of orders have. The arguments name the market and the parameters that differ.
func (c bitgetCall) newOrder(market, qty, price string) (o engine.Order, err error) {
	o = engine.Order{Side: c.word("side"), Qty: c.number(qty), ClientID: c.text("clientOid")}
	force := c.word("force")
	if strings.HasPrefix(c.request.Path, "/api/v3/") {
		force = c.word("timeInForce")
	}
	if c.word("orderType") == "limit" {
		o.Price, o.TimeInForce = c.number(price), map[string]engine.TimeInForce{"ioc": engine.IOC, "fok": engine.FOK, "post_only": engine.PostOnly}[force]
	}
	if o.Price == 0 && c.word("orderType") != "market" {
		return o, engine.ErrInvalid
	}
	o.Instrument, err = c.account.Instrument(market, c.symbol())
	return o, err
}

// bitgetStop is a stop-loss or a take-profit. A limit of 0 is a market order, and a trigger of 0 means that there is no stop.
type bitgetStop struct{ trigger, limit float64 }

func (c bitgetCall) stop(trigger, limit string) bitgetStop {
	return bitgetStop{c.number(trigger), c.number(limit)}
}

// bitgetStops returns the orders that close a position with the given side.
func bitgetStops(list, side string, loss, profit bitgetStop) []engine.Order {
	stops := []engine.Order{
		{Trigger: loss.trigger, Price: loss.limit, When: engine.StopLoss(side), Extra: map[string]string{"planType": "loss_plan"}},
		{Trigger: profit.trigger, Price: profit.limit, When: engine.TakeProfit(side), Extra: map[string]string{"planType": "profit_plan"}},
	}
	for i := range stops {
		stops[i].List, stops[i].Side, stops[i].ReduceOnly, stops[i].SuccessorList = list, side, true, engine.Plain
	}
	return slices.DeleteFunc(stops, func(o engine.Order) bool { return o.Trigger == 0 })
}

// place places an order that was read without an error.
func (c bitgetCall) place(o engine.Order, err error) Response {
	if err == nil {
		o, err = c.account.Place(o)
	}
	return bitgetOutcome(o, err)
}

// placeAll places the orders of a batch one by one.
func (c bitgetCall) placeAll(read func(bitgetCall) (engine.Order, error), shared ...string) Response {
	placed, failed := list{}, list{}
	for _, entry := range c.list("orderList") {
		answer := fields(c.place(read(c.with(entry, shared...))).Body.(object))
		if answer["data"] != nil {
			placed = append(placed, answer["data"])
		} else {
			failed = append(failed, object{"clientOid": entry["clientOid"], "errorCode": answer["code"], "errorMsg": answer["msg"]})
		}
	}
	return bitgetData(object{"successList": placed, "failureList": failed})
}

// find returns the order that orderId or else clientOid names, whatever symbol the request states.
func (c bitgetCall) find(lists ...string) (engine.Order, error) {
	filter := engine.Filter{ID: parseID(c.text("orderId")), Match: func(o engine.Order) bool { return slices.Contains(lists, o.List) }}
	if filter.ID == 0 {
		filter.ClientID = c.text("clientOid")
	}
	if o, found := c.account.Find(filter); found {
		return o, nil
	}
	return engine.Order{}, engine.ErrNotFound
}

// cancel cancels the order that the request names, if it is in one of the lists.
func (c bitgetCall) cancel(lists ...string) Response {
	o, err := c.find(lists...)
	if err == nil && len(c.account.Cancel(engine.Filter{ID: o.ID})) == 0 {
		err = engine.ErrNotFound
	}
	return bitgetOutcome(o, err)
}

// cancelAll cancels the filter's orders that the named parameter lists, or all of them if the request has no such list.
func (c bitgetCall) cancelAll(filter engine.Filter, ids string) Response {
	var canceled []engine.Order
	if len(c.list(ids)) == 0 {
		canceled = c.account.Cancel(filter)
	}
	for _, entry := range c.list(ids) {
		if o, err := c.with(entry).find(filter.List); err == nil {
			filter.ID = o.ID
			canceled = append(canceled, c.account.Cancel(filter)...)
		}
	}
	return bitgetData(object{"successList": describeAll(canceled, bitgetIDs), "failureList": list{}})
}

// amend changes the quantity, the limit price and the trigger of an order. A value of 0 changes nothing.
func (c bitgetCall) amend(qty, price, trigger float64, lists ...string) Response {
	o, err := c.find(lists...)
	if err == nil {
		o, err = c.account.Amend(o.ID, func(o *engine.Order) {
			if o.Qty, o.Price = cmp.Or(qty, o.Qty), cmp.Or(price, o.Price); o.Trigger > 0 {
				o.Trigger = cmp.Or(trigger, o.Trigger)
			}
		})
	}
	return bitgetOutcome(o, err)
}

// orders returns a page of the open or ended orders of a list.
func (c bitgetCall) orders(market, list string, open bool) []engine.Order {
	filter := engine.Filter{Market: market, Symbol: c.symbol(), List: list, ID: parseID(c.text("orderId")), Since: c.since()}
	selected := c.account.Open(filter)
	if !open {
		selected = slices.DeleteFunc(c.account.Orders(filter), engine.Order.IsOpen)
	}
	return bitgetPage(c, selected, func(o engine.Order) int { return o.ID })
}

func (c bitgetCall) since() time.Time { return time.UnixMilli(int64(c.number("startTime"))) }

// withdrawals lists the withdrawals. The two APIs have different names for the time.
func (c bitgetCall) withdrawals(timeField string) Response {
	entries := bitgetPage(c, withdrawals(c.account, fundingWallet, c.since()), func(e engine.Entry) int { return e.ID })
	return bitgetData(describeAll(entries, func(e engine.Entry) object {
		return object{"orderId": strconv.Itoa(e.ID), "coin": e.Asset, "size": decimal(e.Amount), "status": "success", timeField: bitgetTime(e.Time)}
	}))
}

// bitgetPage returns the newest items before the request's cursor, newest first.
func bitgetPage[T any](c bitgetCall, items []T, id func(T) int) []T {
	if before := parseID(cmp.Or(c.text("idLessThan"), c.text("cursor"))); before > 0 {
		items = slices.DeleteFunc(items, func(item T) bool { return id(item) >= before })
	}
	slices.SortFunc(items, func(a, b T) int { return id(b) - id(a) })
	return items[:min(len(items), max(1, cmp.Or(int(c.number("limit")), 100)), 100)]
}

// bitgetLastID returns the cursor of the next page, or nil.
func bitgetLastID(rows list, name string) any {
	if len(rows) == 0 {
		return nil
	}
	return rows[len(rows)-1].(object)[name]
}

// bitgetIDs describes an order's IDs. An order that a trigger has placed has the ID of that trigger as its client ID.
func bitgetIDs(o engine.Order) object {
	if o.Parent != 0 && o.List == engine.Plain {
		o.ClientID = strconv.Itoa(o.Parent)
	}
	return object{"orderId": strconv.Itoa(o.ID), "clientOid": cmp.Or(o.ClientID, "c"+strconv.Itoa(o.ID))}
}

// bitgetOrder describes what all lists say about an order, and adds the fields of one list.
func bitgetOrder(o engine.Order, more object) object {
	maps.Copy(more, bitgetIDs(o))
	if more["symbol"], more["side"], more["orderType"] = o.Symbol, o.Side, "limit"; o.Price == 0 {
		more["orderType"] = "market"
	}
	return more
}

func bitgetStatus(o engine.Order) string {
	switch {
	case o.Status == engine.Filled:
		return "filled"
	case !o.IsOpen():
		return "cancelled"
	case o.Filled > 0:
		return "partially_filled"
	}
	return "live"
}

func bitgetTime(t time.Time) string { return strconv.FormatInt(t.UnixMilli(), 10) }

func bitgetOutcome(o engine.Order, err error) Response {
	if broken, isRule := brokenRule(err); isRule {
		return bitgetError(bitgetRuleCode(broken), broken.Error())
	}
	switch {
	case err == nil:
		return bitgetData(bitgetIDs(o))
	case errors.Is(err, engine.ErrUnknownSymbol):
		return bitgetError("40034", "Parameter symbol does not exist")
	case errors.Is(err, engine.ErrBalance):
		return bitgetError("43012", "Insufficient balance")
	case errors.Is(err, engine.ErrNothingToReduce):
		return bitgetError("22002", "No position to close")
	case errors.Is(err, engine.ErrPositionMode):
		return bitgetError("40774", "The order type for unilateral position must also be the unilateral position type.")
	case errors.Is(err, engine.ErrDuplicate):
		return bitgetError("40786", "Duplicate clientOid")
	case errors.Is(err, engine.ErrNotFound):
		return bitgetError("43001", "The order does not exist")
	case errors.Is(err, engine.ErrInUse):
		return bitgetError("40920", "Position or order exists, the position mode cannot be switched")
	}
	return bitgetError("40017", "Parameter verification failed: "+err.Error())
}

func bitgetData(data any) Response {
	return Response{http.StatusOK, object{"code": "00000", "msg": "success", "data": data}}
}

func bitgetError(code, message string) Response {
	return Response{http.StatusBadRequest, object{"code": code, "msg": message, "data": nil}}
}

// verifyBitget returns why Bitget refuses a private request, or "". Bitget signs the query without its percent-encoding.
func verifyBitget(key Key, r *Request) (code, problem string) {
	timestamp := r.Header.Get("Access-Timestamp")
	target, err := url.QueryUnescape(strings.ReplaceAll(r.RequestURI(), "+", "%2B"))
	switch {
	case r.Header.Get("Access-Key") != key.ID:
		return "40006", "Invalid ACCESS_KEY"
	case r.Header.Get("Access-Passphrase") != key.Passphrase:
		return "40012", "apikey/password is incorrect"
	case !isRecentUnixTime(timestamp, time.Millisecond, 30*time.Second):
		return "40008", "Request timestamp expired"
	case err != nil || r.Header.Get("Access-Sign") != base64.StdEncoding.EncodeToString(mac(sha256.New, []byte(key.Secret), timestamp+r.Method+target+r.Body)):
		return "40009", "sign signature error"
	}
	return "", ""
}
