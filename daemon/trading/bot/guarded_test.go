package bot_test

import (
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/risk"
)

// newRequest takes a target such as "POST example.com/orders", and a body that is empty, JSON or a form.
func newRequest(target, body string) wire.Request {
	method, address, _ := strings.Cut(target, " ")
	r := wire.Request{Method: method, URL: "https://" + address, Body: []byte(body), Header: http.Header{}}
	if strings.IndexAny(body, "{[") == 0 {
		r.Header.Set("Content-Type", "application/json")
	} else if body != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return r
}

func (b *newBot) sendCall(call *broker.Call) error {
	r := b.request
	r.Class, r.Effect, r.Scope, r.Orders = call.Class(), call.Effect(), call.Scope(), call.Orders()
	_, err := b.controls.Admission.Reserve(b.t.Context(), r)
	return err
}

func (b *newBot) sendRequest(target, body string) error {
	call, err := b.request.Profile.Parse(newRequest(target, body))
	if err != nil {
		b.t.Fatalf("%s %s: %v", target, body, err)
	}
	return b.sendCall(call)
}

func (b *newBot) haltEntries() {
	if _, err := b.controls.Halts.Halt(b.t.Context(), risk.Halt{ReduceOnly: true, Reason: "a test"}); err != nil {
		b.t.Fatal(err)
	}
}

const (
	bitfinexUpdate = "POST api.bitfinex.com/v2/auth/w/order/update"
	bitfinexMulti  = "POST api.bitfinex.com/v2/auth/w/order/multi"
	wooAlgo        = "POST api.woox.io/v3/trade/algoOrder"
	xtCloseAll     = "POST fapi.xt.com/future/user/v1/position/close-all"
	xtUpdate       = "POST fapi.xt.com/future/trade/v1/order/update"
)

// Each request has SIDE where a sale and a purchase differ.
func TestGuardedSalesPassAHaltOfEntries(t *testing.T) {
	const futures = "BTC/USDT:USDT"
	for _, c := range []struct{ exchange, symbol, target, body, sell, buy string }{
		{"whitebit", "BTC/USDT", "POST whitebit.com/api/v4/order/stock_market",
			`{"market":"BTC_USDT","side":"SIDE","amount":"0.01"}`, "sell", "buy"},
		{"bithumb", "BTC/KRW", "POST api.bithumb.com/trade/market_SIDE", "order_currency=BTC&payment_currency=KRW&units=1", "sell", "buy"},
		{"mercado-bitcoin", "BRLBTC", "POST www.mercadobitcoin.net/tapi/v3/", "coin_pair=BRLBTC&tapi_method=place_market_SIDE",
			"sell_order&quantity=1", "buy_order&cost=1"},
		{"btse", "BTC/USDT", "POST api.btse.com/spot/api/v3.3/order", `{"symbol":"BTC-USDT","side":"SIDE","type":"MARKET"}`, "SELL", "BUY"},
		{"btc-markets", "BTC/AUD", "POST api.btcmarkets.net/v3/batchorders",
			`[{"placeOrder":{"marketId":"BTC-AUD","side":"SIDE","type":"Market","amount":"1"}}]`, "Ask", "Bid"},
		{"tokocrypto", "BTC/USDT", "POST www.tokocrypto.com/open/v1/orders/oco", "symbol=BTC_USDT&side=SIDE&quantity=1&price=9", "1", "0"},
		{"bitfinex", "BTC/USDT", bitfinexUpdate, `{"id":7,"amount":"SIDE","price":"9"}`, "-1", "1"},
		{"woo", "BTC/USDT", wooAlgo, wooOCO + `{"side":"SIDE","type":"MARKET","triggerPrice":"4"}]}`, "SELL", "BUY"},
		{"woo", "BTC/USDT", wooAlgo, wooOCO + `{"side":"SELL"}SIDE]}`, "", `,{"side":"BUY"}`},
		{"woo", futures, wooAlgo, `{"symbol":"PERP_BTC_USDT","algoType":"POSITIONAL_TP_SL","childOrders":[` +
			`{"type":"CLOSE_POSITION","reduceOnly":true},{"type":"MARKET","reduceOnly":SIDE}]}`, "true", "false"},
		{"woo", futures, wooAlgo, `{"symbol":"PERP_BTC_USDT","algoType":"OCO","side":"SELL","quantity":"1","reduceOnly":SIDE,` +
			`"childOrders":[{"side":"SELL","reduceOnly":true}]}`, "true", "false"},
		{"woofipro", "BTC/USDC:USDC", "POST api-evm.orderly.org/v1/algo/order", `{"symbol":"PERP_BTC_USDC","algo_type":"POSITIONAL_TP_SL",` +
			`"child_orders":[{"reduce_only":true},{"reduce_only":true SIDE}]}`, "", `,"child_orders":[{"side":"BUY"}]`},
		{"coinspot", "BTC/AUD", "POST www.coinspot.com.au/api/v2/my/SIDE/edit", `{"id":"7","newrate":9}`, "sell", "buy"},
	} {
		t.Run(c.exchange, func(t *testing.T) {
			b := addBot(t, builtinProfile(t, c.exchange), c.symbol)
			b.haltEntries()
			send := func(side string) error {
				return b.sendRequest(strings.ReplaceAll(c.target, "SIDE", side), strings.ReplaceAll(c.body, "SIDE", side))
			}
			if err := send(c.sell); err != nil {
				t.Errorf("the sale: %v", err)
			}
			if err := send(c.buy); !errors.Is(err, risk.ErrHalted) {
				t.Errorf("the purchase: %v", err)
			}
		})
	}
}

// The limit allows all markets, so none of these requests is certain to sell only coins of the account.
func TestHaltOfEntriesRefusesWhatOnlyLooksLikeASpotSale(t *testing.T) {
	for _, c := range []struct{ exchange, target, body string }{
		{"bitfinex", bitfinexUpdate, `{"id":7,"amount":"-1"}`},
		{"bitflyer", "POST api.bitflyer.com/v1/me/sendchildorder", `{"product_code":"FX_BTC_JPY","side":"SELL","size":1}`},
		{"bitstamp", "POST www.bitstamp.net/api/v2/sell/btcusd/", "amount=1&price=9&limit_price=8"},
		{"btse", "POST api.btse.com/futures/api/v2.3/order", `{"symbol":"BTC-USDT","side":"SELL","type":"MARKET"}`},
		{"deepcoin", "POST api.deepcoin.com/deepcoin/trade/trigger-order",
			`{"instId":"BTC-USDT","productGroup":"Swap","side":"sell","sz":"1","tdMode":"cross","orderType":"market","triggerPrice":"4"}`},
		{"whitebit", "POST whitebit.com/api/v4/order/collateral/market", `{"market":"BTC_USDT","side":"sell","amount":"1"}`},
		{"zebpay", "POST futuresbe.zebpay.com/api/v1/trade/order/addTPSL", `{"symbol":"BTCUSDT","side":"SELL","amount":1}`},
	} {
		b := botWith(t, builtinProfile(t, c.exchange), risk.Limit{Dedicated: true})
		b.haltEntries()
		if err := b.sendRequest(c.target, c.body); !errors.Is(err, risk.ErrHalted) {
			t.Errorf("%s %s: %v", c.target, c.body, err)
		}
	}
}

func TestGuardedBotKeepsToItsMarket(t *testing.T) {
	const spot, futures = "BTC/USDT", "BTC/USDT:USDT"
	for _, c := range []struct {
		exchange, symbol, target, body string
		passes                         bool
	}{
		{"bitfinex", spot, "POST api.bitfinex.com/v2/auth/w/position/increase", `{"symbol":"tBTCUST","amount":"5"}`, false},
		{"bitfinex", spot, bitfinexUpdate, `{"id":7,"amount":"-1","lev":100}`, false},
		{"bitfinex", futures, bitfinexUpdate, `{"id":7,"amount":"-1","lev":2}`, true},
		{"bitfinex", spot, bitfinexMulti, `{"ops":[["ou",{"id":7,"price":"9"}]]}`, true},
		{"bitfinex", spot, bitfinexMulti, `{"ops":[["on",{"id":7,"type":"LIMIT","symbol":"tBTCUST","amount":"-1"}]]}`, false},
		{"bitfinex", spot, "POST api.bitfinex.com/v2/auth/w/order/submit", `{"type":"EXCHANGE MARKET","symbol":"tBTCUST","amount":"-1"}`, true},
		{"bitfinex", "DOGE/USD", "POST api.bitfinex.com/v2/auth/w/order/submit",
			`{"type":"EXCHANGE MARKET","symbol":"tDOGE:USD","amount":"-1","lev":0}`, true},
		{"coinex", spot, "POST api.coinex.com/v2/spot/modify-order", `{"market":"BTCUSDT","market_type":"MARGIN","order_id":7}`, false},
		{"coinex", spot, "POST api.coinex.com/v2/spot/modify-order", `{"market":"BTCUSDT","market_type":"SPOT","order_id":7}`, true},
		{"poloniex", spot, "PUT api.poloniex.com/orders/7", `{"quantity":"9","allowBorrow":true}`, false},
		{"whitebit", "PERP/USDT", "POST whitebit.com/api/v4/order/new", `{"market":"PERP_USDT","side":"sell","amount":"1"}`, true},
		{"woo", "PERP/USDT", "POST api.woox.io/v3/trade/order", `{"symbol":"SPOT_PERP_USDT","side":"SELL","quantity":"1"}`, true},
		{"woo", "BTC/USDT", wooAlgo, wooOCO + `{"side":"SELL","symbol":"SPOT_ETH_USDT"}]}`, false},
		{"woo", futures, wooAlgo, `{"symbol":"PERP_BTC_USDT","algoType":"BRACKET","childOrders":[{"symbol":"PERP_BTC_USDT"}]}`, true},
		{"woo", futures, wooAlgo, `{"symbol":"PERP_BTC_USDT","algoType":"BRACKET","childOrders":[{"symbol":"PERP_ETH_USDT"}]}`, false},
		{"xt", spot, "PUT sapi.xt.com/v4/order/7", `{"quantity":"9","price":"9"}`, true},
		{"xt", spot, xtUpdate, `{"orderId":"7","origQty":"9999","price":"60000"}`, false},
		{"xt", futures, xtUpdate, `{"orderId":"7","origQty":"9999","price":"60000"}`, true},
		{"xt", spot, xtCloseAll, `{"symbol":"btc_usdt"}`, false},
		{"xt", futures, xtCloseAll, `{"symbol":"btc_usdt"}`, true},
	} {
		err := addBot(t, builtinProfile(t, c.exchange), c.symbol).sendRequest(c.target, c.body)
		want := risk.ErrLimit
		if c.passes {
			want = nil
		}
		if !errors.Is(err, want) {
			t.Errorf("a bot for %s sends %s %s: %v", c.symbol, c.target, c.body, err)
		}
	}
}

// Release 0.9.0 stored no markets at these exchanges.
func TestStoredLimitsStillCloseAndProtectPositions(t *testing.T) {
	for _, c := range []struct{ exchange, symbol, target, body string }{
		{"xt", "BTC/USDT", xtCloseAll, `{"symbol":"btc_usdt"}`},
		{"hitbtc", "BTC/USDT", "DELETE api.hitbtc.com/api/3/margin/position/isolated/BTCUSDT", ""},
		{"deepcoin", "BTC/USDT", "POST api.deepcoin.com/deepcoin/trade/batch-close-position", `{"productGroup":"Spot","instId":"BTC-USDT"}`},
		{"weex", "BTC/USDT", "POST api-contract.weex.com/capi/v3/account/positionMargin", `{"isolatedPositionId":7,"amount":"1","type":1}`},
	} {
		b := botWithCredit(t, builtinProfile(t, c.exchange), c.symbol)
		limit := b.controls.Rules.LimitsOf(b.request.Credential)[0]
		limit.NoAccountModes = true
		b.store(limit)
		b.haltEntries()
		if err := b.sendRequest(c.target, c.body); err != nil {
			t.Errorf("%s: %v", c.target, err)
		}
	}
}

var (
	beyondSpot = regexp.MustCompile(`(?i)future|swap/v|margin|position|perp|contract|collateral|leverage|deriv/|copy|/g-|[fdc]api\b|tlapi`)
	// These endpoints serve spot too, or their symbol alone decides about the market.
	decidedBySymbol = regexp.MustCompile(`deepcoin/trade/(set|modify)-position-sltp|deribit.*close_position|` +
		`delta.exchange/v2/positions/(change_margin|auto_topup)`)
)

func TestSpotLimitRefusesTheEndpointsOfOtherMarkets(t *testing.T) {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for p := range profiles.All() {
		if !risk.IsGuarded(p) {
			continue
		}
		var b *newBot
		for _, row := range p.Endpoints {
			for _, target := range targetsBeyondSpot(p, &row) {
				if b == nil {
					b = botWith(t, p, risk.Limit{Markets: []trade.MarketKind{trade.Spot}, Dedicated: true})
				}
				if call := smallestCall(p, &row, target); call == nil {
					t.Errorf("%s: the profile accepts none of the test's requests", target)
				} else if err := b.sendCall(call); !errors.Is(err, risk.ErrLimit) {
					t.Errorf("%s %v: a spot bot gets %v", target, row.RPCMethods, err)
				}
			}
		}
	}
}

// targetsBeyondSpot returns the targets of a trading endpoint whose host, path or RPC method names another market than spot.
func targetsBeyondSpot(p *broker.Profile, row *broker.Endpoint) (targets []string) {
	if row.Class != broker.ClassTrade || row.Effect == trade.Stops {
		return nil
	}
	host := append(slices.Clone(row.Hosts), p.Hosts[0])[0]
	for _, path := range row.Paths {
		address := host + strings.ReplaceAll(path.String(), "*", "x")
		if name := address + " " + strings.Join(row.RPCMethods, " "); beyondSpot.MatchString(name) && !decidedBySymbol.MatchString(name) {
			targets = append(targets, row.Methods[0]+" "+address)
		}
	}
	return targets
}

// smallestCall returns a request with one order that states nothing, or only a leverage. It returns nil if the profile accepts none.
func smallestCall(p *broker.Profile, row *broker.Endpoint, target string) *broker.Call {
	bodies := []string{`{"leverage":"2"}`, `{"lever":"2"}`, `{}`, `[{}]`, ""}
	if path := row.Attributes.Path; len(path) > 0 {
		bodies = []string{`{"` + path[0] + `":[{}]}`}
	}
	if len(row.RPCMethods) > 0 {
		bodies = []string{p.RPCMethod + "=" + row.RPCMethods[0]}
	}
	for _, body := range bodies {
		if call, err := p.Parse(newRequest(target, body)); err == nil {
			return call
		}
	}
	return nil
}

// wooOCO begins a sale at WOO X that has child orders.
const wooOCO = `{"symbol":"SPOT_BTC_USDT","side":"SELL","quantity":"1","algoType":"OCO","type":"LIMIT","price":"6","childOrders":[`
