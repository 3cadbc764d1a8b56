package consumer

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/internal/testkit/ruletest"
	"warder/keystore"
)

var (
	noon    = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	shopKey = credential.Handle{Namespace: identity.MustName("shop"), Name: identity.MustName("key")}
)

func TestOnlyALaterReadEndsASilence(t *testing.T) {
	isBack := func(hasEnded bool, readAfter time.Duration) bool {
		c := record{Sequence: 5, HasEnded: hasEnded, SilentSince: noon}
		return c.addRead(Read{Sequence: 5, Time: noon.Add(readAfter)}) && !c.isSilent()
	}
	ruletest.True(t, map[string]bool{"a later read": isBack(false, time.Second)})
	ruletest.False(t, map[string]bool{"a read from before": isBack(false, 0), "the consumer has ended": isBack(true, time.Second)})
}

func TestAConsumerCountsWithTheOldestVersionThatItHasRead(t *testing.T) {
	after := func(number uint32, sequence uint64) [2]uint64 {
		c := record{Uses: []Use{{Secret: shopKey, Version: Version{Number: 2}, Read: 5}}}
		c.add(Use{Secret: shopKey, Version: Version{Number: number}, Read: sequence})
		return [2]uint64{uint64(c.Uses[0].Version.Number), c.Uses[0].Read}
	}
	ruletest.Equal(t, "a later read of an older version", after(1, 6), [2]uint64{1, 6})
	ruletest.Equal(t, "an earlier read of an older version", after(1, 4), [2]uint64{1, 5})
	ruletest.Equal(t, "a later read of a newer version", after(3, 6), [2]uint64{2, 6})
	ruletest.Equal(t, "an earlier read of a newer version", after(3, 4), [2]uint64{2, 5})
}

func TestWhenASilentConsumerLeavesTheList(t *testing.T) {
	const day = 24 * time.Hour
	isGone := func(silence, downtime time.Duration, change func(*record)) bool {
		tracker := &Tracker{cfg: Config{SteadyClock: func() time.Time { return noon }}}
		tracker.outages.recent = []outage{{noon.Add(-downtime), noon}}
		usual := record{Sequence: 1, Uses: []Use{{Secret: shopKey}}, SilentSince: noon.Add(-silence)}
		return tracker.isGone(ruletest.With(usual, change), noon)
	}
	expires, usesNothing, neverReported := func(c *record) {
		c.Expires = true
	}, func(c *record) { c.Uses = nil }, func(c *record) { c.Sequence = 0 }
	ruletest.True(t, map[string]bool{
		"its values expire, after a day":       isGone(day, 0, expires),
		"its own --max-age counts outages too": isGone(time.Hour, time.Hour, func(c *record) { c.Expires, c.MaxAge = true, time.Hour }),
		"it uses nothing, after two minutes":   isGone(2*time.Minute, 0, usesNothing),
		"it never reported, after a day":       isGone(day, 0, neverReported),
		"any other, after 30 days":             isGone(30*day, 0, nil),
	})
	ruletest.False(t, map[string]bool{
		"its values expire, within a day":            isGone(day-time.Second, 0, expires),
		"the cluster was down for a part of the day": isGone(day, time.Second, expires),
		"it has ended, and left its files":           isGone(day, 0, func(c *record) { c.Expires, c.HasEnded = true, true }),
		"it uses nothing, within two minutes":        isGone(119*time.Second, 0, usesNothing),
		"it never reported, within a day":            isGone(day-time.Second, 0, neverReported),
		"any other, within 30 days":                  isGone(30*day-time.Second, 0, nil),
	})
}

func TestOnlyThePartOfAnOutageAfterAMomentCounts(t *testing.T) {
	o := outages{recent: []outage{{noon, noon.Add(time.Hour)}}}
	ruletest.Equal(t, "before it", o.lengthSince(noon.Add(-time.Hour)), time.Hour)
	ruletest.Equal(t, "during it", o.lengthSince(noon.Add(45*time.Minute)), 15*time.Minute)
	ruletest.Equal(t, "after it", o.lengthSince(noon.Add(2*time.Hour)), 0)
}

func TestWhatASuccessorTakesOver(t *testing.T) {
	left := Use{Secret: shopKey, Copies: []string{"a"}}
	takes := func(uses ...Use) bool { return (&Report{Uses: uses}).takesOver(left) }
	ruletest.True(t, map[string]bool{"the same secret and copies": takes(left)})
	ruletest.False(t, map[string]bool{
		"it lacks the secret":   takes(),
		"it lacks a copy":       takes(Use{Secret: shopKey}),
		"it is still switching": takes(Use{Secret: shopKey, Copies: left.Copies, IsPending: true}),
	})
	both := Handover{Dependents: []Dependent{{State: Failed}, {State: Old}}}
	ruletest.Equal(t, "of an identity that may no longer read", both.WithoutFailures().Dependents, []Dependent{{State: Old}})
}

func TestAForgottenReadDoesNotComeBack(t *testing.T) {
	counts := func(number uint32, after time.Duration) bool {
		r := Reader{
			Identity: ruletest.Must(identity.ParsePrincipal("workload:shop/web")), Forgotten: given{
				Version: Version{Number: 2}, Time: noon,
			},
		}
		r.addRead(Read{Version: Version{Number: number}, Time: noon.Add(after)}, false, credential.Credential{})
		return len(r.Unreported) > 0
	}
	ruletest.True(t, map[string]bool{"a read since then": counts(2, 0), "an earlier read of a newer version": counts(3, -time.Second)})
	ruletest.False(t, map[string]bool{"an earlier read of that version": counts(2, -time.Second)})
}

func TestAReadIsOutdatedOnceItAndItsVersionAreOld(t *testing.T) {
	isOutdated := func(number uint32, read, replaced time.Duration) bool {
		secret := credential.Credential{Versions: []credential.Version{
			{Number: 1, State: keystore.Retired, Created: noon, Retired: noon.Add(replaced)},
			{Number: 2, State: keystore.Active, Created: noon},
		}}
		return given{Version: NewVersion(number, noon), Time: noon.Add(read)}.isOutdated(secret, noon.Add(time.Hour))
	}
	ruletest.True(t, map[string]bool{"both are old": isOutdated(1, 0, 0)})
	ruletest.False(t, map[string]bool{
		"a recent read": isOutdated(
			1, time.Hour, 0,
		),
		"recently replaced":  isOutdated(1, 0, time.Hour),
		"the active version": isOutdated(2, 0, 0),
	})
}
