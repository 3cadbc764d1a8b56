package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// mexc imitates MEXC's spot API v3, which has no stops. The source is the branch spot_v3_en of github.com/mexcdevelop/apidocs. The codes
// -1121, -2013 and 30087, and the forms that need no symbol, are from ccxt. The key has no right to trade futures.
func mexc() exchange {
	return exchange{
		name: "mexc", hosts: []string{"api.mexc.com"}, serve: serveMEXC,
		instruments: spotPairs("spot", func(base, quote string) string { return base + quote }),
	}
}

type mexcError struct {
	Code    int    `json:"code"`
	Message string `json:"msg"`
}

func (e mexcError) Error() string { return e.Message }

// mexcCall is a request to the spot API.
type mexcCall struct {
	*engine.Account
	params fields
}

func serveMEXC(s *Server, key Key, r *Request) Response {
	if !strings.HasPrefix(r.Path, "/api/v3/") {
		return serveMEXCOtherAPIs(s, r)
	}
	c, endpoint := mexcCall{s.Account("mexc"), r.queryFields()}, r.Method+" "+strings.TrimPrefix(r.Path, "/api/v3/")
	result, err := c.public(endpoint)
	if errors.Is(err, errNoEndpoint) {
		if err = verifyMEXC(key, r); err == nil {
			result, err = c.private(endpoint)
		}
	}
	switch {
	case errors.Is(err, errNoEndpoint):
		return notFound(r)
	case err != nil:
		return Response{http.StatusBadRequest, toMEXCError(err)}
	}
	return Response{http.StatusOK, result}
}

// serveMEXCOtherAPIs answers for futures, and for the spot API v2.
func serveMEXCOtherAPIs(s *Server, r *Request) Response {
	if answer, isPublic := s.serveMarketData(r); isPublic {
		return answer
	}
	switch {
	case r.Path == "/api/v1/contract/detail":
		return Response{http.StatusOK, object{"success": true, "code": 0, "data": list{}}}
	case strings.HasPrefix(r.Path, "/api/v1/private/"), strings.HasPrefix(r.Path, "/open/api/v2/"):
		return Response{http.StatusOK, object{"success": false, "code": 704, "message": "The key may not trade here."}}
	}
	return notFound(r)
}

func verifyMEXC(key Key, r *Request) error {
	signed, signature, _ := strings.Cut(r.Query, "&signature=")
	window := time.Duration(r.queryFields().countOr("recvWindow", 5000, 60000)) * time.Millisecond
	switch {
	case r.Header.Get("X-Mexc-Apikey") != key.ID:
		return mexcError{10072, "The access key is not valid."}
	case !isRecentUnixTime(r.Param("timestamp"), time.Millisecond, window):
		return mexcError{700003, "The timestamp is outside of the recvWindow."}
	case signature != hex.EncodeToString(mac(sha256.New, []byte(key.Secret), signed+r.Body)):
		return mexcError{700002, "The signature is not valid."}
	}
	return nil
}

func toMEXCError(err error) mexcError {
	if own, ok := errors.AsType[mexcError](err); ok {
		return own
	}
	code := 33333
	switch broken, isRule := brokenRule(err); {
	case isRule:
		code = ruleCodes[int]{
			byStatus: map[engine.MarketStatus]int{engine.OnlyReduce: 30001, engine.OnlyLimit: 30041, engine.Halted: 30016},
			minQty:   30002, minValue: 30002, maxValue: 30003, lowestPrice: 30087, highestPrice: 30087,
		}.of(broken)
	case errors.Is(err, engine.ErrUnknownSymbol):
		code = -1121
	case errors.Is(err, engine.ErrBalance):
		code = 30004
	case errors.Is(err, errQtyDecimals):
		code = 10096
	}
	return mexcError{code, err.Error()}
}

func (c mexcCall) public(endpoint string) (any, error) {
	switch endpoint {
	case "GET time":
		return object{"serverTime": time.Now().UnixMilli()}, nil
	case "GET ticker/price":
		prices := list{}
		for symbol, price := range c.Tickers("spot") {
			prices = append(prices, object{"symbol": symbol, "price": decimal(price)})
		}
		return prices, nil
	case "GET exchangeInfo":
		if c.params.text("symbol") == "" {
			return object{"symbols": describeAll(c.Instruments(), c.pair)}, nil
		}
		i, err := c.instrument()
		return object{"symbols": list{c.pair(i)}}, err
	}
	return nil, errNoEndpoint
}

func (c mexcCall) instrument() (engine.Instrument, error) {
	return c.Instrument("spot", c.params.text("symbol"))
}

func (c mexcCall) pair(i engine.Instrument) object {
	r := c.ListedRules(i)
	minValue, maxValue := decimal(max(r.MinValue, spotMinValue(i))), cmp.Or(r.MaxLimitValue, 5e6)
	row := object{
		"symbol": i.Symbol, "baseAsset": i.Base, "quoteAsset": i.Quote, "status": "1", "tradeSideType": 1, "isSpotTradingAllowed": true,
		"baseAssetPrecision": spotQtyDecimals, "quoteAssetPrecision": spotPriceDecimals(c.Account, i),
		"orderTypes": list{"LIMIT", "MARKET", "LIMIT_MAKER"}, "makerCommission": "0.001", "takerCommission": "0.001",
		"baseSizePrecision": decimal(r.MinQty), "quoteAmountPrecision": minValue, "quoteAmountPrecisionMarket": minValue,
		"maxQuoteAmount": decimal(maxValue), "maxQuoteAmountMarket": decimal(cmp.Or(r.MaxMarketValue, maxValue)), "filters": list{},
	}
	switch r.Status {
	case engine.OnlyReduce:
		row["tradeSideType"] = 3
	case engine.OnlyLimit:
		row["orderTypes"] = list{"LIMIT", "LIMIT_MAKER"}
	case engine.Halted:
		row["status"] = "2"
	default:
	}
	return row
}

func (c mexcCall) private(endpoint string) (any, error) {
	switch endpoint {
	case "GET account":
		return object{"canTrade": true, "accountType": "SPOT", "balances": describeAll(c.Balances("spot"), freeAndLocked)}, nil
	case "GET uid":
		return object{"uid": strconv.Itoa(userID(c.Account))}, nil
	case "GET capital/config/getall":
		return list{}, nil
	case "GET capital/withdraw/history":
		since := c.params.timeOr("startTime", time.Now().Add(-mexcHistory))
		return describeAll(withdrawals(c.Account, "spot", since), func(e engine.Entry) object {
			return object{"id": strconv.Itoa(e.ID), "coin": e.Asset, "amount": decimal(e.Amount), "status": 7, "applyTime": e.Time.UnixMilli()}
		}), nil
	case "POST mxDeduct/enable":
		return object{"code": 0, "data": object{"mxDeductEnable": c.params.flag("mxDeductEnable")}}, nil
	case "POST capital/convert":
		return nil, mexcError{700007, "The key may not use this endpoint."}
	case "POST order":
		return c.place(c.params)
	case "POST order/test":
		_, err := c.newOrder(c.params)
		return object{}, err
	case "POST batchOrders":
		return c.placeBatch()
	case "GET order":
		return c.lookUp()
	case "DELETE order":
		return c.cancel()
	case "GET openOrders":
		return describeAll(c.ListedOpen(c.inSymbols()), mexcOrder), nil
	case "DELETE openOrders":
		if c.params.text("symbol") == "" {
			return nil, mexcError{44444, "The symbol is missing."}
		}
		return describeAll(c.Cancel(c.inSymbols()), mexcCanceledOrder), nil
	case "DELETE order/all":
		c.Cancel(engine.Filter{})
		return object{"code": 200, "msg": "success", "timestamp": time.Now().UnixMilli()}, nil
	case "GET allOrders":
		return c.history()
	case "GET myTrades":
		i, err := c.instrument()
		fills := c.Fills(engine.Filter{Symbol: i.Symbol, ID: parseID(c.params.text("orderId"))})
		return describeAll(pageOf(fills, 0, c.params.countOr("limit", 100, 100)), mexcFill), err
	}
	return nil, errNoEndpoint
}

func freeAndLocked(b engine.Balance) object {
	return object{"asset": b.Asset, "free": decimal(b.Free), "locked": decimal(b.Locked)}
}

// inSymbols selects the orders of the symbols that a request lists with commas, or all orders.
func (c mexcCall) inSymbols() engine.Filter {
	symbols := c.params.text("symbol")
	return engine.Filter{Match: func(o engine.Order) bool {
		return symbols == "" || slices.Contains(strings.Split(symbols, ","), o.Symbol)
	}}
}

// mexcLimitTypes are the types of limit orders, by their times in force.
var mexcLimitTypes = []string{
	engine.GTC: "LIMIT", engine.IOC: "IMMEDIATE_OR_CANCEL", engine.FOK: "FILL_OR_KILL", engine.PostOnly: "LIMIT_MAKER",
}

func (c mexcCall) newOrder(f fields) (engine.Order, error) {
	i, err := c.Instrument("spot", f.text("symbol"))
	o := engine.Order{
		Instrument: i, Side: map[string]string{"BUY": engine.Buy, "SELL": engine.Sell}[f.text("side")], Qty: f.number("quantity"),
		ClientID: f.text("newClientOrderId"), FeeInQuote: true,
	}
	switch at := slices.Index(mexcLimitTypes, f.text("type")); {
	case at >= 0 && f.number("price") != 0:
		o.Price, o.TimeInForce = f.number("price"), engine.TimeInForce(at)
	case f.text("type") != "MARKET":
		return o, engine.ErrInvalid
	case o.Qty == 0:
		o.Money = f.number("quoteOrderQty")
	}
	return o, err
}

// place returns an answer that says nothing about fills.
func (c mexcCall) place(f fields) (object, error) {
	o, err := c.newOrder(f)
	if err == nil {
		o, err = placeSpotOrder(c.Account, o)
	}
	if errors.Is(err, engine.ErrBalance) && f.text("side") == "SELL" {
		return nil, mexcError{30005, "Oversold"}
	}
	return object{
		"symbol": o.Symbol, "orderId": strconv.Itoa(o.ID), "orderListId": -1, "price": decimal(o.Price), "origQty": decimal(o.Qty),
		"type": f.text("type"), "side": f.text("side"), "transactTime": o.Created.UnixMilli(),
	}, err
}

func (c mexcCall) placeBatch() (any, error) {
	orders := c.params.list("batchOrders")
	hasOtherSymbol := func(f fields) bool { return f.text("symbol") != orders[0].text("symbol") }
	if len(orders) == 0 || len(orders) > 20 || slices.ContainsFunc(orders, hasOtherSymbol) {
		return nil, engine.ErrInvalid
	}
	return describeAll(orders, func(f fields) object {
		placed, err := c.place(f)
		if err != nil {
			return object{"newClientOrderId": f.text("newClientOrderId"), "code": toMEXCError(err).Code, "msg": err.Error()}
		}
		return object{"symbol": placed["symbol"], "orderId": placed["orderId"], "newClientOrderId": f["newClientOrderId"], "orderListId": -1}
	}), nil
}

func (c mexcCall) find() (engine.Order, bool) {
	wanted := engine.Filter{Symbol: c.params.text("symbol"), ID: parseID(c.params.text("orderId"))}
	if wanted.ID == 0 {
		wanted.ClientID = c.params.text("origClientOrderId")
	}
	return c.Find(wanted)
}

func (c mexcCall) lookUp() (any, error) {
	o, found := c.find()
	if !found {
		return nil, mexcError{-2013, "Order does not exist."}
	}
	return mexcOrder(o), nil
}

func (c mexcCall) cancel() (any, error) {
	o, _ := c.find()
	canceled := c.Cancel(engine.Filter{ID: cmp.Or(o.ID, -1)})
	if len(canceled) == 0 {
		return nil, mexcError{-2011, "Unknown order sent"}
	}
	return mexcCanceledOrder(canceled[0]), nil
}

// mexcHistory is how far back MEXC lists orders.
const mexcHistory = 7 * 24 * time.Hour

func (c mexcCall) history() (any, error) {
	i, err := c.instrument()
	start := c.params.timeOr("startTime", time.Now().Add(-24*time.Hour))
	if time.Since(start) > mexcHistory {
		return nil, mexcError{33333, "Only the last 7 days can be queried."}
	}
	orders := newestFirst(c.Listed(engine.Filter{Symbol: i.Symbol}), start, c.params.timeOr("endTime", time.Now()))
	return describeAll(pageOf(orders, 0, c.params.countOr("limit", 500, 1000)), mexcOrder), err
}

func mexcStatus(o engine.Order) string {
	status := "CANCELED"
	switch {
	case o.Status == engine.Filled:
		return "FILLED"
	case o.IsOpen() && o.Filled == 0:
		return "NEW"
	case o.IsOpen():
		status = "FILLED"
	}
	if o.Filled > 0 {
		return "PARTIALLY_" + status
	}
	return status
}

func mexcOrder(o engine.Order) object {
	row := object{
		"symbol": o.Symbol, "orderId": strconv.Itoa(o.ID), "orderListId": -1, "clientOrderId": nil, "side": strings.ToUpper(o.Side),
		"status": mexcStatus(o), "type": mexcLimitTypes[o.TimeInForce], "price": decimal(o.Price), "origQty": decimal(o.Qty),
		"origQuoteOrderQty": decimal(cmp.Or(o.Money, o.Qty*o.Price)), "executedQty": decimal(o.Filled), "cummulativeQuoteQty": decimal(o.Cost),
		"stopPrice": nil, "time": o.Created.UnixMilli(), "updateTime": o.Updated.UnixMilli(), "isWorking": true,
	}
	if o.ClientID != "" {
		row["clientOrderId"] = o.ClientID
	}
	if o.Price == 0 {
		row["type"] = "MARKET"
	}
	return row
}

// mexcCanceledOrder has no times, and has the order's client ID under another name.
func mexcCanceledOrder(o engine.Order) object {
	row := mexcOrder(o)
	row["origClientOrderId"], row["clientOrderId"] = row["clientOrderId"], nil
	for _, name := range []string{"time", "updateTime", "isWorking", "origQuoteOrderQty", "stopPrice"} {
		delete(row, name)
	}
	return row
}

func mexcFill(f engine.Fill) object {
	return object{
		"symbol": f.Order.Symbol, "id": strconv.Itoa(f.ID), "orderId": strconv.Itoa(f.Order.ID), "price": decimal(f.Price),
		"qty": decimal(f.Qty), "quoteQty": decimal(f.Value), "commission": decimal(f.Fee), "commissionAsset": f.Order.FeeAsset,
		"time": f.Time.UnixMilli(), "isBuyer": f.Order.Side == engine.Buy,
	}
}
