// Package ruletest checks tables of a rule's cases. Each entry has the name of a situation, and the rule's result in that situation:
//
//	ruletest.True(t, map[string]bool{"at its last second": session.isValid(end)})
//	ruletest.False(t, map[string]bool{"a second later": session.isValid(end.Add(time.Second))})
package ruletest

import (
	"errors"
	"reflect"
	"testing"
)

// True checks that a rule holds in each case.
func True(t testing.TB, cases map[string]bool) {
	t.Helper()
	for name, got := range cases {
		Equal(t, name, got, true)
	}
}

// False checks that a rule holds in no case.
func False(t testing.TB, cases map[string]bool) {
	t.Helper()
	for name, got := range cases {
		Equal(t, name, got, false)
	}
}

// Accepted checks that no case has an error.
func Accepted(t testing.TB, cases map[string]error) {
	t.Helper()
	RefusedAs(t, nil, cases)
}

// Refused checks that each case has an error.
func Refused(t testing.TB, cases map[string]error) {
	t.Helper()
	for name, err := range cases {
		if err == nil {
			t.Errorf("%s: got no error", name)
		}
	}
}

// RefusedAs checks that the error of each case wraps want.
func RefusedAs(t testing.TB, want error, cases map[string]error) {
	t.Helper()
	for name, err := range cases {
		if !errors.Is(err, want) {
			t.Errorf("%s: got the error %v, want %v", name, err, want)
		}
	}
}

// Equal checks the result of one case with [reflect.DeepEqual].
func Equal[Result any](t testing.TB, name string, got, want Result) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", name, got, want)
	}
}

// With returns a shallow copy of a usual input, with a change.
func With[Input any](usual Input, change func(*Input)) *Input {
	if change != nil {
		change(&usual)
	}
	return &usual
}

// Err returns the error of a function that also has a result.
func Err[Result any](_ Result, err error) error { return err }

// Must returns the result of a function that prepares a case. It panics after an error.
func Must[Result any](result Result, err error) Result {
	if err != nil {
		panic(err)
	}
	return result
}
