package rotation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/database/engine"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/rollouttime"
)

// Facts are what is known about the uses of one secret.
type Facts struct {
	consumer.Status
	Rotation *Record // nil if the secret has no source
	// Traces are those of the replaced value: other fields that contain it, and its sessions.
	Traces []Blocker
	// Watch is the next value of [Record.Watch].
	Watch Watch
	// Stale is the next value of [Record.Stale].
	Stale map[string]time.Time
	// Needing are the consumers whose programs the lock test has found to use that value.
	Needing []machine.Prober
	// Probers are those that the next lock test would ask. They are known only if nothing else blocks the revocation.
	Probers        []machine.Prober
	AreProbersBusy bool // with another rotation's test, whose lock would falsify the answers
	// The other consumers with a probe have stopped and left their programs running, or are absent and may be gone with them.
	Stopped, Absent []machine.Prober
	// Err is why a fact is missing, and ErrText its text for callers.
	Err     error
	ErrText string
	Now     time.Time
	// SteadyNow ends the wait for silent consumers, so that a wrong clock alone does not revoke their value.
	SteadyNow time.Time
}

// Verdict says what still blocks.
type Verdict struct {
	// AllClear has the reasons why a program may still need an earlier value.
	AllClear []Blocker
	// Revocation has those that delay the revocation of the replaced value, and the overlap. It is empty after a deadline.
	Revocation []Blocker
	// Ignored has the quiet consumers that no longer delay it. They still prevent the all-clear.
	Ignored []Blocker
	// Failure says why waiting will not bring the all-clear, and Remedy what a person can do.
	Failure, Remedy  string
	HasFailedProgram bool // and not only a failed or cancelled rotation
}

// IsClear reports whether the programs work with the active value, and need no other.
func (v Verdict) IsClear() bool { return len(v.AllClear) == 0 }

func (v Verdict) allowsRevocation() bool { return len(v.Revocation) == 0 }

// awaitsOnlyTime reports whether all consumers have switched, so that no session of the replaced login is to be expected.
func (v Verdict) awaitsOnlyTime() bool {
	return !slices.ContainsFunc(v.Revocation, func(b Blocker) bool {
		isTime := b.Kind == Overlap || b.Kind == NewSessions
		return !isTime && !b.Consumer.IsOnProbation
	})
}

// lost returns the next value of [Record.Lost].
func (v Verdict) lost() (states []consumer.State) {
	for _, state := range []consumer.State{consumer.Silent, consumer.Unknown, consumer.Down} {
		if slices.ContainsFunc(v.Revocation, func(b Blocker) bool { return b.Consumer.State == state && b.Ends.IsZero() }) {
			states = append(states, state)
		}
	}
	return states
}

// expectation returns the next value of [Record.Expected]. A blocker that can come again and again does not extend it.
func (v Verdict) expectation(before, now time.Time) time.Time {
	if before.After(now) {
		before = now
	}
	var end time.Time
	for _, b := range v.Revocation {
		if b.Ends.IsZero() || b.Kind == Window || b.Kind == UnclearTest {
			return before
		}
		end = later(end, b.Ends)
	}
	return later(end, before)
}

// Doubts returns a sentence for each blocker of the all-clear.
func (v Verdict) Doubts() (texts []string) {
	for _, b := range v.AllClear {
		texts = append(texts, b.sentence())
	}
	return texts
}

// Judge returns the one verdict that the revoking step, the commands, the console and messages use.
func Judge(f Facts) Verdict {
	r := cmp.Or(f.Rotation, &Record{})
	uses := append(f.uses(), r.newSessions(f)...)
	v := Verdict{AllClear: r.blockersOfAllClear(f, uses)}
	v.Revocation, v.Ignored = r.blockersOfRevocation(f, uses)
	failed := slices.IndexFunc(uses, func(b Blocker) bool {
		return b.Consumer.State == consumer.Failed && !r.isExposedTo(b.Consumer)
	})
	switch {
	case failed >= 0 && !r.WillActivate():
		v.Failure, v.Remedy = r.describeFailure(uses[failed].Consumer)
		v.HasFailedProgram = true
	case len(f.Needing) > 0 && !r.WillActivate():
		v.Failure, v.Remedy = r.describeNeed(), r.Remedy(f.Now)
		v.HasFailedProgram = true
	case r.IsAbandoned():
		v.Failure = "rotation " + r.Summary(f.Now)
		v.Remedy = cmp.Or(r.Remedy(f.Now), "do not revoke the old value; to replace it, run warder rotation start "+r.Secret.String())
	}
	return v
}

// uses returns everything that may still use an earlier value.
func (f Facts) uses() []Blocker {
	uses := slices.Clone(f.Traces)
	if len(f.Needing) > 0 {
		uses = append(uses, Blocker{Kind: Needed, Name: nameProbers(f.Needing)})
	}
	if f.Err != nil {
		uses = append(uses, Blocker{Kind: FailedCheck, Detail: f.ErrText})
	}
	for _, doubt := range f.Doubts {
		uses = append(uses, Blocker{Kind: MissingReads, Detail: doubt})
	}
	for _, e := range f.Entries {
		if e.Blocks {
			uses = append(uses, Blocker{Kind: InUse, Consumer: e})
		}
	}
	return uses
}

// newSessions blocks in the gaps between the sessions of a program that keeps logging in with the replaced login.
func (r *Record) newSessions(f Facts) []Blocker {
	if !f.Watch.IsReopened || !f.Watch.end(r.overlap()).After(f.Now) {
		return nil
	}
	return []Blocker{{Kind: NewSessions, Name: f.Watch.Login, Detail: engine.Some(slices.Clone(f.Watch.Sessions))}}
}

func (r *Record) blockersOfAllClear(f Facts, uses []Blocker) []Blocker {
	unfinished := Blocker{Kind: Unfinished, Detail: r.Summary(f.Now)}
	if !r.IsRunning() {
		unfinished.Kind = Abandoned
	}
	if r.WillActivate() { // the traces are those of a value that is not replaced
		return append(Facts{Status: f.Status}.uses(), unfinished)
	}
	var blockers []Blocker
	for _, name := range slices.Sorted(maps.Keys(f.Stale)) {
		if !slices.ContainsFunc(uses, func(b Blocker) bool { return b.Kind == Copy && b.Name == name }) {
			blockers = append(blockers, Blocker{Kind: StaleCopy, Name: name})
		}
	}
	blockers = append(blockers, uses...)
	if r.OwesLockTest() {
		blockers = append(blockers, Blocker{Kind: OwedTest})
	}
	if r.IsAbandoned() || r.IsInDoubt() {
		blockers = append(blockers, unfinished)
	}
	return blockers
}

func (r *Record) blockersOfRevocation(f Facts, uses []Blocker) (blockers, ignored []Blocker) {
	if r.isPastDeadline(f.Now) {
		return nil, nil
	}
	for _, b := range uses {
		switch end := r.endOfPatience(b.Consumer); {
		case b.Kind == InUse && !r.mustWaitFor(b.Consumer):
		case end.IsZero() || end.After(f.SteadyNow):
			b.Ends = earliest(end, b.Consumer.Expires)
			blockers = append(blockers, b)
		default:
			ignored = append(ignored, b)
		}
	}
	if end := r.endOfOverlap(f.Watch); end.After(f.Now) && len(r.Other.Fields) > 0 {
		blockers = append(blockers, Blocker{Kind: Overlap, Ends: end})
	}
	if r.LockTest.Retry.After(f.Now) {
		blockers = append(blockers, Blocker{Kind: UnclearTest, Detail: r.LockTest.Unclear, Ends: r.LockTest.Retry})
	}
	if len(f.Stopped) > 0 {
		blockers = append(blockers, Blocker{Kind: StoppedProbers, Secret: r.Secret.String(), Name: nameProbers(f.Stopped)})
	}
	if f.AreProbersBusy {
		blockers = append(blockers, Blocker{Kind: OtherTest})
	}
	if len(blockers) == 0 && !r.window().Include(f.Now) {
		blockers = append(blockers, Blocker{Kind: Window, Ends: r.window().Next(f.Now)})
	}
	return blockers, ignored
}

// endOfPatience returns when a quiet consumer stops blocking. It is zero for each other one, and without the setting.
func (r *Record) endOfPatience(e consumer.Entry) time.Time {
	isUnseen := e.State == consumer.Silent || e.State == consumer.Unknown
	if r.Settings.IgnoreSilentAfter == 0 || !isUnseen || e.QuietSince.IsZero() {
		return time.Time{}
	}
	return later(r.Activated, e.QuietSince).Add(r.Settings.IgnoreSilentAfter)
}

// mustWaitFor reports whether a consumer of an old version may need the value that is to be revoked.
func (r *Record) mustWaitFor(e consumer.Entry) bool {
	if r.isExposedTo(e) {
		return false
	}
	if e.IsOnProbation { // a leak cannot wait, and an overlap of seconds asks for speed
		return !r.isExposed() && r.overlap() >= rollouttime.Steady
	}
	hasEarlierValue := e.Version.Number < r.Other.Version && e.Version.Stored < r.Other.Stored.UnixNano()
	return !hasEarlierValue || e.IsPending // in the middle of a switch, it may use any later version too
}

func (r *Record) isExposedTo(e consumer.Entry) bool {
	return slices.Contains(r.Urgency.ExposedTo, e.Identity)
}

// earliest ignores a zero time.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() {
		return b
	}
	if b.IsZero() || a.Before(b) {
		return a
	}
	return b
}

func (r *Record) overlap() time.Duration { return cmp.Or(r.Settings.Overlap, defaultOverlap) }

func (r *Record) endOfOverlap(w Watch) time.Time {
	end := r.Activated.Add(r.overlap())
	if !w.IsReopened { // otherwise the wait has no end that Warder can expect
		end = later(end, w.end(r.overlap()))
	}
	if r.isPastDeadline(end) {
		return r.deadline()
	}
	return end
}

// deadline returns when the wait ends in any case, or zero.
func (r *Record) deadline() time.Time { return r.Deadline(r.Settings.RevokeAfter) }

func (r *Record) isPastDeadline(now time.Time) bool {
	return !r.deadline().IsZero() && !r.deadline().After(now)
}

// describeNeed is like [Record.describeFailure], for the result of a lock test.
func (r *Record) describeNeed() string {
	failure := fmt.Sprintf("a program still uses the old login of %s: it has failed its probe only while that was locked", r.Secret)
	if !r.deadline().IsZero() {
		failure += "; the old value will still be revoked at " + r.deadline().Format(time.RFC3339)
	}
	return failure
}

// describeFailure names no program, because readers in other namespaces see the text.
func (r *Record) describeFailure(e consumer.Entry) (failure, remedy string) {
	failure = fmt.Sprintf("a program has failed with version %d of %s, so its rollout has stopped", e.Version.Number, e.Secret)
	if r.Step == machine.Waiting && !r.deadline().IsZero() {
		failure += "; the old value will still be revoked at " + r.deadline().Format(time.RFC3339)
	}
	back := "store a correct value"
	if isRotated := r.Active.Version == e.Version.Number; isRotated && r.CanReturn {
		back = "go back with warder rotation cancel " + e.Secret.String()
	} else if isRotated {
		back = "repair the program, or replace the value with warder rotation start " + e.Secret.String()
	} else if e.Good.Number > 0 {
		back += fmt.Sprintf(", or go back with warder secret restore %s --version %d", e.Secret, e.Good.Number)
	}
	if e.IsDependent {
		return failure, back + "; the failure also ends when that rollout completes"
	}
	return failure, fmt.Sprintf("%s; to try this version again, run warder rotation forget %s failed", back, e.Secret)
}
