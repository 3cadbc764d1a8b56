package risk_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// limitRates stores a limit for the credential trading/binance.
func limitRates(t testing.TB, n *node, rates map[risk.Rate]money.Amount) {
	t.Helper()
	l := risk.Limit{Credential: handle("trading", "binance"), Symbols: []string{"BTCUSDT"}, Rates: rates}
	if _, err := n.Limits.Set(t.Context(), l, nil); err != nil {
		t.Fatal(err)
	}
}

// fill sends orders with a value of 1 until one is refused, and returns the number of orders before that.
func fill(t testing.TB, n *node) int {
	t.Helper()
	for sent := range 100_000 {
		if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); errors.Is(err, risk.ErrLimit) {
			return sent
		} else if err != nil {
			t.Fatal(err)
		}
	}
	t.Fatal("100,000 orders were allowed")
	return 0
}

// TestOneNodeCanUseTheWholeLimit checks each rate at its border, in two windows.
func TestOneNodeCanUseTheWholeLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for rate, window := range map[risk.Rate]time.Duration{
			risk.OrdersPerSecond: time.Second, risk.OrdersPerMinute: time.Minute,
			risk.ValuePerMinute: time.Minute, risk.ValuePerHour: time.Hour, risk.ValuePerDay: 24 * time.Hour,
		} {
			n := openNode(t)
			n.now = start
			limitRates(t, n, map[risk.Rate]money.Amount{rate: money.Int(37)})
			if sent := fill(t, n); sent != 37 {
				t.Errorf("%s: %d orders are allowed, want 37", rate, sent)
			}
			n.now = start.Add(window - 1)
			if sent := fill(t, n); sent != 0 {
				t.Errorf("%s: %d more orders are allowed at the end of the window", rate, sent)
			}
			n.now = start.Add(window)
			if sent := fill(t, n); sent != 37 {
				t.Errorf("%s: %d orders are allowed in the next window, want 37", rate, sent)
			}
		}
	})
}

// TestRefusalSaysWhatIsUsed checks that the error has the limit, what is used of it, and what the request needs.
func TestRefusalSaysWhatIsUsed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		limitRates(t, n, map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(50_000), risk.OrdersPerMinute: money.Int(10)})
		if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(30_000)), order(money.Int(12_000)))); err != nil {
			t.Fatal(err)
		}
		_, err := n.Admission.Reserve(t.Context(), request(order(money.Int(8_000)), order(money.FromUnits(1))))
		if !errors.Is(err, risk.ErrLimit) || !strings.Contains(err.Error(), "value per day: at most 50000, of which 42000 is used, and the request needs 8000.00000001") {
			t.Errorf("got %v", err)
		}
		if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(8_000)))); err != nil {
			t.Errorf("an order for exactly the rest: %v", err)
		}
	})
}

// TestHugeOrdersAreRefused checks that sums that do not fit into an int64 are refused.
func TestHugeOrdersAreRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		limitRates(t, n, map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(90000000000)})
		_, err := n.Admission.Reserve(t.Context(), request(order(money.Int(50000000000)), order(money.Int(50000000000))))
		if !errors.Is(err, risk.ErrLimit) {
			t.Errorf("got %v", err)
		}
		if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(90000000000)))); err != nil {
			t.Errorf("the largest order: %v", err)
		}
	})
}

// TestRelease checks that a request that was not sent does not count, and that it is given back only once.
func TestRelease(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(10), risk.ValuePerDay: money.Int(100)})
		used, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)), order(money.Int(1))))
		if err != nil {
			t.Fatal(err)
		}
		again := used
		used.Settle(start, risk.Settlement{})
		used.Settle(start, risk.Settlement{})
		again.Settle(start, risk.Settlement{})
		if sent := fill(t, n); sent != 10 {
			t.Errorf("%d orders are allowed, want 10", sent)
		}
	})
}

// TestRefusedRequestUsesNothing checks that the credential's limit does not count a request that the identity's limit refuses.
func TestRefusedRequestUsesNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(10)})
		l := risk.Limit{Credential: handle("trading", "binance"), Identity: bot("two"), Rates: map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(3)}}
		if _, err := n.Limits.Set(t.Context(), l, nil); err != nil {
			t.Fatal(err)
		}
		for i := range 20 {
			r := request(order(money.Int(1)))
			r.Principal = bot("two")
			if _, err := n.Admission.Reserve(t.Context(), r); (err == nil) != (i < 3) {
				t.Fatalf("order %d of the limited bot: %v", i+1, err)
			}
		}
		if sent := fill(t, n); sent != 7 {
			t.Errorf("%d orders of the other bot are allowed, want 7", sent)
		}
	})
}

// TestChangedLimit checks that what was used before a change counts afterwards.
func TestChangedLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(1000)})
		for range 3 {
			if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); err != nil {
				t.Fatal(err)
			}
		}
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(5)})
		if sent := fill(t, n); sent != 2 {
			t.Errorf("%d orders are allowed after the limit was lowered from 1000 to 5, want 2", sent)
		}
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(2)})
		if sent := fill(t, n); sent != 0 {
			t.Errorf("%d orders are allowed after the limit was lowered below what is used", sent)
		}
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(20)})
		if sent := fill(t, n); sent != 15 {
			t.Errorf("%d orders are allowed after the limit was raised to 20, want 15", sent)
		}
		if err := n.Limits.Delete(t.Context(), handle("trading", "binance"), identity.Principal{}); err != nil {
			t.Fatal(err)
		}
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(20)})
		if sent := fill(t, n); sent != 20 {
			t.Errorf("%d orders are allowed by a new limit, want 20", sent)
		}
	})
}

// TestUnansweredReservations checks that nothing is lost or gained if a node does not learn whether a reservation was made.
func TestUnansweredReservations(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, fault := range []keystoretest.Fault{keystoretest.NotDone, keystoretest.DoneButFailed} {
			db, log := keystoretest.Open(t)
			n := newNode(t, db)
			limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(100)})
			sent := 0
			for {
				log.FailNext(fault, fault, keystoretest.None)
				if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); errors.Is(err, risk.ErrLimit) {
					break
				} else if err == nil {
					sent++
				}
			}
			if sent != 100 {
				t.Errorf("fault %d: %d orders are allowed, want 100", fault, sent)
			}
		}
	})
}

// TestStoppedNodeReturnsItsPart checks that other nodes can use what a stopped node had reserved.
//
//suite:race
func TestStoppedNodeReturnsItsPart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		db, _ := keystoretest.Open(t)
		one, two := newNode(t, db), newNamedNode(t, db, "two")
		limitRates(t, one, map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(100)})
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- one.Run(ctx) }()
		if _, err := one.Admission.Reserve(t.Context(), request(order(money.Int(1)))); err != nil {
			t.Fatal(err)
		}
		stop()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		if sent := fill(t, two); sent != 99 {
			t.Errorf("%d orders are allowed at the other node, want 99", sent)
		}
	})
}

// TestOrdersSeldomWaitForTheCluster checks that a node needs few transactions for many orders.
func TestOrdersSeldomWaitForTheCluster(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		db, log := keystoretest.Open(t)
		n := newNode(t, db)
		limitRates(t, n, map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1_000_000), risk.OrdersPerMinute: money.Int(20_000)})
		before := log.Proposals()
		for range 10_000 {
			if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); err != nil {
				t.Fatal(err)
			}
		}
		if made := log.Proposals() - before; made > 10 {
			t.Errorf("10,000 orders needed %d transactions", made)
		}
	})
}

// TestInexactClock checks that a node does not count orders in windows that other nodes place elsewhere.
func TestInexactClock(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		n.clockOffset = -2 * time.Second
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(10)})
		if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); err != nil {
			t.Errorf("a limit per minute: %v", err)
		}
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerSecond: money.Int(10)})
		if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); !errors.Is(err, risk.ErrClock) {
			t.Errorf("a limit per second: %v", err)
		}
	})
}

// lossyLog is one node's connection to the replicated log. Some proposals get no answer. Of these, some are never applied, some are applied
// immediately, and some after later proposals.
type lossyLog struct {
	kv.Log
	mu      sync.Mutex
	random  *rand.Rand
	delayed [][]byte
}

var errLost = errors.New("the test loses the answer")

func (l *lossyLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch l.random.IntN(8) {
	case 0:
		return nil, errLost
	case 1:
		_, _ = l.Log.Propose(ctx, entry) // the node does not learn the result
		return nil, errLost
	case 2:
		l.delayed = append(l.delayed, append([]byte{}, entry...))
		return nil, errLost
	case 3:
		for _, late := range l.delayed {
			_, _ = l.Log.Propose(ctx, late) // nobody waits for the result any more
		}
		l.delayed = nil
	}
	return l.Log.Propose(ctx, entry)
}

// TestLimitIsNeverExceeded sends orders from many goroutines to several nodes, which lose answers, die and start again. The orders that are
// allowed must never exceed a limit. Some requests are released, and do not count.
//
//suite:race
func TestLimitIsNeverExceeded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const nodes, senders, lives = 4, 4, 5
		for seed := range seedtest.Size[uint64](1, 6) {
			db, log := keystoretest.Open(t)
			limitRates(t, newNode(t, db), map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(3000), risk.OrdersPerMinute: money.Int(900)})
			var orders, value atomic.Int64
			var running sync.WaitGroup
			for id := range uint64(nodes) {
				running.Go(func() {
					for life := range uint64(lives) {
						own := kv.New(db.Store(), &lossyLog{Log: log, random: rand.New(rand.NewPCG(seed, id<<8|life))}, log.Keys())
						n := newNamedNode(t, own, "node-"+string(rune('a'+id)))
						var sending sync.WaitGroup
						for sender := range uint64(senders) {
							random := rand.New(rand.NewPCG(seed, id<<16|life<<8|sender))
							sending.Go(func() { sendOrders(t, n, random, &orders, &value) })
						}
						sending.Wait() // then the node dies, and forgets what it has reserved
					}
				})
			}
			running.Wait()
			if orders.Load() > 900 || value.Load() > 3000e8 {
				t.Errorf("seed %d: %d orders with a value of %s were allowed; at most 900 and 3000 may be", seed, orders.Load(), money.FromUnits(value.Load()))
			}
			if orders.Load() < 100 {
				t.Errorf("seed %d: only %d orders were allowed, so the test proves little", seed, orders.Load())
			}
		}
	})
}

func sendOrders(t *testing.T, n *node, random *rand.Rand, orders, value *atomic.Int64) {
	for range 40 {
		one := order(money.FromUnits(1 + random.Int64N(5e8)))
		r := request([]trade.OrderFacts{one, one}[:1+random.IntN(2)]...)
		used, err := n.Admission.Reserve(t.Context(), r)
		switch {
		case err == nil && random.IntN(5) == 0:
			used.Settle(start, risk.Settlement{})
		case err == nil:
			orders.Add(int64(len(r.Orders)))
			value.Add(one.Notional.Units() * int64(len(r.Orders)))
		case !errors.Is(err, risk.ErrLimit) && !errors.Is(err, errLost) && !errors.Is(err, kv.ErrConflict):
			t.Error(err)
		}
	}
}

// TestSameOrderPerMinute checks that repeated orders are counted on all nodes together, and each on its own.
func TestSameOrderPerMinute(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		db, log := keystoretest.Open(t)
		one, two := newNode(t, db), newNamedNode(t, db, "two")
		limitRates(t, one, map[risk.Rate]money.Amount{risk.SameOrderPerMinute: money.Int(3)})
		check := func(n *node, want error, orders ...trade.OrderFacts) {
			t.Helper()
			if _, err := n.Admission.Reserve(t.Context(), request(orders...)); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		same, other := order(money.Int(1)), order(money.Int(2))
		check(one, nil, same)
		check(two, nil, same)
		check(one, nil, other)
		check(one, risk.ErrLimit, other, same, same)
		check(two, nil, same)
		check(one, risk.ErrLimit, same)
		check(one, nil, other, other)
		check(two, risk.ErrLimit, other)

		before := log.Proposals()
		one.now = one.now.Add(2 * time.Minute)
		if err := one.Quotas.DeleteExpiredRepeatCounts(t.Context(), one.now); err != nil || log.Proposals() != before {
			t.Errorf("%v; the counts are deleted too early", err)
		}
		one.now = one.now.Add(2 * time.Minute)
		for range 2 {
			if err := one.Quotas.DeleteExpiredRepeatCounts(t.Context(), one.now); err != nil || log.Proposals() != before+1 {
				t.Errorf("%v; the counts are not deleted once", err)
			}
		}
		check(one, nil, same, same, same)
		check(one, risk.ErrLimit, same)

		one.now, two.now = one.now.Add(4*time.Minute), one.now.Add(4*time.Minute)
		log.BeforeNextProposal(func() { check(two, nil, same) }) // while the sweep deletes its count
		if err := one.Quotas.DeleteExpiredRepeatCounts(t.Context(), one.now); err != nil {
			t.Error(err)
		}
		check(one, risk.ErrLimit, same, same, same)
	})
}

// TestReleaseAfterTheLimitWasReplaced checks that a new limit does not get back what was used of a deleted one.
func TestReleaseAfterTheLimitWasReplaced(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		db, _ := keystoretest.Open(t)
		n, other := newNode(t, db), newNamedNode(t, db, "two")
		limitRates(t, n, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(10)})
		used, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)), order(money.Int(1)), order(money.Int(1))))
		if err != nil {
			t.Fatal(err)
		}
		if err := other.Limits.Delete(t.Context(), handle("trading", "binance"), identity.Principal{}); err != nil {
			t.Fatal(err)
		}
		limitRates(t, other, map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(10)})
		if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); err != nil {
			t.Fatal(err)
		}
		used.Settle(start, risk.Settlement{})
		if sent := fill(t, n) + fill(t, other); sent != 9 {
			t.Errorf("%d more orders are allowed, want 9", sent)
		}
	})
}

// TestIdleNodeReturnsItsPart checks that a running node reserves more before it needs it, and returns what it does not use.
//
//suite:race
func TestIdleNodeReturnsItsPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, log := keystoretest.Open(t)
		one, two := newNode(t, db), newNamedNode(t, db, "two")
		limitRates(t, one, map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(100)})
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { _ = one.Run(ctx) }) // returns the context's error
		before := log.Proposals()
		for range 20 { // of the first part, which has 25
			if _, err := one.Admission.Reserve(t.Context(), request(order(money.Int(1)))); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		if made := log.Proposals() - before; made != 2 {
			t.Errorf("20 orders led to %d transactions, want one for the first part and one for the next", made)
		}
		time.Sleep(20 * time.Second)
		synctest.Wait()
		if sent := fill(t, two); sent != 80 {
			t.Errorf("%d orders are allowed at the other node, want 80", sent)
		}
		stop()
		running.Wait()
	})
}

// BenchmarkCheck measures the decision about an order with limits that the node has reserved before.
func BenchmarkCheck(b *testing.B) {
	n := openNode(b)
	limitRates(b, n, map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(90000000000), risk.OrdersPerSecond: money.FromUnits(9e9 * 1e8)})
	r := request(order(money.FromUnits(1)))
	for b.Loop() {
		if _, err := n.Admission.Reserve(b.Context(), r); err != nil {
			b.Fatal(err)
		}
	}
}
