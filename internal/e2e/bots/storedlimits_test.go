package bots_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
	"warder/keystore/kv"
)

// besideOwnersCoins runs a test at the spot markets of some exchanges, in an account with coins for 20 budgets.
func besideOwnersCoins(t *testing.T, exchanges []string, test func(*testing.T, *simulatedTrader)) {
	markets := slices.DeleteFunc(loadTwinMarkets(t), func(m *twinMarket) bool {
		return !slices.Contains(exchanges, m.exchange.name) || !followsOrders(m) || m.isFutures()
	})
	for _, m := range sample(t, markets) {
		t.Run(m.title, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				s := &simulatedTrader{twin: newTwin(t, m)}
				s.account.SetBalance(s.instrument.Wallet, s.instrument.Base, s.quantityFor(20*budget))
				s.connectThrough(startVirtualNode(t, 1, s.stub), false)
				test(t, s)
			})
		})
	}
}

// upgradeWith restarts the node with a limit and a book of release 0.9.0. members follow the symbols in the limit's record.
func (s *simulatedTrader) upgradeWith(members string, b *book.Book) {
	limit := fmt.Appendf(nil, `{"credential":{"namespace":%q,"name":"bot"},"symbols":[%q],"knows_effects":true,%s}`,
		namespace, s.Symbols[0], members)
	record, err := b.Encode()
	must(s.t, err)
	must(s.t, s.node.members[0].core.Load().DB.Update(s.t.Context(), func(tx *kv.Tx) error {
		tx.Put(kv.K("trading-limit", namespace, "bot", "all"), limit)
		tx.Put(kv.K("trading-account", namespace, "bot"), record)
		return nil
	}))
	s.node.stop()
	s.node.start()
}

func emptyBook(t *testing.T) *book.Book {
	b, err := book.Decode(fmt.Appendf(nil, `{"credential":{"namespace":%q,"name":"bot"}}`, namespace))
	must(t, err)
	return b
}

// creditAt returns the members that "warder bot add --budget 1000 --lowest-price" of release 0.9.0 stored.
func (s *simulatedTrader) creditAt(lowest money.Amount) string {
	return fmt.Sprintf(`"by_symbol":{%q:{"lowest_price":"%s"}},"max_value":"1000","rates":{"value-per-day":"1000"},`+
		`"sell_in_doubt":true,"count_fills":true`, s.Symbols[0], lowest)
}

func (s *simulatedTrader) shareOfPrice(share float64) money.Amount {
	return money.Int(int64(share * s.account.Price(s.instrument)))
}

func (s *simulatedTrader) sellAtMarket(qty float64) error {
	return s.submit(s.MarketExit, nil, s.orderFor(engine.Sell, qty, 0))
}

// Under release 0.9.0, the bot has bought for 600, and has placed and cancelled a sale twice. With the next one, its sales in doubt are
// worth 720 at the lowest price, and 1200 at the market's.
//
//suite:slow
func TestDoubtOfRelease090KeepsItsPrice(t *testing.T) {
	t.Parallel()
	besideOwnersCoins(t, []string{"bingx", "bitvavo"}, func(t *testing.T, s *simulatedTrader) {
		bought, lowest, b := roundQuantity(s.quantityFor(0.6*budget), s.instrument), s.shareOfPrice(0.6), emptyBook(t)
		qty, _ := money.Parse(fmt.Sprintf("%.8f", bought))
		owner := identity.Principal{Kind: identity.Workload, Namespace: identity.MustName(namespace), Name: identity.MustName("bot")}
		facts := &trade.OrderFacts{Symbol: s.Symbols[0], Kind: trade.Spot, Qty: qty}
		b.Assign(book.NewOrder("", owner, book.Sell, facts, time.Now()).Place, qty, lowest, true)
		leeway := book.Leeway{Credit: true, Doubt: []book.Bound{{Max: money.Int(1000), Covers: func(book.Slot) bool { return true }}}}
		for _, key := range []string{"first", "second"} {
			sale := &book.Sale{Order: book.NewOrder(key, owner, book.Sell, facts, time.Now()), IsOnCredit: true}
			_, err := b.Sell(sale, leeway, &book.Inquiry{Began: time.Now(), Price: lowest}, time.Now())
			must(t, err)
		}
		s.upgradeWith(s.creditAt(lowest), b)

		must(t, s.sellAtMarket(bought))
		time.Sleep(roundTime)
		s.mustBeRefused(engine.Sell, bought, "only what it has ordered")
		before := s.held()
		s.mustTrade(engine.Buy, bought)
		time.Sleep(roundTime)
		must(t, s.sellAtMarket(s.held()-before))
	})
}

// Release 0.9.0 had no prices at these exchanges. It passed a sale as an entry only at a limit price within a range.
//
//suite:slow
func TestNewPricesLetNoStoredLimitSellMore(t *testing.T) {
	t.Parallel()
	besideOwnersCoins(t, []string{"bingx", "bitvavo"}, func(t *testing.T, s *simulatedTrader) {
		qty := roundQuantity(s.quantityFor(0.95*budget), s.instrument)
		sellAt := func(qty, share float64) error { return s.submit(s.Exit, s.Cancel, s.orderFor(engine.Sell, qty, share)) }
		for _, members := range []string{`"max_value":"1000"`, `"rates":{"value-per-day":"5000"},"sell_in_doubt":true`} {
			s.upgradeWith(members, emptyBook(t))
			wantTexts(t, fmt.Sprint(s.sellAtMarket(qty)), "only what it has ordered")
			wantTexts(t, fmt.Sprint(sellAt(qty, 0.999)), "only what it has ordered")
			s.mustTrade(engine.Buy, qty)
			time.Sleep(roundTime)
			s.mustTrade(engine.Sell, qty)
		}

		s.upgradeWith(fmt.Sprintf(`"max_value":"1000","by_symbol":{%q:{"min_price":"%s"}}`, s.Symbols[0], s.shareOfPrice(0.5)), emptyBook(t))
		must(t, sellAt(s.quantityFor(1.01*budget), 0.98)) // it counts at its limit price
		wantTexts(t, fmt.Sprint(sellAt(s.quantityFor(1.05*budget), 0.98)), "at most 1000")
	})
}

//suite:slow
func TestMarketSaleOfOtherCoinsCountsWithItsMargin(t *testing.T) {
	t.Parallel()
	besideOwnersCoins(t, []string{"mexc", "binance"}, func(t *testing.T, s *simulatedTrader) {
		s.upgradeWith(`"max_value":"1000","rates":{"value-per-day":"1000"},"sell_in_doubt":true,"count_fills":true`, emptyBook(t))
		wantTexts(t, fmt.Sprint(s.sellAtMarket(s.quantityFor(0.98*budget))), "at most 1000")
		must(t, s.sellAtMarket(s.quantityFor(0.94*budget)))
	})
}

//suite:slow
func TestCreditSpreadsToNoOtherSymbolOrLimit(t *testing.T) {
	t.Parallel()
	besideOwnersCoins(t, []string{"bingx"}, func(t *testing.T, s *simulatedTrader) {
		s.upgradeWith(s.creditAt(s.shareOfPrice(0.6)), emptyBook(t))
		operator := &fixture{contextFile: writeContext(t, s.node.Node, s.node.Operator.Certificate, namespace)}
		u, old := operator.newUser(t, s.key), s.Symbols[0]
		added := strings.Replace(old, s.instrument.Base, "DOGE", 1)
		addSymbol := fmt.Sprintf("limit set bot --yes --symbols %s,%s", old, added)
		u.refuse(addSymbol+" --lowest-price "+added+"=1", "gives credit", added)
		u.refuse(addSymbol, "would give credit", added)

		addLimit := "limit set bot --yes --identity workload:bot --max-order-value 500 --symbols " + old
		u.refuse(addLimit+" --sell-in-doubt", "would give credit")
		u.refuse(addLimit, "would give credit") // without that default, the limit would end the bot's credit unasked
		u.run(addLimit + " --sell-in-doubt=false")

		u.run("limit set bot --yes --lowest-price " + old + "=1") // the market has fallen
		u.run("status", "before 0.10.0")
	})
}
