package botagent

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestABotThatIgnoresTheProxyGetsOneWarning(t *testing.T) {
	for name, c := range map[string]struct {
		runs                time.Duration
		isUsed              bool
		meanwhile, atTheEnd int32
	}{
		"it runs on": {time.Hour, false, 1, 1}, "it ends at once": {time.Second, false, 0, 1}, "it uses the agent": {time.Hour, true, 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var warnings atomic.Int32
			end := warnIfUnused(func() bool { return c.isUsed }, func(string) { warnings.Add(1) })
			time.Sleep(c.runs)
			meanwhile := warnings.Load()
			if end(true); meanwhile != c.meanwhile || warnings.Load() != c.atTheEnd {
				t.Errorf("%s: %d warnings while it runs, and %d at its end", name, meanwhile, warnings.Load())
			}
		})
	}
}
