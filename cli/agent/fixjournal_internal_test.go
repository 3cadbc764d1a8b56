package agent

import (
	"bytes"
	"testing"
	"time"

	"warder/api/gateway"
)

func FuzzJournal(f *testing.F) {
	one := record{position: gateway.FIXPosition{Received: 1, Sent: 2, BotReceived: 3, BotSent: 4}, ended: time.UnixMilli(5), message: []byte("8=FIX.4.4\x019=5\x0135=8\x0110=000\x01")}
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
