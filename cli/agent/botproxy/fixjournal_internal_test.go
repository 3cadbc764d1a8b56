package botproxy

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"warder/api/gateway"
)

func FuzzJournal(f *testing.F) {
	one := record{position: gateway.FIXPosition{Received: 1, Sent: 2, BotReceived: 3, BotSent: 4}, passed: 5, message: []byte("8=FIX.4.4\x019=5\x0135=8\x0110=000\x01")}
	f.Add(one.appendTo(one.appendTo(nil)))
	f.Fuzz(func(t *testing.T, data []byte) {
		records, size := parseRecords(data)
		for _, r := range records {
			appendChanged(nil, r.message, map[int]string{52: "now"})
		}
		again, _ := parseRecords(one.appendTo(bytes.Clone(data[:size])))
		if len(again) != len(records)+1 || again[len(records)].position != one.position || !bytes.Equal(again[len(records)].message, one.message) {
			t.Errorf("%d records and another one are read as %v", len(records), again)
		}
	})
}

func FuzzBotNumbers(f *testing.F) {
	f.Add([]byte("35=D\x0134=70\x0135=0\x0134=71\x0135=0\x0134=72\x01"))
	f.Fuzz(func(t *testing.T, data []byte) {
		var whole, split botNumbers
		whole.scan(data)
		for i := range data {
			split.scan(data[i : i+1])
		}
		if whole != split || whole.lastIdle > whole.highest {
			t.Errorf("at once: %v; byte by byte: %v", whole, split)
		}
	})
}

func TestJournalIsRemovedAfter30DaysWithoutUse(t *testing.T) {
	for _, margin := range []time.Duration{-time.Hour, time.Hour} {
		path, used := filepath.Join(t.TempDir(), "one"+newerSuffix), time.Now().Add(-30*24*time.Hour-margin)
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, used, used)); err != nil {
			t.Fatal(err)
		}
		pruneJournals(filepath.Dir(path))
		if _, err := os.Stat(path); (err != nil) != (margin > 0) {
			t.Errorf("after 30 days and %s: %v", margin, err)
		}
	}
}
