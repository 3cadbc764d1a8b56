package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// bingx imitates BingX's spot API. The source is github.com/BingX-API/api-ai-skills, and ccxt's recorded answers where they differ.
// BingX publishes the prices of futures here too, but the key has no right to trade them.
func bingx() exchange {
	return exchange{
		name: "bingx", hosts: []string{"open-api.bingx.com"}, serve: serveBingX,
		instruments: spotPairs("spot", func(base, quote string) string { return base + "-" + quote }),
	}
}

// bingxError is an error, which BingX sends with the status 200.
type bingxError struct {
	Code    int    `json:"code"`
	Message string `json:"msg"`
}

func (e bingxError) Error() string { return e.Message }

// bingxUnwrapped is an answer without the members code and data around it.
type bingxUnwrapped struct{ body any }

// bingxCall is a request to BingX.
type bingxCall struct {
	*engine.Account
	params fields
}

func serveBingX(s *Server, key Key, r *Request) Response {
	c, endpoint := bingxCall{s.Account("bingx"), r.queryFields()}, r.Method+" "+strings.TrimPrefix(r.Path, "/openApi/")
	result, err := c.public(endpoint)
	if errors.Is(err, errNoEndpoint) {
		if err = verifyBingX(key, r); err == nil {
			result, err = c.private(endpoint)
		}
	}
	switch unwrapped, isUnwrapped := result.(bingxUnwrapped); {
	case errors.Is(err, errNoEndpoint):
		return notFound(r)
	case err != nil:
		return Response{http.StatusOK, toBingXError(err)}
	case isUnwrapped:
		return Response{http.StatusOK, unwrapped.body}
	}
	return Response{http.StatusOK, object{"code": 0, "msg": "", "debugMsg": "", "data": result}}
}

// verifyBingX checks the signature, which covers the query without its escapes.
func verifyBingX(key Key, r *Request) error {
	escaped, signature, _ := strings.Cut(r.Query, "&signature=")
	signed, err := url.QueryUnescape(escaped)
	window := time.Duration(r.queryFields().countOr("recvWindow", 5000, 5000)) * time.Millisecond
	switch {
	case r.Header.Get("X-Bx-Apikey") != key.ID:
		return bingxError{100413, "Incorrect apiKey"}
	case !isRecentUnixTime(r.Param("timestamp"), time.Millisecond, window):
		return bingxError{100421, "Invalid or expired timestamp (serverTime: " + strconv.FormatInt(time.Now().UnixMilli(), 10) + ")."}
	case err != nil || signature != hex.EncodeToString(mac(sha256.New, []byte(key.Secret), signed)):
		return bingxError{100001, "Signature verification failed"}
	}
	return nil
}

func toBingXError(err error) bingxError {
	if own, ok := errors.AsType[bingxError](err); ok {
		return own
	}
	code := 100400
	switch broken, isRule := brokenRule(err); {
	case isRule:
		code = ruleCodes[int]{
			byStatus: map[engine.MarketStatus]int{engine.OnlyReduce: 100421, engine.Halted: 100490},
			minValue: 100400, maxValue: 100400, lowestPrice: 100440, highestPrice: 100440,
		}.of(broken)
	case errors.Is(err, engine.ErrUnknownSymbol):
		code = 100204
	case errors.Is(err, engine.ErrBalance):
		code = 100202
	}
	return bingxError{code, err.Error()}
}

func (c bingxCall) public(endpoint string) (any, error) {
	switch endpoint {
	case "GET spot/v1/common/symbols":
		if c.params.text("symbol") == "" {
			return object{"symbols": describeAll(c.Instruments(), c.pair)}, nil
		}
		i, err := c.instrument()
		return object{"symbols": list{c.pair(i)}}, err
	case "GET spot/v2/quote/price":
		ticker, err := c.ticker("price")
		return list{ticker}, err
	case "GET swap/v1/ticker/price":
		return c.ticker("price")
	case "GET cswap/v1/market/ticker":
		ticker, err := c.ticker("lastPrice")
		return list{ticker}, err
	case "GET swap/v2/quote/contracts", "GET cswap/v1/market/contracts":
		return list{}, nil
	case "GET swap/v2/server/time":
		return object{"serverTime": time.Now().UnixMilli()}, nil
	}
	return nil, errNoEndpoint
}

func (c bingxCall) instrument() (engine.Instrument, error) {
	return c.Instrument("spot", c.params.text("symbol"))
}

func (c bingxCall) ticker(priceName string) (object, error) {
	i, err := c.instrument()
	if err != nil || c.Price(i) == 0 {
		return nil, engine.ErrUnknownSymbol
	}
	return object{"symbol": i.Symbol, priceName: decimal(c.Price(i)), "timestamp": time.Now().UnixMilli()}, nil
}

func (c bingxCall) pair(i engine.Instrument) object {
	r := c.ListedRules(i)
	maxValue := cmp.Or(r.MaxLimitValue, 5e6)
	row := object{
		"symbol": i.Symbol, "status": 1, "apiStateBuy": r.Status != engine.OnlyReduce, "apiStateSell": true,
		"stepSize": math.Pow10(-spotQtyDecimals), "tickSize": math.Pow10(-spotPriceDecimals(c.Account, i)),
		"minNotional": max(r.MinValue, spotMinValue(i)), "maxNotional": maxValue, "maxMarketNotional": cmp.Or(r.MaxMarketValue, maxValue),
	}
	if r.Status == engine.Halted {
		row["status"] = 25
	}
	return row
}

func (c bingxCall) private(endpoint string) (any, error) {
	switch endpoint {
	case "GET spot/v1/account/balance":
		return object{"balances": describeAll(c.Balances("spot"), freeAndLocked)}, nil
	case "GET account/v1/uid":
		return object{"uid": userID(c.Account)}, nil
	case "GET v1/account/apiPermissions":
		permissions := decodeJSON(c.Setting("permissions", "[1,2]")) // 1 is spot trading, 2 reading, and 5 withdrawing
		return bingxUnwrapped{object{"permissions": permissions, "ipAddresses": list{}, "note": "bots"}}, nil
	case "GET wallets/v1/capital/config/getall":
		return list{}, nil
	case "GET api/v3/capital/withdraw/history":
		return bingxUnwrapped{describeAll(withdrawals(c.Account, "spot", c.params.timeOr("startTime", time.Time{})), bingxWithdrawal)}, nil
	}
	_, path, _ := strings.Cut(endpoint, " ")
	switch product, _, _ := strings.Cut(path, "/"); product {
	case "swap", "cswap", "copyTrading", "wealth":
		return nil, bingxError{100004, "Permission denied"}
	}
	return c.trade(endpoint)
}

func bingxWithdrawal(e engine.Entry) object {
	return object{
		"id": strconv.Itoa(e.ID), "coin": e.Asset, "amount": decimal(e.Amount), "status": 6,
		"applyTime": e.Time.In(time.FixedZone("", 8*60*60)).Format("2006-01-02T15:04:05.000-07:00"),
	}
}
