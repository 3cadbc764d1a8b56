package websocket_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	protocol "warder/api/gateway"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/gateway/gatewaytest"
	"warder/daemon/trading/lease"
)

func (n *node) revoke(l gatewaytest.Lease) {
	n.t.Helper()
	if err := n.Leases.Revoke(n.t.Context(), n.Bot.Principal, l.ID); err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) expectOutcomes(message string, want ...string) {
	n.t.Helper()
	time.Sleep(time.Second) // the audit log writes outcomes in the background
	got := n.Outcomes(message)
	if slices.Sort(got); !slices.Equal(got, want) {
		n.t.Errorf("the audit log has the outcomes %q of %s, want %q", got, message, want)
	}
}

func TestRevokingALeaseClosesExactlyItsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		revoked, kept := n.Issue(time.Hour), n.Issue(time.Hour)
		ofRevoked, ofKept := []connection{n.logIn(revoked), n.logIn(revoked)}, []connection{n.logIn(kept), n.logIn(kept)}
		n.revoke(revoked)
		time.Sleep(gateway.CheckInterval * 3 / 2)
		if users := n.relay.Users(); len(users) != len(ofKept) {
			t.Fatalf("%d connections are open after one check, want %d", len(users), len(ofKept))
		}
		for _, c := range ofRevoked {
			c.bot.expectEnd("the lease was revoked")
			c.exchange.expectEnd("")
		}
		time.Sleep(10 * gateway.CheckInterval)
		for _, c := range ofKept {
			c.trade()
		}
	})
}

func TestAnExpiredLeaseClosesOnlyTheConnectionsWithoutItsRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		short := n.Issue(time.Minute)
		expiring, renewed, other := n.logIn(short), n.logIn(short), n.logIn(n.Issue(time.Hour))
		renewal, _, err := n.Leases.Renew(n.Bot.Principal, lease.Presented{Text: short.Key}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		renewed.bot.write(websocket.MessageBinary, append([]byte{protocol.KindRenewal}, renewal...))
		time.Sleep(time.Minute + 10*gateway.CheckInterval)
		expiring.bot.expectEnd("the lease has expired")
		renewed.trade()
		other.trade()
	})
}

func TestTheNodeRecordsAnswersThatComeAfterTheBotsSideHasEnded(t *testing.T) {
	for name, end := range map[string]func(*node, connection, gatewaytest.Lease){
		"the bot closes":        func(_ *node, c connection, _ gatewaytest.Lease) { c.bot.conn.Close(websocket.StatusNormalClosure, "") },
		"the connection breaks": func(_ *node, c connection, _ gatewaytest.Lease) { c.bot.conn.CloseNow() },
		"the lease is revoked":  func(n *node, _ connection, l gatewaytest.Lease) { n.revoke(l) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t)
				l := n.Issue(time.Hour)
				c := n.logIn(l)
				c.bot.send(order("same"))
				c.bot.send(order("same"))
				c.bot.send(message("c", "order.cancel", `"orderId":"5"`))
				first, second, cancellation := c.exchange.expect("order.create"), c.exchange.expect("order.create"), c.exchange.expect("order.cancel")
				end(n, c, l)
				for _, answer := range [][2]string{{second, "78"}, {first, "77"}, {cancellation, "5"}} {
					time.Sleep(9 * time.Second)
					c.exchange.answer(answer[0], accepted(answer[1]))
				}
				c.exchange.expectEnd("StatusNormalClosure")
				n.expectOutcomes("order.create", "answered 77", "answered 78")
				n.expectOutcomes("order.cancel", "answered")
			})
		})
	}
}

func TestAnOrderRightBeforeTheBotClosesIsSentAndRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		c := n.logIn(n.Issue(time.Hour))
		c.bot.send(order("a"))
		c.bot.conn.Close(websocket.StatusNormalClosure, "")
		time.Sleep(time.Second)
		c.exchange.answer(c.exchange.expect("order.create"), accepted("77"))
		c.exchange.expectEnd("StatusNormalClosure")
		n.expectOutcomes("order.create", "answered 77")
	})
}

func TestTheNodeGivesUpOnAnAnswerAfterTheBotHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		c := n.logIn(n.Issue(time.Hour))
		c.bot.send(order("a"))
		c.bot.conn.Close(websocket.StatusNormalClosure, "")
		c.exchange.expect("order.create")
		c.exchange.expectEnd("StatusNormalClosure")
		n.expectOutcomes("order.create", "unknown")
	})
}

// A refusal would make the bot repeat an order that the exchange may have placed.
func TestTheBotGetsNoRefusalIfTheExchangeDoesNotAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		c := n.logIn(n.Issue(time.Hour))
		c.bot.send(order("a"))
		c.exchange.expect("order.create")
		time.Sleep(time.Minute)
		n.expectOutcomes("order.create", "unknown")
		c.trade()
	})
}

func TestTheBotsSideEndsIfTheExchangeLeavesWithoutAnAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		c := n.logIn(n.Issue(time.Hour))
		c.bot.send(order("a"))
		c.exchange.expect("order.create")
		c.exchange.conn.CloseNow()
		c.bot.expectEnd("check your orders")
		n.expectOutcomes("order.create", "unknown")
	})
}
