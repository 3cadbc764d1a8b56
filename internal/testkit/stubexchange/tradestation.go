package stubexchange

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// tradeStation imitates TradeStation's API v3 for shares and futures (its OpenAPI file). One account trades both here.
func tradeStation() exchange {
	return exchange{
		name: "tradestation", hosts: []string{"api.tradestation.com", "sim-api.tradestation.com", "signin.tradestation.com"}, serve: serveTradeStation,
		instruments: append(shareInstruments(), engine.Instrument{Market: "futures", Symbol: "ESH27", Base: "ES", Quote: "USD", Kind: engine.Linear, ContractSize: 50}),
	}
}

func tradeStationError(status int, message string) Response {
	return Response{status, object{"Error": strings.ReplaceAll(http.StatusText(status), " ", ""), "Message": message}}
}

func serveTradeStation(s *Server, key Key, r *Request) Response {
	a, account := s.Account("tradestation"), "/v3/brokerage/accounts/"+AccountID("tradestation")
	if r.Host == "signin.tradestation.com" && r.Path == "/oauth/token" {
		return s.Logins("tradestation").ServeToken(key, r)
	}
	if !s.Logins("tradestation").Accepts(r) {
		return tradeStationError(http.StatusUnauthorized, "Access token has expired.")
	}
	switch r.Method + " " + r.Path {
	case "GET /v3/brokerage/accounts":
		return Response{http.StatusOK, object{"Accounts": list{object{"AccountID": AccountID("tradestation"), "AccountType": "Margin", "Currency": "USD"}}}}
	case "GET " + account + "/balances":
		return Response{http.StatusOK, object{"Balances": list{object{"AccountID": AccountID("tradestation"), "Equity": decimal(a.Equity(""))}}, "Errors": list{}}}
	case "GET " + account + "/positions":
		return Response{http.StatusOK, object{"Positions": tradeStationPositions(a), "Errors": list{}}}
	case "GET " + account + "/orders":
		return listTradeStationOrders(a, r.queryFields())
	case "POST /v3/orderexecution/orders":
		return placeTradeStationOrders(a, "NORMAL", []fields{r.bodyFields()})
	case "POST /v3/orderexecution/ordergroups":
		return placeTradeStationOrders(a, r.bodyFields().text("Type"), r.bodyFields().list("Orders"))
	}
	at := strings.LastIndexByte(r.Path, '/')
	name := r.Path[at+1:]
	i, unknownSymbol := tradeStationInstrument(a, name)
	o, found := a.Find(engine.Filter{ID: parseID(name)})
	switch target := r.Method + " " + r.Path[:at]; {
	case strings.HasPrefix(target, "GET /v3/marketdata/") && (unknownSymbol != nil || a.Price(i) == 0):
		return Response{http.StatusOK, object{"Errors": list{object{"Symbol": name, "Error": "FAILED, INVALID SYMBOL"}}}}
	case target == "GET /v3/marketdata/quotes":
		return Response{http.StatusOK, object{"Quotes": list{object{"Symbol": name, "Last": decimal(a.Price(i))}}}}
	case target == "GET /v3/marketdata/symbols":
		return Response{http.StatusOK, object{"Symbols": list{object{"Symbol": name, "Currency": "USD", "PriceFormat": object{"PointValue": decimal(cmp.Or(i.ContractSize, 1))}}}}}
	case target == "GET "+account+"/orders" && found:
		return Response{http.StatusOK, object{"Orders": list{tradeStationOrder(o)}, "Errors": list{}}}
	case target == "GET "+account+"/orders", target == "GET "+account+"/historicalorders":
		return Response{http.StatusOK, object{"Orders": list{}, "Errors": list{object{"OrderID": name, "Error": "NotFound"}}}}
	case target == "DELETE /v3/orderexecution/orders" && found && len(a.Cancel(engine.Filter{ID: o.ID})) > 0:
		return Response{http.StatusOK, object{"OrderID": name, "Message": "Cancel request sent"}}
	case target == "PUT /v3/orderexecution/orders" && found && o.IsOpen():
		body := r.bodyFields()
		if _, err := a.Amend(o.ID, func(o *engine.Order) {
			o.Qty, o.Price = cmp.Or(body.number("Quantity"), o.Qty), cmp.Or(body.number("LimitPrice"), o.Price)
		}); err != nil {
			return tradeStationError(http.StatusBadRequest, err.Error())
		}
		return Response{http.StatusOK, object{"OrderID": name, "Message": "Cancel/Replace order sent."}}
	case strings.HasSuffix(target, " /v3/orderexecution/orders"):
		return tradeStationError(http.StatusBadRequest, "Not an open order.")
	}
	return notFound(r)
}

func tradeStationInstrument(a *engine.Account, symbol string) (engine.Instrument, error) {
	if strings.ContainsAny(symbol, "0123456789") {
		return a.Instrument("futures", symbol)
	}
	return a.Instrument("shares", symbol)
}

func tradeStationPositions(a *engine.Account) list {
	describe := func(symbol, asset string, qty float64) object {
		return object{"Symbol": symbol, "AssetType": asset, "Quantity": decimal(qty), "LongShort": map[bool]string{true: "Long", false: "Short"}[qty > 0]}
	}
	return append(describeAll(sharePositions(a), func(b engine.Balance) object { return describe(b.Asset, "STOCK", b.Total) }),
		describeAll(a.Positions(), func(p engine.Position) object { return describe(p.Symbol, "FUTURE", p.Qty) })...)
}

// placeTradeStationOrders places a group of the type NORMAL, OCO or BRK. An order that breaks a rule of the account fails with the status 200.
func placeTradeStationOrders(a *engine.Account, groupType string, requests []fields) Response {
	orders, err := readTradeStationOrders(a, requests)
	if err != nil {
		return tradeStationError(http.StatusBadRequest, err.Error())
	}
	if len(orders) == 0 {
		return tradeStationError(http.StatusBadRequest, "Orders is required")
	}
	size, answers := len(orders), list{}
	if groupType == "NORMAL" {
		size = 1
	}
	for group := range slices.Chunk(orders, size) {
		placed, err := placeShareOrders(a, group)
		if err != nil {
			return Response{http.StatusOK, object{"Orders": answers, "Errors": list{object{"Error": "FAILED", "Message": "Order failed. Reason: " + err.Error()}}}}
		}
		answers = append(answers, describeAll(placed, func(o engine.Order) object { return object{"OrderID": strconv.Itoa(o.ID), "Message": "Sent order"} })...)
	}
	return Response{http.StatusOK, object{"Orders": answers}}
}

func readTradeStationOrders(a *engine.Account, requests []fields) (orders []engine.Order, err error) {
	for _, body := range requests {
		if body.text("AccountID") != AccountID("tradestation") || body.object("TimeInForce").text("Duration") == "" {
			return nil, errors.New("the account or the duration is missing or invalid")
		}
		i, err := tradeStationInstrument(a, body.text("Symbol"))
		if err != nil {
			return nil, err
		}
		orderType := map[string]string{"Market": "MARKET", "Limit": "LIMIT", "StopMarket": "STOP", "StopLimit": "STOPLIMIT"}[body.text("OrderType")]
		o, err := shareOrder(i, body.text("TradeAction"), orderType, body.number("Quantity"), body.number("LimitPrice"), body.number("StopPrice"))
		o.Extra["OrderType"] = body.text("OrderType")
		for _, sent := range body.list("OSOs") {
			children, childErr := readTradeStationOrders(a, sent.list("Orders"))
			o.Then = append(o.Then, children...)
			if err == nil {
				err = childErr
			}
		}
		if err != nil {
			return nil, err
		}
		orders = append(orders, o)
	}
	return orders, nil
}

// listTradeStationOrders returns a page of the open and ended orders, the newest first.
func listTradeStationOrders(a *engine.Account, query fields) Response {
	before, size := parseID(query.text("nextToken")), cmp.Or(int(query.number("pageSize")), 600)
	orders := a.Orders(engine.Filter{Match: func(o engine.Order) bool { return before == 0 || o.ID < before }})
	slices.Reverse(orders)
	page := object{"Orders": describeAll(orders[:min(len(orders), size)], tradeStationOrder), "Errors": list{}}
	if len(orders) > size && query.text("pageSize") != "" {
		page["NextToken"] = strconv.Itoa(orders[size-1].ID)
	}
	return Response{http.StatusOK, page}
}

func tradeStationOrder(o engine.Order) object {
	status := map[engine.Status]string{engine.Waiting: "ACK", engine.Resting: "ACK", engine.Filled: "FLL", engine.Canceled: "OUT", engine.Expired: "EXP"}[o.Status]
	if o.Filled > 0 && o.Status != engine.Filled {
		status = map[bool]string{true: "FPR", false: "FLP"}[o.IsOpen()]
	}
	leg := object{
		"Symbol": o.Symbol, "AssetType": map[string]string{"shares": "STOCK", "futures": "FUTURE"}[o.Market], "QuantityOrdered": decimal(o.Qty), "ExecQuantity": decimal(o.Filled),
		"BuyOrSell": map[string]string{"BUY": "Buy", "SELL": "Sell", "SELLSHORT": "SellShort", "BUYTOCOVER": "BuyToCover"}[o.Extra["action"]],
	}
	order := object{
		"AccountID": AccountID("tradestation"), "OrderID": strconv.Itoa(o.ID), "Status": status, "OrderType": o.Extra["OrderType"], "Legs": list{leg},
		"FilledPrice": decimal(o.AveragePrice), "CommissionFee": decimal(o.Fee), "OpenedDateTime": o.Created.UTC().Format(time.RFC3339),
	}
	for name, price := range map[string]float64{"LimitPrice": o.Price, "StopPrice": o.Trigger} {
		if price != 0 {
			order[name] = decimal(price)
		}
	}
	return order
}
