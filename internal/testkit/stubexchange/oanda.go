package stubexchange

import (
	"cmp"
	"errors"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// oanda imitates OANDA's API v20 (github.com/oanda/v20-openapi). The key's ID is the token. Each position is one
// trade, whose ID is the instrument's number, from 1.
func oanda() exchange {
	return exchange{
		name: "oanda", hosts: []string{"api-fxtrade.oanda.com", "api-fxpractice.oanda.com"}, environment: liveOr("practice", "api-fxpractice.oanda.com"), serve: serveOanda,
		instruments: []engine.Instrument{
			{Market: "cfd", Symbol: "EUR_USD", Base: "EUR", Quote: "USD", Kind: engine.Linear}, {Market: "cfd", Symbol: "XAU_USD", Base: "XAU", Quote: "USD", Kind: engine.Linear},
		},
	}
}

func oandaError(status int, message string) Response {
	return Response{status, object{"errorMessage": message}}
}

func serveOanda(s *Server, key Key, r *Request) Response {
	a := s.Account("oanda")
	if r.Header.Get("Authorization") != "Bearer "+key.ID {
		return oandaError(http.StatusUnauthorized, "Insufficient authorization to perform request.")
	}
	if r.Path == "/v3/accounts" {
		return Response{http.StatusOK, object{"accounts": list{object{"id": AccountID("oanda"), "tags": list{}}}}}
	}
	path, isOwn := strings.CutPrefix(r.Path, "/v3/accounts/"+AccountID("oanda")+"/")
	if !isOwn {
		return oandaError(http.StatusForbidden, "The provided request was forbidden.")
	}
	parts, name := strings.Split(path, "/"), ""
	if len(parts) > 1 {
		name, parts[1] = parts[1], "*"
	}
	switch r.Method + " " + strings.Join(parts, "/") {
	case "GET summary":
		return Response{http.StatusOK, object{"account": oandaSummary(a)}}
	case "GET pricing":
		return oandaPrices(a, r.queryFields().text("instruments"))
	case "GET openPositions":
		return Response{http.StatusOK, object{"positions": describeAll(a.Positions(), func(p engine.Position) object {
			return object{"instrument": p.Symbol, "long": object{"units": decimal(max(p.Qty, 0))}, "short": object{"units": decimal(min(p.Qty, 0))}}
		})}}
	case "GET pendingOrders":
		return Response{http.StatusOK, object{"orders": describeAll(a.Open(engine.Filter{}), oandaOrder)}}
	case "POST orders":
		return oandaAnswer(http.StatusCreated, "order")(placeOandaOrder(a, r.bodyFields().object("order")))
	case "PUT orders/*", "PUT orders/*/cancel":
		if len(a.Cancel(engine.Filter{ID: parseID(name)})) == 0 {
			return oandaError(http.StatusNotFound, "The Order specified does not exist")
		}
		if len(parts) == 2 {
			return oandaAnswer(http.StatusCreated, "order")(placeOandaOrder(a, r.bodyFields().object("order")))
		}
		return Response{http.StatusOK, object{"orderCancelTransaction": object{"orderID": name}}}
	case "PUT positions/*/close", "PUT trades/*/close":
		return closeOandaPosition(a, parts[0] == "trades", name, r.bodyFields())
	}
	return notFound(r)
}

func oandaSummary(a *engine.Account) object {
	totals, unrealized := map[engine.EntryType]float64{}, 0.0
	for _, e := range a.Ledger("", time.Time{}) {
		totals[e.Type] += e.Amount
	}
	for _, p := range a.Positions() {
		unrealized += p.Unrealized
	}
	return object{
		"id": AccountID("oanda"), "currency": a.Setting("currency", "USD"), "NAV": decimal(a.Equity("")), "hedgingEnabled": a.Hedge(), "financing": "0",
		"pl": decimal(totals[engine.Profit]), "unrealizedPL": decimal(unrealized), "commission": decimal(-totals[engine.Fee]), "guaranteedExecutionFees": "0",
	}
}

func oandaPrices(a *engine.Account, instruments string) Response {
	prices := list{}
	for name := range strings.SplitSeq(instruments, ",") {
		price := a.Tickers("cfd")[name]
		if price == 0 {
			return oandaError(http.StatusBadRequest, "Invalid value specified for 'instruments'")
		}
		prices = append(prices, object{"instrument": name, "tradeable": true, "closeoutBid": decimal(price), "closeoutAsk": decimal(price)})
	}
	return Response{http.StatusOK, object{"prices": prices}}
}

func placeOandaOrder(a *engine.Account, body fields) (engine.Order, error) {
	i, err := a.Instrument("cfd", body.text("instrument"))
	units, price, orderType := body.number("units"), body.number("price"), cmp.Or(body.text("type"), "MARKET")
	o := engine.Order{
		Instrument: i, Side: map[bool]string{true: engine.Buy, false: engine.Sell}[units > 0], Qty: math.Abs(units), ClientID: body.object("clientExtensions").text("id"),
		ReduceOnly: body.text("positionFill") == "REDUCE_ONLY", Extra: map[string]string{"type": orderType},
	}
	if a.Hedge() {
		o.PositionSide = map[bool]string{true: engine.Long, false: engine.Short}[(units > 0) != o.ReduceOnly]
	}
	o.Then = cfdExits(o, body.object("takeProfitOnFill").number("price"), body.object("stopLossOnFill").number("price"))
	switch {
	case err != nil:
		return o, err
	case orderType == "MARKET":
	case orderType == "LIMIT" && price != 0:
		o.Price = price
	case orderType == "STOP" && price != 0:
		o.Trigger, o.When = price, engine.StopLoss(o.Side)
	case orderType == "MARKET_IF_TOUCHED" && price != 0:
		o.Trigger = price
	default:
		return o, errors.New("invalid value specified for 'type' or 'price'")
	}
	return a.Place(o)
}

func closeOandaPosition(a *engine.Account, isTrade bool, name string, body fields) Response {
	if number := parseID(name); isTrade && number > 0 && number <= len(a.Instruments()) {
		name = a.Instruments()[number-1].Symbol
	}
	for _, p := range a.Positions() {
		side := map[bool]string{true: "long", false: "short"}[p.Qty > 0]
		units, prefix := body.text(side+"Units"), side+"Order"
		if isTrade {
			units, prefix = cmp.Or(body.text("units"), "ALL"), "order"
		}
		qty, err := strconv.ParseFloat(strings.Replace(units, "ALL", decimal(p.Size()), 1), 64)
		if p.Symbol == name && err == nil {
			return oandaAnswer(http.StatusOK, prefix)(a.Place(engine.Order{Instrument: p.Instrument, Side: engine.Opposite(p.Side()), Qty: qty, ReduceOnly: true}))
		}
	}
	return oandaError(http.StatusNotFound, "The Position or Trade requested to be closed out does not exist")
}

// oandaAnswer returns a function that describes a new order in transactions whose names have a prefix.
func oandaAnswer(status int, prefix string) func(engine.Order, error) Response {
	return func(o engine.Order, err error) Response {
		if err != nil {
			return oandaError(http.StatusBadRequest, err.Error())
		}
		id := strconv.Itoa(o.ID)
		answer := object{prefix + "CreateTransaction": object{"id": id, "type": cmp.Or(o.Extra["type"], "MARKET") + "_ORDER", "instrument": o.Symbol}, "lastTransactionID": id}
		if o.Filled > 0 {
			answer[prefix+"FillTransaction"] = object{"type": "ORDER_FILL", "orderID": id, "price": decimal(o.AveragePrice)}
		}
		return Response{status, answer}
	}
}

// oandaOrder describes a pending order. The exits of a trade have neither an instrument nor units.
func oandaOrder(o engine.Order) object {
	order := object{"id": strconv.Itoa(o.ID), "state": "PENDING", "createTime": o.Created.UTC(), "price": decimal(cmp.Or(o.Price, o.Trigger))}
	if o.List == "exits" {
		order["type"], order["tradeID"] = map[bool]string{true: "TAKE_PROFIT", false: "STOP_LOSS"}[o.Price != 0], strconv.Itoa(o.Parent)
		return order
	}
	order["type"], order["instrument"], order["positionFill"] = cmp.Or(o.Extra["type"], "LIMIT"), o.Symbol, map[bool]string{true: "REDUCE_ONLY", false: "DEFAULT"}[o.ReduceOnly]
	order["units"] = map[string]string{engine.Sell: "-"}[o.Side] + decimal(o.Qty)
	return order
}
