package gateway

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"time"
)

// The time for which a node stops sending after a broker has refused a request because of its rate limit.
const (
	shortBlock   = time.Second      // if the broker does not say how long
	unclearBlock = 30 * time.Second // if the response may be a ban
	longestBlock = 72 * time.Hour   // the longest ban of Binance
)

// statusBanned is Binance's status for an address that has ignored a 429.
const statusBanned = http.StatusTeapot

// backOff holds back requests if the response says that a rate limit is exceeded. It holds back a more important request than the refused
// one only if the broker would certainly refuse it too. Otherwise a bot that polls too often would stop other bots' cancellations.
// The caller holds mu.
func (b *rateLimitTracker) backOff(d *rateLimitCharge, response Response, now time.Time) {
	if response.Status == http.StatusOK {
		return
	}
	stated := retryAfter(response.Header)
	mayBeBan := false
	for _, key := range d.keys {
		if key.limit == nil || key.limit.Exceeded == nil {
			continue
		}
		if key.limit.IsExceededBy(response.Status, response.Body) {
			b.getOrAdd(key, now).block(haltPriority, now.Add(cmp.Or(stated, key.limit.Exceeded.Wait, shortBlock)))
			return
		}
		mayBeBan = mayBeBan || response.Status == key.limit.Exceeded.Status
	}
	until, from := now.Add(cmp.Or(stated, shortBlock)), d.priority
	switch {
	case response.Status == statusBanned:
		for _, key := range d.keys {
			b.getOrAdd(key, now).block(haltPriority, until)
		}
	case response.Status == http.StatusTooManyRequests:
		key := d.keys[slices.IndexFunc(d.keys, d.mayCause429)]
		if stated > 0 && key.limit != nil {
			from = haltPriority
		}
		b.getOrAdd(key, now).block(from, until)
	case mayBeBan && !d.isPublic: // the status has other causes too, which a bot can provoke, so exits and cancellations are still sent
		b.getOrAdd(rateLimitKey{host: d.host}, now).block(orderPriority, now.Add(unclearBlock))
	}
}

// mayCause429 reports whether a limit can be the cause of the status 429, if the response says no more. It is true for the host's key.
func (d *rateLimitCharge) mayCause429(key rateLimitKey) bool {
	switch {
	case key.limit == nil:
		return true
	case key.limit.Exceeded != nil:
		return false
	}
	return !d.isPublic || !key.limit.IsCountedLocally() // public endpoints have further limits, which profiles do not describe
}

// retryAfter returns the time that a response asks the node to wait, or 0.
func retryAfter(header http.Header) time.Duration {
	seconds, err := strconv.ParseInt(header.Get("Retry-After"), 10, 32)
	if err != nil || seconds < 0 {
		return 0
	}
	return min(time.Duration(seconds)*time.Second, longestBlock)
}
