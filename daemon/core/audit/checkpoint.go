package audit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"warder/api/verify"
	"warder/internal/durable"
)

func (l *Log) checkpointPath() string { return filepath.Join(l.cfg.Dir, "checkpoint") }

// readCheckpoint reads the latest signed checkpoint. A log gets its first one within a second.
func (l *Log) readCheckpoint() error {
	info, err := os.Stat(l.checkpointPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	if info.Size() > verify.MaxCheckpoint {
		return &Damage{"checkpoint", 0, 0, fmt.Sprintf("the file has %d bytes; at most %d are allowed", info.Size(), verify.MaxCheckpoint)}
	}
	signed, err := os.ReadFile(l.checkpointPath())
	if err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	c, err := verify.OpenCheckpoint(signed, l.key)
	if err != nil {
		return &Damage{"checkpoint", 0, 0, err.Error()}
	}
	if c.Origin != l.origin {
		return &Damage{"checkpoint", 0, 0, "the checkpoint belongs to another log: " + c.Origin.String()}
	}
	l.signed.Store(&c)
	return nil
}

// checkFilesAndSign checks that the open files are still in the log's directory, and signs a checkpoint if the log has grown.
func (l *Log) checkFilesAndSign() error {
	if err := l.checkFilesNotReplaced(); err != nil {
		return l.fail(err)
	}
	_, _, _ = l.FreeDiskSpace() // for IsDiskAlmostFull; the node's status reports an error
	l.refillReserve()
	_, err := l.SignNow()
	return err
}

func (l *Log) checkFilesNotReplaced() error {
	if err := checkNotReplaced(l.mark.file); err != nil {
		return err
	}
	l.files.Lock()
	defer l.files.Unlock()
	if l.active == nil {
		return nil
	}
	return checkNotReplaced(l.active)
}

// SignNow returns a signed checkpoint of all records on disk. If the log has grown since the last one, it signs and stores a
// new one. If that fails, the log refuses all further records.
func (l *Log) SignNow() (verify.Checkpoint, error) {
	l.signing.Lock()
	defer l.signing.Unlock()
	if err := l.failed(); err != nil {
		return verify.Checkpoint{}, err
	}
	head := *l.committed.Load()
	if last := l.signed.Load(); last != nil && last.Size == head.size {
		return *last, nil
	}
	c := verify.Checkpoint{Origin: l.origin, Size: head.size, Root: head.root, Time: l.cfg.Clock()}
	if err := l.signAndStore(&c); err != nil {
		return verify.Checkpoint{}, l.fail(err)
	}
	l.signed.Store(&c)
	return c, nil
}

// WithoutTime signs one of the log's checkpoints again, for a witness that accepts no extension line. It stores nothing.
func (l *Log) WithoutTime(c verify.Checkpoint) (verify.Checkpoint, error) {
	err := verify.SignCheckpointWithoutTime(&c, l.cfg.Key)
	return c, err
}

func (l *Log) signAndStore(c *verify.Checkpoint) error {
	if err := verify.SignCheckpoint(c, l.cfg.Key); err != nil {
		return err
	}
	if err := l.updateMark(); err != nil { // the mark file must never cover fewer entries than the checkpoint
		return err
	}
	if err := l.cfg.probe("write checkpoint"); err != nil {
		return err
	}
	if err := durable.WriteFile(l.checkpointPath(), c.Note, 0o600); !isNoSpace(err) || !l.HasReserve() {
		return err
	}
	return nil // the stored checkpoint is still true, and the mark covers the later records
}

// Checkpoint returns the latest signed checkpoint, which is at most a second old. For an empty log without a checkpoint, it
// signs one.
func (l *Log) Checkpoint() (verify.Checkpoint, error) {
	if c := l.signed.Load(); c != nil {
		return *c, l.failed()
	}
	return l.SignNow()
}

// CheckAnchors compares the log with the cluster's anchors. If the log contradicts one, it returns verify.ErrTruncated or
// verify.ErrRewritten, and the log refuses all further records. It ignores anchors of other logs and of deleted entries.
func (l *Log) CheckAnchors(anchors []verify.Anchor) error {
	size := l.Size()
	for _, a := range anchors {
		if a.Origin != l.origin || a.Size < l.Start().Index {
			continue
		}
		if a.Size > size {
			return l.fail(&verify.Fault{Kind: verify.ErrTruncated, From: size, To: a.Size, Detail: "the cluster has an anchor of a longer log"})
		}
		tree, err := l.treeAt(a.Size)
		if err != nil {
			return fmt.Errorf("audit log: %w", err)
		}
		if tree.Root() != a.Root {
			return l.fail(&verify.Fault{Kind: verify.ErrRewritten, To: a.Size, Detail: "the cluster has an anchor with another root hash"})
		}
	}
	return nil
}
