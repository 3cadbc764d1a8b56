package stubexchange

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// alpaca imitates the Trading API and the latest trades of the Market Data API (docs.alpaca.markets, github.com/alpacahq/alpaca-py).
// Requests are not signed: they contain the secret.
func alpaca() exchange {
	e := exchange{name: "alpaca", hosts: []string{"api.alpaca.markets", "paper-api.alpaca.markets", "data.alpaca.markets"}, serve: serveAlpaca, sockets: alpacaSockets()}
	e.environment = func(r *Request) string {
		if r.Host == "paper-api.alpaca.markets" {
			return "paper"
		}
		return "live"
	}
	for _, pair := range []string{"BTC/USDT", "ETH/USDT", "BTC/USD", "ETH/USD", "ETH/BTC"} {
		base, quote, _ := strings.Cut(pair, "/")
		e.instruments = append(e.instruments, engine.Instrument{Market: "crypto", Symbol: pair, Base: base, Quote: quote})
	}
	e.instruments = append(e.instruments, engine.Instrument{Market: "shares", Symbol: "AAPL", Base: "AAPL", Quote: "USD"})
	return e
}

func serveAlpaca(s *Server, key Key, r *Request) Response {
	a := s.Account("alpaca")
	if r.Host == "data.alpaca.markets" {
		key = s.customer.Load().key // the keys of both environments are valid here
	}
	if r.Path == "/v1beta3/crypto/us/latest/trades" {
		return alpacaLatestTrades(a.Tickers("crypto"), r)
	}
	if r.Header.Get("Apca-Api-Key-Id") != key.ID || r.Header.Get("Apca-Api-Secret-Key") != key.Secret {
		return Response{http.StatusUnauthorized, object{"message": "unauthorized."}}
	}
	switch r.Method + " " + r.Path {
	case "GET /v2/stocks/trades/latest":
		return alpacaLatestTrades(a.Tickers("shares"), r)
	case "GET /v2/assets":
		return Response{http.StatusOK, describeAll(a.Instruments("crypto"), withRules(a, alpacaAsset, addAlpacaRules))}
	case "GET /v2/account":
		return Response{http.StatusOK, alpacaAccount(a)}
	case "GET /v2/account/activities":
		return Response{http.StatusOK, alpacaTransfers(s, r.queryFields())}
	case "GET /v2/positions":
		return Response{http.StatusOK, describeAll(alpacaPositions(a), alpacaPosition)}
	case "DELETE /v2/positions":
		if r.queryFields().flag("cancel_orders") {
			a.Cancel(engine.Filter{})
		}
		return Response{http.StatusMultiStatus, describeAll(alpacaPositions(a), func(b engine.Balance) object {
			closed := closeAlpacaPosition(a, b, nil)
			return object{"symbol": b.Asset, "status": closed.Status, "body": closed.Body}
		})}
	case "GET /v2/orders":
		return Response{http.StatusOK, describeAll(listAlpacaOrders(a, r.queryFields()), alpacaOrder)}
	case "POST /v2/orders":
		return alpacaAnswer(placeAlpacaOrder(a, r.bodyFields()))
	case "DELETE /v2/orders":
		return Response{http.StatusMultiStatus, describeAll(a.Cancel(engine.Filter{}), func(o engine.Order) object { return object{"id": strconv.Itoa(o.ID), "status": 200} })}
	case "PATCH /v2/account/configurations":
		return Response{http.StatusOK, r.bodyFields()}
	}
	if i, err := a.Instrument("shares", strings.TrimPrefix(r.Path, "/v2/assets/")); err == nil && strings.HasPrefix(r.Path, "/v2/assets/") {
		return Response{http.StatusOK, withRules(a, alpacaAsset, addAlpacaRules)(i)}
	}
	if id, isOrder := strings.CutPrefix(r.Path, "/v2/orders/"); isOrder {
		return serveAlpacaOrder(a, parseID(id), r)
	}
	if symbol, isPosition := strings.CutPrefix(r.Path, "/v2/positions/"); isPosition {
		return serveAlpacaPosition(a, symbol, r)
	}
	if strings.HasPrefix(r.Path, "/v2/watchlists") {
		return Response{http.StatusOK, object{"id": "1", "name": r.bodyFields().text("name")}}
	}
	return notFound(r)
}

func alpacaAsset(i engine.Instrument) object {
	asset := object{"id": i.Symbol, "class": "us_equity", "symbol": i.Symbol, "status": "active", "tradable": true}
	if i.Market == "crypto" {
		asset["class"], asset["min_order_size"], asset["min_trade_increment"], asset["price_increment"] = "crypto", "0.00001", "0.000000001", "0.1"
	}
	return asset
}

func alpacaLatestTrades(prices map[string]float64, r *Request) Response {
	trades := object{}
	for symbol := range strings.SplitSeq(r.queryFields().text("symbols"), ",") {
		if prices[symbol] > 0 {
			trades[symbol] = object{"p": prices[symbol], "s": 1, "t": time.Now().UTC()}
		}
	}
	return Response{http.StatusOK, object{"trades": trades}}
}

func alpacaAccount(a *engine.Account) object {
	equity, invested := a.Equity(""), 0.0
	for _, b := range alpacaPositions(a) {
		invested += b.Dollars
	}
	cash := decimal(equity - invested)
	return object{"id": strconv.Itoa(userID(a)), "status": "ACTIVE", "currency": "USD", "cash": cash, "buying_power": cash, "equity": decimal(equity), "position_market_value": decimal(invested)}
}

// alpacaTransfers lists the activities that are no trades, oldest first.
func alpacaTransfers(s *Server, query fields) list {
	after, _ := time.Parse(time.RFC3339, query.text("after")) // the zero time without the parameter
	entries := slices.DeleteFunc(s.Account("alpaca").Ledger("", after), func(e engine.Entry) bool {
		return e.Type != engine.Transfer || e.ID <= parseID(query.text("page_token"))
	})
	return describeAll(entries[:min(len(entries), 100)], func(e engine.Entry) object {
		activity := object{"id": strconv.Itoa(e.ID), "activity_type": "CSD", "date": e.Time.UTC().Format(time.DateOnly), "net_amount": decimal(e.Amount), "status": "executed"}
		switch {
		case e.Cause == engine.Split:
			activity["activity_type"], activity["net_amount"], activity["symbol"], activity["qty"] = "SPLIT", "0", e.Asset, decimal(e.Amount)
		case e.Asset != "USD":
			activity["activity_type"], activity["net_amount"], activity["symbol"], activity["qty"] = "OCT", "0", e.Asset+"USD", decimal(e.Amount)
			activity["price"] = decimal(s.Market().AssetPrice(e.Asset))
		case e.Cause == engine.Reward:
			activity["activity_type"] = "INT"
		case e.Amount < 0:
			activity["activity_type"] = "CSW"
		}
		return activity
	})
}

// alpacaPositions returns everything that the account holds or owes, except for dollars.
func alpacaPositions(a *engine.Account) []engine.Balance {
	return slices.DeleteFunc(a.Balances(""), func(b engine.Balance) bool { return b.Asset == "USD" || b.Total == 0 })
}

// alpacaPositionSymbol returns the name of a position: AAPL, or BTCUSD for a coin.
func alpacaPositionSymbol(b engine.Balance) string {
	if b.Asset == "AAPL" {
		return b.Asset
	}
	return b.Asset + "USD"
}

func alpacaPosition(b engine.Balance) object {
	side := "long"
	if b.Total < 0 {
		side = "short"
	}
	class := "crypto"
	if alpacaPositionSymbol(b) == b.Asset {
		class = "us_equity"
	}
	return object{"symbol": alpacaPositionSymbol(b), "asset_class": class, "side": side, "qty": decimal(b.Total), "qty_available": decimal(b.Free), "market_value": decimal(b.Dollars)}
}

func serveAlpacaPosition(a *engine.Account, escapedSymbol string, r *Request) Response {
	symbol, _ := url.PathUnescape(escapedSymbol) // no position has the empty name
	for _, b := range alpacaPositions(a) {
		if alpacaPositionSymbol(b) != strings.ReplaceAll(symbol, "/", "") {
			continue
		}
		if r.Method == http.MethodDelete {
			return closeAlpacaPosition(a, b, r.queryFields())
		}
		return Response{http.StatusOK, alpacaPosition(b)}
	}
	return Response{http.StatusNotFound, object{"code": 40410000, "message": "position does not exist"}}
}

// closeAlpacaPosition closes a position, or the part that qty or percentage names, with a market order.
func closeAlpacaPosition(a *engine.Account, b engine.Balance, query fields) Response {
	i, err := alpacaInstrument(a, alpacaPositionSymbol(b))
	if err != nil {
		return alpacaAnswer(engine.Order{}, err)
	}
	side, size := engine.Sell, b.Total
	if size < 0 {
		side, size = engine.Buy, -size
	}
	qty := cmp.Or(query.number("qty"), size*query.number("percentage")/100, size)
	if qty > size {
		return alpacaAnswer(engine.Order{}, engine.ErrBalance)
	}
	return alpacaAnswer(a.Place(engine.Order{Instrument: i, Side: side, Qty: qty, FeeInQuote: true, Extra: map[string]string{"type": "market"}}))
}

// alpacaInstrument finds a share or a pair. Alpaca still accepts pairs without the slash.
func alpacaInstrument(a *engine.Account, symbol string) (engine.Instrument, error) {
	for _, i := range a.Instruments("crypto") {
		if i.Base+i.Quote == symbol {
			return i, nil
		}
	}
	if strings.Contains(symbol, "/") {
		return a.Instrument("crypto", symbol)
	}
	return a.Instrument("shares", symbol)
}

// alpacaAnswer describes a new order, or why it was refused.
func alpacaAnswer(o engine.Order, err error) Response {
	if broken, isRule := brokenRule(err); isRule {
		return alpacaRuleError(broken)
	}
	switch {
	case err == nil:
		return Response{http.StatusOK, alpacaOrder(o)}
	case errors.Is(err, engine.ErrBalance):
		return Response{http.StatusForbidden, object{"code": 40310000, "message": "insufficient balance"}}
	}
	return Response{http.StatusUnprocessableEntity, object{"code": 42210000, "message": err.Error()}}
}
