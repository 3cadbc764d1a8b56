package detect

import (
	"math"
	"slices"
	"time"
)

// The patterns of market manipulation. A cancellation does not say which order it is for, so it counts for all of its sender's orders in the
// symbol. An order counts as filled only if it is a market order, or if the exchange's answer says so.
const (
	// reportDelay is how long orders wait for the reports of other nodes, so that they are matched in the order of their times.
	reportDelay = 15 * time.Second
	quickCancel = time.Second
	crossTime   = 10 * time.Second // between the two orders of a self-trade
	spoofTime   = time.Minute      // from a large order to its cancellation
	spoofRatio  = 5                // of the large order to the filled one
	maxResting  = 64               // orders in one book
	maxBooks    = 10_000
)

type sentOrder struct {
	Order
	sender     *watched
	credential string
}

func (o *sentOrder) finding(kind Kind, evidence ...Evidence) Finding {
	return Finding{Kind: kind, Identity: o.sender.Identity, Credential: o.credential, Symbol: o.Symbol, Evidence: append(evidence, o.Evidence)}
}

type restingOrder struct {
	sentOrder
	opposite *Evidence // a much smaller order of the same sender that was filled on the other side
}

// bookKey names the recent orders of one namespace in one symbol.
type bookKey struct{ namespace, market, symbol string }

func (d *Detector) matchOrders(now time.Time) {
	slices.SortStableFunc(d.waiting, func(a, b sentOrder) int { return a.Time.Compare(b.Time) })
	due := 0
	for ; due < len(d.waiting) && now.Sub(d.waiting[due].Time).Abs() >= reportDelay; due++ {
		o := &d.waiting[due]
		key := bookKey{namespaceOf(o.sender.Identity), o.Market, o.Symbol}
		if o.Cancels {
			d.matchCancellation(key, o)
		} else if o.Symbol != "" && o.Side != "" {
			d.matchOrder(key, o)
		}
	}
	d.waiting = slices.Delete(d.waiting, 0, due)
}

func (d *Detector) matchOrder(key bookKey, o *sentOrder) {
	book := slices.DeleteFunc(d.books[key], func(r *restingOrder) bool { return o.Time.Sub(r.Time) > spoofTime })
	hasCrossed := false
	for _, r := range book {
		switch {
		case r.Side == o.Side:
		case r.sender == o.sender:
			if o.Filled && o.Qty > 0 && r.Qty >= spoofRatio*o.Qty {
				r.opposite = new(o.Evidence)
			}
		case !hasCrossed && o.Time.Sub(r.Time) <= crossTime && o.takes(&r.Order):
			hasCrossed = true
			if count := o.sender.crossings.add(o.Time, longWindow, 1); count >= minPatterns {
				d.report(o.finding(SelfTrade, r.Evidence), "%s matched an order of %s in %s %.0f times within 10 minutes; bots of one owner should never do that.",
					o.sender.Identity, r.sender.Identity, o.Symbol, count)
			}
		}
	}
	if !o.Filled && o.Price > 0 {
		book = append(book[max(0, len(book)-maxResting+1):], &restingOrder{sentOrder: *o})
	}
	if _, exists := d.books[key]; exists || len(d.books) < maxBooks {
		d.books[key] = book
	}
}

// takes reports whether the order seems meant for a resting one on the other side: it has its price, or its quantity and reaches its price.
func (o *Order) takes(resting *Order) bool {
	reaches := o.Price == 0 || o.Side == "buy" && o.Price >= resting.Price || o.Side == "sell" && o.Price <= resting.Price
	return o.Price == resting.Price || reaches && o.Qty > 0 && math.Abs(o.Qty-resting.Qty) <= o.Qty/100
}

func (d *Detector) matchCancellation(key bookKey, o *sentOrder) {
	w, book := o.sender, d.books[key]
	var quick, spoof *restingOrder
	for _, r := range book {
		if r.sender == w && o.Time.Sub(r.Time) <= quickCancel {
			quick = r
		}
		if r.sender == w && o.Time.Sub(r.Time) <= spoofTime && r.opposite != nil {
			spoof = r
		}
	}
	if len(book) > 0 {
		d.books[key] = slices.DeleteFunc(book, func(r *restingOrder) bool { return r.sender == w })
	}
	if quick != nil {
		count := w.quickCancels.add(o.Time, time.Minute, 1)
		if usual, isUnusual := w.QuickCancels.observe(o.Time, count, minQuickCancels, w.hasLearned(o.Time)); isUnusual {
			d.report(o.finding(CancelBurst, quick.Evidence), "%s cancelled within a second after an order %.0f times in a minute; usual are at most %.0f.", w.Identity, count, usual)
		}
	}
	if spoof != nil {
		count := w.spoofs.add(o.Time, longWindow, 1)
		if usual, isUnusual := w.Spoofs.observe(o.Time, count, minPatterns, w.hasLearned(o.Time)); isUnusual {
			d.report(o.finding(Spoofing, spoof.Evidence, *spoof.opposite),
				"%s cancelled a large order in %s after a small fill on the other side %.0f times within 10 minutes; usual are at most %.0f.", w.Identity, o.Symbol, count, usual)
		}
	}
}
