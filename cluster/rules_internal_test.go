package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestANewDiskKeepsItsIDOnlyUntilItIsDemoted(t *testing.T) {
	dir := t.TempDir()
	open := func(bootstrap bool) *eligibility { return ruletest.Must(openEligibility(dir, true, bootstrap)) }
	first := open(false)
	ruletest.Equal(t, "a restart before the demotion", open(false).incarnation, first.incarnation)
	ruletest.Accepted(t, map[string]error{"the demotion": first.recordDemotion(first.incarnation, 7)})
	second := open(false)
	founder := open(true)
	ruletest.Accepted(t, map[string]error{"the demotion of a voter": founder.recordDemotion(founder.incarnation, 7)})
	ruletest.False(t, map[string]bool{
		"a lost log keeps the ID":    second.incarnation == first.incarnation,
		"a new cluster keeps the ID": founder.incarnation == second.incarnation,
		"the founder is ineligible":  founder.ineligible.Load(),
	})
}

func TestWhenANodeMayAskForVotes(t *testing.T) {
	check := func(isIneligible, isUnique bool) error {
		own := raftTransport{eligibility: &eligibility{}, duplicateCheck: &duplicateNodeDetector{}}
		own.eligibility.ineligible.Store(isIneligible)
		own.duplicateCheck.done.Store(isUnique)
		return own.checkCandidacy()
	}
	ruletest.Accepted(t, map[string]error{"a checked voter": check(false, true)})
	ruletest.Refused(t, map[string]error{"it has lost its disk": check(true, true), "a copy of it may run": check(false, false)})
}

func TestTheQueueOfProposalsIsBounded(t *testing.T) {
	enqueue := func(b *proposalBatcher) error {
		b.inFlight = maxGroupsInFlight
		return b.enqueue(&proposal{entry: []byte{1}})
	}
	ruletest.Accepted(t, map[string]error{
		"the last byte":  enqueue(&proposalBatcher{queuedBytes: 64<<20 - 1}),
		"the last entry": enqueue(&proposalBatcher{queue: make([]*proposal, 64<<10-1, 64<<10)}),
	})
	ruletest.RefusedAs(t, ErrOverloaded, map[string]error{
		"too many bytes":   enqueue(&proposalBatcher{queuedBytes: 64 << 20}),
		"too many entries": enqueue(&proposalBatcher{queue: make([]*proposal, 64<<10)}),
	})
	ruletest.RefusedAs(t, ErrNoLeader, map[string]error{"closed": enqueue(&proposalBatcher{closed: true})})
}

func TestHowManyProposalsOneEntryTakes(t *testing.T) {
	taken := func(count, size int) int {
		return len((&proposalBatcher{queue: slices.Repeat([]*proposal{{entry: make([]byte, size)}}, count)}).takeGroup())
	}
	ruletest.Equal(t, "small ones", taken(1025, 1), 1024)
	ruletest.Equal(t, "up to 1 MiB", taken(3, 1<<19), 2)
	ruletest.Equal(t, "a larger one goes alone", taken(2, 1<<20+1), 1)
}

func TestADamagedCheckedFileIsIgnored(t *testing.T) {
	path := filepath.Join(t.TempDir(), "contact")
	ruletest.Accepted(t, map[string]error{"writing": overwrite(path, []byte("four"))})
	_, intact := readChecked(path, 4)
	_, otherSize := readChecked(path, 3)
	ruletest.Accepted(t, map[string]error{"damaging": os.WriteFile(path, []byte("four0000"), 0o600)})
	_, damaged := readChecked(path, 4)
	ruletest.True(t, map[string]bool{"intact": intact})
	ruletest.False(t, map[string]bool{"another size": otherSize, "a wrong checksum": damaged})
}

func TestAMembersStateHasWholeSamples(t *testing.T) {
	decode := func(size int) error { return ruletest.Err(decodeMemberState(make([]byte, 33+size))) }
	ruletest.Accepted(t, map[string]error{"none": decode(0), "sixteen": decode(16 * 40)})
	ruletest.RefusedAs(t, errMalformedFrame, map[string]error{"a part of one": decode(39), "seventeen": decode(17 * 40)})
}
