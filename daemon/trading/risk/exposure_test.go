package risk_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
)

// orderBook has the open orders of a broker.
type orderBook struct {
	reader.Source // only OpenOrders is called
	open          []trade.OrderFacts
	err           error
	listings      int
	meanwhile     func() // if set, it is called once while the list is on its way to the node
}

func (b *orderBook) OpenOrders(context.Context, account.Filter) (listed []trade.ListedOrder, _ error) {
	b.listings++
	for _, o := range b.open {
		listed = append(listed, trade.ListedOrder{OrderFacts: o})
	}
	if meanwhile := b.meanwhile; meanwhile != nil {
		b.meanwhile = nil
		meanwhile()
	}
	return listed, b.err
}

// check asks a node whether an order may be sent to the broker.
func (b *orderBook) check(t testing.TB, n *node, o trade.OrderFacts) (used risk.Reservation, isAllowed bool) {
	t.Helper()
	r := request(o)
	n.account = b
	used, err := n.Admission.Reserve(t.Context(), r)
	if err != nil && !errors.Is(err, risk.ErrLimit) {
		t.Fatal(err)
	}
	return used, err == nil
}

// fill places orders with a value of 1 until one is refused. It fails unless their number is the wanted one.
func (b *orderBook) fill(t testing.TB, n *node, when string, want int) {
	t.Helper()
	placed := 0
	for ; placed <= want; placed++ {
		used, isAllowed := b.check(t, n, listedOrder(money.Int(1)))
		if !isAllowed {
			break
		}
		b.open = append(b.open, listedOrder(money.Int(1)))
		used.Settle(n.now, sent(true))
	}
	if placed != want {
		t.Fatalf("%s: %d orders were allowed, want %d", when, placed, want)
	}
}

func listedOrder(value money.Amount) trade.OrderFacts {
	o := order(value)
	o.List = "spot"
	return o
}

// exposureNodes returns two nodes that limit the open exposure to 10.
func exposureNodes(t testing.TB) (one, two *node) {
	db, _ := keystoretest.Open(t)
	one, two = newNamedNode(t, db, "one"), newNamedNode(t, db, "two")
	limitRates(t, one, map[risk.Rate]money.Amount{risk.OpenExposure: money.Int(10)})
	return one, two
}

func advance(d time.Duration, nodes ...*node) {
	for _, n := range nodes {
		n.now = n.now.Add(d)
	}
}

func TestOrdersCountWhileTheyAreOpen(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n, _ := exposureNodes(t)
		book := &orderBook{open: []trade.OrderFacts{order(money.Int(3)), {Symbol: "ETHBTC", Notional: money.Int(50)}}}
		book.fill(t, n, "with an order that was placed without Warder", 7)
		if book.listings != 1 {
			t.Errorf("the node has read the open orders %d times, want once", book.listings)
		}
		book.open = book.open[:len(book.open)-4]
		advance(2*time.Second, n)
		book.fill(t, n, "after four orders have ended", 4)
		for _, later := range []time.Duration{2 * time.Second, time.Minute, 48 * time.Hour} {
			advance(later, n)
			book.fill(t, n, later.String()+" later", 0)
		}
		if l, err := n.Limits.Get(t.Context(), handle("trading", "binance"), identity.Principal{}); err != nil ||
			l.Used[risk.OpenExposure] != money.Int(10) {
			t.Errorf("the limit shows %v as used (%v), want 10", l.Used, err)
		}
		book.open, book.err = nil, errors.New("the broker is down")
		advance(time.Hour, n)
		book.fill(t, n, "while the broker lists no orders", 0)
		book.err = nil
		advance(2*time.Second, n)
		book.fill(t, n, "after all orders have ended", 10)
	})
}

// An order without a confirmation may still reach the broker. So may the orders of a node that no longer answers.
func TestUnconfirmedOrdersCountUntilTheyExpire(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		one, two := exposureNodes(t)
		book := &orderBook{}
		used, _ := book.check(t, one, listedOrder(money.Int(10)))
		used.Settle(one.now, sent(false))
		advance(90*time.Second, one, two)
		book.fill(t, one, "while the order may arrive", 0)
		advance(2*time.Minute, two)
		book.fill(t, two, "after the broker would refuse its timestamp", 10)
	})
}

func TestSlowListingDoesNotReplaceANewerOne(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		one, two := exposureNodes(t)
		book := &orderBook{}
		book.meanwhile = func() {
			book.fill(t, two, "at first", 10)
			advance(3*time.Second, one, two)
			book.open = book.open[1:]
			book.fill(t, two, "after one order has ended", 1)
		}
		book.fill(t, one, "with a list from before these orders", 0)
	})
}

func TestOrdersThatTheBrokerDoesNotList(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n, _ := exposureNodes(t)
		book, stop := &orderBook{}, order(money.Int(1))
		if _, isAllowed := book.check(t, n, stop); isAllowed {
			t.Error("an order was allowed that no listing would count")
		}
		book.fill(t, n, "at first", 10)
		stop.Effect = trade.Reduces
		if _, isAllowed := book.check(t, n, stop); !isAllowed {
			t.Error("an order that only reduces a position was refused")
		}
	})
}

// TestOpenExposureIsNeverExceeded sends random orders through nodes that restart. Orders reach the broker's list late, and end at any time.
func TestOpenExposureIsNeverExceeded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		db, _ := keystoretest.Open(t)
		seedtest.Check(t, func(r *rapid.T) {
			nodes := []*node{newNamedNode(t, db, "0"), newNamedNode(t, db, "1")}
			limitRates(t, nodes[0], map[risk.Rate]money.Amount{risk.OpenExposure: money.Int(10)})
			defer nodes[0].Limits.Delete(t.Context(), handle("trading", "binance"), identity.Principal{})
			type lateOrder struct {
				trade.OrderFacts
				listedAt time.Time
			}
			var late []lateOrder
			book, anyNode := &orderBook{}, rapid.IntRange(0, 1)
			for range 30 {
				i, o := anyNode.Draw(r, "node"), listedOrder(money.Int(rapid.Int64Range(1, 4).Draw(r, "value")))
				now := nodes[i].now
				if used, isAllowed := book.check(t, nodes[i], o); isAllowed {
					delay := rapid.SampledFrom([]time.Duration{time.Second, time.Second, 90 * time.Second}).Draw(r, "delay")
					used.Settle(now, sent(delay == time.Second))
					late = append(late, lateOrder{o, now.Add(delay)})
				}
				switch event := rapid.IntRange(0, 9).Draw(r, "event"); {
				case event < 3 && len(book.open) > 0:
					book.open = book.open[1:]
				case event == 9:
					nodes[i] = newNamedNode(t, db, fmt.Sprint(i))
					nodes[i].now = now
				}
				advance(rapid.SampledFrom([]time.Duration{time.Second / 2, 0, 2 * time.Second, 40 * time.Second}).Draw(r, "pause"), nodes...)
				var sum int64
				late = slices.DeleteFunc(late, func(o lateOrder) bool {
					if o.listedAt.After(nodes[0].now) {
						sum += o.Notional.Units()
						return false
					}
					book.open = append(book.open, o.OrderFacts)
					return true
				})
				for _, o := range book.open {
					sum += o.Notional.Units()
				}
				if sum > 10e8 {
					r.Fatalf("orders with a value of %s are open, and the limit is 10", money.FromUnits(sum))
				}
			}
		})
	})
}

func TestHugeOpenOrderDoesNotDamageTheLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n, _ := exposureNodes(t)
		book := &orderBook{open: []trade.OrderFacts{order(money.FromUnits(math.MaxInt64))}}
		book.fill(t, n, "with an order whose value does not fit", 0)
		book.open = nil
		advance(time.Minute, n)
		book.fill(t, n, "after that order has ended", 10)
	})
}

// Orders that wait for a listing occupy the node, and each listing uses the broker's rate limit. Cancellations need both.
//
//suite:race
func TestFloodOfOrdersCausesOneListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _ := exposureNodes(t)
		var sending sync.WaitGroup
		var busy atomic.Int32
		book := &orderBook{err: errors.New("the broker is down"), meanwhile: synctest.Wait}
		r := request(listedOrder(money.Int(1)))
		n.account = book
		for range 200 {
			sending.Go(func() {
				if _, err := n.Admission.Reserve(t.Context(), r); errors.Is(err, reader.ErrBusy) {
					busy.Add(1)
				}
			})
		}
		sending.Wait()
		if busy.Load() != 200-64 || book.listings != 1 {
			t.Errorf("%d orders have waited for %d listings, want 64 and 1", 200-busy.Load(), book.listings)
		}
	})
}
