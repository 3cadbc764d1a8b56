package bots_test

import (
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// lose180 buys for 900, and lets the price fall by a fifth. It returns the coins.
func (w *twin) lose180() float64 {
	before := w.account.Holding(w.instrument)
	w.mustTrade(engine.Buy, w.quantityFor(900))
	time.Sleep(roundTime)
	coins := w.account.Holding(w.instrument) - before
	w.movePrice(0.8)
	time.Sleep(time.Minute)
	return coins
}

// sellAndRest sells the coins, and waits for the next day. The price recovers meanwhile.
func (w *twin) sellAndRest(coins float64) {
	w.mustTrade(engine.Sell, coins)
	time.Sleep(roundTime)
	w.node.stop() // an idle node would take most of the test's time
	w.movePrice(1 / 0.8)
	time.Sleep(23*time.Hour + 30*time.Minute)
	w.node.start()
	time.Sleep(roundTime)
}

func (w *twin) wantHalts(count int) []*warderv1.Halt {
	w.t.Helper()
	listed, err := w.node.owner.Risk.ListHalts(w.t.Context(), &warderv1.ListHaltsRequest{})
	if err != nil || len(listed.GetHalts()) != count {
		w.t.Fatalf("want %d halts, got %v, %v", count, listed, err)
	}
	return listed.GetHalts()
}

func (b *watchedBot) wantMessagesWith(count int, text string) (last string) {
	b.t.Helper()
	got := b.receivers.Messages("slack", text)
	if len(got) != count {
		b.t.Fatalf("want %d messages with %q, got %+v", count, text, b.receivers.Messages("slack", ""))
	}
	for _, m := range got {
		last = m.Text
	}
	return last
}

// The bot loses 180 each day, which the daily loss limit of 200 never stops.
//
//suite:slow
func TestDrawdownEndsASlowLoss(t *testing.T) {
	t.Parallel()
	withWatchedBot(t, twinMarketNamed(t, "binance-spot"), false, func(b *watchedBot) {
		b.node.closingOperator().changeLimit(func(l *warderv1.TradingLimit) { l.MaxDrawdown = "500" })
		for range 2 {
			b.sellAndRest(b.lose180())
			b.wantHalts(0)
		}
		coins := b.lose180()
		if halt := b.wantHalts(1)[0]; !halt.GetByDrawdown() || !halt.GetReduceOnly() {
			b.t.Errorf("the halt is %v", halt)
		}
		message := b.wantMessagesWith(1, "the drawdown limit is reached")
		if !strings.Contains(message, "has reached the limit of 500") || !strings.Contains(message, "--reset-peak") || strings.Contains(message, "daily") {
			b.t.Errorf("the message is %q", message)
		}
		b.mustBeRefused(engine.Buy, b.quantityFor(50), "drawdown")
		b.sellAndRest(coins)

		request := &warderv1.ResumeTradingRequest{Scope: &warderv1.HaltScope{Namespace: namespace, Credential: "bot"}}
		resumed, err := b.node.owner.Risk.ResumeTrading(b.t.Context(), request)
		if err != nil || !strings.Contains(strings.Join(resumed.GetWarnings(), ""), "--reset-peak") {
			b.t.Fatalf("a plain resume: %v, %v", resumed, err)
		}
		b.mustBeRefused(engine.Buy, b.quantityFor(50), "drawdown")
		time.Sleep(2 * time.Minute)
		b.wantHalts(1)

		request.ResetPeak = true
		if resumed, err = b.node.owner.Risk.ResumeTrading(b.t.Context(), request); err != nil || !resumed.GetPeakReset() || len(resumed.GetWarnings()) > 0 {
			b.t.Fatalf("a resume that resets the peak: %v, %v", resumed, err)
		}
		b.lose180()
		b.wantHalts(0)
		account, err := b.node.owner.Risk.GetAccount(b.t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: "bot"})
		if drawdown, result := amount(account.GetDrawdown()), amount(account.GetResult()); err != nil || drawdown < 178 || drawdown > 186 || result > -715 {
			b.t.Errorf("after another loss: %v, %v", account, err)
		}
	})
}

func TestDrawdownAloneClosesPositions(t *testing.T) {
	longFormOf(t, TestCloseOnLoss)
	t.Parallel()
	withWatchedBot(t, twinMarketNamed(t, "binance-spot"), false, func(b *watchedBot) {
		b.node.closingOperator().changeLimit(func(l *warderv1.TradingLimit) { l.MaxDailyLoss, l.MaxDrawdown, l.CloseOnLoss = "", "300", true })
		b.sellAndRest(b.lose180())
		before := b.account.Holding(b.instrument)
		coins := b.lose180()
		if left := b.account.Holding(b.instrument) - before; !b.wantHalts(1)[0].GetByDrawdown() || left > coins/100 {
			b.t.Errorf("%v of %v coins are left", left, coins)
		}
	})
}

func TestOwnerHearsOfASlowLossWithoutADrawdown(t *testing.T) {
	if testing.Short() {
		t.Skip("it restarts a node five times")
	}
	t.Parallel()
	withWatchedBot(t, twinMarketNamed(t, "binance-spot"), false, func(b *watchedBot) {
		for range 5 {
			b.sellAndRest(b.lose180())
		}
		b.wantMessagesWith(0, "--max-drawdown")
		b.lose180() // the sixth day takes the loss past the budget of 1,000
		time.Sleep(10 * time.Minute)
		b.wantMessagesWith(1, "--max-drawdown")
		b.wantHalts(0)
	})
}

//suite:slow
func TestCommandsForTheDrawdown(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		u := f.newUserAt(t, "binance")
		const atBinance = " --exchange binance --symbols BTC/USDT --budget 1000" + keyFlags
		u.run("bot add plain --out DIR/a --max-drawdown none"+atBinance, "!drawdown 500", "1260.5 USDT on one day")
		u.run("bot show plain", "a slow loss without end", "warder limit set trading/plain --max-drawdown AMOUNT", "entries of up to 1000 USDT")
		u.run("limit set plain --bound-market-entries=false")
		u.run("bot show plain", "all free cash", "warder limit set trading/plain --bound-market-entries")
		u.run("limit set plain --no-market-orders --max-daily-loss none")
		u.run("bot show plain", "losses without end", "!free cash")
		u.refuse("limit set plain --identity workload:trading/plain --symbols BTC/USDT --max-drawdown 5", "only for all identities together")
		u.refuse("limit set plain --max-drawdown 0", "write none")

		for _, wrong := range []string{"=", " 0", " 1,000", " half"} {
			u.refuse("bot add slow --out DIR/b"+atBinance+" --max-drawdown"+wrong, "drawdown")
		}
		u.refuse("credential show slow", "NOT_FOUND")
		u.run("bot add slow --out DIR/b"+atBinance, "drawdown 500 USDT")
		u.run("bot add slow --out DIR/b --max-drawdown 500"+atBinance, "drawdown 500 USDT")
		u.refuse("bot add slow --out DIR/b --max-drawdown 600"+atBinance, "has another limit")
		u.run("bot show slow", "at a drawdown of 500 USDT", "1560.5 USDT: the drawdown of 500 USDT", "!slow loss")
		u.run("bot show slow --format json", `"drawdown": "500"`)
		u.run("limit show slow", "max drawdown", "the result is 0, and its peak 0")

		u.run("halt --credential slow --reason test")
		u.refuse("resume --reset-peak", "one credential")
		u.refuse("resume --credential slow --symbol BTC/USDT --reset-peak", "one credential")
		u.refuse("resume --credential missing --reset-peak", "NOT_FOUND")
		u.run("resume slow --reset-peak", "resumed", "counted from the present result")
		u.run("resume --credential slow --reset-peak", "!resumed", "counted from the present result")
		u.run("limit set slow --max-drawdown none", "removed the bound max drawdown, which was 500")

		must(t, os.MkdirAll(u.dir+"/config/trading/limits", 0o700))
		u.write("config/trading/limits/plain.yaml", "{symbols: [BTC/USDT], markets: [spot], max_drawdown: 0700.0}")
		u.run("apply DIR/config --yes --accept-risks")
		u.run("apply DIR/config --dry-run", "no changes")
		u.run("bot show plain", "at a drawdown of 700 USDT")

		s, u := f.newSessionAt(t, "okx")
		u.run("limit set " + s.credential + " --symbols BTC/USDT --markets spot --max-position 1000 --max-drawdown 0.01 --observe")
		spot, err := s.account.Instrument("SPOT", "BTC-USDT")
		must(t, err)
		if a := s.send(s.plainRequest(spot, engine.Buy, 600, -0.001)); !a.isAdmitted() {
			t.Fatalf("got %+v", a)
		}
		u.run("limit show " + s.credential) // reads the account, whose fee is a loss
		u.run("limit suggest "+s.credential, "--max-drawdown 3", "!no position")

		u.run("limit set "+s.credential+" --observe=false", "so entries stop", "--reset-peak")
		response, err := memnet.Client(t).Get("http://" + f.node.Config.Metrics.Listen + "/metrics")
		must(t, err)
		defer response.Body.Close()
		page, err := io.ReadAll(response.Body)
		if ratio := regexp.MustCompile(`(?m)^warder_trading_drawdown_ratio (.*)`).FindSubmatch(page); err != nil || ratio == nil || amount(string(ratio[1])) < 1 {
			t.Errorf("the metric is %q, %v", ratio, err)
		}
	})
}
