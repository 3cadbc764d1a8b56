package cli_test

import (
	"strings"
	"testing"
	"time"

	"warder/cli/internal/input"
)

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"30d": 720 * time.Hour, "1d12h": 36 * time.Hour, "0d": 0, "0": 0, "90s": 90 * time.Second, "168h": 7 * 24 * time.Hour,
		"65535d23h59m": 65535*24*time.Hour + 23*time.Hour + 59*time.Minute,
	} {
		if got, err := input.ParseDuration(text); err != nil || got != want {
			t.Errorf("%s: got %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "d", "30", "30 d", "-1d", "1d-1h", "1d24h", "1.5d", "1h1d", "1d1d", "65536d", "month"} {
		if got, err := input.ParseDuration(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}

func TestParseTime(t *testing.T) {
	for text, want := range map[string]string{
		"2026-12-25": "2026-12-25T00:00:00Z", " 2026-12-25 09:30 UTC ": "2026-12-25T09:30:00Z", "2026-12-25t09:30:05z": "2026-12-25T09:30:05Z",
		"2026-12-25 09:30:05+01:00": "2026-12-25T08:30:05Z", "2026-12-25 09:30:05 -0500": "2026-12-25T14:30:05Z", "2026-12-25T09:30:05.25Z": "2026-12-25T09:30:05.25Z",
	} {
		if got, err := input.ParseTime("--since", text); err != nil || got.AsTime().Format(time.RFC3339Nano) != want {
			t.Errorf("%q: got %v, %v, want %s", text, got.AsTime(), err, want)
		}
	}
	for text, want := range map[string]string{"2026-12-25 09:30": "has no time zone", "01/02/2026": "neither", "2026-13-01": "neither", " ": "neither"} {
		if _, err := input.ParseTime("--since", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
