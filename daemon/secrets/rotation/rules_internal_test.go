package rotation

import (
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/hours"
	"warder/internal/testkit/ruletest"
)

// activation is on a Monday.
var activation = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

// waitingRotation has replaced version 2 with version 3, and waits for the consumers.
func waitingRotation(change func(*Record)) *Record {
	r := Record{Fields: []string{"key"}, First: 1, Revoked: 1}
	r.Step, r.Activated = machine.Waiting, activation
	r.Active = machine.Value{Fields: map[string]string{"key": "new"}, IsManaged: true, Version: 3, Stored: activation}
	r.Other = machine.Value{Fields: map[string]string{"key": "old"}, IsManaged: true, Version: 2, Stored: activation.Add(-time.Hour)}
	return ruletest.With(r, change)
}

func kindsOfBlockers(blockers []Blocker) (kinds []Kind) {
	for _, b := range blockers {
		kinds = append(kinds, b.Kind)
	}
	return kinds
}

func TestWhatHoldsUpARevocation(t *testing.T) {
	web := ruletest.Must(identity.ParsePrincipal("workload:shop/web"))
	behind := consumer.Entry{Identity: web, Blocks: true, State: consumer.Old, Version: consumer.Version{Number: 2}}
	// Five minutes after the activation, the usual overlap has just ended.
	blockers := func(entries []consumer.Entry, change func(*Facts)) []Kind {
		now := activation.Add(5 * time.Minute)
		facts := Facts{Entries: entries, Rotation: waitingRotation(nil), Now: now, SteadyNow: now}
		return kindsOfBlockers(Judge(*ruletest.With(facts, change)).Revocation)
	}
	ruletest.Equal(t, "nothing", blockers(nil, nil), nil)
	ruletest.Equal(t, "the overlap", blockers(nil, func(f *Facts) { f.Now = f.Now.Add(-time.Second) }), []Kind{Overlap})
	ruletest.Equal(t, "an unclear lock test", blockers(nil, func(f *Facts) {
		f.Rotation.LockTest.Retry = f.Now.Add(time.Second)
	}), []Kind{UnclearTest})
	ruletest.Equal(t, "its retry is due", blockers(nil, func(f *Facts) { f.Rotation.LockTest.Retry = f.Now }), nil)
	ruletest.Equal(t, "a stopped prober", blockers(nil, func(f *Facts) {
		f.Stopped = []machine.Prober{{Identity: web}}
	}), []Kind{StoppedProbers})
	ruletest.Equal(t, "another lock test", blockers(nil, func(f *Facts) { f.AreProbersBusy = true }), []Kind{OtherTest})
	leak := func(f *Facts) { f.Rotation.Urgency.ExposedTo = []identity.Principal{web} }
	leakElsewhere := func(f *Facts) {
		f.Rotation.Urgency.ExposedTo = []identity.Principal{ruletest.Must(identity.ParsePrincipal("workload:shop/thief"))}
	}
	patience := func(f *Facts) { f.Rotation.Settings.IgnoreSilentAfter = 5 * time.Minute }
	waits := func(change func(*consumer.Entry), situation func(*Facts)) bool {
		return slices.Contains(blockers([]consumer.Entry{*ruletest.With(behind, change)}, situation), InUse)
	}
	onProbation := func(e *consumer.Entry) { e.IsOnProbation = true }
	ruletest.True(t, map[string]bool{
		"it has the replaced value":         waits(nil, nil),
		"it switches from an earlier value": waits(func(e *consumer.Entry) { e.Version.Number, e.IsPending = 1, true }, nil),
		"a lower number that was stored later": waits(func(e *consumer.Entry) {
			e.Version = consumer.Version{Number: 1, Stored: activation.UnixNano()}
		}, nil),
		"another identity has leaked the value":     waits(nil, leakElsewhere),
		"it is on probation":                        waits(onProbation, nil),
		"on probation, with an overlap of a minute": waits(onProbation, func(f *Facts) { f.Rotation.Settings.Overlap = time.Minute }),
		"silent for less than the setting": waits(func(e *consumer.Entry) {
			e.State, e.QuietSince = consumer.Silent, activation.Add(time.Second)
		}, patience),
		"silent, without the setting": waits(func(e *consumer.Entry) {
			e.State, e.QuietSince = consumer.Silent, activation
		}, nil),
		"unknown, and its program was left running": waits(func(e *consumer.Entry) { e.State = consumer.Unknown }, patience),
	})
	ruletest.False(t, map[string]bool{
		"it has an earlier value":              waits(func(e *consumer.Entry) { e.Version.Number = 1 }, nil),
		"it has leaked the value":              waits(nil, leak),
		"on probation after a leak":            waits(onProbation, leakElsewhere),
		"on probation, with a shorter overlap": waits(onProbation, func(f *Facts) { f.Rotation.Settings.Overlap = 59 * time.Second }),
		"silent for as long as the setting": waits(func(e *consumer.Entry) {
			e.State, e.QuietSince = consumer.Silent, activation
		}, patience),
	})
}

func TestWhenAFailedProgramFailsTheRotation(t *testing.T) {
	web := ruletest.Must(identity.ParsePrincipal("workload:shop/web"))
	failed := Facts{Entries: []consumer.Entry{{Identity: web, Blocks: true, State: consumer.Failed}}}
	needing := Facts{Needing: []machine.Prober{{Identity: web}}}
	fails := func(f Facts, change func(*Record)) bool {
		f.Rotation, f.Now = waitingRotation(change), activation
		return Judge(f).HasFailedProgram
	}
	ruletest.True(t, map[string]bool{"it fails with the new value": fails(failed, nil), "it needs the locked login": fails(needing, nil)})
	ruletest.False(t, map[string]bool{
		"the rotation locks it out":       fails(failed, func(r *Record) { r.Urgency.ExposedTo = []identity.Principal{web} }),
		"the new value is not active yet": fails(failed, func(r *Record) { r.Step = machine.Testing }),
		"the rotation goes back":          fails(needing, func(r *Record) { r.Step = machine.Returning }),
	})
}

func TestWhatHoldsUpTheAllClear(t *testing.T) {
	blockers := func(f Facts, change func(*Record)) []Kind {
		f.Rotation, f.Now = waitingRotation(change), activation
		return kindsOfBlockers(Judge(f).AllClear)
	}
	stale := func(trace Blocker) Facts {
		return Facts{Stale: map[string]time.Time{"a": activation}, Traces: []Blocker{trace}}
	}
	ruletest.Equal(t, "nothing", blockers(Facts{}, nil), nil)
	ruletest.Equal(t, "a failed rotation", blockers(Facts{}, func(r *Record) {
		r.Step, r.Outcome = machine.Idle, machine.Failed
	}), []Kind{Abandoned})
	ruletest.Equal(t, "an unclear lock test", blockers(Facts{}, func(r *Record) { r.LockTest.Unclear = "timeout" }), []Kind{OwedTest})
	ruletest.Equal(t, "a copy counts once", blockers(stale(Blocker{Kind: Copy, Name: "a"}), nil), []Kind{Copy})
	ruletest.Equal(t, "another copy", blockers(stale(Blocker{Kind: Copy, Name: "b"}), nil), []Kind{StaleCopy, Copy})
	ruletest.Equal(t, "another trace", blockers(stale(Blocker{Kind: Sessions, Name: "a"}), nil), []Kind{StaleCopy, Sessions})
}

func TestWhenARevocationWaitsOnlyForTime(t *testing.T) {
	only := func(b Blocker) bool { return Verdict{Revocation: []Blocker{b}}.awaitsOnlyTime() }
	ruletest.True(t, map[string]bool{
		"the overlap":  only(Blocker{Kind: Overlap}),
		"new sessions": only(Blocker{Kind: NewSessions}),
		"a probation":  only(Blocker{Consumer: consumer.Entry{IsOnProbation: true}}),
	})
	ruletest.False(t, map[string]bool{"a consumer": only(Blocker{Kind: InUse})})
	end := activation.Add(time.Hour)
	expected := func(kind Kind) time.Time {
		return Verdict{Revocation: []Blocker{{Kind: kind, Ends: end}}}.expectation(activation, activation)
	}
	ruletest.Equal(t, "the overlap extends the expected wait", expected(Overlap), end)
	ruletest.Equal(t, "an unclear test does not", expected(UnclearTest), activation)
	ruletest.Equal(t, "the first of two ends", earliest(activation, end), activation)
	ruletest.Equal(t, "in the other order", earliest(end, activation), activation)
	ruletest.Equal(t, "only one end", earliest(end, time.Time{}), end)
}

func TestWhenTheNextRotationIsDue(t *testing.T) {
	const day = 24 * time.Hour
	due := func(every, endedAfter time.Duration, outcome machine.Outcome) time.Duration {
		r := waitingRotation(func(r *Record) {
			r.Step, r.Settings.Every, r.Outcome, r.Ended = machine.Idle, every, outcome, activation.Add(endedAfter)
		})
		return r.due().Sub(activation)
	}
	ruletest.Equal(t, "by the value's age", due(30*day, 0, machine.Done), 30*day)
	ruletest.Equal(t, "an hour after a long rotation", due(day, 2*day, machine.Done), 2*day+time.Hour)
	ruletest.Equal(t, "an hour after a failure", due(30*day, 0, machine.Failed), time.Hour)
	ruletest.Equal(t, "a day after a cancellation", due(2*day, 2*day, machine.Cancelled), 3*day)
	ruletest.Equal(t, "no pause is longer than the interval", due(time.Minute, 0, machine.Failed), time.Minute)
	nights := ruletest.Must(hours.Parse("mon-fri 01:00-02:00 UTC"))
	ruletest.Accepted(t, map[string]error{"a window with a schedule": Settings{Window: nights, Every: day}.checkTimes()})
	ruletest.RefusedAs(t, errSchedule, map[string]error{"a window without one": Settings{Window: nights}.checkTimes()})
}

func TestWhichStepsWaitForTheWindow(t *testing.T) {
	waits := func(step machine.Step, change func(*Record)) bool {
		r := waitingRotation(change)
		r.Step, r.Scheduled, r.Settings.Window = step, activation, ruletest.Must(hours.Parse("mon-fri 01:00-02:00 UTC"))
		return r.isPaused(activation.Add(time.Hour))
	}
	ruletest.True(t, map[string]bool{
		"creating":  waits(machine.Creating, nil),
		"testing":   waits(machine.Testing, nil),
		"retesting": waits(machine.Retesting, nil),
		"revoking":  waits(machine.Revoking, nil),
	})
	ruletest.False(t, map[string]bool{
		"verifying":                        waits(machine.VerifyingRevoked, nil),
		"cleaning up after a cancellation": waits(machine.Revoking, func(r *Record) { r.Outcome = machine.Cancelled }),
		"past the deadline":                waits(machine.Retesting, func(r *Record) { r.Urgency.RevokeAfter = time.Hour }),
	})
}

func TestWhichVersionsMayBeRevoked(t *testing.T) {
	revoking := waitingRotation(func(r *Record) { r.IsRevoking = true })
	ruletest.True(t, map[string]bool{
		"by an earlier rotation": waitingRotation(nil).MayHaveRevoked(1),
		"by the running step":    revoking.MayHaveRevoked(2),
	})
	ruletest.False(t, map[string]bool{
		"while the rotation waits":   waitingRotation(nil).MayHaveRevoked(2),
		"the active one":             revoking.MayHaveRevoked(3),
		"one from before the source": revoking.MayHaveRevoked(0),
	})
}

func TestWhatAProgramMustCreate(t *testing.T) {
	r := waitingRotation(func(r *Record) { r.Leftovers = []machine.Value{{Fields: map[string]string{"key": "left"}}} })
	isGood := func(field, value string) bool { return r.faultOf(map[string]string{field: value}) == "" }
	ruletest.True(t, map[string]bool{"a new value": isGood("key", "next")})
	ruletest.False(t, map[string]bool{
		"the active value": isGood("key", "new"),
		"one that is yet to be revoked": isGood(
			"key", "left",
		),
		"another field": isGood("pin", "next"),
	})
}

func TestWhenARotationNeedsAPerson(t *testing.T) {
	needs := func(after time.Duration, change func(*Record)) bool {
		return waitingRotation(change).Remedy(activation.Add(after)) != ""
	}
	ruletest.True(t, map[string]bool{
		"it has failed":                     needs(0, func(r *Record) { r.Outcome = machine.Failed }),
		"an error":                          needs(0, func(r *Record) { r.Error = "no role" }),
		"a login stays locked":              needs(0, func(r *Record) { r.Step, r.Failure = machine.Unlocking, "timeout" }),
		"nine failures":                     needs(0, func(r *Record) { r.Failures = 9 }),
		"it has waited for more than a day": needs(24*time.Hour+time.Second, nil),
	})
	ruletest.False(t, map[string]bool{
		"eight failures":          needs(0, func(r *Record) { r.Failures, r.Failure = 8, "timeout" }),
		"it has waited for a day": needs(24*time.Hour, nil),
	})
}

func TestWhichFieldsASourceCanSet(t *testing.T) {
	check := func(role identity.Name, parameters string, mappings ...string) error {
		r := Record{Settings: Settings{Role: role, Fields: mappings, URLParameters: parameters}}
		for _, mapping := range mappings {
			name, _, _ := strings.Cut(mapping, "=")
			r.Fields = append(r.Fields, name)
		}
		return r.checkFields()
	}
	role := identity.MustName("app")
	ruletest.Accepted(t, map[string]error{
		"a mapped login":      check(role, "", "DB_USER=username", "DB_PASSWORD=password"),
		"parameters of a URL": check(role, "sslmode=require", "DATABASE_URL"),
	})
	ruletest.RefusedAs(t, errSettings, map[string]error{
		"username gets another part":     check(role, "", "username=PGHOST"),
		"password gets another part":     check(role, "", "password=PGHOST"),
		"the user in a password's field": check(role, "", "DB_PASSWORD=username"),
		"the password in a user's field": check(role, "", "DB_USER=password"),
		"a mapping without a database":   check(identity.Name{}, "", "DB_USER=username"),
		"parameters without a URL":       check(role, "sslmode=require", "username"),
		"parameters that set the login":  check(role, "user=admin", "DATABASE_URL"),
	})
}

func TestHowLongAReplacedLoginIsWatched(t *testing.T) {
	at := func(minute time.Duration) time.Time { return activation.Add(minute * time.Minute) }
	first := Watch{}.after("old", []string{"a"}, at(0))
	same, reopened := first.after("old", []string{"a"}, at(10)), first.after("old", []string{"a", "b"}, at(10))
	ruletest.Equal(t, "no session", Watch{}.after("old", nil, at(0)).end(time.Hour), at(1))
	ruletest.Equal(t, "a session that stays", same.end(2*time.Minute), at(2))
	ruletest.Equal(t, "a new session, with a short overlap", reopened.end(2*time.Minute), at(15))
	ruletest.Equal(t, "a new session, with a long one", reopened.end(time.Hour), at(70))
	r := waitingRotation(func(r *Record) { r.Watch = first })
	ruletest.True(t, map[string]bool{"closely at first": r.isWatchedClosely(at(4))})
	ruletest.False(t, map[string]bool{"closely after five minutes": r.isWatchedClosely(at(5))})
}
