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

// diskRoom returns the free bytes of a directory's disk, and those that this process can use. A file system keeps some for root.
func (e *environment) diskRoom(dir string) (free, usable int64) {
	var stat unix.Statfs_t
	if e.program.Statfs(dir, &stat) != nil {
		return 0, 0
	}
	block := int64(stat.Bsize) //nolint:unconvert // it has 32 bits on some machines
	if os.Geteuid() == 0 {
		return int64(stat.Bavail) * block, int64(stat.Bfree) * block
	}
	return int64(stat.Bavail) * block, int64(stat.Bavail) * block
}

func (e *environment) freeBytes(dir string) (uint64, error) {
	var stat unix.Statfs_t
	err := e.program.Statfs(dir, &stat)
	return stat.Bavail * uint64(stat.Bsize), err
}

// growBallast adds the missing space, but at most some bytes.
func (e *environment) growBallast(most int64) error {
	file, err := os.OpenFile(e.dataPath(ballastFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err == nil {
		if more := min(ballastSize-info.Size(), most); more > 0 {
			err = unix.Fallocate(int(file.Fd()), 0, info.Size(), more)
		}
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, errors.ErrUnsupported) { // the ballast stays smaller
		err = nil
	}
	return errors.Join(err, file.Close())
}

func (e *environment) takeAllRoom() error {
	_, usable := e.diskRoom(e.cfg.DataDir)
	return e.growBallast(usable)
}

// keepBallast is a job. It leaves enough room for a node that has just recovered.
func (m *member) keepBallast(context.Context) error {
	if !m.audit.HasReserve() || m.fullDisk.Err() != nil {
		return nil //nolint:nilerr // a full disk has no space to set aside
	}
	free, _ := m.diskRoom(m.cfg.DataDir)
	return m.growBallast(free - roomToResume)
}

// openStorage opens the storage. On a full disk, it uses the ballast's space, and the member starts as one that has left its cluster.
func (m *member) openStorage(raft cluster.Config) error {
	if free, _ := m.diskRoom(m.cfg.DataDir); free >= kv.DefaultReserve || os.Truncate(m.dataPath(ballastFile), 0) != nil {
		return m.open(raft)
	}
	m.noteFullDisk(fmt.Errorf("%w: the node has started with the space of %s", syscall.ENOSPC, m.dataPath(ballastFile)))
	m.stateConfig.Reserve, m.stateConfig.Free = roomToOpen, func(dir string) (uint64, error) {
		_, usable := m.diskRoom(dir)
		return uint64(usable), nil
	}
	if err := m.open(raft); err != nil {
		return err
	}
	m.audit.SetReserve(1, time.Hour) // the limits are unknown until the node is unsealed, and another program could take the space meanwhile
	return m.takeAllRoom()
}

// closeFiles gives the ballast the space that the audit log's reserve frees, so that the next start has it.
func (m *member) closeFiles() error {
	err := m.storage.closeFiles()
	if m.fullDisk.Err() != nil {
		err = errors.Join(err, m.takeAllRoom())
	}
	return err
}
