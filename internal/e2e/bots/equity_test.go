package bots_test

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/stubexchange/engine"
)

//suite:slow
func TestOwnerHearsOfAHighEquity(t *testing.T) {
	t.Parallel()
	markets := map[string]*twinMarket{}
	for _, m := range loadTwinMarkets(t) {
		if m.isFutures() && len(m.exchange.profile.Account.Equity) > 0 {
			markets[m.title] = m
		}
	}
	for title, m := range quick(t, markets, "binance-futures") {
		t.Run(title, func(t *testing.T) {
			withWatchedBot(t, m, false, func(b *watchedBot) {
				held := b.account.Equity(b.instrument.Wallet)
				account, err := b.node.owner.Risk.GetAccount(b.t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: "bot", EquityFor: botIdentity()})
				stated := amount(account.GetEquity().GetValue())
				if err != nil || stated < held-1 {
					b.t.Fatalf("the wallet holds %v, and Warder states %v, %v", held, account.GetEquity(), err)
				}
				b.node.closingOperator().changeLimit(func(l *warderv1.TradingLimit) { l.MaxDailyLoss, l.MaxEquity = "", fmt.Sprintf("%.0f", 1.25*stated) })
				b.mustTrade(engine.Buy, b.quantityFor(500))
				for _, message := range []string{"is near the limit", "open positions can lose all of it"} {
					b.wantMessagesWith(0, message)
					b.account.Deposit(b.instrument.Wallet, b.instrument.SettlesIn(), math.Round(stated/5))
					time.Sleep(3 * time.Minute)
					b.wantMessagesWith(1, message)
				}
				allowance, err := client.Service(b.node.bot, warderv1connect.NewAllowanceServiceClient).
					GetAllowance(b.t.Context(), &warderv1.GetAllowanceRequest{Namespace: namespace, Name: "bot"})
				must(b.t, err)
				if !slices.ContainsFunc(allowance.GetLimits()[0].GetSettings(), func(s *warderv1.LimitSetting) bool {
					return s.GetName() == "max-equity" && amount(s.GetUsed()) > 1.25*stated && s.GetLeft() == "0"
				}) {
					b.t.Errorf("the bot is told %v", allowance)
				}
				b.mustBeRefused(engine.Buy, b.quantityFor(200), "equity may be at most")
				b.mustTrade(engine.Sell, b.account.Holding(b.instrument))
			})
		})
	}
}

func TestCommandsForTheEquity(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		const futures = " --exchange binance --symbols BTC/USDT:USDT --budget 1000"
		u := f.newUserAt(t, "binance")
		account := f.stubs["binance"].Account("binance")
		for _, b := range account.Balances("um") {
			account.SetBalance("um", b.Asset, 0)
		}
		account.SetBalance("um", "USDT", 8000)
		u.run("bot add script --close-on-loss --out DIR/a"+futures+keyFlags, "closes at a loss limit",
			"can lose if stolen  8000 dollars", "subaccount")
		u.run("bot show script", "8000 dollars (all collateral for futures and margin)", "warder limit set trading/script --max-equity DOLLARS",
			"Warder closes the positions", "your own open orders", "not seen yet", "!offline", "!whole account", "!other wallet", "!debt")
		u.run("bot show script", "1000 USDT can become 2000 USDT")
		u.run("limit set script --max-equity 2000", "holds 8000 dollars, which is above")
		u.run("bot show script", "are refused now")
		time.Sleep(time.Minute + 5*time.Second)
		u.run("bot list", "above --max-equity 2000")
		u.refuse("bot check script --test-order", "above --max-equity 2000", "!cancellation")
		u.run("limit set script --max-equity 9000 --orders-per-day 7", "!are refused")
		u.run("bot list", "orders per day 7", "!above --max-equity")
		u.refuse("limit set script --orders-per-day -1", "above 0", "!1000.5")
		u.run("bot show script --format json", `"maxEquity": "9000"`, `"value": "8000"`, "holds more than 9000 dollars", "after 7 entries", `"state": "offline"`)
		u.run("limit show script", "max equity", "8000", "orders per day")
		u.refuse("limit set script --markets spot", "trades only spot")

		must(t, os.MkdirAll(u.dir+"/config/trading/limits", 0o700))
		u.write("config/trading/limits/script.yaml", "{max_equity: 09500.0, rates: [{kind: orders-per-day, limit: 5}]}")
		u.run("apply DIR/config --yes --accept-risks", "raises max equity")
		u.run("apply DIR/config --dry-run", "no changes")
		u.run("bot show script", "at most 9500 dollars", "and any other wallet", "a debt can exceed", "!refused now")

		u.refuse("bot add low --out DIR/b --max-equity 0"+futures+keyFlags, "write none")
		u.run("bot add low --out DIR/b --credential script --symbols BTC/USDT:USDT --budget 10 --max-equity 2000", "NOT READY", "holds 8000 dollars")

		u.write("key", u.env["api_key"])
		u.write("secret", u.env["secret"])
		person := adviceTaker{t, new(followedCommands), typeAtTerminal(t, f.contextFile)}
		add := fmt.Sprintf("bot add asked --out %s/c --field api_key=@%[1]s/key --field secret=@%[1]s/secret", u.dir) + futures
		person.expect(person.types(add, "best result?", "y", "more than 10000 dollars?", "lots", "more than 10000 dollars?", "12000", "--close-on-loss", "y"),
			"can lose the 8000 dollars", "subaccount", "Better answer 1250", "an amount above 0", "!INVALID_ARGUMENT")
		person.types(add)
		u.run("limit show asked --format json", `"maxDrawdown": "500"`, `"maxEquity": "12000"`, `"closeOnLoss": true`)
	})
}

//suite:slow
func TestABotCancelsItsOwnOrderOutsideItsLimitAndNotTheOwners(t *testing.T) {
	t.Parallel()
	markets := map[string]*twinMarket{}
	for _, m := range loadTwinMarkets(t) {
		if len(m.Symbols) > 1 {
			markets[m.title] = m
		}
	}
	for title, m := range quick(t, markets, "binance-futures") {
		t.Run(title, func(t *testing.T) {
			withWatchedBot(t, m, false, func(b *watchedBot) {
				operator, other := b.node.closingOperator(), b.secondInstrument()
				operator.changeLimit(func(l *warderv1.TradingLimit) { l.Symbols = m.Symbols[:1] })
				own := b.mustPlace(entering, b.Entry, b.bid(500, 0.02))
				owners := b.account.Rest(engine.Order{Instrument: other, Side: engine.Sell, Qty: 1, Price: 2 * b.account.Price(other)})
				call, err := m.exchange.profile.Parse(m.exchange.encode(b.requestFor(b.Cancel, order{Instrument: other, existing: owners})))
				must(b.t, err)
				if call.Order().Symbol == "" && !call.LacksSymbols() {
					b.t.Log("the request names only an ID")
				} else if b.cancel(b.Cancel, owners.ID) || !strings.Contains(fmt.Sprint(b.failures), "may not cancel") {
					b.t.Errorf("the cancellation of the owner's order: %q", b.failures)
				}
				operator.changeLimit(func(l *warderv1.TradingLimit) { l.Symbols = m.Symbols[1:] })
				time.Sleep(time.Minute)
				b.node.stop()
				b.node.start()
				time.Sleep(roundTime)
				if !b.cancel(b.Cancel, own.ID) {
					b.t.Errorf("the cancellation of its own order: %q", b.failures)
				}
			})
		})
	}
}
