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

// bybitWallet is the unified trading account, which all markets share.
const bybitWallet = "UNIFIED"

// bybit imitates the API v5 with a unified trading account (bybit-exchange.github.io/docs/v5).
func bybit() exchange {
	environments := map[string]string{
		"api.bybit.com": "production", "api.bytick.com": "production",
		"api.bybit.ae": "ae", "api.bybit.eu": "eu", "api.bybitgeorgia.ge": "ge", "api.bybit.id": "id", "api.manepa.jp": "jp",
		"api.bybit.kz": "kz", "api.bybit.nl": "nl", "api.bybit.tr": "tr",
		"api-demo.bybit.com": "demo", "api-demo.bybit.eu": "demo-eu", "api-demo.bybit.id": "demo-id",
		"api-testnet.bybit.com": "testnet", "api-testnet.bybit.eu": "testnet-eu", "api-testnet.bybit.id": "testnet-id", "api-testnet.manepa.jp": "testnet-jp",
	}
	e := exchange{name: "bybit", withdrawsFrom: fundingWallet, serve: serveBybit, sockets: bybitSockets(), environment: func(r *Request) string { return environments[r.Host] }}
	for host := range environments {
		e.hosts = append(e.hosts, host)
	}
	e.instruments = []engine.Instrument{
		{Market: "spot", Symbol: "BTCUSDT", Base: "BTC", Quote: "USDT", Wallet: bybitWallet},
		{Market: "spot", Symbol: "ETHUSDT", Base: "ETH", Quote: "USDT", Wallet: bybitWallet},
		{Market: "spot", Symbol: "ETHBTC", Base: "ETH", Quote: "BTC", Wallet: bybitWallet},
		{Market: "linear", Symbol: "BTCUSDT", Base: "BTC", Quote: "USDT", Kind: engine.Linear, Wallet: bybitWallet},
		{Market: "linear", Symbol: "ETHUSDT", Base: "ETH", Quote: "USDT", Kind: engine.Linear, Wallet: bybitWallet},
		{Market: "linear", Symbol: "BTCPERP", Base: "BTC", Quote: "USDC", Kind: engine.Linear, Wallet: bybitWallet},
		{Market: "inverse", Symbol: "BTCUSD", Base: "BTC", Quote: "USD", Kind: engine.Inverse, Wallet: bybitWallet},
	}
	return e
}

// bybitAccount answers the requests of one key.
type bybitAccount struct{ *engine.Account }

func serveBybit(s *Server, key Key, r *Request) Response {
	a := bybitAccount{s.Account("bybit")}
	f := r.queryFields()
	if r.Method == http.MethodPost {
		f = r.bodyFields()
	}
	if !strings.HasPrefix(r.Path, "/v5/market/") {
		if err := verifyBybit(key, r); err != nil {
			return bybitAnswer(nil, err)
		}
	}
	if strings.Contains(r.Path, "/v3/") { // Bybit has retired this version
		return bybitAnswer(nil, bybitError{10017, "Route not found."})
	}
	if strings.HasPrefix(r.Host, "api-demo.") && strings.HasPrefix(r.Path, "/v5/strategy/") {
		return notFound(r)
	}
	switch r.Path {
	case "/v5/order/create-batch":
		return bybitBatch(f, a.place)
	case "/v5/order/amend-batch":
		return bybitBatch(f, a.amend)
	case "/v5/order/cancel-batch":
		return bybitBatch(f, a.cancel)
	}
	if handle := a.marketHandler(s, r.Method+" "+r.Path); handle != nil {
		return bybitAnswer(handle(f))
	}
	if handle := a.handler(r.Method + " " + r.Path); handle != nil {
		return bybitAnswer(handle(f))
	}
	return notFound(r)
}

// bybitHandler returns the result of a request with the given parameters.
type bybitHandler func(fields) (object, error)

// handler returns the handler for a method and a path, or nil.
func (a bybitAccount) handler(endpoint string) bybitHandler {
	always := func(result object) bybitHandler { return func(fields) (object, error) { return result, nil } }
	switch endpoint {
	case "GET /v5/market/time":
		return always(object{"timeSecond": strconv.FormatInt(time.Now().Unix(), 10)})
	case "GET /v5/market/instruments-info":
		return a.instruments
	case "GET /v5/market/price-limit":
		return func(f fields) (object, error) {
			i, err := a.Instrument(cmp.Or(f.text("category"), "linear"), f.text("symbol"))
			highest, lowest := priceLimits(a.Account, i)
			return object{"symbol": i.Symbol, "buyLmt": highest, "sellLmt": lowest, "ts": bybitTime(time.Now())}, err
		}
	case "GET /v5/user/query-api":
		wallet := strings.Fields(a.Setting("wallet_permissions", "AccountTransfer"))
		return always(object{
			"userID": userID(a.Account), "uta": 1, "unified": 0, "readOnly": map[string]int{"1": 1}[a.Setting("readOnly", "0")],
			"permissions": object{"Spot": strings.Fields(a.Setting("spot_permissions", "SpotTrade")), "Wallet": wallet},
			"ips":         strings.Fields(a.Setting("ips", "*")), "expiredAt": a.Setting("expiredAt", "1970-01-01T00:00:00Z"),
		})
	case "GET /v5/account/info":
		return always(object{"unifiedMarginStatus": 6, "marginMode": a.Setting("setMarginMode", "REGULAR_MARGIN")})
	case "GET /v5/asset/coin/query-info":
		return always(object{"rows": list{}})
	case "GET /v5/asset/withdraw/query-record":
		return a.withdrawals
	case "GET /v5/account/wallet-balance":
		return a.balances
	case "GET /v5/account/transaction-log":
		return a.transactions
	case "GET /v5/position/list":
		return a.positions
	case "GET /v5/order/realtime":
		return a.currentOrders
	case "GET /v5/order/history":
		return a.orderHistory
	case "GET /v5/execution/list":
		return a.executions
	case "GET /v5/strategy/list":
		return a.strategies
	case "POST /v5/strategy/stop":
		return a.stopStrategy
	case "POST /v5/order/create":
		return a.place
	case "POST /v5/order/amend":
		return a.amend
	case "POST /v5/order/cancel":
		return a.cancel
	case "POST /v5/order/cancel-all":
		return a.cancelAll
	case "POST /v5/position/trading-stop":
		return a.setTradingStop
	case "POST /v5/position/set-leverage", "POST /v5/position/switch-isolated":
		return a.setLeverage
	case "POST /v5/position/switch-mode":
		return a.setPositionMode
	case "POST /v5/account/set-margin-mode":
		return func(f fields) (object, error) {
			a.Set("setMarginMode", f.text("setMarginMode"))
			return object{"reasons": list{}}, nil
		}
	case "POST /v5/position/set-auto-add-margin", "POST /v5/position/add-margin", "POST /v5/position/set-risk-limit", "POST /v5/position/set-tpsl-mode",
		"POST /v5/position/confirm-pending-mmr", "POST /v5/account/set-hedging-mode", "POST /v5/account/set-collateral-switch",
		"POST /v5/account/set-collateral-switch-batch", "POST /v5/account/mmp-modify", "POST /v5/account/mmp-reset", "POST /v5/account/set-limit-px-action",
		"POST /v5/account/upgrade-to-uta", "POST /v5/account/set-delta-mode", "POST /v5/spot-margin-trade/set-leverage", "POST /v5/spot-margin-trade/switch-mode",
		"POST /v5/spot-margin-trade/set-auto-repay-mode", "POST /v5/spot-cross-margin-trade/switch":
		return always(object{}) // settings that change no order and no position
	}
	return nil
}

func (a bybitAccount) instruments(f fields) (object, error) {
	listed := a.Instruments(f.text("category"))
	if symbol := f.text("symbol"); symbol != "" {
		i, err := a.Instrument(f.text("category"), symbol)
		if err != nil {
			return nil, err
		}
		listed = []engine.Instrument{i}
	}
	if f.text("status") == "PreLaunch" {
		listed = nil
	}
	return object{"category": f.text("category"), "nextPageCursor": "", "list": describeAll(listedAtBybit(a.Account, listed), func(i engine.Instrument) object {
		info := object{"symbol": i.Symbol, "baseCoin": i.Base, "quoteCoin": i.Quote, "status": "Trading", "priceFilter": object{"tickSize": decimal(tenthTick(i))}}
		switch i.Kind {
		case engine.Spot:
			info["lotSizeFilter"] = object{"basePrecision": "0.000001", "quotePrecision": "0.0000001", "minOrderQty": "0.00001", "minOrderAmt": "1"}
		case engine.Linear:
			info["contractType"], info["settleCoin"], info["lotSizeFilter"] = "LinearPerpetual", i.Quote, object{"qtyStep": "0.001", "minOrderQty": "0.001"}
		case engine.Inverse:
			info["contractType"], info["settleCoin"], info["lotSizeFilter"] = "InversePerpetual", i.Base, object{"qtyStep": "1", "minOrderQty": "1"}
		}
		if i.Kind != engine.Spot {
			info["leverageFilter"], info["fundingInterval"] = object{"minLeverage": "1", "maxLeverage": "100.00", "leverageStep": "0.01"}, fundingInterval.Minutes()
		}
		addBybitRules(info, i, a.ListedRules(i))
		return info
	})}, nil
}

func (a bybitAccount) balances(f fields) (object, error) {
	if f.text("accountType") != bybitWallet {
		return nil, bybitError{10001, "accountType only support UNIFIED."}
	}
	coins := describeAll(a.Balances(bybitWallet), func(b engine.Balance) object {
		return object{
			"coin": b.Asset, "walletBalance": decimal(b.Total), "locked": decimal(b.Locked), "unrealisedPnl": decimal(b.Unrealized),
			"equity": decimal(b.Total + b.Unrealized), "usdValue": decimal(b.Dollars),
		}
	})
	return object{"list": list{object{"accountType": bybitWallet, "totalEquity": decimal(a.Equity(bybitWallet)), "coin": coins}}}, nil
}

func (a bybitAccount) transactions(f fields) (object, error) {
	return bybitPage(f, a.Ledger(bybitWallet, bybitStart(f)), func(e engine.Entry) object {
		kind := "TRADE"
		if e.Type == engine.Transfer {
			kinds := map[engine.Cause]string{engine.Savings: "FLEXIBLE_STAKING_REDEMPTION", engine.Reward: "AIRDROP"}
			if kind = cmp.Or(kinds[e.Cause], "TRANSFER_IN"); e.Amount < 0 {
				kind = map[bool]string{true: "FLEXIBLE_STAKING_SUBSCRIPTION", false: "TRANSFER_OUT"}[e.Cause == engine.Savings]
			}
		}
		return object{
			"id": strconv.Itoa(e.ID), "type": kind, "currency": e.Asset, "change": decimal(e.Amount), "cashFlow": decimal(e.Amount),
			"cashBalance": decimal(e.Balance), "transactionTime": bybitTime(e.Time),
		}
	}), nil
}

func (a bybitAccount) withdrawals(f fields) (object, error) {
	page := bybitPage(f, withdrawals(a.Account, fundingWallet, bybitStart(f)), func(e engine.Entry) object {
		return object{"withdrawId": strconv.Itoa(e.ID), "coin": e.Asset, "amount": decimal(e.Amount), "status": "success", "createTime": bybitTime(e.Time)}
	})
	return object{"rows": page["list"], "nextPageCursor": page["nextPageCursor"]}, nil
}

func (a bybitAccount) positions(f fields) (object, error) {
	filter, err := bybitFilter(f)
	open := slices.DeleteFunc(a.Positions(filter.Market), func(p engine.Position) bool {
		return p.Symbol != cmp.Or(filter.Symbol, p.Symbol) || !filter.Match(engine.Order{Instrument: p.Instrument})
	})
	if i, unlisted := a.Instrument(filter.Market, filter.Symbol); unlisted == nil && len(open) == 0 && a.Hedge() { // a named symbol has its empty positions
		open = []engine.Position{{Instrument: i, PositionSide: engine.Long}, {Instrument: i, PositionSide: engine.Short}}
	}
	return bybitPage(f, open, func(p engine.Position) object {
		return object{
			"symbol": p.Symbol, "side": bybitSide(p.Side()), "size": decimal(p.Size()), "positionIdx": bybitPositionIndex(p.PositionSide),
			"avgPrice": decimal(p.EntryPrice), "markPrice": decimal(p.MarkPrice), "positionValue": decimal(p.Value(p.Size(), p.EntryPrice)),
			"unrealisedPnl": decimal(p.Unrealized), "leverage": decimal(a.Leverage(p.Instrument)), "liqPrice": "",
			"positionIM": decimal(initialMargin(a.Account, p)), "positionBalance": decimal(initialMargin(a.Account, p)),
		}
	}), err
}

func (a bybitAccount) setLeverage(f fields) (object, error) {
	i, err := a.Instrument(f.text("category"), f.text("symbol"))
	buy, sell := f.number("buyLeverage"), f.number("sellLeverage")
	if err != nil {
		return nil, err
	}
	if i.Kind == engine.Spot || !(min(buy, sell) >= 1) {
		return nil, engine.ErrInvalid
	}
	a.SetLeverage(i, max(buy, sell))
	return object{}, nil
}

func (a bybitAccount) setPositionMode(f fields) (object, error) {
	return object{}, a.SetHedge(f.text("mode") == "3")
}

// bybitPage returns one page of a list, newest first. items are sorted oldest first.
func bybitPage[T any](f fields, items []T, describe func(T) object) object {
	end, limit := len(items), 20
	if cursor, err := strconv.Atoi(strings.TrimPrefix(f.text("cursor"), "before=")); err == nil {
		end = min(max(cursor, 0), end)
	}
	if n, err := strconv.Atoi(f.text("limit")); err == nil && n > 0 {
		limit = n
	}
	start, cursor := max(0, end-limit), ""
	if start < end { // also on the last page
		cursor = "before%3D" + strconv.Itoa(start)
	}
	page := describeAll(items[start:end], describe)
	slices.Reverse(page)
	return object{"category": f.text("category"), "list": page, "nextPageCursor": cursor}
}

func bybitStart(f fields) time.Time { return time.UnixMilli(int64(f.number("startTime"))) }

func bybitTime(t time.Time) string { return strconv.FormatInt(t.UnixMilli(), 10) }

// bybitError is an error with a code of bybit-exchange.github.io/docs/v5/error.
type bybitError struct {
	code    int
	message string
}

func (e bybitError) Error() string { return e.message }

// bybitStatus returns the code and the message for an error, or for success.
func bybitStatus(err error) (code int, message string) {
	if broken, isRule := brokenRule(err); isRule {
		return bybitRuleCode(broken), broken.Error()
	}
	switch own, isOwn := errors.AsType[bybitError](err); {
	case err == nil:
		return 0, "OK"
	case isOwn:
		return own.code, own.message
	case errors.Is(err, engine.ErrBalance):
		return 170131, "Balance insufficient"
	case errors.Is(err, engine.ErrNothingToReduce):
		return 110017, "orderQty will be truncated to zero"
	case errors.Is(err, engine.ErrWouldTrigger):
		return 110092, "the trigger price has passed"
	case errors.Is(err, engine.ErrDuplicate):
		return 110072, "OrderLinkedID is duplicate"
	case errors.Is(err, engine.ErrNotFound):
		return 110001, "Order does not exist"
	case errors.Is(err, engine.ErrInUse):
		return 110024, "You have an existing position, so the position mode cannot be switched."
	}
	return 10001, "Request parameter error: " + err.Error()
}

func bybitAnswer(result object, err error) Response {
	code, message := bybitStatus(err)
	if err != nil {
		result = object{}
	}
	return Response{http.StatusOK, object{"retCode": code, "retMsg": message, "result": result, "retExtInfo": object{}, "time": time.Now().UnixMilli()}}
}

// bybitBatch handles each element of a batch. The batch succeeds even if all of them fail.
func bybitBatch(f fields, handle bybitHandler) Response {
	results, statuses := list{}, list{}
	for _, one := range f.list("request") {
		one["category"] = cmp.Or(f["category"], one["category"])
		result, err := handle(one)
		if err != nil {
			result = object{"orderId": "", "orderLinkId": ""}
		}
		code, message := bybitStatus(err)
		results, statuses = append(results, result), append(statuses, object{"code": code, "msg": message})
	}
	return Response{http.StatusOK, object{
		"retCode": 0, "retMsg": "OK", "result": object{"list": results}, "retExtInfo": object{"list": statuses}, "time": time.Now().UnixMilli(),
	}}
}

// verifyBybit returns why Bybit refuses a private request. The caller chooses how long the request is valid.
func verifyBybit(key Key, r *Request) error {
	timestamp := r.Header.Get("X-Bapi-Timestamp")
	window, err := strconv.Atoi(cmp.Or(r.Header.Get("X-Bapi-Recv-Window"), "5000"))
	parameters := r.Query
	if r.Method == http.MethodPost {
		parameters = r.Body
	}
	switch {
	case r.Header.Get("X-Bapi-Api-Key") != key.ID:
		return bybitError{10003, "API key is invalid."}
	case err != nil || !isRecentUnixTime(timestamp, time.Millisecond, time.Duration(window)*time.Millisecond):
		return bybitError{10002, "invalid request, please check your server timestamp or recv_window param"}
	case r.Header.Get("X-Bapi-Sign") != hex.EncodeToString(mac(sha256.New, []byte(key.Secret), timestamp+key.ID+r.Header.Get("X-Bapi-Recv-Window")+parameters)):
		return bybitError{10004, "error sign! please check your signature generation algorithm."}
	}
	return nil
}
