// Package erasure removes from a node's files what a data rotation has replaced. The Raft log and the state's files keep earlier keyrings,
// which old recovery shares or the HSM of a removed node still open.
//
//  1. The rotation records a Raft index ([seal.Erasure]).
//  2. When no backup needs the entries up to that index, each running node notes it in a file, which it can read while sealed.
//  3. At its next start, the node erases ([Eraser.Erase]), and notes that in the same file.
//
// [Pending] asks the members how far they are.
package erasure

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"warder/cluster"
	"warder/cluster/logstore"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/storage/kvread"
	"warder/internal/durable"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// ErrNoRoom means that the erasure has not begun, because it could fill the disk.
var ErrNoRoom = problem.Internal("the disk lacks room")

// noteInterval is how often a node checks the index although no record has changed.
const noteInterval = time.Minute

// Eraser erases one node's files. All exported fields are required. The three folders have the same parent.
type Eraser struct {
	Node                        string
	StateDir, RaftDir, SpoolDir string
	Free                        func(dir string) (bytes uint64, err error)
	Logger                      *slog.Logger

	failure string     // why the erasure failed at this start
	mu      sync.Mutex // guards the file of the progress
}

// progress is the payload of the checksummed file raft/erasure: due u64 | erased u64. It is in that folder, because a node that
// loses its log may get the earlier entries again.
type progress struct {
	Due    uint64 `json:"due"`    // the next start erases up to this Raft index
	Erased uint64 `json:"erased"` // an earlier start has erased up to this one
}

func (e *Eraser) progressFile() string { return filepath.Join(e.RaftDir, "erasure") }

// load returns the zero value if the file is missing or damaged. The node then notes the index again, and erases once more.
func (e *Eraser) load() progress {
	payload, err := logstore.ReadChecksummed(e.progressFile(), logstore.KindErasure)
	if err != nil || len(payload) != 16 {
		return progress{}
	}
	return progress{Due: binary.BigEndian.Uint64(payload), Erased: binary.BigEndian.Uint64(payload[8:])}
}

func (e *Eraser) save(p progress) error {
	payload := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, p.Due), p.Erased)
	return logstore.WriteChecksummed(e.progressFile(), logstore.KindErasure, payload)
}

// Run notes the index that is due, until ctx ends.
func (e *Eraser) Run(ctx context.Context, db *kv.DB) error {
	changes := db.Watch(seal.ErasurePrefix(), backup.StatusPrefix())
	defer changes.Close()
	defer e.noteDue(context.WithoutCancel(ctx), db) // the restart may follow the change at once
	return wait.Repeat(ctx, noteInterval, changes.C(), func() error {
		e.noteDue(ctx, db)
		return nil
	})
}

// noteDue brings the file up to date, unless the node is sealed.
func (e *Eraser) noteDue(ctx context.Context, db *kv.DB) {
	e.mu.Lock()
	defer e.mu.Unlock()
	wanted, err := kvread.View(ctx, db, readTarget)
	if err != nil {
		return
	}
	noted := e.load()
	if wanted.erasable == noted.Due {
		return
	}
	if err = db.Store().Flush(); err == nil { // also after a crash, the state must include the index
		err = e.save(progress{Due: wanted.erasable, Erased: noted.Erased})
	}
	if err != nil {
		e.Logger.Warn("cannot note that the next start must erase earlier keyrings; will retry", "error", err)
	}
}

// State is the replicated state.
type State interface {
	cluster.Machine
	Rebuild() error
}

// Erase erases what is due. It needs no keys, and must run before Raft opens. An error or a crash loses nothing, and the next start
// repeats all steps. Erase logs its error. Unless that is [ErrNoRoom], the state may have stopped, and the caller must open it again.
func (e *Eraser) Erase(state State) error {
	noted := e.load()
	if noted.Due <= noted.Erased {
		return nil
	}
	e.Logger.Info("erasing earlier keyrings from the node's files", "index", noted.Due)
	if err := e.eraseUpTo(state, noted.Due); err != nil {
		e.failure = err.Error()
		e.Logger.Warn("cannot erase earlier keyrings, so the node starts with them: fix the cause, then restart it", "error", err)
		return err
	}
	e.Logger.Info("earlier keyrings are erased")
	return nil
}

func (e *Eraser) eraseUpTo(state State, index uint64) error {
	if state.Applied() < index {
		return errors.New("its state was not up to date")
	}
	if err := e.checkRoom(); err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(e.SpoolDir), durable.Sync(filepath.Dir(e.SpoolDir))); err != nil {
		return fmt.Errorf("delete unfinished backups: %w", err)
	}
	if err := state.Rebuild(); err != nil {
		return fmt.Errorf("rebuild the state: %w", err)
	}
	if err := cluster.Erase(e.RaftDir, state, index); err != nil {
		return fmt.Errorf("rewrite the Raft log: %w", err)
	}
	return e.save(progress{Due: index, Erased: index})
}

// checkRoom requires room for a copy of the state and of the log. The snapshot then takes the room of the state's old files.
func (e *Eraser) checkRoom() error {
	needed := 2*kv.DefaultReserve + usedBytes(e.StateDir) + usedBytes(filepath.Join(e.RaftDir, "log"))
	for _, dir := range []string{e.StateDir, e.RaftDir} {
		free, err := e.Free(dir)
		if err != nil {
			return err
		}
		if free < needed {
			return fmt.Errorf("%w: %d MiB were free, but %d MiB are needed", ErrNoRoom, free>>20, needed>>20+1)
		}
	}
	return nil
}

// usedBytes counts blocks, because Badger's open files are mostly holes.
func usedBytes(dir string) (used uint64) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(path string, _ fs.DirEntry, _ error) error { // the later steps report an unreadable file
		var stat syscall.Stat_t
		if syscall.Stat(filepath.Join(dir, path), &stat) == nil {
			used += uint64(stat.Blocks) * 512 //nolint:gosec // never negative
		}
		return nil
	})
	return used
}
