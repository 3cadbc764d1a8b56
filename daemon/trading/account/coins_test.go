package account_test

import (
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

func TestBalancesAndAccountIDs(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ exchange, environment, market, symbol, setting, value string }{
		{"binance", "production", "spot", "BTCUSDT", "", ""},
		{"bybit", "production", "spot", "BTCUSDT", "", ""},
		{"okx", "production", "SPOT", "BTC-USDT", "", ""},
		{"kraken", "production", "spot", "XBTUSD", "", ""},
		{"gate", "production", "spot", "BTC_USDT", "", ""},
		{"mexc", "production", "spot", "BTCUSDT", "", ""},
		{"bingx", "production", "spot", "BTC-USDT", "", ""},
		{"htx", "production", "spot", "btcusdt", "", ""},
		{"htx", "bittrade", "spot", "btcusdt", "", ""},
		{"bitget", "production", "SPOT", "BTCUSDT", "", ""},
		{"bitget", "production", "SPOT", "BTCUSDT", "account", "unified"},
		{"kucoin", "production", "spot", "BTC-USDT", "", ""},
		{"kucoin", "production", "spot", "BTC-USDT", "accountMode", "UNIFIED"},
		{"alpaca", "live", "crypto", "BTC/USD", "", ""},
		{"alpaca", "live", "shares", "AAPL", "", ""},
	} {
		t.Run(c.exchange+" "+c.symbol+" "+c.value, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				a := openStub(t, c.exchange, c.environment)
				a.books.Set(c.setting, c.value)
				i, err := a.books.Instrument(c.market, c.symbol)
				if err != nil {
					t.Fatal(err)
				}
				a.books.SetBalance(i.Wallet, i.Base, 1.5)
				a.books.Reward(i.Wallet, "币安", 3)
				a.books.Rest(engine.Order{Instrument: i, Side: engine.Sell, Qty: 1, Price: 1e6})
				asset := a.Profile.AssetOf(c.symbol)
				if got, err := a.Balances(t.Context(), []string{asset, "NONE"}); err != nil || len(got) != 1 || got[asset] != money.FromUnits(1.5e8) {
					t.Errorf("the balances are %v, %v", got, err)
				}
				if id, err := a.AccountID(t.Context()); err != nil || id == "" {
					t.Errorf("the account's ID is %q, %v", id, err)
				}
				if _, err := a.Flows(t.Context(), account.Filter{}, time.Now().Add(-time.Hour)); err != nil {
					t.Errorf("a coin with an unusual name has failed the flows: %v", err)
				}
			})
		})
	}
}

func TestSavingsStayInTheBalance(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		for _, exchange := range []string{"binance", "kraken"} {
			a := openStub(t, exchange, "production")
			wallet := a.books.Instruments("spot")[0].Wallet
			a.books.Save(wallet, "BTC", 4)
			a.books.SetBalance(wallet, "LDO", 2)
			if got, err := a.Balances(t.Context(), []string{"BTC", "LDO"}); err != nil || got["BTC"] != money.Int(10) || got["LDO"] != money.Int(2) {
				t.Errorf("%s: got %v, %v", exchange, got, err)
			}
		}
	})
}

func TestSplitAtAlpaca(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		a := openStub(t, "alpaca", "live")
		a.books.Deposit("", "USD", 5)
		a.stub.Market().Split("AAPL", 10)
		got, err := a.Splits(t.Context(), time.Now().Add(-time.Hour))
		if err != nil || len(got) != 1 || got[0] != (trade.Split{ID: got[0].ID, Asset: "AAPL", Old: money.Int(10), New: money.Int(100)}) {
			t.Errorf("got %v, %v", got, err)
		}
	})
}
