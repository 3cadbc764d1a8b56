package ledger

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/testkit/ruletest"
)

var ruleTime = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

func replicaWith(b *book.Book, needs *snapshot.Needs) *replica {
	cfg := Config{Clock: func() time.Time { return ruleTime }, IsLeader: func() bool { return true }}
	cfg.Needs = func(credential.Handle) *snapshot.Needs { return needs }
	return &replica{Ledger: &Ledger{cfg: cfg}, copy: b}
}

func TestWhichOpenSaleCoversAnAmendment(t *testing.T) {
	sale := func(change func(*book.Order)) *book.Order {
		return ruletest.With(book.Order{ID: "1", Symbol: "BTCUSDT", Kind: trade.Spot, Qty: money.Int(2), IsOwnSale: true}, change)
	}
	covers := func(isAlone bool, change func(*book.Order)) bool {
		return replicaWith(&book.Book{Orders: []*book.Order{sale(change)}}, nil).hasSale(sale(nil), isAlone)
	}
	coversLocally := func(local book.LocalSale) bool {
		r := replicaWith(&book.Book{}, nil)
		r.local.all = []book.LocalSale{local}
		return r.hasSale(sale(nil), true)
	}
	larger := func(o *book.Order) { o.Qty = money.Int(3) }
	ruletest.True(t, map[string]bool{
		"the same size":                        covers(false, nil),
		"a larger one, without a quorum":       covers(true, larger),
		"one that was placed without a quorum": coversLocally(book.LocalSale{Order: *sale(nil)}),
	})
	ruletest.False(t, map[string]bool{
		"a larger one":        covers(false, larger),
		"a smaller one":       covers(true, func(o *book.Order) { o.Qty = money.Int(1) }),
		"it was just amended": covers(false, func(o *book.Order) { o.Amended = ruleTime }),
		"another bot's": covers(true, func(o *book.Order) {
			o.Owner = ruletest.Must(identity.ParsePrincipal("workload:desk/other"))
		}),
		"no sale of its own coins":    covers(true, func(o *book.Order) { o.IsOwnSale = false }),
		"one with two legs":           covers(true, func(o *book.Order) { o.HasTwoIDs = true }),
		"a local one that has ended":  coversLocally(book.LocalSale{Order: *sale(nil), HasEnded: true}),
		"a local one with another ID": coversLocally(book.LocalSale{Order: *sale(func(o *book.Order) { o.ID = "2" })}),
		"a local one of another account": coversLocally(book.LocalSale{
			Order: *sale(nil), Credential: credential.Handle{Name: identity.MustName("other")},
		}),
	})
}

func TestAnOlderBookDoesNotReplaceANewerOne(t *testing.T) {
	isReplacedBy := func(revision uint64) bool {
		r, next := replicaWith(&book.Book{}, nil), &book.Book{}
		r.revision = 5
		r.setCopy(next, revision)
		return r.copy == next
	}
	ruletest.True(t, map[string]bool{
		"a newer one":       isReplacedBy(6),
		"the same revision": isReplacedBy(5),
		"none is stored":    isReplacedBy(0),
	})
	ruletest.False(t, map[string]bool{"an older one": isReplacedBy(4)})
}

func TestWhenAnAccountIsReadWithoutAWaitingOrder(t *testing.T) {
	isDue := func(age, sinceFill time.Duration, needs *snapshot.Needs) bool {
		r := replicaWith(&book.Book{Reading: book.Reading{Began: ruleTime.Add(-age), Interval: time.Second}}, needs)
		r.lastFill = ruleTime.Add(-sinceFill)
		r.cfg.IsLeader = func() bool { return sinceFill > age }
		return r.isReadingDue()
	}
	const never = 1000 * time.Hour
	limited, equity := &snapshot.Needs{}, &snapshot.Needs{Collateral: true}
	ruletest.True(t, map[string]bool{
		"a recent fill, on any node": isDue(time.Hour, timing.Active-1, limited),
		"a limit on the equity":      isDue(timing.Idle, never, equity),
	})
	ruletest.False(t, map[string]bool{
		"an old fill":                 isDue(time.Hour, timing.Active, limited),
		"a fill that no limit counts": isDue(time.Hour, 0, nil),
		"the equity was just read":    isDue(timing.Idle-1, never, equity),
		"an empty account":            isDue(timing.Idle, never, limited),
	})
}

func TestOnlyAFollowedSpotEntryGetsARefund(t *testing.T) {
	gets := func(isUnfollowed bool) bool {
		var ticket Ticket
		ticket.answer.Order.Kind, ticket.answer.IsUnfollowed = trade.Spot, isUnfollowed
		ticket.OnCost(nil, true)
		return ticket.answer.Order.HasRefund
	}
	ruletest.True(t, map[string]bool{"followed": gets(false)})
	ruletest.False(t, map[string]bool{"not followed": gets(true)})
}
