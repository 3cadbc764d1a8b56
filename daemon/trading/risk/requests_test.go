package risk_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/risk"
	"warder/internal/hours"
	"warder/internal/testkit/memnet"
)

// parse returns a request of the bot "one". text has the form "PROFILE METHOD HOST/PATH [JSON]".
func parse(t testing.TB, text string) (risk.Request, *broker.Call) {
	t.Helper()
	words := append(strings.Fields(text), "")
	r, header := request(), http.Header{}
	if words[3] != "" {
		header.Set("Content-Type", "application/json")
	}
	r.Profile = profile(words[0])
	call, err := r.Profile.Parse(wire.Request{Method: words[1], URL: "https://" + words[2], Header: header, Body: []byte(words[3])})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	r.Class, r.Effect, r.Orders = call.Class(), call.Effect(), call.Orders()
	return r, call
}

// deny fails unless a halt or a limit refuses the request with a message that contains refusal.
func (e *exchange) deny(n *risk.Controls, text, refusal string) {
	e.t.Helper()
	r, _ := parse(e.t, text)
	_, err := n.Admission.Reserve(e.t.Context(), r)
	if !errors.Is(err, risk.ErrLimit) && !errors.Is(err, risk.ErrHalted) || !strings.Contains(err.Error(), refusal) {
		e.t.Errorf("%s: got %v, want %q", text, err, refusal)
	}
}

// send fails unless the request is admitted. It settles the request with the exchange's answer, which is lost if it is "".
func (e *exchange) send(n *risk.Controls, text, answer string) {
	e.t.Helper()
	r, call := parse(e.t, text)
	reserved, err := n.Admission.Reserve(e.t.Context(), r)
	if err != nil {
		e.t.Fatalf("%s: %v", text, err)
	}
	reserved.Settle(e.now(), risk.Settlement{IsSent: true, Placement: r.Profile.PlacementOf(call, http.StatusOK, []byte(answer))})
}

func (e *exchange) haltEntries(n *risk.Controls) {
	e.t.Helper()
	if _, err := n.Halts.Halt(e.t.Context(), risk.Halt{Reason: "a test", ReduceOnly: true}); err != nil {
		e.t.Fatal(err)
	}
}

// haltedWithOneCoin returns a node at which the bot "one" has bought one coin with the order 1, and may only sell it.
func haltedWithOneCoin(t *testing.T) (*exchange, *risk.Controls) {
	t.Helper()
	e, _ := openExchange(t)
	n := e.node()
	e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
	e.trade(n, spot("buy", 10))
	e.status(n)
	e.haltEntries(n)
	return e, n
}

func TestTakingMarginOutOfAPositionRaisesItsLeverage(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		requests := []struct{ request, adds, removes string }{
			{"binance POST fapi.binance.com/fapi/v1/positionMargin?symbol=BTCUSDT&", "type=1&amount=5", "type=2&amount=5"},
			{"binance POST dapi.binance.com/dapi/v1/positionMargin?symbol=BTCUSD_PERP&", "type=1&amount=0.5", "type=1&amount=-5"},
			{`bybit POST api.bybit.com/v5/position/add-margin {"category":"linear","symbol":"BTCUSDT",`, `"margin":"5"}`, `"margin":"-5"}`},
			{`okx POST www.okx.com/api/v5/account/position/margin-balance {"instId":"BTC-USDT-SWAP","amt":"5",`, `"type":"add"}`, `"type":"reduce"}`},
			{"gate POST api.gateio.ws/api/v4/futures/usdt/positions/BTC_USDT/margin?", "change=5", "change=-5"},
			{"gate POST api.gateio.ws/api/v4/futures/usdt/dual_comp/positions/BTC_USDT/margin?dual_side=dual_long&", "change=5", "change=-5"},
			{"gate POST api.gateio.ws/api/v4/delivery/usdt/positions/BTC_USDT_20270326/margin?", "change=5", "change=%2D5"},
			{`bitget POST api.bitget.com/api/v2/mix/account/set-margin {"symbol":"BTCUSDT",`, `"amount":"5"}`, `"amount":-5}`},
			{`kucoin POST api-futures.kucoin.com/api/v1/`, `position/margin/deposit-margin {"symbol":"XBTUSDTM","margin":5}`, `margin/withdrawMargin {"symbol":"XBTUSDTM","withdrawAmount":"5"}`},
			{`kucoin POST api.kucoin.com/api/ua/v2/unified/position/modify-margin {"symbol":"XBTUSDTM","amount":"5",`, `"type":"DEPOSIT"}`, `"type":"WITHDRAW"}`},
			{`bitget POST api.bitget.com/api/v3/account/set-margin {"symbol":"BTCUSDT","posSide":"long","amount":"5",`, `"operation":"add"}`, `"operation":"remove"}`},
		}
		for _, isHalted := range []bool{false, true} {
			e, _ := openExchange(t)
			n := e.node()
			if isHalted {
				e.haltEntries(n)
			} else {
				e.limit(n, risk.Limit{Symbols: []string{}, MaxLeverage: money.Int(3)})
			}
			for _, c := range requests {
				e.deny(n, c.request+c.removes, "taking margin out of a position")
				e.send(n, c.request+c.adds, "")
			}
		}
	})
}

// The caller could send a signed request for a loan itself.
func TestLoanIsNotSignedWithoutBorrowing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{NoBorrowing: true})
		for side, isRefused := range map[string]bool{"borrow": true, "repay": false} {
			r, _ := parse(t, `okx POST www.okx.com/api/v5/account/spot-manual-borrow-repay {"ccy":"USDT","amt":"5","side":"`+side+`"}`)
			if err := n.Admission.CheckSigning(t.Context(), r, false); errors.Is(err, risk.ErrLimit) != isRefused {
				t.Errorf("%s: got %v", side, err)
			}
		}
	})
}

func TestOrderTestUsesNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := haltedWithOneCoin(t)
		for _, text := range []string{
			"binance POST api.binance.com/api/v3/order/test?symbol=BTCUSDT&side=SELL&type=MARKET&quantity=1",
			"binance POST api.binance.com/api/v3/sor/order/test?symbol=BTCUSDT&side=BUY&type=MARKET&quantity=99",
			"binance POST fapi.binance.com/fapi/v1/order/test?symbol=BTCUSDT&side=BUY&type=MARKET&quantity=99",
			`kucoin POST api.kucoin.com/api/v1/hf/orders/test {"symbol":"BTC-USDT","side":"sell","type":"market","size":"1"}`,
		} {
			e.send(n, text, "{}")
		}
		e.trade(n, spot("sell", 10))
	})
}

const (
	binanceOCO = "binance POST api.binance.com/api/v3/orderList/oco?symbol=BTCUSDT&side=SELL&aboveType=LIMIT_MAKER&abovePrice=110&belowType=STOP_LOSS&belowStopPrice=90&quantity="
	bothLegs   = `{"orderListId":1,"orders":[{"orderId":2},{"orderId":3}]}`
)

// Binance gives each order of the pair an ID, and either can fill.
func TestOCOSaleOfOwnCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for filled := range 2 {
			e, n := haltedWithOneCoin(t)
			e.deny(n, binanceOCO+"1.1", "it has 1 of BTCUSDT")
			e.send(n, binanceOCO+"1", bothLegs)
			legs := []*trade.ListedOrder{e.place(spot("sell", 10)), e.place(spot("sell", 10))}
			e.refuse(n, spot("sell", 1), "open orders sell 1")
			if !n.Accounts.Ledger().Book(binance).IsOwnSale("BTCUSDT", "2") || !n.Accounts.Ledger().Book(binance).IsOwnSale("BTCUSDT", "3") {
				t.Error("an order of the pair counts as open exposure")
			}
			legs[filled].Filled, legs[1-filled].Ended = money.FromUnits(4e7), true
			e.refuse(n, spot("sell", 1), "open orders sell 0.6")
			legs[filled].Ended = true // cancelled
			e.refuse(n, spot("sell", 7), "it has 0.6 of BTCUSDT")
			e.trade(n, spot("sell", 6))
		}
	})
}

// An expired order of a pair must not pass for the whole pair, or for another sale whose answer was lost.
func TestOCOSaleWithALostAnswer(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, answer := range []string{"", `{"orders":[{"orderId":2}]}`} {
			e, n := haltedWithOneCoin(t)
			e.send(n, binanceOCO+"0.5", answer)
			e.wait(time.Minute)
			e.reserve(n, bot("one"), spot("sell", 5), "").Settle(e.now(), risk.Settlement{IsSent: true})
			e.place(spot("sell", 5)).Ended = true
			e.fill(e.place(spot("sell", 5)))
			e.fill(e.place(spot("sell", 5)))
			for range 8 {
				e.wait(30 * time.Second)
				e.refuse(n, spot("sell", 1), ownCoins)
			}
		}
		e, n := haltedWithOneCoin(t)
		e.send(n, binanceOCO+"1", "") // never arrives
		e.wait(3 * time.Minute)
		e.trade(n, spot("sell", 10))
	})
}

func TestOCOSalesAtOtherExchanges(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const okx = `okx POST www.okx.com/api/v5/trade/order-algo {"instId":"BTC-USDT","tdMode":"cash","side":"sell","ordType":"oco","sz":"1",` +
			`"slTriggerPx":"90","slOrdPx":"-1","tpTriggerPx":"110","tpOrdPx":"-1"}`
		e, n := haltedWithOneCoin(t)
		e.deny(n, `kucoin POST api.kucoin.com/api/v3/oco/order {"symbol":"BTC-USDT","side":"sell","size":"1","price":"110","stopPrice":"90","limitPrice":"89"}`, "halted")
		e.send(n, okx, `{"code":"0","data":[{"algoId":"2"}]}`)
		pair := e.place(spot("sell", 10))
		e.deny(n, okx, "open orders sell 1")
		pair.Ended = true
		e.trade(n, spot("sell", 10))
	})
}

// The new sale can have the coins of the old one only if Binance places it after it has cancelled the old one without a fill.
func TestReplacingASaleOfOwnCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const (
			replace = "binance POST api.binance.com/api/v3/order/cancelReplace?symbol=BTCUSDT&side=SELL&type=LIMIT&price=110&"
			certain = "&cancelReplaceMode=STOP_ON_FAILURE&cancelRestrictions=ONLY_NEW"
		)
		e, n := haltedWithOneCoin(t)
		old := e.rest(n, spot("sell", 10))
		for _, params := range []string{
			"quantity=1&cancelOrderId=2&cancelReplaceMode=STOP_ON_FAILURE",
			"quantity=1&cancelOrderId=2&cancelReplaceMode=ALLOW_FAILURE&cancelRestrictions=ONLY_NEW",
			"quantity=1&cancelOrderId=9" + certain,
			"quantity=1.1&cancelOrderId=2" + certain,
		} {
			e.deny(n, replace+params, ownCoins)
		}
		e.send(n, replace+"quantity=1&cancelOrderId=2"+certain, `{"newOrderResponse":{"orderId":3}}`)
		old.Ended = true
		replacement := e.place(spot("sell", 10))
		e.deny(n, replace+"quantity=1&cancelOrderId=2"+certain, ownCoins)
		e.fill(replacement)
		e.refuse(n, spot("sell", 1), "it has 0 of BTCUSDT")
	})
}

// Without a quantity, Alpaca closes the account's whole position, with the owner's shares.
func TestClosingAPositionOfOwnShares(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const closing = "alpaca DELETE api.alpaca.markets/v2/positions/AAPL"
		e, _ := openExchange(t)
		n := e.node()
		e.trade(n, with(spot("buy", 20), func(o *trade.OrderFacts) { o.Symbol = "AAPL" }))
		e.limit(n, risk.Limit{Symbols: []string{"AAPL"}, MaxValue: money.Int(1)})
		for _, params := range []string{"", "?percentage=50", "?qty=3"} {
			e.deny(n, closing+params, "what the bot has not bought")
		}
		e.send(n, closing+"?qty=2", `{"id":"2"}`)
		e.fill(e.place(with(spot("sell", 20), func(o *trade.OrderFacts) { o.Symbol = "AAPL" })))
		e.deny(n, closing+"?qty=1", "what the bot has not bought")
	})
}

// Warder cannot tell whether a margin order reduces. So a limit on positions or losses lets a bot open no position with one.
func TestMarginOrdersOpenNothingThatTheyCouldNotClose(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, l := range []risk.Limit{{MaxPosition: money.Int(1000)}, {MaxDailyLoss: money.Int(100)}} {
			e, _ := openExchange(t)
			n := e.node()
			e.limit(n, l)
			for _, at := range []string{"api.binance.com/sapi", "papi.binance.com/papi"} {
				e.deny(n, "binance POST "+at+"/v1/margin/order?symbol=BTCUSDT&side=BUY&type=MARKET&quantity=1", "cannot read it in the market")
			}
		}
	})
}

// Once such a limit refuses entries, it would also refuse the orders that protect or close these positions.
func TestEntryWithoutAnExitIsRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const (
			binanceOrder = "?symbol=BTCUSDT&side=BUY&type=MARKET&quantity=1"
			kucoinOrder  = ` {"symbol":"BTC-USDT","side":"buy","size":"1","price":"99"`
			okxOrder     = `okx POST www.okx.com/api/v5/trade/order {"ordType":"limit","px":"100","sz":"1",`
			alpacaOrder  = `alpaca POST api.alpaca.markets/v2/orders {"type":"market","qty":"1",`
		)
		onMargin := []string{
			"binance POST api.binance.com/sapi/v1/margin/order" + binanceOrder,
			"binance POST papi.binance.com/papi/v1/margin/order" + binanceOrder,
			`bybit POST api.bybit.com/v5/order/create {"category":"spot","symbol":"BTCUSDT","side":"Sell","orderType":"Limit","qty":"1","price":"100","isLeverage":1}`,
			`gate POST api.gateio.ws/api/v4/spot/orders {"currency_pair":"BTC_USDT","account":"margin","side":"buy","amount":"1","price":"99"}`,
			`bitget POST api.bitget.com/api/v2/margin/crossed/place-order {"symbol":"BTCUSDT","side":"buy","orderType":"limit","baseSize":"1","price":"99"}`,
			"kucoin POST api.kucoin.com/api/v3/hf/margin/order" + kucoinOrder + "}",
			okxOrder + `"instId":"BTC-USDT","tdMode":"cross","side":"sell"}`,
			alpacaOrder + `"symbol":"AAPL","side":"sell"}`,
		}
		notFollowed := []string{
			"binance POST api.binance.com/api/v3/sor/order" + binanceOrder,
			"binance POST api.binance.com/sapi/v1/algo/spot/newOrderTwap?symbol=BTCUSDT&side=BUY&quantity=1&duration=300",
			"binance POST api.binance.com/api/v3/order/oco?symbol=BTCUSDT&side=BUY&quantity=1&price=99&stopPrice=101",
			"kucoin POST api.kucoin.com/api/v3/oco/order" + kucoinOrder + `,"stopPrice":"101","limitPrice":"102"}`,
			alpacaOrder + `"symbol":"AAPL","side":"buy","order_class":"oto","stop_loss":{"stop_price":"90"}}`,
		}
		withExits := []string{
			"binance POST api.binance.com/api/v3/order" + binanceOrder,
			"binance POST papi.binance.com/papi/v1/um/order" + binanceOrder,
			`kraken POST api.kraken.com/0/private/AddOrder {"nonce":1,"pair":"XBTUSDT","type":"sell","ordertype":"market","volume":"1","leverage":"2"}`,
			okxOrder + `"instId":"ETH-USDT","tdMode":"cash","side":"sell"}`, // opens nothing
			alpacaOrder + `"symbol":"ETH/USD","side":"sell"}`,
		}
		allowed, _ := hours.Parse("mon 09:00-17:00 UTC")
		for _, l := range []risk.Limit{{MaxValue: money.Int(1000)}, {Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(9000)}}, {Hours: allowed}, {MaxCancelRatio: money.Int(90)}} {
			e, _ := openExchange(t)
			n := e.node()
			l.Symbols = []string{"BTCUSDT", "ETHUSDT", "ETH/USD", "AAPL"}
			e.limit(n, l)
			for _, text := range onMargin {
				e.deny(n, text, "could not close")
			}
			for _, text := range notFollowed {
				e.deny(n, text, "could not sell")
			}
			l.Markets = []trade.MarketKind{trade.Spot, trade.Margin, trade.Futures} // the operator accepts that margin has no exits
			for _, text := range withExits {
				e.send(n, text, "")
			}
			e.limit(n, l)
			for _, text := range onMargin {
				e.send(n, text, "")
			}
		}
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{Symbols: []string{}, Rates: map[risk.Rate]money.Amount{risk.OrdersPerSecond: money.Int(99)}}) // only delays an order
		for _, text := range append(onMargin, notFollowed...) {
			e.send(n, text, "")
		}
	})
}

// With portfolio margin, OKX ignores reduceOnly. A bot could close a position, but not place a stop-loss.
func TestEntryNeedsAModeWithExits(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const order = `okx POST www.okx.com/api/v5/trade/order {"ordType":"limit","px":"100","sz":"1","side":"buy","tdMode":"isolated",`
		const swap, margin = order + `"instId":"BTC-USDT-SWAP"}`, order + `"instId":"BTC-USDT"}`
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{Symbols: []string{"BTC-USDT", "BTC-USDT-SWAP"}, MaxValue: money.Int(1000)})
		e.deny(n, swap, "the account's mode")
		e.send(n, order+`"instId":"BTC-USDT-SWAP","posSide":"long"}`, "")
		e.modes = []string{"net"}
		e.wait(time.Minute)
		e.send(n, swap, "")
		e.deny(n, margin, "the account's mode")
		e.modes = nil
		e.wait(time.Hour)
		e.send(n, swap, "") // does not wait for the exchange
	})
}

func TestLimitNamesTheMarketsWithoutExits(t *testing.T) {
	for _, c := range []struct {
		exchange string
		markets  []trade.MarketKind
		want     string
	}{
		{"binance", nil, ""},
		{"binance", []trade.MarketKind{trade.Spot, trade.Margin}, "in the market margin"},
		{"kraken", []trade.MarketKind{trade.Margin}, "refuse them: a margin order without reduce_only; check"},
		{"kraken-futures", nil, "an amendment in a batch"},
		{"hyperliquid", []trade.MarketKind{trade.Futures}, ""},
		{"phemex", []trade.MarketKind{trade.Futures}, "refuse them: a futures order that does not say that it only reduces; an amendment; check"},
		{"coinbase-exchange", nil, "spot sales count as entries"},
		{"luno", nil, "spot sales count as entries"},
		{"bitstamp", []trade.MarketKind{trade.Futures}, "in the market futures"},
	} {
		l := risk.Limit{MaxValue: money.Int(1), Markets: c.markets}
		got := strings.Join(l.MissingExits(profile(c.exchange), risk.Limits{&l}), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s %s: got %q, want %q", c.exchange, c.markets, got, c.want)
		}
	}
}

// Bitget's stop-loss locks no coins. Beside a sale of the same coins, it would sell the owner's.
func TestStopThatLocksNoCoinsStillNeedsThem(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const bitget, sale = "bitget POST api.bitget.com/api/v2/spot/trade/", ` {"symbol":"BTCUSDT","side":"sell","orderType":"market","size":"1"`
		e, n := haltedWithOneCoin(t)
		e.send(n, bitget+"place-plan-order"+sale+`,"triggerPrice":"90"}`, `{"code":"00000","data":{"orderId":"2"}}`)
		stop := e.place(spot("sell", 10))
		e.deny(n, bitget+"place-order"+sale+"}", "cancel these orders first, also a stop-loss")
		stop.Ended = true
		e.send(n, bitget+"place-order"+sale+"}", "")
	})
}

func TestOpenExposureRefusesOrdersThatNoListShows(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{Symbols: []string{"BTCUSDT", "BTCUSD"}, Rates: map[risk.Rate]money.Amount{risk.OpenExposure: money.Int(1000)}})
		const binanceOrder, kucoinOrder = "?symbol=BTCUSDT&side=BUY&type=LIMIT&price=99&quantity=1", ` {"symbol":"BTC-USDT","side":"buy","size":"1","price":"99"`
		for _, text := range []string{
			"binance POST api.binance.com/sapi/v1/margin/order" + binanceOrder,
			"binance POST api.binance.com/sapi/v1/margin/order/oco?symbol=BTCUSDT&side=BUY&quantity=1&price=99&stopPrice=101",
			"binance POST papi.binance.com/papi/v1/um/order" + binanceOrder,
			"binance POST eapi.binance.com/eapi/v1/order" + binanceOrder,
			`bybit POST api.bybit.com/v5/order/create {"category":"option","symbol":"BTCUSDT","side":"Buy","orderType":"Limit","qty":"1","price":"99"}`,
			`gate POST api.gateio.ws/api/v4/spot/orders {"currency_pair":"BTC_USDT","account":"cross_margin","side":"buy","amount":"1","price":"99"}`,
			`gate POST api.gateio.ws/api/v4/futures/btc/orders {"contract":"BTC_USD","size":1,"price":"99"}`,
			`gate POST api.gateio.ws/api/v4/options/orders {"contract":"BTC_USDT","size":1,"price":"99"}`,
			`bitget POST api.bitget.com/api/v2/margin/crossed/place-order {"symbol":"BTCUSDT","side":"buy","orderType":"limit","baseSize":"1","price":"99"}`,
			`bitget POST api.bitget.com/api/v2/mix/order/place-order {"symbol":"BTCUSD","productType":"COIN-FUTURES","side":"buy","orderType":"limit","size":"1","price":"99"}`,
			"kucoin POST api.kucoin.com/api/v3/hf/margin/order" + kucoinOrder + "}",
			"kucoin POST api.kucoin.com/api/v3/oco/order" + kucoinOrder + `,"stopPrice":"101","limitPrice":"102"}`,
			`okx POST www.okx.com/api/v5/tradingBot/grid/order-algo {"instId":"BTC-USDT","algoOrdType":"grid","quoteSz":"9"}`,
		} {
			e.deny(n, text, "cannot see whether this kind of order is still open")
		}
		// These name no symbol.
		e.deny(n, `okx POST www.okx.com/api/v5/tradingBot/recurring/order-algo {"amt":"9"}`, "does not state one")
		e.deny(n, "binance POST api.binance.com/sapi/v1/lending/auto-invest/plan/add?subscriptionAmount=9", "does not state one")
	})
}
