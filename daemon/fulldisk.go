package daemon

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"warder/daemon/core/base/attention"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// A member stops when its state or its Raft log cannot be written. If the cause is a full disk, and a trading limit grants time without
// quorum, it only leaves the cluster. It then serves what a node without quorum serves, and starts again when the disk has room.
// To start on a full disk, it uses the space of its ballast.

// errDiskFreed stops the member so that it starts again, which checks its files.
var errDiskFreed = errors.New("the node is restarting, because its disk has room again: try again in a moment")

// roomToResume is how many bytes must be free for that. It is more than the state needs, so that the member does not stop again at once.
const roomToResume = 2 * kv.DefaultReserve

// outlasts reports whether the member keeps running although its state or its Raft log has stopped with err.
func (m *member) outlasts(err error) bool {
	if errors.Is(err, syscall.ENOSPC) && m.audit.HasReserve() {
		m.noteFullDisk(err)
	}
	return m.fullDisk.Err() != nil
}

func (m *member) runStore(ctx context.Context) error {
	if err := m.store.Run(ctx); !m.outlasts(err) {
		return err
	}
	return nil
}

// resumeAfterFullDisk waits until the disk was full and has room again. A sealed node stays as it is, because a start would unseal it.
func (m *member) resumeAfterFullDisk(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-m.fullDisk.Done():
	}
	m.logger.Error(m.fullDiskProblem().Warning(), "error", context.Cause(m.fullDisk))
	for wait.Sleep(ctx, time.Second) == nil {
		if free, _, err := m.audit.FreeDiskSpace(); err == nil && free >= roomToResume && !m.keeper.Sealed() {
			m.logger.Warn("the disk has room again, so the node rejoins its cluster")
			m.keeper.KeepTokenOpen()
			return errDiskFreed
		}
	}
	return nil
}

// fullDiskProblem describes a member that has left the cluster because of its disk. It returns the zero value for any other.
func (m *member) fullDiskProblem() attention.Condition {
	if m.fullDisk.Err() == nil {
		return attention.Condition{}
	}
	return attention.New(fmt.Sprintf("make room; it recovers when %d MiB are free", roomToResume>>20),
		"the disk of %s is full, so the node works as without quorum", m.cfg.DataDir)
}
