package detect

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"time"
)

const (
	maxFeeds = 1024
	// minChanges is how often a price must have changed before it is judged.
	minChanges = 30
	// A jump is a step of at least minJump, and of more than factor times the largest earlier step. Entries then wait for jumpPause.
	minJump   = 0.1
	jumpPause = 30 * time.Second
	// A frozen price has not changed for minFrozen, and for frozenFactor times its longest earlier rest.
	minFrozen    = 5 * time.Minute
	frozenFactor = 10
	minStale     = time.Minute
	// A price is far if it differs by minDistance from those of at least two other exchanges, which differ by at most maxAgreement.
	minDistance  = 0.05
	maxAgreement = 0.01
)

// Source names the price of a symbol that a credential's limits use.
type Source struct {
	Credential, Exchange, Market, Symbol string
}

// Peek returns a source's current price, or 0 if it has no fresh one. isPolled is false if nobody needs the price any more.
type Peek func() (price float64, isPolled bool)

type feed struct {
	pair string // the same at every exchange
	peek Peek

	price       float64
	seen        time.Time // when the price was last fresh
	changed     time.Time
	changes     int
	largestStep float64
	longestRest time.Duration
	hasAgreed   bool // with other exchanges; prices of demo markets may never do so

	jump, far string // what is wrong, or ""
	jumped    time.Time
	reported  time.Time
}

// Feeds judges the prices that one node's limits use. It is safe for concurrent use.
type Feeds struct {
	mu    sync.Mutex
	feeds map[Source]*feed
}

// Check returns why a source's current price is suspect, or "". It calls open for a source that it does not follow yet.
func (s *Feeds) Check(source Source, now time.Time, open func() (pair string, peek Peek)) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.feeds[source]
	if f == nil {
		if len(s.feeds) >= maxFeeds {
			return ""
		}
		f = &feed{}
		f.pair, f.peek = open()
		put(&s.feeds, source, f)
	}
	f.sample(now)
	return f.problem(now)
}

// Step samples all prices, and returns the suspect ones. Call it every second.
func (s *Feeds) Step(now time.Time) (findings []Finding) {
	s.mu.Lock()
	defer s.mu.Unlock()
	byPair := map[string]map[string]float64{}
	for source, f := range s.feeds {
		if !f.sample(now) {
			delete(s.feeds, source)
		} else if f.seen.Equal(now) {
			prices := byPair[f.pair]
			put(&prices, source.Exchange, f.price)
			byPair[f.pair] = prices
		}
	}
	for source, f := range s.feeds {
		f.compare(source.Exchange, byPair[f.pair])
		if problem := f.problem(now); problem != "" && now.Sub(f.reported) >= repeatAfter {
			f.reported = now
			findings = append(findings, Finding{
				Kind: BadPrice, Credential: source.Credential, Symbol: source.Symbol, Time: now,
				Summary: fmt.Sprintf("The price of %s at %s %s.", source.Symbol, source.Exchange, problem),
			})
		}
	}
	return findings
}

func distance(a, b float64) float64 { return max(a, b)/min(a, b) - 1 }

func (f *feed) sample(now time.Time) (isPolled bool) {
	price, isPolled := f.peek()
	if price <= 0 || math.IsInf(price, 0) {
		return isPolled
	}
	wasStale := now.Sub(f.seen) >= minStale
	switch step := distance(price, f.price); {
	case wasStale:
		f.changed = now
	case price == f.price:
	case f.changes >= minChanges && step >= minJump && step > factor*f.largestStep:
		f.jump = fmt.Sprintf("jumped from %s to %s; its usual steps are at most %.2f%%", number(f.price), number(price), 100*f.largestStep)
		f.jumped, f.changed = now, now
	default:
		if !f.isFrozen(now) {
			f.longestRest = max(f.longestRest, now.Sub(f.changed))
		}
		f.largestStep, f.changed = max(f.largestStep, step), now
		f.changes++
	}
	f.price, f.seen = price, now
	return isPolled
}

func (f *feed) isFrozen(now time.Time) bool {
	return f.changes >= minChanges && now.Sub(f.changed) >= max(minFrozen, frozenFactor*f.longestRest)
}

func (f *feed) compare(exchange string, prices map[string]float64) {
	var others []float64
	for name, price := range prices {
		if name != exchange {
			others = append(others, price)
		}
	}
	if f.far = ""; f.price == 0 || len(others) < 2 || distance(slices.Min(others), slices.Max(others)) > maxAgreement {
		return
	}
	f.hasAgreed = f.hasAgreed || distance(f.price, others[0]) <= maxAgreement
	if f.hasAgreed && distance(f.price, others[0]) >= minDistance {
		f.far = fmt.Sprintf("is %s; at %d other exchanges it is about %s", number(f.price), len(others), number(slices.Min(others)))
	}
}

func (f *feed) problem(now time.Time) string {
	switch {
	case f.changes < minChanges:
		return ""
	case now.Sub(f.seen) >= minStale:
		return "has not arrived for " + duration(now.Sub(f.seen)) + "; it usually arrives every few seconds"
	case now.Sub(f.jumped) < jumpPause:
		return f.jump
	case f.isFrozen(now):
		return fmt.Sprintf("has stayed at %s for %s; it usually rests for at most %s", number(f.price), duration(now.Sub(f.changed)), duration(f.longestRest))
	}
	return f.far
}
