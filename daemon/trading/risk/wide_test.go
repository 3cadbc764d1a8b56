package risk_test

import (
	"bytes"
	"context"
	"errors"
	"regexp"
	"testing"

	"warder/daemon/core/upgrade"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/internal/testkit/memnet"
	"warder/internal/version"
	"warder/keystore/kv"
)

// upgrade switches on all features of this release.
func (e *exchange) upgrade() {
	e.t.Helper()
	if err := e.db.Update(e.t.Context(), func(tx *kv.Tx) error { return upgrade.InitCluster(tx, version.Current()) }); err != nil {
		e.t.Fatal(err)
	}
}

// stored returns the ledger's record as the nodes share it.
func (e *exchange) stored() (text []byte) {
	e.t.Helper()
	err := e.db.View(context.Background(), func(tx *kv.Tx) error {
		value, _, err := tx.Get(kv.K("trading-account", "trading", "binance"))
		text = bytes.Clone(value)
		return err
	})
	if err != nil {
		e.t.Fatal(err)
	}
	return text
}

func coins(side string, qty money.Amount) trade.OrderFacts {
	return with(spot(side, 0), func(o *trade.OrderFacts) { o.Qty = qty })
}

func TestCheapCoinsCanBeSoldAgain(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct{ qty, price, value string }{{"150000000000", "0.000000001", "150"}, {"1000000000000000", "0.000000000001", "1000"}} {
			e, _ := openExchange(t)
			e.upgrade()
			e.exactPrice = amount(t, c.price)
			n, qty := e.node(), amount(t, c.qty)
			e.limit(n, risk.Limit{MaxPosition: amount(t, c.value)})
			e.trade(n, coins("buy", qty))
			e.status(n)
			n = e.node() // knows only what is stored
			e.refuse(n, coins("buy", money.Int(1e6)), "of which "+c.value+" is held")
			e.refuse(n, coins("sell", qty.Add(qty)), "it has "+c.qty+" of BTCUSDT")
			e.trade(n, coins("sell", qty))
			if s := e.status(n); len(s.Coins)+len(s.Positions) != 0 {
				t.Errorf("after the sale: %v, %v", s.Coins, s.Positions)
			}
		}
	})
}

// Release 0.2.0 reads the amounts of an account only as whole numbers, and those of a limit only up to 92 billion with eight decimals.
func TestWideAmountsWaitForTheirFeature(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		e.exactPrice = amount(t, "0.000000001")
		n, qty := e.node(), money.Int(150e9)
		for _, l := range []risk.Limit{
			{MaxValue: qty}, {Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: qty}},
			{BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MinPrice: e.exactPrice}}},
		} {
			l.Credential, l.Symbols = binance, []string{"BTCUSDT"}
			if _, err := n.SetLimit(t.Context(), l, nil); !errors.Is(err, upgrade.ErrFeatureOff) {
				t.Errorf("%+v: got %v", l, err)
			}
		}
		if _, err := n.Ledger().Assign(t.Context(), binance, bot("one"), "BTCUSDT", qty); !errors.Is(err, book.ErrWideAmount) {
			t.Errorf("assigning: got %v", err)
		}
		e.limit(n, risk.Limit{MaxPosition: money.Int(150)})
		e.trade(n, coins("buy", qty))
		e.status(n)
		e.refuse(e.node(), coins("buy", money.Int(1e6)), "of which 150 is held")
		if text := e.stored(); !bytes.Contains(text, []byte(`"value":15000000000`)) || regexp.MustCompile(`"(qty|value|filled|cost)":"`).Match(text) {
			t.Errorf("release 0.2.0 cannot read %s", text)
		}
		e.upgrade()
		e.trade(e.node(), coins("sell", qty))
	})
}
