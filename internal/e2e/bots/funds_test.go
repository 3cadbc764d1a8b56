package bots_test

import (
	"slices"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/stubexchange/engine"
)

func (b *ordinaryBot) wantFunds() {
	b.t.Helper()
	checks := client.Service(b.node.owner, warderv1connect.NewBotCheckServiceClient)
	reply, err := checks.CheckBot(b.t.Context(), &warderv1.CheckBotRequest{Namespace: namespace, Name: "bot", Identity: botIdentity()})
	must(b.t, err)
	if slices.ContainsFunc(reply.GetItems(), func(i *warderv1.CheckItem) bool { return i.GetName() == "funds" }) {
		b.t.Errorf("the bot can enter, but the check says %v", reply)
	}
}

func TestCheckFailsForAnAccountWithoutMoney(t *testing.T) {
	inLimitedMarkets(t, "", func(b *ordinaryBot) {
		b.cancelOrder(b.bid(100, 0.97))
		b.wantFunds()
		for _, instrument := range b.account.Instruments() {
			for _, balance := range b.account.Balances(instrument.Wallet) {
				b.account.SetBalance(instrument.Wallet, balance.Asset, 0)
			}
		}
		b.poll(roundTime)
		b.wantFailedCheck("deposit money")
	})
}

//suite:slow
func TestCheckPassesForABotThatHasSpentAllCash(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		b.bid(900, 1.001)
		b.account.SetBalance(b.instrument.Wallet, b.instrument.Quote, 0)
		b.awaitReading()
		b.wantFunds()
	})
}

//suite:slow
func TestCheckFailsIfTheDayIsUsedUp(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		for _, instrument := range b.account.Instruments(b.instrument.Market) {
			b.account.SetRules(instrument, engine.Rules{MinQty: 5 / b.account.Price(instrument)})
		}
		turnover := b.lots(400) * b.price() * 1.003
		b.changeLimit(func(l *warderv1.TradingLimit) { l.Rates = valuePerDay(turnover) })
		b.wantFunds()
		b.bid(400, 1.001)
		b.wantFailedCheck("--value-per-day")
	})
}
