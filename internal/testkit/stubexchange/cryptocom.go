package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// cryptoCom imitates the Exchange API v1 on spot (exchange-docs.crypto.com/exchange/v1/rest-ws, its OpenAPI description, and the examples
// in ccxt). Of other markets, it publishes only the prices that a test sets.
//
// Since February 2026, only the advanced API takes orders with a trigger. ccxt still sends them to private/create-order, and the setting
// triggers=legacy accepts them there, as the exchange did before.
func cryptoCom() exchange {
	return exchange{
		name: "cryptocom", hosts: []string{"api.crypto.com", "deriv-api.crypto.com", "uat-api.3ona.co"}, serve: serveCryptoCom,
		instruments: []engine.Instrument{
			{Market: "spot", Symbol: "BTC_USDT", Base: "BTC", Quote: "USDT"},
			{Market: "spot", Symbol: "ETH_USDT", Base: "ETH", Quote: "USDT"},
		},
		environment: func(r *Request) string {
			return cmp.Or(map[string]string{"uat-api.3ona.co": "uat"}[r.Host], "production")
		},
	}
}

// The terms of all instruments, with the fees of the lowest tier.
const (
	cryptoComStep, cryptoComTick         = 1e-6, 0.01
	cryptoComTakerFee, cryptoComMakerFee = 0.005, 0.0025
)

// cryptoComStops is the engine's list for the orders of the advanced API.
const cryptoComStops = "stops"

func serveCryptoCom(s *Server, key Key, r *Request) Response {
	a, request := s.Account("cryptocom"), r.bodyFields()
	method := strings.TrimPrefix(r.Path, "/exchange/v1/")
	switch method {
	case "public/get-instruments":
		describe := func(i engine.Instrument) object { return cryptoComInstrument(i, a.ListedRules(i)) }
		return cryptoComRows(describeAll(a.Instruments(), describe))
	case "public/get-tickers":
		if price := a.Tickers("spot")[r.Param("instrument_name")]; price > 0 {
			return cryptoComRows(list{object{"i": r.Param("instrument_name"), "a": decimal(price)}})
		}
		return cryptoComError(40004)
	case request.text("method"):
	default:
		return notFound(r)
	}
	if code := verifyCryptoCom(key, request); code != 0 {
		return cryptoComError(code)
	}
	params, orders := request.object("params"), engine.Plain
	name, isAdvanced := strings.CutPrefix(strings.TrimPrefix(method, "private/"), "advanced/")
	if isAdvanced {
		orders = cryptoComStops
	}
	selected := engine.Filter{List: orders, Symbol: params.text("instrument_name")}
	switch name {
	case "get-currency-networks":
		return cryptoComResult(object{"currency_map": object{}})
	case "user-balance":
		balances := describeAll(a.Balances(""), func(b engine.Balance) object {
			return object{"instrument_name": b.Asset, "quantity": decimal(b.Total), "reserved_qty": decimal(b.Locked)}
		})
		return cryptoComRows(list{object{"instrument_name": "USD", "position_balances": balances}})
	case "create-order":
		return cryptoComAnswer(placeCryptoComOrder(a, orders, params))
	case "create-order-list":
		return placeCryptoComOrders(a, params)
	case "amend-order":
		return cryptoComAnswer(amendCryptoComOrder(a, orders, params))
	case "cancel-order":
		o, found := findCryptoComOrder(a, orders, params.text("order_id"), params.text("client_oid"))
		if !found || len(a.Cancel(engine.Filter{ID: o.ID})) == 0 {
			return cryptoComError(316)
		}
		return cryptoComAnswer(o, 0)
	case "cancel-all-orders":
		a.Cancel(selected)
		return Response{http.StatusOK, object{"code": 0}}
	case "close-position", "change-isolated-margin-leverage": // the account has no positions
		return cryptoComError(317)
	case "get-open-orders":
		return cryptoComRows(describeAll(a.ListedOpen(selected), cryptoComOrder))
	case "get-order-detail":
		if o, found := findCryptoComOrder(a, orders, params.text("order_id"), params.text("client_oid")); found {
			return cryptoComResult(cryptoComOrder(o))
		}
		return cryptoComError(40401)
	case "get-order-history":
		return cryptoComHistory(a.Listed(selected), params)
	}
	return notFound(r)
}

func cryptoComInstrument(i engine.Instrument, r engine.Rules) object {
	return object{
		"symbol": i.Symbol, "inst_type": "CCY_PAIR", "base_ccy": i.Base, "quote_ccy": i.Quote, "tradable": r.Status == engine.Trading,
		"quantity_decimals": 6, "qty_tick_size": decimal(cryptoComStep), "quote_decimals": 2, "price_tick_size": decimal(cryptoComTick),
	}
}

// cryptoComHistory lists the newest ended orders from start_time until before end_time. By default, that is the last day.
func cryptoComHistory(orders []engine.Order, params fields) Response {
	if _, isText := params["limit"].(string); isText {
		return cryptoComError(40003)
	}
	end := cryptoComTime(params.text("end_time"), time.Now().Add(time.Nanosecond))
	start := cryptoComTime(params.text("start_time"), end.Add(-24*time.Hour))
	orders = slices.DeleteFunc(orders, func(o engine.Order) bool { return o.IsOpen() || o.Created.Before(start) || !o.Created.Before(end) })
	slices.Reverse(orders)
	page, _ := firstPage(orders, params.count("limit", 100, 100))
	return cryptoComRows(describeAll(page, cryptoComOrder))
}

// cryptoComTime parses a Unix time in milliseconds or nanoseconds.
func cryptoComTime(text string, fallback time.Time) time.Time {
	count, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil:
		return fallback
	case count < 1e15:
		return time.UnixMilli(count)
	}
	return time.Unix(0, count)
}

func cryptoComResult(result any) Response {
	return Response{http.StatusOK, object{"code": 0, "result": result}}
}

func cryptoComRows(rows list) Response { return cryptoComResult(object{"data": rows}) }

// cryptoComError returns an error with the status that "Response and Reason Codes" gives its code.
func cryptoComError(code int) Response {
	status := http.StatusBadRequest
	switch code {
	case 40401, 43012:
		status = http.StatusOK
	case 40101, 40103, 40104:
		status = http.StatusUnauthorized
	case 40801:
		status = http.StatusRequestTimeout
	case 42901:
		status = http.StatusTooManyRequests
	case 205, 212, 219, 302, 306, 309, 312, 313, 316, 317, 321, 415, 43003, 43004, 43005, 120009, 140001:
		status = http.StatusInternalServerError
	}
	return Response{status, object{"code": code, "message": "The request has failed."}}
}

// verifyCryptoCom returns the code with which Crypto.com refuses a private request, or 0.
func verifyCryptoCom(key Key, request fields) int {
	signed := request.text("method") + request.text("id") + key.ID + cryptoComText(request["params"]) + request.text("nonce")
	if request.text("api_key") != key.ID || request.text("sig") != hex.EncodeToString(mac(sha256.New, []byte(key.Secret), signed)) {
		return 40101
	}
	if time.Since(time.UnixMilli(request.milliseconds("nonce"))).Abs() > time.Minute {
		return 40102
	}
	return 0
}

// cryptoComText returns parameters as they are signed: each name, in alphabetical order, and then its value.
func cryptoComText(value any) string {
	var text strings.Builder
	switch value := value.(type) {
	case object:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			text.WriteString(name + cryptoComText(value[name]))
		}
	case list:
		for _, element := range value {
			text.WriteString(cryptoComText(element))
		}
	case nil:
	default:
		fmt.Fprint(&text, value)
	}
	return text.String()
}
