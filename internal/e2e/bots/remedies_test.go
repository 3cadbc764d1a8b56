package bots_test

import (
	"crypto/tls"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// TestRemedies causes each trouble, types the commands that Warder suggests, and checks that the trouble has ended. The account is shared,
// and the bot must never get the owner's coins. The test fails if the product suggests a command that it has not run.
func TestRemedies(t *testing.T) {
	t.Parallel()
	var followed followedCommands
	var passed atomic.Int64
	cases, markets := remedyCases(), loadTwinMarkets(t)
	if testing.Short() { // other cases have the same commands
		variants := []string{"two full halts", "coins from before Warder"}
		cases = slices.DeleteFunc(cases, func(c remedyCase) bool { return slices.Contains(variants, c.name) })
	}
	t.Run("of", func(t *testing.T) {
		for _, c := range cases {
			t.Run(c.name, func(t *testing.T) {
				t.Parallel()
				withTroubledBot(t, markets[slices.IndexFunc(markets, func(m *twinMarket) bool { return m.title == c.market })], &followed, c.run)
				passed.Add(1)
			})
		}
		t.Run("a bot's set-up", func(t *testing.T) {
			withNode(t, func(t *testing.T, f *fixture) { followRemediesOfSetUp(t, f, &followed) })
			passed.Add(1)
		})
	})
	if !t.Failed() && int(passed.Load()) > len(cases) { // -run may select single cases
		checkAllRemediesAreFollowed(t, followed.lines)
	}
}

// troubledBot is a bot in virtual time, and its owner.
type troubledBot struct {
	*twin
	owner  adviceTaker
	owners float64 // the owner's coins in the account
}

func withTroubledBot(t *testing.T, m *twinMarket, followed *followedCommands, test func(*troubledBot)) {
	memnet.TestAt(t, time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC), func(t *testing.T) {
		b := &troubledBot{twin: newTwin(t, m)}
		if !m.isFutures() {
			b.owners = ownersCoins
			b.account.SetBalance(b.instrument.Wallet, b.instrument.Base, ownersCoins)
		}
		b.connectThrough(startVirtualNode(t, 1, b.stub), false)
		b.owner = adviceTaker{t, followed, typeAtTerminal(t, writeContext(t, b.node.Node, b.node.ownerCertificate, "elsewhere"))}
		time.Sleep(roundTime)
		if test(b); !m.isFutures() {
			b.checkOwnersCoins()
		}
	})
}

// coins returns what truly is the bot's.
func (b *troubledBot) coins() float64 { return b.account.Holding(b.instrument) - b.owners }

// checkOwnersCoins checks that the account has the owner's coins, and that Warder counts none of them as the bot's.
func (b *troubledBot) checkOwnersCoins() {
	b.t.Helper()
	account, err := b.node.owner.Risk.GetAccount(b.t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: "bot", Refresh: true})
	must(b.t, err)
	counted := 0.0
	for _, c := range account.GetCoins() {
		counted += amount(c.GetQuantity())
	}
	if counted > b.coins()+1e-8 {
		b.t.Errorf("the bot has %v coins, but Warder counts %v", b.coins(), counted)
	}
}

// buys returns the quantity of the bot's trade.
func (b *troubledBot) buys(dollars float64) float64 {
	b.t.Helper()
	b.mustTrade(engine.Buy, b.quantityFor(dollars))
	time.Sleep(roundTime)
	return b.coins()
}

func (b *troubledBot) alerts(kind string) []*warderv1.Alert {
	listed, err := client.Service(b.node.owner, warderv1connect.NewAlertServiceClient).ListAlerts(b.t.Context(), &warderv1.ListAlertsRequest{Namespace: namespace})
	must(b.t, err)
	return slices.DeleteFunc(listed.GetAlerts(), func(a *warderv1.Alert) bool { return a.GetKind() != kind })
}

// alert returns the text of the newest alert of a kind, after the time that a node takes to raise it.
func (b *troubledBot) alert(kind string) string {
	b.t.Helper()
	time.Sleep(2 * time.Second)
	all := b.alerts(kind)
	if len(all) == 0 {
		b.t.Fatalf("there is no alert %s", kind)
	}
	return all[0].GetSummary() + " " + all[0].GetOutcome()
}

// state checks the bot's state, and returns its next step.
func (b *troubledBot) state(wanted ...string) string {
	b.t.Helper()
	time.Sleep(2 * roundTime)
	listed, err := client.Service(b.node.owner, warderv1connect.NewBotStatusServiceClient).ListBotStatuses(b.t.Context(), &warderv1.ListBotStatusesRequest{Namespace: namespace})
	if err != nil || len(listed.GetBots()) != 1 || !slices.Contains(wanted, listed.GetBots()[0].GetState()) {
		b.t.Fatalf("got %v, %v; want the state %s", listed, err, wanted)
	}
	return listed.GetBots()[0].GetNextStep()
}

// tradesAgain checks that an entry and its exit pass.
func (b *troubledBot) tradesAgain() {
	b.t.Helper()
	before := b.coins()
	b.mustTrade(engine.Sell, b.buys(50)-before)
	b.state("trading")
}

func (b *troubledBot) isClosed() {
	b.t.Helper()
	if math.Abs(b.coins()) > 0.00002 {
		b.t.Fatalf("the bot has %v coins", b.coins())
	}
}

// closes follows the advice to close, and returns the command's output.
func (b *troubledBot) closes(text, command string) string {
	b.t.Helper()
	defer b.isClosed()
	return b.owner.follow(text, command, "Type yes", "yes")
}

const assignToBot = "warder limit assign trading/bot --identity workload:trading/bot BTCUSDT="

// assigns follows the advice to assign coins, with their true quantity.
func (b *troubledBot) assigns(text string) {
	b.t.Helper()
	b.owner.fillIn(text, assignToBot+"QUANTITY", "QUANTITY", strconv.FormatFloat(max(0, math.Floor(b.coins()*1e8)/1e8), 'f', -1, 64))
}

type remedyCase struct {
	name, market string
	run          func(*troubledBot)
}

func remedyCases() []remedyCase {
	const spot, futures = "binance-spot", "binance-futures"
	return []remedyCase{
		{"a full halt", spot, func(b *troubledBot) {
			coins := b.buys(200)
			b.owner.types("warder halt trading/bot")
			b.mustBeRefused(engine.Sell, coins, "halted")
			b.owner.follow(b.alert("refused-exit"), "warder resume trading/bot --exits-only")
			b.mustTrade(engine.Sell, coins)
			b.owner.follow(b.state("halted"), "warder resume trading/bot")
			b.tradesAgain()
		}},
		{"two full halts", spot, func(b *troubledBot) {
			coins := b.buys(200)
			b.owner.types("warder halt --credential 'trading/*' --reason news")
			b.owner.types("warder halt --credential trading/bot --symbol BTC/USDT --reason news")
			b.mustBeRefused(engine.Sell, coins, "halted")
			b.owner.follow(b.alert("refused-exit"), "warder resume --credential 'trading/*' --exits-only")
			b.owner.expect(b.alert("refused-exit"), "!'trading/*'")
			b.owner.follow(b.alert("refused-exit"), "warder resume --credential trading/bot --symbol BTC/USDT --exits-only")
			b.mustTrade(engine.Sell, coins)
			b.owner.follow(b.owner.follow(b.state("halted"), "warder resume --credential 'trading/*'"), "warder resume --credential trading/bot --symbol BTC/USDT")
			b.tradesAgain()
		}},
		{"a halt of one symbol", spot, func(b *troubledBot) {
			coins := b.buys(200)
			b.owner.types("warder halt trading/bot --symbol BTC/USDT")
			b.mustBeRefused(engine.Sell, coins, "halted")
			b.owner.expect(b.owner.follow(b.state("blocked"), "warder halt list"), "symbol BTC/USDT")
			b.closes(b.alert("refused-exit"), "warder close trading/bot")
		}},
		{"an exit after close", spot, func(b *troubledBot) {
			coins := b.buys(200)
			closed := b.owner.types("warder close trading/bot --yes")
			for _, isHalted := range []bool{true, false} {
				b.mustBeRefused(engine.Sell, coins, "Warder has closed this trade")
				time.Sleep(time.Minute)
				for _, text := range []string{b.failures[0], b.alert("refused-exit")} {
					b.owner.expect(text, "Warder has closed this trade", "delete it in the bot", "!assign", "!warder close")
				}
				if isHalted {
					b.owner.follow(closed, "warder resume trading/bot")
					b.node.stop()
					b.node.start()
				}
			}
			b.owner.expect(b.state("blocked"), "delete it in the bot", "!assign")
			b.tradesAgain()
			b.mustBeRefused(engine.Sell, coins, "warder bot list") // this trade was not closed
		}},
		{"coins from before Warder", spot, func(b *troubledBot) {
			b.account.Deposit(b.instrument.Wallet, b.instrument.Base, 0.004)
			b.mustBeRefused(engine.Sell, 0.004, "only its own coins")
			b.owner.expect(b.state("blocked"), "delete it in the bot; only if", assignToBot)
			b.assigns(b.alert("refused-exit"))
			b.mustTrade(engine.Sell, b.coins()-1e-8)
			b.tradesAgain()
		}},
		{"coins that the owner has sold", spot, func(b *troubledBot) {
			coins := b.buys(900)
			time.Sleep(time.Minute)
			b.tradeByHand(b.instrument, engine.Sell, b.owners+0.01)
			b.owners = 0
			time.Sleep(2 * time.Minute)
			b.mustBeRefused(engine.Buy, b.quantityFor(50), "have left the account")
			b.owner.follow(b.owner.types("warder limit show trading/bot"), assignToBot+strings.TrimRight(fmt.Sprintf("%.8f", coins-0.01), "0"))
			b.tradesAgain()
		}},
		{"a sale in doubt", spot, func(b *troubledBot) {
			coins := b.buys(300)
			endFault := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Disconnected})
			b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
			b.mustTrade(engine.Sell, coins)
			b.mustTrade(engine.Sell, coins)
			b.owners = b.account.Holding(b.instrument) // the limit has allowed that
			b.owner.expect(b.owner.follow(b.alert("sale-in-doubt"), "warder limit show trading/bot"), "may have oversold")
			endFault()
			time.Sleep(2 * time.Minute)
			b.mustBeRefused(engine.Buy, b.quantityFor(50), assignToBot+"QUANTITY")
			b.assigns(b.alert("oversold"))
			b.tradesAgain()
		}},
		{"the daily loss", spot, func(b *troubledBot) {
			b.buys(900)
			b.movePrice(0.7)
			time.Sleep(time.Minute)
			const resume = "warder resume --credential trading/bot"
			b.owner.isSuggestedBy(b.state("halted"), resume)
			refusal, _ := b.owner.try("warder resume trading/bot")
			b.wantHalts(1)
			b.owner.follow(refusal, resume)
			b.tradesAgain()
		}},
		{"the drawdown", spot, func(b *troubledBot) {
			b.owner.types("warder limit set trading/bot --max-drawdown 100")
			b.buys(900)
			b.movePrice(0.85)
			time.Sleep(time.Minute)
			for range 2 {
				b.mustBeRefused(engine.Buy, b.quantityFor(50), "drawdown")
				time.Sleep(time.Minute)
			}
			const resume = "warder resume --credential trading/bot --reset-peak"
			b.owner.isSuggestedBy(b.state("halted"), resume)
			b.owner.follow(b.alert("blocked-entries"), resume)
			time.Sleep(time.Minute)
			b.tradesAgain()
		}},
		{"a lost budget", spot, func(b *troubledBot) {
			b.buys(900)
			b.movePrice(0.85)
			b.owner.types("warder limit set trading/bot --max-position 100")
			time.Sleep(time.Minute)
			advice := b.alert("lost-budget")
			b.owner.types("warder alert ack trading/" + b.alerts("lost-budget")[0].GetId())
			b.node.stop()
			b.node.start()
			if time.Sleep(time.Minute); len(b.alerts("lost-budget")) != 1 {
				b.t.Errorf("after a restart: %v", b.alerts("lost-budget"))
			}
			b.owner.follow(advice, "warder limit set trading/bot --max-drawdown 100")
			time.Sleep(time.Minute)
			b.mustBeRefused(engine.Buy, b.quantityFor(50), "drawdown")
			b.owner.expect(b.owner.types("warder limit show trading/bot"), "!lost their budget")
		}},
		{"the response to an alert", spot, func(b *troubledBot) {
			b.owner.types("warder alert respond blocked-entries halt --namespace trading")
			b.buys(900)
			b.mustBeRefused(engine.Buy, b.quantityFor(200), "at most 1000")
			b.owner.expect(b.owner.follow(b.alert("blocked-entries"), "warder limit show trading/bot"), "max position")
			b.state("halted")
			b.owner.followed.add("warder alert show") // each message about an alert ends with it
			b.owner.expect(b.owner.types("warder alert show trading/"+b.alerts("blocked-entries")[0].GetId()), "is halted")
			b.owner.follow(b.alert("blocked-entries"), "warder resume trading/bot")
			b.tradesAgain()
		}},
		{"the leverage", futures, func(b *troubledBot) {
			b.leverage = 5
			for range 4 {
				b.trade(enter)
				time.Sleep(25 * time.Second)
			}
			const raise = "warder limit set trading/bot --max-leverage 5"
			b.owner.isSuggestedBy(b.state("blocked"), raise)
			b.owner.follow(b.alert("blocked-entries"), raise)
			b.trade(enter)
			b.state("trading")
		}},
		{"a limit without the pair of coins that no bot has bought", spot, loseThePair},
		{"a limit that observes", spot, func(b *troubledBot) {
			warning := b.owner.types("warder limit set trading/bot --observe --symbols ETH/USDT")
			coins := b.buys(200)
			b.owner.follow(warning, "warder limit set trading/bot --observe=false")
			b.mustBeRefused(engine.Buy, b.quantityFor(50), "is not allowed")
			b.mustTrade(engine.Sell, coins)
		}},
		{"a silent bot", spot, func(b *troubledBot) {
			b.live(enter, time.Minute)
			time.Sleep(incidentDelay)
			b.owner.isSuggestedBy(b.state("offline"), "warder close trading/bot")
			b.closes(b.alert("silence"), "warder close trading/bot")
		}},
		{"a dead key", spot, func(b *troubledBot) {
			next, err := stubexchange.NewKey()
			must(b.t, err)
			b.stub.ReplaceKey(next)
			for range 6 {
				b.run(enter, 4*roundTime)
			}
			const rotate = "warder credential rotate trading/bot"
			b.owner.isSuggestedBy(b.state("failing"), rotate)
			b.owner.follow(b.alert("dead-key"), rotate, "field api_key", next.ID, "field secret", next.Secret)
			b.account = b.stub.Account("binance") // each key has its own
			b.owners = b.account.Holding(b.instrument)
			time.Sleep(time.Minute)
			b.tradesAgain()
		}},
	}
}

func loseThePair(b *troubledBot) {
	b.owners = 0
	b.account.SetBalance(b.instrument.Wallet, b.instrument.Base, 0.01)
	b.owner.types("warder limit set trading/bot --dedicated-account")
	time.Sleep(time.Minute)
	const narrow, closeIt = "warder limit set trading/bot --symbols ETH/USDT", "warder close --credential trading/bot --symbol BTCUSDT"
	question, code := b.owner.try(narrow, "Type yes", "no")
	if b.owner.isSuggestedBy(question, closeIt); code == 0 {
		b.t.Fatal("the limit was changed without consent")
	}
	b.owner.follow(question, "warder halt --credential trading/bot --symbol BTCUSDT --reduce-only --reason 'only exits'")
	b.mustTrade(engine.Sell, 0.004)
	warning := b.owner.types(narrow, "Type yes", "yes")
	b.mustBeRefused(engine.Sell, 0.004, "only its own coins")
	b.owner.types("warder limit set trading/bot --symbols BTC/USDT") // it asks nothing, because ETH has no trade
	time.Sleep(time.Minute)
	b.closes(warning, closeIt)
}

func followRemediesOfSetUp(t *testing.T, f *fixture, followed *followedCommands) {
	s, u := f.newSessionAt(t, "binance")
	owner := adviceTaker{t, followed, typeAtTerminal(t, f.contextFile)}
	u.run("policy delete bots --yes")
	bot := "trading/" + s.credential
	add := "bot add " + bot + " --out DIR/a --credential " + s.credential + " --symbols BTC/USDT --budget 1000"
	u.run(add, "!leverage")
	certificate, err := tls.LoadX509KeyPair(u.dir+"/a/certificate.pem", u.dir+"/a/key.pem")
	must(t, err)
	f.bot = f.dial(&certificate)
	trades := func() {
		t.Helper()
		s.createLease()
		if a := s.send(request{"POST", "api.binance.com", "/api/v3/order", map[string]any{"symbol": "BTCUSDT", "side": "BUY", "type": "MARKET", "quantity": "0.001"}}); !a.isAdmitted() {
			t.Fatalf("the bot's entry got %+v", a)
		}
	}

	u.run("identity disable --yes workload:" + bot)
	status := u.run("status")
	if first, _, _ := strings.Cut(status, "\n"); !strings.Contains(first, bot+" is blocked") {
		t.Errorf("the status does not begin with the blocked bot:\n%s", status)
	}
	owner.follow(status, "warder identity enable workload:"+bot)
	owner.fillIn(status, "warder bot connect DIRECTORY", "DIRECTORY", u.dir+"/a")
	trades()

	u.run("policy delete --yes bot-" + s.credential)
	u.run("identity create workload:trading/half --group warder-bots")
	status = u.run("status")
	owner.isSuggestedBy(status, "warder bot add")
	u.run(add)
	trades()
	owner.follow(status, "warder bot remove trading/half", "Type yes", "yes")
	u.run("status", "!blocked")

	// Texts name these as the place to look, or as the tool for a task.
	u.run("limit set " + bot + " --orders-per-second 5")
	for _, command := range []string{
		"status", "diagnose", "bot list", "bot show " + bot, "bot check " + bot, "policy list --namespace trading",
		"policy show trading/bot-" + s.credential, "identity show workload:" + bot, "orders search --identity workload:" + bot, "orders search --credential " + bot,
		"alert list --all", "alert settings", "notify list", "notify add --help", "credential logins", "limit delete --yes " + bot,
		"credential update " + bot + " --field api_key=env:api_key", "lease revoke " + s.leaseID, "lease create " + bot + " --context DIR/a/context.yaml",
	} {
		if stdout, stderr, code := u.try(command); code != 0 && command != "diagnose" { // the machine may have faults
			t.Errorf("%s: exit code %d\n%s%s", command, code, stdout, stderr)
		}
		followed.add("warder " + command)
	}

	u.run("identity revoke --yes workload:" + bot)
	owner.expect(owner.follow(u.run("status"), "warder close "+bot, "Type yes", "yes"), "0.000008 left after closing")
}
