package botproxy

import (
	"testing"
	"time"
)

func TestAnsweredRequestsReplaceMostReports(t *testing.T) {
	for pause, want := range map[time.Duration]int{5 * time.Second: 15, 20 * time.Second: 15, time.Hour: 144} {
		var r reporter
		start, reports := time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC), 0
		for passed := time.Duration(0); passed < time.Hour; passed += reportRetry {
			now := start.Add(passed)
			if r.isDue(now) {
				r.reported, reports = now, reports+1
			}
			if passed%pause == 0 {
				r.noteAnswer(now)
			}
			if min(now.Sub(r.reported), now.Sub(r.answered)) >= reportInterval {
				t.Fatalf("with a request every %s, the cluster has not heard of the agent after %s", pause, passed)
			}
		}
		if reports != want {
			t.Errorf("with a request every %s, an hour has %d reports, want %d", pause, reports, want)
		}
	}
}
