package vault

import (
	"testing"
	"time"
)

func FuzzParseIncrement(f *testing.F) {
	for text, want := range map[string]time.Duration{
		``: maxIncrement, `null`: maxIncrement, `0`: maxIncrement, `60`: time.Minute, `"60"`: time.Minute, `"1h"`: time.Hour, `"2d"`: 48 * time.Hour,
		`"768h"`: maxIncrement, `"1ms"`: time.Second, `-1`: 0, `"soon"`: 0, `{}`: 0,
	} {
		if got, err := parseIncrement([]byte(text)); got != want || (err != nil) != (want == 0) {
			f.Errorf("%s: got %s, %v, want %s", text, got, err, want)
		}
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if got, err := parseIncrement(text); err == nil && (got < time.Second || got > maxIncrement) {
			t.Errorf("%q is %s, which the cluster refuses", text, got)
		}
	})
}
