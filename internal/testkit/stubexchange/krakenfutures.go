package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// krakenFutures imitates the Derivatives REST API (docs.kraken.com/api).
func krakenFutures() exchange {
	return exchange{
		name: "kraken-futures", hosts: []string{"futures.kraken.com", "demo-futures.kraken.com"}, serve: serveKrakenFutures, sockets: krakenFuturesSockets(),
		environment: func(r *Request) string {
			if strings.HasPrefix(r.Host, "demo-") {
				return "demo"
			}
			return "production"
		},
		instruments: []engine.Instrument{
			{Market: "futures", Symbol: "PF_XBTUSD", Base: "BTC", Quote: "USD", Kind: engine.Linear, Wallet: "flex"},
			{Market: "futures", Symbol: "PF_ETHUSD", Base: "ETH", Quote: "USD", Kind: engine.Linear, Wallet: "flex"},
			{Market: "futures", Symbol: "PI_XBTUSD", Base: "BTC", Quote: "USD", Kind: engine.Inverse, Wallet: "f-xbt:usd"},
		},
	}
}

func serveKrakenFutures(s *Server, key Key, r *Request) Response {
	a, route := s.Account("kraken-futures"), r.Method+" "+strings.TrimPrefix(r.Path, "/derivatives/api/v3/")
	switch route {
	case "GET tickers":
		tickers := list{}
		for symbol, price := range a.Tickers("futures") {
			i, _ := a.Instrument("futures", symbol) // it has a price, so it exists
			status := a.ListedRules(i).Status
			tickers = append(tickers, object{
				"symbol": symbol, "last": krakenNumber(price), "markPrice": krakenNumber(price),
				"suspended": status == engine.Halted, "postOnly": status == engine.OnlyPost,
			})
		}
		return krakenFuturesResult("tickers", tickers)
	case "GET instruments":
		return krakenFuturesResult("instruments", describeAll(a.Instruments(), func(i engine.Instrument) object {
			row := object{"symbol": i.Symbol, "type": "flexible_futures", "contractSize": 1, "tickSize": 0.1, "contractValueTradePrecision": 4, "tradeable": true}
			if i.Kind == engine.Inverse {
				row["type"], row["contractValueTradePrecision"] = "futures_inverse", 0
			}
			return row
		}))
	}
	if !verifyKrakenFutures(key, r) {
		return krakenFuturesError("authenticationError")
	}
	f := r.queryFields()
	maps.Copy(f, r.bodyFields())
	switch route {
	case "GET accounts":
		return krakenFuturesAccounts(a)
	case "GET /api/history/v3/account-log":
		return krakenFuturesLog(a, f)
	case "GET /api/history/v2/orders", "GET /api/history/v3/orders":
		return krakenFuturesOrderEvents(a, f)
	case "GET openpositions":
		return krakenFuturesResult("openPositions", describeAll(a.Positions(), func(p engine.Position) object {
			side := map[string]string{engine.Buy: "long", engine.Sell: "short"}[p.Side()]
			return object{"symbol": p.Symbol, "side": side, "size": krakenNumber(p.Size()), "price": krakenNumber(p.EntryPrice)}
		}))
	case "GET openorders":
		return krakenFuturesResult("openOrders", describeAll(a.Open(engine.Filter{}), krakenFuturesOrder))
	case "GET orders/status":
		query, _ := url.ParseQuery(r.Query) // a malformed ID finds nothing
		orders := a.Orders(engine.Filter{Match: func(o engine.Order) bool { return slices.Contains(query["orderIds"], strconv.Itoa(o.ID)) }})
		return krakenFuturesResult("orders", describeAll(orders, func(o engine.Order) object {
			status := map[engine.Status]string{engine.Resting: "ENTERED_BOOK", engine.Waiting: "TRIGGER_PLACED", engine.Filled: "FULLY_EXECUTED"}[o.Status]
			return object{"order": krakenFuturesEventOrder(o), "status": cmp.Or(status, "CANCELLED"), "updateReason": nil, "error": nil}
		}))
	case "POST sendorder":
		return krakenFuturesResult("sendStatus", krakenFuturesSend(a, f))
	case "POST editorder":
		return krakenFuturesResult("editStatus", krakenFuturesEdit(a, f))
	case "POST cancelorder":
		return krakenFuturesResult("cancelStatus", krakenFuturesCancel(a, f))
	case "POST batchorder":
		return krakenFuturesResult("batchStatus", describeAll(f.object("json").list("batchOrder"), func(entry fields) object {
			switch entry.text("order") {
			case "send":
				return krakenFuturesSend(a, entry)
			case "edit":
				return krakenFuturesEdit(a, entry)
			}
			return krakenFuturesCancel(a, entry)
		}))
	case "POST cancelallordersafter":
		if result, err := krakenSetTimer(krakenFuturesTimer, a, f.text("timeout")); err == nil {
			return krakenFuturesResult("status", result)
		}
		return krakenFuturesError("invalidArgument")
	case "POST cancelallorders":
		canceled := describeAll(a.Cancel(engine.Filter{Symbol: f.text("symbol")}), func(o engine.Order) object { return object{"order_id": strconv.Itoa(o.ID)} })
		return krakenFuturesResult("cancelStatus", object{"status": "cancelled", "cancelledOrders": canceled, "orderEvents": list{}})
	case "PUT leveragepreferences":
		return krakenFuturesSetLeverage(a, f)
	case "PUT pnlpreferences", "PUT self-trade-strategy", "PUT rfq-assignment/max-leverage", "DELETE rfq-assignment/max-leverage", "POST assignmentprogram/delete":
		return krakenFuturesResult("result", "success")
	}
	return notFound(r)
}

// krakenFuturesSetLeverage selects isolated margin. Without maxLeverage it selects cross margin, whose leverage is the contract's highest.
func krakenFuturesSetLeverage(a *engine.Account, f fields) Response {
	i, err := a.Instrument("futures", strings.ToUpper(f.text("symbol")))
	leverage, mode := f.number("maxLeverage"), "isolated"
	if f.text("maxLeverage") == "" {
		leverage, mode = 50, "cross"
	}
	if err != nil || leverage < 1 || math.IsNaN(leverage) {
		return krakenFuturesError("invalidArgument")
	}
	a.SetLeverage(i, leverage)
	a.Set("margin_mode/"+i.Symbol, mode)
	return krakenFuturesResult("result", "success")
}

func krakenFuturesSend(a *engine.Account, f fields) object {
	i, err := a.Instrument("futures", strings.ToUpper(f.text("symbol")))
	if err != nil {
		return object{"status": "marketInactive"}
	}
	o := engine.Order{
		Instrument: i, Side: strings.ToLower(f.text("side")), Qty: f.number("size"), Price: f.number("limitPrice"), ReduceOnly: f.flag("reduceOnly"), ClientID: f.text("cliOrdId"),
	}
	kind, last := strings.ToLower(f.text("orderType")), a.Price(i)
	distance := func(value, unit string, from float64) float64 {
		if f.text(unit) == "PERCENT" {
			return from * f.number(value) / 100
		}
		return f.number(value)
	}
	switch kind {
	case "lmt", "post", "ioc", "fok":
		o.TimeInForce = map[string]engine.TimeInForce{"post": engine.PostOnly, "ioc": engine.IOC, "fok": engine.FOK}[kind]
		o.Price = cmp.Or(o.Price, math.NaN())
	case "mkt":
		o.Price = 0
	case "stp":
		o.Trigger, o.When = cmp.Or(f.number("stopPrice"), math.NaN()), engine.StopLoss(o.Side)
	case "take_profit":
		o.Trigger, o.When = cmp.Or(f.number("stopPrice"), math.NaN()), engine.TakeProfit(o.Side)
	case "trailing_stop":
		if o.Trail = distance("trailingStopMaxDeviation", "trailingStopDeviationUnit", last); o.Trail <= 0 || math.IsNaN(o.Trail) {
			return object{"status": "invalidPrice"}
		}
	default:
		return object{"status": "invalidOrderType"}
	}
	if from := cmp.Or(o.Trigger, last); f.text("limitPriceOffsetValue") != "" && (o.Trigger != 0 || o.Trail != 0) {
		o.Price = from + distance("limitPriceOffsetValue", "limitPriceOffsetUnit", from)
	}
	if o, err = a.Place(o); err != nil {
		return object{"status": krakenFuturesProblem(err), "orderEvents": list{}}
	}
	event := object{"type": "PLACE", "order": krakenFuturesEventOrder(o)}
	switch {
	case o.Filled > 0:
		event = object{"type": "EXECUTION", "price": krakenNumber(o.AveragePrice), "amount": krakenNumber(o.Filled)}
		o.Filled = 0
		event["orderPriorExecution"] = krakenFuturesEventOrder(o)
	case o.Status == engine.Expired:
		return object{"status": "iocWouldNotExecute", "order_id": strconv.Itoa(o.ID), "orderEvents": list{}}
	}
	return object{"status": "placed", "order_id": strconv.Itoa(o.ID), "receivedTime": krakenFuturesTime(o.Created), "orderEvents": list{event}}
}

func krakenFuturesFind(a *engine.Account, f fields) engine.Order {
	o, _ := a.Find(engine.Filter{ID: parseID(cmp.Or(f.text("orderId"), f.text("order_id"))), ClientID: f.text("cliOrdId")})
	return o
}

func krakenFuturesEdit(a *engine.Account, f fields) object {
	o, err := a.Amend(krakenFuturesFind(a, f).ID, func(o *engine.Order) {
		o.Qty, o.Price = cmp.Or(f.number("size"), o.Qty), cmp.Or(f.number("limitPrice"), o.Price)
		if o.Trigger > 0 {
			o.Trigger = cmp.Or(f.number("stopPrice"), o.Trigger)
		}
	})
	if err != nil {
		return object{"status": krakenFuturesProblem(err)}
	}
	return object{"status": "edited", "orderId": strconv.Itoa(o.ID), "orderEvents": list{}}
}

func krakenFuturesCancel(a *engine.Account, f fields) object {
	o := krakenFuturesFind(a, f)
	if !o.IsOpen() {
		return object{"status": "notFound"}
	}
	a.Cancel(engine.Filter{ID: o.ID})
	return object{"status": "cancelled", "order_id": strconv.Itoa(o.ID), "orderEvents": list{object{"type": "CANCEL", "order": krakenFuturesEventOrder(o)}}}
}

func krakenFuturesProblem(err error) string {
	if broken, isRule := brokenRule(err); isRule {
		return krakenFuturesRuleStatus(broken)
	}
	switch {
	case errors.Is(err, engine.ErrNothingToReduce):
		return "wouldNotReducePosition"
	case errors.Is(err, engine.ErrWouldTake):
		return "postWouldExecute"
	case errors.Is(err, engine.ErrDuplicate):
		return "clientOrderIdAlreadyExist"
	case errors.Is(err, engine.ErrNotFound):
		return "orderForEditNotFound"
	}
	return "invalidPrice"
}

// krakenFuturesOrder describes an order as openorders does.
func krakenFuturesOrder(o engine.Order) object {
	row := object{
		"order_id": strconv.Itoa(o.ID), "symbol": o.Symbol, "side": o.Side, "orderType": "lmt", "status": "untouched", "reduceOnly": o.ReduceOnly,
		"unfilledSize": krakenNumber(o.Left(0)), "filledSize": krakenNumber(o.Filled), "receivedTime": krakenFuturesTime(o.Created),
	}
	if o.Price > 0 {
		row["limitPrice"] = krakenNumber(o.Price)
	}
	if o.Status == engine.Waiting {
		if row["orderType"], row["stopPrice"] = "take_profit", krakenNumber(o.Trigger); o.When == engine.StopLoss(o.Side) {
			row["orderType"] = "stop"
		}
	}
	if o.ClientID != "" {
		row["cliOrdId"] = o.ClientID
	}
	return row
}

// krakenFuturesEventOrder describes an order as events and orders/status do.
func krakenFuturesEventOrder(o engine.Order) object {
	return object{
		"orderId": strconv.Itoa(o.ID), "symbol": o.Symbol, "side": o.Side, "type": "lmt", "quantity": krakenNumber(o.Qty), "filled": krakenNumber(o.Filled),
		"limitPrice": krakenNumber(cmp.Or(o.Price, o.AveragePrice)), "reduceOnly": o.ReduceOnly, "timestamp": krakenFuturesTime(o.Created),
	}
}

func krakenFuturesAccounts(a *engine.Account) Response {
	currencies := object{}
	for _, b := range a.Balances("flex") {
		currencies[b.Asset] = object{"quantity": krakenNumber(b.Total), "available": krakenNumber(b.Free)}
	}
	equity := krakenNumber(a.Equity("flex"))
	return krakenFuturesResult("accounts", object{
		"cash": object{"type": "cashAccount", "balances": object{}},
		"flex": object{"type": "multiCollateralMarginAccount", "currencies": currencies, "portfolioValue": equity, "marginEquity": equity, "availableMargin": equity},
	})
}

// krakenFuturesLog lists the entries of all wallets, newest first.
func krakenFuturesLog(a *engine.Account, f fields) Response {
	since := time.UnixMilli(int64(f.number("since")))
	entries := slices.Concat(a.Ledger("flex", since), a.Ledger("f-xbt:usd", since))
	entries = slices.DeleteFunc(entries, func(e engine.Entry) bool { return f.text("to") != "" && float64(e.ID) > f.number("to") })
	slices.SortFunc(entries, func(x, y engine.Entry) int { return y.ID - x.ID })
	entries = entries[:min(len(entries), max(1, cmp.Or(int(f.number("count")), 500)))]
	return Response{http.StatusOK, object{"logs": describeAll(entries, func(e engine.Entry) object {
		info := "futures trade"
		if e.Type == engine.Transfer {
			info = "cross-exchange transfer"
		}
		return object{
			"id": e.ID, "date": krakenFuturesTime(e.Time), "info": info, "margin_account": e.Wallet, "asset": strings.ToLower(e.Asset), "contract": nil,
			"old_balance": krakenNumber(math.Round((e.Balance-e.Amount)*1e8) / 1e8), "new_balance": krakenNumber(e.Balance),
		}
	})}}
}

func krakenNumber(x float64) json.Number { return json.Number(decimal(x)) }

func krakenFuturesTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

func krakenFuturesResult(name string, value any) Response {
	return Response{http.StatusOK, object{"result": "success", "serverTime": krakenFuturesTime(time.Now()), name: value}}
}

func krakenFuturesError(problem string) Response {
	return Response{http.StatusOK, object{"result": "error", "serverTime": krakenFuturesTime(time.Now()), "error": problem}}
}

// verifyKrakenFutures reports whether a request is signed with the key. Kraken tolerates nonces that arrive out of order.
func verifyKrakenFutures(key Key, r *Request) bool {
	secret, err := base64.StdEncoding.DecodeString(key.Secret)
	digest := sha256.Sum256([]byte(r.Query + r.Body + r.Header.Get("Nonce") + strings.TrimPrefix(r.Path, "/derivatives")))
	return err == nil && r.Header.Get("Apikey") == key.ID && r.Header.Get("Authent") == base64.StdEncoding.EncodeToString(mac(sha512.New, secret, string(digest[:])))
}
