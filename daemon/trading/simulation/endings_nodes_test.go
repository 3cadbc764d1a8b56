package simulation_test

import (
	"math"
	"time"
)

// The endings in which a node's own state matters.

const withoutQuorum = "sales without quorum"

// wantRoom checks that an entry passes only within what is left of the position limit, apart from some value that may count too.
func (e *ending) wantRoom(mayCount float64) {
	room := 1000.0
	for symbol := range symbolCount {
		room -= e.exchange.balances[symbol].now() * e.exchange.price(symbol)
	}
	at := step{Symbol: 1, Type: "limit"}
	e.want(e.try(at, buy, max(1, room+1)/e.exchange.price(1)) != nil, "an entry has passed beyond a room of %.2f", room)
	e.want(room-mayCount < 2 || e.try(at, buy, (room-mayCount-1)/e.exchange.price(1)) == nil, "an entry is refused within a room of %.2f", room)
}

// deadNode checks that the entry of a crashed node counts, however late it arrives and is shown.
func (e *ending) deadNode() {
	for _, part := range parts {
		e.lag(step{Part: part, For: time.Duration(e.IntN(2)) * 115 * time.Second})
	}
	e.mustTrade(step{Symbol: 1, Answer: "delayed", For: time.Duration(1+44*e.IntN(2)) * time.Second}, buy, e.between(10, 15))
	if e.either() {
		e.crash(step{For: time.Second})
	}
	e.pass(validity)
	for range 14 {
		e.wantRoom(1000)
		e.pass(13 * time.Second)
	}
	e.pass(recovery)
	e.wantRoom(10)
}

// risingPrice checks that a node stops spending its reserve once the position is past the limit, by its price or by a lower limit.
func (e *ending) risingPrice() {
	e.mustTrade(step{}, buy, 0.01)
	if e.either() {
		e.limit.MaxPosition = amount(300)
		e.setLimit(e.limit)
		e.want(e.try(step{}, buy, 0.01) != nil, "an entry has passed above the new limit")
		return
	}
	e.movePriceBy(e.between(1010, 1100) / e.exchange.price(0) / e.exchange.balances[0].now())
	for began := time.Now(); !e.api.lastRead.After(began); e.pass(time.Second) {
		_ = e.try(step{}, buy, 0.01) // it keeps the reserve in use
	}
	e.want(e.try(step{}, buy, 0.01) != nil, "an entry has passed above the limit")
}

// sellAlone checks that a node without quorum sells the known coins, or what earlier doubt leaves of the position limit.
func (e *ending) sellAlone() {
	if e.limit.WithoutQuorum == 0 || !e.addOwnersCoins(100) {
		return
	}
	n, most := e.cluster.leader(), e.coins(0)
	e.fail(step{For: time.Hour})
	if e.limit.SellInDoubt {
		most = 1000 / e.exchange.price(0)
		for i := range e.IntN(4) {
			e.mustTrade(step{Answer: "dropped"}, sell, e.coins(0))
			most -= float64(min(i, 1)) * e.coins(0)
		}
	}
	e.pass(2 * time.Second)
	e.separate(step{For: time.Hour})
	for sold := 1.0; sold < most+1; sold++ {
		if e.IntN(4) == 0 {
			n.start()
		}
		_, err := e.sendThrough(n, step{}, sell, 1)
		e.want((err == nil) == (sold <= most) || math.Abs(sold-most) < epsilon, "sale %v of at most %.2f has the answer: %v", sold, most, err)
	}
}
