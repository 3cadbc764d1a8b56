// Package steadyclock has the clock by which a node deletes things because of their age. A wrong wall clock alone then destroys nothing.
//
// The steady clock is the node's clock, except that it follows a jump ahead only after a day of running time. It follows a jump back at
// once. The time for which a node was stopped is a jump ahead too, because the node cannot tell the two apart.
//
//	running time   10:00   10:01    10:02   next day, 11:00
//	node's clock   10:00   +400 d   10:02   11:00
//	steady clock   10:00   10:01    10:02   11:00
//
// So it is never ahead of the true time, unless the node's clock has been ahead for the whole last day of running time.
package steadyclock

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"warder/internal/durable"
)

const (
	// waitHours is for how many full hours of running time the steady clock ignores a jump ahead.
	waitHours  = 24
	fileFormat = 1
)

// Config configures a [Clock]. Every field is required.
type Config struct {
	File string           // keeps the running time across restarts
	Now  func() time.Time // the node's clock
	// Monotonic measures the running time. Only the differences between its results count.
	Monotonic func() time.Time
	// LastRan returns a time that has certainly passed. It is called if File is missing or damaged.
	LastRan func() time.Time
}

// state is the content of the file. A reading of the node's clock is kept as its origin: the reading minus the running time.
// The origin stays the same while the clock runs evenly.
type state struct {
	Format  int           `json:"format"`
	Running time.Duration `json:"running"` // of all processes
	Hours   []hour        `json:"hours"`   // the oldest first; never empty
}

// hour has the earliest origin within one hour of running time.
type hour struct {
	Number int64     `json:"number"`
	Origin time.Time `json:"origin"`
}

func stateAt(now time.Time) state {
	return state{Format: fileFormat, Hours: []hour{{Origin: now.Round(0)}}}
}

// Clock is a steady clock. It is safe for concurrent use.
type Clock struct {
	cfg Config

	mu         sync.Mutex // guards the fields below
	state      state
	lastTick   time.Time // by Monotonic
	lastOrigin time.Time
}

// Open returns a clock that continues where the last one has saved its file.
func Open(cfg Config) *Clock {
	s, isValid := load(cfg.File)
	if !isValid {
		s = stateAt(cfg.LastRan())
	}
	return &Clock{cfg: cfg, state: s, lastTick: cfg.Monotonic(), lastOrigin: s.Hours[len(s.Hours)-1].Origin}
}

// Reset makes the next clock that opens file begin at a time that has certainly passed.
func Reset(file string, passed time.Time) error { return stateAt(passed).save(file) }

// Now returns the steady time. It is never after the node's clock.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observe()
	earliest := slices.MinFunc(c.state.Hours, func(a, b hour) int { return a.Origin.Compare(b.Origin) })
	return earliest.Origin.Add(c.state.Running)
}

// observe adds a reading of the node's clock, and forgets those that are older than a day.
func (c *Clock) observe() {
	s, tick := &c.state, c.cfg.Monotonic()
	s.Running += max(tick.Sub(c.lastTick), 0)
	origin := c.cfg.Now().Round(0).Add(-s.Running)
	number := int64(s.Running / time.Hour)
	if s.Hours[len(s.Hours)-1].Number != number {
		s.Hours = append(s.Hours, hour{number, c.lastOrigin}) // a paused process has not seen when its clock jumped
		s.Hours = slices.DeleteFunc(s.Hours, func(h hour) bool { return h.Number < number-waitHours })
	}
	if current := &s.Hours[len(s.Hours)-1]; origin.Before(current.Origin) {
		current.Origin = origin
	}
	c.lastTick, c.lastOrigin = tick, origin
}

// Save writes the file. Call it regularly and at the end, from one goroutine. The running time that a crash loses only delays deletions.
func (c *Clock) Save() error {
	c.mu.Lock()
	c.observe()
	s := c.state
	s.Hours = slices.Clone(s.Hours)
	c.mu.Unlock()
	return s.save(c.cfg.File)
}

func (s state) save(file string) error {
	text, err := json.Marshal(s)
	if err == nil {
		err = durable.WriteFile(file, text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("save the node's running time: %w", err)
	}
	return nil
}

func load(file string) (s state, isValid bool) {
	text, err := os.ReadFile(file) //nolint:gosec // the node's own file
	if err != nil || json.Unmarshal(text, &s) != nil {
		return s, false
	}
	return s, s.Format == fileFormat && len(s.Hours) > 0
}
