package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// binance imitates the spot API (github.com/binance/binance-spot-api-docs), and margin, futures and strategies as
// github.com/binance/binance-connector-js describes them.
func binance() exchange {
	e := exchange{name: "binance", environment: binanceEnvironment, serve: serveBinance, sockets: binanceSockets(), hosts: []string{
		"api.binance.com", "api1.binance.com", "fapi.binance.com", "dapi.binance.com", "eapi.binance.com", "papi.binance.com", "api.binance.us",
		"demo-api.binance.com", "demo-fapi.binance.com", "demo-dapi.binance.com", "testnet.binance.vision", "testnet.binancefuture.com",
	}}
	for _, market := range []string{"spot", "um", "cm", "margin", "papi-um", "papi-cm", "papi-margin"} {
		pair := func(base, quote string, kind engine.Kind) engine.Instrument {
			return engine.Instrument{Market: market, Wallet: market, Symbol: base + quote, Base: base, Quote: quote, Kind: kind}
		}
		switch strings.TrimPrefix(market, "papi-") {
		case "um":
			e.instruments = append(e.instruments, pair("BTC", "USDT", engine.Linear), pair("ETH", "USDT", engine.Linear))
		case "cm":
			perpetual := pair("BTC", "USD", engine.Inverse)
			perpetual.Symbol, perpetual.ContractSize = "BTCUSD_PERP", 100
			e.instruments = append(e.instruments, perpetual)
		default:
			e.instruments = append(e.instruments, pair("BTC", "USDT", engine.Spot), pair("ETH", "USDT", engine.Spot), pair("ETH", "BTC", engine.Spot))
		}
	}
	e.instruments = append(e.instruments, engine.Instrument{Market: "shares", Wallet: "shares", Symbol: "AAPL", Base: "AAPL", Quote: "USDC"},
		engine.Instrument{Market: "options", Wallet: "options", Symbol: "BTC-271231-50000-C", Base: "BTC-271231-50000-C", Quote: "USDT", Kind: engine.Linear})
	return e
}

func binanceEnvironment(r *Request) string {
	switch {
	case r.Host == "api.binance.us":
		return "us"
	case r.Host == "testnet.binance.vision":
		return "testnet"
	case r.Host == "testnet.binancefuture.com":
		return "futures-testnet"
	case strings.HasPrefix(r.Host, "demo-"):
		return "demo"
	}
	return "production"
}

// binanceCall is a request to one market of Binance.
type binanceCall struct {
	*engine.Account
	params fields
	market string
	list   string // the engine's list for the orders of this account
	// route is the method, and the path without the parts that name the API, its version and the market, such as "POST order".
	route string
}

func newBinanceCall(s *Server, r *Request) binanceCall {
	c := binanceCall{Account: s.Account("binance"), list: engine.Plain, params: formFields(r.Query + "&" + r.Body)}
	api, path, _ := strings.Cut(strings.TrimPrefix(r.Path, "/"), "/")
	_, path, _ = strings.Cut(path, "/") // the version
	first, rest, _ := strings.Cut(path, "/")
	switch {
	case api == "api":
		c.market = "spot"
	case api == "fapi":
		c.market = "um"
	case api == "dapi":
		c.market = "cm"
	case api == "eapi":
		c.market, c.list = "options", "options"
	case api == "sapi" && first == "margin":
		if c.market, c.list, path = "margin", "cross", rest; c.params.flag("isIsolated") {
			c.list = "isolated"
		}
	case api == "papi" && (first == "um" || first == "cm" || first == "margin"):
		c.market, c.list, path = "papi-"+first, "portfolio", rest
	}
	c.route = r.Method + " " + path
	return c
}

// binanceError is a refusal with one of the codes in errors.md.
type binanceError struct {
	Code    int    `json:"code"`
	Message string `json:"msg"`
}

func (e binanceError) Error() string { return e.Message }

func binanceMissing(name string) error {
	return binanceError{-1102, fmt.Sprintf("Mandatory parameter '%s' was not sent, was empty/null, or malformed.", name)}
}

func binanceNotRequired(name string) error {
	return binanceError{-1106, fmt.Sprintf("Parameter '%s' sent when not required.", name)}
}

// refusal translates an error of the engine.
func (c binanceCall) refusal(err error) binanceError {
	if broken, isRule := brokenRule(err); isRule {
		return binanceRuleError(broken)
	}
	isFutures := c.isFutures()
	switch refusal, isTranslated := errors.AsType[binanceError](err); {
	case isTranslated:
		return refusal
	case errors.Is(err, engine.ErrUnknownSymbol):
		return binanceError{-1121, "Invalid symbol."}
	case errors.Is(err, engine.ErrNotFound):
		return binanceError{-2011, "Unknown order sent."}
	case errors.Is(err, engine.ErrBalance):
		return binanceError{-2010, "Account has insufficient balance for requested action."}
	case errors.Is(err, engine.ErrNothingToReduce):
		return binanceError{-2022, "ReduceOnly Order is rejected."}
	case errors.Is(err, engine.ErrPositionMode):
		return binanceError{-4061, "Order's position side does not match user's setting."}
	case errors.Is(err, engine.ErrInUse):
		return binanceError{-4068, "Position side cannot be changed if there exists position."}
	case errors.Is(err, engine.ErrWouldTake) && isFutures:
		return binanceError{-5022, "Due to the order could not be executed as maker, the Post Only order will be rejected."}
	case errors.Is(err, engine.ErrWouldTake):
		return binanceError{-2010, "Order would immediately match and take."}
	case errors.Is(err, engine.ErrWouldTrigger) && isFutures:
		return binanceError{-2021, "Order would immediately trigger."}
	case errors.Is(err, engine.ErrWouldTrigger):
		return binanceError{-2010, "Order would trigger immediately."}
	case errors.Is(err, engine.ErrDuplicate):
		return binanceError{-2010, "Duplicate order sent."}
	}
	return binanceError{-1013, "Invalid quantity."}
}

func (c binanceCall) isFutures() bool {
	return strings.HasSuffix(c.market, "um") || strings.HasSuffix(c.market, "cm")
}

func (c binanceCall) instrument() (engine.Instrument, error) {
	return c.Instrument(c.market, c.params.text("symbol"))
}

// serveBinance passes a request to the part that imitates its API. A part returns neither a body nor an error for an unknown request.
func serveBinance(s *Server, key Key, r *Request) Response {
	c := newBinanceCall(s, r)
	if body := c.servePublic(); body != nil {
		return Response{http.StatusOK, body}
	}
	if body, err := c.serveMarketData(s); err != nil {
		return Response{http.StatusBadRequest, c.refusal(err)}
	} else if body != nil {
		return Response{http.StatusOK, body}
	}
	if response, isForKey := c.serveListenKey(key, r); isForKey {
		return response
	}
	if err := verifyBinance(key, r, c.params); err != nil {
		return Response{http.StatusBadRequest, err}
	}
	return c.servePrivate(s, r)
}

func (c binanceCall) servePrivate(s *Server, r *Request) Response {
	var body any
	var err error
	switch {
	case c.market == "":
		body, err = c.serveWallet(s)
	case c.isFutures(), c.market == "options": // plain orders for options have the same parameters
		body, err = c.serveFutures()
	default:
		body, err = c.serveSpot()
	}
	switch partial, isPartial := errors.AsType[binancePartialFailure](err); {
	case isPartial:
		return Response{http.StatusConflict, partial}
	case err != nil:
		return Response{http.StatusBadRequest, c.refusal(err)}
	case body == nil:
		return notFound(r)
	}
	return Response{http.StatusOK, body}
}

// verifyBinance returns why Binance refuses a private request. Binance signs the query and the body, without the signature. The
// caller chooses how long the request is valid.
func verifyBinance(key Key, r *Request, params fields) error {
	signature := params.text("signature")
	return verifyBinanceText(key, r.Header.Get("X-Mbx-Apikey"), strings.Replace(r.Query+r.Body, "&signature="+url.QueryEscape(signature), "", 1), params)
}

// verifyBinanceText is verifyBinance for the signed text. The key counts as an HMAC key and as an Ed25519 key.
func verifyBinanceText(key Key, keyID, text string, params fields) error {
	signature := params.text("signature")
	window, err := strconv.Atoi(cmp.Or(params.text("recvWindow"), "5000"))
	switch {
	case keyID != key.ID:
		return binanceError{-2015, "Invalid API-key, IP, or permissions for action."}
	case signature != hex.EncodeToString(mac(sha256.New, []byte(key.Secret), text)) && !isBinanceEd25519(key, text, signature):
		return binanceError{-1022, "Signature for this request is not valid."}
	case err != nil || window > 60000 || !isRecentUnixTime(params.text("timestamp"), time.Millisecond, time.Duration(window)*time.Millisecond):
		return binanceError{-1021, "Timestamp for this request is outside of the recvWindow."}
	}
	return nil
}

func (c binanceCall) servePublic() any {
	switch c.route {
	case "GET ping":
		return object{}
	case "GET time":
		return object{"serverTime": time.Now().UnixMilli()}
	case "GET exchangeInfo":
		listed := c.Instruments(c.market)
		if i, err := c.instrument(); err == nil && c.market == "spot" {
			listed = []engine.Instrument{i}
		}
		symbols := describeAll(listed, withRules(c.Account, binanceMarket, addBinanceRules))
		return object{"timezone": "UTC", "serverTime": time.Now().UnixMilli(), "rateLimits": list{}, "symbols": symbols}
	case "GET equity/market/exchangeInfo": // ccxt asks for it whenever it loads the markets
		return object{"symbols": list{}}
	case "GET ticker/price":
		prices := c.Tickers(c.market)
		ticker := func(symbol string) object { return object{"symbol": symbol, "price": decimal(prices[symbol])} }
		if symbol := c.params.text("symbol"); prices[symbol] > 0 {
			return ticker(symbol)
		}
		return describeAll(slices.Sorted(maps.Keys(prices)), ticker)
	}
	return nil
}

func binanceMarket(i engine.Instrument) object {
	step := "0.00001"
	market := object{"symbol": i.Symbol, "status": "TRADING", "baseAsset": i.Base, "baseAssetPrecision": 8, "quoteAsset": i.Quote, "quotePrecision": 8}
	if i.Kind == engine.Spot {
		maps.Copy(market, object{
			"quoteAssetPrecision": 8, "isSpotTradingAllowed": true, "isMarginTradingAllowed": true, "permissions": list{"SPOT", "MARGIN"},
			"orderTypes": list{"LIMIT", "LIMIT_MAKER", "MARKET", "STOP_LOSS", "STOP_LOSS_LIMIT", "TAKE_PROFIT", "TAKE_PROFIT_LIMIT"},
		})
	} else {
		step = "0.001"
		maps.Copy(market, object{
			"pair": i.Base + i.Quote, "contractType": "PERPETUAL", "deliveryDate": 4133404800000, "marginAsset": i.SettlesIn(),
			"orderTypes": list{"LIMIT", "MARKET", "STOP", "STOP_MARKET", "TAKE_PROFIT", "TAKE_PROFIT_MARKET", "TRAILING_STOP_MARKET"},
		})
	}
	if i.Kind == engine.Inverse {
		step, market["contractSize"] = "1", i.ContractSize
	}
	tick := decimal(binanceTick(i))
	market["filters"] = list{
		object{"filterType": "PRICE_FILTER", "minPrice": tick, "maxPrice": "1000000", "tickSize": tick},
		object{"filterType": "LOT_SIZE", "minQty": step, "maxQty": "9000", "stepSize": step},
	}
	return market
}

// binanceStatus returns the status of an order on spot or futures.
func binanceStatus(o engine.Order) string {
	switch {
	case o.IsOpen() && o.Filled > 0:
		return "PARTIALLY_FILLED"
	case o.IsOpen():
		return "NEW"
	}
	return strings.ToUpper(string(o.Status))
}

// binanceType returns the type with which an order was placed. Orders that a test has added are limit orders.
func binanceType(o engine.Order) string { return cmp.Or(o.Extra["type"], "LIMIT") }

func binanceTimeInForce(name string) engine.TimeInForce {
	switch name {
	case "IOC":
		return engine.IOC
	case "FOK":
		return engine.FOK
	case "GTX":
		return engine.PostOnly
	}
	return engine.GTC
}

// inList selects the orders of the call's market and symbol in one list.
func (c binanceCall) inList(name string) engine.Filter {
	return engine.Filter{Market: c.market, Symbol: c.params.text("symbol"), List: name}
}

// find returns the order that the named parameters identify.
func (c binanceCall) find(listName, id, clientID string) (engine.Order, error) {
	filter := c.inList(listName)
	filter.ID, filter.ClientID = parseID(c.params.text(id)), c.params.text(clientID)
	if o, found := c.Find(filter); found {
		return o, nil
	}
	return engine.Order{}, binanceError{-2013, "Order does not exist."}
}

// cancel cancels the order that the named parameters identify.
func (c binanceCall) cancel(listName, id, clientID string) (engine.Order, error) {
	o, err := c.find(listName, id, clientID)
	if err != nil {
		return o, engine.ErrNotFound
	}
	if canceled := c.Cancel(engine.Filter{ID: o.ID}); len(canceled) > 0 {
		return canceled[0], nil
	}
	return o, engine.ErrNotFound
}

func (c binanceCall) startTime() time.Time {
	return time.UnixMilli(int64(c.params.number("startTime")))
}

// binancePage returns the page of a history that the parameters limit and page select.
func binancePage[T any](all []T, params fields) []T {
	limit := cmp.Or(int(params.number("limit")), 500)
	first := min(len(all), max(0, int(params.number("page"))-1)*limit)
	return all[first:min(len(all), first+limit)]
}
