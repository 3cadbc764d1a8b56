package keystore

import (
	"math"
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestWhichVersionsAnEntryCanHave(t *testing.T) {
	now, beyond := time.Unix(1_800_000_000, 0), time.Date(3000, 1, 1, 0, 0, 0, 0, time.UTC)
	retired := func(number uint32, at, destroyed time.Time) Version {
		return Version{Number: number, State: Retired, Created: now, Retired: at, Destroyed: destroyed}
	}
	isValid := func(versions ...Version) bool { return Entry{Versions: versions}.valid() }
	ruletest.True(t, map[string]bool{"in order": isValid(retired(1, now, now), retired(2, now, now))})
	ruletest.False(t, map[string]bool{
		"one number twice":                isValid(retired(1, now, now), retired(1, now, now)),
		"retired too late to be stored":   isValid(retired(1, beyond, now)),
		"destroyed too late to be stored": isValid(retired(1, now, beyond)),
	})
}

func TestANewVersionNeverReusesANumber(t *testing.T) {
	add := func(last, lowest uint32) (uint32, error) {
		e := Entry{Versions: []Version{{Number: last, State: Destroyed}}}
		return e.addVersion(lowest, nil, time.Unix(1, 0), time.Time{})
	}
	ruletest.Equal(t, "after the last", ruletest.Must(add(5, 5)), 6)
	ruletest.Equal(t, "after those of a deleted entry", ruletest.Must(add(5, 9)), 9)
	ruletest.RefusedAs(t, ErrTooMany, map[string]error{"after the highest number": ruletest.Err(add(math.MaxUint32, 0))})
}
