package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// htx imitates the spot API of HTX, and of BitTrade. The sources are the branch v1_en of github.com/huobiapi/docs, and the pages of
// www.htx.com/en-us/opend/newApiPages on placing and listing orders. The user has a spot account and a cross-margin account,
// but no futures.
func htx() exchange {
	spell := func(base, quote string) string { return strings.ToLower(base + quote) }
	return exchange{
		name: "htx", hosts: []string{"api.huobi.pro", "api-aws.huobi.pro", "api.hbdm.com", "api.hbdm.vn", bitTradeHost}, serve: serveHTX,
		environment: func(r *Request) string {
			return cmp.Or(map[string]string{bitTradeHost: "bittrade"}[r.Host], "production")
		},
		instruments: slices.Concat(spotPairs("spot", spell), spotPairs("margin", spell)),
	}
}

const bitTradeHost = "api-cloud.bittrade.co.jp"

// htxAccount is one of a user's accounts. An order must state the ID and the source of the same account.
type htxAccount struct {
	id                   int
	kind, source, market string
}

var htxAccounts = []htxAccount{{100008, "super-margin", "super-margin-api", "margin"}, {100009, "spot", "spot-api", "spot"}}

var errHTXAccount = htxError{"account-get-accounts-inexistent-error", "The user has no such account."}

func htxAccountWithID(id string) (htxAccount, error) {
	at := slices.IndexFunc(htxAccounts, func(a htxAccount) bool { return strconv.Itoa(a.id) == id })
	if at < 0 {
		return htxAccount{}, errHTXAccount
	}
	return htxAccounts[at], nil
}

func htxAccountOf(o engine.Order) htxAccount {
	return htxAccounts[slices.IndexFunc(htxAccounts, func(a htxAccount) bool { return a.market == o.Market })]
}

// htxError is an error, which HTX sends with the status 200.
type htxError struct{ code, message string }

func (e htxError) Error() string { return e.message }

func (e htxError) response() Response {
	return Response{http.StatusOK, object{"status": "error", "err-code": e.code, "err-msg": e.message, "data": nil}}
}

func htxData(data any) Response { return Response{http.StatusOK, object{"status": "ok", "data": data}} }

// htxCall is a request to the spot API.
type htxCall struct {
	*engine.Account
	request     *Request
	query, body fields
	id          string // the number in the path
}

func serveHTX(s *Server, key Key, r *Request) Response {
	if strings.HasPrefix(r.Host, "api.hbdm.") {
		return serveHTXFutures(s, r)
	}
	c := htxCall{Account: s.Account("htx"), request: r, query: r.queryFields(), body: r.bodyFields()}
	parts := strings.Split(r.Path, "/")
	if at := slices.IndexFunc(parts, func(part string) bool { return parseID(part) > 0 }); at >= 0 {
		c.id, parts[at] = parts[at], "*"
	}
	endpoint := r.Method + " " + strings.Join(parts, "/")
	result, err := c.public(endpoint)
	if errors.Is(err, errNoEndpoint) {
		if err = verifyHTX(key, r); err == nil {
			result, err = c.private(endpoint)
		}
	}
	return htxAnswer(r, result, err)
}

// htxAnswer wraps a result, unless it is a whole response. The endpoints below /v2 have numbers as codes.
func htxAnswer(r *Request, result any, err error) Response {
	isV2 := strings.HasPrefix(r.Path, "/v2/")
	switch whole, isWhole := result.(Response); {
	case errors.Is(err, errNoEndpoint), isV2 && r.Host == bitTradeHost:
		return notFound(r)
	case err != nil && isV2:
		code := cmp.Or(map[string]int{"api-signature-not-valid": 1003}[toHTXError(err).code], 2002)
		return Response{http.StatusOK, object{"code": code, "message": err.Error()}}
	case err != nil:
		return toHTXError(err).response()
	case isWhole:
		return whole
	case isV2:
		return Response{http.StatusOK, object{"code": 200, "data": result}}
	}
	return htxData(result)
}

func serveHTXFutures(s *Server, r *Request) Response {
	if answer, isPublic := s.serveMarketData(r); isPublic {
		return answer
	}
	if strings.HasSuffix(r.Path, "contract_info") {
		return htxData(list{object{"symbol": "BTC", "contract_code": "BTC-USD", "contract_size": 100, "price_tick": 0.1, "contract_status": 1}})
	}
	return Response{http.StatusOK, object{"status": "error", "err_code": 1220, "err_msg": "The user has not opened futures."}}
}

// verifyHTX checks the signature. HTX signs the sorted parameters of the query, but not the body.
func verifyHTX(key Key, r *Request) error {
	query, err := url.ParseQuery(r.Query)
	signature := query.Get("Signature")
	query.Del("Signature")
	signed := strings.Join([]string{r.Method, r.Host, r.Path, strings.ReplaceAll(query.Encode(), "+", "%20")}, "\n")
	sent, timeErr := time.Parse("2006-01-02T15:04:05", query.Get("Timestamp"))
	switch {
	case query.Get("AccessKeyId") != key.ID:
		return htxError{"api-signature-not-valid", "Signature not valid: Incorrect Access key [Access key错误]"}
	case timeErr != nil || time.Since(sent).Abs() > 5*time.Minute:
		return htxError{"api-signature-check-failed", "Timestamp is not valid"}
	case err != nil || signature != base64.StdEncoding.EncodeToString(mac(sha256.New, []byte(key.Secret), signed)):
		return htxError{"api-signature-not-valid", "Signature not valid: Verification failure"}
	}
	return nil
}

func toHTXError(err error) htxError {
	if own, ok := errors.AsType[htxError](err); ok {
		return own
	}
	if broken, isRule := brokenRule(err); isRule {
		codes := ruleCodes[string]{
			byStatus: statusNames{engine.Halted: "base-symbol-trade-disabled"}, minValue: "order-value-min-error",
			minQty: "order-limitorder-amount-min-error", maxQty: "order-limitorder-amount-max-error",
			lowestPrice: "order-limitorder-price-min-error", highestPrice: "order-limitorder-price-max-error",
		}
		if broken.Order.Price == 0 {
			codes.minQty, codes.maxQty = "order-marketorder-amount-min-error", "order-marketorder-amount-sell-max-error"
		}
		return htxError{codes.of(broken), err.Error()}
	}
	code := map[error]string{
		engine.ErrUnknownSymbol: "base-symbol-error", engine.ErrBalance: "account-frozen-balance-insufficient-error",
		engine.ErrWouldTrigger: "order-stop-order-hit-trigger", engine.ErrWouldTake: "order-invalid-price",
		engine.ErrDuplicate: "invalid-client-order-id", errQtyDecimals: "order-orderamount-precision-error",
		errPriceDecimals: "order-orderprice-precision-error",
	}[err]
	return htxError{cmp.Or(code, "invalid-amount"), err.Error()}
}

func (c htxCall) public(endpoint string) (any, error) {
	switch endpoint {
	case "GET /v1/common/symbols":
		return describeAll(c.Instruments("spot"), c.pair), nil
	case "GET /v1/common/timestamp":
		return time.Now().UnixMilli(), nil
	case "GET /v2/reference/currencies":
		return list{}, nil
	case "GET /market/detail/merged":
		price, isListed := c.Tickers("spot")[c.query.text("symbol")]
		if !isListed {
			return nil, htxError{"invalid-parameter", "invalid symbol"}
		}
		return Response{http.StatusOK, object{"status": "ok", "tick": object{"close": price}}}, nil
	}
	return nil, errNoEndpoint
}

func (c htxCall) pair(i engine.Instrument) object {
	r := c.ListedRules(i)
	minQty, maxQty := cmp.Or(r.MinQty, 0.00001), cmp.Or(r.MaxLimitQty, 1e6)
	return object{
		"symbol": i.Symbol, "base-currency": strings.ToLower(i.Base), "quote-currency": strings.ToLower(i.Quote),
		"state": cmp.Or(statusNames{engine.Halted: "suspend"}[r.Status], "online"), "api-trading": "enabled",
		"price-precision": spotPriceDecimals(c.Account, i), "amount-precision": spotQtyDecimals, "value-precision": 8,
		"min-order-value": max(r.MinValue, spotMinValue(i)), "min-order-amt": minQty, "max-order-amt": maxQty,
		"limit-order-min-order-amt": minQty, "limit-order-max-order-amt": maxQty,
		"sell-market-min-order-amt": minQty, "sell-market-max-order-amt": cmp.Or(r.MaxMarketQty, maxQty),
	}
}

// htxOtherProducts begin the paths of what the user cannot trade.
var htxOtherProducts = []string{"/v1/order/auto/", "/v1/stable-coin/", "/v1/retail/", "/v2/c2c/", "/v2/etp/", "/api/v6/copyTrading/"}

func (c htxCall) private(endpoint string) (any, error) {
	switch endpoint {
	case "GET /v1/account/accounts":
		return describeAll(htxAccounts, func(a htxAccount) object {
			return object{"id": a.id, "type": a.kind, "subtype": "", "state": "working"}
		}), nil
	case "GET /v1/account/accounts/*/balance":
		return c.balance()
	case "GET /v1/query/deposit-withdraw":
		newest := withdrawals(c.Account, "spot", time.Time{})
		slices.Reverse(newest)
		return describeAll(pageOf(newest, 0, c.query.countOr("size", 100, 500)), htxWithdrawal), nil
	}
	if slices.ContainsFunc(htxOtherProducts, func(start string) bool { return strings.HasPrefix(c.request.Path, start) }) {
		return nil, htxError{"base-operation-forbidden", "The user may not use this product."}
	}
	return c.trade(endpoint)
}

// balance has two rows for each coin.
func (c htxCall) balance() (any, error) {
	account, err := htxAccountWithID(c.id)
	if err != nil {
		return nil, err
	}
	rows := list{}
	for _, b := range c.Balances(account.market) {
		coin := strings.ToLower(b.Asset)
		rows = append(rows, object{"currency": coin, "type": "trade", "balance": decimal(b.Free)},
			object{"currency": coin, "type": "frozen", "balance": decimal(b.Locked)})
	}
	return object{"id": account.id, "type": account.kind, "state": "working", "list": rows}, nil
}

func htxWithdrawal(e engine.Entry) object {
	return object{
		"id": e.ID, "type": "withdraw", "currency": strings.ToLower(e.Asset), "amount": e.Amount, "state": "confirmed",
		"created-at": e.Time.UnixMilli(),
	}
}
