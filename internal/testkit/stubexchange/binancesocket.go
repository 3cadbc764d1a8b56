package stubexchange

import (
	"cmp"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// binanceSockets imitates web-socket-api.md and user-data-stream.md, and their counterparts for futures.
func binanceSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{
			"ws-api.binance.com": "production", "ws-fapi.binance.com": "production", "ws-dapi.binance.com": "production",
			"fstream.binance.com": "production", "dstream.binance.com": "production", "stream-sbe.binance.com": "production",
			"stream.binance.com": "production", "demo-ws-api.binance.com": "demo", "ws-api.testnet.binance.vision": "testnet",
			"testnet.binancefuture.com": "demo", "fstream.binancefuture.com": "demo", "dstream.binancefuture.com": "demo",
		},
		refuse: func(_ *Server, key Key, r *Request) int {
			if r.Host == "stream-sbe.binance.com" && r.Header.Get("X-Mbx-Apikey") != key.ID {
				return http.StatusUnauthorized
			}
			return 0
		},
		open: openBinanceSocket,
	}
}

// binanceListenKey returns the key for the events of one market. As at Binance, an account has only one at a time.
func binanceListenKey(key Key, market string) string {
	return hex.EncodeToString(mac(sha256.New, []byte(key.Secret), "listen key for "+market))
}

// serveListenKey answers the requests for listen keys and tokens, which have no signature.
func (c binanceCall) serveListenKey(key Key, r *Request) (_ Response, isForKey bool) {
	listenKey := binanceListenKey(key, cmp.Or(c.market, "margin"))
	answer, isForKey := map[string]object{
		"POST listenKey": {"listenKey": listenKey}, "PUT listenKey": {"listenKey": listenKey}, "DELETE listenKey": {},
		"POST userListenToken": {"token": listenKey, "expirationTime": time.Now().Add(24 * time.Hour).UnixMilli()},
	}[c.route]
	switch {
	case r.Header.Get("X-Mbx-Apikey") != key.ID:
		return Response{http.StatusUnauthorized, binanceError{-2015, "Invalid API-key, IP, or permissions for action."}}, isForKey
	case cmp.Or(c.params.text("listenKey"), listenKey) != listenKey:
		return Response{http.StatusBadRequest, binanceError{-1125, "This listenKey does not exist."}}, isForKey
	}
	return Response{http.StatusOK, answer}, isForKey
}

func isBinanceEd25519(key Key, text, signature string) bool {
	private, _ := base64.StdEncoding.DecodeString(key.Secret) // the length decides
	decoded, err := base64.StdEncoding.DecodeString(signature)
	return err == nil && len(private) == ed25519.PrivateKeySize && ed25519.Verify(private[ed25519.SeedSize:], []byte(text), decoded)
}

type binanceSocket struct {
	*socket
	account    *engine.Account
	isLoggedOn bool
}

func openBinanceSocket(c *socket) func([]byte) {
	b := &binanceSocket{socket: c, account: c.Account("binance")}
	if strings.HasPrefix(c.Path, "/ws-") {
		return b.handleRequest
	}
	market := map[byte]string{'f': "um", 'd': "cm"}[c.Host[0]]
	if given := cmp.Or(c.queryFields().text("listenKey"), path.Base(c.Path)); given == binanceListenKey(c.key, market) { // Binance ignores any other
		c.watchOrders(b.account, func(o engine.Order) { b.reportFutures(market, o) })
	}
	return func(message []byte) { c.send(object{"result": nil, "id": messageFields(message)["id"]}) }
}

// binanceRoutes has the REST request that does the same as each method.
var binanceRoutes = map[string]string{
	"order.place": "POST order", "order.test": "POST order/test", "sor.order.place": "POST sor/order", "order.status": "GET order",
	"order.cancel": "DELETE order", "order.modify": "PUT order", "order.cancelReplace": "POST order/cancelReplace",
	"order.amend.keepPriority": "PUT order/amend/keepPriority", "openOrders.status": "GET openOrders", "openOrders.cancelAll": "DELETE openOrders",
	"orderList.place": "POST order/oco", "orderList.place.oco": "POST orderList/oco", "orderList.place.oto": "POST orderList/oto",
	"orderList.place.opo": "POST orderList/opo", "orderList.place.otoco": "POST orderList/otoco", "orderList.place.opoco": "POST orderList/opoco",
	"orderList.cancel": "DELETE orderList", "algoOrder.place": "POST algoOrder", "algoOrder.cancel": "DELETE algoOrder", "account.status": "GET account",
}

func (b *binanceSocket) handleRequest(message []byte) {
	f := messageFields(message)
	response := b.execute(f.text("method"), f.object("params"))
	answer := object{"id": f["id"], "status": response.Status, "result": response.Body}
	if response.Status != http.StatusOK {
		answer = object{"id": f["id"], "status": response.Status, "error": response.Body}
	}
	b.sendInFormat(answer)
}

func (b *binanceSocket) execute(method string, params fields) Response {
	subscribe := func(market string) Response {
		b.watchOrders(b.account, func(o engine.Order) { b.reportSpot(market, o) })
		return Response{http.StatusOK, object{"subscriptionId": 0}}
	}
	if method == "userDataStream.subscribe.listenToken" {
		if params.text("listenToken") != binanceListenKey(b.key, "margin") {
			return Response{http.StatusBadRequest, binanceError{-1209, "Invalid listen token."}}
		}
		return subscribe("margin")
	}
	if err := b.verify(method, params); err != nil {
		return Response{http.StatusBadRequest, err}
	}
	switch method {
	case "session.logon":
		b.isLoggedOn = true
		name := "apiKey"
		if b.isSBE() {
			name = "loggedOnApiKey"
		}
		return Response{http.StatusOK, object{name: b.key.ID, "authorizedSince": time.Now().UnixMilli()}}
	case "userDataStream.subscribe", "userDataStream.subscribe.signature":
		return subscribe("spot")
	}
	market := map[string]string{"/ws-api/v3": "spot", "/ws-fapi/v1": "um", "/ws-dapi/v1": "cm"}[b.Path]
	call := binanceCall{Account: b.account, list: engine.Plain, params: params, market: market, route: binanceRoutes[method]}
	if response := call.servePrivate(b.Server, &b.Request); response.Status != http.StatusNotFound {
		return response
	}
	return Response{http.StatusBadRequest, binanceError{-1020, "This operation is not supported."}}
}

// verify returns why Binance refuses a message. It signs the sorted parameters, without escapes.
func (b *binanceSocket) verify(method string, params fields) error {
	if b.isLoggedOn && method != "session.logon" && params["apiKey"] == nil && params["signature"] == nil {
		if method != "userDataStream.subscribe" && !isRecentUnixTime(params.text("timestamp"), time.Millisecond, time.Minute) {
			return binanceMissing("timestamp")
		}
		return nil
	}
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if name != "signature" {
			pairs = append(pairs, name+"="+params.text(name))
		}
	}
	text := strings.Join(pairs, "&")
	if method == "session.logon" && !isBinanceEd25519(b.key, text, params.text("signature")) {
		return binanceError{-1022, "Signature for this request is not valid."}
	}
	return verifyBinanceText(b.key, params.text("apiKey"), text, params)
}

// binanceEvent returns the members that the events about orders have on spot and futures.
func binanceEvent(o engine.Order) object {
	execution := binanceStatus(o)
	if o.Filled > 0 {
		execution = "TRADE"
	}
	return object{
		"s": o.Symbol, "c": o.ClientID, "S": strings.ToUpper(o.Side), "o": binanceType(o), "f": "GTC", "q": decimal(o.Qty), "p": decimal(o.Price),
		"x": execution, "X": binanceStatus(o), "i": o.ID, "l": decimal(o.Filled), "z": decimal(o.Filled), "L": decimal(o.AveragePrice),
		"T": o.Updated.UnixMilli(), "t": o.ID,
	}
}

func (b *binanceSocket) reportSpot(market string, o engine.Order) {
	if o.Market != market {
		return
	}
	now, order := time.Now().UnixMilli(), binanceEvent(o)
	order["e"], order["E"], order["C"] = "executionReport", now, o.FormerClientID
	b.sendInFormat(object{"subscriptionId": 0, "event": order})
	balances := describeAll(b.account.Balances(market), func(x engine.Balance) object {
		return object{"a": x.Asset, "f": decimal(x.Free), "l": decimal(x.Locked)}
	})
	b.sendInFormat(object{"subscriptionId": 0, "event": object{"e": "outboundAccountPosition", "E": now, "u": now, "B": balances}})
}

func (b *binanceSocket) reportFutures(market string, o engine.Order) {
	if o.Market != market {
		return
	}
	now, order := time.Now().UnixMilli(), binanceEvent(o)
	order["ps"] = strings.ToUpper(cmp.Or(o.PositionSide, "both"))
	b.send(object{"e": "ORDER_TRADE_UPDATE", "E": now, "T": now, "o": order})
	if o.Filled > 0 {
		balances := describeAll(b.account.Balances(market), func(x engine.Balance) object {
			return object{"a": x.Asset, "wb": decimal(x.Total), "cw": decimal(x.Total)}
		})
		b.send(object{"e": "ACCOUNT_UPDATE", "E": now, "T": now, "a": object{"m": "ORDER", "B": balances, "P": list{}}})
	}
}
