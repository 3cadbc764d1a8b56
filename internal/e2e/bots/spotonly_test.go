package bots_test

import (
	"testing"
	"time"

	"warder/api/gateway"
	"warder/daemon/exchange/catalog"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

// withBotAtSpotOnlyExchanges runs a test at the exchanges where Warder counts only spot, and where release 0.9.0 counted nothing.
func withBotAtSpotOnlyExchanges(t *testing.T, market string, test func(*testing.T, *anyBot)) {
	t.Parallel()
	profiles, err := catalog.Builtin()
	must(t, err)
	for _, name := range sample(t, []string{"bingx", "htx", "mexc"}) {
		t.Run(name, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				p, err := profiles.Get(name)
				must(t, err)
				f := startAnyExchanges(t)
				f.roundTrips = map[string]*roundTrip{name: f.roundTrips[name+"-"+market]}
				b, err := f.addBot(p)
				must(t, err)
				test(t, b)
			})
		})
	}
}

//suite:slow
func TestFuturesAreGuardedWhereOnlySpotIsCounted(t *testing.T) {
	withBotAtSpotOnlyExchanges(t, "futures", func(t *testing.T, b *anyBot) {
		b.user.run("bot show "+b.profile.Name, "all of this account")
		must(t, tradeOrdinarily(b))
	})
}

//suite:slow
func TestSpotBotOfRelease090TradesOnWhereSpotIsNowCounted(t *testing.T) {
	withBotAtSpotOnlyExchanges(t, "spot", func(t *testing.T, b *anyBot) {
		settings := `"max_price_deviation":"5",`
		if b.profile.Name == "bingx" { // 0.9.0 read no prices there
			settings = `"by_symbol":{"ETH/USDT":{"lowest_price":"50"}},`
		}
		account := b.exchanges.stub.Account(b.profile.Name)
		account.SetBalance("spot", "ETH", 100) // the owner's
		b.exchanges.holdAt090()
		b.storeLimitOf090(settings)
		b.mustSend(gateway.Answered, b.Order, engine.Buy, 9)
		b.mustSend(gateway.Answered, b.Order, engine.Sell, 8) // more than the turnover has left
		b.mustSend(gateway.Refused, b.Order, engine.Sell, 9)
		if fills := account.Fills(engine.Filter{}); len(fills) != 2 {
			t.Errorf("the exchange has the fills %+v", fills)
		}
		b.user.run("upgrade finish --yes")
		time.Sleep(time.Minute)
		b.user.run("upgrade check", "--max-position")
	})
}
