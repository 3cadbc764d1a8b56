// Package group has the cluster's rules for rollouts. It is pure: the caller supplies the time and the facts, and stores the result.
//
// A group is the supervised programs of one namespace that have the same program name and the same secrets. Each member
// reports its state, and the answer tells it what to do:
//
//   - One at a time: a member switches when the group has a place for it (places.go).
//   - There is a way back: the group keeps its last good versions, and a failure stops it (wayback.go).
//   - Blame needs a comparison: a version has failed only if another one then works (blame.go).
//
// The members' side is cli/agent/delivery/rollout, which also has the simulation of both.
package group

import (
	"slices"
	"time"

	"warder/daemon/core/base/identity"
)

const (
	// downPause is how long a group waits for a member that is down, or has just ended.
	downPause = 30 * time.Second
	// retryDelay is how long after a failure a version is tried again.
	retryDelay = 10 * time.Minute
	// maxCrashes is how often a member may pass and then crash with the last good version, before it tries the active one.
	maxCrashes = 3
)

// Version identifies a version of a secret. The zero Version stands for none.
type Version struct {
	Number uint32 `json:"number"`
	Stored int64  `json:"stored"` // in nanoseconds since 1970
}

// Facts are what the rules need to know about the rest of the cluster. A secret's name is namespace/name.
type Facts interface {
	// IsActive reports whether a version has the active version's values in some fields. No fields means all.
	IsActive(secret string, v Version, fields []string) bool
	// IsAvailable reports whether a version can still be read, and is not revoked.
	IsAvailable(secret string, v Version) bool
	// HasPassed reports whether a secret's source, or a member of any group, has passed its active version.
	HasPassed(secret string, needsProbe bool) bool
	// MayRead reports whether an identity may still read a secret.
	MayRead(who identity.Principal, secret string) bool
	// IsGone reports whether a member has ended or is silent, as far as the cluster's consumers show.
	IsGone(*Member) bool
}

// Group is the state of one group. The caller stores the Record and each member separately.
type Group struct {
	Record
	Members []*Member
}

// Record is what a group keeps beyond its members.
type Record struct {
	Program string             `json:"program"`
	Secrets map[string]Rollout `json:"secrets,omitempty"`
	Retried time.Time          `json:"retried,omitzero"` // when a start has last tried a version that had failed
	Queue   Queue              `json:"queue,omitzero"`
}

// Rollout is what a group knows about one secret.
type Rollout struct {
	Good Version `json:"good,omitzero"` // the latest version whose rollout has been followed by the steady time without a failure
	// IsUnproven means that no member has been steady with Good, because all have restarted. Their failures still count.
	IsUnproven bool `json:"unproven,omitempty"`
	// ProvenBy has at most two identities whose members have become steady with the version Proven.
	ProvenBy []identity.Principal `json:"proven_by,omitempty"`
	Proven   Version              `json:"proven,omitzero"`
	// Pass is zero unless all working members have passed a later version than Good.
	Pass Pass `json:"pass,omitzero"`
}

// Pass says when the last member of a group has passed with a version.
type Pass struct {
	Version Version   `json:"version"`
	Time    time.Time `json:"time"`
}

// Key names a member, as it names a consumer.
type Key struct {
	Identity identity.Principal `json:"identity"`
	ID       string             `json:"id"`
}

// Member is one place in a group. A start with the same identity and host takes over the place of a member that has ended.
type Member struct {
	Key
	Host     string `json:"host,omitempty"`
	Sequence uint64 `json:"sequence,omitempty"` // of its last report
	HasProbe bool   `json:"probe,omitempty"`
	IsOld    bool   `json:"old,omitempty"` // release 0.8.0 has stored it for an agent that sends no reports; [Group.At] drops it

	State State     `json:"state"`
	Since time.Time `json:"since"`
	Began time.Time `json:"began,omitzero"` // of its last test
	Until time.Time `json:"until,omitzero"` // when a test without a result no longer holds its place
	Turn  time.Time `json:"turn,omitzero"`  // when its turn came, if it is waiting to switch

	Uses map[string]Version `json:"uses,omitempty"`
	// Tested has the versions with which the program has started. Later ones in Uses differ only in fields that it does not use.
	Tested map[string]Version `json:"tested,omitempty"`

	DownSince time.Time          `json:"down_since,omitzero"` // zero if it has worked since
	Health    Health             `json:"-"`                   // see stored.go
	Crashes   int                `json:"crashes,omitempty"`   // since it was last steady, with versions that nothing blames
	Rejected  uint64             `json:"rejected,omitempty"`  // the attempt of its last rejection
	Troubles  map[string]Trouble `json:"troubles,omitempty"`
}

// Health says how a member has fared since its program last worked. It outlasts a restart, and a [State] does not.
//
//	        it is stopped in a switch
//	Healthy ─────────────────────────► Interrupted
//	   │                                    │
//	   └───────── a start fails ────────────┴──► Broken ── another start fails ──► Looping
//
// A start counts only if its versions have no [Trouble]. A member that works is Healthy again.
type Health int

// The values of [Health], from the best to the worst.
const (
	Healthy Health = iota
	Interrupted
	Broken
	Looping
)

// isBroken reports whether the program has failed to come up with versions that nothing blames.
func (m *Member) isBroken() bool { return m.Health >= Broken }

// State is what a member says about its program.
type State string

// The states of a member. It is not stored in the first two.
const (
	Asking    State = "asking"  // it is no member, and only needs the facts
	Joining   State = "joining" // it asks with which versions to start
	Starting  State = "starting"
	Switching State = "switching" // it tests other versions than before, or returns from them
	Passed    State = "passed"
	Steady    State = "steady" // it has worked for [rollouttime.Steady] since its pass
	Down      State = "down"   // it runs, but does not pass
	Crashed   State = "crashed"
	Finished  State = "finished" // it has exited with 0, as a job does
	Left      State = "left"     // it was stopped, or is gone
)

// IsWorking reports whether the program has passed, and still runs.
func (m *Member) IsWorking() bool { return m.State == Passed || m.State == Steady }

// HasEnded reports whether the member's command has ended.
func (m *Member) HasEnded() bool { return m.State == Crashed || m.State == Finished || m.State == Left }

func (m *Member) isTesting() bool { return m.State == Starting || m.State == Switching }

// Report is what a member says about itself. It describes a state, so it may be repeated, and a report may be skipped.
type Report struct {
	Key
	Host     string
	Sequence uint64
	HasProbe bool
	// OutlastsCommand means that the program keeps running between its members.
	OutlastsCommand bool
	State           State
	Limit           time.Duration // of one test
	Secrets         map[string]Use
	Rejection       *Rejection     // or nil
	Turn            *SwitchRequest // nil unless its turn to switch has come
}

// Use is a member's use of one secret.
type Use struct {
	Latest   Version  // the newest that it has read
	Given    Version  // to its program
	Previous Version  // what its program had before; the same as Given after a start
	Fields   []string // that its program uses; none means all
	IsWanted bool     // it wants to switch to Latest
}

// Answer tells a member what to do.
type Answer struct {
	MaySwitch bool
	IsFirst   bool          // it may switch, and no member has passed those versions
	Pause     time.Duration // after which a member that must wait asks again
	Secrets   map[string]Advice
}

// Advice is about the active version of one secret.
type Advice struct {
	HoldsBack bool    // the member must not take it
	Good      Version // what the member can have instead; may be zero
	IsOnTrial bool    // a member is testing it, and none has passed
	HasPassed bool    // elsewhere, so a member that is down with it is not down because of it
}

// View is a group at one moment.
type View struct {
	*Group
	facts Facts
	now   time.Time
}

// At removes what no longer counts at a time, and returns the group's view.
func (g *Group) At(facts Facts, now time.Time) View {
	v := View{g, facts, now}
	g.Members = slices.DeleteFunc(g.Members, func(m *Member) bool { return m.IsOld || v.hasLostAccess(m) })
	v.settlePasses() // it needs the troubles with a version that has been replaced
	for _, m := range g.Members {
		if !m.HasEnded() && facts.IsGone(m) {
			m.State, m.Since, m.Turn = Left, now, time.Time{}
		}
		v.dropOutdatedTroubles(m)
	}
	g.Members = slices.DeleteFunc(g.Members, v.isObsolete)
	v.advanceGood() // steady members send no reports
	return v
}

// hasLostAccess reports whether a member could hold up the others, although its identity may read none of its secrets any more.
func (v View) hasLostAccess(m *Member) bool {
	if m.State == Steady || len(m.Uses) == 0 { // the policies are costly
		return false
	}
	for name := range m.Uses {
		if v.facts.MayRead(m.Identity, name) {
			return false
		}
	}
	return true
}

// isObsolete reports whether nothing depends on an ended member any more.
func (v View) isObsolete(m *Member) bool {
	if !m.HasEnded() || len(m.Troubles) > 0 {
		return false
	}
	if m.Health != Healthy { // a supervisor's pauses grow
		return v.now.Sub(m.Since) > retryDelay
	}
	return v.now.Sub(m.Since) > downPause
}

// Find returns a member, or nil.
func (g *Group) Find(key Key) *Member {
	for _, m := range g.Members {
		if m.Key == key {
			return m
		}
	}
	return nil
}
