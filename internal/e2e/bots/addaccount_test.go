package bots_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// addCommand returns "bot add" with the user's key at an exchange.
func (u *user) addCommand(name, exchange, flags string) string {
	command := fmt.Sprintf("bot add %s --out DIR/%[1]s --exchange %s --budget 1000 %s%s", name, exchange, flags, keyFlags)
	switch exchange {
	case "okx", "bitget", "kucoin":
		return command + " --field passphrase=env:passphrase"
	case "hyperliquid":
		u.env["api_key"], u.env["secret"] = u.stubs[exchange].Key().Wallet()
		return strings.Replace(command, "--field secret=", "--field private_key=", 1)
	}
	return command
}

//suite:slow
func TestBotAddRefusesWhatCannotTrade(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		const spot, futures, krakenRights = "--symbols BTC/USDT", "--symbols BTC/USDT:USDT", "query-funds query-open-trades modify-trades close-trades"
		for i, c := range []struct{ exchange, setting, value, flags, want string }{
			{"binance", "spot_trading", "false", spot, "Spot & Margin Trading"},
			{"binance", "spot_trading", "false", futures, ""},
			{"binance", "futures_trading", "false", futures, "Enable Futures"},
			{"bybit", "readOnly", "1", spot, "read-only"},
			{"bybit", "spot_permissions", " ", spot, "may not trade spot"},
			{"kraken", "permissions", krakenRights, "--symbols BTC/USD", "Query closed orders"},
			{"kraken", "permissions", krakenRights + " query-closed-trades", "--symbols BTC/USD", ""},
			{"kraken", "permissions", krakenRights + " query-closed-trades", "--symbols BTC/USD --markets margin", "Query ledger entries"},
			{"hyperliquid", "abstraction", "dexAbstraction", "--symbols BTC/USDC:USDC", "standard or unified"},
			{"okx", "perm", "read_only", spot, "Trade"},
			{"okx", "acctLv", "4", futures, "portfolio margin"},
			{"okx", "acctLv", "4", spot, ""},
			{"kucoin", "permission", "General,Futures", spot, "Spot"},
			{"bitget", "authorities", "stor coor", spot, "may not trade spot"},
		} {
			u, name := f.newUserAt(t, c.exchange), fmt.Sprint("bot-", i)
			f.stubs[c.exchange].Account(c.exchange).Set(c.setting, c.value)
			if command := u.addCommand(name, c.exchange, c.flags); c.want == "" {
				u.run(command, "works")
			} else {
				u.refuse(command, c.want, "nothing was stored", "!works")
				u.refuse("credential show "+name, "NOT_FOUND")
			}
		}
	})
}

//suite:slow
func TestBotAddLooksAtTheAccount(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		stub := f.stubs["binance"]

		step(t, "a failed reading is named", func() {
			u := f.newUserAt(t, "binance")
			defer stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "openOrders", Failure: stubexchange.Disconnected})()
			u.run("bot add unread --out DIR/a"+atBinance, "cannot read the open orders", "NOT READY", "!works")
		})

		step(t, "coins that count for the daily loss are named", func() {
			const futures, warning = "--symbols BTC/USDT:USDT", "the daily loss also counts the account's BTC, ETH, worth 525000 dollars, so their fall by 0.038 % halts"
			for exchange, wallet := range map[string]string{"bybit": "UNIFIED", "okx": ""} {
				u := f.newUserAt(t, exchange)
				u.run(u.addCommand("rich-"+exchange, exchange, futures+" --dedicated-account"), warning)
				u.run("limit set rich-" + exchange + " --dedicated-account=false")
				u.run("bot check rich-"+exchange, "equity", "!also counts")
				u.run(u.addCommand("spot-"+exchange, exchange, "--symbols BTC/USDT"), "!also counts")
				f.stubs[exchange].Account(exchange).SetBalance(wallet, "BTC", 0.01)
				f.stubs[exchange].Account(exchange).SetBalance(wallet, "ETH", 0)
				u.run(u.addCommand("poor-"+exchange, exchange, futures+" --dedicated-account"), "!also counts")
			}
		})

		step(t, "margin may borrow where it has to", func() {
			u := f.newUserAt(t, "kraken")
			u.run(u.addCommand("plain", "kraken", "--symbols BTC/USD --format json"), `"noBorrowing": true`)
			s, u := f.newSessionAt(t, "kraken")
			s.setDefaultEnvironment()
			u.run(u.addCommand(s.credential, "kraken", "--symbols BTC/USD --markets margin"), "may borrow")
			order := map[string]any{"pair": "XBTUSD", "type": "buy", "ordertype": "market", "volume": "0.001", "leverage": "2", "nonce": fmt.Sprint(time.Now().UnixMilli())}
			if a := s.send(request{"POST", "api.kraken.com", "/0/private/AddOrder", order}); !a.isAdmitted() {
				t.Errorf("the first order got %+v", a)
			}
		})

		step(t, "symbols come from the exchange's list", func() {
			u := f.newUserAt(t, "binance")
			for _, pair := range sample(t, [][2]string{{"BTC", "U"}, {"BTC", "EURI"}, {"XRP", "RLUSD"}, {"PEPE", "RLUSD"}}) {
				stub.Market().SetPrice(pair[0]+pair[1], 2)
				stub.Account("binance").List(engine.Instrument{Market: "spot", Wallet: "spot", Symbol: pair[0] + pair[1], Base: pair[0], Quote: pair[1]})
				u.run(u.addCommand(strings.ToLower(pair[0]+pair[1]), "binance", "--symbols "+pair[0]+"/"+pair[1]), "works", "1000 "+pair[1])
			}
			u.refuse(u.addCommand("unlisted", "binance", "--symbols ETH/U"), "cannot find the symbol ETH/U")
		})

		step(t, "positions are shown", func() {
			u := f.newUserAt(t, "binance")
			placeByHand(t, stub, "um", engine.Order{Side: engine.Buy, Qty: 0.01})
			u.run(u.addCommand("held", "binance", "--symbols BTC/USDT:USDT"), "long 0.01 BTCUSDT", "counts against the budget")
		})

		step(t, "an open trade is adopted only on request", func() {
			u := f.newUserAt(t, "binance")
			stub.Account("binance").SetBalance("spot", "BTC", 10)
			placeByHand(t, stub, "spot", engine.Order{Side: engine.Sell, Qty: 0.006, Price: 1e6})
			u.run("bot add guest --out DIR/a"+atBinance, "open orders sell 0.006 BTC", "warder limit assign trading/guest --identity workload:trading/guest BTC/USDT=0.006")
			u.run("limit show guest", "!own coins")
			u.run("bot add observed --out DIR/c --observe"+atBinance, "until the limit is enforced, the bot can sell", "!may not sell", "!not replace it")

			const add = "bot add heir --out DIR/b" + atBinance + " --adopt "
			for text, want := range map[string]string{
				"BTC/USDT": "SYMBOL=QUANTITY", "BTC/USDT=1,5": "comma", "BTC/USDT=0": "above 0", "SOL/USDT=1": "not among the bot's spot symbols",
				"BTC/USDT=100000": "the account has only", "BTC/USDT=0.001 --adopt BTCUSDT=0.001": "twice",
			} {
				u.refuse(add+text, want)
			}
			u.refuse("credential show heir", "NOT_FOUND")
			u.run(add+"BTCUSDT=0.006", "adopted", "!limit assign trading/heir --identity workload:trading/heir BTC/USDT=0.006")
			u.run("limit show heir", "own coins", "0.006")

			const takeAway = "limit assign heir --identity workload:heir BTCUSDT=0"
			u.refuse(takeAway, "less than the bot's open sales")
			stub.Account("binance").Cancel(engine.Filter{})
			u.run(takeAway)
			u.run(add+"BTCUSDT=0.006", "--adopt is ignored") // a repeated command must not give the bot coins that it has sold since
			u.run("limit show heir", "!own coins")
		})
	})
}

// placeByHand places an order for BTCUSDT at Binance without Warder.
func placeByHand(t *testing.T, stub *stubexchange.Server, market string, o engine.Order) {
	t.Helper()
	var err error
	o.Instrument, err = stub.Account("binance").Instrument(market, "BTCUSDT")
	must(t, err)
	_, err = stub.Account("binance").Place(o)
	must(t, err)
}
