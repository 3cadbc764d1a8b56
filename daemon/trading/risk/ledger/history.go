package ledger

import (
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk/book"
)

// maxSamples is the number of minutes in a day.
const maxSamples = 24 * 60

// Sample is the day's loss at one reading.
type Sample struct {
	At   time.Time
	Loss money.Amount
}

// lossHistory has the first reading of each minute that this node has seen since the count of the loss began. It is not stored, because
// every order would then replicate a far larger book.
type lossHistory struct {
	since   time.Time
	samples []Sample // the oldest first; never changed in place
}

// highestSince returns the highest loss of a count from a time on.
func (h *lossHistory) highestSince(count *book.Day, since time.Time) money.Amount {
	highest := count.Loss
	for _, s := range h.samples {
		if h.since.Equal(count.Began) && !count.FlowsRead.At.IsZero() && !s.At.Before(since) {
			highest = money.Max(highest, s.Loss)
		}
	}
	return highest
}

// add notes the reading of a book.
func (h *lossHistory) add(r *book.Book) {
	if !h.since.Equal(r.Day.Began) {
		*h = lossHistory{since: r.Day.Began}
	}
	count, at := len(h.samples), r.Reading.Began
	if h.since.IsZero() || count > 0 && !at.Truncate(time.Minute).After(h.samples[count-1].At) {
		return
	}
	h.samples = append(h.samples[max(0, count+1-maxSamples):], Sample{at, r.Day.Loss})
}
