package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// deribit imitates the methods for simple orders, over REST and WebSocket (docs.deribit.com). The amount of an inverse future is in dollars.
func deribit() exchange {
	hosts := map[string]string{"www.deribit.com": "production", "test.deribit.com": "testnet"}
	return exchange{
		name: "deribit", hosts: []string{"www.deribit.com", "test.deribit.com"}, serve: serveDeribit,
		environment: func(r *Request) string { return hosts[r.Host] },
		sockets: socketAPI{hosts: hosts, open: func(c *socket) func([]byte) {
			return (&deribitSocket{socket: c, account: c.Account("deribit")}).handle
		}},
		instruments: []engine.Instrument{
			{Market: "all", Symbol: "BTC_USDC-PERPETUAL", Base: "BTC", Quote: "USDC", Kind: engine.Linear},
			{Market: "all", Symbol: "ETH_USDC-PERPETUAL", Base: "ETH", Quote: "USDC", Kind: engine.Linear},
			{Market: "all", Symbol: "BTC-PERPETUAL", Base: "BTC", Quote: "USD", Kind: engine.Inverse},
		},
	}
}

// deribitError is the member error of an answer.
type deribitError struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

var (
	deribitUnauthorized  = &deribitError{13009, "unauthorized"}
	deribitUnknownMethod = &deribitError{-32601, "Method not found"}
)

func deribitAnswer(result any, problem *deribitError) object {
	if problem != nil {
		return object{"jsonrpc": "2.0", "error": problem}
	}
	return object{"jsonrpc": "2.0", "result": result}
}

func serveDeribit(s *Server, key Key, r *Request) Response {
	method := strings.TrimPrefix(r.Path, "/api/v2/")
	if !strings.HasPrefix(method, "public/") && !verifyDeribit(key, r) {
		return Response{http.StatusBadRequest, deribitAnswer(nil, deribitUnauthorized)}
	}
	switch result, problem := callDeribit(s.Account("deribit"), method, r.queryFields()); problem {
	case nil:
		return Response{http.StatusOK, deribitAnswer(result, nil)}
	case deribitUnknownMethod:
		return notFound(r)
	default:
		return Response{http.StatusBadRequest, deribitAnswer(nil, problem)}
	}
}

func verifyDeribit(key Key, r *Request) bool {
	header, ok := strings.CutPrefix(r.Header.Get("Authorization"), "deri-hmac-sha256 ")
	f := formFields(strings.ReplaceAll(header, ",", "&"))
	return ok && isSignedForDeribit(key, f.text("id"), f.text("sig"), f.text("ts"), f.text("nonce"), r.Method+"\n"+r.RequestURI()+"\n"+r.Body+"\n")
}

func isSignedForDeribit(key Key, id, signature, timestamp, nonce, data string) bool {
	return id == key.ID && isRecentUnixTime(timestamp, time.Millisecond, time.Minute) &&
		signature == hex.EncodeToString(mac(sha256.New, []byte(key.Secret), timestamp+"\n"+nonce+"\n"+data))
}

func callDeribit(a *engine.Account, method string, f fields) (any, *deribitError) {
	switch method {
	case "public/test":
		return object{"version": "1.2.26"}, nil
	case "public/get_currencies":
		return describeAll(a.Balances(""), func(b engine.Balance) object { return object{"currency": b.Asset} }), nil
	case "public/get_instruments":
		return describeAll(a.Instruments(), deribitInstrument), nil
	case "private/cancel":
		if canceled := a.Cancel(engine.Filter{ID: cmp.Or(parseID(f.text("order_id")), -1)}); len(canceled) > 0 {
			return deribitOrder(canceled[0]), nil
		}
		return nil, deribitProblem(engine.ErrNotFound)
	case "private/get_order_state":
		if o, found := a.Find(engine.Filter{ID: parseID(f.text("order_id"))}); found {
			return deribitOrder(o), nil
		}
		return nil, deribitProblem(engine.ErrNotFound)
	case "private/cancel_all", "private/cancel_all_by_instrument":
		return len(a.Cancel(engine.Filter{Symbol: f.text("instrument_name")})), nil
	case "private/edit":
		return deribitPlaced(a.Amend(parseID(f.text("order_id")), func(o *engine.Order) {
			o.Qty, o.Price = cmp.Or(f.number("amount"), o.Qty), cmp.Or(f.number("price"), o.Price)
		}))
	case "public/ticker", "public/get_instrument", "private/buy", "private/sell":
	default:
		return nil, deribitUnknownMethod
	}
	i, err := a.Instrument("all", f.text("instrument_name"))
	switch {
	case err != nil || a.Price(i) == 0:
		return nil, deribitProblem(engine.ErrUnknownSymbol)
	case method == "public/ticker":
		return object{"instrument_name": i.Symbol, "last_price": krakenNumber(a.Price(i))}, nil
	case method == "public/get_instrument":
		return deribitInstrument(i), nil
	}
	return deribitPlaced(placeDeribitOrder(a, i, strings.TrimPrefix(method, "private/"), f))
}

func placeDeribitOrder(a *engine.Account, i engine.Instrument, side string, f fields) (engine.Order, error) {
	kind := cmp.Or(f.text("type"), "limit")
	o := engine.Order{Instrument: i, Side: side, Qty: f.number("amount"), ReduceOnly: f.flag("reduce_only"), Extra: map[string]string{"type": kind}}
	switch kind {
	case "limit", "market":
	case "stop_limit", "stop_market":
		o.Trigger, o.When = cmp.Or(f.number("trigger_price"), -1), engine.StopLoss(side)
	case "take_limit", "take_market":
		o.Trigger, o.When = cmp.Or(f.number("trigger_price"), -1), engine.TakeProfit(side)
	default:
		return o, engine.ErrInvalid
	}
	if strings.HasSuffix(kind, "limit") {
		o.Price = cmp.Or(f.number("price"), -1)
	}
	return a.Place(o)
}

func deribitPlaced(o engine.Order, err error) (any, *deribitError) {
	if err != nil {
		return nil, deribitProblem(err)
	}
	return object{"order": deribitOrder(o), "trades": list{}}, nil
}

func deribitProblem(err error) *deribitError {
	switch {
	case errors.Is(err, engine.ErrUnknownSymbol):
		return &deribitError{10020, "invalid_or_unsupported_instrument"}
	case errors.Is(err, engine.ErrBalance):
		return &deribitError{10009, "not_enough_funds"}
	case errors.Is(err, engine.ErrNotFound):
		return &deribitError{10004, "order_not_found"}
	}
	return &deribitError{-32602, "Invalid params"}
}

func deribitInstrument(i engine.Instrument) object {
	row := object{
		"instrument_name": i.Symbol, "kind": "future", "settlement_period": "perpetual", "is_active": true, "base_currency": i.Base, "counter_currency": i.Quote,
		"settlement_currency": i.SettlesIn(), "instrument_type": "linear", "contract_size": 0.001, "min_trade_amount": 0.001, "tick_size": 0.5,
	}
	if i.Kind == engine.Inverse {
		row["instrument_type"], row["contract_size"], row["min_trade_amount"] = "reversed", 10, 10
	}
	return row
}

func deribitOrder(o engine.Order) object {
	state := map[engine.Status]string{engine.Resting: "open", engine.Waiting: "untriggered", engine.Filled: "filled"}[o.Status]
	return object{
		"order_id": strconv.Itoa(o.ID), "instrument_name": o.Symbol, "direction": o.Side, "order_type": cmp.Or(o.Extra["type"], "limit"),
		"order_state": cmp.Or(state, "cancelled"), "amount": krakenNumber(o.Qty), "filled_amount": krakenNumber(o.Filled), "price": krakenNumber(o.Price),
		"average_price": krakenNumber(o.AveragePrice), "creation_timestamp": o.Created.UnixMilli(), "last_update_timestamp": o.Updated.UnixMilli(),
	}
}

type deribitSocket struct {
	*socket
	account    *engine.Account
	isLoggedIn bool
}

// DeribitTokens returns the access token and the refresh token that Deribit issues for the key.
func (k Key) DeribitTokens() (access, refresh string) {
	both := hex.EncodeToString(mac(sha256.New, []byte(k.Secret), "tokens"))
	return "1798316000000.1" + both[:32], "1798316000000.2" + both[32:]
}

func (d *deribitSocket) handle(message []byte) {
	f := messageFields(message)
	var answer object
	switch method, params := f.text("method"), f.object("params"); {
	case method == "public/auth":
		answer = deribitAnswer(d.logIn(params))
	case !d.isLoggedIn && !strings.HasPrefix(method, "public/"):
		answer = deribitAnswer(nil, deribitUnauthorized)
	case method == "private/subscribe":
		d.watchOrders(d.account, func(o engine.Order) {
			for _, channel := range params.texts("channels") {
				d.report(channel, o)
			}
		})
		answer = deribitAnswer(params["channels"], nil)
	default:
		answer = deribitAnswer(callDeribit(d.account, method, params))
	}
	answer["id"] = f["id"]
	d.send(answer)
}

func (d *deribitSocket) logIn(f fields) (any, *deribitError) {
	access, refresh := d.key.DeribitTokens()
	isValid := map[string]bool{
		"client_signature":   isSignedForDeribit(d.key, f.text("client_id"), f.text("signature"), f.text("timestamp"), f.text("nonce"), f.text("data")),
		"client_credentials": f.text("client_id") == d.key.ID && f.text("client_secret") == d.key.Secret,
		"refresh_token":      f.text("refresh_token") == refresh,
	}[f.text("grant_type")]
	if !isValid {
		return nil, &deribitError{13004, "invalid_credentials"}
	}
	d.isLoggedIn = true
	return object{"access_token": access, "refresh_token": refresh, "expires_in": 900, "scope": "connection trade:read_write", "token_type": "bearer"}, nil
}

func (d *deribitSocket) report(channel string, o engine.Order) {
	send := func(data any) {
		d.send(object{"jsonrpc": "2.0", "method": "subscription", "params": object{"channel": channel, "data": data}})
	}
	switch {
	case strings.HasPrefix(channel, "user.orders."):
		send(deribitOrder(o))
	case strings.HasPrefix(channel, "user.trades.") && o.Filled > 0:
		send(list{object{"order_id": strconv.Itoa(o.ID), "instrument_name": o.Symbol, "amount": krakenNumber(o.Filled), "price": krakenNumber(o.AveragePrice)}})
	}
	for _, b := range d.account.Balances("") {
		if strings.EqualFold(channel, "user.portfolio."+b.Asset) {
			send(object{"currency": b.Asset, "equity": krakenNumber(b.Total), "available_funds": krakenNumber(b.Free)})
		}
	}
}
