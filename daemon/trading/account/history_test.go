package account_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// wantFills checks the recent orders with fills, such as "BTCUSDT buy 2 client-id". want must be sorted.
func (x stubAccount) wantFills(t *testing.T, symbols []string, want ...string) {
	t.Helper()
	orders, err := x.RecentOrders(t.Context(), symbols, time.Now().Add(-time.Minute))
	var got []string
	for _, o := range orders {
		if o.Filled.Sign() > 0 {
			got = append(got, fmt.Sprintf("%s %s %g %s", o.Symbol, o.Side, o.Filled.Float64(), o.ClientID))
			if o.ID == "" || o.Created.IsZero() || !o.Ended || o.Derived {
				t.Errorf("got %+v, want a plain order that has ended, with an ID and a time", o)
			}
		}
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		t.Errorf("got the fills %q, %v; want %q", got, err, want)
	}
	if later, err := x.RecentOrders(t.Context(), symbols, time.Now().Add(time.Minute)); err != nil || len(later) > 0 {
		t.Errorf("got older orders: %+v, %v", later, err)
	}
}

// wantOutflows checks the outflows, such as "2 BTC". want must be sorted.
func (x stubAccount) wantOutflows(t *testing.T, want ...string) {
	t.Helper()
	since := time.Now().Add(-time.Minute)
	outflows, err := x.Outflows(t.Context(), since)
	var got []string
	for _, o := range outflows {
		got = append(got, fmt.Sprintf("%g %s", o.Amount.Float64(), o.Asset))
		if o.ID == "" || o.Time.IsZero() != (x.Profile.Name == "alpaca") {
			t.Errorf("got %+v, want an ID and a time", o)
		}
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		t.Errorf("got the outflows %q, %v; want %q", got, err, want)
	}
	if again, err := x.Outflows(t.Context(), since); err != nil || !slices.Equal(again, outflows) {
		t.Errorf("a second reading has %+v, %v; want %+v", again, err, outflows)
	}
}

func TestBinanceHistory(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "binance", "production")
		x.books.SetStrict()
		x.place(t, "spot", "BTCUSDT", engine.Order{Side: engine.Buy, Qty: 0.5, ClientID: "a"})
		x.place(t, "spot", "ETHBTC", engine.Order{Side: engine.Buy, Qty: 1, ClientID: "b"})
		x.place(t, "spot", "ETHUSDT", engine.Order{Side: engine.Buy, Qty: 1, ClientID: "not-asked-for"})
		x.place(t, "um", "BTCUSDT", engine.Order{Side: engine.Sell, Qty: 1, ClientID: "c"})
		x.replaced["fapi/v1/allOrders?symbol=ETHBTC"] = fixedAnswer{400, `{"code":-1121,"msg":"Invalid symbol."}`}
		x.wantFills(t, []string{"BTC/USDT", "ETHBTC"}, "BTCUSDT buy 0.5 a", "BTCUSDT sell 1 c", "ETHBTC buy 1 b")
		x.wantFills(t, nil)

		x.stub.Withdraw("binance", "BTC", 2)
		x.books.Deposit("um", "USDT", -300)
		x.books.Deposit("um", "USDT", 700)
		x.wantOutflows(t, "2 BTC", "300 USD")
		if _, err := x.Keys(t.Context()); !errors.Is(err, account.ErrUnsupported) {
			t.Errorf("the keys: got %v, want %v", err, account.ErrUnsupported)
		}
	})
}

func TestRecentOrdersOfEachExchange(t *testing.T) {
	for _, c := range []struct {
		exchange, environment string
		setting               [2]string
		clientID              string
		markets               []string // each followed by a symbol
	}{
		{"bybit", "production", [2]string{}, "c1", []string{"spot ETHUSDT", "linear BTCUSDT", "linear BTCPERP", "inverse BTCUSD"}},
		{"okx", "production", [2]string{}, "c1", []string{"SPOT ETH-USDT", "MARGIN BTC-USDT", "SWAP BTC-USDT-SWAP", "FUTURES BTC-USDT-361226"}},
		{"bitget", "production", [2]string{}, "c1", []string{"SPOT ETHUSDT", "USDT-FUTURES BTCUSDT", "USDC-FUTURES BTCPERP", "COIN-FUTURES BTCUSD"}},
		{"bitget", "demo", [2]string{"account", "unified"}, "c1", []string{"SPOT ETHBTC", "MARGIN ETHUSDT", "USDT-FUTURES BTCUSDT", "USDC-FUTURES BTCPERP", "COIN-FUTURES BTCUSD"}},
		{"bitvavo", "production", [2]string{}, "c1", []string{"spot ETH-USDC"}},
		{"coinbase", "production", [2]string{}, "c1", []string{"spot ETH-USDT"}},
		{"cryptocom", "uat", [2]string{}, "c1", []string{"spot ETH_USDT"}},
		{"gate", "production", [2]string{}, "t-1", []string{"spot ETH_USDT", "usdt BTC_USDT"}},
		{"hyperliquid", "production", [2]string{}, "0x01", []string{"spot UETH/USDC", "perpetuals BTC/USDC:USDC"}},
		{"kucoin", "production", [2]string{}, "c1", []string{"spot ETH-USDT", "futures XBTUSDTM"}},
		{"kucoin", "production", [2]string{"accountMode", "UNIFIED"}, "c1", []string{"spot ETH-USDT"}},
		{"kraken", "production", [2]string{}, "c1", []string{"spot ETHUSD"}},
		{"kraken-futures", "production", [2]string{}, "c1", []string{"futures PF_ETHUSD", "futures PI_XBTUSD"}},
		{"alpaca", "paper", [2]string{}, "c1", []string{"shares AAPL"}},
		{"schwab", "live", [2]string{}, "", []string{"shares AAPL"}},
		{"tradestation", "sim", [2]string{}, "", []string{"shares AAPL"}},
	} {
		t.Run(c.exchange+c.setting[1], func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				x := openStub(t, c.exchange, c.environment)
				x.books.Set(c.setting[0], c.setting[1])
				var symbols, want []string
				for _, text := range c.markets {
					market, symbol, _ := strings.Cut(text, " ")
					x.place(t, market, symbol, engine.Order{Side: engine.Sell, Qty: 2, ClientID: c.clientID, Extra: map[string]string{"clOrdId": c.clientID}})
					want = append(want, symbol+" sell 2 "+c.clientID)
				}
				if c.exchange == "kucoin" {
					symbols = []string{"ETH/USDT"}
				}
				if c.exchange == "bitvavo" {
					symbols = []string{"ETH/USDC"}
				}
				slices.Sort(want)
				x.wantFills(t, symbols, want...)
			})
		})
	}
}

// The wallet also gets a deposit and a trade, which are no outflows.
func TestOutflowsOfEachExchange(t *testing.T) {
	for _, c := range []struct {
		exchange, environment string
		setting               [2]string
		asset, wallet         string
	}{
		{"bybit", "production", [2]string{}, "USDT", "UNIFIED"},
		{"okx", "production", [2]string{}, "USDT", ""},
		{"bitget", "production", [2]string{}, "USDT", "USDT-FUTURES"},
		{"bitget", "production", [2]string{"account", "unified"}, "USDT", "SPOT"},
		{"gate", "production", [2]string{}, "USDT", "usdt"},
		{"hyperliquid", "production", [2]string{}, "USDC", "spot"},
		{"hyperliquid", "testnet", [2]string{"abstraction", "unifiedAccount"}, "USDC", "spot"},
		{"kucoin", "production", [2]string{}, "USDT", "futures"},
		{"kucoin", "production", [2]string{"accountMode", "UNIFIED"}, "USDT", "futures"},
		{"kraken", "production", [2]string{}, "USD", ""},
		{"kraken-futures", "production", [2]string{}, "USD", "flex"},
		{"alpaca", "paper", [2]string{}, "USD", ""},
		{"schwab", "live", [2]string{}, "USD", ""},
	} {
		t.Run(c.exchange+c.setting[1], func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				x := openStub(t, c.exchange, c.environment)
				x.books.Set(c.setting[0], c.setting[1])
				traded := x.books.Instruments()[slices.IndexFunc(x.books.Instruments(), func(i engine.Instrument) bool { return i.Wallet == c.wallet })]
				x.place(t, traded.Market, traded.Symbol, engine.Order{Side: engine.Buy, Qty: 1})
				x.books.Deposit(c.wallet, c.asset, 700)
				x.books.Deposit(c.wallet, c.asset, -300)
				x.stub.Withdraw(c.exchange, c.asset, 50)
				want := []string{"300 " + c.asset, "50 " + c.asset}
				if c.exchange == "kucoin" && c.setting[0] == "" { // lists withdrawals only for one asset at a time
					want = want[:1]
				}
				x.wantOutflows(t, want...)
			})
		})
	}
}

func TestANewKeyIsListed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, exchange := range []string{"gate", "hyperliquid"} {
			x := openStub(t, exchange, "production")
			before, err := x.Keys(t.Context())
			if err != nil || len(before) != 1 {
				t.Fatalf("%s: got %+v, %v; want the bots' key", exchange, before, err)
			}
			x.stub.AddKey(exchange, "new\nkey")
			after, err := x.Keys(t.Context())
			if err != nil || len(after) != 2 || after[1] != before[0] || after[0].Name != "new key" || after[0].ID == before[0].ID {
				t.Errorf("%s: got %+v, %v after %+v", exchange, after, err, before)
			}
		}
		x := openStub(t, "gate", "production")
		x.replaced["main_keys"] = fixedAnswer{403, `{"label":"FORBIDDEN"}`}
		if _, err := x.Keys(t.Context()); !errors.Is(err, account.ErrNoAccess) {
			t.Errorf("got %v, want %v", err, account.ErrNoAccess)
		}
		x.replaced["main_keys"] = fixedAnswer{200, `{"name":"only","key":"c5dc*****","created_at":1753030929}`}
		if keys, err := x.Keys(t.Context()); err != nil || len(keys) != 1 || keys[0].Name != "only" {
			t.Errorf("one key without a list: got %+v, %v", keys, err)
		}
		x.replaced["main_keys"] = fixedAnswer{200, `[{"name":"without a key"}]`}
		_, err := x.Keys(t.Context())
		wantError(t, err, "id is missing")
	})
}

func TestWhatAnExchangeDoesNotTell(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		_, ordersErr := openStub(t, "bitstamp", "production").RecentOrders(t.Context(), nil, time.Now())
		_, outflowsErr := openStub(t, "tradestation", "sim").Outflows(t.Context(), time.Now())
		if !errors.Is(ordersErr, account.ErrUnsupported) || !errors.Is(outflowsErr, account.ErrUnsupported) {
			t.Errorf("got %v and %v, want %v", ordersErr, outflowsErr, account.ErrUnsupported)
		}
	})
}

func TestLiquidationsAndOrdersOfStopsAreMarked(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct{ exchange, request, answer, liquidation, stop string }{
			{"bybit", "history?category=inverse", `{"retCode":0,"result":{"list":[{"orderId":"1","symbol":"A","side":"Sell","qty":"1","cumExecQty":"1",%s}]}}`,
				`"createType":"CreateByLiq"`, `"stopOrderType":"PartialStopLoss"`},
			{"okx", "history?instType=SWAP", `{"code":"0","data":[{"ordId":"1","instId":"A","side":"sell","sz":"1",%s}]}`, `"category":"adl"`, `"source":"7"`},
			{"bitget", "history?productType=USDT", `{"code":"00000","data":{"entrustedList":[{"orderId":"1","symbol":"A","side":"sell","size":"1","baseVolume":"1",%s}]}}`,
				`"orderSource":"liquidation"`, `"orderSource":"pos_loss_market"`},
			{"bitget", "history-orders?category=USDT", `{"code":"00000","data":{"list":[{"orderId":"1","symbol":"A","side":"sell","qty":"1",%s}]}}`,
				`"execType":"reduce"`, `"delegateType":"plan_market"`},
			{"gate", "orders_timerange", `[{"id":1,"contract":"A","size":-1,%s}]`, `"is_liq":true`, `"text":"ao-7"`},
			{"kraken", "ClosedOrders", `{"result":{"closed":{"O1":{"descr":{"pair":"A","type":"sell"},"vol":"1",%s}}}}`, `"misc":"liquidated"`, `"refid":"O2"`},
			{"kraken-futures", "v3/orders",
				`{"elements":[{"event":{"OrderPlaced":{"order":{"uid":"1","tradeable":"A","direction":"Sell","quantity":"0","filled":"1",%s}}}}]}`,
				`"orderType":"PartialLiquidation"`, `"orderType":"Stop"`},
		} {
			x := openStub(t, c.exchange, "production")
			x.replaced[c.request] = fixedAnswer{200, fmt.Sprintf(c.answer, c.liquidation)}
			if got, err := x.ForcedOrders(t.Context(), account.Filter{}, time.Now()); err != nil || len(got) != 1 {
				t.Errorf("%s with %s: got %+v, %v; want a forced order", c.exchange, c.liquidation, got, err)
			}
			if got, _ := x.RecentFills(t.Context(), account.Filter{}, time.Now()); len(got) != 1 || !got[0].Forced {
				t.Errorf("%s with %s: the fills are %+v", c.exchange, c.liquidation, got)
			}
			x.replaced[c.request] = fixedAnswer{200, fmt.Sprintf(c.answer, c.stop)}
			if got, err := x.RecentOrders(t.Context(), nil, time.Now()); err != nil || len(got) != 1 || !got[0].Derived || got[0].Forced {
				t.Errorf("%s with %s: got %+v, %v; want a derived order", c.exchange, c.stop, got, err)
			}
		}
	})
}

func TestAFailedPartOfTheHistoryHidesNoOtherPart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x, since := openStub(t, "binance", "production"), time.Now().Add(-time.Minute)
		x.place(t, "spot", "BTCUSDT", engine.Order{Side: engine.Buy, Qty: 0.5})
		x.stub.Withdraw("binance", "BTC", 2)
		isFailure := func(err error) bool {
			return err != nil && !errors.Is(err, account.ErrUnsupported) && !errors.Is(err, account.ErrNoAccess)
		}
		x.replaced["fapi"] = fixedAnswer{503, "busy"}
		if orders, err := x.RecentOrders(t.Context(), []string{"BTCUSDT"}, since); len(orders) != 1 || !isFailure(err) {
			t.Errorf("got %+v, %v; want the spot order and a failure", orders, err)
		}
		if outflows, err := x.Outflows(t.Context(), since); len(outflows) != 1 || !isFailure(err) {
			t.Errorf("got %+v, %v; want the withdrawal and a failure", outflows, err)
		}
		clear(x.replaced)
		x.replaced["binance.com"] = fixedAnswer{401, `{"code":-2015}`}
		_, ordersErr := x.RecentOrders(t.Context(), []string{"BTCUSDT"}, since)
		if _, err := x.Outflows(t.Context(), since); !errors.Is(err, account.ErrNoAccess) || !errors.Is(ordersErr, account.ErrNoAccess) {
			t.Errorf("got %v and %v, want %v", ordersErr, err, account.ErrNoAccess)
		}
	})
}

func TestConversionsAndStakingAreNoOutflows(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct{ exchange, request, answer string }{
			{"binance", "income", `[{"incomeType":"AUTO_EXCHANGE","asset":"USDT","income":"-5"},{"incomeType":"TRANSFER","asset":"USDT","income":"-7"}]`},
			{"kraken", "Ledgers", `{"result":{"ledger":{"A":{"type":"transfer","subtype":"spottostaking","asset":"ZUSD","amount":"-5","fee":"0"},
			"B":{"type":"earn","asset":"ZUSD","amount":"-6","fee":"0"},"C":{"type":"withdrawal","asset":"ZUSD","amount":"-7","fee":"0"}}}}`},
		} {
			x := openStub(t, c.exchange, "production")
			x.replaced[c.request] = fixedAnswer{200, c.answer}
			if got, err := x.Outflows(t.Context(), time.Now()); err != nil || len(got) != 1 || got[0].Amount != money.Int(7) {
				t.Errorf("%s: got %+v, %v; want one outflow of 7", c.exchange, got, err)
			}
		}
	})
}
