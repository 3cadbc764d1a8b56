// Package rollout decides which versions of its secrets a program gets, and when. It is pure: [Machine.Step] takes an event
// and the time, and returns what to do. The cluster's side is daemon/secrets/group.
//
//	Joining ──► Starting ──pass──► Passed ──a minute──► Steady
//	               │                ▲  │                  │ a new version, its turn, and a place in the group
//	               │           pass │  │ fail             ▼
//	               │                ├──┼───────────── Switching
//	               │ fail           │  ▼                  │ fail
//	               └────────────────┼► Failing ◄──────────┘
//	                                │  │ the cluster has answered
//	                                │  ▼
//	                            Returning ──fail──► Down: it is still tested, and needs no turn
//
// The program's values change at three points only: at its start, in its turn, and after it has failed.
package rollout

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/api/client"
)

// PassTime is how long a program without a probe must run. A program that fails within it is started again.
const PassTime = 10 * time.Second

// Value is one version of a secret. Without fields, it stands for the files that an agent has found at its start.
type Value = client.TaggedSecret

// Values has one version of each of some secrets. Nobody changes a map that the machine has got or returned.
type Values map[string]Value

// Same reports whether two values are one version. A database user has no tag.
func Same(a, b Value) bool {
	if a.Tag != nil && b.Tag != nil {
		return bytes.Equal(a.Tag, b.Tag)
	}
	return a.Version == b.Version
}

// IsFound reports whether a value stands for files from an earlier run.
func IsFound(v Value) bool { return v.Fields == nil && v.Tag != nil }

func (v Values) with(name string, value Value) Values {
	next := maps.Clone(v)
	next[name] = value
	return next
}

func (v Values) names() []string { return slices.Sorted(maps.Keys(v)) }

// Phase is where a program is in its life.
type Phase int

// The phases of a program.
const (
	Joining   Phase = iota // it has no values yet
	Starting               // it is tested, and has had no other versions
	Switching              // it is tested with new versions
	Failing                // it has not passed, and waits for the cluster to say what has ended
	Returning              // it is tested with earlier versions
	Passed
	Steady
	Down
	Crashed  // the command ends, because the program has failed
	Finished // the command ends, because the program has exited with 0
	Left     // the command was stopped
)

func (p Phase) isFinal() bool { return p == Crashed || p == Finished || p == Left }

// Config describes a program.
type Config struct {
	// IsMember means that the program is supervised, and belongs to a group. Others always get the latest versions.
	IsMember bool
	HasProbe bool
	// PassesByRunning means that no [Ready] will come.
	PassesByRunning bool
	// Spread is the time over which the members' turns lie. With 0, the program waits for nobody.
	Spread time.Duration
	// Found has the versions in the files from an earlier run.
	Found Values
	// Compare reports whether the program would notice a change from current to next. The error says what next lacks.
	Compare func(current, next Values) (differs bool, err error)
}

// Actions are what the runner must do after a step.
type Actions struct {
	Give     bool          // the program must get [Machine.Given], and be tested
	Report   *Report       // the runner answers with [Answered]
	TakeTurn time.Duration // unless it is 0, the runner asks for a turn within it, and answers with [GotTurn]
	Notices  []string
}

// Machine is one program's part in rollouts.
type Machine struct {
	config  Config
	now     time.Time
	actions Actions

	phase   Phase
	attempt uint64
	dueAt   time.Time // when the phase ends by itself, or zero

	latest  Values // in the store
	given   Values // to the program
	secrets map[string]*secret

	test     test
	turn     turn
	reporter reporter
}

// secret is what the machine knows about one secret, beside its latest and its given version.
type secret struct {
	previous         Value // to which the program returns; the given version if nothing is on trial
	hasPreviousEnded bool
	hasEnded         bool // the given version is revoked or destroyed

	differs bool  // the latest version, compared with the given one
	lacks   error // why the program cannot take the latest version, or nil
	advice  Advice

	confirmed Value // the oldest version that the program may use
	isPending bool  // it may use a later one too, or has not taken any
}

// New returns a machine whose first event must be [Read].
func New(config Config) *Machine {
	return &Machine{config: config, secrets: map[string]*secret{}}
}

// Event is something that has happened: [Read], [Answered], [GotTurn], [Tick], or a result of the program.
type Event interface{ apply(*Machine) }

// Tick says that the time of [Machine.WakeAt] has come.
type Tick struct{}

func (Tick) apply(*Machine) {}

// Step applies an event, and returns what to do.
func (m *Machine) Step(event Event, now time.Time) Actions {
	m.now, m.actions = now, Actions{}
	if !m.phase.isFinal() {
		event.apply(m)
	}
	if !m.phase.isFinal() {
		m.endPhaseIfDue()
		m.approachTurn()
		m.reportIfDue()
	}
	return m.actions
}

// WakeAt returns when the machine needs a [Tick], or zero.
func (m *Machine) WakeAt() (earliest time.Time) {
	for _, at := range [...]time.Time{m.dueAt, m.turn.at, m.reporter.notBefore} {
		if at.After(m.now) && (earliest.IsZero() || at.Before(earliest)) {
			earliest = at
		}
	}
	return earliest
}

// Phase returns the program's phase.
func (m *Machine) Phase() Phase { return m.phase }

// HasEnded reports whether the command must end.
func (m *Machine) HasEnded() bool { return m.phase.isFinal() }

// Given returns the values that the program must have. Its results count only for this attempt, which is 0 before the first.
func (m *Machine) Given() (attempt uint64, values Values) { return m.attempt, m.given }

// Use returns the oldest version of a given secret that the program may use, and whether it may use others too.
func (m *Machine) Use(name string) (oldest Value, isPending bool) {
	return m.secrets[name].confirmed, m.secrets[name].isPending
}

// Lacks returns why the program cannot take the latest version of a given secret, or nil.
func (m *Machine) Lacks(name string) error { return m.secrets[name].lacks }

func (m *Machine) enter(phase Phase) {
	m.phase, m.dueAt = phase, time.Time{}
	m.reporter.noteChange()
}

func (m *Machine) noticef(format string, args ...any) {
	m.actions.Notices = append(m.actions.Notices, fmt.Sprintf(format, args...))
}
