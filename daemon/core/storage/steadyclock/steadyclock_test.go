package steadyclock_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"warder/daemon/core/storage/steadyclock"
)

const day = 24 * time.Hour

// machine has a clock that can be wrong, and a node that can be stopped.
type machine struct {
	t          *testing.T
	cfg        steadyclock.Config
	clock      *steadyclock.Clock
	now        time.Time // the true time
	clockError time.Duration
}

func newMachine(t *testing.T) *machine {
	start := time.Date(2026, time.March, 1, 12, 0, 0, 0, time.UTC)
	m := &machine{t: t, now: start}
	m.cfg = steadyclock.Config{
		File: filepath.Join(t.TempDir(), "file"), Now: func() time.Time { return m.now.Add(m.clockError) },
		Monotonic: func() time.Time { return m.now }, LastRan: func() time.Time { return start },
	}
	m.clock = steadyclock.Open(m.cfg)
	return m
}

func (m *machine) run(length time.Duration) {
	for range length / time.Minute {
		m.now = m.now.Add(time.Minute)
		m.clock.Now()
	}
}

func (m *machine) stopFor(length time.Duration) {
	if err := m.clock.Save(); err != nil {
		m.t.Fatal(err)
	}
	m.now = m.now.Add(length)
	m.clock = steadyclock.Open(m.cfg)
}

// want checks how far the steady clock is ahead of the true time.
func (m *machine) want(ahead time.Duration) {
	m.t.Helper()
	if got := m.clock.Now().Sub(m.now); got != ahead {
		m.t.Errorf("the steady clock is %s ahead, want %s", got, ahead)
	}
}

func TestAJumpAheadCountsAfterADayAcrossRestarts(t *testing.T) {
	m := newMachine(t)
	m.run(3*day + 59*time.Minute)
	m.want(0)
	m.clockError = 400 * day
	for range 24 {
		m.run(time.Hour)
		m.stopFor(0)
		m.want(0)
	}
	m.run(61 * time.Minute)
	m.want(400 * day)
	m.clockError = 0
	m.want(0)
}

func TestAJumpBackCountsAtOnceAndForADay(t *testing.T) {
	m := newMachine(t)
	m.clockError = -400 * day
	m.want(-400 * day)
	m.clockError = 0
	m.run(day)
	m.want(-400 * day)
	m.run(time.Hour)
	m.want(0)
}

func TestAStopIsNoRunningTime(t *testing.T) {
	m := newMachine(t)
	m.stopFor(30 * day)
	m.run(day)
	m.want(-30 * day)
	m.run(time.Hour)
	m.want(0)
}

func TestAPausedProcessDoesNotBelieveItsClock(t *testing.T) {
	m := newMachine(t)
	m.now, m.clockError = m.now.Add(2*day), 400*day
	m.want(0)
}

func TestWithoutAValidFileTheClockBeginsAtTheLastRun(t *testing.T) {
	for _, content := range []string{"", "{", `{"format":1}`, `{"format":2,"hours":[{}]}`} {
		m := newMachine(t)
		if err := os.WriteFile(m.cfg.File, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		m.clockError = 400 * day
		m.clock = steadyclock.Open(m.cfg)
		m.want(0)
	}
}
