package bots_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
	"warder/keystore/kv"
)

// creditIn090 describes the exchanges at which release 0.9.0 gave credit, and Warder now counts fills.
var creditIn090 = map[string]struct{ lackedPrices, lookedUpOrders bool }{
	"bingx": {lackedPrices: true}, "bitvavo": {lackedPrices: true}, "coinbase": {lookedUpOrders: true},
	"cryptocom": {}, "htx": {}, "mexc": {lookedUpOrders: true},
}

// A bot of release 0.9.0 holds coins on credit beside its owner's, and has an open sale for half of them.
//
//suite:slow
func TestCreditLastsAtAnExchangeThatHasBecomeCounted(t *testing.T) {
	t.Parallel()
	markets := slices.DeleteFunc(loadTwinMarkets(t), func(m *twinMarket) bool {
		_, hadCredit := creditIn090[m.exchange.name]
		return !hadCredit || !followsOrders(m) || m.isFutures()
	})
	for _, m := range sample(t, markets) {
		t.Run(m.title, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				s := &simulatedTrader{twin: newTwin(t, m)}
				half := roundQuantity(s.quantityFor(0.3*budget), s.instrument)
				s.account.SetBalance(s.instrument.Wallet, s.instrument.Base, 50*half)
				s.connectDirectly()
				must(t, s.submit(s.Exit, s.Cancel, s.orderFor(engine.Sell, half, 1.02)))
				openSale := s.lastID
				s.connectThrough(startVirtualNode(t, 1, s.stub), false)
				s.storeCreditOf090(half, openSale)

				must(t, s.submit(s.Entry, s.Cancel, s.orderFor(engine.Buy, s.quantityFor(0.9*budget), 0.99))) // no sale fits as an entry
				bid := s.lastID
				s.mustTrade(engine.Sell, half)
				if !s.cancel(s.Cancel, openSale) {
					t.Fatal(s.failures)
				}
				s.mustTrade(engine.Sell, half)
				time.Sleep(roundTime)
				s.mustBeRefused(engine.Sell, half, "Warder")
				if !s.cancel(s.Cancel, bid) {
					t.Fatal(s.failures)
				}
				if time.Sleep(time.Minute); creditIn090[m.exchange.name].lackedPrices { // a sale had no value, so it was no entry
					s.mustBeRefused(engine.Sell, half/2, "only what it has ordered")
				}

				operator := &fixture{contextFile: writeContext(t, s.node.Node, s.node.Operator.Certificate, namespace)}
				u := operator.newUser(t, s.key)
				status := u.run("status", "before 0.10.0", "--max-position 1000")
				steps := regexp.MustCompile("`warder (limit [^`]+)`").FindAllStringSubmatch(status, -1)
				u.refuse(steps[len(steps)-1][1], "could not sell what it has ordered", "limit assign")
				s.node.closingOperator().expect(&warderv1.ClosePositionsRequest{Scope: scopeOfBot(), DryRun: true}, false, "saw no fills")
				u.run(strings.Replace(steps[0][1], "QUANTITY", "0", 1))
				u.run(steps[len(steps)-1][1], "!on credit")
				u.run("status", "!before 0.10.0")
				u.refuse("limit set bot --max-position none", "would give credit")
				s.account.SetBalance(s.instrument.Wallet, s.instrument.Base, 0)
				time.Sleep(roundTime)
				must(t, tradeOrdinarily(s))
			})
		})
	}
}

//suite:slow
func TestCloseLeavesTheExitOfCoinsOnCredit(t *testing.T) {
	t.Parallel()
	m := twinMarketNamed(t, "bitvavo-spot")
	memnet.TestAt(t, noon, func(t *testing.T) {
		s := &simulatedTrader{twin: newTwin(t, m)}
		half := roundQuantity(s.quantityFor(0.3*budget), s.instrument)
		s.account.SetBalance(s.instrument.Wallet, s.instrument.Base, 50*half)
		s.connectDirectly()
		must(t, s.submit(s.Exit, s.Cancel, s.orderFor(engine.Sell, half, 1.03)))
		oldSale := s.lastID
		s.connectThrough(startVirtualNode(t, 1, s.stub), false)
		s.storeCreditOf090(half, oldSale)
		must(t, s.submit(s.Exit, s.Cancel, s.orderFor(engine.Sell, half, 1.02)))

		s.node.closingOperator().close(scopeOfBot(), false, "saw no fills")
		if open := s.account.Open(engine.Filter{}); len(open) != 2 {
			t.Errorf("want the bot's sales, got %+v", open)
		}

		operator := &fixture{contextFile: writeContext(t, s.node.Node, s.node.Operator.Certificate, namespace)}
		u := operator.newUser(t, s.key)
		assign := func(qty float64) string {
			return fmt.Sprintf("limit assign bot --identity workload:bot %s=%.8f", s.Symbols[0], qty)
		}
		u.refuse(assign(1.9*half), "assign at least")
		u.refuse(assign(1.9*half)+" --orders none", "assign at least") // the book has both sales as the bot's
		u.refuse(assign(2.1*half)+" --orders all", "can have bought at most")
		u.run("status", "limit assign")
		const count = "limit set bot --max-position 1000 --markets spot --lowest-price none"
		u.run(assign(2*half)+" --orders none", "the bot's orders")
		u.run(assign(20 * half))
		u.refuse(count, "more than twice --max-position")
		u.run(assign(2 * half))
		u.run(count)
		u.refuse(assign(1.9*half), "less than the bot's open sales")
		s.node.closingOperator().close(scopeOfBot(), true)
		if open := s.account.Open(engine.Filter{}); len(open) != 0 {
			t.Errorf("want no order, got %+v", open)
		}
	})
}

// Release 0.9.0 left no trace of a bid in the book. The owner has a bid with the same terms.
//
//suite:slow
func TestAssignmentFindsTheBotsOrdersInTheAuditLog(t *testing.T) {
	t.Parallel()
	besideOwnersCoins(t, []string{"bingx", "htx"}, func(t *testing.T, s *simulatedTrader) {
		qty := roundQuantity(s.quantityFor(0.1*budget), s.instrument)
		must(t, s.submit(s.Entry, s.Cancel, s.orderFor(engine.Buy, qty, 0.98)))
		must(t, s.submit(s.Entry, s.Cancel, s.orderFor(engine.Buy, qty, 0.97)))
		bids := s.account.Open(engine.Filter{})
		owners := s.account.Rest(engine.Order{Instrument: s.instrument, Side: engine.Buy, Qty: qty, Price: bids[0].Price})
		s.upgradeWith(`"max_position":"1000","markets":["spot"]`, emptyBook(t))

		operator := &fixture{contextFile: writeContext(t, s.node.Node, s.node.Operator.Certificate, namespace)}
		operator.newUser(t, s.key).run("limit assign bot --identity workload:bot "+s.Symbols[0]+"=0 --orders none", "audit log")
		s.node.closingOperator().close(scopeOfBot(), true)
		if open := s.account.Open(engine.Filter{}); len(bids) != 2 || len(open) != 1 || open[0].ID != owners.ID {
			t.Errorf("want only the owner's bid, and none of the bot's %d; got %+v", len(bids), open)
		}
	})
}

// storeCreditOf090 replaces the bot's limit and book. The bot has bought twice the quantity of its open sale.
func (s *simulatedTrader) storeCreditOf090(sold float64, id int) {
	was, name, price := creditIn090[s.exchange.name], s.Symbols[0], s.account.Price(s.instrument)
	settings := `"max_price_deviation":"5",`
	if was.lackedPrices {
		settings = fmt.Sprintf(`"by_symbol":{%q:{"lowest_price":"%.0f"}},`, name, price/2)
	}
	owner := identity.Principal{Kind: identity.Workload, Namespace: identity.MustName(namespace), Name: identity.MustName("bot")}
	qty, _ := money.Parse(fmt.Sprintf("%.8f", sold))
	sale := book.NewOrder("old", owner, book.Sell, &trade.OrderFacts{Symbol: name, Kind: trade.Spot, Qty: qty}, time.Now())
	if was.lookedUpOrders {
		sale.List = accountspec.CreditList
	}
	b, err := book.Decode(fmt.Appendf(nil, `{"credential":{"namespace":%q,"name":"bot"}}`, namespace))
	must(s.t, err)
	b.Assign(sale.Place, qty.Add(qty), money.Int(int64(price)), true)
	_, err = b.Sell(&book.Sale{Order: sale, IsOnCredit: true}, book.Leeway{Credit: true}, nil, time.Now())
	must(s.t, err)
	b.Coins[0].Unread[0].ID = fmt.Sprintf(s.exchange.IDFormat, id)
	record, err := b.Encode()
	must(s.t, err)
	must(s.t, s.node.members[0].core.Load().DB.Update(s.t.Context(), func(tx *kv.Tx) error {
		tx.Put(kv.K("trading-limit", namespace, "bot", "all"), fmt.Appendf(nil, limitOf090, "bot", name, settings))
		tx.Put(kv.K("trading-account", namespace, "bot"), record)
		return nil
	}))
	s.node.stop()
	s.node.start()
}
