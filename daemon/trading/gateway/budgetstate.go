package gateway

import (
	"slices"
	"time"

	"warder/daemon/exchange/broker"
)

// rateLimitState is the state of one rate limit.
type rateLimitState struct {
	reported     broker.Budget               // by the last response, minus the requests since then
	counted      []time.Time                 // when each request that the node has counted leaves the window, earliest first
	readings     []time.Time                 // those of counted that belong to the node's readings
	blockedUntil [readPriority + 1]time.Time // for each priority, after the broker has refused a request
	// claimedUntil says for each priority until when others leave room, because one of its requests has found none.
	claimedUntil [readPriority + 1]time.Time
	// exitWaitsUntil is until when readings leave the next room to a lookup that an exit waits for.
	exitWaitsUntil time.Time
}

const (
	// claimWindows is for how many of a limit's windows a claim lasts.
	claimWindows = 3
	// haltHeadroomPercent is what bots' cancellations leave free while a halt claims room. Halted bots can still send cancellations.
	haltHeadroomPercent = 10
	// wakeTime is how late a waiting lookup may be for the room that was left to it.
	wakeTime = 250 * time.Millisecond
)

// count counts a request against a limit that the broker does not report.
func (b *rateLimitState) count(limit *broker.RateLimit, p priority, now time.Time) {
	b.counted = appendRequest(b.counted, limit, now)
	if p == readingPriority { // if the limit refills, their share does so first: a sale can wait for a reading
		b.readings = appendRequest(b.readings, limit, now)
	}
}

// appendRequest appends the time at which a new request stops counting. Requests leave a counter that refills one by one, but within a window:
// cancellations can exceed the limit.
func appendRequest(ends []time.Time, limit *broker.RateLimit, now time.Time) []time.Time {
	if !limit.Refills {
		return append(ends, now.Add(limit.Window))
	}
	var earlier time.Duration
	if len(ends) > 0 {
		earlier = max(0, ends[len(ends)-1].Sub(now))
	}
	return append(ends, now.Add(min(limit.Window, earlier+limit.Window/time.Duration(limit.Limit))))
}

// noteRefusal notes that the limit has no room for a request before the time ready.
func (b *rateLimitState) noteRefusal(limit *broker.RateLimit, d *rateLimitCharge, ready, now time.Time) {
	if limit == nil {
		return
	}
	b.claimedUntil[d.priority] = now.Add(claimWindows * limit.Window)
	if d.isForExit && d.priority == readingPriority && ready.Sub(now) <= maxReadingWait {
		b.exitWaitsUntil = ready.Add(wakeTime)
	}
}

func withoutPast(times []time.Time, now time.Time) []time.Time {
	for len(times) > 0 && !times[0].After(now) {
		times = times[1:]
	}
	return times
}

// remainingBudget returns what is left of the limit, and when more becomes available. Its Limit is 0 if the node knows nothing.
func (b *rateLimitState) remainingBudget(limit *broker.RateLimit, now time.Time) broker.Budget {
	b.counted, b.readings = withoutPast(b.counted, now), withoutPast(b.readings, now)
	switch {
	case len(b.counted) > 0:
		return broker.Budget{Left: limit.Limit - int64(len(b.counted)), Limit: limit.Limit, Resets: b.counted[0]}
	case limit != nil && limit.IsCountedLocally():
		return broker.Budget{Left: limit.Limit, Limit: limit.Limit}
	case b.reported.Resets.After(now):
		return b.reported
	}
	return broker.Budget{Left: b.reported.Limit, Limit: b.reported.Limit}
}

// readyAt returns the earliest time at which the node may send a request that leaves headroom per cent free. That time can be in the past.
func (b *rateLimitState) readyAt(limit *broker.RateLimit, d *rateLimitCharge, headroom int64, now time.Time) time.Time {
	blocked, current := b.blockedUntil[d.priority], b.remainingBudget(limit, now)
	if d.priority == readingPriority && !d.isForExit && b.exitWaitsUntil.After(blocked) {
		blocked = b.exitWaitsUntil
	}
	if limit == nil || !current.Resets.After(blocked) {
		return blocked
	}
	if !b.hasRoom(limit, current, d.priority, headroom, now) && (!d.isForExit || !b.hasRoom(limit, current, exitPriority, exitPriority.headroomPercent(), now)) {
		return current.Resets
	}
	return blocked
}

// hasRoom reports whether what is left of a limit is enough for a request of this priority.
func (b *rateLimitState) hasRoom(limit *broker.RateLimit, current broker.Budget, p priority, headroom int64, now time.Time) bool {
	switch {
	case p != haltPriority && b.claimedUntil[haltPriority].After(now):
		headroom = max(headroom, haltHeadroomPercent)
	case p == stopPriority && !holdsBackStops(limit):
		return true
	case limit.Per == broker.PerEndpoint: // the requests to one endpoint are equally important
		headroom = 0
	case limit.IsCountedLocally() && slices.Equal(limit.Classes, []broker.Class{broker.ClassRead}):
		if b.exceedsShare(limit, p, now) {
			return false
		}
		if p == readingPriority { // no order needs this limit
			headroom = 0
		}
	}
	return current.Left > current.Limit*headroom/100
}

// holdsBackStops reports whether a cancellation must wait when the limit seems used up. Brokers ban an address that exceeds its limit, and what
// they report about a credential is exact. The rest are estimates: an account's tier can allow more, and an endpoint can have a limit for
// each market.
func holdsBackStops(limit *broker.RateLimit) bool {
	return limit.Per == broker.PerAddress || limit.Per == broker.PerCredential && !limit.IsCountedLocally()
}

// exceedsShare divides a limit on reads between the bots and the node's readings. While one side claims room, the other gets at most half.
func (b *rateLimitState) exceedsShare(limit *broker.RateLimit, p priority, now time.Time) bool {
	switch p {
	case readingPriority:
		return b.claimedUntil[readPriority].After(now) && int64(len(b.readings)) >= limit.Limit/2
	case readPriority:
		return b.claimedUntil[readingPriority].After(now) && int64(len(b.counted)-len(b.readings)) >= limit.Limit/2
	default:
		return false
	}
}

// block holds back the requests of a priority, and all less important ones.
func (b *rateLimitState) block(from priority, until time.Time) {
	for p := from; p <= readPriority; p++ {
		if until.After(b.blockedUntil[p]) {
			b.blockedUntil[p] = until
		}
	}
}
