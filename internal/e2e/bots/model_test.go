package bots_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// addBotAt adds the bot "a" with some flags, and lets the session send its requests.
func (f *fixture) addBotAt(t *testing.T, exchange, flags string) (*session, *user) {
	s, u := f.newSessionAt(t, exchange)
	s.account.Set("acctLv", "2") // for OKX
	u.run("bot add a --out DIR/a --symbols BTC/USDT --budget 1000 --credential " + s.credential + " " + flags)
	f.bot = u.dialAs("a")
	s.createLease()
	return s, u
}

func TestAModelTradesWithoutFalseAlarms(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.addBotAt(t, "okx", "--mcp")
		s.startAgent()
		type params = map[string]any
		send := func(path string, p params) answer {
			maps.Copy(p, params{"instId": "BTC-USDT", "tdMode": "cash", "tgtCcy": "base_ccy"})
			return s.send(request{"POST", "www.okx.com", "/api/v5/trade/" + path, p})
		}
		attached := []any{params{"slTriggerPx": "45000", "slOrdPx": "-1"}}
		wantTexts(t, send("order", params{"side": "buy", "ordType": "market", "sz": "0.01", "attachAlgoOrds": attached}).body, "as an order of its own")
		wantTexts(t, send("order", params{"side": "buy", "ordType": "market", "sz": "0.01"}).body, `"sCode":"0"`)
		for _, qty := range []string{"0.015", "1", "0.5"} {
			time.Sleep(11 * time.Second)
			wantTexts(t, send("order", params{"side": "sell", "ordType": "market", "sz": qty}).body, "you can sell at most 0.0")
		}
		time.Sleep(2 * time.Minute)
		u.run("alert list", "!silence", "!refused-exit")
		u.run("bot list", "accepted an order", "!blocked", "!did not pass")

		wantTexts(t, send("order-algo", params{"side": "sell", "ordType": "conditional", "sz": "0.009", "slTriggerPx": "45000", "slOrdPx": "-1"}).body, `"sCode":"0"`)
		move := request{"POST", "www.okx.com", "/api/v5/trade/amend-algos",
			params{"instId": "BTC-USDT", "algoId": toJSON(s.account.Open(engine.Filter{})[0].ID), "newSlTriggerPx": "46000"}}
		u.run("halt a --reduce-only")
		wantTexts(t, s.send(move).body, `"sCode":"0"`)

		u.run("halt a")
		send("order", params{"side": "sell", "ordType": "market", "sz": "1"})
		time.Sleep(3 * time.Second)
		u.run("alert list", "refused-exit")
	})
}

//suite:slow
func TestModelsLeaveThePortOfBotsFree(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		u.env["XDG_STATE_HOME"] = u.dir
		u.writeScript("server", "echo $WARDER_AGENT")
		taken := []string{"http://" + agentAddress}
		for _, name := range []string{"one", "two"} {
			printed := u.run("bot add " + name + " --out DIR/" + name + " --symbols BTC/USDT --budget 1000 --mcp --credential " + s.credential)
			address := strings.TrimSpace(u.run("agent run --context DIR/" + name + "/context.yaml -- DIR/server"))
			if slices.Contains(taken, address) || !strings.Contains(printed, address+"/limits") {
				t.Errorf("the agent of %s has %s, and others have %s; the command has printed:\n%s", name, address, taken, printed)
			}
			taken = append(taken, address)
		}
	})
}

func TestTheOwnerHearsOfAStreamThatIsNeverOpened(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		const unopened = "has opened no WebSocket"
		s, u := f.addBotAt(t, "binance", "--markets futures")
		bot := &sourceBot{session: s, agent: s.startAgent(), transport: newTransport(t), isBaseURL: true, apiKey: string(s.leaseFields["api_key"])}
		getKey := func() string {
			key := bot.standIn(bot.call(http.MethodPost, "https://fapi.binance.com/fapi/v1/listenKey", bot.binanceHeader()), "/listenKey")
			time.Sleep(85 * time.Second)
			return key
		}
		key := getKey()
		for _, command := range []string{"status", "bot list", "bot check a"} {
			u.run(command, unopened)
		}
		u.run("alert list", "no-stream")
		bot.dial("wss://fstream.binance.com/private/ws/"+key, nil)
		time.Sleep(time.Second)
		getKey() // as bots do to keep their key
		u.run("bot check a", "!"+unopened)
	})
}

//suite:slow
func TestAnAccountWithoutAssetsIsNoLoss(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f, start, emptied := newFixture(t), time.Now(), make(chan struct{}, 100)
		f.stubs["binance"].Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if r.Path != "/fapi/v3/account" || (time.Since(start)-40*time.Second).Abs() > 8*time.Second {
				return nil
			}
			emptied <- struct{}{}
			return &stubexchange.Response{Status: http.StatusOK, Body: map[string]any{"assets": []any{}}}
		}
		f.startNode(t)
		s, u := f.addBotAt(t, "binance", "--markets futures")
		u.run("limit set " + s.credential + " --symbols BTC/USDT --markets futures --max-daily-loss 200 --close-on-loss")
		s.send(request{"POST", "fapi.binance.com", "/fapi/v1/order", map[string]any{"symbol": "BTCUSDT", "side": "BUY", "type": "MARKET", "quantity": "0.01"}})
		time.Sleep(time.Until(start.Add(40 * time.Second)))
		u.run("bot show a")
		time.Sleep(10 * time.Second)
		u.run("halt list", "!loss")
		if len(emptied) == 0 || len(s.account.Positions()) != 1 {
			t.Errorf("after %d empty answers, the positions are %v", len(emptied), s.account.Positions())
		}
	})
}
