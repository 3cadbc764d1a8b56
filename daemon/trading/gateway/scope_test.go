package gateway

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// scopedNode returns a node whose exchange has a strategy in spot with the ID 1, and one in futures with the ID 2. Both are for bitcoin.
func scopedNode(t *testing.T, profile string) *testNode {
	n := newTestNode(t, profile)
	const grid, twap = `"investment":"9","lever":"1","direction":"long","state":"running"`, `"symbol":"BTCUSDT","side":"Buy","size":"1"`
	n.answerHTTP(func(r *http.Request) string {
		switch query := r.URL.Query(); {
		case query.Has("after"):
		case query.Get("algoOrdType") == "grid":
			return httpResponse("", `{"code":"0","data":[{"algoId":"1","instId":"BTC-USDT","algoOrdType":"grid",`+grid+`}]}`)
		case query.Get("algoOrdType") == "contract_grid":
			return httpResponse("", `{"code":"0","data":[{"algoId":"2","instId":"BTC-USDT-SWAP","algoOrdType":"contract_grid",`+grid+`}]}`)
		case query.Get("status") == "2":
			return httpResponse("", `{"retCode":0,"result":{"list":[{"strategyId":"1","category":"UTA_SPOT",`+twap+`},{"strategyId":"2","category":"UTA_USDT",`+twap+`}]}}`)
		case r.URL.Path == "/sapi/v1/algo/futures/openOrders":
			return httpResponse("", `{"orders":[{"algoId":2,"symbol":"BTCUSDT","side":"BUY","totalQty":"1","executedQty":"0","bookTime":1800000000000}]}`)
		}
		return httpResponse("", `{"code":"0","data":[],"retCode":0,"result":{"list":[]},"orders":[]}`)
	})
	return n
}

func (n *testNode) limitTo(market trade.MarketKind, l risk.Limit) {
	l.Credential, l.Markets, l.Symbols = n.credential, []trade.MarketKind{market}, []string{"BTC/USDT"}
	if market == trade.Futures {
		l.Symbols = []string{"BTC/USDT:USDT"}
	}
	must(n.cfg.Risk.Limits.Set(n.t.Context(), l, nil))
}

// written signs a request such as "POST example.com/path {}".
func (n *testNode) written(text string) Request {
	parts := strings.SplitN(text, " ", 3)
	r := wire.Request{Method: parts[0], URL: "https://" + parts[1]}
	if len(parts) == 3 {
		r.Body, r.Header = []byte(parts[2]), http.Header{"Content-Type": {"application/json"}}
	} else {
		r.URL += fmt.Sprint("&timestamp=", time.Now().UnixMilli())
	}
	return n.signed(r)
}

// expect sends a request, which must be refused with a text, or reach the exchange if that is empty.
func (n *testNode) expect(text, refusal string) {
	n.t.Helper()
	isSent := false
	result := n.send(transportFunc(func(*broker.Signed) (Response, error) {
		isSent = true
		return Response{Status: http.StatusOK, Body: []byte("{}")}, nil
	}), n.written(text))
	if isSent != (refusal == "") || !isSent && !strings.Contains(fmt.Sprint(result.Err), refusal) {
		n.t.Errorf("%s: sent: %t, with the error %v; want the refusal %q", text, isSent, result.Err, refusal)
	}
}

const (
	atOKX, atBybit  = "POST www.okx.com/api/v5/", "POST api.bybit.com/v5/"
	stopFuturesGrid = atOKX + `tradingBot/grid/stop-order-algo [{"algoId":"2","instId":"BTC-USDT-SWAP","algoOrdType":"contract_grid","stopType":"1"}]`
	notItsStrategy  = "may stop only a strategy"
)

func TestABotStopsNoStrategyOutsideItsLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const asSpotGrid = atOKX + `tradingBot/grid/stop-order-algo [{"instId":"BTC-USDT","algoOrdType":"grid",`
		for profile, requests := range map[string]map[string]string{
			"okx": {
				stopFuturesGrid: "the market futures is not allowed",
				asSpotGrid + `"algoId":"2","stopType":"2"}]`:                                    "the market futures is not allowed",
				asSpotGrid + `"algoId":"3","stopType":"2"}]`:                                    notItsStrategy,
				asSpotGrid + `"algoId":"1","stopType":"1"}]`:                                    "without selling",
				asSpotGrid + `"algoId":"1","stopType":"2"}]`:                                    "",
				atOKX + `tradingBot/dca/stop {"algoId":"4","instId":"BTC-USDT","stopType":"2"}`: notItsStrategy,
				atOKX + `tradingBot/signal/stop-order-algo [{"algoId":"5"}]`:                    notItsStrategy,
				atOKX + `tradingBot/recurring/pause {"algoId":"6"}`:                             notItsStrategy,
				atOKX + `copytrading/stop-copy-trading {"uniqueCode":"7","instId":"BTC-USDT"}`:  notItsStrategy,
				atOKX + `trade/cancel-algos [{"algoId":"8","instId":"BTC-USDT-SWAP"}]`:          notItsStrategy,
				atOKX + `trade/cancel-algos [{"algoId":"9","instId":"BTC-USDT"}]`:               "",
				atOKX + `trade/cancel-order {"ordId":"10","instId":"ETH-USDT"}`:                 "may not cancel",
			},
			"bybit": {
				atBybit + `strategy/stop {"strategyId":"1"}`: "", atBybit + `strategy/stop {"strategyId":"2"}`: notItsStrategy,
				atBybit + `strategy/stop {"strategyId":"3"}`: "",
			},
			"binance": {
				"DELETE api.binance.com/sapi/v1/algo/futures/order?algoId=2": notItsStrategy, "DELETE api.binance.com/sapi/v1/algo/spot/order?algoId=1": "",
			},
			"bingx":  {"POST open-api.bingx.com/openApi/swap/v1/twap/cancelOrder?mainOrderId=1&symbol=BTC-USDT": notItsStrategy},
			"bitget": {`POST api.bitget.com/api/v3/trade/grid/close-bot {"botId":"1","category":"SPOT"}`: notItsStrategy},
		} {
			n := scopedNode(t, profile)
			must(n.cfg.Risk.Halts.Halt(t.Context(), risk.Halt{Reason: "test"}))
			for request := range requests {
				n.expect(request, "")
			}
			n.limitTo(trade.Spot, risk.Limit{MaxValue: money.Int(100)})
			for request, refusal := range requests {
				n.expect(request, refusal)
			}
		}
	})
}

// MEXC's documentation gives close_all no parameter.
func TestClosingAllPositionsNeedsALimitForAllSymbols(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const closeAll = `POST api.mexc.com/api/v1/private/position/close_all {"symbol":"BTC_USDT"}`
		n := scopedNode(t, "mexc")
		n.expect(closeAll, "")
		n.limitTo(trade.Futures, risk.Limit{})
		n.expect(closeAll, "symbol")
	})
}

func TestOnlyAnEnforcedLimitGuardsAStrategyAndOnlyFromBots(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := scopedNode(t, "okx")
		call := n.ownCall(n.written(stopFuturesGrid))
		sign := func() error {
			return n.cfg.Risk.Admission.CheckCall(t.Context(), n.bot.Principal, n.credential, n.profile, call.Call)
		}
		n.limitTo(trade.Spot, risk.Limit{Observe: true})
		n.expect(stopFuturesGrid, "")
		if records := fmt.Sprint(n.access.AuditRecords(t)); !strings.Contains(records, "it would stop a strategy") || sign() != nil {
			t.Errorf("an observing limit: signing: %v; the records: %s", sign(), records)
		}
		n.limitTo(trade.Futures, risk.Limit{})
		n.expect(stopFuturesGrid, "")

		n.limitTo(trade.Spot, risk.Limit{})
		if err := sign(); !errors.Is(err, risk.ErrLimit) {
			t.Errorf("the bot gets a signature for it: %v", err)
		}
		afterHalt := n.Canceller(&access.Request{Evidence: n.bot}, Account{Credential: n.credential, Profile: n.profile})
		if status, _, err := afterHalt(t.Context(), call); status != http.StatusOK {
			t.Errorf("a halt does not stop it: %d, %v", status, err)
		}
	})
}

func TestABotChangesNoSettingOfTheWholeAccount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const whole, futures = "setting of the whole account", "POST fapi.binance.com/fapi/v1/"
		for _, c := range []struct {
			profile  string
			market   trade.MarketKind
			requests map[string]string
		}{
			{"bybit", trade.Spot, map[string]string{
				atBybit + `account/set-collateral-switch {"coin":"BTC","collateralSwitch":"OFF"}`:                     whole,
				atBybit + `account/set-collateral-switch-batch {"request":[{"coin":"BTC","collateralSwitch":"OFF"}]}`: whole,
				atBybit + `account/set-margin-mode {"setMarginMode":"ISOLATED_MARGIN"}`:                               "market futures",
				atBybit + `account/mmp-reset {"baseCoin":"BTC"}`:                                                      "market options",
			}},
			{"bybit", trade.Futures, map[string]string{
				atBybit + `account/set-margin-mode {"setMarginMode":"PORTFOLIO_MARGIN"}`: whole,
				// freqtrade, passivbot and hummingbot send these at their start.
				atBybit + `account/set-margin-mode {"setMarginMode":"ISOLATED_MARGIN"}`:                                         "",
				atBybit + `position/switch-mode {"category":"linear","coin":"USDT","mode":3}`:                                   "",
				atBybit + `position/set-leverage {"category":"linear","symbol":"BTCUSDT","buyLeverage":"2","sellLeverage":"2"}`: "",
			}},
			{"okx", trade.Spot, map[string]string{atOKX + `account/set-auto-repay {"autoRepay":false,"instId":"BTC-USDT"}`: whole}},
			{"binance", trade.Futures, map[string]string{
				futures + "multiAssetsMargin?multiAssetsMargin=true": whole, futures + "feeBurn?feeBurn=true&symbol=BTCUSDT": whole,
				futures + "positionSide/dual?dualSidePosition=true": "", futures + "marginType?symbol=BTCUSDT&marginType=ISOLATED": "",
			}},
			{"bitget", trade.Futures, map[string]string{`POST api.bitget.com/api/v2/mix/account/set-all-leverage {"productType":"USDT-FUTURES","leverage":"2"}`: whole}},
			{"gate", trade.Futures, map[string]string{
				`POST api.gateio.ws/api/v4/unified/collateral_currencies {"collateral_type":1}`: whole,
			}},
		} {
			n := scopedNode(t, c.profile)
			for request := range c.requests {
				n.expect(request, "")
			}
			n.limitTo(c.market, risk.Limit{})
			for request, refusal := range c.requests {
				n.expect(request, refusal)
			}
		}
	})
}

func TestNoAccountModesLeavesOnlyTheSettingsOfASymbol(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const whole, futures = "setting of the whole account", "POST fapi.binance.com/fapi/v1/"
		for profile, requests := range map[string]map[string]string{
			"binance": {
				futures + "positionSide/dual?dualSidePosition=true":                whole,
				futures + "positionSide/dual?dualSidePosition=true&symbol=BTCUSDT": whole, // Binance ignores the symbol
				futures + "marginType?symbol=BTCUSDT&marginType=ISOLATED":          "",
			},
			"bybit": {
				atBybit + `account/set-margin-mode {"setMarginMode":"ISOLATED_MARGIN"}`:            whole,
				atBybit + `position/switch-mode {"category":"linear","coin":"USDT","mode":3}`:      whole,
				atBybit + `position/switch-mode {"category":"linear","symbol":"BTCUSDT","mode":3}`: "",
			},
			"bingx": {"POST open-api.bingx.com/openApi/swap/v1/positionSide/dual?dualSidePosition=true&symbol=BTC-USDT": whole},
		} {
			n := scopedNode(t, profile)
			n.limitTo(trade.Futures, risk.Limit{NoAccountModes: true})
			for request, refusal := range requests {
				n.expect(request, refusal)
			}
		}
	})
}

func TestABotCancelsNoOrderOfTheOwnerInAnotherMarket(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const atBitget = "POST api.bitget.com/api/v2/"
		for profile, requests := range map[string][2]string{ // for spot and for futures
			"binance": {"DELETE api.binance.com/api/v3/openOrders?symbol=BTCUSDT", "DELETE fapi.binance.com/fapi/v1/algoOpenOrders?symbol=BTCUSDT"},
			"bybit": {
				atBybit + `order/cancel {"category":"spot","symbol":"BTCUSDT","orderId":"1"}`,
				atBybit + `order/cancel-batch {"category":"linear","request":[{"symbol":"BTCUSDT","orderId":"1"}]}`,
			},
			"okx":    {atOKX + `trade/cancel-order {"ordId":"1","instId":"BTC-USDT"}`, atOKX + `trade/cancel-batch-orders [{"ordId":"1","instId":"BTC-USDT-SWAP"}]`},
			"bitget": {atBitget + `spot/trade/cancel-symbol-order {"symbol":"BTCUSDT"}`, atBitget + `mix/order/cancel-plan-order {"symbol":"BTCUSDT"}`},
			"gate":   {"DELETE api.gateio.ws/api/v4/spot/price_orders?market=BTC_USDT", "DELETE api.gateio.ws/api/v4/futures/usdt/price_orders?contract=BTC_USDT"},
			"kucoin": {"DELETE api.kucoin.com/api/v1/hf/orders?symbol=BTC-USDT", "DELETE api-futures.kucoin.com/api/v1/stopOrders?symbol=XBTUSDTM"},
		} {
			n := scopedNode(t, profile)
			for i, market := range []trade.MarketKind{trade.Spot, trade.Futures} {
				n.limitTo(market, risk.Limit{})
				n.expect(requests[i], "")
				n.expect(requests[1-i], "may not cancel")
				n.expect(strings.NewReplacer("BTC", "SOL", "XBT", "SOL").Replace(requests[i]), "may not cancel")
			}
			afterHalt := n.Canceller(&access.Request{Evidence: n.bot}, Account{Credential: n.credential, Profile: n.profile})
			if status, _, err := afterHalt(t.Context(), n.ownCall(n.written(requests[0]))); status != http.StatusOK {
				t.Errorf("%s: a halt does not cancel it: %d, %v", profile, status, err)
			}
		}
	})
}
