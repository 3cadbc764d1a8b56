package gctuning

import (
	"runtime"
	"runtime/metrics"
	"testing"
	"time"
)

func TestNextPercent(t *testing.T) {
	for _, c := range []struct {
		name                   string
		interval               time.Duration
		percent, liveMiB, want uint64
	}{
		{"busy", time.Second, 100, 32, 200},
		{"steady", 30 * time.Second, 400, 32, 400},
		{"no longer busy", 2 * time.Minute, 400, 32, 200},
		{"idle", 2 * time.Minute, 100, 32, 100},
		{"busy with a tiny heap", time.Second, 800, 0, 800},
		{"busy with a growing heap", time.Second, 800, 64, 300},
		{"busy with a large heap", time.Second, 800, 1024, 50},
		{"after the heap has shrunk", 30 * time.Second, 50, 32, 100},
	} {
		if got := nextPercent(c.percent, c.interval, c.liveMiB<<20, 256<<20); got != c.want {
			t.Errorf("%s: GOGC is %d, want %d", c.name, got, c.want)
		}
	}
}

func TestFrequentCollectionsRaiseGOGC(t *testing.T) {
	adjustAfterNextCollection(defaultPercent, 256<<20)
	gogc := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	for range 10_000 {
		runtime.GC()
		if metrics.Read(gogc); gogc[0].Value.Uint64() == maxPercent {
			return
		}
	}
	t.Errorf("GOGC is %d", gogc[0].Value.Uint64())
}
