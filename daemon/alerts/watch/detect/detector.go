package detect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	// MaxIdentities is how many identities have a baseline. Further ones are not watched.
	MaxIdentities = 10_000
	// forgetAfter is how long a baseline outlasts its identity's last request.
	forgetAfter = 60 * 24 * time.Hour
	// repeatAfter is the pause before a finding about the same subject is repeated.
	repeatAfter = 10 * time.Minute
	// longWindow is the period in which rare events are counted.
	longWindow = 10 * time.Minute
	// maxKnownSecrets is how many secrets a baseline holds. An identity that reads more gets no alerts about a first use.
	maxKnownSecrets = 256
)

// Values below these raise no alert, whatever is usual.
const (
	minOrders         = 20 // in a minute
	minQuickCancels   = 20 // in a minute
	minRejections     = 10 // in longWindow, like the following
	minRefusals       = 10
	minPatterns       = 3
	minSecrets        = 10
	minSecretsWhenNew = 100
	minRejectedShare  = 0.25
)

// watched is an identity's baseline, with what only the current leader knows about its last minutes.
type watched struct {
	*Baseline
	hasChanged bool

	orders, quickCancels                              window
	requests, rejections, refusals, spoofs, crossings window
	places                                            []Place
	secrets                                           map[string]bool // of the period secretsSince
	newSecrets                                        int             // among them
	secretsSince                                      time.Time
	askedForPosition                                  time.Time
	wasOffline                                        bool // its agent was gone during the present pause
}

// Detector compares activities with baselines. It is not safe for concurrent use.
type Detector struct {
	started         time.Time
	holdsPosition   func(identity, credential string) bool
	identities      map[string]*watched
	forgotten       []string
	reported        map[string]time.Time // by subject
	lastSweep       time.Time
	findings        []Finding
	lastStep, awake time.Time // awake is since when the steps have had no gap
	hasNews         bool

	waiting  []sentOrder // not yet matched with each other
	books    map[bookKey][]*restingOrder
	accounts accounts
}

// New returns a detector that continues with stored baselines. It calls holdsPosition only for bots that are unusually silent.
func New(baselines []*Baseline, now time.Time, holdsPosition func(identity, credential string) bool) *Detector {
	d := &Detector{
		started: now, holdsPosition: holdsPosition, identities: map[string]*watched{}, reported: map[string]time.Time{}, books: map[bookKey][]*restingOrder{},
		accounts: accounts{Start: Start{Since: now.Add(clockMargin).UTC()}},
	}
	for _, b := range baselines {
		d.identities[b.Identity] = &watched{Baseline: b}
	}
	return d
}

// Step learns from new activities, and returns what is unusual. Call it every few seconds, also without activities.
func (d *Detector) Step(now time.Time, activities []*Activity) []Finding {
	d.findings = nil
	slices.SortFunc(activities, func(a, b *Activity) int { return cmp.Or(a.First.Compare(b.First), cmp.Compare(a.Identity, b.Identity)) })
	for _, a := range activities {
		d.accounts.add(a)
		if w := d.watch(a); w != nil {
			d.add(w, a)
		}
	}
	d.matchOrders(now)
	d.checkSilences(now)
	d.checkListedOrders(now)
	if now.Sub(d.lastSweep).Abs() >= time.Minute {
		d.lastSweep = now
		d.sweep(now)
	}
	return d.findings
}

// HasNews reports whether the baselines should be stored at once, because the next leader needs them to notice that a bot is gone.
func (d *Detector) HasNews() bool { return d.hasNews }

// Changes returns the baselines that have changed since the last call, and the identities whose baselines have ended. The next Step modifies
// these baselines.
func (d *Detector) Changes() (changed []*Baseline, forgotten []string) {
	d.hasNews = false
	for _, w := range d.identities {
		if w.hasChanged {
			changed, w.hasChanged = append(changed, w.Baseline), false
		}
	}
	forgotten, d.forgotten = slices.DeleteFunc(d.forgotten, func(identity string) bool { return d.identities[identity] != nil }), nil
	return changed, forgotten
}

func (d *Detector) watch(a *Activity) *watched {
	w := d.identities[a.Identity]
	if w == nil && a.Identity != "" && len(d.identities) < MaxIdentities {
		w = &watched{Baseline: &Baseline{Identity: a.Identity, Since: a.First}}
		d.identities[a.Identity] = w
	}
	return w
}

// report adds a finding, unless its subject was reported a moment ago. Its time is that of its last evidence.
func (d *Detector) report(f Finding, format string, args ...any) {
	if f.Time.IsZero() {
		f.Time = f.Evidence[len(f.Evidence)-1].Time
	}
	if subject := f.Subject(); f.Time.Sub(d.reported[subject]).Abs() >= repeatAfter {
		d.reported[subject], f.Summary = f.Time, fmt.Sprintf(format, args...)
		d.findings = append(d.findings, f)
	}
}

func (a *Activity) finding(kind Kind, evidence ...Evidence) Finding {
	return Finding{Kind: kind, Identity: a.Identity, Credential: a.Credential, Evidence: evidence}
}

func (d *Detector) add(w *watched, a *Activity) {
	w.hasChanged = true
	if last := a.Requests.Last.Time; last.After(w.LastSeen) {
		w.LastSeen = last
	}
	if a.Agent != nil {
		d.addAgent(w, a.Agent)
	}
	d.checkPlaces(w, a)
	if a.Refused.Count > 0 {
		count := w.refusals.add(a.First, longWindow, a.Refused.Count)
		if usual, isUnusual := w.Refusals.observe(a.First, count, minRefusals, w.hasLearned(a.First)); isUnusual {
			d.report(a.finding(Refusals, a.Refused.Last), "Warder refused %.0f requests of %s within 10 minutes; usual are at most %.0f.", count, a.Identity, usual)
		}
	}
	if a.Credential == "" {
		d.checkSecrets(w, a)
		return
	}
	d.checkHour(w, a)
	d.checkCounts(w, a)
	d.checkSizes(w, a)
	w.build(a.Sizes)
	d.notePause(w, a.First, a.Requests.Last, a.Credential)
	if a.SpawnsOrders && (len(w.Spawned) < maxSymbols || w.Spawned[a.Credential] != 0) {
		put(&w.Spawned, a.Credential, dayOf(a.First))
	}
	for _, o := range a.Orders {
		d.waiting = append(d.waiting, sentOrder{o, w, a.Credential})
	}
}

func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

func (d *Detector) checkCounts(w *watched, a *Activity) {
	hasLearned := w.hasLearned(a.First)
	if a.Placed.Count > 0 {
		count := w.orders.add(a.First, time.Minute, a.Placed.Count)
		if usual, isUnusual := w.Orders.observe(a.First, count, minOrders, hasLearned); isUnusual {
			d.report(a.finding(OrderRate, a.Placed.Last), "%s sent %.0f orders within a minute; usual are at most %.0f.", a.Identity, count, usual)
		}
	}
	requests := w.requests.add(a.First, longWindow, a.Requests.Count)
	rejected, usual := w.rejections.add(a.First, longWindow, a.Rejected.Count), w.Rejections.usual(a.First)
	if !hasLearned || rejected < minRejections || rejected/requests < max(minRejectedShare, factor*usual) {
		w.Rejections.Today[0] += float64(a.Rejected.Count)
		w.Rejections.Today[1] += float64(a.Requests.Count)
	} else if a.Rejected.Count > 0 {
		d.report(a.finding(Errors, a.Rejected.Last), "The exchange rejected %.0f of %.0f requests of %s within 10 minutes; it usually rejects %.0f%%.",
			rejected, requests, a.Identity, 100*usual)
	}
}

func (d *Detector) checkSizes(w *watched, a *Activity) {
	for _, size := range a.Sizes {
		f, known := a.finding(NewSymbol, size.Order), w.Symbols[size.Symbol]
		f.Symbol = size.Symbol
		if known == nil {
			if len(w.Symbols) >= maxSymbols { // a bot that trades the whole market
				continue
			}
			if w.hasLearned(a.First) && len(w.Symbols) > 0 {
				d.report(f, "%s traded %s for the first time; it usually trades %s.", a.Identity, size.Symbol, someOf(w.Symbols))
			}
			known = &Symbol{}
			put(&w.Symbols, size.Symbol, known)
		}
		if w.canClose(&size, a.Sizes) {
			continue
		}
		peak, unit := &known.Qty, "a quantity"
		if size.InMoney {
			peak, unit = &known.Money, "an amount"
		}
		hasPast := peak.usual(a.First) > 0 && len(peak.Past) >= 2
		if usual, isUnusual := peak.observe(a.First, size.Largest, 0, hasPast && w.hasLearned(a.First)); isUnusual {
			f.Kind = OrderSize
			d.report(f, "%s ordered %s of %s in %s; usual is at most %s.", a.Identity, unit, number(size.Largest), size.Symbol, number(usual))
		}
	}
}

// someOf names the first key, and counts the others.
func someOf[V any](m map[string]V) string {
	first := slices.Min(slices.Collect(maps.Keys(m)))
	if len(m) == 1 {
		return "only " + first
	}
	return fmt.Sprintf("%s and %d more", first, len(m)-1)
}

func (d *Detector) checkHour(w *watched, a *Activity) {
	hour, lastDay := a.First.UTC().Hour(), slices.Max(w.Hours[:])
	isUsual := func(hour int) bool { return lastDay-w.Hours[(hour+24)%24] <= pastDays }
	if w.hasLearned(a.First) && !isUsual(hour-1) && !isUsual(hour) && !isUsual(hour+1) {
		d.report(a.finding(UnusualHour, a.Requests.Last), "%s sent requests at %s UTC; it usually sends none between %02d:00 and %02d:00.",
			a.Identity, a.First.UTC().Format("15:04"), (hour+23)%24, (hour+2)%24)
		if odd := w.OddHours[hour]; odd == dayOf(a.First) || lastDay-odd > pastDays {
			w.OddHours[hour] = dayOf(a.First)
			return
		}
	}
	w.Hours[hour] = max(w.Hours[hour], dayOf(a.First))
}

// checkPlaces finds two addresses that use a certificate in turns. A machine that moves to another address does not return.
func (d *Detector) checkPlaces(w *watched, a *Activity) {
	w.places = slices.DeleteFunc(w.places, func(p Place) bool { return a.First.Sub(p.Last.Time) > longWindow })
	for _, p := range a.Places {
		if !w.hasLearned(a.First) && len(w.Places) < maxPlaces && !slices.Contains(w.Places, p.Address) {
			w.Places = append(w.Places, p.Address)
		}
		if at := slices.IndexFunc(w.places, func(o Place) bool { return o.Certificate == p.Certificate && o.Address == p.Address }); at >= 0 {
			p.First = w.places[at].First
			w.places = slices.Delete(w.places, at, at+1)
		}
		for _, other := range w.places {
			overlaps := other.Certificate == p.Certificate && p.First.Before(other.Last.Time) && other.First.Before(p.Last.Time)
			if overlaps && w.hasLearned(a.First) && (!slices.Contains(w.Places, p.Address) || !slices.Contains(w.Places, other.Address)) {
				d.report(a.finding(TwoPlaces, other.Last, p.Last), "One certificate of %s is used from %s and from %s at the same time; it usually is not.",
					a.Identity, other.Address, p.Address)
			}
		}
		w.places = append(w.places[max(0, len(w.places)-2*maxPlaces):], p)
	}
}

func (d *Detector) checkSecrets(w *watched, a *Activity) {
	if len(a.Secrets) == 0 {
		return
	}
	if period := a.First.Truncate(longWindow); period.After(w.secretsSince) {
		w.secrets, w.newSecrets, w.secretsSince = nil, 0, period
	}
	hasLearned, last := w.hasLearned(a.First), Evidence{}
	for _, name := range slices.Sorted(maps.Keys(a.Secrets)) {
		if last = a.Secrets[name]; w.secrets[name] || len(w.secrets) >= 4*maxSecrets {
			continue
		}
		if put(&w.secrets, name, true); w.Secrets[name] || len(w.Secrets) >= maxKnownSecrets {
			continue
		}
		if hasLearned && len(w.Secrets) > 0 {
			f := a.finding(FirstUse, last)
			f.Credential = name
			d.report(f, "%s read the secret %s for the first time; it usually reads %s.", a.Identity, name, someOf(w.Secrets))
		}
		if w.newSecrets++; !hasLearned || w.newSecrets < minSecrets/2 { // a search teaches nothing
			put(&w.Secrets, name, true)
		}
	}
	floor, count := float64(minSecretsWhenNew), float64(len(w.secrets))
	if hasLearned {
		floor = minSecrets
	}
	if usual, isUnusual := w.SecretReads.observe(a.First, count, floor, true); isUnusual || hasLearned && w.newSecrets >= minSecrets {
		w.SecretReads.freeze(max(usual, floor/factor))
		d.report(a.finding(ManySecrets, last), "%s read %.0f different secrets within 10 minutes, %d of them for the first time; usual are at most %.0f.",
			a.Identity, count, w.newSecrets, usual)
	}
}

// sweep checks what no request announces, and forgets what is old.
func (d *Detector) sweep(now time.Time) {
	for identity, w := range d.identities {
		if now.Sub(w.LastSeen) > forgetAfter {
			delete(d.identities, identity)
			d.forgotten = append(d.forgotten, identity)
			continue
		}
		if now.Sub(w.LastSeen) > longWindow {
			w.secrets, w.places = nil, nil
		}
		maps.DeleteFunc(w.Spawned, func(_ string, day int64) bool { return dayOf(now)-day > 2*pastDays })
	}
	if now.Sub(d.started) > idLife { // the first reviews after a gap need the old IDs
		d.accounts.forget(now)
	}
	maps.DeleteFunc(d.reported, func(_ string, at time.Time) bool { return now.Sub(at) > 2*repeatAfter })
	maps.DeleteFunc(d.books, func(_ bookKey, book []*restingOrder) bool {
		return len(book) == 0 || now.Sub(book[len(book)-1].Time) > longWindow
	})
}
