package detect

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"
)

const (
	// MaxListedAge is the age up to which an order in a reading is judged. Reviews can look further back.
	MaxListedAge = 30 * time.Minute
	// MaxReviewGap is how far a review looks back after a gap. Exchanges bound the period of one request.
	MaxReviewGap = 24 * time.Hour
	// idDelay covers slow answers, the nodes' reports, and the difference between the clocks of a node and the exchange.
	idDelay = 2 * time.Minute
	// judgeDelay is the age from which an unknown order is reported. Its ID would have arrived by then.
	judgeDelay = 90 * time.Second
	// clockMargin covers only the difference between the clocks.
	clockMargin = 30 * time.Second
	// idLife is how long an ID is kept at least.
	idLife = MaxListedAge + 3*idDelay
	// storePause is the shortest time between two copies of an account in the store, unless an order follows a longer pause.
	storePause = 20 * time.Second
	// unstoredTime is for how long after an account's last stored order further ones can have died with a leader. See [Collector.Add].
	unstoredTime = 30 * time.Second
	// maxIDs bounds the remembered IDs of all accounts.
	maxIDs = 200_000
	// maxStored bounds the IDs and the waiting orders in a stored account.
	maxStored = 500
	maxDoubts = 16
)

// Account is what the detector knows about the orders in the account of one credential.
type Account struct {
	Credential string `json:"credential"`
	// Known has the orders that Warder has sent or judged, with their times in seconds since 1970. It is complete from the time Since.
	Known map[string]int64 `json:"known,omitempty"`
	Since time.Time        `json:"since,omitzero"`
	// LastOrder is when Warder last sent an order. It is zero if a leader has stopped in order since then.
	LastOrder time.Time     `json:"last_order,omitzero"`
	Reviewed  time.Time     `json:"reviewed,omitzero"` // the last complete review
	Expected  []Expected    `json:"expected,omitempty"`
	Doubts    []Doubt       `json:"doubts,omitempty"`
	Waiting   []ListedOrder `json:"waiting,omitempty"` // for the reports of other nodes

	hasChanged          bool
	stored, storedOrder time.Time // when it was last stored, and its LastOrder then
}

// Doubt is a period in which Warder may have sent orders of which it knows nothing.
type Doubt struct {
	From   time.Time `json:"from"`
	Until  time.Time `json:"until"`
	Reason string    `json:"reason"`
}

// The reasons for doubts.
const (
	tooManyOrders = "the bots have sent more orders than the watch keeps"
	leaderLost    = "a leader was lost at about that time"
	wasRestored   = "the cluster was restored from a backup afterwards"
	spawnsOrders  = "a strategy, a request from credential.sign, or a stop from before an upgrade can place orders at any time"
)

// Start says from when the stored accounts have all orders that Warder has sent.
type Start struct {
	Since time.Time `json:"since"`
	// Restored is when the cluster was last restored from a backup. The backup lacks the orders that followed it.
	Restored time.Time `json:"restored,omitzero"`
}

// accounts compares the orders that exchanges list with those that Warder has sent.
type accounts struct {
	Start
	// byNamespace has the accounts by namespace and credential. Several credentials of a namespace can be keys of one account.
	byNamespace map[string]map[string]*Account
	ids         int
	forgotten   []string
}

// Continue gives a new detector the stored accounts.
func (d *Detector) Continue(start Start, stored []*Account) {
	d.accounts.Start = start
	for _, a := range stored {
		if !a.LastOrder.IsZero() {
			a.doubt(a.LastOrder, a.LastOrder.Add(unstoredTime), leaderLost)
		}
		own := d.accounts.get(a.Credential)
		*own, d.accounts.ids = *a, d.accounts.ids+len(a.Known)
	}
}

// Start returns the first argument of the next leader's [Detector.Continue].
func (d *Detector) Start() Start { return d.accounts.Start }

// AccountChanges returns copies of the accounts that are due to be stored, and the credentials whose accounts have ended.
// isLast means that no further order will follow.
func (d *Detector) AccountChanges(now time.Time, isLast bool) (changed []*Account, forgotten []string) {
	for _, siblings := range d.accounts.byNamespace {
		for _, a := range siblings {
			if isLast && !a.LastOrder.IsZero() {
				a.LastOrder, a.hasChanged = time.Time{}, true
			}
			if a.hasChanged && (isLast || now.Sub(a.stored).Abs() >= storePause || a.LastOrder.Sub(a.storedOrder) > storePause) {
				a.hasChanged, a.stored, a.storedOrder = false, now, a.LastOrder
				changed = append(changed, a.bounded())
			}
		}
	}
	forgotten, d.accounts.forgotten = d.accounts.forgotten, nil
	return changed, forgotten
}

// bounded returns a copy with only the newest IDs.
func (a *Account) bounded() *Account {
	c := *a
	c.Known, c.Expected, c.Doubts = maps.Clone(a.Known), slices.Clone(a.Expected), slices.Clone(a.Doubts)
	c.Waiting = slices.Clone(a.Waiting[:min(len(a.Waiting), maxStored)])
	if extra := len(c.Known) - maxStored; extra > 0 {
		c.forgetIDs(time.Unix(slices.Sorted(maps.Values(c.Known))[extra-1], 0))
	}
	return &c
}

// forgetIDs forgets the IDs up to a time.
func (a *Account) forgetIDs(until time.Time) {
	for id, at := range a.Known {
		if at <= until.Unix() {
			delete(a.Known, id)
			a.Since = latest(a.Since, time.Unix(at, 0).Add(clockMargin).UTC())
		}
	}
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

func (a *Account) doubt(from, until time.Time, reason string) {
	a.hasChanged = true
	for i := range a.Doubts {
		if d := &a.Doubts[i]; d.Reason == reason && !from.After(d.Until) && !from.Before(d.From) || i == maxDoubts-1 {
			d.Until = latest(d.Until, until)
			return
		}
	}
	a.Doubts = append(a.Doubts, Doubt{from, until, reason})
}

func (s *accounts) get(credential string) *Account {
	siblings := s.byNamespace[namespaceOf(credential)]
	if siblings[credential] == nil {
		put(&siblings, credential, &Account{Credential: credential})
		put(&s.byNamespace, namespaceOf(credential), siblings)
	}
	return siblings[credential]
}

func (s *accounts) remember(a *Account, id string, at time.Time) {
	if a.hasChanged = true; s.ids >= maxIDs {
		a.doubt(at.Add(-clockMargin), at.Add(clockMargin), tooManyOrders)
		return
	}
	put(&a.Known, id, at.Unix())
	s.ids++
}

func (s *accounts) add(seen *Activity) {
	if seen.Credential == "" || seen.Placed.Count+len(seen.Listed)+len(seen.Expected)+len(seen.Cancelled) == 0 && !seen.LacksIDs && seen.Review == nil {
		return
	}
	a := s.get(seen.Credential)
	for _, o := range seen.Orders {
		if o.ID != "" {
			s.remember(a, o.ID, o.Time)
		}
	}
	if seen.Placed.Count > 0 {
		a.LastOrder, a.hasChanged = latest(a.LastOrder, seen.Placed.Last.Time), true
	}
	if seen.LacksIDs {
		a.doubt(seen.First.Add(-idDelay), seen.Requests.Last.Time.Add(idDelay), tooManyOrders)
	}
	for _, e := range seen.Expected {
		a.expect(e)
	}
	a.noteCancelled(seen.Cancelled)
	for _, o := range seen.Listed {
		s.addListed(a, o)
	}
	if r := seen.Review; r != nil {
		a.Reviewed, a.hasChanged = latest(a.Reviewed, r.Time), true
		a.noteOpenStops(r)
	}
}

func (s *accounts) addListed(a *Account, o ListedOrder) {
	if s.knows(a, o.ID) || len(a.Waiting) >= maxIDs {
		return
	}
	if at := slices.IndexFunc(a.Waiting, func(other ListedOrder) bool { return other.ID == o.ID }); at >= 0 {
		a.Waiting[at].Value = cmp.Or(o.Value, a.Waiting[at].Value)
		return
	}
	since := s.Since
	for _, sibling := range s.byNamespace[namespaceOf(a.Credential)] {
		since = latest(since, sibling.Since)
	}
	if o.Created.Before(since) {
		if a.Reviewed.IsZero() || o.Created.Before(latest(a.Reviewed, s.Since)) { // an earlier review has seen it, or nothing was watched then
			return
		}
		a.doubt(a.Reviewed, since, tooManyOrders)
	}
	a.Waiting, a.hasChanged = append(a.Waiting, o), true
}

// knows reports whether Warder has sent or judged an order in the account's namespace.
func (s *accounts) knows(a *Account, id string) bool {
	for _, sibling := range s.byNamespace[namespaceOf(a.Credential)] {
		if _, isKnown := sibling.Known[id]; isKnown || sibling.findStop(id) != nil {
			return true
		}
	}
	return false
}

// excuse reports whether an order that Warder has sent in the account's namespace can have become this one.
func (s *accounts) excuse(a *Account, o *ListedOrder) bool {
	if a.takeExpected(o) {
		return true
	}
	for _, sibling := range s.byNamespace[namespaceOf(a.Credential)] {
		if sibling != a && sibling.takeExpected(o) {
			return true
		}
	}
	return false
}

// checkListedOrders reports the listed orders that Warder has not sent, or of which it cannot tell.
func (d *Detector) checkListedOrders(now time.Time) {
	if now.Sub(d.started).Abs() < clockMargin { // other nodes may still report what they have sent without a leader
		return
	}
	if d.accounts.Since.After(now) { // the clock was ahead at the start
		d.accounts.Since = now.UTC()
	}
	for _, siblings := range d.accounts.byNamespace {
		for _, a := range siblings {
			if len(a.Waiting) > 0 {
				d.judge(a, now)
			}
		}
	}
}

// Undecided returns the credentials whose accounts have an unknown order that is too young to be judged.
func (d *Detector) Undecided() (credentials []string) {
	for _, siblings := range d.accounts.byNamespace {
		for _, a := range siblings {
			if slices.ContainsFunc(a.Waiting, func(o ListedOrder) bool { return !d.accounts.knows(a, o.ID) }) {
				credentials = append(credentials, a.Credential)
			}
		}
	}
	return credentials
}

// isSpawning reports whether the orders of a credential can spawn any others.
func (d *Detector) isSpawning(credential string) bool {
	for _, w := range d.identities {
		if _, has := w.Spawned[credential]; has {
			return true
		}
	}
	return false
}

func (d *Detector) judge(a *Account, now time.Time) {
	isSpawning := sync.OnceValue(func() bool { return d.isSpawning(a.Credential) })
	type group struct{ doubt, event string }
	s, unknown := &d.accounts, map[group][]ListedOrder{}
	a.Waiting = slices.DeleteFunc(a.Waiting, func(o ListedOrder) bool {
		if now.Sub(o.Created).Abs() < judgeDelay {
			return false
		}
		if a.hasChanged = true; s.knows(a, o.ID) || o.Created.After(now) {
			return true
		}
		if !s.excuse(a, &o) {
			g := group{event: o.magnitude()}
			if at := slices.IndexFunc(a.Doubts, func(d Doubt) bool {
				return !o.Created.Before(d.From.Truncate(time.Second)) && !o.Created.After(d.Until)
			}); at >= 0 {
				g.doubt = a.Doubts[at].Reason
			} else if o.Created.Before(s.Restored.Add(clockMargin)) {
				g.doubt = wasRestored
			} else if isSpawning() {
				g = group{doubt: spawnsOrders} // such orders are usual here, so they share one alert
			}
			unknown[g] = append(unknown[g], o)
		}
		s.remember(a, o.ID, o.Created) // so that a later listing does not report it again
		return true
	})
	for g, orders := range unknown {
		o := slices.MaxFunc(orders, func(a, b ListedOrder) int { return cmp.Or(cmp.Compare(a.Value, b.Value), cmp.Compare(a.Qty, b.Qty)) })
		f := Finding{Kind: ForeignOrder, Credential: a.Credential, Moved: o.Symbol, Event: g.event, Time: now}
		f.Summary = fmt.Sprintf("The account of %s has the order %s to %s%s", a.Credential, o.ID, o.Describe(), AndMore(len(orders)))
		if g.doubt == "" {
			f.Summary += ", which did not come through Warder; usually all its orders do."
		} else {
			f.Kind = Blind
			f.Summary += fmt.Sprintf(`. Warder cannot tell whether it has sent that, because %s. `+
				`Compare with "warder orders search --credential %s".`, g.doubt, a.Credential)
		}
		d.findings = append(d.findings, f)
	}
}

// magnitude is equal for orders of one side whose values have the same number of digits. So the alert about a small order hides no large one,
// and the alerts about a busy stranger stay few.
func (o *ListedOrder) magnitude() string {
	if o.Value > 0 {
		return fmt.Sprintf("%s value %.0f", o.Side, math.Floor(math.Log10(o.Value)))
	}
	return fmt.Sprintf("%s quantity %.0f", o.Side, math.Floor(math.Log10(o.Qty)))
}

// forget drops what no review can list any more.
func (s *accounts) forget(now time.Time) {
	isCrowded := s.ids > maxIDs/2
	s.ids = 0
	for namespace, siblings := range s.byNamespace {
		for credential, a := range siblings {
			until := now.Add(-idLife)
			if behind := a.Reviewed.Add(-2 * idDelay); !isCrowded && !a.Reviewed.IsZero() && behind.Before(until) {
				until = latest(behind, now.Add(-MaxReviewGap-idLife))
			}
			a.forgetIDs(until)
			a.Expected = slices.DeleteFunc(a.Expected, func(e Expected) bool { return e.Until.Before(until) })
			a.Doubts = slices.DeleteFunc(a.Doubts, func(d Doubt) bool { return d.Until.Before(until) })
			s.ids += len(a.Known)
			if len(a.Known)+len(a.Expected)+len(a.Waiting) == 0 && now.Sub(latest(a.Since, a.Reviewed, a.LastOrder)) > 2*MaxReviewGap {
				delete(siblings, credential)
				s.forgotten = append(s.forgotten, credential)
			}
		}
		if len(siblings) == 0 {
			delete(s.byNamespace, namespace)
		}
	}
}
