package group

import (
	"slices"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/internal/testkit/ruletest"
)

var (
	ruleTime            = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	activeVersion       = Version{Number: 2}
	web, worker, barred = ruletest.Must(identity.ParsePrincipal("workload:shop/web")), ruletest.Must(
		identity.ParsePrincipal("workload:shop/worker"),
	), ruletest.Must(identity.ParsePrincipal("workload:shop/barred"))
)

// fixedFacts says that activeVersion is active, and that every identity except barred may read.
type fixedFacts struct{ Facts }

func (fixedFacts) IsActive(_ string, v Version, _ []string) bool { return v == activeVersion }
func (fixedFacts) MayRead(who identity.Principal, _ string) bool { return who != barred }

func viewOfMembers(members ...*Member) View {
	return View{&Group{Members: members}, fixedFacts{}, ruleTime}
}

// provenMember returns a member that has passed its probe with the active version.
func provenMember(change func(*Member)) *Member {
	versions := map[string]Version{"db": activeVersion}
	return ruletest.With(Member{Identity: web, ID: "1", State: Passed, HasProbe: true, Uses: versions, Tested: versions}, change)
}

func TestWhosePassCountsForTheGroup(t *testing.T) {
	counts := func(needsProbe bool, change func(*Member)) bool {
		return viewOfMembers(provenMember(change)).HasPassed(fixedFacts{}, "db", needsProbe)
	}
	noProbe, isBarred := func(m *Member) { m.HasProbe = false }, func(m *Member) { m.Identity = barred }
	ruletest.True(t, map[string]bool{"with a probe": counts(true, nil), "without one, where none is needed": counts(false, noProbe)})
	ruletest.False(t, map[string]bool{"without a needed probe": counts(true, noProbe), "it may no longer read": counts(false, isBarred)})
	passers := viewOfMembers(provenMember(nil), provenMember(isBarred)).passers(map[string]Use{"db": {}})
	ruletest.Equal(t, "the members that let others follow", len(passers), 1)
}

func TestAnIdentityThatMayNoLongerReadHoldsNobodyUp(t *testing.T) {
	troubles := func(who identity.Principal) int {
		m := provenMember(func(m *Member) {
			m.Identity, m.Troubles = who, map[string]Trouble{"db": {Verdict: Failed, Version: activeVersion}}
		})
		viewOfMembers(m).dropOutdatedTroubles(m)
		return len(m.Troubles)
	}
	wanted := func(who identity.Principal) int {
		asks := Report{Identity: who, Turn: &SwitchRequest{}, Secrets: map[string]Use{"db": {Latest: activeVersion, IsWanted: true}}}
		return len(viewOfMembers().wantedBy(asks, nil))
	}
	ruletest.Equal(t, "a reader's failure", troubles(web), 1)
	ruletest.Equal(t, "its failure", troubles(barred), 0)
	ruletest.Equal(t, "a reader's request to switch", wanted(web), 1)
	ruletest.Equal(t, "its request", wanted(barred), 0)
	ruletest.True(t, map[string]bool{
		"it leaves the group": viewOfMembers().hasLostAccess(provenMember(func(m *Member) { m.Identity = barred })),
	})
	ruletest.False(t, map[string]bool{
		"a member that has no values yet leaves": viewOfMembers().hasLostAccess(provenMember(func(m *Member) { m.Uses = nil })),
	})
}

func TestAGroupStopsAtTwoMembersThatAreDown(t *testing.T) {
	downFor := func(d time.Duration) *Member {
		return provenMember(func(m *Member) { m.State, m.DownSince = Down, ruleTime.Add(-d) })
	}
	waits := func(others ...*Member) bool { return viewOfMembers(others...).awaitsDown(provenMember(nil)) }
	ruletest.True(t, map[string]bool{
		"one, for 29 seconds": waits(downFor(29 * time.Second)),
		"two":                 waits(downFor(time.Hour), downFor(time.Hour)),
	})
	ruletest.False(t, map[string]bool{"one, for 30 seconds": waits(downFor(30 * time.Second))})
	two := viewOfMembers(downFor(time.Hour), downFor(time.Hour))
	isDelayed := func(v View) bool {
		return v.waitFor(provenMember(nil), SwitchRequest{IsUrgent: true}, map[string]Use{"db": {}}) > 0
	}
	ruletest.True(t, map[string]bool{"an urgent switch, with two down": isDelayed(two)})
	ruletest.False(t, map[string]bool{"an urgent switch, with one down": isDelayed(viewOfMembers(downFor(0)))})
}

func TestAQuarterOfTheProbedMembersSwitchTogether(t *testing.T) {
	switching := provenMember(func(m *Member) { m.State, m.Until = Switching, ruleTime.Add(time.Minute) })
	probed, unprobed := provenMember(nil), provenMember(func(m *Member) { m.HasProbe = false })
	isFull := func(others *Member, passers ...*Member) bool {
		return viewOfMembers(append(slices.Repeat([]*Member{others}, 7), switching)...).isFull(probed, passers)
	}
	ruletest.False(t, map[string]bool{"a second one of eight": isFull(probed, probed, probed)})
	ruletest.True(t, map[string]bool{
		"only one has passed":          isFull(probed, probed),
		"the second pass had no probe": isFull(probed, probed, unprobed),
		"the others have no probe":     isFull(unprobed, probed, probed),
	})
}

func TestEachIdentityWaitsForItsOwnFirstMember(t *testing.T) {
	waits := func(switches identity.Principal) bool {
		switching := provenMember(func(m *Member) { m.Identity, m.State, m.Until = switches, Switching, ruleTime.Add(time.Minute) })
		return viewOfMembers(switching).awaitsFirst(provenMember(nil), []*Member{provenMember(func(m *Member) { m.Identity = worker })})
	}
	ruletest.True(t, map[string]bool{"one of its own switches": waits(web)})
	ruletest.False(t, map[string]bool{"one of another identity switches": waits(worker)})
}

func TestOnlyASecondStopDuringTheStartIsAFailure(t *testing.T) {
	fails := func(state State) bool {
		return isInterruptedAgain(provenMember(func(m *Member) { m.Health, m.State = Interrupted, state }), Report{State: Left})
	}
	ruletest.True(t, map[string]bool{"it was starting": fails(Starting)})
	ruletest.False(t, map[string]bool{"it had passed": fails(Passed)})
}

func TestWhoseProofOutweighsAnotherIdentitysFailure(t *testing.T) {
	holdsBack := func(prover identity.Principal) bool {
		v := viewOfMembers()
		v.Secrets = map[string]Rollout{"db": {Proven: activeVersion, ProvenBy: []identity.Principal{prover}}}
		return v.concerns(worker, web, "db")
	}
	ruletest.False(t, map[string]bool{"a reader's": holdsBack(web)})
	ruletest.True(t, map[string]bool{
		"that of the identity that has failed": holdsBack(worker),
		"that of one that may no longer read":  holdsBack(barred),
	})
}
