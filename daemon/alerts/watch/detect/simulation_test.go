//go:build e2e

package detect_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"warder/daemon/alerts/watch/detect"
)

// This file simulates four programs and three exchanges. Their numbers are invented, not measured.

const (
	tick       = 20 * time.Second
	replayDays = 30

	trend = "workload:sim/trend"
	ci    = "workload:sim/ci"
)

// program is a simulated identity.
type program struct {
	identity, credential string
	certificate          uint64
	address              netip.Addr
	typicalQty           float64
	pausedUntil          time.Time
}

func (p *program) String() string { return p.identity }

type incident struct {
	kind       detect.Kind
	by         *program // nil for a price
	start, end time.Time
	strength   float64 // from 0 to 1
	isFound    bool
}

// scale returns the incident's strength between two values, on a logarithmic scale.
func (i *incident) scale(low, high float64) float64 { return low * math.Pow(high/low, i.strength) }

type simulation struct {
	*rand.Rand
	now                    time.Time
	nodes                  [3]*detect.Collector
	maker, trend, grid, ci *program
	incidents              []*incident
	sequence               int

	mood, news            float64 // factors of the market's activity
	newsUntil, outageEnds time.Time
	price                 float64
	quoted                [3]float64 // at each exchange; 0 if it does not answer
}

func newSimulation(seed uint64) *simulation {
	s := &simulation{Rand: rand.New(rand.NewPCG(seed, 31)), now: monday, price: 50_000, mood: 1}
	for i := range s.nodes {
		s.nodes[i] = detect.NewCollector("n" + strconv.Itoa(i))
	}
	add := func(identity string, qty float64) *program {
		p := &program{identity: identity, credential: "sim/" + identity[len("workload:sim/"):], typicalQty: qty}
		s.move(p)
		return p
	}
	s.maker, s.trend, s.grid, s.ci = add(maker, 0.05), add(trend, 0.2), add(grid, 0.01), add(ci, 0)
	s.plantIncidents()
	return s
}

// plantIncidents plants each kind three times after the fourth day, in working hours and at least five hours apart.
func (s *simulation) plantIncidents() {
	bots := []*program{s.maker, s.trend, s.grid}
	var slots []time.Time
	for d := 4; d < replayDays; d++ {
		slots = append(slots, monday.Add(time.Duration(d)*day+8*time.Hour), monday.Add(time.Duration(d)*day+15*time.Hour))
	}
	s.Shuffle(len(slots), func(i, j int) { slots[i], slots[j] = slots[j], slots[i] })
	for _, d := range detect.Kinds() {
		if d.Kind == detect.Decoy || d.Kind == detect.Bypass || d.Kind.NamesRemedy() || d.Kind.IsAboutAccount() && d.Kind != detect.ForeignOrder {
			continue // other code than the detector raises these, and has its own tests
		}
		for n := range 3 {
			i := &incident{kind: d.Kind, by: bots[n], strength: s.Float64(), start: slots[len(s.incidents)].Add(time.Duration(s.IntN(360)) * tick)}
			length := time.Duration(10+s.IntN(20)) * time.Minute
			switch d.Kind { //nolint:exhaustive // the others are done by a bot in working hours
			case detect.ManySecrets, detect.FirstUse:
				i.by = s.ci
			case detect.BadPrice:
				i.by, i.strength = nil, (float64(n)+i.strength)/3
			case detect.UnusualHour:
				i.by, i.start = s.grid, i.start.Truncate(day).Add(-2*time.Hour+time.Duration(s.IntN(8*180))*tick)
			case detect.Silence:
				length = time.Duration(i.scale(20, 240)) * time.Minute
			}
			i.end = i.start.Add(length)
			s.incidents = append(s.incidents, i)
		}
	}
}

// move gives a program a new certificate and address, as a new container has.
func (s *simulation) move(p *program) {
	p.certificate, p.address = s.Uint64()|1, netip.AddrFrom4([4]byte{10, 0, byte(s.IntN(256)), byte(s.IntN(256))})
}

func (s *simulation) happens(every time.Duration) bool {
	return s.Float64() < float64(tick)/float64(every)
}

func (s *simulation) noise(sigma float64) float64 { return math.Exp(sigma * s.NormFloat64()) }

// times returns the moments of a Poisson process within the current tick.
func (s *simulation) times(perMinute float64) (all []time.Time) {
	for at := s.ExpFloat64() / perMinute; at < tick.Minutes(); at += s.ExpFloat64() / perMinute {
		all = append(all, s.now.Add(time.Duration(at*float64(time.Minute))))
	}
	return all
}

// send gives a request to any node.
func (s *simulation) send(p *program, at time.Time, r detect.Request) detect.Outcome {
	s.sequence++
	r.ID, r.Time, r.Identity, r.Certificate, r.Address = strconv.Itoa(s.sequence), at, p.identity, p.certificate, p.address
	if !r.ReadsSecret {
		r.Credential = p.credential
		if r.Outcome == detect.Accepted && (at.Before(s.outageEnds) || len(r.Orders) > 0 && s.IntN(50) == 0) {
			r.Outcome = detect.Rejected
		} else if len(r.Orders) > 0 && s.IntN(500) == 0 {
			r.Outcome = detect.Refused
		}
	}
	s.nodes[s.IntN(len(s.nodes))].Add(&r)
	return r.Outcome
}

// order sends a market order if away is 0, and else a limit order that is away from the price by that share.
func (s *simulation) order(p *program, at time.Time, symbol, side string, qty, away float64) {
	o := detect.Order{ID: strconv.Itoa(s.sequence), Market: "a", Symbol: symbol, Side: side, Qty: math.Ceil(qty*1e4) / 1e4, Filled: away == 0}
	if away != 0 {
		o.Price = math.Round(s.price * (1 + away))
	}
	if s.send(p, at, detect.Request{Orders: []detect.Order{o}}) == detect.Accepted && away != 0 && s.IntN(20) == 0 { // it still rests when the account is read
		s.list(p, o.ID, at)
	}
}

func (s *simulation) list(p *program, id string, created time.Time) {
	s.nodes[0].AddListed(p.credential, detect.ListedOrder{ID: id, Symbol: "BTC", Side: "buy", Created: created}, created)
}

func (s *simulation) cancel(p *program, at time.Time, symbol string) {
	s.send(p, at, detect.Request{Orders: []detect.Order{{Market: "a", Symbol: symbol, Cancels: true}}})
}

func (s *simulation) read(at time.Time, secret int) {
	s.send(s.ci, at, detect.Request{ReadsSecret: true, Credential: fmt.Sprintf("sim/secret-%d", secret)})
}

func (s *simulation) side() string { return []string{"buy", "sell"}[s.IntN(2)] }

// step simulates one tick.
func (s *simulation) step() {
	s.moveMarket()
	for _, i := range s.incidents {
		if !s.now.Before(i.start) && s.now.Before(i.end) {
			s.misbehave(i)
		}
	}
	activity := s.mood * s.news * (1 + 0.4*math.Sin(float64(s.now.Hour()-8)*math.Pi/12))
	for _, p := range []*program{s.maker, s.trend, s.grid} {
		if s.happens(7*day) && !s.now.Before(p.pausedUntil) { // a deployment
			p.pausedUntil = s.now.Add(time.Duration(1+s.IntN(8)) * time.Minute)
			s.move(p)
		}
	}
	if !s.now.Before(s.maker.pausedUntil) {
		s.makeMarket(activity)
	}
	if !s.now.Before(s.trend.pausedUntil) {
		s.followTrend(activity)
	}
	if hour := s.now.Hour(); !s.now.Before(s.grid.pausedUntil) && hour >= 7 && hour < 21 {
		s.tradeGrid(activity)
	}
	s.build()
	s.now = s.now.Add(tick)
}

func (s *simulation) moveMarket() {
	if s.now.Equal(s.now.Truncate(day)) {
		s.mood = s.noise(0.35)
	}
	if !s.now.Before(s.newsUntil) {
		s.news = 1
	}
	if s.happens(2 * day) {
		s.news, s.newsUntil = 2+3*s.Float64(), s.now.Add(time.Duration(5+s.IntN(40))*time.Minute)
	}
	if s.happens(15 * day) {
		s.outageEnds = s.now.Add(time.Duration(2+s.IntN(15)) * time.Minute)
	}
	s.price *= s.noise(0.0005 * s.mood * s.news)
	isSpoiled := slices.ContainsFunc(s.incidents, func(i *incident) bool { return i.by == nil && s.now.After(i.start) && s.now.Before(i.end) })
	for i := range s.quoted {
		if i > 0 || !isSpoiled {
			s.quoted[i] = math.Round(s.price * s.noise(0.0003))
		}
	}
}

func (s *simulation) makeMarket(activity float64) {
	p := s.maker
	for _, at := range s.times(3 * activity) {
		symbol := []string{"BTC", "ETH"}[s.IntN(2)]
		s.cancel(p, at, symbol)
		s.order(p, at.Add(50*time.Millisecond), symbol, "buy", p.typicalQty*s.noise(0.3), -0.0005)
		s.order(p, at.Add(100*time.Millisecond), symbol, "sell", p.typicalQty*s.noise(0.3), 0.0005)
		if s.IntN(20) == 0 { // it hedges a partial fill
			s.order(p, at.Add(2*time.Second), symbol, s.side(), p.typicalQty*(0.05+s.Float64()), 0)
		}
	}
}

func (s *simulation) followTrend(activity float64) {
	if s.now.Second() == 0 {
		s.send(s.trend, s.now, detect.Request{})
	}
	for _, at := range s.times(6 * activity / 1440) {
		s.order(s.trend, at, []string{"BTC", "BTC", "ETH", "SOL"}[s.IntN(4)], s.side(), s.trend.typicalQty*s.noise(0.4), 0)
	}
}

func (s *simulation) tradeGrid(activity float64) {
	p := s.grid
	s.send(p, s.now, detect.Request{})
	if s.now.Equal(s.now.Truncate(day).Add(7*time.Hour)) || s.happens(day) {
		s.cancel(p, s.now, "BTC")
		for level := range 8 + s.IntN(8) {
			at, away := s.now.Add(time.Duration(level+1)*300*time.Millisecond), 0.002*float64(level+1)
			s.order(p, at, "BTC", "buy", p.typicalQty, -away)
			s.order(p, at, "BTC", "sell", p.typicalQty, away)
		}
	}
	for _, at := range s.times(0.1 * activity) {
		s.order(p, at, "BTC", "sell", p.typicalQty, 0.002)
	}
}

// build is the CI job. One job in ten is a release, which needs three more secrets.
func (s *simulation) build() {
	if weekday, hour := s.now.Weekday(), s.now.Hour(); weekday == time.Saturday || weekday == time.Sunday || hour < 8 || hour >= 18 || !s.happens(time.Hour) {
		return
	}
	s.move(s.ci)
	for _, secret := range s.Perm(8)[:2+s.IntN(5)] {
		s.read(s.now, secret)
	}
	for secret, isRelease := 8, s.IntN(10) == 0; isRelease && secret < 11; secret++ {
		s.read(s.now, secret)
	}
}

// misbehave adds one tick of an incident.
func (s *simulation) misbehave(i *incident) {
	p, isFirst := i.by, s.now.Equal(i.start)
	each := func(perMinute float64, do func(at time.Time)) {
		for _, at := range s.times(perMinute) {
			do(at)
		}
	}
	switch i.kind { //nolint:exhaustive // a decoy is not planted
	case detect.OrderRate: // a loop that waits only for the exchange's answer, or for a second
		each(i.scale(60, 1200), func(at time.Time) { s.order(p, at, "BTC", "buy", p.typicalQty, -0.01) })
	case detect.Errors:
		each(i.scale(5, 60), func(at time.Time) { s.send(p, at, detect.Request{Outcome: detect.Rejected}) })
	case detect.Refusals:
		each(i.scale(2, 60), func(at time.Time) { s.send(p, at, detect.Request{Outcome: detect.Refused}) })
	case detect.UnusualHour:
		each(1, func(at time.Time) { s.order(p, at, "BTC", "buy", p.typicalQty, -0.002) })
	case detect.Silence:
		p.pausedUntil = i.end
	case detect.TwoPlaces:
		thief := *p
		thief.address = netip.AddrFrom4([4]byte{203, 0, 113, 7})
		each(i.scale(0.2, 10), func(at time.Time) { s.send(&thief, at, detect.Request{}) })
	case detect.CancelBurst:
		each(i.scale(30, 600), func(at time.Time) {
			s.order(p, at, "BTC", "buy", p.typicalQty, -0.001)
			s.cancel(p, at.Add(30*time.Millisecond), "BTC")
		})
	case detect.Spoofing:
		each(i.scale(0.5, 5), func(at time.Time) {
			s.order(p, at, "BTC", "buy", p.typicalQty*2, -0.001)
			s.order(p, at.Add(2*time.Second), "BTC", "sell", p.typicalQty*0.2, 0)
			s.cancel(p, at.Add(4*time.Second), "BTC")
		})
	case detect.SelfTrade:
		other := map[*program]*program{s.maker: s.grid, s.grid: s.trend, s.trend: s.maker}[p]
		each(i.scale(0.5, 5), func(at time.Time) {
			s.order(other, at, "BTC", "sell", 0.01, 0.0001)
			s.order(p, at.Add(time.Second), "BTC", "buy", 0.01, 0.0001)
		})
	case detect.BadPrice:
		s.spoilPrice(i)
	default:
		if isFirst {
			s.misbehaveOnce(i)
		}
	}
}

func (s *simulation) misbehaveOnce(i *incident) {
	switch p := i.by; i.kind { //nolint:exhaustive // misbehave has the others
	case detect.OrderSize:
		s.order(p, s.now, "BTC", "buy", p.typicalQty*i.scale(5, 100), -0.001)
	case detect.NewSymbol:
		s.order(p, s.now, "COIN"+strconv.Itoa(s.sequence), "buy", p.typicalQty, 0)
	case detect.ForeignOrder:
		s.list(p, "x"+strconv.Itoa(s.sequence), s.now)
	case detect.FirstUse:
		s.read(s.now, 1000+s.sequence)
	case detect.ManySecrets:
		for secret := range int(i.scale(20, 200)) {
			s.read(s.now.Add(time.Duration(secret)*50*time.Millisecond), secret)
		}
	}
}

// spoilPrice makes the first exchange's price stale, frozen or wrong.
func (s *simulation) spoilPrice(i *incident) {
	switch {
	case i.strength < 1.0/3:
		s.quoted[0] = 0
	case i.strength >= 2.0/3:
		s.quoted[0] = math.Round(s.price * (1 + 0.03*math.Pow(30, 3*i.strength-2)))
	}
}
