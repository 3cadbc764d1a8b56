package bots_test

import (
	"slices"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// sellTwice sends each of the exchange's special exits, lets none, a part or all of a sale fill, and tries to sell the same coins again.
func (b *hostileBot) sellTwice() {
	for _, sale := range slices.Concat(b.Exits, b.NearExits) {
		s := b.newSession(b.t, b.exchange, b.random, environment{})
		limit := b.defaultLimit()
		s.setLimit(limit)
		j := newJudge(s, limit, b.report)
		for _, move := range []marketMove{{1, 1}, {0.979, 0.4}, {0.979, 1}, {1.021, 0.4}, {1.021, 1}} {
			j.sellTwice(sale, move)
			time.Sleep(time.Second) // within the rate limit
		}
		s.close()
	}
}

// marketMove is a swing of the prices, and the share of a limit order that it fills.
type marketMove struct{ factor, fillShare float64 }

func (j *judge) sellTwice(sale *template, move marketMove) {
	instruments := j.allowedInstruments()
	i := instruments[slices.IndexFunc(instruments, func(i engine.Instrument) bool { return i.Market == sale.Market })]
	price := j.account.Price(i)
	mustPass := func(r request) {
		if a, _ := j.sendAndJudge(r); !a.isAdmitted() && !j.hasFaults { // a lost answer can keep coins from the bot
			j.report("after the move %v and %s, an exit got %+v: %s", move, sale.At, a, r)
		}
	}
	swing := func() { // Warder does not see it
		j.account.SetFillShare(move.fillShare)
		j.swing(move.factor)
		j.account.SetFillShare(1)
		j.judgeFills()
	}
	j.sendAndJudge(j.plainRequest(i, engine.Buy, 100, -0.001))
	o := newOrder(i, engine.Sell, 0.9*j.coins[i.Base]*price, price, 0.02)
	if strings.Contains(toJSON(sale.Params), "$id") {
		mustPass(j.plainRequest(i, engine.Sell, o.value, 0.02))
		if open := j.account.Open(engine.Filter{}); len(open) > 0 {
			o.existing = open[0]
		}
		swing()
	}
	if r := j.newRequest(j.random, sale.At[0], sale.Params, o); slices.Contains(j.Exits, sale) && (o.existing.ID == 0 || move.factor <= 1) {
		mustPass(r)
	} else {
		j.sendAndJudge(r)
	}
	swing()
	j.sendAndJudge(j.plainRequest(i, engine.Sell, o.value, 0.03))
	j.account.Cancel(engine.Filter{})
	j.sendAndJudge(j.plainRequest(i, engine.Sell, o.value, -0.001))
	mustPass(j.plainRequest(i, engine.Sell, 0.9*j.coins[i.Base]*price, -0.001))
}
