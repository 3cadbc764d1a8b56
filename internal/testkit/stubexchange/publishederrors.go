package stubexchange

import (
	"net/http"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// PublishedError is an exchange's answer to a new order that has failed.
type PublishedError struct {
	Name     string
	Response Response
	IsClear  bool // the exchange has certainly not placed the order
}

// PublishedErrors returns the errors with which an exchange can answer a new order for an instrument, for [Fault.Error]. Timeouts, internal errors
// and failures without a cause are not clear. docs/reference/tested.md names the sources. Most messages are left out, because clients read the codes.
func PublishedErrors(exchange string, i engine.Instrument) []PublishedError {
	all := &errorList{}
	isSpot := i.Kind == engine.Spot
	switch exchange {
	case "alpaca":
		all.addAlpaca()
	case "binance":
		all.addBinance(isSpot)
	case "bingx":
		all.addBingX()
	case "htx":
		all.addHTX()
	case "mexc":
		all.addMEXC()
	case "bitget":
		all.addBitget()
	case "bitvavo":
		all.addBitvavo()
	case "bybit":
		all.addBybit(isSpot)
	case "coinbase":
		all.addCoinbase()
	case "cryptocom":
		all.addCryptoCom()
	case "gate":
		all.addGate(isSpot)
	case "hyperliquid":
		all.addHyperliquid()
	case "kraken":
		all.addKraken()
	case "kraken-futures":
		all.addKrakenFutures()
	case "kucoin":
		all.addKuCoin(isSpot)
	case "okx":
		all.addOKX()
	}
	for _, status := range []int{http.StatusInternalServerError, http.StatusBadGateway, http.StatusGatewayTimeout} {
		all.errors = append(all.errors, PublishedError{Name: "status " + strconv.Itoa(status), Response: Response{Status: status}})
	}
	return all.errors
}

const (
	isClear, isUnclear = true, false
	failed             = "The order has failed."
)

// errorList collects errors. body returns the answer's body for a code.
type errorList struct {
	errors []PublishedError
	body   func(code string) any
}

// add adds the errors with some codes, which white space separates.
func (l *errorList) add(clear bool, status int, codes string) {
	l.addEach(clear, status, strings.Fields(codes)...)
}

func (l *errorList) addEach(clear bool, status int, codes ...string) {
	for _, code := range codes {
		l.errors = append(l.errors, PublishedError{strconv.Itoa(status) + " " + code, Response{status, l.body(code)}, clear})
	}
}

// numberIn returns the number with which a code begins, and the message after it.
func numberIn(code string) (int, string) {
	number, message, hasMessage := strings.Cut(code, " ")
	if !hasMessage {
		message = failed
	}
	n, _ := strconv.Atoi(number) // the tables have only numbers there
	return n, message
}

func (l *errorList) addAlpaca() {
	l.body = func(code string) any {
		n, message := numberIn(code)
		return object{"code": n, "message": message}
	}
	l.addEach(isClear, http.StatusUnauthorized, "40110000 request is not authorized")
	l.addEach(isClear, http.StatusForbidden, "40310000 insufficient balance for BTC", "40310000 cost basis must be >= minimal amount of order 10",
		"40310000 order notional exceeds max notional per order 200000", "40310000 new orders are rejected by user request")
	l.addEach(isClear, http.StatusUnprocessableEntity, "40010001 invalid order type for crypto order", "42210000 invalid crypto time_in_force")
	l.addEach(isClear, http.StatusTooManyRequests, "42910000 rate limit exceeded")
}

func (l *errorList) addBinance(isSpot bool) {
	l.body = func(code string) any {
		n, message := numberIn(code)
		return binanceError{n, message}
	}
	l.add(isClear, http.StatusBadRequest, "-1002 -1014 -1021 -1022 -1100 -1102 -1111 -1116 -1121")
	l.add(isClear, http.StatusUnauthorized, "-2014 -2015")
	l.add(isClear, http.StatusTooManyRequests, "-1003 -1015")
	l.add(isClear, http.StatusTeapot, "-1003")
	l.add(isUnclear, http.StatusBadRequest, "-1000 -1001 -1006 -1007")
	l.add(isUnclear, http.StatusServiceUnavailable, "-1000 -1001 -1007")
	if !isSpot {
		l.add(isClear, http.StatusBadRequest, "-1122 -2019 -2021 -2022 -4004 -4005 -4016 -4024 -4061 -4131 -4140 -4141 -4164 -4192 -4400 -5022")
		l.add(isClear, http.StatusServiceUnavailable, "-1008")
		l.add(isUnclear, http.StatusRequestTimeout, "-1007")
		return
	}
	for filter := range strings.FieldsSeq("PRICE_FILTER PERCENT_PRICE LOT_SIZE MARKET_LOT_SIZE NOTIONAL MAX_NUM_ORDERS MAX_NUM_ALGO_ORDERS") {
		l.addEach(isClear, http.StatusBadRequest, "-1013 Filter failure: "+filter)
	}
	l.addEach(isClear, http.StatusBadRequest, "-2010 Market is closed.", "-2010 Account has insufficient balance for requested action.",
		"-2010 Market orders are not supported for this symbol.", "-2010 Order would trigger immediately.", "-2010 Duplicate order sent.",
		"-2010 This account may not place or cancel orders.", "-2010 This symbol is not permitted for this account.")
	l.add(isClear, http.StatusBadRequest, "-3004 -3021 -3022 -3023 -3041") // of margin, like the next line
	l.add(isUnclear, http.StatusBadRequest, "-1004 -3000 -3044")
	l.add(isUnclear, http.StatusServiceUnavailable, "-1008")
}

func (l *errorList) addBingX() {
	l.body = func(code string) any {
		n, message := numberIn(code)
		return bingxError{n, message}
	}
	l.add(isClear, http.StatusOK, "100001 100004 100202 100400 100410 100412 100413 100414 100419 100421 100440 100441 100490 101402")
	l.add(isUnclear, http.StatusOK, "100500 100503")
}

func (l *errorList) addHTX() {
	l.body = func(code string) any { return htxError{code, failed}.response().Body }
	l.add(isClear, http.StatusOK, `account-frozen-balance-insufficient-error account-get-accounts-inexistent-error api-signature-not-valid
		base-argument-unsupported base-operation-forbidden base-symbol-trade-disabled invalid-amount invalid-client-order-id
		order-accountbalance-error order-amount-over-limit order-disabled order-etp-nav-price-max-error order-holding-limit-failed
		order-invalid-price order-limitorder-price-max-error order-marketorder-amount-buy-max-error order-orderamount-precision-error
		order-price-greater-than-limit order-source-invalid order-stop-order-hit-trigger order-type-invalid order-value-min-error
		rate-too-many-requests`)
	l.add(isUnclear, http.StatusOK, "base-system-error base-record-invalid gateway-internal-error order-update-error timeout")
}

func (l *errorList) addMEXC() {
	l.body = func(code string) any {
		n, message := numberIn(code)
		return mexcError{n, message}
	}
	l.add(isClear, http.StatusBadRequest, `602 10007 10072 10096 30000 30001 30002 30003 30004 30005 30010 30014 30016 30018 30019 30020
		30027 30028 30029 30032 30041 30087 33333 44444 70011 700002 700003 700006 700007`)
	l.add(isClear, http.StatusTooManyRequests, "429")
	l.add(isUnclear, http.StatusBadRequest, "500 503 504 20002 730000")
}

func (l *errorList) addBitget() {
	l.body = func(code string) any { return bitgetError(code, failed).Body }
	l.add(isClear, http.StatusBadRequest, `22002 22046 22047 25101 25202 25205 25207 25212 40006 40008 40009 40014 40017 40018 40022 40308 40309 40706
		40762 40774 40786 40808 40815 40816 40824 40844 40845 41113 41114 41117 43009 43012 43115 45108 45110 45111 45112 45113 45119 45123`)
	l.add(isClear, http.StatusTooManyRequests, "429")
	l.add(isUnclear, http.StatusBadRequest, `19000 25000 25001 25003 31027 40010 40015 40200 40400 40604 40725 40846 40856 40910 43059 45001 49040
		50008 50010 50031 59021 59046 80002`)
}

func (l *errorList) addBybit(isSpot bool) {
	l.body = func(code string) any {
		n, message := numberIn(code)
		return bybitAnswer(nil, bybitError{n, message}).Body
	}
	l.add(isClear, http.StatusOK, "10001 10002 10003 10004 10005 10006 10007 10008 10009 10010 10024 10027 10029")
	l.add(isUnclear, http.StatusOK, "10000 10014 10016 10019")
	if isSpot {
		l.add(isClear, http.StatusOK, `170005 170031 170033 170121 170124 170130 170131 170132 170133 170134 170136 170137 170140 170141 170148 170151
			170157 170159 170192 170193 170194 170197 170198 170203 170204 170206 170209 170210 170217 170218 170222 170226 170229 170341 170371
			170372 170381 170382 170810`)
		l.add(isUnclear, http.StatusOK, "170001 170007 170032 170035 170146 170149 170234")
		return
	}
	l.add(isClear, http.StatusOK, `30208 30209 30228 33004 110003 110004 110007 110009 110012 110017 110020 110021 110023 110034 110040 110042 110044
		110045 110063 110066 110072 110074 110090 110092 110093 110094 110095 110103 110118 110120 110121 110124`)
	l.add(isUnclear, http.StatusOK, "110079")
}

// addCodes adds errors whose codes decide about their statuses.
func (l *errorList) addCodes(isRefusal bool, answer func(code int) Response, codes ...int) {
	for _, code := range codes {
		l.errors = append(l.errors, PublishedError{strconv.Itoa(code), answer(code), isRefusal})
	}
}

func (l *errorList) addBitvavo() {
	l.addCodes(isClear, bitvavoError, 105, 107, 203, 205, 210, 212, 216, 217, 219, 220, 231, 235)
	l.addCodes(isClear, bitvavoError, 304, 305, 309, 310, 317, 422, 423, 424, 425, 429)
	l.addCodes(isUnclear, bitvavoError, 101, 108, 109, 111, 404)
}

func (l *errorList) addCoinbase() {
	l.body = func(reason string) any { return coinbaseRefusal(reason).Body }
	l.add(isClear, http.StatusOK, "PREVIEW_INSUFFICIENT_FUND PREVIEW_INVALID_SIZE_PRECISION PREVIEW_STOP_PRICE_ABOVE_LAST_TRADE_PRICE")
	l.body = func(name string) any { return coinbaseError(0, name).Body }
	l.add(isClear, http.StatusBadRequest, "INVALID_ARGUMENT")
	l.add(isClear, http.StatusUnauthorized, "Unauthorized")
	l.add(isClear, http.StatusForbidden, "PERMISSION_DENIED")
	l.add(isClear, http.StatusTooManyRequests, "rate_limit_exceeded")
	l.add(isUnclear, http.StatusInternalServerError, "INTERNAL")
}

func (l *errorList) addCryptoCom() {
	l.addCodes(isClear, cryptoComError, 202, 204, 208, 209, 213, 219, 229, 302, 306, 308, 309, 312, 313, 314, 315, 318, 321, 415)
	l.addCodes(isClear, cryptoComError, 40001, 40004, 40101, 40102, 40103, 42901, 43003, 43005, 140001)
	l.addCodes(isUnclear, cryptoComError, 205, 40801, 43004, 43012, 50001, 120009)
}

func (l *errorList) addGate(isSpot bool) {
	l.body = func(label string) any { return object{"label": label, "message": failed} }
	l.add(isClear, http.StatusUnauthorized, "INVALID_KEY INVALID_SIGNATURE REQUEST_EXPIRED")
	l.add(isClear, http.StatusForbidden, "IP_FORBIDDEN READ_ONLY FORBIDDEN ACCOUNT_LOCKED")
	l.add(isClear, http.StatusTooManyRequests, "TOO_MANY_REQUESTS")
	l.add(isClear, http.StatusBadRequest, `INVALID_PARAM_VALUE MISSING_REQUIRED_PARAM BAD_REQUEST TOO_MANY_ORDERS
		AUTO_TRIGGER_PRICE_LESS_LAST AUTO_TRIGGER_PRICE_GREATE_LAST`)
	l.add(isUnclear, http.StatusInternalServerError, "INTERNAL SERVER_ERROR")
	l.add(isUnclear, http.StatusServiceUnavailable, "TOO_BUSY")
	if isSpot {
		l.add(isClear, http.StatusBadRequest, `INVALID_PRECISION INVALID_CURRENCY_PAIR POC_FILL_IMMEDIATELY FOK_NOT_FILL QUANTITY_NOT_ENOUGH
			BALANCE_NOT_ENOUGH AMOUNT_TOO_LITTLE AMOUNT_TOO_MUCH TRADE_RESTRICTED ORDER_EXISTS PRICE_THRESHOLD_EXCEEDED`)
		return
	}
	l.add(isClear, http.StatusBadRequest, `USER_NOT_FOUND CONTRACT_NO_COUNTER CONTRACT_NOT_FOUND CONTRACT_IN_DELISTING RISK_LIMIT_EXCEEDED
		INSUFFICIENT_AVAILABLE LIQUIDATE_IMMEDIATELY POSITION_IN_LIQUIDATION POSITION_IN_CLOSE POSITION_EMPTY POSITION_DUAL_MODE PRICE_TOO_DEVIATED
		SIZE_TOO_LARGE SIZE_TOO_SMALL PRICE_OVER_LIQUIDATION PRICE_OVER_BANKRUPT ORDER_POC_IMMEDIATE ORDER_FOK INCREASE_POSITION`)
}

func (l *errorList) addHyperliquid() {
	l.body = func(message string) any { return hyperliquidResult("order", list{object{"error": message}}).Body }
	l.addEach(isClear, http.StatusOK, "Price must be divisible by tick size.", "Order must have minimum value of $10.", "Order has invalid size.",
		"Insufficient margin to place order.", "Insufficient spot balance asset=0", "Reduce only order would increase position.",
		"Order could not immediately match against any resting orders.", "Invalid TP/SL price.", "No liquidity available for market order.",
		"Order would increase open interest while open interest is capped", "Order price cannot be more than 80% away from the reference price",
		"Only post-only orders allowed immediately after network upgrade")
	l.body = func(message string) any { return hyperliquidError(message).Body }
	l.addEach(isClear, http.StatusOK, "Too many cumulative requests sent", "User or API Wallet 0x0 does not exist.")
}

func (l *errorList) addKraken() {
	l.body = func(problem string) any { return krakenError(problem).Body }
	l.addEach(isClear, http.StatusOK, "EService:Market in cancel_only mode", "EService:Market in post_only mode", "EService:Market in limit_only mode",
		"EService:Market in reduce_only mode", "EOrder:Insufficient funds", "EOrder:Order minimum not met", "EOrder:Cost minimum not met",
		"EOrder:Tick size check failed", "EOrder:Invalid price", "EOrder:Orders limit exceeded", "EOrder:Rate limit exceeded",
		"EOrder:Margin level too low", "EOrder:Reduce only:No position exists", "EGeneral:Invalid arguments", "EGeneral:Permission denied",
		"EGeneral:Temporary lockout", "EGeneral:Too many requests", "EAPI:Invalid key", "EAPI:Invalid nonce", "EAPI:Rate limit exceeded",
		"EQuery:Unknown asset pair", "EAccount:Invalid permissions", "EAuth:Account temporary disabled", "ETrade:User Locked")
	l.addEach(isUnclear, http.StatusOK, "EService:Unavailable", "EService:Busy", "EService:Deadline elapsed", "EGeneral:Internal error", "EDatabase:Internal error")
}

func (l *errorList) addKrakenFutures() {
	l.body = func(status string) any { return krakenFuturesResult("sendStatus", object{"status": status}).Body }
	l.add(isClear, http.StatusOK, `marketSuspended marketInactive marketIsPostOnly invalidPrice invalidSize tooManySmallOrders tooManyOrders
		insufficientAvailableFunds wouldCauseLiquidation clientOrderIdAlreadyExist clientOrderIdTooBig clientOrderIdInvalid maxPositionViolation
		outsidePriceCollar wouldIncreasePriceDislocation postWouldExecute iocWouldNotExecute wouldNotReducePosition fixedLeverageTooHigh`)
	l.body = func(problem string) any { return krakenFuturesError(problem).Body }
	l.add(isClear, http.StatusOK, `accountInactive apiLimitExceeded authenticationError contractNotFound insufficientFunds invalidArgument
		marketUnavailable nonceBelowThreshold nonceDuplicate requiredArgumentMissing`)
	l.addEach(isUnclear, http.StatusOK, "Server Error", "Unavailable", "unknownError")
}

func (l *errorList) addKuCoin(isSpot bool) {
	l.body = func(code string) any { return object{"code": code, "msg": failed} }
	l.add(isClear, http.StatusUnauthorized, "400002 400003 400004 400005")
	l.add(isClear, http.StatusOK, "400006 400007 400100 411100")
	l.add(isClear, http.StatusTooManyRequests, "429000")
	l.add(isUnclear, http.StatusInternalServerError, "500000")
	l.add(isUnclear, http.StatusOK, "408000 500000")
	if isSpot {
		l.add(isClear, http.StatusOK, `102421 102426 102427 102429 102434 102435 126007 126009 126013 126022 126027 200001 200003 200004 200009
			230003 400200 400330 400370 400500 400600 400760 600100 600101 600203 900001`)
		l.add(isUnclear, http.StatusOK, "126000 126036 126038 126039 230005")
		return
	}
	l.add(isClear, http.StatusOK, `40010 100001 100003 200002 200003 200005 300000 300001 300002 300003 300004 300005 300007 300009 300011 300012
		300014 300015 300018 330005 330008 330012`)
}

func (l *errorList) addOKX() {
	l.body = func(code string) any { return object{"code": code, "msg": failed, "data": list{}} }
	l.add(isClear, http.StatusBadRequest, "50000 50002 50014 51000")
	l.add(isClear, http.StatusUnauthorized, "50102 50105 50110 50111 50113")
	l.add(isClear, http.StatusTooManyRequests, "50011")
	l.add(isClear, http.StatusOK, "50007 50027 50061 51001")
	l.add(isUnclear, http.StatusBadRequest, "50004")
	l.add(isUnclear, http.StatusTooManyRequests, "50013")
	l.add(isUnclear, http.StatusInternalServerError, "50026 51054 51149")
	l.add(isUnclear, http.StatusServiceUnavailable, "50001")
	l.body = func(code string) any {
		return object{"code": "1", "msg": "", "data": list{object{"ordId": "", "sCode": code, "sMsg": failed}}}
	}
	l.add(isClear, http.StatusOK, `50017 50020 50023 50033 51004 51006 51008 51016 51020 51021 51022 51027 51028 51029 51030 51112 51121 51124
		51137 51138 51155 51185 51201 51202 51203 51280 54011 54012 54094`)
	l.add(isUnclear, http.StatusOK, "50001 50004 50013 50026 51054 51149")
}
