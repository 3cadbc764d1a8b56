package stubexchange

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// hyperliquid imitates the API of Hyperliquid (hyperliquid.gitbook.io/hyperliquid-docs/for-developers/api). The exchange has no symbols, so
// the instruments have those that Warder shows. The account's setting "abstraction" is its mode, such as unifiedAccount.
func hyperliquid() exchange {
	e := exchange{
		name: "hyperliquid", hosts: []string{"api.hyperliquid.xyz", hyperliquidTestnet}, serve: serveHyperliquid, sockets: hyperliquidSockets(),
		environment: func(r *Request) string {
			if r.Host == hyperliquidTestnet {
				return "testnet"
			}
			return "production"
		},
	}
	for _, asset := range hyperliquidAssets() {
		e.instruments = append(e.instruments, asset.Instrument)
	}
	return e
}

const hyperliquidTestnet = "api.hyperliquid-testnet.xyz"

// hyperliquidAsset is an instrument with its number in orders, and its name in answers.
type hyperliquidAsset struct {
	engine.Instrument
	id, coin string
}

func hyperliquidAssets() []hyperliquidAsset {
	perpetual := func(coin string) engine.Instrument {
		return engine.Instrument{Market: "perpetuals", Symbol: coin + "/USDC:USDC", Base: coin, Quote: "USDC", Kind: engine.Linear, Wallet: "perp"}
	}
	spot := func(coin string) engine.Instrument {
		return engine.Instrument{Market: "spot", Symbol: "U" + coin + "/USDC", Base: coin, Quote: "USDC", Wallet: "spot"}
	}
	return []hyperliquidAsset{
		{perpetual("BTC"), "0", "BTC"}, {perpetual("ETH"), "1", "ETH"}, {perpetual("AAPL"), "2", "AAPL"}, {spot("BTC"), "10001", "@1"}, {spot("ETH"), "10002", "@2"},
	}
}

// hyperliquidCoin returns the name of an instrument in answers.
func hyperliquidCoin(i engine.Instrument) string {
	for _, asset := range hyperliquidAssets() {
		if asset.Symbol == i.Symbol {
			return asset.coin
		}
	}
	return i.Symbol
}

// hyperliquidToken returns the name of an asset in the spot wallet.
func hyperliquidToken(asset string) string {
	if asset == "USDC" {
		return asset
	}
	return "U" + asset
}

func serveHyperliquid(s *Server, key Key, r *Request) Response {
	switch r.Method + " " + r.Path {
	case "POST /exchange":
		return s.hyperliquidExchange(key, r)
	case "POST /info":
		a, f := s.Account("hyperliquid"), r.bodyFields()
		if body := hyperliquidMarketData(a, f.text("type")); body != nil {
			return Response{http.StatusOK, body}
		}
		if body := hyperliquidUserData(a, key, s.keysAddedAt("hyperliquid"), f); body != nil {
			return Response{http.StatusOK, body}
		}
	}
	return notFound(r)
}

// hyperliquidMarketData returns the answer to a request about markets, or nil.
func hyperliquidMarketData(a *engine.Account, kind string) any {
	mids, perpetuals, pairs := object{}, list{}, list{}
	perpetualPrices, pairPrices := list{}, list{object{"coin": "@0"}} // the pair 0 is no longer listed
	tokens := list{object{"name": "USDC", "index": 0, "szDecimals": 8, "weiDecimals": 8}}
	for _, asset := range hyperliquidAssets() {
		price := decimal(a.Price(asset.Instrument))
		if price != "0" {
			mids[asset.coin] = price
		}
		prices := object{"coin": asset.coin, "markPx": price, "midPx": price, "oraclePx": price, "prevDayPx": price, "dayNtlVlm": "0", "funding": "0"}
		if asset.Kind == engine.Spot {
			pairs, pairPrices = append(pairs, object{"name": asset.coin, "index": len(tokens), "tokens": list{len(tokens), 0}}), append(pairPrices, prices)
			tokens = append(tokens, object{"name": hyperliquidToken(asset.Base), "index": len(tokens), "szDecimals": 5, "weiDecimals": 10})
		} else {
			perpetuals, perpetualPrices = append(perpetuals, hyperliquidPerpetual(asset.coin, a.ListedRules(asset.Instrument))), append(perpetualPrices, prices)
		}
	}
	meta, spotMeta := object{"universe": perpetuals}, object{"universe": pairs, "tokens": tokens}
	return object{
		"allMids": mids, "meta": meta, "spotMeta": spotMeta, "perpDexs": list{nil},
		"metaAndAssetCtxs": list{meta, perpetualPrices}, "spotMetaAndAssetCtxs": list{spotMeta, pairPrices},
	}[kind]
}

// hyperliquidUserData returns the answer to a request about an account, or nil. Anybody can read any account, and all others are empty.
func hyperliquidUserData(a *engine.Account, key Key, added []addedKey, f fields) any {
	address, _ := key.Wallet()
	kind, user := f.text("type"), strings.ToLower(f.text("user"))
	if kind == "userRole" {
		if user == key.apiWallet() {
			return object{"role": "agent", "data": object{"user": address}}
		}
		return object{"role": map[bool]string{true: "user", false: "missing"}[user == address]}
	}
	if kind == "userRateLimit" && user == address {
		return object{"cumVlm": hyperliquidVolume(a), "nRequestsUsed": 0, "nRequestsCap": 10000}
	}
	if kind == "extraAgents" && user == address {
		wallets := describeAll(added, func(k addedKey) object { return object{"name": k.name, "address": fmt.Sprintf("0x%040x", k.number)} })
		return append(wallets, object{"name": "bots", "address": key.apiWallet()})
	}
	if user != address {
		a = engine.NewMarket().NewAccount(nil, nil)
	}
	since := time.UnixMilli(int64(f.number("startTime")))
	switch kind {
	case "userAbstraction":
		return a.Setting("abstraction", "default")
	case "clearinghouseState":
		return hyperliquidPositions(a)
	case "spotClearinghouseState":
		return hyperliquidBalances(a)
	case "openOrders", "frontendOpenOrders":
		return describeAll(a.Open(engine.Filter{}), hyperliquidOrder)
	case "historicalOrders":
		orders := a.Orders(engine.Filter{})
		slices.Reverse(orders)
		return describeAll(orders, hyperliquidOrderWithStatus)
	case "orderStatus":
		if o, exists := a.Find(hyperliquidFilter(f.text("oid"))); exists {
			return object{"status": "order", "order": hyperliquidOrderWithStatus(o)}
		}
		return object{"status": "unknownOid"}
	case "userFills", "userFillsByTime":
		return describeAll(slices.DeleteFunc(a.Fills(engine.Filter{}), func(f engine.Fill) bool { return f.Time.Before(since) }), hyperliquidFill)
	case "userNonFundingLedgerUpdates":
		return hyperliquidLedger(a, address, since)
	}
	return nil
}

func hyperliquidIsUnified(a *engine.Account) bool {
	return a.Setting("abstraction", "") == "unifiedAccount"
}

func hyperliquidPositions(a *engine.Account) object {
	equity := decimal(a.Equity("perp"))
	if hyperliquidIsUnified(a) {
		equity = "0.0"
	}
	summary := object{"accountValue": equity, "totalMarginUsed": "0.0"}
	return object{
		"marginSummary": summary, "crossMarginSummary": summary, "withdrawable": equity, "time": time.Now().UnixMilli(),
		"assetPositions": describeAll(a.Positions(), func(p engine.Position) object {
			return object{"type": "oneWay", "position": object{
				"coin": hyperliquidCoin(p.Instrument), "szi": decimal(p.Qty), "entryPx": decimal(p.EntryPrice), "positionValue": decimal(p.Size() * p.MarkPrice),
				"unrealizedPnl": decimal(p.Unrealized), "marginUsed": "0.0", "leverage": object{"type": a.Setting("margin_mode/"+p.Symbol, "cross"), "value": a.Leverage(p.Instrument)},
			}}
		}),
	}
}

func hyperliquidBalances(a *engine.Account) object {
	return object{"balances": describeAll(a.Balances("spot"), func(b engine.Balance) object {
		if b.Asset == "USDC" && hyperliquidIsUnified(a) {
			b.Total += a.Equity("perp")
		}
		return object{"coin": hyperliquidToken(b.Asset), "total": decimal(b.Total), "hold": decimal(b.Locked)}
	})}
}

// hyperliquidLedger lists the transfers: deposits and withdrawals for perpetuals, and transfers between users for spot.
func hyperliquidLedger(a *engine.Account, address string, since time.Time) list {
	const other = "0x00000000000000000000000000000000000000aa"
	entries := slices.DeleteFunc(slices.Concat(a.Ledger("perp", since), a.Ledger("spot", since)), func(e engine.Entry) bool { return e.Type != engine.Transfer })
	return describeAll(entries, func(e engine.Entry) object {
		kind, from, to, amount := "deposit", other, address, decimal(max(e.Amount, -e.Amount))
		if e.Amount < 0 {
			kind, from, to = "withdraw", address, other
		}
		delta := object{"type": kind, "usdc": amount}
		if e.Wallet == "spot" {
			delta = object{"type": "spotTransfer", "token": hyperliquidToken(e.Asset), "amount": amount, "user": from, "destination": to}
		}
		return object{"time": e.Time.UnixMilli(), "delta": delta}
	})
}

func hyperliquidSide(o engine.Order) string {
	return map[string]string{engine.Buy: "B", engine.Sell: "A"}[o.Side]
}

func hyperliquidOrder(o engine.Order) object {
	kind := "Limit"
	if o.Trigger > 0 {
		kind = map[bool]string{true: "Stop ", false: "Take Profit "}[o.When == engine.StopLoss(o.Side)] + map[bool]string{true: "Market", false: "Limit"}[o.Price == 0]
	}
	row := object{
		"coin": hyperliquidCoin(o.Instrument), "oid": o.ID, "cloid": nil, "side": hyperliquidSide(o), "limitPx": cmp.Or(o.Extra["price"], decimal(o.Price)),
		"sz": decimal(o.Left(0)), "origSz": decimal(o.Qty), "timestamp": o.Created.UnixMilli(), "orderType": kind, "reduceOnly": o.Reduces(),
		"isTrigger": o.Status == engine.Waiting, "triggerPx": decimal(o.Trigger), "children": list{},
	}
	if o.ClientID != "" {
		row["cloid"] = o.ClientID
	}
	return row
}

func hyperliquidOrderWithStatus(o engine.Order) object {
	status := map[engine.Status]string{engine.Resting: "open", engine.Waiting: "open", engine.Filled: "filled"}[o.Status]
	return object{"order": hyperliquidOrder(o), "status": cmp.Or(status, "canceled"), "statusTimestamp": o.Updated.UnixMilli()}
}

func hyperliquidFill(f engine.Fill) object {
	return object{
		"coin": hyperliquidCoin(f.Order.Instrument), "oid": f.Order.ID, "tid": f.ID, "side": hyperliquidSide(f.Order), "px": decimal(f.Price), "sz": decimal(f.Qty),
		"time": f.Time.UnixMilli(), "fee": decimal(f.Fee), "feeToken": hyperliquidToken(f.Order.FeeAsset), "closedPnl": decimal(f.Profit), "crossed": true,
	}
}

// hyperliquidFilter selects an order by its number, or by the client's ID, which begins with 0x.
func hyperliquidFilter(id string) engine.Filter {
	if strings.HasPrefix(id, "0x") {
		return engine.Filter{ClientID: id}
	}
	return engine.Filter{ID: cmp.Or(parseID(id), -1)}
}
