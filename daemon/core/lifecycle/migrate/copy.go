package migrate

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"warder/internal/durable"
)

// partialSuffix marks a copy while it is written or deleted. So [KeptFolder] is complete whenever it exists, and an operator who goes
// back never replaces the node's files with a part of them.
const partialSuffix = ".partial"

// keepCopy replaces the folder kept with a copy of the node's data, and returns when the copy is on disk.
func keepCopy(dir, kept string, logger *slog.Logger) error {
	if _, err := deleteCopy(kept); err != nil {
		return err
	}
	partial := kept + partialSuffix
	if err := os.Mkdir(partial, 0o700); err != nil {
		return err
	}
	for _, name := range []string{"audit", "raft", "state", nodeFile} {
		from := filepath.Join(dir, name)
		if _, err := os.Stat(from); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		logger.Info("migration: copying", "path", from)
		if err := copyTree(from, filepath.Join(partial, name)); err != nil {
			return err
		}
	}
	if err := durable.Sync(partial); err != nil {
		return err
	}
	return durable.Rename(partial, kept)
}

// deleteCopy deletes the folder kept, and any partial copy that a crash has left. It reports whether kept existed.
func deleteCopy(kept string) (existed bool, err error) {
	partial := kept + partialSuffix
	if err := os.RemoveAll(partial); err != nil {
		return false, err
	}
	if err := durable.Rename(kept, partial); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return true, os.RemoveAll(partial)
}

// copyTree copies a file or a folder. Files that never change become hard links if possible, because an audit log can fill most of
// its disk.
func copyTree(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return copyFile(from, to, info.Size())
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	for i, entry := range entries {
		source, target := filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name())
		if entry.Name() == "lost+found" || isImmutable(entry, entries[i+1:]) && os.Link(source, target) == nil {
			continue
		}
		if err := copyTree(source, target); err != nil {
			return err
		}
	}
	return durable.Sync(to)
}

// isImmutable reports whether a file is a snapshot, a table of Badger, or a segment of the audit log other than the last one.
// later are the files that follow it in its folder.
func isImmutable(file fs.DirEntry, later []fs.DirEntry) bool {
	isSegment := func(e fs.DirEntry) bool { return filepath.Ext(e.Name()) == ".seg" }
	extension := filepath.Ext(file.Name())
	return extension == ".snapshot" || extension == ".sst" || isSegment(file) && slices.ContainsFunc(later, isSegment)
}

// copyFile does not write blocks of zeros, because Badger and the Raft log leave large files that are mostly empty.
func copyFile(from, to string, size int64) (err error) {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	const blockSize = 64 << 10
	block, zeros := make([]byte, blockSize), make([]byte, blockSize)
	for offset := int64(0); offset < size; offset += blockSize {
		n, err := io.ReadFull(source, block[:min(blockSize, size-offset)])
		if err == nil && !bytes.Equal(block[:n], zeros[:n]) {
			_, err = target.WriteAt(block[:n], offset)
		}
		if err != nil {
			return err
		}
	}
	return errors.Join(target.Truncate(size), target.Sync())
}
