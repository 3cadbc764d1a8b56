package bots_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// commandsIn returns the arguments of each command that a summary names.
func commandsIn(summary string) (commands []string) {
	for _, text := range strings.Split(summary, `"warder `)[1:] {
		command, _, _ := strings.Cut(text, `"`)
		commands = append(commands, command)
	}
	return commands
}

func TestOversellingIsReportedWithItsRemedy(t *testing.T) {
	longFormOf(t, TestRemedies)
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		u.run("bot add grid --out DIR/a --credential " + s.credential + " --symbols BTC/USDT --budget 1000")
		certificate, err := tls.LoadX509KeyPair(u.dir+"/a/certificate.pem", u.dir+"/a/key.pem")
		must(t, err)
		f.bot = f.dial(&certificate)
		s.createLease()
		send := func(side string) answer {
			return s.send(request{"POST", "api.binance.com", "/api/v3/order", map[string]any{
				"symbol": "BTCUSDT", "side": side, "type": "MARKET", "quantity": "0.006", "newClientOrderId": fmt.Sprint("order", len(s.account.Orders(engine.Filter{}))),
			}})
		}
		send("BUY")
		endFault := s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Disconnected})
		s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
		send("SELL")
		send("SELL")
		inDoubt := awaitAlert(t, f.operator, "sale-in-doubt").GetSummary()
		u.run("bot show grid", inDoubt, "may have oversold 0.006")
		u.run(commandsIn(inDoubt)[0], "may have oversold 0.006")
		endFault()
		retry(t, "Warder has found the first sale", func() error {
			if a := send("SELL"); a.isAdmitted() {
				t.Fatal("the bot has sold its coins a third time")
			} else if !strings.Contains(a.body, "open orders sell 0,") {
				return errors.New(a.body)
			}
			return nil
		})
		summary := awaitAlert(t, f.operator, "oversold").GetSummary()
		u.run("status", summary)
		u.run("bot show grid", summary)
		u.run(strings.Replace(commandsIn(summary)[0], "QUANTITY", "0", 1))
		u.run("limit show "+s.credential+" --identity workload:trading/grid", "!oversold")
	})
}

func TestRefusedExitIsReportedWithItsRemedy(t *testing.T) {
	longFormOf(t, TestRemedies)
	withNode(t, func(t *testing.T, f *fixture) {
		s := f.newSession(t, f.exchanges[slices.IndexFunc(f.exchanges, func(e *exchange) bool { return e.name == "binance" })], rand.New(rand.NewPCG(1, 1)), environment{})
		u, instruments := f.newUser(t, s.key), s.allowedInstruments()
		spot := instruments[slices.IndexFunc(instruments, func(i engine.Instrument) bool { return i.Market == "spot" })]
		u.run("bot add grid --out DIR/a --credential " + s.credential + " --symbols BTC/USDT --budget 1000")
		u.run("status", "!refused")
		u.run("bot show grid", "!blocked")

		certificate, err := tls.LoadX509KeyPair(u.dir+"/a/certificate.pem", u.dir+"/a/key.pem")
		must(t, err)
		f.bot = f.dial(&certificate)
		s.createLease()
		if a := s.send(s.plainRequest(spot, engine.Buy, 100, -0.001)); !a.isAdmitted() {
			t.Fatalf("an entry: got %+v", a)
		}
		u.run("halt --identity workload:trading/grid --symbol BTC/USDT --reason rumours")
		if a := s.send(s.plainRequest(spot, engine.Sell, 50, -0.001)); a.isAdmitted() {
			t.Fatal("an exit has passed a full halt")
		}
		summary := awaitAlert(t, f.operator, "refused-exit").GetSummary()
		u.run("status", summary, "rumours")
		u.run("bot show grid", summary)

		command := commandsIn(summary)[0]
		u.run(command, "reduce-only")
		u.run(commandsIn(summary)[1]+" --dry-run", "BTCUSDT")
		u.run("status", "now lets exits pass", "!"+command)
		if a := s.send(s.plainRequest(spot, engine.Sell, 50, -0.001)); !a.isAdmitted() {
			t.Errorf("after warder %s, the exit got %+v", command, a)
		}
		u.run(strings.TrimSuffix(command, " --exits-only"))
		u.run("bot show grid", "has ended", "!warder resume", "open alert", "warder alert ack trading/"+awaitAlert(t, f.operator, "refused-exit").GetId())
		u.run("alert ack " + awaitAlert(t, f.operator, "refused-exit").GetId())
		u.run("bot show grid", "!was refused")
	})
}

//suite:slow
func TestCheckFailsWhileTheBotsExitsAreRefused(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		binance := f.exchanges[slices.IndexFunc(f.exchanges, func(e *exchange) bool { return e.name == "binance" })]
		s := f.newSession(t, binance, rand.New(rand.NewPCG(1, 1)), environment{})
		u, instruments := f.newUser(t, s.key), s.allowedInstruments()
		spot := instruments[slices.IndexFunc(instruments, func(i engine.Instrument) bool { return i.Market == "spot" })]
		u.run("bot add grid --out DIR/a --credential " + s.credential + " --symbols BTC/USDT --budget 1000")
		u.run("bot check grid", "has passed")

		certificate, err := tls.LoadX509KeyPair(u.dir+"/a/certificate.pem", u.dir+"/a/key.pem")
		must(t, err)
		f.bot = f.dial(&certificate)
		s.createLease()
		if a := s.send(s.plainRequest(spot, engine.Sell, 500, -0.001)); a.isAdmitted() {
			t.Fatal("the bot has sold coins that it has not bought")
		}
		time.Sleep(2 * roundTime)
		u.run("bot list", "blocked")
		u.refuse("bot check grid", "!has passed", "only its own coins")
	})
}

//suite:slow
func TestAnUnfilledEntryLeavesNoPosition(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.addBotAt(t, "binance", "--markets futures")
		send := func(side, qty, price string) answer {
			params := map[string]any{"symbol": "BTCUSDT", "side": side, "type": "LIMIT", "timeInForce": "IOC", "quantity": qty, "price": price}
			return s.send(request{"POST", "fapi.binance.com", "/fapi/v1/order", params})
		}
		for range 3 {
			wantTexts(t, send("BUY", "0.012", "49000").body, "EXPIRED")
		}
		wantTexts(t, send("SELL", "0.05", "50000").body, "at most")
		time.Sleep(10 * time.Second)
		u.run("alert list", "!refused-exit")
	})
}

//suite:slow
func TestFillsThatAnAnswerRoundsDownCount(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, _ := f.addBotAt(t, "gate", "--markets futures --symbols ETH/USDT")
		buy := func(contracts string) string { // each is worth 25
			params := map[string]any{"contract": "ETH_USDT", "price": "2500", "size": contracts}
			return s.send(request{"POST", "api.gateio.ws", "/api/v4/futures/usdt/orders", params}).body
		}
		wantTexts(t, buy("0.8"), `"size":0`)
		wantTexts(t, buy("1.8"), `"size":1`)
		wantTexts(t, buy("38"), "all long positions")
		time.Sleep(5 * time.Second) // a new fill counts twice for a moment
		wantTexts(t, buy("37"), "finished")
	})
}
