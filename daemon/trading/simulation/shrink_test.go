package simulation_test

import (
	"reflect"
	"slices"
)

// shrink returns a short and plain part of a history that still fails.
func shrink(h history, breaks func(history) bool) history {
	attempts := 0
	fails := func(h history) bool {
		attempts++
		return attempts <= *shrinkAttempts && breaks(h)
	}
	var verbs []string
	for _, s := range h.steps {
		verbs = append(verbs, s.verb)
	}
	for _, verb := range slices.Compact(slices.Sorted(slices.Values(verbs))) {
		if shorter := (history{h.setup, slices.DeleteFunc(slices.Clone(h.steps), func(s step) bool { return s.verb == verb })}); fails(shorter) {
			h = shorter
		}
	}
	for before := ""; before != h.String(); {
		before = h.String()
		for size := max(1, len(h.steps)/2); size > 0; size /= 2 {
			for at := len(h.steps) - size; at >= 0; at -= size {
				if shorter := (history{h.setup, slices.Delete(slices.Clone(h.steps), at, at+size)}); fails(shorter) {
					h = shorter
				}
			}
		}
		stillFails := func() bool { return fails(h) }
		clearFields(&h.setup, stillFails)
		for i := range h.steps {
			clearFields(&h.steps[i], stillFails)
		}
	}
	return h
}

// clearFields sets each field of a struct to zero that the failure does not need.
func clearFields(structure any, stillFails func() bool) {
	_, values := fields(structure)
	for _, value := range values {
		if value.IsZero() {
			continue
		}
		before := reflect.ValueOf(value.Interface())
		if value.SetZero(); !stillFails() {
			value.Set(before)
		}
	}
}
