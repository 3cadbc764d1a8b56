package history

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// CheckStaleness checks that each read returned a value that the register had at some time between the earliest allowed time and the response.
// The earliest allowed time is the request's time, less staleness if the read was not linearizable. A value that was never written,
// or whose write was refused, is a violation.
func CheckStaleness(ops []Op, staleness time.Duration) []error {
	var violations []error
	keyed := byKey(ops, Write, Read)
	for _, key := range slices.Sorted(maps.Keys(keyed)) {
		writes := byKey(keyed[key], Write)[key]
		for _, read := range byKey(keyed[key], Read)[key] {
			earliest := read.Call - staleness
			if read.Linearizable {
				earliest = read.Call
			}
			if read.Outcome == Done && !couldHaveReadValue(writes, read, earliest) {
				violations = append(violations, fmt.Errorf("%s: the register did not have this value at any time since %s", read, earliest))
			}
		}
	}
	return violations
}

// couldHaveReadValue reports whether the register could have held read.Value at any time between earliest and read.Return.
func couldHaveReadValue(writes []Op, read Op, earliest time.Duration) bool {
	if read.Value == "" && latestOverwriteTime(writes, 0) >= earliest {
		return true // the register was not written yet
	}
	return slices.ContainsFunc(writes, func(write Op) bool {
		if write.Value != read.Value || write.Outcome == Refused || write.Call > read.Return {
			return false
		}
		return write.Outcome == Unknown || latestOverwriteTime(writes, write.Return) >= earliest
	})
}

// never is later than every time in a history.
const never = time.Duration(1<<63 - 1)

// latestOverwriteTime takes the return time of a write, and computes when its value is certainly overwritten.
// That happens as soon as any write that started later is acknowledged.
func latestOverwriteTime(writes []Op, returned time.Duration) time.Duration {
	end := never
	for _, write := range writes {
		if write.Outcome == Done && write.Call >= returned {
			end = min(end, write.Return)
		}
	}
	return end
}
