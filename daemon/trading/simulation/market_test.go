package simulation_test

import (
	"math"
	"time"
)

// nowOrDuring acts at once. If the step names a part of the API, it acts right after the next read of that part instead.
func (w *world) nowOrDuring(s step, act func()) {
	if s.Part == "" {
		act()
		return
	}
	w.api.meanwhile[s.Part] = func() {
		w.reach("state: a change during a reading")
		act()
	}
}

// movePrice multiplies a price by Size. A coin without a published price keeps its last one.
func (w *world) movePrice(s step) {
	w.nowOrDuring(s, func() {
		first := firstPrices[s.Symbol]
		if s.Size > 0 && w.api.isPriced(s.Symbol) {
			w.exchange.move(s.Symbol, round(min(max(w.exchange.price(s.Symbol)*s.Size, first/20), first*20)))
		}
	})
}

// fill lets a counterparty take all but the share Rest of each resting limit order of a bot.
func (w *world) fill(s step) {
	w.nowOrDuring(s, func() {
		for _, o := range w.exchange.openOrders(s.Symbol, func(o *order) bool { return o.bot == s.Bot && o.limit > 0 }) {
			w.reach("state: a resting order is filled")
			w.exchange.fill(o, round(o.unfilled()*(1-s.Rest)), o.limit)
			w.exchange.publish(o)
		}
	})
}

// liquidate closes a futures position at a price that is worse by Slip.
func (w *world) liquidate(s step) {
	if size := w.exchange.balances[s.Symbol].now(); w.exchange.isFutures() && size != 0 {
		w.reach("fault: liquidation")
		w.truth.hasBreach = true
		o := w.newOrder(step{Bot: theOwner, Symbol: s.Symbol, Name: "none"}, sideOf(-size), math.Abs(size), true)
		o.isForced = true
		w.exchange.place(o, 0, s.Slip)
	}
}

// lag lets a part of the API lag by the time For, from now on.
func (w *world) lag(s step) {
	by := min(s.For, w.profile.Account.LongestLag())
	if by > 0 {
		w.reach("fault: lagging " + s.Part)
	}
	w.api.lags[s.Part] = lag{by, w.api.shownTime(s.Part)}
	var longest time.Duration
	for _, l := range w.api.lags {
		longest = max(longest, l.by)
	}
	w.truth.noteLag(longest)
}

// fail lets a part of the API fail for the time For, or all parts. With the type "hang", requests get no answer at all.
func (w *world) fail(s step) {
	w.reach("fault: failing reads")
	w.disturb(s.For)
	w.api.failsUntil[s.Part] = time.Now().Add(s.For)
	if s.Type == "hang" {
		w.reach("fault: hanging reads")
		w.api.hangsUntil[s.Part] = time.Now().Add(s.For)
	}
}

// delist takes a symbol's price away for the time For.
func (w *world) delist(s step) {
	w.reach("fault: no price")
	w.api.unpricedUntil[s.Symbol] = time.Now().Add(s.For)
	w.truth.noteUnpriced(s.Symbol, s.For)
}
