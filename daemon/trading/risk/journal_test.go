package risk_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/journal"
	"warder/internal/testkit/memnet"
	"warder/keystore/kv"
)

func openWithJournal(t *testing.T) (*exchange, *risk.Controls) {
	e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(200)})
	e.status(n)
	return e, n
}

// gain changes the equity, waits, and lets a node read the account.
func (e *exchange) gain(n *risk.Controls, dollars int64, wait time.Duration) {
	e.t.Helper()
	e.equity += dollars * 1e8
	e.wait(wait)
	e.status(n)
}

// results asks a node that has just started.
func (e *exchange) results() risk.Results {
	e.t.Helper()
	results, err := e.node().Reports.Results(e.t.Context(), binance)
	if err != nil {
		e.t.Fatal(err)
	}
	return results
}

func (e *exchange) wantDays(want ...string) {
	e.t.Helper()
	var got []string
	for _, d := range e.results().Days {
		got = append(got, fmt.Sprintf("%s: %s to %s", d.Date[5:], d.Result, d.Equity))
	}
	if !slices.Equal(got, want) {
		e.t.Fatalf("the days are %q, want %q", got, want)
	}
}

func (e *exchange) wantFills(owner identity.Principal, want ...string) {
	e.t.Helper()
	fills, err := e.node().Reports.Fills(e.t.Context(), binance, owner)
	var got []string
	for _, f := range fills {
		got = append(got, fmt.Sprintf("%s %s %s %s at %s", f.Owner.Name, f.Side, f.Qty, f.Kind, f.Price()))
	}
	if err != nil || !slices.Equal(got, want) {
		e.t.Fatalf("the fills are %q, want %q: %v", got, want, err)
	}
}

// journalSize returns the number of the journal's records, their bytes, and their highest revision.
func (e *exchange) journalSize() (records, size int, revision uint64) {
	e.t.Helper()
	err := e.db.View(e.t.Context(), func(tx *kv.Tx) error {
		for _, prefix := range []string{"trading-results", "trading-fills"} {
			for item, err := range tx.Scan(kv.K(prefix)) {
				if err != nil {
					return err
				}
				records, size, revision = records+1, size+len(item.Value), max(revision, item.Rev)
			}
		}
		return nil
	})
	if err != nil {
		e.t.Fatal(err)
	}
	return records, size, revision
}

func (e *exchange) tidyJournal() {
	e.t.Helper()
	if err := journal.Tidy(e.t.Context(), e.db, e.now()); err != nil {
		e.t.Fatal(err)
	}
}

var allBots identity.Principal

func TestJournalOfDailyResults(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithJournal(t)
		e.gain(n, 30, 11*time.Hour+56*time.Minute)
		e.gain(n, 5, 3*time.Minute) // the day's last reading is no first one of five minutes
		e.gain(e.node(), -10, 2*time.Minute)
		for _, transfer := range []int64{5000, -700} {
			e.flows[e.now().Add(time.Second)] = trade.Flow{Asset: "USDT", Amount: money.Int(transfer)}
			e.gain(e.node(), transfer-1, time.Minute)
		}
		e.wantDays("03-02: 35 to 10035", "03-03: -12 to 14323")

		e.gain(n, 900, 72*time.Hour) // no node has run
		e.gain(n, 7, time.Minute)
		e.wantDays("03-02: 35 to 10035", "03-03: -12 to 14323", "03-06: 7 to 15230")
		results := e.results()
		if last := results.Days[2]; !last.Since.Equal(e.now().Add(-time.Minute)) || !last.Until.Equal(e.now()) {
			t.Errorf("the day after the gap is %+v", last)
		}
		if end := results.Points[len(results.Points)-3:]; end[0].IsAfterGap || !end[1].IsAfterGap || end[2].IsAfterGap {
			t.Errorf("the last points are %+v", end)
		}
	})
}

func TestJournalKeepsTheResultOfEarlierCounts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithJournal(t)
		e.gain(n, -250, time.Minute)
		if err := n.Halts.Resume(t.Context(), risk.Scope{Namespace: binance.Namespace, Credential: binance.Name}); err != nil {
			t.Fatal(err)
		}
		e.gain(n, -3, time.Minute)
		e.gain(n, 20, time.Minute)
		e.want(n, 0, -17, "")
		e.wantDays("03-02: -233 to 9767")

		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.gain(n, 1000, time.Minute)
		if e.wantDays("03-02: -233 to 9767"); e.results().HasLossLimit {
			t.Error("the account has no loss limit")
		}
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200)})
		e.gain(n, 0, time.Hour)
		e.gain(n, 1, time.Minute)
		e.wantDays("03-02: -232 to 10768")
	})
}

func TestJournalWithClocksThatDifferAtMidnight(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithJournal(t)
		e.gain(n, 1, 12*time.Hour-20*time.Second)
		e.gain(n, 2, 40*time.Second)
		e.gain(e.node(), 4, -30*time.Second)
		e.gain(n, 8, time.Minute)
		e.wantDays("03-02: 5 to 10007", "03-03: 10 to 10015")
	})
}

func TestJournalIsWrittenEveryFiveMinutes(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithJournal(t)
		var revisions []uint64
		for range 30 {
			e.gain(n, -1, 30*time.Second)
			_, _, revision := e.journalSize()
			revisions = append(revisions, revision)
		}
		if count := len(slices.Compact(revisions)); count != 4 {
			t.Errorf("the journal had %d revisions in 15 minutes", count)
		}

		e.gain(n, -1, time.Minute)
		restarted := e.node()
		samples, err := restarted.Reports.WholeLossHistory(t.Context(), binance, new(e.status(restarted)))
		var losses []int64
		for _, s := range samples {
			losses = append(losses, s.Loss.Units()/1e8)
		}
		if want := []int64{0, 10, 20, 30, 31}; err != nil || !slices.Equal(losses, want) {
			t.Errorf("after a restart, the losses are %v, want %v: %v", losses, want, err)
		}
	})
}

func TestJournalIsThinnedAndExpires(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithJournal(t)
		e.trade(n, spot("buy", 1))
		for range 35 {
			e.gain(n, 1, 10*time.Minute)
		}
		for _, step := range []struct{ days, points int }{{1, 36}, {1, 6}, {7, 1}, {81, 1}} {
			_, before, _ := e.journalSize()
			count := len(e.results().Points)
			e.wait(time.Duration(step.days) * 24 * time.Hour)
			e.tidyJournal()
			e.wantDays("03-02: 35 to 10035")
			e.wantFills(allBots, "one buy 0.1 spot at 100")
			if _, size, _ := e.journalSize(); len(e.results().Points) != step.points || size < before != (step.points < count) {
				t.Errorf("%+v: there are %d points, and %d bytes after %d", step, len(e.results().Points), size, before)
			}
		}
		e.wait(24 * time.Hour)
		e.wantDays()
		e.wantFills(allBots)
		e.tidyJournal()
		if records, _, _ := e.journalSize(); records > 0 {
			t.Errorf("%d records have not expired", records)
		}
	})
}

func TestJournalEndsWithItsCredential(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithJournal(t)
		e.trade(n, spot("buy", 1))
		e.gain(n, 1, 20*time.Hour)
		before, _, _ := e.journalSize()
		for name, want := range []int{before, 0} {
			if err := n.Accounts.Forget(t.Context(), handle("trading", []string{"binance-2", "binance"}[name])); err != nil {
				t.Fatal(err)
			}
			if records, _, _ := e.journalSize(); records != want || before != 3 {
				t.Errorf("%d of %d records are left, want %d", records, before, want)
			}
		}
		e.wantDays()
	})
}

func TestJournalThatIsUnreadableStopsNoOrder(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithJournal(t)
		err := e.db.Update(t.Context(), func(tx *kv.Tx) error {
			tx.Put(kv.K("trading-results", "trading", "binance", "2026-03-02"), []byte("{"))
			tx.Put(kv.K("trading-fills", "trading", "binance", bot("one").String(), "last"), []byte("{"))
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		e.trade(n, spot("buy", 1))
		e.gain(n, 3, time.Hour)
		e.wantDays("03-02: 3 to 10003")
		e.wantFills(allBots, "one buy 0.1 spot at 100")
	})
}

func TestJournalHasEachFillOnce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithJournal(t)
		resting := e.rest(n, spot("buy", 30))
		e.readFor(n, time.Minute)
		e.wantFills(allBots)
		resting.Filled, resting.Cost = money.Int(1), money.Int(99)
		e.readFor(n, time.Minute)
		resting.Filled, resting.Cost, resting.Ended = money.Int(3), money.Int(296), true
		e.readFor(e.node(), time.Minute)
		e.readFor(n, time.Minute)
		ofOne := []string{"one buy 2 spot at 98.5", "one buy 1 spot at 99"}
		e.wantFills(allBots, ofOne...)

		// In futures, only an answer can state a fill. The cost of contracts says nothing about their price.
		e.trade(n, futures("buy", 1))
		for _, isInCoins := range []bool{true, false} {
			reserved, placed := e.reserve(n, bot("two"), futures("sell", 2), ""), e.place(futures("sell", 2))
			e.fill(placed)
			placed.QtyInCoins = isInCoins
			reserved.Settle(e.now(), risk.Settlement{IsSent: true, OrderID: placed.ID, Order: placed})
		}
		e.readFor(n, time.Minute)
		e.wantFills(allBots, append([]string{"two sell 0.2 futures at 0", "two sell 0.2 futures at 100"}, ofOne...)...)
		e.wantFills(bot("one"), ofOne...)
	})
}

func TestJournalHasFillsOfOrdersThatWarderDoesNotFollow(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithCredit(t)
		e.trade(n, onCredit("buy", 100))
		sale := e.rest(n, onCredit("sell", 100))
		sale.Filled, sale.Ended = money.Int(4), true
		e.rest(n, onCredit("sell", 60)) // needs a lookup of the first sale
		e.wantFills(allBots, "one sell 4 spot at 0")

		e, n = openWithBalance(t, risk.Limit{Dedicated: true}, 0)
		e.trade(n, spot("buy", 50))
		e.setBalance(50)
		e.readFor(n, 3*time.Minute)
		sale = e.rest(n, with(spot("sell", 50), func(o *trade.OrderFacts) { o.List = "" }))
		e.price = 90
		e.fill(sale)
		e.setBalance(0)
		e.readFor(n, 3*time.Minute)
		e.wantFills(allBots, "one sell 5 spot at 90", "one buy 5 spot at 100")
	})
}

func TestJournalKeepsTheLatestFillsOfEachBot(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openWithJournal(t)
		var want []string
		fills := []journal.Fill{{Seen: e.now(), Owner: bot("quiet"), Side: "sell", Kind: trade.Spot, Qty: money.Int(1e12), Cost: money.Int(1234)}}
		for qty := int64(1); qty <= 1210; qty++ {
			fills = append(fills, journal.Fill{Seen: e.now(), Owner: bot("busy"), Side: "buy", Kind: trade.Spot, Qty: money.Int(qty)})
			want = append(want, fmt.Sprintf("busy buy %d spot at 0", qty))
		}
		for some := range slices.Chunk(fills, 333) {
			if err := e.db.Update(t.Context(), func(tx *kv.Tx) error { journal.AddFills(tx, binance, some); return nil }); err != nil {
				t.Fatal(err)
			}
		}
		slices.Reverse(want)
		e.wantFills(bot("busy"), want[:500]...)
		e.wantFills(bot("quiet"), "quiet sell 1000000000000 spot at 0.000000001234")
		if records, _, _ := e.journalSize(); records != 1+1+26 {
			t.Errorf("there are %d records", records)
		}
	})
}
