package risk_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

func futuresBid(tenths int64) trade.OrderFacts {
	return with(futures("buy", tenths), func(o *trade.OrderFacts) { o.AtMarket, o.Price = false, money.Int(100) })
}

func TestCancellationFreesNoOtherOrderOfItsBatch(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		reserved, err := n.Admission.Reserve(t.Context(), request(futuresBid(70), futuresBid(10)))
		if err != nil {
			t.Fatal(err)
		}
		small, large := e.place(futuresBid(10)), e.place(futuresBid(70))
		reserved.Settle(e.now(), risk.Settlement{IsSent: true, IsAnswered: true, BatchIDs: []string{small.ID, large.ID}})
		e.cancel(n, small)
		e.refuse(n, futuresBid(40), "at most 1000")
	})
}

// hangingExchange lists the open orders only after a channel is closed.
type hangingExchange struct {
	*exchange
	released chan struct{}
}

func (e hangingExchange) OpenOrders(ctx context.Context, f account.Filter) ([]trade.ListedOrder, error) {
	<-e.released
	return e.exchange.OpenOrders(ctx, f)
}

// Entries that wait occupy the request slots that exits and cancellations need.
func TestFewEntriesWaitForAReadingThatIsUnderWay(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n, released := e.node(), make(chan struct{})
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.rest(n, futuresBid(90))
		e.wait(2 * time.Second)
		e.source = hangingExchange{e, released}
		var sending sync.WaitGroup
		var waiting atomic.Int32
		for range 100 {
			sending.Go(func() {
				waiting.Add(1)
				defer waiting.Add(-1)
				if _, err := n.Admission.Reserve(t.Context(), request(futuresBid(20))); err == nil {
					t.Error("an entry has passed beyond the limit")
				}
			})
			time.Sleep(time.Millisecond)
		}
		time.Sleep(3 * time.Second)
		if got := waiting.Load(); got == 0 || got > 64 {
			t.Errorf("%d entries wait, want 1 to 64", got)
		}
		close(released)
		sending.Wait()
	})
}
