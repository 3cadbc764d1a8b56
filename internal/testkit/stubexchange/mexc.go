package stubexchange

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// mexc imitates the spot orders of MEXC's API v3 (mexc.com/api-docs/spot-v3). It has no stops.
func mexc() exchange {
	return exchange{name: "mexc", hosts: []string{"api.mexc.com"}, serve: serveMEXC, instruments: []engine.Instrument{
		{Market: "spot", Symbol: "BTCUSDT", Base: "BTC", Quote: "USDT"}, {Market: "spot", Symbol: "ETHUSDT", Base: "ETH", Quote: "USDT"},
	}}
}

func serveMEXC(s *Server, key Key, r *Request) Response {
	a, symbol := s.Account("mexc"), r.Param("symbol")
	if r.Path == "/api/v3/ticker/price" {
		return Response{http.StatusOK, describeAll(a.Instruments(), func(i engine.Instrument) object {
			return object{"symbol": i.Symbol, "price": decimal(a.Price(i))}
		})}
	}
	if answer, isPublic := s.serveMarketData(r); isPublic { // of futures
		return answer
	}
	signed, signature, _ := strings.Cut(r.Query, "&signature=")
	mac := hmac.New(sha256.New, []byte(key.Secret))
	mac.Write([]byte(signed))
	if strings.HasPrefix(r.Path, "/api/v3/") && (r.Header.Get("X-Mexc-Apikey") != key.ID || signature != hex.EncodeToString(mac.Sum(nil))) {
		return Response{http.StatusBadRequest, object{"code": 700002, "msg": "The signature is not valid."}}
	}
	wanted := engine.Filter{Symbol: symbol, ID: cmp.Or(parseID(r.Param("orderId")), -1)}
	switch r.Method + " " + r.Path {
	case "POST /api/v3/order":
		return placeMEXCOrder(a, r)
	case "GET /api/v3/order":
		if o, found := a.Find(wanted); found {
			return Response{http.StatusOK, mexcOrder(o)}
		}
		return Response{http.StatusBadRequest, object{"code": -2013, "msg": "The order does not exist."}}
	case "DELETE /api/v3/order":
		if canceled := a.Cancel(wanted); len(canceled) > 0 {
			return Response{http.StatusOK, mexcOrder(canceled[0])}
		}
		return Response{http.StatusBadRequest, object{"code": -2011, "msg": "The order is unknown."}}
	case "GET /api/v3/allOrders":
		since, _ := strconv.ParseInt(r.Param("startTime"), 10, 64)
		return Response{http.StatusOK, describeAll(a.Orders(engine.Filter{Symbol: symbol, Match: func(o engine.Order) bool { return o.Created.UnixMilli() >= since }}), mexcOrder)}
	}
	return notFound(r)
}

func placeMEXCOrder(a *engine.Account, r *Request) Response {
	number := func(name string) float64 {
		value, _ := strconv.ParseFloat(r.Param(name), 64)
		return value
	}
	o := engine.Order{Side: strings.ToLower(r.Param("side")), ClientID: r.Param("newClientOrderId"), Qty: number("quantity"), Money: number("quoteOrderQty"), FeeInQuote: true}
	if r.Param("type") != "MARKET" {
		o.Price = number("price")
	}
	var err error
	if o.Instrument, err = a.Instrument("spot", r.Param("symbol")); err == nil {
		o, err = a.Place(o)
	}
	if err != nil {
		return Response{http.StatusBadRequest, object{"code": 30004, "msg": err.Error()}}
	}
	return Response{http.StatusOK, object{"symbol": o.Symbol, "orderId": strconv.Itoa(o.ID), "origQty": decimal(o.Qty), "side": r.Param("side"), "transactTime": o.Created.UnixMilli()}}
}

func mexcOrder(o engine.Order) object {
	status := "CANCELED"
	switch {
	case o.IsOpen():
		status = "NEW"
	case o.Status == engine.Filled:
		status = "FILLED"
	case o.Filled > 0:
		status = "PARTIALLY_CANCELED"
	}
	return object{
		"symbol": o.Symbol, "orderId": strconv.Itoa(o.ID), "clientOrderId": o.ClientID, "side": strings.ToUpper(o.Side), "status": status,
		"price": decimal(o.Price), "origQty": decimal(o.Qty), "executedQty": decimal(o.Filled), "time": o.Created.UnixMilli(),
	}
}
