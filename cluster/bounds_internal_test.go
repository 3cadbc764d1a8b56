package cluster

import (
	"encoding/binary"
	"path/filepath"
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestWhichClocksAgree(t *testing.T) {
	agrees := func(r clockReading) bool { return r.withinSkew(time.Second, 2*time.Second) }
	ruletest.True(t, map[string]bool{
		"its own":            agrees(clockReading{self: true, offset: time.Hour}),
		"ahead by the most":  agrees(clockReading{known: true, offset: 3 * time.Second}),
		"behind by the most": agrees(clockReading{known: true, offset: -time.Second}),
	})
	ruletest.False(t, map[string]bool{
		"further ahead":  agrees(clockReading{known: true, offset: 3*time.Second + 1}),
		"further behind": agrees(clockReading{known: true, offset: -time.Second - 1}),
		"unknown":        agrees(clockReading{}),
	})
}

func TestAStoredContactCountsOnlyWithItsState(t *testing.T) {
	dir := t.TempDir()
	content := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, 1000), 5)
	ruletest.Accepted(t, map[string]error{"writing": overwrite(filepath.Join(dir, contactFile), content)})
	ruletest.Equal(t, "the node has that state", readStoredContact(dir, 5), time.Unix(0, 1000))
	ruletest.Equal(t, "it has lost an entry", readStoredContact(dir, 4), time.Time{})
}

func TestAResponseCannotBeginAGeneration(t *testing.T) {
	ruletest.Accepted(t, map[string]error{
		"the last term of this one": checkResponseTerm(1, 1<<32-1),
		"an earlier one":            checkResponseTerm(1<<32, 1),
	})
	ruletest.Refused(t, map[string]error{"the first term of the next": checkResponseTerm(1<<32-1, 1<<32)})
}

func TestTheLogIsKeptForMembersThatLag(t *testing.T) {
	r := retention{lagging: map[string]uint64{"silent": 2, "caught-up": 3}}
	r.recordProgress(map[string]memberState{"behind": {lastIndex: 9}, "caught-up": {lastIndex: 10}}, 10)
	ruletest.Equal(t, "the members", r.lagging, map[string]uint64{"silent": 2, "behind": 9})
}
