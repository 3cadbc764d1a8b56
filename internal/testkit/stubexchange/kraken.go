package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// kraken imitates the spot REST API (docs.kraken.com/api). Margin orders open positions, so the engine treats them as futures.
func kraken() exchange {
	e := exchange{name: "kraken", hosts: []string{"api.kraken.com"}, serve: serveKraken, sockets: krakenSockets()}
	for _, market := range []engine.Instrument{{Market: "spot"}, {Market: "margin", Kind: engine.Linear}} {
		for _, pair := range [][3]string{{"XBTUSDT", "BTC", "USDT"}, {"ETHUSDT", "ETH", "USDT"}, {"XBTUSD", "BTC", "USD"}, {"ETHXBT", "ETH", "BTC"}} {
			market.Symbol, market.Base, market.Quote = pair[0], pair[1], pair[2]
			e.instruments = append(e.instruments, market)
		}
	}
	return e
}

// Kraken's older pairs and assets have an ID that differs from their name.
var (
	krakenPairIDs  = map[string]string{"XBTUSD": "XXBTZUSD", "ETHXBT": "XETHXXBT"}
	krakenAssetIDs = map[string]string{"BTC": "XXBT", "ETH": "XETH", "USD": "ZUSD"}
)

func krakenPairID(name string) string  { return cmp.Or(krakenPairIDs[name], name) }
func krakenAssetID(name string) string { return cmp.Or(krakenAssetIDs[name], name) }

// krakenInstrument finds a pair by its ID, its name, or its name with a slash.
func krakenInstrument(a *engine.Account, market, pair string) (engine.Instrument, error) {
	for name, id := range krakenPairIDs {
		if id == pair {
			pair = name
		}
	}
	return a.Instrument(market, strings.ReplaceAll(strings.ReplaceAll(pair, "BTC/", "XBT/"), "/", ""))
}

func serveKraken(s *Server, key Key, r *Request) Response {
	a, f := s.Account("kraken"), r.bodyFields()
	if name, isPublic := strings.CutPrefix(r.Path, "/0/public/"); isPublic {
		return serveKrakenPublic(a, name, r)
	}
	if problem := s.verifyKraken(key, r); problem != "" {
		return krakenError(problem)
	}
	switch strings.TrimPrefix(r.Path, "/0/private/") {
	case "GetApiKeyInfo":
		permissions := strings.Fields(a.Setting("permissions", "query-funds query-open-trades query-closed-trades modify-trades close-trades query-ledger"))
		if a.Setting("may_withdraw", "") != "" {
			permissions = append(permissions, "withdraw-funds")
		}
		return krakenResult(object{"apiKeyName": "bot", "iban": "AA" + strconv.Itoa(userID(a)), "permissions": permissions})
	case "GetWebSocketsToken":
		return krakenResult(object{"token": krakenToken(key), "expires": 900})
	case "BalanceEx":
		balances := object{}
		for _, b := range a.Balances("") {
			balances[krakenAssetID(b.Asset)] = object{"balance": decimal(b.Total), "hold_trade": decimal(b.Locked)}
		}
		for _, b := range a.Balances(engine.SavingsWallet) {
			balances[b.Asset+".B"] = object{"balance": decimal(b.Total), "hold_trade": "0"}
		}
		return krakenResult(balances)
	case "TradeBalance":
		var unrealized float64
		for _, p := range a.Positions() {
			unrealized += p.Unrealized * s.market.AssetPrice(p.Quote)
		}
		return krakenResult(object{"eb": decimal(a.Equity("") - unrealized), "n": decimal(unrealized)})
	case "OpenPositions":
		positions := object{}
		for _, p := range a.Positions() {
			positions["T-"+p.Symbol] = object{
				"posstatus": "open", "pair": krakenPairID(p.Symbol), "type": p.Side(), "vol": decimal(p.Size() + 1), "vol_closed": "1", "net": decimal(p.Unrealized),
			}
		}
		return krakenResult(positions)
	case "Ledgers":
		return krakenLedger(a, f)
	case "AddOrder":
		return krakenAddOrder(a, f)
	case "AddOrderBatch":
		return krakenAddOrders(a, f)
	case "AmendOrder":
		return krakenAmend(a, f, "order_qty", "limit_price", "trigger_price")
	case "EditOrder":
		return krakenAmend(a, f, "volume", "price", "")
	case "CancelOrder":
		if o, found := a.Find(engine.Filter{ID: parseID(f.text("txid")), ClientID: f.text("cl_ord_id")}); found && a.Rules(o.Instrument).Status == engine.Halted {
			return krakenError("EService:Unavailable")
		}
		if canceled := krakenCancel(a, f.text("txid"), f.text("cl_ord_id")); canceled > 0 {
			return krakenResult(object{"count": canceled})
		}
		return krakenError("EOrder:Unknown order")
	case "CancelOrderBatch":
		canceled := 0
		for _, id := range f.texts("orders") {
			canceled += krakenCancel(a, id, "")
		}
		return krakenResult(object{"count": canceled})
	case "CancelAllOrdersAfter":
		if result, err := krakenSetTimer(krakenTimer, a, f.text("timeout")); err == nil {
			return krakenResult(result)
		}
		return krakenError("EGeneral:Invalid arguments")
	case "CancelAll":
		return krakenResult(object{"count": len(a.Cancel(engine.Filter{}))})
	case "OpenOrders":
		return krakenResult(object{"open": krakenOrders(a.Open(engine.Filter{}))})
	case "ClosedOrders":
		ended := a.Orders(engine.Filter{Since: time.Unix(int64(f.number("start")), 0), Match: func(o engine.Order) bool { return !o.IsOpen() }})
		return krakenResult(object{"closed": krakenOrders(krakenPage(ended, f)), "count": len(ended)})
	case "QueryOrders":
		o, found := a.Find(engine.Filter{ID: parseID(f.text("txid"))})
		if !found {
			return krakenError("EOrder:Invalid order")
		}
		return krakenResult(krakenOrders([]engine.Order{o}))
	}
	return notFound(r)
}

func serveKrakenPublic(a *engine.Account, name string, r *Request) Response {
	result := object{}
	switch name {
	case "Assets":
		for _, b := range a.Balances("") {
			result[krakenAssetID(b.Asset)] = object{"altname": strings.Replace(b.Asset, "BTC", "XBT", 1), "decimals": 10, "status": "enabled"}
		}
	case "AssetPairs":
		for _, i := range a.Instruments("spot") {
			decimals := 1
			if i.Quote == "BTC" {
				decimals = 5
			}
			result[krakenPairID(i.Symbol)] = object{
				"altname": i.Symbol, "wsname": i.Symbol[:3] + "/" + i.Symbol[3:], "base": krakenAssetID(i.Base), "quote": krakenAssetID(i.Quote), "status": "online",
				"pair_decimals": decimals, "lot_decimals": 8, "ordermin": "0.00005", "leverage_buy": list{2, 3, 4, 5}, "leverage_sell": list{2, 3, 4, 5},
			}
			addKrakenRules(result[krakenPairID(i.Symbol)].(object), a.ListedRules(i))
		}
	case "SystemStatus":
		result["status"] = "online"
	case "Ticker":
		prices := a.Tickers("spot")
		if pairs := r.queryFields().text("pair"); pairs != "" {
			prices = map[string]float64{}
			for pair := range strings.SplitSeq(pairs, ",") {
				i, err := krakenInstrument(a, "spot", pair)
				if prices[i.Symbol] = a.Price(i); err != nil || prices[i.Symbol] == 0 {
					return krakenError("EQuery:Unknown asset pair")
				}
			}
		}
		for symbol, price := range prices {
			last := list{decimal(price), "0.1"}
			result[krakenPairID(symbol)] = object{"a": last, "b": last, "c": last}
		}
	default:
		return notFound(r)
	}
	return krakenResult(result)
}

func krakenLedger(a *engine.Account, f fields) Response {
	entries, rows := a.Ledger("", time.Unix(int64(f.number("start")), 0)), object{}
	for _, e := range krakenPage(entries, f) {
		kind := map[engine.EntryType]string{engine.Transfer: "deposit", engine.Trade: "trade", engine.Fee: "trade", engine.Profit: "margin"}[e.Type]
		subtype := ""
		switch {
		case e.Cause == engine.Savings:
			kind, subtype = "earn", map[bool]string{true: "allocation", false: "deallocation"}[e.Amount < 0]
		case e.Cause == engine.Reward:
			kind, subtype = "earn", "reward"
		case e.Type == engine.Transfer && e.Amount < 0:
			kind = "withdrawal"
		}
		rows["L"+strconv.Itoa(e.ID)] = object{
			"time": krakenTime(e.Time), "type": kind, "subtype": subtype, "asset": krakenAssetID(e.Asset), "amount": decimal(e.Amount), "fee": "0", "balance": decimal(e.Balance),
		}
	}
	return krakenResult(object{"ledger": rows, "count": len(entries)})
}

// krakenPage returns the 50 items from the offset ofs on, newest first.
func krakenPage[T any](items []T, f fields) []T {
	slices.Reverse(items)
	items = items[min(len(items), max(0, int(f.number("ofs")))):]
	return items[:min(len(items), 50)]
}

func krakenTime(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }

func krakenResult(result any) Response {
	return Response{http.StatusOK, object{"error": list{}, "result": result}}
}

func krakenError(problem string) Response {
	return Response{http.StatusOK, object{"error": list{problem}}}
}

// verifyKraken returns why Kraken refuses a private request, or "". Each nonce must be higher than all earlier nonces.
func (s *Server) verifyKraken(key Key, r *Request) string {
	secret, err := base64.StdEncoding.DecodeString(key.Secret)
	if err != nil || r.Header.Get("Api-Key") != key.ID {
		return "EAPI:Invalid key"
	}
	digest := sha256.Sum256([]byte(r.Param("nonce") + r.Body))
	if r.Header.Get("Api-Sign") != base64.StdEncoding.EncodeToString(mac(sha512.New, secret, r.Path+string(digest[:]))) {
		return "EAPI:Invalid signature"
	}
	nonce, err := strconv.ParseUint(r.Param("nonce"), 10, 64)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || nonce <= s.krakenNonce {
		return "EAPI:Invalid nonce"
	}
	s.krakenNonce = nonce
	return ""
}
