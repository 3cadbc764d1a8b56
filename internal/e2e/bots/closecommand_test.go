package bots_test

import (
	"crypto/tls"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"warder/internal/testkit/stubexchange/engine"
)

func TestCloseCommand(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s := f.newSession(t, f.exchanges[slices.IndexFunc(f.exchanges, func(e *exchange) bool { return e.name == "binance" })], rand.New(rand.NewPCG(1, 1)), environment{})
		u, books := f.newUser(t, s.key), f.stubs["binance"].Account("binance")
		spot, err := books.Instrument("spot", "BTCUSDT")
		must(t, err)
		futures, err := books.Instrument("um", "BTCUSDT")
		must(t, err)
		owners := books.Holding(spot)
		u.run("bot add grid --out DIR/a --credential " + s.credential + " --symbols BTC/USDT --markets spot,futures --budget 1000")
		certificate, err := tls.LoadX509KeyPair(u.dir+"/a/certificate.pem", u.dir+"/a/key.pem")
		must(t, err)
		f.bot = f.dial(&certificate)
		s.createLease()
		passes := func(side string, value float64) bool {
			return s.send(s.plainRequest(spot, side, value, -0.001)).isAdmitted()
		}
		if !passes(engine.Buy, 200) {
			t.Fatal("the entry was refused")
		}
		_, err = books.Place(engine.Order{Instrument: futures, Side: engine.Sell, Qty: 0.002})
		must(t, err)

		u.refuse("close", "nothing is selected")
		u.refuse("close --credential= --symbol BTCUSDT --yes", "--credential is empty")
		u.run("close grid --dry-run", "to close", "short 0.002", "of workload:trading/grid", "is the account's", "!halted")
		u.refuse("close grid", "\nto close    ", "--yes", "!warder: to close")
		u.run("audit search --action trading.close", "dry run")
		u.refuse("close --symbol BTC/USDT --symbol ETH/USDT --yes", "only one symbol")
		u.refuse("close --symbol BTC/USDT,ETH/USDT --yes", "once for each symbol")
		u.refuse("close --credential a --credential b --yes", "only one credential")
		u.refuse("close grid --symbol BTCUSD", "did you mean", "BTC/USDT")
		u.run("halt list", "!closing")

		if _, problems, code := u.try("close --symbol BTCUSD --yes"); code != 2 || !strings.Contains(problems, "did you mean") || !strings.Contains(problems, "warder resume --symbol BTCUSD") {
			t.Errorf("a misspelled symbol has the exit code %d: %s", code, problems)
		}
		u.run("resume --symbol BTCUSD")

		u.run("halt --reason distrust")
		u.refuse("halt --reduce-only --reason calmer", "warder resume --exits-only", "!choose another name")
		u.run("resume --exits-only", "reduce-only")
		if passes(engine.Buy, 50) || !passes(engine.Sell, 50) {
			t.Error("after resume --exits-only, an entry has passed, or an exit has not")
		}
		u.run("halt --reason distrust")
		u.run("identity revoke workload:trading/grid --yes")

		u.run("close grid --yes", "closed", "still allowed: cancel\n", "warder resume --exits-only", "warder resume trading/grid --credential trading/"+s.credential)
		if left := books.Holding(spot) - owners; left < 0 || left > 0.00001 || len(books.Positions()) > 0 {
			t.Errorf("the bot has %g coins, and %d positions are open", left, len(books.Positions()))
		}
		u.run("close --symbol BTC/USDT --yes --format json", `"complete"`, "true")
		u.run("resume trading/grid --credential trading/" + s.credential)
		u.run("audit search --action trading.close", "POST /fapi/v1/order", "operator:system/admin", "buy 0.002 BTCUSDT", "answered 200, order ")
		u.run("orders search --symbol BTCUSDT", "workload:trading/grid", "operator:system/admin", "buy 0.002 BTCUSDT", "(closing)", "!outcome not recorded")
		u.run("orders search --symbol ETHUSDT", "!(closing)")
		u.run("limit set "+s.credential+" --symbols BTC/USDT --max-daily-loss 100 --close-on-loss", "close on loss")
		u.run("bot show grid", "Warder closes the positions")
		u.refuse("limit set "+s.credential+" --max-daily-loss none", "--close-on-loss needs")
	})
}
