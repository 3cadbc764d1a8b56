package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

const kucoinFuturesHost = "api-futures.kucoin.com"

// kucoin imitates the REST API (www.kucoin.com/docs-new). The setting accountMode selects the classic API or that of unified accounts.
// The setting hf says whether a classic account has the newer and the older spot API apart.
func kucoin() exchange {
	return exchange{
		name: "kucoin", hosts: []string{"api.kucoin.com", kucoinFuturesHost, "openapi-v2.kucoin.com"}, serve: serveKuCoin, sockets: kucoinSockets(),
		instruments: []engine.Instrument{
			{Market: "spot", Symbol: "BTC-USDT", Base: "BTC", Quote: "USDT", Wallet: "trade"},
			{Market: "spot", Symbol: "ETH-USDT", Base: "ETH", Quote: "USDT", Wallet: "trade"},
			{Market: "spot", Symbol: "ETH-BTC", Base: "ETH", Quote: "BTC", Wallet: "trade"},
			{Market: "margin", Symbol: "BTC-USDT", Base: "BTC", Quote: "USDT", Wallet: "margin"},
			{Market: "margin", Symbol: "ETH-USDT", Base: "ETH", Quote: "USDT", Wallet: "margin"},
			{Market: "futures", Symbol: "XBTUSDTM", Base: "BTC", Quote: "USDT", Kind: engine.Linear, ContractSize: 0.001, Wallet: "futures"},
			{Market: "futures", Symbol: "ETHUSDTM", Base: "ETH", Quote: "USDT", Kind: engine.Linear, ContractSize: 0.01, Wallet: "futures"},
			{Market: "futures", Symbol: "XBTUSDM", Base: "BTC", Quote: "USD", Kind: engine.Inverse, ContractSize: 1, Wallet: "futures"},
		},
	}
}

// kucoinAccount executes KuCoin's requests in an account.
type kucoinAccount struct{ *engine.Account }

// kucoinCall is a request. route is its method and its path after /api/, such as "POST v1/orders". The fields are its query or its body.
type kucoinCall struct {
	fields
	route string
	batch []fields // if the body is a list
}

func serveKuCoin(s *Server, key Key, r *Request) Response {
	a := kucoinAccount{s.Account("kucoin")}
	c := kucoinCall{fields: r.queryFields(), route: r.Method + " " + strings.TrimPrefix(r.Path, "/api/")}
	if r.Method == http.MethodPost {
		c.fields, c.batch = r.bodyFields(), r.bodyList()
	}
	if data, err := a.servePublic(c); !errors.Is(err, errKuCoinEndpoint) {
		return kucoinAnswer(r, data, err)
	}
	if code, problem := verifyKuCoin(key, r); problem != "" {
		return Response{http.StatusUnauthorized, object{"code": code, "msg": problem}}
	}
	if strings.HasSuffix(c.route, "/bullet-private") {
		return kucoinAnswer(r, kucoinBullet(key, r), nil)
	}
	serve := a.serveSpot
	if r.Host == kucoinFuturesHost {
		serve = a.serveFutures
	}
	if strings.HasPrefix(r.Path, "/api/ua/") {
		serve = a.serveUnified
	}
	data, err := a.serveAccount(c)
	if errors.Is(err, errKuCoinEndpoint) {
		data, err = serve(c)
	}
	return kucoinAnswer(r, data, err)
}

func (a kucoinAccount) servePublic(c kucoinCall) (any, error) {
	if symbol, isOne := strings.CutPrefix(c.route, "GET v2/symbols/"); isOne {
		i, err := a.Instrument("spot", symbol)
		return withRules(a.Account, describeKuCoinPair, a.addRules)(i), err
	}
	switch c.route {
	case "GET v2/symbols":
		return describeAll(a.Instruments("spot"), withRules(a.Account, describeKuCoinPair, a.addRules)), nil
	case "GET v1/contracts/active":
		return describeAll(a.Instruments("futures"), withRules(a.Account, describeKuCoinContract, a.addRules)), nil
	case "GET v3/currencies", "GET ua/v1/asset/currencies":
		return list{}, nil
	case "GET ua/v1/market/instrument":
		return object{"list": describeAll(a.Instruments(strings.ToLower(c.text("tradeType"))), describeKuCoinUnifiedInstrument)}, nil
	case "GET v1/market/allTickers":
		return object{"ticker": list{}}, nil
	case "GET v1/market/orderbook/level1":
		return a.ticker("spot", c.text("symbol"))
	case "GET v1/ticker":
		return a.ticker("futures", c.text("symbol"))
	}
	return nil, errKuCoinEndpoint
}

func (a kucoinAccount) ticker(market, symbol string) (any, error) {
	price := a.Tickers(market)[symbol]
	if price == 0 {
		return nil, engine.ErrUnknownSymbol
	}
	return object{"price": decimal(price)}, nil
}

func describeKuCoinContract(i engine.Instrument) object {
	multiplier := i.ContractSize
	if i.Kind == engine.Inverse {
		multiplier = -multiplier
	}
	return object{
		"symbol": i.Symbol, "baseCurrency": kucoinFuturesCoin(i.Base), "quoteCurrency": i.Quote, "settleCurrency": kucoinFuturesCoin(i.SettlesIn()),
		"isInverse": i.Kind == engine.Inverse, "multiplier": kucoinNumber(multiplier), "lotSize": 1, "tickSize": 0.1, "maxLeverage": 125,
		"status": "Open", "nextFundingRateTime": 1000,
	}
}

func describeKuCoinPair(i engine.Instrument) object {
	return object{
		"symbol": i.Symbol, "baseCurrency": i.Base, "quoteCurrency": i.Quote, "enableTrading": true,
		"baseIncrement": "0.00000001", "quoteIncrement": "0.000001", "priceIncrement": "0.1", "baseMinSize": "0.00001", "quoteMinSize": "0.1",
	}
}

func describeKuCoinUnifiedInstrument(i engine.Instrument) object {
	row := object{"symbol": i.Symbol, "baseCurrency": i.Base, "quoteCurrency": i.Quote, "tradingStatus": "1", "tickSize": "0.1", "baseOrderStep": "0.00000001"}
	if i.Kind != engine.Spot {
		row["settlementCurrency"], row["contractType"], row["unitSize"], row["lotSize"] = i.SettlesIn(), "0", decimal(i.ContractSize), "1"
	}
	return row
}

func kucoinFuturesCoin(asset string) string { return strings.ReplaceAll(asset, "BTC", "XBT") }

func kucoinNumber(x float64) json.Number { return json.Number(decimal(x)) }

func (a kucoinAccount) isUnified() bool { return a.Setting("accountMode", "CLASSIC") == "UNIFIED" }

// kucoinInertSettings are the endpoints that change nothing that the engine keeps.
var kucoinInertSettings = []string{
	"/margin/deposit-margin", "/margin/auto-deposit-status", "/withdrawMargin", "/withdraw-margin", "/risk-limit-level/change", "/update-user-leverage",
	"/modify-leverage-margin-cross", "/modify-margin", "/kcs-deduct", "copy-trade/futures/position/changeMarginMode",
	"copy-trade/futures/position/changeCrossUserLeverage", "copy-trade/position/switchPositionMode",
}

// serveAccount answers the requests about the key and the settings, which both kinds of accounts have.
func (a kucoinAccount) serveAccount(c kucoinCall) (any, error) {
	switch {
	case slices.ContainsFunc(kucoinInertSettings, func(end string) bool { return strings.HasSuffix(c.route, end) }):
		return true, nil
	case c.route == "POST v2/changeCrossUserLeverage", strings.HasSuffix(c.route, "/account/modify-leverage"):
		i, err := a.Instrument("futures", c.text("symbol"))
		leverage := c.number("leverage")
		if err != nil {
			return nil, err
		}
		if !(leverage > 0 && leverage <= 125) {
			return nil, engine.ErrInvalid
		}
		a.SetLeverage(i, c.number("leverage"))
		return true, nil
	}
	switch c.route {
	case "GET v1/user/api-key":
		return object{"uid": userID(a.Account), "apiVersion": 3, "permission": a.Setting("permission", "General,Futures,Spot,InnerTransfer,Margin")}, nil
	case "GET ua/v1/account/mode":
		return object{"selfAccountMode": a.Setting("accountMode", "CLASSIC")}, nil
	case "POST ua/v1/account/mode", "POST ua/v2/account/mode":
		a.Set("accountMode", c.text("accountType"))
		return true, nil
	case "GET v1/hf/accounts/opened":
		return a.Setting("hf", "true") == "true", nil
	case "GET v3/margin/symbols":
		return object{"items": list{}}, nil
	case "GET v1/isolated/symbols":
		return list{}, nil
	case "POST v2/position/switchPositionMode":
		return object(c.fields), a.SetHedge(c.text("positionMode") == "1")
	case "POST v2/position/changeMarginMode", "POST ua/v2/unified/position/margin-mode":
		a.Set("margin_mode/"+c.text("symbol"), strings.ToLower(c.text("marginMode")))
		return object(c.fields), nil
	}
	return nil, errKuCoinEndpoint
}

// kucoinError is an error with KuCoin's code.
type kucoinError struct{ code, message string }

func (e kucoinError) Error() string { return e.message }

var (
	errKuCoinEndpoint = errors.New("unknown endpoint")
	// KuCoin does not document the answer of the classic API to a unified account.
	errKuCoinAccountMode = kucoinError{"112010", "Invalid Unified Account user."}
)

// toKuCoinError translates an error of the engine.
func toKuCoinError(err error) kucoinError {
	if broken, isRule := brokenRule(err); isRule {
		return kucoinRuleError(broken)
	}
	if translated, ok := errors.AsType[kucoinError](err); ok {
		return translated
	}
	for cause, known := range map[error]kucoinError{
		engine.ErrBalance:         {"200004", "Balance insufficient!"},
		engine.ErrNothingToReduce: {"300009", "No open positions to close."},
		engine.ErrPositionMode:    {"330012", "The order does not match the position mode."},
		engine.ErrNotFound:        {"400100", "order not exist."},
	} {
		if errors.Is(err, cause) {
			return known
		}
	}
	return kucoinError{"400100", err.Error()}
}

func kucoinAnswer(r *Request, data any, err error) Response {
	switch {
	case errors.Is(err, errKuCoinEndpoint):
		return notFound(r)
	case err != nil:
		return Response{http.StatusOK, object{"code": toKuCoinError(err).code, "msg": toKuCoinError(err).message}}
	}
	return Response{http.StatusOK, object{"code": "200000", "data": data}}
}

// kucoinPage returns a numbered page of some orders, newest first.
func kucoinPage(orders []engine.Order, q fields, describe func(engine.Order) object) object {
	slices.Reverse(orders)
	number, size := int(cmp.Or(q.number("currentPage"), q.number("pageNum"), q.number("pageNumber"), 1)), int(cmp.Or(q.number("pageSize"), 50))
	page := orders[min(len(orders), (number-1)*size):min(len(orders), number*size)]
	return object{"currentPage": number, "pageSize": size, "totalNum": len(orders), "items": describeAll(page, describe)}
}

// kucoinPageBefore returns the newest items whose IDs are below the parameter lastId.
func kucoinPageBefore[T any](oldestFirst []T, q fields, id func(T) int, describe func(T) object) object {
	before, last := parseID(q.text("lastId")), 0
	items := slices.DeleteFunc(oldestFirst, func(item T) bool { return before != 0 && id(item) >= before })
	slices.Reverse(items)
	if items = items[:min(len(items), int(cmp.Or(q.number("limit"), q.number("pageSize"), 20)))]; len(items) > 0 {
		last = id(items[len(items)-1])
	}
	return object{"lastId": last, "items": describeAll(items, describe)}
}

func kucoinStart(q fields) time.Time { return time.UnixMilli(int64(q.number("startAt"))) }

// verifyKuCoin returns why KuCoin refuses a private request, or "".
func verifyKuCoin(key Key, r *Request) (code, problem string) {
	sign := func(message string) string {
		return base64.StdEncoding.EncodeToString(mac(sha256.New, []byte(key.Secret), message))
	}
	timestamp := r.Header.Get("Kc-Api-Timestamp")
	target, _ := url.QueryUnescape(r.RequestURI()) // a malformed escape makes the signature wrong
	switch {
	case r.Header.Get("Kc-Api-Key") != key.ID:
		return "400003", "KC-API-KEY not exists"
	case r.Header.Get("Kc-Api-Passphrase") != sign(key.Passphrase):
		return "400004", "KC-API-PASSPHRASE error"
	case !isRecentUnixTime(timestamp, time.Millisecond, 5*time.Second):
		return "400002", "KC-API-TIMESTAMP Invalid"
	case r.Header.Get("Kc-Api-Sign") != sign(timestamp+r.Method+target+r.Body):
		return "400005", "Signature error"
	}
	return "", ""
}
