package gateway

import (
	"time"

	"warder/daemon/secrets/credential"
)

// Bots read their order, their balance or the order book before they exit. So a bot that may hold a position can read beyond the share for
// reads. Each endpoint counts apart, so that polling one of them does not hold back the others.
const (
	exitReadHeadroomPercent = 8 // leaves room for the exit itself
	exitReadsPerWindow      = 3
	exitReadWindow          = 2 * time.Second
)

type exitReadKey struct {
	of       credential.Handle
	endpoint uint64
}

// exitReads counts the reads beyond the share for reads.
type exitReads struct {
	began time.Time
	count int
}

// countExitRead counts a read beyond the share for reads. The caller holds mu.
func (b *rateLimitTracker) countExitRead(d *rateLimitCharge, now time.Time) {
	reads := b.currentExitReads(d, now)
	reads.count++
	b.exitReads.Put(d.reader, reads, maxBudgets)
}

func (b *rateLimitTracker) currentExitReads(d *rateLimitCharge, now time.Time) exitReads {
	if reads, _ := b.exitReads.Get(d.reader); now.Sub(reads.began).Abs() < exitReadWindow {
		return reads
	}
	return exitReads{began: now}
}
