//go:build e2e

package bots_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
)

// In each mode of the account, the loss is that of the positions. Transfers and the owner's spot trades neither hide nor cause one.
func TestHyperliquidLoss(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"default", "unifiedAccount", "portfolioMargin"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.startNode(t)
			s, _ := f.newSessionAt(t, "hyperliquid")
			s.account.Set("abstraction", mode)
			s.setLimit(&warderv1.TradingLimit{Symbols: []string{"BTC/USDC:USDC"}, Markets: []string{"futures"}, MaxDailyLoss: "200"})
			btc := s.allowedInstruments()[0]
			if a := s.buy(btc, 1000, -0.001); a.isAdmitted() == (mode == "portfolioMargin") {
				t.Fatalf("got %+v", a)
			} else if !a.isAdmitted() {
				return
			}
			s.account.Deposit("perp", "USDC", 700)
			s.account.Deposit("perp", "USDC", -3000)
			s.account.Deposit("spot", "USDC", 5000)
			s.account.Deposit("spot", "USDC", -400)
			for side, qty := range map[string]float64{engine.Buy: 1, engine.Sell: 3} {
				_, err := s.account.Place(engine.Order{Instrument: s.account.Instruments("spot")[1], Side: side, Qty: qty})
				must(t, err)
			}
			s.stub.Market().SetAssetPrice("BTC", 45000)
			day := time.Now().UTC().YearDay()
			retry(t, "a reading shows the loss of 100 and the fee", func() error {
				shown, err := s.operator.Risk.GetAccount(t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: s.credential})
				if err == nil && amount(shown.GetLoss()) != 101 && time.Now().UTC().YearDay() == day {
					return fmt.Errorf("the loss is %s", shown.GetLoss())
				}
				return err
			})
		})
	}
}

// No node but the leader may send an action, over REST or WebSocket, and no later leader may send it again.
func TestHyperliquidChangeOfLeader(t *testing.T) {
	f := newFixture(t)
	f.hasFaults = true
	cluster := f.startCluster(t, 3)
	s, _ := f.newSessionAt(t, "hyperliquid")
	spec := s.sockets.Orders[0]
	var order string
	retry(t, "an order is placed", func() error {
		order = s.signedOrder(time.Now().Add(time.Second)) // from a bot whose clock is ahead
		if got := s.sendAction(f.bot, order); !strings.Contains(got, `"resting"`) {
			return errors.New(got)
		}
		return nil
	})
	replay := func(want string) {
		retry(t, "the leader refuses the replay", func() error {
			if got := s.sendAction(f.bot, order); !strings.Contains(got, want) {
				return errors.New(got)
			}
			return nil
		})
		socket, err := s.openSocket(f.bot, spec)
		must(t, err)
		must(t, socket.socket.Write([]byte(`{"method":"post","id":1,"request":{"type":"action","payload":`+order+`}}`), false))
		retry(t, "the leader refuses the replay over a WebSocket", func() error { return socket.hasFrame(want) })
	}
	replay("same nonce was already sent")
	leader := cluster.Leader(t)
	for i, node := range cluster.Nodes {
		if _, err := s.openSocket(f.nodes[i].bot, spec); err != nil {
			t.Errorf("a bot that knows only node %d cannot open a WebSocket: %v", i, err)
		}
		if _, err := s.openSocket(f.nodes[i].pinnedBot, spec); (err == nil) != (node == leader) {
			t.Errorf("node %d answers the opening of a WebSocket with %v", i, err)
		}
	}
	leader.Kill()
	replay("change of leader")
	if orders := s.account.Orders(engine.Filter{}); len(orders) != 1 {
		t.Errorf("the exchange has got %d orders", len(orders))
	}
}
