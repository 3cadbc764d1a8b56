package notify_test

import (
	"testing"
	"time"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/internal/testkit/memnet"
)

// The owner must still hear of a halt that has ended while the receiver was down.
func TestAMessageWhoseEventIsOverIsTriedForHalfAnHour(t *testing.T) {
	for name, c := range map[string]struct {
		result   channel.Result
		downFor  int // minutes
		isOver   bool
		wantSent []string
	}{
		"down for 29 minutes":                 {channel.Result{}, 29, true, []string{"x"}},
		"down for 32 minutes":                 {channel.Result{}, 32, true, nil},
		"down, and the event is in force":     {channel.Result{}, 32, false, []string{"x"}},
		"gone for 29 minutes":                 {channel.Result{IsGone: true}, 29, true, []string{"x"}},
		"gone for 32 minutes":                 {channel.Result{IsGone: true}, 32, true, nil},
		"too few attempts because of a pause": {channel.Result{Wait: 40 * time.Minute}, 39, true, []string{"x"}},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				f, n := newFailing(t, "down", c.result)
				if c.isOver {
					f.events = nil
				}
				f.run(c.downFor, time.Minute, n)
				if lost := f.receiver(n).History.Lost; int(lost) != 1-len(c.wantSent) {
					t.Errorf("%d messages were given up", lost)
				}
				f.answerWith("", channel.Result{})
				if c.result.IsGone {
					f.test(n)
				}
				f.run(notify.MaxAttempts, time.Minute, n)
				f.wantSent(c.wantSent...)
			})
		})
	}
}
