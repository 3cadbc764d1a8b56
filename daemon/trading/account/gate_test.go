package account_test

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

func TestGateCancelsAllKindsOfOrdersInEachEnvironment(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, environment := range []string{"production", "eu", "testnet"} {
			x := openStub(t, "gate", environment)
			lists := map[string][]string{"spot": {engine.Plain, "price_orders", "pov_orders"}, "usdt": {engine.Plain, "price_orders", "trail", "chase"}}
			if environment == "eu" {
				delete(lists, "usdt")
			}
			for market, names := range lists {
				for _, list := range names {
					x.place(t, market, "测试币_USDT", engine.Order{List: list, Side: engine.Buy, Qty: 1, Trigger: 60000})
				}
			}
			_, err := x.CancelOpen(t.Context(), account.Filter{})
			if open := x.books.Open(engine.Filter{}); err != nil || len(open) > 0 {
				t.Errorf("%s: %v; these orders are open: %+v", environment, err, open)
			}
		}
	})
}

func TestGateReadsAllPagesOfOrders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "gate", "production")
		x.place(t, "spot", "ETH_USDT", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
		for range 101 {
			x.place(t, "spot", "BTC_USDT", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
			x.place(t, "usdt", "BTC_USDT", engine.Order{Side: engine.Buy, Qty: 1, Price: 1})
		}
		if open, err := x.OpenOrders(t.Context(), account.Filter{}); err != nil || len(open) != 203 {
			t.Errorf("got %d orders, %v; want 203", len(open), err)
		}
	})
}

func TestGateFollowsAStopToTheOrderThatItPlaces(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "gate", "production")
		id := x.place(t, "spot", "BTC_USDT", engine.Order{List: "price_orders", SuccessorList: engine.Plain, Side: engine.Sell, Qty: 0.01, Trigger: 45000})
		x.stub.Market().SetAssetPrice("BTC", 40000)
		stop, err := x.LookUp(t.Context(), "spot-stops", "BTC_USDT", id)
		if err != nil || !stop.Ended || !stop.Filled.IsZero() {
			t.Fatalf("the stop: got %+v, %v", stop, err)
		}
		sale, err := x.LookUp(t.Context(), stop.SuccessorList, "BTC_USDT", stop.Successor)
		if err != nil || !sale.Ended || sale.Filled != money.FromUnits(0.01e8) || !sale.Fee.IsZero() || sale.QuoteFee != sale.Cost.Div(money.Int(1000), money.Down) || sale.Cost.IsZero() {
			t.Errorf("the sale: got %+v, %v", sale, err)
		}
		for _, list := range []string{"spot", "spot-stops"} {
			if recent, err := x.Recent(t.Context(), list, "BTC_USDT", time.Now().Add(-time.Hour)); err != nil || len(recent) != 1 {
				t.Errorf("recent orders in %s: got %+v, %v", list, recent, err)
			}
			if _, err := x.LookUp(t.Context(), list, "BTC_USDT", "99"); !errors.Is(err, account.ErrNotFound) {
				t.Errorf("an unknown order in %s: got %v", list, err)
			}
		}
	})
}

func TestGateReadsFractionsOfContracts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "gate", "production")
		x.place(t, "usdt", "ETH_USDT", engine.Order{Side: engine.Sell, Qty: 0.9})
		x.place(t, "usdt", "ETH_USDT", engine.Order{Side: engine.Sell, Qty: 0.5, Price: 3000})
		x.place(t, "usdt", "ETH_USDT", engine.Order{List: "price_orders", Side: engine.Sell, Qty: 0.5, Trigger: 2000})
		x.wantPositions(t, "sell 0.9")
		open, err := x.OpenOrders(t.Context(), account.Filter{})
		if err != nil || len(open) != 2 {
			t.Fatalf("got %+v, %v; want two orders", open, err)
		}
		for _, o := range open {
			if o.Qty != money.FromUnits(0.5e8) || o.Side != "sell" || !o.Filled.IsZero() || o.QtyInCoins {
				t.Errorf("got %+v, want a sale of 0.5 contracts", o)
			}
		}
	})
}

func TestGateEquityIgnoresTransfers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "gate", "production")
		x.place(t, "usdt", "BTC_USDT", engine.Order{Side: engine.Buy, Qty: 200}) // worth 1,000, for a fee of 1
		x.stub.Market().SetAssetPrice("BTC", 45000)
		x.books.Deposit("usdt", "USDT", 5000)
		if equity, err := x.Equity(t.Context(), account.Filter{}); err != nil || equity.Value != money.Int(-101) {
			t.Errorf("got %+v, %v; want -101", equity, err)
		}
	})
}

// Gate signs the path without its percent-encoding.
func TestGateAcceptsTheSignatureOfAPathThatIsNotASCII(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "gate", "production")
		call, err := x.Profile.Parse(wire.Request{Method: "POST", URL: "https://api.gateio.ws/api/v4/futures/usdt/positions/%E5%B8%81_USDT/leverage?leverage=3"})
		if err != nil {
			t.Fatal(err)
		}
		if status, body, err := x.Send(t.Context(), broker.LeasedCall{Call: call}); err != nil || status != http.StatusOK {
			t.Errorf("got %d, %s, %v", status, body, err)
		}
	})
}
