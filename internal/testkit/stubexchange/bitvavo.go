package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"slices"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// bitvavo imitates the REST API v2 (docs.bitvavo.com/docs/rest-api, and the examples in ccxt). Tests must give the euro a price.
func bitvavo() exchange {
	return exchange{name: "bitvavo", hosts: []string{"api.bitvavo.com"}, serve: serveBitvavo, instruments: []engine.Instrument{
		{Market: "spot", Symbol: "BTC-USDC", Base: "BTC", Quote: "USDC"}, {Market: "spot", Symbol: "ETH-USDC", Base: "ETH", Quote: "USDC"},
		{Market: "spot", Symbol: "BTC-EUR", Base: "BTC", Quote: "EUR"},
	}}
}

// The terms of all markets, with the fees of the lowest tier.
const (
	bitvavoStep, bitvavoTick         = 1e-8, 0.01
	bitvavoTakerFee, bitvavoMakerFee = 0.0025, 0.0015
)

func serveBitvavo(s *Server, key Key, r *Request) Response {
	a, f := s.Account("bitvavo"), r.queryFields()
	if answer, isPublic := serveBitvavoPublic(a, r.Path, f.text("market")); isPublic {
		return answer
	}
	if code := verifyBitvavo(key, r); code != 0 {
		return bitvavoError(code)
	}
	switch r.Method + " " + r.Path {
	case "GET /v2/account":
		return Response{http.StatusOK, object{"fees": object{"taker": decimal(bitvavoTakerFee), "maker": decimal(bitvavoMakerFee)}}}
	case "GET /v2/balance":
		held := slices.DeleteFunc(a.Balances(""), func(b engine.Balance) bool { return b.Total == 0 })
		return Response{http.StatusOK, describeAll(held, func(b engine.Balance) object {
			return object{"symbol": b.Asset, "available": decimal(b.Free), "inOrder": decimal(b.Locked)}
		})}
	case "POST /v2/order":
		return placeBitvavoOrder(a, r.bodyFields())
	case "PUT /v2/order":
		return updateBitvavoOrder(a, r.bodyFields())
	case "DELETE /v2/order":
		return cancelBitvavoOrder(a, f)
	case "DELETE /v2/orders":
		if f.text("operatorId") == "" {
			return bitvavoError(203)
		}
		return Response{http.StatusOK, describeAll(a.Cancel(engine.Filter{Symbol: f.text("market")}), bitvavoOrderIDs)}
	case "GET /v2/order":
		if o, found := findBitvavoOrder(a, f); found {
			return Response{http.StatusOK, bitvavoOrder(a, o)}
		}
		return bitvavoError(240)
	case "GET /v2/ordersOpen":
		if _, err := a.Instrument("spot", f.text("market")); err != nil && f.text("market") != "" {
			return bitvavoError(205)
		}
		return bitvavoOrders(a, a.ListedOpen(engine.Filter{Symbol: f.text("market")}))
	case "GET /v2/orders":
		return listBitvavoOrders(a, f)
	}
	return notFound(r)
}

func serveBitvavoPublic(a *engine.Account, path, market string) (answer Response, isPublic bool) {
	var rows []object
	switch path {
	case "/v2/time":
		return Response{http.StatusOK, object{"time": time.Now().UnixMilli()}}, true
	case "/v2/assets":
		return Response{http.StatusOK, describeAll([]string{"BTC", "ETH", "EUR", "USDC"}, func(asset string) object {
			return object{
				"symbol": asset, "name": asset, "decimals": 8, "depositStatus": "OK", "withdrawalStatus": "OK", "networks": list{asset},
			}
		})}, true
	case "/v2/markets":
		for _, i := range a.Instruments() {
			rows = append(rows, bitvavoMarket(i, a.ListedRules(i)))
		}
	case "/v2/ticker/price":
		for symbol, price := range a.Tickers("spot") {
			rows = append(rows, object{"market": symbol, "price": decimal(price)})
		}
	default:
		return Response{}, false
	}
	if market == "" {
		return Response{http.StatusOK, rows}, true
	}
	if at := slices.IndexFunc(rows, func(row object) bool { return row["market"] == market }); at >= 0 {
		return Response{http.StatusOK, rows[at]}, true
	}
	return bitvavoError(205), true
}

func bitvavoMarket(i engine.Instrument, r engine.Rules) object {
	status := statusNames{engine.OnlyLimit: "auction", engine.OnlyCancel: "cancelOnly", engine.Halted: "halted"}[r.Status]
	return object{
		"market": i.Symbol, "status": cmp.Or(status, "trading"), "base": i.Base, "quote": i.Quote,
		"quantityDecimals": 8, "notionalDecimals": 2, "tickSize": decimal(bitvavoTick), "maxOpenOrders": bitvavoMaxOpen,
		"minOrderInBaseAsset": decimal(cmp.Or(r.MinQty, 0.0001)), "maxOrderInBaseAsset": decimal(cmp.Or(r.MaxLimitQty, 1e9)),
		"minOrderInQuoteAsset": decimal(cmp.Or(r.MinValue, 5)), "maxOrderInQuoteAsset": decimal(cmp.Or(r.MaxLimitValue, 1e9)),
	}
}

// listBitvavoOrders lists the open and the ended orders of a market, the newest first.
func listBitvavoOrders(a *engine.Account, f fields) Response {
	if _, err := a.Instrument("spot", f.text("market")); err != nil {
		return bitvavoError(205)
	}
	newest := parseID(f.text("orderIdTo"))
	orders := a.Listed(engine.Filter{Symbol: f.text("market"), Since: time.UnixMilli(f.milliseconds("start"))})
	orders = slices.DeleteFunc(orders, func(o engine.Order) bool { return newest != 0 && o.ID > newest })
	slices.Reverse(orders)
	page, _ := firstPage(orders, f.count("limit", 500, 1000))
	return bitvavoOrders(a, page)
}

func bitvavoOrders(a *engine.Account, orders []engine.Order) Response {
	return Response{http.StatusOK, describeAll(orders, func(o engine.Order) object { return bitvavoOrder(a, o) })}
}

// bitvavoError returns an error with the status that "Handle errors" gives its code.
func bitvavoError(code int) Response {
	status := map[int]int{101: http.StatusInternalServerError, 105: http.StatusTooManyRequests, 240: http.StatusNotFound}[code]
	if code >= 107 && code <= 111 {
		status = http.StatusServiceUnavailable
	}
	if code/100 == 3 {
		status = http.StatusForbidden
	}
	return Response{cmp.Or(status, http.StatusBadRequest), object{"errorCode": code, "error": "The request has failed."}}
}

// verifyBitvavo returns the code with which Bitvavo refuses a private request, or 0.
func verifyBitvavo(key Key, r *Request) int {
	timestamp := r.Header.Get("Bitvavo-Access-Timestamp")
	window := time.Duration(fields{"": r.Header.Get("Bitvavo-Access-Window")}.count("", 10000, 60000)) * time.Millisecond
	signature := mac(sha256.New, []byte(key.Secret), timestamp+r.Method+r.RequestURI()+r.Body)
	switch {
	case r.Header.Get("Bitvavo-Access-Key") != key.ID:
		return 305
	case r.Header.Get("Bitvavo-Access-Signature") != hex.EncodeToString(signature):
		return 309
	case !isRecentUnixTime(timestamp, time.Millisecond, window):
		return 304
	}
	return 0
}
