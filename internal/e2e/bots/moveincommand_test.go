package bots_test

import (
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
)

func TestMoveInCommands(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		stub := f.stubs["binance"]
		const adopt = atBinance + " --adopt BTC/USDT=0.006"

		step(t, "without a flag, only a fitting sale moves in", func() {
			u := f.newUserWithOrders(t)
			const later = "limit assign trading/quiet --identity workload:trading/quiet --orders all"
			u.run("bot add quiet --out DIR/a"+adopt, "sell 0.006 BTCUSDT at 1000000", "count as the bot's", "without --adopt-orders", later)
			u.run("limit show quiet", "of which open orders sell 0.006")
			records := func() int {
				return strings.Count(u.run("audit search --action limit.write"), "credential:trading/quiet")
			}
			before := records()
			if u.run(later, "buy 0.002 BTCUSDT at 10000"); records() != before+1 {
				t.Error("the assignment has no audit record")
			}
			u.run("bot add quiet --out DIR/a --adopt-orders all"+adopt, "--adopt-orders is ignored")
			u.refuse("limit assign quiet --identity workload:quiet", "--orders")
			u.refuse("limit assign quiet --identity workload:quiet BTCUSDT=0.5 --orders 99999", "neither the ID nor the symbol")
			u.refuse("limit assign quiet --identity workload:quiet BTCUSDT=0.5 ETHUSDT=1 --orders all", "nothing was assigned")
			u.refuse("limit assign quiet --identity workload:quiet --orders ETH/USDT", "neither the ID nor the symbol")

			u.run("bot add guest --out DIR/b --credential quiet --symbols BTC/USDT --budget 100 --adopt-orders all", "!BTCUSDT at")
			u.run("close quiet --yes")
			if open := stub.Account("binance").Open(engine.Filter{}); len(open) > 0 {
				t.Errorf("closing has left %+v", open)
			}
		})

		step(t, "a flag says whose they are", func() {
			u := f.newUserWithOrders(t)
			u.refuse("bot add mine --out DIR/a --adopt-orders all"+atBinance, "--adopt BTCUSDT=0.006", "nothing was stored")
			u.refuse("bot add mine --out DIR/a --adopt-orders none --dedicated-account"+atBinance, "all orders are the bot's")
			u.run("bot add mine --out DIR/a --adopt-orders none"+adopt, "other orders", "!the bot's orders", "!--orders all")
			u.run("limit show mine", "!open orders sell")
			f.newUserWithOrders(t).run("bot add its --out DIR/a --adopt-orders all"+adopt, "the bot's orders", "!other orders", "!--orders all")
			f.newUserWithOrders(t).run("bot add alone --out DIR/a --dedicated-account"+atBinance,
				"the bot's orders", "!other orders", "!--orders all")
		})

		step(t, "a terminal asks", func() {
			u := f.newUserWithOrders(t)
			output, code := u.atTerminal("bot add asked --out DIR/a"+atBinance, "May the bot sell", "n", "has the bot bought", "0.006", "has the bot bought", "0",
				"Which are the bot's", "12345678", "Which are the bot's", "all", "500 USDT below", "no")
			if code != 0 || !strings.Contains(output, "neither the ID") || strings.Contains(output, "other orders  ") {
				t.Errorf("exit code %d\n%s", code, output)
			}
			u.run("limit show asked", "of which open orders sell 0.006")
		})

		step(t, "a rotation gives two credentials one account", func() {
			u := f.newUserAt(t, "binance")
			u.run("bot add first --out DIR/a --dedicated-account" + atBinance + " --budget 1000000")
			u = f.newUserAt(t, "binance")
			u.run("bot add second --out DIR/a --dedicated-account" + atBinance + " --budget 1000000") // room for the account's coins
			u.run("bot check second", "!"+sameAccount)

			key, err := stubexchange.NewKey()
			must(t, err)
			stub.RotateKey(key)
			u = f.newUser(t, key)
			u.refuse("bot add third --out DIR/b --dedicated-account"+atBinance, "trading/second", sameAccount, "nothing was stored")
			u.run("credential update first" + keyFlags)
			u.run("bot check first", "trading/first and trading/second are keys of the same account")
			u.run("limit set first --max-position 500")
			if testing.Short() { // the status follows within half a minute
				return
			}
			for deadline := time.Now().Add(2 * time.Minute); ; testcluster.Sleep(t, time.Second) {
				if stdout, stderr, _ := u.try("status"); strings.Contains(stdout+stderr, sameAccount) {
					break
				} else if time.Now().After(deadline) {
					t.Fatalf("the status is\n%s%s", stdout, stderr)
				}
			}
		})
	})
}

// newUserWithOrders has an account at Binance in which the order 1 sells 0.006 BTC, and the order 2 buys.
func (f *fixture) newUserWithOrders(t *testing.T) *user {
	u, stub := f.newUserAt(t, "binance"), f.stubs["binance"]
	stub.Account("binance").SetBalance("spot", "BTC", 10)
	placeByHand(t, stub, "spot", engine.Order{Side: engine.Sell, Qty: 0.006, Price: 1e6})
	placeByHand(t, stub, "spot", engine.Order{Side: engine.Buy, Qty: 0.002, Price: 10000})
	return u
}
