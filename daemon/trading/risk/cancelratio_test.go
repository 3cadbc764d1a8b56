package risk_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
)

// sendMany sends requests of a class, which must all be allowed.
func sendMany(t testing.TB, n *node, class broker.Class, count int) {
	t.Helper()
	r := request(order(money.Int(1)))
	r.Class = class
	for i := range count {
		used, err := n.Admission.Reserve(t.Context(), r)
		if err != nil {
			t.Fatalf("request %d of the class %s: %v", i+1, class, err)
		}
		used.Settle(n.now, sent(true))
	}
}

func limitCancelRatio(t testing.TB, n *node) {
	t.Helper()
	_, err := n.Limits.Set(t.Context(), risk.Limit{Credential: handle("trading", "binance"), MaxCancelRatio: money.Int(80)}, nil)
	if err != nil {
		t.Fatal(err)
	}
}

func TestCancelRatio(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		limitCancelRatio(t, n)
		sendMany(t, n, broker.ClassCancel, 80) // the ratio does not apply to the first orders
		sendMany(t, n, broker.ClassTrade, 101)
		sendMany(t, n, broker.ClassCancel, 1)
		_, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1))))
		if !errors.Is(err, risk.ErrLimit) || !strings.Contains(err.Error(), "81 cancellations for 101 orders; orders are allowed again at 12:10 UTC") {
			t.Errorf("an order above the ratio: got %v", err)
		}
		sendMany(t, n, broker.ClassCancel, 20)
		advance(10*time.Minute, n)
		sendMany(t, n, broker.ClassTrade, 101)
	})
}

// A bot cannot hide its cancellations by sending them to another node.
//
//suite:race
func TestCancelRatioCountsAllNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, _ := keystoretest.Open(t)
		one, two := newNamedNode(t, db, "one"), newNamedNode(t, db, "two")
		limitCancelRatio(t, two)
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		running.Go(func() { one.Run(ctx) })
		running.Go(func() { two.Run(ctx) })
		sendMany(t, one, broker.ClassTrade, 100)
		sendMany(t, two, broker.ClassCancel, 81)
		time.Sleep(time.Second)
		synctest.Wait()
		for name, n := range map[string]*node{"one": one, "two": two, "a restarted node": newNamedNode(t, db, "one")} {
			_, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1))))
			if err == nil || !strings.Contains(err.Error(), "81 cancellations for 100 orders") {
				t.Errorf("%s: got %v", name, err)
			}
		}
	})
}
