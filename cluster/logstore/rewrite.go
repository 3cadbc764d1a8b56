package logstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"warder/internal/durable"
)

// A rewrite replaces the log's folder in four steps. After a crash, finishRewrite undoes the first, or completes the others.
//
//	write log.new ──► rename log to log.old ──► rename log.new to log ──► delete log.old
const (
	newLogSuffix = ".new"
	oldLogSuffix = ".old"

	copyBatchBytes = 1 << 20
)

// EraseAndClose removes the entries up to index, and all snapshots but the newest, from the store's files. That snapshot
// must include index.
// [Log.DeleteRange] is not enough, because raft-wal keeps the whole segment with the first remaining entry.
// Nothing else may use the store meanwhile. It is closed also after an error.
func (s *Store) EraseAndClose(index uint64) (err error) {
	defer func() { err = errors.Join(err, s.Close()) }()
	snapshots, err := s.Snapshots.List()
	if err != nil {
		return err
	}
	if len(snapshots) == 0 || snapshots[0].Index < index {
		return fmt.Errorf("no snapshot includes log entry %d", index)
	}
	if err := errors.Join(s.Snapshots.removeOlder(snapshots[0].ID), durable.Sync(s.Snapshots.dir)); err != nil {
		return err
	}
	return s.Log.rewrite(index)
}

// rewrite replaces the log's files with new ones that have only the entries after index. The caller must then close the log.
func (l *Log) rewrite(index uint64) error {
	err := l.copyTo(l.dir+newLogSuffix, index)
	if err == nil {
		err = durable.Rename(l.dir, l.dir+oldLogSuffix)
	}
	return errors.Join(err, finishRewrite(l.dir), durable.Sync(filepath.Dir(l.dir)))
}

// copyTo creates a log in dir with the entries after index, and verifies it.
func (l *Log) copyTo(dir string, index uint64) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	copied, err := openLog(dir, true, Config{})
	if err != nil {
		return err
	}
	if err := errors.Join(l.appendTo(copied, index), copied.Close()); err != nil {
		return err
	}
	if copied, err = openLog(dir, false, Config{}); err != nil {
		return err
	}
	return errors.Join(copied.Close(), durable.Sync(dir), durable.Sync(filepath.Dir(dir)))
}

func (l *Log) appendTo(other *Log, after uint64) error {
	first, err := l.FirstIndex()
	if err != nil {
		return err
	}
	last, _ := l.lastPosition()
	for index := max(first, after+1); index <= last; {
		var batch []*raft.Log
		for size := 0; index <= last && size < copyBatchBytes; index++ {
			entry := &raft.Log{}
			if err := l.GetLog(index, entry); err != nil {
				return err
			}
			batch, size = append(batch, entry), size+recordHeader+len(entry.Data)
		}
		if err := other.StoreLogs(batch); err != nil {
			return err
		}
		if err := other.wal.DeleteRange(0, 0); err != nil { // deletes nothing, but waits until a full segment has a successor
			return err
		}
	}
	return nil
}

// finishRewrite leaves one complete log in dir, and no other copy.
func finishRewrite(dir string) error {
	_, current := os.Lstat(dir)
	if _, old := os.Lstat(dir + oldLogSuffix); old == nil && errors.Is(current, fs.ErrNotExist) {
		current = durable.Rename(dir+newLogSuffix, dir)
	}
	if errors.Is(current, fs.ErrNotExist) {
		return nil // Open finds out whether the store is new or damaged
	}
	if current != nil {
		return current
	}
	return errors.Join(os.RemoveAll(dir+newLogSuffix), os.RemoveAll(dir+oldLogSuffix))
}
