package bots_test

import (
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
)

// holdAtBackup gives the owner coins, lets the bot buy, and makes a backup.
func (b *ordinaryBot) holdAtBackup() (coins float64, restore func()) {
	b.bid(400, 1.001)
	coins = b.held(engine.Buy)
	b.tradeByHand(b.instrument, engine.Buy, b.lots(2000))
	b.poll(5 * time.Minute)
	return coins, b.backUpBook()
}

func (b *ordinaryBot) tryToSellCoins(qty float64) botReply {
	return b.send(b.MarketExit, b.newOrder(engine.Sell, qty, b.price()*0.99))
}

func TestBotCannotSellAgainWhatItHasSoldSinceTheBackup(t *testing.T) {
	inLimitedMarkets(t, "spot$", func(b *ordinaryBot) {
		coins, restore := b.holdAtBackup()
		b.submit(exiting, b.MarketExit, engine.Sell, coins, 0.99)
		b.poll(time.Minute)
		restore()

		b.wantRefused(b.tryToSellCoins(coins), "only its own coins")
		b.poll(5 * time.Minute)
		b.wantRefused(b.tryToSellCoins(coins), "only its own coins")
		if account, _ := b.ledgerOfBot(); !strings.Contains(account.String(), "were sold since the restored backup") {
			b.t.Errorf("the owner is not told: %v", account)
		}
	})
}

//suite:slow
func TestBotKeepsItsExitAfterARestore(t *testing.T) {
	t.Parallel()
	for name, sinceBackup := range map[string]func(b *ordinaryBot, coins float64){
		"it has bought again": func(b *ordinaryBot, coins float64) {
			b.submit(exiting, b.MarketExit, engine.Sell, coins, 0.99)
			b.submit(entering, b.Entry, engine.Buy, coins, 1.001)
		},
		"the owner has sold more than it has": func(b *ordinaryBot, _ float64) { b.tradeByHand(b.instrument, engine.Sell, b.lots(1000)) },
	} {
		t.Run(name, func(t *testing.T) {
			inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
				coins, restore := b.holdAtBackup()
				sinceBackup(b, coins)
				b.poll(time.Minute)
				restore()
				b.submit(exiting, b.MarketExit, engine.Sell, coins, 0.99)
			})
		})
	}
}

//suite:slow
func TestOwnersSaleSinceTheBackupLeavesTheCoinsOfAnOpenStop(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		stop := b.buyWithStop()
		b.tradeByHand(b.instrument, engine.Buy, b.lots(2000))
		restore := b.backUpBook()
		b.tradeByHand(b.instrument, engine.Sell, b.lots(300))
		restore()
		b.poll(5 * time.Minute)
		b.cancelOrder(stop)
		b.submit(exiting, b.MarketExit, engine.Sell, stop.Qty, 0.99)
	})
}

//suite:slow
func TestCloseWaitsForAStopThatTheBackupLacks(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		coins, restore := b.holdAtBackup()
		stop := b.submit(stopping, b.Stop, engine.Sell, coins, 0.96)
		b.poll(time.Minute)
		restore()
		b.poll(5 * time.Minute)

		operator := b.node.closingOperator()
		operator.close(scopeOfBot(), false, "=QUANTITY", "--orders")
		must(b.t, b.assign(coins))
		operator.close(scopeOfBot(), false, "--orders")
		if open := b.open(); len(open) != 1 || open[0].ID != stop.ID {
			b.t.Fatalf("want only the stop, got %+v", open)
		}
		_, err := operator.risk().AssignOrders(b.t.Context(), &warderv1.AssignOrdersRequest{
			Namespace: namespace, Name: "bot", Identity: botIdentity(), Select: []string{"all"},
		})
		must(b.t, err)
		operator.close(scopeOfBot(), true)
		if open := b.open(); len(open) != 0 {
			b.t.Fatalf("%+v are still open", open)
		}
	})
}
