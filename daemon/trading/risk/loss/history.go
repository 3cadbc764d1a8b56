package loss

import (
	"time"

	"warder/daemon/exchange/money"
)

// maxSamples is the number of minutes in a day.
const maxSamples = 24 * 60

// Sample is the day's loss at one reading.
type Sample struct {
	At   time.Time
	Loss money.Amount
}

// History has the first reading of each minute that this node has seen since the count of the loss began. It is not stored, because
// every order would then replicate a far larger book.
type History struct {
	since   time.Time
	Samples []Sample // the oldest first; never changed in place
}

// HighestSince returns the highest loss of a count from a time on.
func (h *History) HighestSince(count *Day, since time.Time) money.Amount {
	highest := count.Loss
	for _, s := range h.Samples {
		if h.since.Equal(count.Began) && !count.FlowsRead.At.IsZero() && !s.At.Before(since) {
			highest = money.Max(highest, s.Loss)
		}
	}
	return highest
}

// Add notes the count at a reading.
func (h *History) Add(d *Day, at time.Time) {
	if !h.since.Equal(d.Began) {
		*h = History{since: d.Began}
	}
	count := len(h.Samples)
	if h.since.IsZero() || count > 0 && !at.Truncate(time.Minute).After(h.Samples[count-1].At) {
		return
	}
	h.Samples = append(h.Samples[max(0, count+1-maxSamples):], Sample{at, d.Loss})
}
