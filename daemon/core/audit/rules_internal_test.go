package audit

import (
	"io"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"warder/api/verify"
	"warder/daemon/core/base/config"
	"warder/internal/testkit/ruletest"
)

func TestNoSegmentExpiresWhileTheLogIsInDoubt(t *testing.T) {
	now := time.Unix(10_000, 0)
	expired := func(age time.Duration, isChecked bool, failure error) []uint64 {
		l := &Log{cfg: Config{Clock: func() time.Time { return now }}, failure: failure}
		l.segments = []*segment{{times: timeRange{latest: now.Add(-age).UnixNano()}}, {first: 5}}
		l.committed.Store(&treeHead{size: 6})
		l.checkedAll.Store(isChecked)
		return l.expiredSegmentEnds(config.Retention{MaxAge: time.Hour}, now)
	}
	ruletest.Equal(t, "too old", expired(time.Hour+1, true, nil), []uint64{5})
	ruletest.Equal(t, "just young enough", expired(time.Hour, true, nil), nil)
	ruletest.Equal(t, "not all segments are checked", expired(2*time.Hour, false, nil), nil)
	ruletest.Equal(t, "the log has failed", expired(2*time.Hour, true, io.EOF), nil)
}

func TestASegmentTakesAnEighthOfTheRetentionAtMost(t *testing.T) {
	limit := func(maxBytes int64) int64 {
		l := &Log{cfg: Config{SegmentBytes: 1000}}
		ruletest.Accepted(t, map[string]error{"limiting": l.limitSegments(config.Retention{MaxBytes: maxBytes}, time.Time{})})
		return l.segmentBytes.Load()
	}
	ruletest.Equal(t, "a small retention", limit(800), 100)
	ruletest.Equal(t, "a large one", limit(80_000), 1000)
}

func TestWhichSegmentsASearchSkips(t *testing.T) {
	s := &segment{times: timeRange{10, 20}, hasTimes: true}
	ruletest.True(t, map[string]bool{"it ends before": s.isOutsideTimeRange(21, 30), "it begins at the end": s.isOutsideTimeRange(0, 10)})
	ruletest.False(t, map[string]bool{
		"its last entry":  s.isOutsideTimeRange(20, 30),
		"its first entry": s.isOutsideTimeRange(0, 11),
		"it is unread":    (&segment{}).isOutsideTimeRange(21, 30),
	})
}

func TestTheHigherOfMarkAndCheckpointIsAcknowledged(t *testing.T) {
	count := func(mark, checkpoint uint64) uint64 {
		c := checker{expected: []expectedRoot{{treeHead{size: mark}, "mark"}, {treeHead{size: checkpoint}, "checkpoint"}}}
		return c.acknowledgedCount()
	}
	ruletest.Equal(t, "the mark", count(7, 5), 7)
	ruletest.Equal(t, "the checkpoint", count(5, 7), 7)
}

func TestTheRootOfAnUnacknowledgedGroupMustMatch(t *testing.T) {
	c := &checker{expected: []expectedRoot{{treeHead{size: 1}, "mark"}}}
	check := func(root verify.Hash) error {
		return c.checkFooter(&segment{}, footer{size: 2, root: root}, entryOffset{})
	}
	ruletest.Accepted(t, map[string]error{"the tree's root": check(c.tree.Root())})
	ruletest.RefusedAs(t, ErrDamaged, map[string]error{"another root": check(verify.Hash{1})})
}

func TestHowMuchOfTheReserveABotGets(t *testing.T) {
	share := func(bots int, lasts time.Duration, disk uint64) int64 {
		l := &Log{cfg: Config{Statfs: func(_ string, stat *unix.Statfs_t) error {
			stat.Blocks, stat.Bsize = disk, 1
			return nil
		}}}
		l.SetReserve(bots, lasts)
		return l.reserve.shareSize
	}
	ruletest.Equal(t, "for three hours", share(1, 3*time.Hour, 1<<40), 6<<20)
	ruletest.Equal(t, "for an hour at least", share(1, time.Minute, 1<<40), 2<<20)
	ruletest.Equal(t, "a tenth of 160 MiB has 14 shares, and 2 MiB for others", share(1, time.Hour, 160<<20), 1<<20)
	ruletest.Equal(t, "510 MiB for 49 bots and two more, with 104 shares", share(49, 24*time.Hour, 1<<40), 510<<20/104)
}
