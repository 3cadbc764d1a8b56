package bots_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/symbol"
	"warder/internal/testkit/stubexchange/engine"
)

func TestPatternHoldsThePositionLimit(t *testing.T) {
	t.Parallel()
	tradesShares := func(e *exchange) bool { return e.profile.ShareCurrency != "" } // TestPatternsInCommands has the refusal
	forEachInVirtualTime(t, slices.DeleteFunc(loadExchanges(t), tradesShares), func(t *testing.T, f *fixture, e *exchange) {
		s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
		limit, quote := s.defaultLimit(), symbol.Parse(e.Symbols[0]).Quote
		limit.Symbols = []string{"*/" + quote, "*/" + quote + ":" + quote}
		s.setLimit(limit)
		instruments := slices.DeleteFunc(s.allowedInstruments(), func(i engine.Instrument) bool {
			market := strings.ToLower(i.Market)
			return i.Kind == engine.Inverse || strings.Contains(market, "margin") || strings.HasPrefix(market, "papi") || symbol.Parse(i.Symbol).Rest != ""
		})
		first, last := instruments[0], instruments[len(instruments)-1]
		if a := s.buy(first, 600, 0.01); !a.isAdmitted() {
			t.Fatalf("the first order, for %s: %+v", first.Symbol, a)
		}
		if a := s.buy(last, 600, 0.01); a.isAdmitted() || !strings.Contains(a.body, "all long positions") {
			t.Errorf("beyond the limit, for %s: %+v", last.Symbol, a)
		}
		account, err := f.operator.Risk.GetAccount(t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: s.credential, Refresh: true})
		if err != nil || !strings.Contains(account.String(), first.Symbol) || account.GetRefreshError() != "" {
			t.Errorf("the account is %v, %v; want it read, with %s", account, err, first.Symbol)
		}
	})
}

func TestNewLimitWithOnlyAPatternBoundsMarketEntries(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		u.run("limit set "+s.credential+" --symbols */USDT --format json", `"boundMarketEntries": true`)
	})
}

//suite:slow
func TestPatternsInCommands(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		order := func(host, path, name, side, quantity, want string) {
			t.Helper()
			a := s.send(request{"POST", host, path, map[string]any{"symbol": name, "side": side, "type": "MARKET", "quantity": quantity}})
			if a.isAdmitted() != (want == "") || !strings.Contains(a.body, want) {
				t.Errorf("%s %s %s at %s: got %+v, want %q", side, quantity, name, host, a, want)
			}
		}
		spot := func(name, side, quantity, want string) {
			t.Helper()
			order("api.binance.com", "/api/v3/order", name, side, quantity, want)
		}
		set := "limit set " + s.credential
		u.run(set+" --symbols */USDT --markets spot --max-position 1000 --max-daily-loss 50", "thin markets", "!does not list")
		spot("ETHBTC", "BUY", "0.01", "is not allowed")
		spot("ETHUSDT", "SELL", "0.01", "only its own coins")
		spot("BTCUSDT", "BUY", "0.012", "")
		spot("BTCUSDT", "BUY", "0.012", "all long positions")
		spot("BTCUSDT", "SELL", "0.002", "")

		u.refuse(set+" --dedicated-account", "list the symbols")
		u.refuse(set+" --max-order-quantity */USDT=1", "bounds of its own")
		u.refuse(set+" --symbols */USDT,ETH/BTC", "one currency")
		u.refuse(set+" --symbols */MOON", "not one symbol")
		u.refuse(set+" --markets futures --dead-man 60s", "list the symbols")
		u.refuse("halt --symbol */USDT --reason test", "not one symbol")
		u.run("halt --symbol ETH/USDT --reason test", "!do not allow")
		u.run(set + " --symbols */USDT,BTC/USDT --max-order-quantity BTC/USDT=0.001")
		spot("BTCUSDT", "BUY", "0.002", "at most 0.001")
		u.run(set + " --symbols */USDT")

		if !testing.Short() { // the next reading takes seconds
			s.stub.Market().SetAssetPrice("BTC", 40000)
			retry(t, "the loss is counted", func() error {
				if halts, _, _ := u.try("halt list"); !strings.Contains(halts, "loss") {
					return errors.New(halts)
				}
				return nil
			})
		}
		u.run("close --yes --credential "+s.credential, "BTCUSDT")
		if fills := s.account.Fills(engine.Filter{}); len(fills) != 3 {
			t.Errorf("the fills are %+v, want a purchase, a sale, and the closing", fills)
		}

		u = f.newUserAt(t, "binance")
		placeByHand(t, s.stub, "spot", engine.Order{Side: engine.Sell, Qty: 0.006, Price: 1e6})
		u.refuse(u.addCommand("picker", "binance", "--symbols */USDT --adopt ETH/USDT=1000"), "the account has only")
		u.run(u.addCommand("picker", "binance", "--symbols */USDT --adopt ETH/USDT=0.1"), "*/USDT (spot)", "open orders sell 0.006 BTC")
		u.run("bot add narrow --out DIR/narrow --credential picker --symbols ETH/USDT --budget 100")
		u = f.newUserAt(t, "alpaca")
		u.refuse(u.addCommand("shares", "alpaca", "--symbols */USD"), "list the symbols")
	})
}
