package account_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// openBitget returns a classic or a unified account.
func openBitget(t *testing.T, kind, environment string) stubAccount {
	t.Helper()
	x := openStub(t, "bitget", environment)
	x.books.Set("account", kind)
	return x
}

func TestBitgetCancelsAllKindsOfOrdersInEachEnvironment(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		futures, unified := []string{engine.Plain, "normal_plan", "track_plan", "profit_loss"}, []string{engine.Plain, "strategy"}
		for kind, lists := range map[string]map[string][]string{
			"classic": {"SPOT": {engine.Plain, "plan", "tpsl"}, "USDT-FUTURES": futures, "USDC-FUTURES": futures, "COIN-FUTURES": futures},
			"unified": {"SPOT": unified, "MARGIN": unified, "USDT-FUTURES": unified, "USDC-FUTURES": unified, "COIN-FUTURES": unified},
		} {
			for _, environment := range []string{"production", "demo"} {
				x := openBitget(t, kind, environment)
				for market, names := range lists {
					for _, list := range names {
						o := engine.Order{List: list, Side: engine.Buy, Qty: 1, Trigger: 60000}
						if list == "profit_loss" {
							o.Extra = map[string]string{"planType": "pos_loss"}
						}
						x.place(t, market, "测试币USDT", o)
					}
				}
				symbols, err := x.CancelOpen(t.Context(), account.Filter{})
				if open := x.books.Open(engine.Filter{}); err != nil || len(open) > 0 || !slices.Equal(symbols, []string{"测试币USDT"}) {
					t.Errorf("%s, %s: got %q, %v; these orders are open: %+v", kind, environment, symbols, err, open)
				}
			}
		}
	})
}

func TestBitgetFollowsAStopToTheOrderThatItPlaces(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for kind, lists := range map[string][2]string{"classic": {"plan", "spot-plans"}, "unified": {"strategy", "unified-stops"}} {
			x := openBitget(t, kind, "production")
			stop := engine.Order{List: lists[0], SuccessorList: engine.Plain, Side: engine.Sell, Qty: 0.01, Trigger: 45000}
			fired := x.place(t, "SPOT", "BTCUSDT", stop)
			x.stub.Market().SetAssetPrice("BTC", 40000)
			stop.Trigger = 30000
			cancelled := x.place(t, "SPOT", "BTCUSDT", stop)
			for range 100 { // a page of newer stops
				x.place(t, "SPOT", "BTCUSDT", stop)
			}
			x.books.Cancel(engine.Filter{})
			if got, err := x.LookUp(t.Context(), lists[1], "BTCUSDT", cancelled); err != nil || !got.Ended || got.Successor != "" {
				t.Errorf("%s, the cancelled stop: got %+v, %v", kind, got, err)
			}
			got, err := x.LookUp(t.Context(), lists[1], "BTCUSDT", fired)
			if err != nil || !got.Ended || !got.Filled.IsZero() {
				t.Fatalf("%s, the stop that has fired: got %+v, %v", kind, got, err)
			}
			sale, err := x.LookUp(t.Context(), got.SuccessorList, "BTCUSDT", got.Successor)
			if err != nil || !sale.Ended || sale.Filled != money.FromUnits(0.01e8) || !sale.Fee.IsZero() || sale.QuoteFee != money.FromUnits(0.45e8) || sale.FeesUnknown {
				t.Errorf("%s, the sale: got %+v, %v", kind, sale, err)
			}
			for _, list := range []string{lists[1], got.SuccessorList} {
				if _, err := x.LookUp(t.Context(), list, "BTCUSDT", "999"); !errors.Is(err, account.ErrNotFound) {
					t.Errorf("an unknown order in %s: got %v", list, err)
				}
			}
		}
	})
}

func TestBitgetReadsHedgedPositionsAndTransfers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for kind, mode := range map[string]string{"classic": "USDT-FUTURES hedge_mode", "unified": "unified hedge_mode"} {
			x := openBitget(t, kind, "production")
			if err := x.books.SetHedge(true); err != nil {
				t.Fatal(err)
			}
			if modes, err := x.Modes(t.Context()); err != nil || !slices.Contains(modes, mode) {
				t.Errorf("%s: got the modes %q, %v", kind, modes, err)
			}
			before, _ := x.Equity(t.Context(), account.Filter{})
			x.place(t, "USDT-FUTURES", "ETHUSDT", engine.Order{Side: engine.Buy, PositionSide: engine.Long, Qty: 2})
			x.place(t, "USDC-FUTURES", "BTCPERP", engine.Order{Side: engine.Sell, PositionSide: engine.Short, Qty: 0.1})
			x.place(t, "USDT-FUTURES", "ETHUSDT", engine.Order{Side: engine.Sell, PositionSide: engine.Long, Qty: 1, Price: 3000})
			x.books.Deposit("USDT-FUTURES", "USDT", -300)

			x.wantPositions(t, "buy 2", "sell 0.1")
			if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 1 || open[0].Effect != trade.Reduces || open[0].Side != "sell" {
				t.Errorf("%s: got %+v, %v; want one sale that reduces", kind, open, err)
			}
			if after, err := x.Equity(t.Context(), account.Filter{}); err != nil || before.Value.Sub(after.Value) != money.Int(310) || after.IncludesSpot != (kind == "unified") {
				t.Errorf("%s: the equity went from %+v to %+v, %v; want 300 and fees of 10 less", kind, before, after, err)
			}
			if flows, err := x.Flows(t.Context(), account.Filter{}, time.Now().Add(-time.Hour)); err != nil || !slices.Equal(flows, []trade.Flow{{Asset: "USDT", Amount: money.Int(-300)}}) {
				t.Errorf("%s: got the flows %+v, %v", kind, flows, err)
			}
		}
	})
}

func TestBitgetAndKrakenSayWhetherAKeyMayWithdraw(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, x := range []stubAccount{openBitget(t, "classic", "demo"), openBitget(t, "unified", "production"), openStub(t, "kraken", "production")} {
			for _, mayWithdraw := range []string{"", "yes"} {
				x.books.Set("may_withdraw", mayWithdraw)
				if rights, err := x.CheckKey(t.Context()); err != nil || !rights.IsKnown || rights.MayWithdraw != (mayWithdraw != "") {
					t.Errorf("%s, may withdraw %q: got %+v, %v", x.Profile.Name, mayWithdraw, rights, err)
				}
			}
		}
	})
}
