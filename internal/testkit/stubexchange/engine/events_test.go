package engine_test

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

func (a account) balance(wallet, asset string) float64 {
	return a.Holding(engine.Instrument{Wallet: wallet, Base: asset})
}

func TestFeeInThirdCoin(t *testing.T) {
	a := newAccount(t)
	a.SetAssetPrice("BNB", 500)
	a.SetFeeAsset("BNB")
	if o := a.place(engine.Order{Instrument: spot, Side: engine.Buy, Qty: 0.01}); o.FeeAsset != "BTC" {
		t.Errorf("without BNB, the fee was paid in %s", o.FeeAsset)
	}
	a.SetBalance("", "BNB", 1)
	a.SetBalance("", "BTC", 0)
	a.place(engine.Order{Instrument: spot, Side: engine.Buy, Qty: 0.01})
	if coins, left := a.Holding(spot), a.balance("", "BNB"); coins != 0.01 || left != 0.999 {
		t.Errorf("got %v BTC and %v BNB, want 0.01 and 0.999", coins, left)
	}
}

func TestSavingsRewardsAndSplitsAreInTheLedger(t *testing.T) {
	a := newAccount(t)
	stop := a.place(engine.Order{Instrument: spot, Side: engine.Sell, Qty: 1, Trigger: 45000})
	a.Save("", "USDT", 300)
	a.Reward("", "ODD", 7)
	a.Split("BTC", 10)
	var got []string
	for _, e := range a.Ledger("", time.Time{}) {
		got = append(got, string(e.Cause)+" "+engine.Format(e.Amount)+" "+e.Asset)
	}
	if want := []string{"savings -300 USDT", "reward 7 ODD", "split -10 BTC", "split 100 BTC"}; !slices.Equal(got, want) {
		t.Errorf("got the entries %q, want %q", got, want)
	}
	if equity, saved := a.Equity(""), a.balance(engine.SavingsWallet, "USDT"); equity != 599700 || saved != 300 {
		t.Errorf("got the equity %v and the savings %v, want 599700 and 300", equity, saved)
	}
	if o, _ := a.Find(engine.Filter{ID: stop.ID}); o.Status != engine.Canceled {
		t.Errorf("after the split, the stop is %s", o.Status)
	}
}

func TestDelistingKeepsTheBalance(t *testing.T) {
	a, odd := newAccount(t), engine.Instrument{Market: "spot", Symbol: "ODDUSDT", Base: "ODD", Quote: "USDT"}
	a.SetAssetPrice("ODD", 2)
	a.List(odd)
	if _, err := a.TradeByHand(odd, engine.Buy, 5); err != nil || a.Tickers("spot")["ODDUSDT"] != 2 {
		t.Fatalf("got %v and the prices %v", err, a.Tickers("spot"))
	}
	a.place(engine.Order{Instrument: odd, Side: engine.Sell, Qty: 5, Price: 3})
	a.Delist("ODD")
	_, err := a.Instrument("spot", "ODDUSDT")
	if open := a.Open(engine.Filter{}); !errors.Is(err, engine.ErrUnknownSymbol) || len(a.Tickers("spot")) != 1 || len(open) > 0 || a.Holding(odd) != 5 {
		t.Errorf("got %v, the prices %v, the orders %v and %v coins", err, a.Tickers("spot"), open, a.Holding(odd))
	}
}

func TestPositionsLag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		a.SetPositionLag(5 * time.Second)
		a.place(engine.Order{Instrument: linear, Side: engine.Buy, Qty: 3})
		if shown := a.Positions(); len(shown) > 0 || a.Holding(linear) != 3 {
			t.Errorf("at once, got %v and the holding %v", shown, a.Holding(linear))
		}
		time.Sleep(5 * time.Second)
		a.place(engine.Order{Instrument: linear, Side: engine.Sell, Qty: 3})
		if shown := a.Positions(); len(shown) != 1 || shown[0].Qty != 3 || a.Holding(linear) != 0 {
			t.Errorf("just after the sale, got %v and the holding %v", shown, a.Holding(linear))
		}
	})
}
