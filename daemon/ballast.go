package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"warder/cluster"
	"warder/keystore/kv"
)

// The ballast is a file that only holds disk space. A node keeps it once a trading limit grants time without quorum. With that space, it
// opens its state on a full disk, and gives its audit log a reserve again.
const (
	ballastFile = "spare-start"
	ballastSize = kv.DefaultReserve
	// roomToOpen is what the state can write while it opens: its two memory tables. After that, a node on a full disk only reads it.
	roomToOpen = ballastSize / 2
)

func (e *environment) freeBytes() int64 {
	var stat unix.Statfs_t
	if unix.Statfs(e.cfg.DataDir, &stat) != nil {
		return 0
	}
	return int64(stat.Bavail) * int64(stat.Bsize) //nolint:unconvert // Bsize has 32 bits on some machines
}

// growBallast adds as much of the missing space as leaves some bytes free.
func (e *environment) growBallast(keepFree int64) error {
	file, err := os.OpenFile(e.dataPath(ballastFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err == nil {
		if more := min(ballastSize-info.Size(), e.freeBytes()-keepFree); more > 0 {
			err = unix.Fallocate(int(file.Fd()), 0, info.Size(), more)
		}
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, errors.ErrUnsupported) { // the ballast stays smaller
		err = nil
	}
	return errors.Join(err, file.Close())
}

// keepBallast is a job. It leaves enough room for a node that has just recovered.
func (m *member) keepBallast(context.Context) error {
	if !m.audit.HasReserve() || m.fullDisk.Err() != nil {
		return nil //nolint:nilerr // a full disk has no space to set aside
	}
	return m.growBallast(roomToResume)
}

// openStorage opens the storage. On a full disk, it uses the ballast's space, and the member starts as one that has left its cluster.
func (m *member) openStorage(raft cluster.Config) error {
	if m.freeBytes() >= kv.DefaultReserve || os.Truncate(m.dataPath(ballastFile), 0) != nil {
		return m.open(raft)
	}
	m.noteFullDisk(fmt.Errorf("%w: the node has started with the space of %s", syscall.ENOSPC, m.dataPath(ballastFile)))
	m.stateReserve = roomToOpen
	if err := m.open(raft); err != nil {
		return err
	}
	m.audit.SetReserve(1, time.Hour) // the limits are unknown until the node is unsealed, and another program could take the space meanwhile
	return m.growBallast(0)
}

// closeFiles gives the ballast the space that the audit log's reserve frees, so that the next start has it.
func (m *member) closeFiles() error {
	err := m.storage.closeFiles()
	if m.fullDisk.Err() != nil {
		err = errors.Join(err, m.growBallast(0))
	}
	return err
}
