package history

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// checkTimeout is how long Porcupine may search for an order of one key's operations.
const checkTimeout = 2 * time.Minute

// checkEachKey checks the operations of each key on their own, and returns the keys whose operations are not linearizable.
func checkEachKey(keyed map[string][]Op, model porcupine.Model) []error {
	var violations []error
	for _, key := range slices.Sorted(maps.Keys(keyed)) {
		ops := keyed[key]
		switch porcupine.CheckOperationsTimeout(model, porcupineOperations(ops), checkTimeout) {
		case porcupine.Ok:
		case porcupine.Illegal:
			violations = append(violations, fmt.Errorf("%s: its %d operations are not linearizable; the first that contradicts the earlier ones: %s", key, len(ops), describeFirstViolation(model, ops)))
		case porcupine.Unknown:
			violations = append(violations, fmt.Errorf("%s: %d operations are too many to check in %s; make the history shorter", key, len(ops), checkTimeout))
		}
	}
	return violations
}

// porcupineOperations converts operations for Porcupine. An operation with an unknown outcome may take effect at any later time.
func porcupineOperations(ops []Op) []porcupine.Operation {
	converted := make([]porcupine.Operation, len(ops))
	for i, op := range ops {
		end := int64(op.Return)
		if op.Outcome == Unknown {
			end = math.MaxInt64
		}
		converted[i] = porcupine.Operation{ClientId: i, Input: op, Call: int64(op.Call), Return: end}
	}
	return converted
}

// describeFirstViolation describes the first operation that breaks linearizability.
// It sorts the operations by return time and searches for the shortest prefix that is not linearizable.
func describeFirstViolation(model porcupine.Model, ops []Op) string {
	sorted := slices.SortedStableFunc(slices.Values(ops), func(a, b Op) int { return int(a.Return - b.Return) })
	low, high := 0, len(sorted)
	for low < high {
		middle := (low + high) / 2
		if porcupine.CheckOperationsTimeout(model, porcupineOperations(historyPrefix(sorted, middle)), checkTimeout) == porcupine.Illegal {
			high = middle
		} else {
			low = middle + 1
		}
	}
	if low == 0 || low > len(sorted) {
		return "none found"
	}
	return sorted[low-1].String()
}

// historyPrefix returns the count operations that finished first, plus the changes still in flight at that time, marked Unknown.
func historyPrefix(sorted []Op, count int) []Op {
	part := slices.Clone(sorted[:count])
	if count == 0 {
		return part
	}
	for _, op := range sorted[count:] {
		if op.Call < sorted[count-1].Return && op.Kind != Read && op.Kind != UsePermission {
			op.Outcome = Unknown
			part = append(part, op)
		}
	}
	return part
}
