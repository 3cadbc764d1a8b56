package cluster

import (
	"context"
	"encoding/binary"
	"path/filepath"
	"slices"
	"time"

	"warder/internal/wait"
)

// Now returns the time by which things expire. It is this node's clock while a majority agrees with that. Otherwise it is the last time that
// a majority agreed on, plus the monotonic time since.
//
// A node that has had no such time since its start cannot know how long it was stopped. It then returns its own clock, but no less than the
// last time that it has stored, plus the time since its start. So setting the clock back revives nothing that has expired.
func (n *Node) Now() time.Time {
	c := n.clock
	wall, running := c.now(), time.Since(c.start)
	own := time.Duration(wall.UnixNano()) - running
	if c.majorityAgreesWith(own, own) {
		return wall
	}
	if agreed := c.agreed.Load(); agreed != 0 {
		return time.Unix(0, agreed).Add(running)
	}
	if own >= c.stored {
		return wall
	}
	return time.Unix(0, int64(c.stored+running))
}

// HasConfirmedTime reports whether a majority has agreed on a time since the node's start. Until then, [Node.Now] can be wrong by any amount.
func (n *Node) HasConfirmedTime() bool { return n.clock.agreed.Load() != 0 || n.CheckClock() == nil }

// majorityAgreesWith reports whether the clocks of most voters are close to a clock. Both arguments are offsets, see clockReading.
func (c *clockMonitor) majorityAgreesWith(offset, own time.Duration) bool {
	voters, agreeing := 0, 0
	for _, member := range *c.readings.Load() {
		if member.self {
			member.offset = own
		}
		if member.voter {
			voters++
			if member.known && (offset-member.offset).Abs() <= c.maxSkew {
				agreeing++
			}
		}
	}
	return agreeing > voters/2
}

// noteAgreedTime remembers a clock with which a majority agrees. It prefers this node's.
func (c *clockMonitor) noteAgreedTime() {
	own := c.localWallOffset()
	candidates := []time.Duration{own}
	for _, member := range *c.readings.Load() {
		if member.voter && member.known && !member.self {
			candidates = append(candidates, member.offset)
		}
	}
	if at := slices.IndexFunc(candidates, func(offset time.Duration) bool { return c.majorityAgreesWith(offset, own) }); at >= 0 {
		c.agreed.Store(int64(candidates[at]))
	}
}

// timeFile has a time that has certainly passed:
//
//	nanoseconds since 1970 u64 | CRC-32 of them u32
//
// It is overwritten in place, which needs no free space. It is not synced, because an earlier time is still true.
const (
	timeFile          = "time"
	timeStoreInterval = time.Second
)

// readStoredTime returns the content of timeFile. It returns 0 if the file is missing or damaged.
func readStoredTime(dir string) time.Duration {
	content, ok := readChecked(filepath.Join(dir, timeFile), 8)
	if !ok {
		return 0
	}
	return time.Duration(binary.BigEndian.Uint64(content))
}

// storeTimes keeps timeFile current. It never stores an unconfirmed clock, because one that is ahead would outlast its correction.
func (n *Node) storeTimes(ctx context.Context) {
	for isRunning := true; isRunning; {
		isRunning = sleep(ctx, wait.UntilTick(timeStoreInterval))
		offset := time.Duration(n.clock.agreed.Load())
		if offset == 0 {
			offset = n.clock.stored
		}
		if offset == 0 || len(*n.clock.readings.Load()) < 2 { // a single node confirms its own clock
			continue
		}
		content := binary.BigEndian.AppendUint64(nil, uint64(offset+time.Since(n.clock.start)))
		if err := overwrite(filepath.Join(n.cfg.Dir, timeFile), content); err != nil {
			n.logger.Debug("cannot store the time", "error", err) // the log's next write reports a faulty disk
		}
	}
}

type usesNowKey struct{}

// UsingNow returns a context with which [Node.Propose] also works while this node's clock is wrong, if [Node.HasConfirmedTime]. The caller
// must take every time in its entries from [Node.Now].
func UsingNow(ctx context.Context) context.Context {
	return context.WithValue(ctx, usesNowKey{}, true)
}
