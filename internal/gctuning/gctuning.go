// Package gctuning sizes a process's heap.
//
// Each garbage collection delays about ten orders. So this package raises GOGC under load, as far as a budget for the heap allows, and lowers
// it when the load ends. It also keeps the heap within a container's memory limit.
package gctuning

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

const (
	// The intended time between two collections. Go collects at least every two minutes.
	minInterval = 10 * time.Second
	maxInterval = time.Minute

	// The range of GOGC. It is below the default only if the heap would exceed its budget.
	minPercent     = 50
	defaultPercent = 100
	maxPercent     = 800

	// firstHeapGoal is the size in bytes at which Go first collects with the default GOGC.
	firstHeapGoal = 4 << 20
)

// The init functions of the program's libraries allocate nearly firstHeapGoal, and a collection among them makes a short command a
// quarter slower. Go initializes this package before most of them, because it does not import package net.
func init() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(2 * defaultPercent)
	}
}

// RespectContainerLimit sets Go's memory limit to three quarters of the limit of the process's control group, unless GOMEMLIMIT is set. The
// rest is for mapped files, and for the process with the HSM's library. Only package main calls it.
func RespectContainerLimit() {
	if limit, err := memlimit.FromCgroup(); err == nil && limit < math.MaxInt64 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(limit / 4 * 3))
	}
}

// Start adjusts GOGC after each collection, for the rest of the process's life. The heap stays within budget bytes, unless the live objects
// take more than two thirds of that. Only package main calls it.
// The first collection waits until half of the budget is used, so a short command needs none.
func Start(budget uint64) {
	percent := min(max(defaultPercent*budget/2/firstHeapGoal, defaultPercent), maxPercent)
	debug.SetGCPercent(int(percent))
	adjustAfterNextCollection(percent, budget)
}

func adjustAfterNextCollection(percent, budget uint64) {
	// Nothing refers to this object, so its cleanup runs after the next collection.
	// It must contain a pointer: Go may delay the cleanup of a tiny object without pointers.
	runtime.AddCleanup(new(*byte), func(previous time.Time) {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		next := nextPercent(percent, time.Since(previous), live[0].Value.Uint64(), budget)
		if next != percent {
			debug.SetGCPercent(int(next))
		}
		adjustAfterNextCollection(next, budget)
	}, time.Now())
}

// nextPercent returns the new GOGC. interval is the time between the last two collections.
func nextPercent(percent uint64, interval time.Duration, liveBytes, budget uint64) uint64 {
	switch {
	case interval < minInterval:
		percent *= 2
	case interval > maxInterval:
		percent /= 2
	}
	maxGarbage := budget - min(liveBytes, budget)
	return max(minPercent, min(max(percent, defaultPercent), maxPercent, 100*maxGarbage/max(liveBytes, 1)))
}
