package bots_test

import (
	"net/http"
	"testing"

	"warder/api/gateway"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// withUnreadSales runs a test at exchanges where Warder cannot look up a sale. The bot has used most of its turnover for a purchase.
func withUnreadSales(t *testing.T, test func(*anyBot)) {
	t.Parallel()
	memnet.TestAt(t, noon, func(t *testing.T) {
		f := startAnyExchanges(t)
		for _, name := range sample(t, []string{"bitvavo", "bitstamp", "htx"}) {
			e := &exchange{name: name}
			e.loadProfile(t)
			b, err := f.addBot(e.profile)
			must(t, err)
			must(t, b.expect(gateway.Answered, b.Order, engine.Buy, mostOfBudget))
			step(t, name, func() { test(b) })
		}
	})
}

func (b *anyBot) sell(qty int) error { return b.expect(gateway.Answered, b.Order, engine.Sell, qty) }

func (b *anyBot) cancelLastOrder(form *wireForm) {
	must(b.t, b.expect(gateway.Answered, form, engine.Sell, 0))
}

// sellAllItMay sells single coins until Warder refuses that, and returns their number.
func (b *anyBot) sellAllItMay() (sold int) {
	for sold < 100 && b.sell(1) == nil {
		sold++
	}
	return sold
}

func TestBotCanMoveASaleThatWarderCannotLookUp(t *testing.T) {
	withUnreadSales(t, func(b *anyBot) {
		b.user.run("bot show "+b.profile.Name, "all your other coins of its symbols", "without such repeats, it can sell up to")
		for _, cancellation := range b.Cancellations {
			for range 5 {
				must(b.t, b.sell(mostOfBudget))
				b.cancelLastOrder(cancellation)
			}
		}
		b.exchanges.rejects.Store(true)
		for range 5 {
			wantTexts(b.t, b.sell(mostOfBudget).Error(), http.StatusText(http.StatusBadRequest))
		}
		b.exchanges.rejects.Store(false)
		must(b.t, b.sell(mostOfBudget))
		b.user.run("alert list", "!sale-in-doubt")
	})
}

func TestCancellationReturnsOnlyTheCoinsOfItsSale(t *testing.T) {
	withUnreadSales(t, func(b *anyBot) {
		must(b.t, b.sell(2))
		byID, firstSale := b.Cancellations[0], b.values["id"]
		b.sellAllItMay()
		b.values["id"] = firstSale
		b.exchanges.rejects.Store(true)
		wantTexts(b.t, b.expect(gateway.Answered, byID, engine.Sell, 0).Error(), http.StatusText(http.StatusBadRequest))
		b.exchanges.rejects.Store(false)
		if sold := b.sellAllItMay(); sold != 0 {
			b.t.Errorf("after a refused cancellation, the bot has sold %d more coins", sold)
		}
		b.cancelLastOrder(byID)
		if sold := b.sellAllItMay(); sold != 2 {
			b.t.Errorf("after cancelling the sale of two coins, the bot has sold %d", sold)
		}
	})
}
