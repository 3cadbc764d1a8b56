package bots_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

const sameAccount = "same account"

func TestTwoKeysOfOneAccountAreRefused(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "bybit-spot", "okx-spot"), func(t *testing.T, w *twin) {
		m := newMovingBot(w, 0)
		m.request.Symbols, m.request.DedicatedAccount = []string{"BTC/USDT"}, true
		m.node.addBot(m.request)
		m.request.Name = "second"
		for _, m.request.DedicatedAccount = range []bool{true, false} {
			_, err := m.tryPlan()
			expectError(t, err, "trading/bot")
			expectError(t, err, "or give each a subaccount")
		}
		m.request.Symbols = []string{"ETH/USDT"}
		m.node.addBot(m.request)
		set := func(symbols ...string) error {
			reply, err := m.operator.risk().SetLimit(t.Context(), &warderv1.SetLimitRequest{
				Limit: &warderv1.TradingLimit{Namespace: namespace, Name: "second", Symbols: symbols, NoBorrowing: true},
			})
			if warnings := strings.Join(reply.GetWarnings(), "; "); strings.Contains(warnings, "which account") {
				t.Error(warnings)
			}
			return err
		}
		expectError(t, set("ETH/USDT", "BTC/USDC"), "could sell the BTC of trading/second")
		expectError(t, set("ETH/BTC"), sameAccount)
		expectError(t, set(), sameAccount)
		must(t, set("ETH/USDT", "SOL/USDT"))

		m.operator.changeLimit(func(l *warderv1.TradingLimit) { l.DedicatedAccount = false })
		must(t, set("BTC/USDT"))
		stored, err := m.operator.risk().GetLimit(t.Context(), &warderv1.GetLimitRequest{Namespace: namespace, Name: "bot"})
		must(t, err)
		stored.GetLimit().DedicatedAccount = true
		_, err = m.operator.risk().SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: stored.GetLimit()})
		expectError(t, err, sameAccount)

		// An operator of another namespace learns neither names nor coins.
		m.node.putPolicy("other", "all", `permit (principal, action, resource);`)
		time.Sleep(time.Minute)
		request := proto.CloneOf(m.request)
		request.Namespace, request.Name, request.Symbols, request.DedicatedAccount = "other", "third", []string{"BTC/USDT"}, true
		stranger := m.node.register(operatorNamed("other", "owner"))
		_, err = client.Service(stranger, warderv1connect.NewBotServiceClient).PlanBot(t.Context(), request)
		if expectError(t, err, "a credential that you may not read"); err != nil && strings.Contains(err.Error(), namespace+"/") {
			t.Errorf("the error names another namespace: %v", err)
		}
	})
}
