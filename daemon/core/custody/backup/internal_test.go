package backup

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
)

// The tests in package daemon use this package on complete nodes.

func FuzzReadChange(f *testing.F) {
	var seed bytes.Buffer
	writeChange(&seed, cluster.Change{Index: 7, Time: time.Unix(1, 2), Batches: [][]byte{[]byte("one"), {}}})
	f.Add(seed.Bytes())
	f.Fuzz(func(t *testing.T, data []byte) {
		change, err := readChange(bytes.NewReader(data))
		if err != nil {
			return
		}
		var again bytes.Buffer
		if err := writeChange(&again, change); err != nil || !bytes.HasPrefix(data, again.Bytes()) {
			t.Fatalf("%x is encoded again as %x: %v", data, again.Bytes(), err)
		}
	})
}

func TestIsDue(t *testing.T) {
	now, hourly := time.Now(), Schedule{Every: time.Hour}
	ago := func(minutes time.Duration) time.Time { return now.Add(-minutes * time.Minute) }
	for name, test := range map[string]struct {
		status Status
		want   bool
	}{
		"no schedule":          {Status{Failure: &Failure{}}, false},
		"first backup":         {Status{Schedule: hourly}, true},
		"recent backup":        {Status{Schedule: hourly, Verified: Reference{Time: ago(59)}}, false},
		"old backup":           {Status{Schedule: hourly, Verified: Reference{Time: ago(60)}}, true},
		"backup in the future": {Status{Schedule: hourly, Verified: Reference{Time: ago(-9999)}}, true},
		"recent failure":       {Status{Schedule: hourly, Failure: &Failure{Time: ago(4)}}, false},
		"older failure":        {Status{Schedule: hourly, Verified: Reference{Time: ago(6)}, Failure: &Failure{Time: ago(5)}}, true},
	} {
		if got := test.status.isDue(now); got != test.want {
			t.Errorf("%s: due is %v", name, got)
		}
	}
}

func TestJobPausesOnlyWhileItKeepsUp(t *testing.T) {
	for name, test := range map[string]struct {
		requests, entries uint64
		age               time.Duration
		want              bool
	}{
		"idle node":   {1, 0, time.Second, false},
		"reads":       {500, 1, time.Second, true},
		"many writes": {5000, 5000, time.Second, false},
		"long job":    {500, 1, time.Hour, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var requests, entries uint64
			j := &job{load: newLoadMeter(func() uint64 { return requests }, func() uint64 { return entries })}
			j.begin("work", 0, bytesUnit)
			time.Sleep(test.age)
			requests, entries = test.requests, test.entries
			start := time.Now()
			if err := j.advance(t.Context(), 1); err != nil || (time.Since(start) > 0) != test.want {
				t.Errorf("%s: paused for %s: %v", name, time.Since(start), err)
			}
		})
	}
}

func TestARestoreToAMomentPassesEntriesOfAWrongClock(t *testing.T) {
	start := time.Date(2026, time.March, 1, 12, 0, 0, 0, time.UTC)
	const ahead = 400 * 24 * time.Hour
	var part bytes.Buffer
	for index, at := range []time.Duration{time.Minute, ahead, ahead, 5 * time.Minute, ahead, 9 * time.Minute} {
		if err := writeChange(&part, cluster.Change{Index: uint64(index), Time: start.Add(at)}); err != nil {
			t.Fatal(err)
		}
	}
	for until, want := range map[time.Duration]int{0: 0, 2 * time.Minute: 1, 6 * time.Minute: 4, 9 * time.Minute: 6} {
		count := 0
		for change, err := range changesUntil(bytes.NewReader(part.Bytes()), start.Add(until), start.Add(10*time.Minute)) {
			if err != nil || change.Index != uint64(count) {
				t.Fatalf("until %s: entry %d is %d (%v)", until, count, change.Index, err)
			}
			count++
		}
		if count != want {
			t.Errorf("until %s: got %d entries, want %d", until, count, want)
		}
	}
}
