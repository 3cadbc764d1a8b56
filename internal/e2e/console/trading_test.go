//go:build e2e

package console_test

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
)

const firstBotFlags = "--budget 1000 --exchange binance --field api_key=env:API_KEY --field secret=env:SECRET"

// TestConsoleSaysWhatHoldsForBots has the cases in which a message about halts, limits or orders could be wrong.
func TestConsoleSaysWhatHoldsForBots(t *testing.T) {
	f := newFixtureWithNodes(t, 1)
	grid := f.addBot("grid", 0, firstBotFlags)
	grid.expect("0.012", accepted)
	inBrowser := func(name string, test func(scene, *bot)) {
		f.inBrowser(name, func(s scene) { test(s, &bot{s.t, grid.client, grid.lease, grid.certificate}) })
	}
	inBrowser("a limit for one bot", scene.limitOneBot)
	f.inBrowser("the form knows its own unanswered save", scene.saveLimitTwice)
	f.inBrowser("the form refuses nonsense", scene.refuseNonsense)
	inBrowser("a full halt is eased", scene.easeHalt)
	inBrowser("a halt under another halt", scene.haltUnderFullHalt)
	inBrowser("the overview shows trouble", scene.seeTrouble)
}

func (b *bot) sell(quantity string) string {
	return b.send(http.MethodPost, "/api/v3/order", "symbol=BTCUSDT&side=SELL&type=MARKET&quantity="+quantity)
}

func (s scene) expectMessage(want string) {
	s.t.Helper()
	if got := s.browser("takeMessages", want[:strings.Index(want, ".")]); got != want {
		s.t.Errorf("the console says %q, want %q", got, want)
	}
}

func (s scene) limitOneBot(grid *bot) {
	s.browser("chooseBot", "trading/grid")
	s.browser("pressHere", "Set the limit for this bot alone")
	s.browser("fill", "One order", "120")
	s.browser("portrayDialog", "own-limit")
	s.browser("press", "Save limit")
	s.expectMessage("Saved the limit for workload:trading/grid.")
	grid.expect("0.003", "at most 120")

	owner := &warderv1.GetLimitRequest{Namespace: "trading", Name: "grid"}
	ofAccount, err := s.Client.Risk.GetLimit(s.t.Context(), owner)
	check(s.t, err)
	owner.Identity = &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "trading", Name: "grid"}
	own, err := s.Client.Risk.GetLimit(s.t.Context(), owner)
	check(s.t, err)
	if !own.GetLimit().GetSellInDoubt() || own.GetLimit().GetWithoutQuorum().AsDuration() != time.Hour {
		s.t.Errorf("the bot's limit refuses exits that the account's allows:\n%v\n%v", own, ofAccount)
	}

	s.browser("pressHere", "Remove the limit for this bot alone")
	s.browser("press", "Remove limit")
	s.browser("seeHere", "For this bot alone: no limit")
	grid.expect("0.003", accepted)
}

func (s scene) openLimit() {
	s.browser("chooseBot", "trading/grid")
	s.browser("pressHere", "Change the limit for all bots of trading/grid")
}

func (s scene) saveLimitTwice() {
	s.openLimit()
	s.browser("fill", "One order", "900.50")
	s.loseAnswer("SetLimit", "Save limit")
	s.browser("press", "Save limit")
	s.browser("seeDone", "Your earlier save has stored the limit")

	s.openLimit()
	s.browser("fill", "One order", "800")
	s.loseAnswer("SetLimit", "Save limit")
	s.browser("fill", "One order", "777")
	s.browser("press", "Save limit")
	s.browser("seeDone", "Saved the limit")
	s.expect("limit show trading/grid", "777")
}

func (s scene) refuseNonsense() {
	s.openLimit()
	s.browser("fill", "Price deviation", "500")
	s.browser("press", "Save limit")
	s.browser("seeInDialog", "Price deviation can be at most 100 %")
	s.browser("fill", "Symbols", "nonsense!!")
	s.browser("press", "Save limit")
	s.browser("seeInDialog", "nonsense!! is not a symbol")
}

func (s scene) haltReduceOnly() {
	s.browser("see", "bots")
	s.browser("pressHere", "Halt trading/grid")
	s.browser("choose", "What bots may still do", "reduce")
	s.browser("press", "Halt now")
}

// endHalts lets the next subtest begin without halts, even if this one fails.
func (s scene) endHalts() {
	listed, err := s.Client.Risk.ListHalts(s.t.Context(), &warderv1.ListHaltsRequest{})
	check(s.t, err)
	for _, halt := range listed.GetHalts() {
		_, err := s.Client.Risk.ResumeTrading(s.t.Context(), &warderv1.ResumeTradingRequest{Scope: halt.GetScope()})
		check(s.t, err)
	}
}

func (s scene) easeHalt(grid *bot) {
	defer s.endHalts()
	s.run("halt --identity workload:trading/grid --reason stolen")
	s.haltReduceOnly()
	s.browser("seeInDialog", "Allow exits for workload:trading/grid?", "stolen")
	s.browser("portrayDialog", "allow-exits")
	s.browser("press", "Allow exits")
	s.expectMessage("Entries are halted for workload:trading/grid. Exits still pass.")
	grid.expect("0.0002", "halted")
	if answer := grid.sell("0.001"); !strings.Contains(answer, accepted) {
		s.t.Errorf("the exit gets %s", answer)
	}
}

func (s scene) haltUnderFullHalt(grid *bot) {
	defer s.endHalts()
	const obstacle = "The halt of all trading still refuses entries and exits."
	s.run("halt --reason outage")
	s.haltReduceOnly()
	s.expectMessage("Entries are halted for workload:trading/grid. " + obstacle)
	if answer := grid.sell("0.001"); !strings.Contains(answer, "halted") {
		s.t.Errorf("the exit gets %s", answer)
	}

	s.browser("see", "overview", "outage")
	s.browser("portray", "two-halts")
	s.browser("pressHere", "Resume workload:trading/grid")
	s.browser("seeInDialog", obstacle)
	s.browser("miss", "can place orders again")
	s.browser("press", "Resume")
	s.expectMessage("Ended the halt of workload:trading/grid. " + obstacle)

	s.browser("pressHere", "Allow exits for all trading")
	s.browser("press", "Allow exits")
	s.expectMessage("Entries are halted for all trading. Exits still pass.")
}

func (s scene) seeTrouble(grid *bot) {
	for range 3 {
		grid.expect("1", "at most")
	}
	s.browser("seePanel", "Trading", "1 bot blocked")
	if answer := grid.sell("0.001"); !strings.Contains(answer, accepted) {
		s.t.Fatalf("the exit gets %s", answer)
	}
	s.browser("seeState", "trading/grid", "blocked by Warder", "Other orders still pass")
	s.browser("seeIn", "What it can lose if it is stolen", "up to 1,000 USDT")

	grid.sell("5") // more than it has
	s.browser("see", "alerts", "refused-exit")
	if alert := s.browser("openDetails", "refused-exit"); !regexp.MustCompile(`refused at \d\d:\d\d:\d\d`).MatchString(alert) {
		s.t.Errorf("the alert has no local time: %s", alert)
	}
	s.browser("press", "Cancel")

	defer s.exchange.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Delay: time.Hour})()
	go grid.buy("BTCUSDT", "0.0002") // it ends with the test's context
	s.browser("seePanel", "Orders in an hour", "1 without a clear answer")
}

// TestConsoleClosesAfterACrash takes three minutes, because Warder first looks for the orders that the dead node may have sent.
func TestConsoleClosesAfterACrash(t *testing.T) {
	s := scene{newFixture(t), startBrowser(t)}
	grid := s.addBot("grid", 1, firstBotFlags)
	account := s.exchange.Account("binance")
	instrument, err := account.Instrument("spot", "BTCUSDT")
	check(t, err)
	ownersCoins := account.Holding(instrument)
	grid.expect("0.002", accepted)
	s.Nodes[1].Kill()
	// This stands for the node's last order, which it has sent and not stored.
	_, err = account.Place(engine.Order{Instrument: instrument, Side: engine.Buy, Qty: 0.0014})
	check(t, err)
	s.exchange.SetPrice("BTCUSDT", "50500")
	s.Nodes[1].Start(t)
	s.WaitReady(t, s.Nodes[1])
	testcluster.Eventually(t, "Warder has looked for the orders", 5*time.Minute, func() error {
		request := &warderv1.GetAccountRequest{Namespace: "trading", Name: "grid", Refresh: true}
		reply, err := s.Client.Risk.GetAccount(client.Linearizable(t.Context()), request)
		if len(reply.GetCoins()) == 0 || reply.GetCoins()[0].GetUnconfirmedValue() == "" {
			return errors.Join(err, fmt.Errorf("the coins are %v", reply.GetCoins()))
		}
		return nil
	})

	s.openAs(s.ContextFile())
	s.browser("planClosing", "trading/grid", "to close")
	s.browser("press", "Close positions")
	s.browser("seeInDialog", "Could not close everything", "Warder cannot confirm the bot's orders for about 0.00")
	s.browser("portrayDialog", "close-unconfirmed")
	s.browser("press", "Assign coins…")
	s.browser("seeInDialog", "Check the orders at the exchange first")
	s.browser("portrayDialog", "assign")
	s.browser("press", "Assign coins")
	s.browser("seeInDialog", "to close")
	s.browser("finishClosing", "assigned", "Closed the positions of trading/grid")
	const lotSize = 0.00001 // the exchange sells no less, so that much can remain
	if left := account.Holding(instrument); math.Abs(left-ownersCoins) >= lotSize {
		t.Errorf("the account has %v BTC, and the owner had %v", left, ownersCoins)
	}
}
