package stubexchange

import (
	"cmp"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// gate imitates the API v4 with a classic account (www.gate.com/docs/developers/apiv4).
func gate() exchange {
	futures := func(base string, size float64) engine.Instrument {
		return engine.Instrument{Market: "usdt", Symbol: base + "_USDT", Base: base, Quote: "USDT", Kind: engine.Linear, ContractSize: size, Wallet: "usdt"}
	}
	return exchange{
		name: "gate", hosts: []string{"api.gateio.ws", "fx-api.gateio.ws", "api.gateeu.com", "api-testnet.gateapi.io"}, serve: serveGate, sockets: gateSockets(),
		environment: func(r *Request) string {
			return cmp.Or(map[string]string{"api.gateeu.com": "eu", "api-testnet.gateapi.io": "testnet"}[r.Host], "production")
		},
		instruments: []engine.Instrument{
			{Market: "spot", Symbol: "BTC_USDT", Base: "BTC", Quote: "USDT", Wallet: "spot"},
			{Market: "spot", Symbol: "ETH_USDT", Base: "ETH", Quote: "USDT", Wallet: "spot"},
			{Market: "spot", Symbol: "ETH_BTC", Base: "ETH", Quote: "BTC", Wallet: "spot"},
			futures("BTC", 0.0001), futures("ETH", 0.01),
			{Market: "btc", Symbol: "BTC_USD", Base: "BTC", Quote: "USD", Kind: engine.Inverse, Wallet: "btc"},
		},
	}
}

// gateLists are the lists in the engine for orders that are not plain ones.
const gateTriggered, gateTrailing, gateChasing, gateVolumeShare = "price_orders", "trail", "chase", "pov_orders"

// gateCall is a request to one of Gate's markets.
type gateCall struct {
	*engine.Account
	request *Request
	market  string // spot, or the currency in which the futures settle
	name    string // the order or contract that the path names
	query   fields
}

// errGateUnknown means that the stub does not imitate an endpoint.
var errGateUnknown = errors.New("unknown endpoint")

func serveGate(s *Server, key Key, r *Request) Response {
	c := &gateCall{Account: s.Account("gate"), request: r, query: r.queryFields()}
	product, endpoint := c.route()
	if result, err := c.public(product, r.Method+" "+endpoint); !errors.Is(err, errGateUnknown) {
		return gateAnswer(result, err)
	}
	if label, problem := verifyGate(key, r); problem != "" {
		return Response{http.StatusUnauthorized, object{"label": label, "message": problem}}
	}
	var result any
	err := errGateUnknown
	switch {
	case product == "spot":
		result, err = c.spot(r.Method + " " + endpoint)
	case r.Host == "api.gateeu.com" && (product == "futures" || product == "delivery"): // the EU site has no futures
	case product == "futures" || product == "delivery":
		result, err = c.futures(r.Method + " " + endpoint)
	case r.Path == "/api/v4/account/detail":
		result, err = object{"user_id": userID(c.Account), "key": object{"mode": 1}}, nil
	case r.Path == "/api/v4/account/main_keys":
		result, err = describeAll(append(s.keysAddedAt("gate"), addedKey{name: "bots", created: time.Unix(1_700_000_000, 0)}), func(k addedKey) object {
			return object{"key": strconv.Itoa(k.number) + "*****", "name": k.name, "state": 1, "created_at": k.created.Unix()}
		}), nil
	case r.Path == "/api/v4/wallet/withdrawals":
		result, err = describeAll(withdrawals(c.Account, "spot", c.from()), func(e engine.Entry) object {
			return object{"id": "w" + strconv.Itoa(e.ID), "currency": e.Asset, "amount": decimal(e.Amount), "status": "DONE", "timestamp": strconv.FormatInt(e.Time.Unix(), 10)}
		}), nil
	case r.Method != http.MethodGet && slices.Contains(gateSettings, product+"/"+endpoint):
		result, err = object{}, nil
	}
	if errors.Is(err, errGateUnknown) {
		return notFound(r)
	}
	answer := gateAnswer(result, err)
	if err == nil && r.Method == http.MethodPost && (endpoint == "orders" || endpoint == gateTriggered) {
		answer.Status = http.StatusCreated
	}
	return answer
}

// gateSettings are the endpoints for settings that change no order and no position.
var gateSettings = []string{
	"account/debit_fee", "account/stp_groups", "margin/auto_repay", "margin/leverage/user_market_setting", "options/mmp", "options/mmp/reset",
	"unified/account_mode", "unified/unified_mode", "unified/delta_neutral", "unified/collateral_currencies",
	"unified/leverage/user_currency_setting", "unified/leverage/user_setting", "earn/autoinvest/plans/stop",
}

// route reads the market and the name from the path. It returns the product, such as spot, and the rest of the path with * for the name.
func (c *gateCall) route() (product, endpoint string) {
	parts := strings.Split(strings.TrimPrefix(c.request.Path, "/api/v4/"), "/")
	product, c.market, parts = parts[0], parts[0], parts[1:]
	if (product == "futures" || product == "delivery") && len(parts) > 0 {
		if c.market, parts = strings.ToLower(parts[0]), parts[1:]; product == "delivery" {
			c.market = product // lists no contracts
		}
	}
	for i := 1; i < len(parts); i++ {
		if slices.Contains([]string{"orders", gateTriggered, gateVolumeShare, "contracts", "positions", "currency_pairs"}, parts[i-1]) && parts[i] != "cross_mode" {
			c.name, _ = url.PathUnescape(parts[i]) // the server has parsed the path
			parts[i] = "*"
		}
	}
	return product, strings.Join(parts, "/")
}

func gatePair(i engine.Instrument) object {
	return object{
		"id": i.Symbol, "base": i.Base, "quote": i.Quote, "trade_status": "tradable", "fee": "0.1",
		"amount_precision": 6, "precision": 1, "min_base_amount": "0.00001", "min_quote_amount": "3",
	}
}

// public answers the requests that need no key.
func (c *gateCall) public(product, endpoint string) (any, error) {
	switch product + " " + endpoint {
	case "spot GET time":
		return object{"server_time": time.Now().UnixMilli()}, nil
	case "spot GET currency_pairs":
		return describeAll(c.Instruments("spot"), withRules(c.Account, gatePair, addGateRules)), nil
	case "spot GET currency_pairs/*":
		i, err := c.Instrument("spot", c.name)
		return withRules(c.Account, gatePair, addGateRules)(i), err
	case "futures GET contracts":
		return describeAll(c.Instruments(c.market), withRules(c.Account, c.contract, addGateRules)), nil
	case "futures GET contracts/*":
		i, err := c.Instrument(c.market, c.name)
		return withRules(c.Account, c.contract, addGateRules)(i), err
	case "spot GET tickers", "futures GET tickers":
		return c.tickers()
	case "spot GET currencies", "margin GET currency_pairs", "margin GET uni/currency_pairs", "delivery GET contracts", "options GET underlyings":
		return list{}, nil
	}
	return nil, errGateUnknown
}

func (c *gateCall) contract(i engine.Instrument) object {
	kind, smallest := "direct", c.Setting("order_size_min", "1")
	if i.Kind == engine.Inverse {
		kind = "inverse"
	}
	return object{
		"name": i.Symbol, "type": kind, "quanto_multiplier": decimal(i.ContractSize), "status": "trading", "mark_price": decimal(c.Price(i)),
		"order_price_round": "0.1", "order_price_deviate": "0.5", "leverage_min": "1", "leverage_max": "100",
		"order_size_min": smallest, "enable_decimal": smallest != "1",
	}
}

func (c *gateCall) tickers() (any, error) {
	field := "contract"
	if c.market == "spot" {
		field = "currency_pair"
	}
	tickers := list{}
	for symbol, price := range c.Tickers(c.market) {
		if symbol == cmp.Or(c.query.text(field), symbol) {
			tickers = append(tickers, object{field: symbol, "last": decimal(price)})
		}
	}
	if len(tickers) == 0 {
		return nil, engine.ErrUnknownSymbol
	}
	return tickers, nil
}

// find returns the order with an ID, or with a client ID that begins with "t-".
func (c *gateCall) find(list, symbol, id string) (engine.Order, error) {
	filter := engine.Filter{Market: c.market, List: list, Symbol: symbol, ID: parseID(id)}
	if strings.HasPrefix(id, "t-") {
		filter.ID, filter.ClientID = 0, id
	}
	o, found := c.Find(filter)
	isForgotten := list == engine.Plain && !o.IsOpen() && o.Filled == 0 && time.Since(o.Updated) > 10*time.Minute
	if !found || isForgotten {
		return engine.Order{}, engine.ErrNotFound
	}
	return o, nil
}

// lookUp describes the order that the path names.
func (c *gateCall) lookUp(list, symbol string, describe func(engine.Order) object) (any, error) {
	o, err := c.find(list, symbol, c.name)
	return describe(o), err
}

// cancel cancels one order, and describes it.
func (c *gateCall) cancel(list, symbol, id string, describe func(engine.Order) object) (object, error) {
	o, err := c.find(list, symbol, id)
	if err != nil {
		return nil, err
	}
	canceled := c.Cancel(engine.Filter{ID: o.ID})
	if len(canceled) == 0 {
		return nil, engine.ErrNotFound
	}
	return describe(canceled[0]), nil
}

// cancelAll cancels the orders of a list for one symbol, or for all.
func (c *gateCall) cancelAll(list, symbol string, describe func(engine.Order) object) (any, error) {
	return describeAll(c.Cancel(engine.Filter{Market: c.market, List: list, Symbol: symbol}), describe), nil
}

func (c *gateCall) from() time.Time { return time.Unix(int64(c.query.number("from")), 0) }

// page returns one page of the open or the finished orders of a list, newest first.
func (c *gateCall) page(list, symbol string, describe func(engine.Order) object) (any, error) {
	filter := engine.Filter{Market: c.market, List: list, Symbol: symbol}
	var orders []engine.Order
	switch c.query.text("status") {
	case "open":
		orders = c.Open(filter)
	case "finished":
		from := c.from() // refers to the end of an order
		filter.Match = func(o engine.Order) bool { return !o.IsOpen() && !o.Updated.Before(from) }
		orders = c.Orders(filter)
	default:
		return nil, gateError{"MISSING_REQUIRED_PARAM", "Missing required parameter: status"}
	}
	slices.Reverse(orders)
	limit := int(cmp.Or(c.query.number("limit"), 100))
	start := min(max(0, int(c.query.number("offset")), (int(c.query.number("page"))-1)*limit), len(orders))
	return describeAll(orders[start:min(start+max(0, limit), len(orders))], describe), nil
}

// place places an order, and describes it.
func (c *gateCall) place(o engine.Order, describe func(engine.Order) object) (object, error) {
	if o.List == "" && o.ClientID != "" && !strings.HasPrefix(o.ClientID, "t-") {
		return nil, gateError{"INVALID_PARAM_VALUE", "text content not starting with `t-`"}
	}
	placed, err := c.Place(o)
	return describe(placed), err
}

// batch handles each object in the body. The batch succeeds even if all of them fail.
func (c *gateCall) batch(handle func(fields) (object, error)) (any, error) {
	return describeAll(c.request.bodyList(), func(f fields) object {
		result, err := handle(f)
		if err != nil {
			result = gateProblem(err)
		}
		result["succeeded"] = err == nil
		return result
	}), nil
}

func gateTimeInForce(name string) engine.TimeInForce {
	return map[string]engine.TimeInForce{"ioc": engine.IOC, "fok": engine.FOK, "poc": engine.PostOnly}[name]
}

func gateID(o engine.Order) object { return object{"id": o.ID} }

// gateError is an error with one of Gate's labels.
type gateError struct{ label, message string }

func (e gateError) Error() string { return e.message }

func gateProblem(err error) object {
	own := gateError{"INVALID_PARAM_VALUE", err.Error()}
	for known, label := range map[error]string{
		engine.ErrUnknownSymbol: "INVALID_CURRENCY_PAIR", engine.ErrBalance: "BALANCE_NOT_ENOUGH", engine.ErrNothingToReduce: "REDUCE_ONLY_FAIL",
		engine.ErrWouldTake: "ORDER_POC_IMMEDIATE", engine.ErrWouldTrigger: "AUTO_INVALID_PARAM_TRIGGER_PRICE", engine.ErrNotFound: "ORDER_NOT_FOUND",
		engine.ErrInUse: "POSITION_HOLDING", engine.ErrDuplicate: "ORDER_EXISTS",
	} {
		if errors.Is(err, known) {
			own.label = label
		}
	}
	if broken, isRule := brokenRule(err); isRule {
		own.label = gateRuleLabel(broken)
	}
	if translated, ok := errors.AsType[gateError](err); ok {
		own = translated
	}
	return object{"label": own.label, "message": own.message}
}

func gateAnswer(result any, err error) Response {
	switch {
	case errors.Is(err, engine.ErrNotFound):
		return Response{http.StatusNotFound, gateProblem(err)}
	case err != nil:
		return Response{http.StatusBadRequest, gateProblem(err)}
	}
	return Response{http.StatusOK, result}
}

// verifyGate returns why Gate refuses a private request, or "". Gate signs the path and the query without their percent-encoding.
func verifyGate(key Key, r *Request) (label, problem string) {
	timestamp := r.Header.Get("Timestamp")
	path, pathErr := url.PathUnescape(r.Path)
	query, queryErr := url.QueryUnescape(r.Query)
	body := sha512.Sum512([]byte(r.Body))
	message := strings.Join([]string{r.Method, path, query, hex.EncodeToString(body[:]), timestamp}, "\n")
	switch {
	case r.Header.Get("Key") != key.ID:
		return "INVALID_KEY", "Invalid key provided"
	case !isRecentUnixTime(timestamp, time.Second, time.Minute):
		return "REQUEST_EXPIRED", "gap between request Timestamp and server time exceeds 60"
	case pathErr != nil || queryErr != nil || r.Header.Get("Sign") != hex.EncodeToString(mac(sha512.New, []byte(key.Secret), message)):
		return "INVALID_SIGNATURE", "Signature mismatch"
	}
	return "", ""
}
