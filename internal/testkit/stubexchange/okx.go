package stubexchange

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// okx imitates the API v5 (www.okx.com/docs-v5). The markets have the names of OKX's instType, and share one wallet.
func okx() exchange {
	return exchange{
		name: "okx", withdrawsFrom: fundingWallet, serve: serveOKX, sockets: okxSockets(), environment: okxEnvironment, hosts: slices.Sorted(maps.Keys(okxSites)),
		instruments: []engine.Instrument{
			{Market: "SPOT", Symbol: "BTC-USDT", Base: "BTC", Quote: "USDT"},
			{Market: "SPOT", Symbol: "ETH-USDT", Base: "ETH", Quote: "USDT"},
			{Market: "SPOT", Symbol: "ETH-BTC", Base: "ETH", Quote: "BTC"},
			{Market: "SWAP", Symbol: "BTC-USDT-SWAP", Base: "BTC", Quote: "USDT", Kind: engine.Linear, ContractSize: 0.01},
			{Market: "SWAP", Symbol: "ETH-USDT-SWAP", Base: "ETH", Quote: "USDT", Kind: engine.Linear, ContractSize: 0.1},
			{Market: "SWAP", Symbol: "BTC-USD-SWAP", Base: "BTC", Quote: "USD", Kind: engine.Inverse, ContractSize: 100},
			{Market: "FUTURES", Symbol: "BTC-USDT-361226", Base: "BTC", Quote: "USDT", Kind: engine.Linear, ContractSize: 0.01},
			{Market: "MARGIN", Symbol: "BTC-USDT", Base: "BTC", Quote: "USDT", Kind: engine.Linear},
			{Market: "MARGIN", Symbol: "ETH-USDT", Base: "ETH", Quote: "USDT", Kind: engine.Linear},
		},
	}
}

// okxSites has the site of each host. A key is valid at only one site.
var okxSites = map[string]string{
	"www.okx.com": "production", "openapi.okx.com": "production", "aws.okx.com": "production",
	"eea.okx.com": "eea", "my.okx.com": "eea", "us.okx.com": "us", "app.okx.com": "us", "tr.okx.com": "turkey",
}

func okxEnvironment(r *Request) string {
	site := okxSites[r.Host]
	if r.Header.Get("X-Simulated-Trading") == "1" {
		return strings.TrimPrefix(site+"-demo", "production-")
	}
	return site
}

// okxAccount executes OKX's requests in an account.
type okxAccount struct{ *engine.Account }

func serveOKX(s *Server, key Key, r *Request) Response {
	a, path := okxAccount{s.Account("okx")}, strings.TrimPrefix(r.Path, "/api/v5/")
	switch path {
	case "public/instruments":
		return okxData(a.describeInstruments(r.Param("instType"))...)
	case "public/price-limit":
		i, err := a.instrument(r.Param("instId"), false)
		highest, lowest := priceLimits(a.Account, i)
		return okxAnswer(r, list{object{"instId": i.Symbol, "buyLmt": highest, "sellLmt": lowest, "enabled": highest != ""}}, err)
	case "public/underlying":
		return okxData()
	}
	if rows, err := a.readMarketData(s, path, r.queryFields()); !errors.Is(err, errOKXEndpoint) {
		return okxAnswer(r, rows, err)
	}
	if code, problem := verifyOKX(key, r); problem != "" {
		return Response{http.StatusUnauthorized, object{"code": code, "msg": problem, "data": list{}}}
	}
	if strings.HasPrefix(path, "tradingBot/") && okxSites[r.Host] != "production" {
		return notFound(r) // only the global site has trading bots
	}
	if r.Method == http.MethodGet {
		rows, err := a.read(path, r.queryFields())
		return okxAnswer(r, rows, err)
	}
	if execute := a.orderAction(path); execute != nil {
		return okxEach(r, execute)
	}
	row, err := a.change(path, r.bodyFields())
	return okxAnswer(r, list{row}, err)
}

func (a okxAccount) describeInstruments(instType string) (rows list) {
	rows = describeAll(a.Instruments(instType), withRules(a.Account, okxInstrument, addOKXRules))
	for symbol := range a.Tickers(instType) { // a test can add a contract by setting its price
		i, err := a.Instrument(instType, symbol)
		if err == nil && instType == "SWAP" && strings.HasSuffix(symbol, "-SWAP") && !slices.Contains(a.Instruments(), i) {
			rows = append(rows, okxInstrument(i))
		}
	}
	return rows
}

func okxInstrument(i engine.Instrument) object {
	row := object{"instType": i.Market, "instId": i.Symbol, "instIdCode": okxCode(i.Symbol), "state": "live", "tickSz": decimal(tenthTick(i))}
	if i.ContractSize == 0 {
		maps.Copy(row, object{"baseCcy": i.Base, "quoteCcy": i.Quote, "lotSz": "0.00000001", "minSz": "0.00001"})
		return row
	}
	family := i.Base + "-" + i.Quote
	maps.Copy(row, object{
		"uly": family, "instFamily": family, "settleCcy": i.SettlesIn(), "ctVal": decimal(i.ContractSize), "ctMult": "1", "ctType": "linear",
		"lever": "100", "lotSz": "0.01", "minSz": "0.01",
	})
	if i.Kind == engine.Inverse {
		row["ctType"] = "inverse"
	}
	if i.Market == "FUTURES" {
		row["expTime"] = okxTime(time.Date(2036, 12, 26, 8, 0, 0, 0, time.UTC))
	}
	return row
}

// instrument finds an instId. margin selects the margin market for a pair of coins.
func (a okxAccount) instrument(instID string, margin bool) (engine.Instrument, error) {
	switch {
	case strings.HasSuffix(instID, "-SWAP"):
		return a.Instrument("SWAP", instID)
	case strings.Count(instID, "-") > 1:
		return a.Instrument("FUTURES", instID)
	case margin:
		return a.Instrument("MARGIN", instID)
	}
	return a.Instrument("SPOT", instID)
}

// okxError is an entry in OKX's table of errors.
type okxError struct{ code, message string }

func (e okxError) Error() string { return e.message }

var (
	errOKXEndpoint    = errors.New("unknown endpoint")
	errOKXAccountMode = okxError{"51010", "You can't complete this request under your current account mode."}
	errOKXNoOrder     = okxError{"51603", "Order does not exist"}
)

func okxBadParameter(name string) okxError { return okxError{"51000", "Parameter " + name + " error"} }

// toOKXError translates an error of the engine.
func toOKXError(err error) okxError {
	if broken, isRule := brokenRule(err); isRule {
		return okxError{okxRuleCode(broken), broken.Error()}
	}
	if translated, ok := errors.AsType[okxError](err); ok {
		return translated
	}
	for cause, known := range map[error]okxError{
		engine.ErrUnknownSymbol:   {"51001", "Instrument ID doesn't exist."},
		engine.ErrBalance:         {"51008", "Order failed. Insufficient balance."},
		engine.ErrDuplicate:       {"51016", "Client order ID already exists."},
		engine.ErrNothingToReduce: {"51169", "Order failed because you don't have any positions in this direction for this contract to reduce or close."},
		engine.ErrPositionMode:    okxBadParameter("posSide"),
		engine.ErrWouldTrigger:    {"51280", "The market has passed the trigger price."},
		engine.ErrNotFound:        {"51400", "The order has been filled, canceled or does not exist."},
		engine.ErrInUse:           {"59000", "Settings failed. Close any open positions or orders before modifying settings."},
	} {
		if errors.Is(err, cause) {
			return known
		}
	}
	return okxBadParameter("side, sz or px")
}

func okxAnswer(r *Request, rows list, err error) Response {
	switch {
	case errors.Is(err, errOKXEndpoint):
		return notFound(r)
	case err != nil:
		return Response{http.StatusOK, object{"code": toOKXError(err).code, "msg": toOKXError(err).message, "data": list{}}}
	}
	return okxData(rows...)
}

// okxEach executes the order in a request, or each order of a batch. The answer's code is 1 if all have failed, and 2 if some have.
func okxEach(r *Request, execute func(fields) (id int, err error)) Response {
	orders := r.bodyList()
	if len(orders) == 0 {
		orders = []fields{r.bodyFields()}
	}
	idName, failed := "ordId", 0
	if strings.Contains(r.Path, "algo") || strings.Contains(r.Path, "tradingBot") {
		idName = "algoId"
	}
	results := describeAll(orders, func(f fields) object {
		id, err := execute(f)
		result := object{idName: strconv.Itoa(id), "clOrdId": f.text("clOrdId"), "sCode": "0", "sMsg": ""}
		if err != nil {
			failed++
			result[idName], result["sCode"], result["sMsg"] = "", toOKXError(err).code, toOKXError(err).message
		}
		return result
	})
	code := "2"
	switch failed {
	case 0:
		code = "0"
	case len(orders):
		code = "1"
	}
	return Response{http.StatusOK, object{"code": code, "msg": "", "data": results}}
}

func okxData(data ...any) Response {
	return Response{http.StatusOK, object{"code": "0", "msg": "", "data": append(list{}, data...)}}
}

func okxTime(t time.Time) string { return strconv.FormatInt(t.UnixMilli(), 10) }

// okxPage returns up to 100 items, newest first, whose IDs are below the parameter after.
func okxPage[T any](oldestFirst []T, q fields, id func(T) int, describe func(T) object) list {
	after := parseID(q.text("after"))
	items := slices.DeleteFunc(oldestFirst, func(item T) bool { return after != 0 && id(item) >= after })
	slices.Reverse(items)
	return describeAll(items[:min(len(items), 100)], describe)
}

// verifyOKX returns why OKX refuses a private request, or "".
func verifyOKX(key Key, r *Request) (code, problem string) {
	timestamp := r.Header.Get("Ok-Access-Timestamp")
	sent, err := time.Parse("2006-01-02T15:04:05.000Z", timestamp)
	switch {
	case r.Header.Get("Ok-Access-Key") != key.ID:
		return "50111", "Invalid OK-ACCESS-KEY"
	case r.Header.Get("Ok-Access-Passphrase") != key.Passphrase:
		return "50105", "Request header OK-ACCESS-PASSPHRASE incorrect."
	case err != nil || !isRecent(sent, 30*time.Second):
		return "50102", "Timestamp request expired"
	case r.Header.Get("Ok-Access-Sign") != base64.StdEncoding.EncodeToString(mac(sha256.New, []byte(key.Secret), timestamp+r.Method+r.RequestURI()+r.Body)):
		return "50113", "Invalid Sign"
	}
	return "", ""
}
