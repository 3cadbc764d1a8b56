package vault

import (
	"testing"
	"time"
)

func FuzzSeconds(f *testing.F) {
	const invalid = -1
	for text, want := range map[string]time.Duration{
		`""`: 0, `null`: 0, `0`: 0, `60`: time.Minute, `"60"`: time.Minute, `"1h"`: time.Hour, `"2d"`: 48 * time.Hour, `"1ms"`: time.Second,
		`"4294967295d"`: 4294967295 * time.Second, `-1`: invalid, `"-1s"`: invalid, `"soon"`: invalid, `"1hd"`: invalid, `{}`: invalid,
	} {
		var got seconds
		if err := got.UnmarshalJSON([]byte(text)); (err != nil) != (want == invalid) || got.duration() != max(want, 0) {
			f.Errorf("%s: got %s, %v, want %s", text, got.duration(), err, want)
		}
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var got seconds
		if got.UnmarshalJSON(text) == nil && (got < 0 || got.duration()/time.Second != time.Duration(got)) {
			t.Errorf("%q overflows to %s", text, got.duration())
		}
	})
}
