// Package gctuning makes garbage collections rare while a process is busy.
//
// Warder's heap is small. With Go's default setting, a node with 1,000 orders per second collects garbage every second.
// Each collection delays about ten orders. So this package raises GOGC under load, and lowers it when the load ends.
// GOMEMLIMIT still applies.
package gctuning

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// startupTime delays the tuning, so that short commands and starting nodes need no extra memory.
	startupTime = 10 * time.Second

	// The intended time between two collections. Go collects at least every two minutes.
	minInterval = 10 * time.Second
	maxInterval = time.Minute

	// The range of GOGC.
	defaultPercent = 100
	maxPercent     = 800
	// A raised GOGC must not let the heap grow beyond maxHeap bytes.
	maxHeap = 256 << 20
)

// Start adjusts GOGC after each collection, for the rest of the process's life. Only package main calls it.
func Start() { time.AfterFunc(startupTime, func() { adjustAfterNextCollection(defaultPercent) }) }

func adjustAfterNextCollection(percent uint64) {
	// Nothing refers to this object, so its cleanup runs after the next collection.
	// It must contain a pointer: Go may delay the cleanup of a tiny object without pointers.
	runtime.AddCleanup(new(*byte), func(previous time.Time) {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		next := nextPercent(percent, time.Since(previous), live[0].Value.Uint64())
		if next != percent {
			debug.SetGCPercent(int(next))
		}
		adjustAfterNextCollection(next)
	}, time.Now())
}

// nextPercent returns the new GOGC. interval is the time between the last two collections.
func nextPercent(percent uint64, interval time.Duration, liveBytes uint64) uint64 {
	switch {
	case interval < minInterval:
		percent *= 2
	case interval > maxInterval:
		percent /= 2
	}
	maxGarbage := maxHeap - min(liveBytes, maxHeap)
	return max(defaultPercent, min(percent, maxPercent, 100*maxGarbage/max(liveBytes, 1)))
}
