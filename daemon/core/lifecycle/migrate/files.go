package migrate

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"

	"warder/internal/durable"
	"warder/internal/format0"
)

// KeptFolder is the folder in the data directory that has the old files until the migration has succeeded.
const KeptFolder = "before-migration"

// The files of a data directory that the migration changes.
const (
	nodeFile           = "node.json"
	eligibilityFile    = "raft/eligibility"
	oldEligibilityFile = "raft/" + format0.EligibilityFile
)

// maxNodeFile is the largest node.json that any release reads, in bytes.
const maxNodeFile = 1 << 20

// Files converts the data directory of a node if it has format 0, and does nothing otherwise. It refuses while another process uses
// the directory. Replacing node.json is its last step: after a crash before that, the old program still runs, and Files starts again.
func Files(dir, node string, logger *slog.Logger) error {
	if converted, _, _ := readNodeFile(dir); converted == nil {
		return nil // seal.LoadNodeIdentity reports a missing or damaged file
	}
	if err := convertFiles(dir, node, logger); err != nil {
		return fmt.Errorf("migrate the data in %s, which is older than release 0.1.0: %w", dir, err)
	}
	return nil
}

// readNodeFile returns the converted node.json with its owner and its mode. converted is nil unless the file has format 0.
func readNodeFile(dir string) (converted []byte, owner string, mode fs.FileMode) {
	path := filepath.Join(dir, nodeFile)
	info, err := os.Stat(path)
	if err != nil || info.Size() > maxNodeFile {
		return nil, "", 0
	}
	text, _ := os.ReadFile(path) // an incomplete text fails its checksum
	converted, owner = format0.NodeFile(text)
	return converted, owner, info.Mode().Perm()
}

func convertFiles(dir, node string, logger *slog.Logger) (err error) {
	unlock, err := lockState(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	converted, owner, mode := readNodeFile(dir) // again, because another process may have changed it before the lock
	if converted == nil {
		return nil
	}
	if owner != node {
		return fmt.Errorf("it belongs to node %q, but the configuration is for node %q", owner, node)
	}
	kept := filepath.Join(dir, KeptFolder)
	eligibility, err := os.ReadFile(filepath.Join(dir, oldEligibilityFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := os.Stat(filepath.Join(dir, eligibilityFile)); err == nil && eligibility == nil {
		return fmt.Errorf("%s is old, but the folder raft is migrated: to go back, restore everything in %s together", nodeFile, kept)
	}

	logger.Info("migration: the data is older than release 0.1.0; copying the old files", "to", kept)
	if err := keepCopy(dir, kept, logger); err != nil {
		return errors.Join(fmt.Errorf("copy the old files, which are unchanged: %w", err), os.RemoveAll(kept+partialSuffix))
	}
	if eligibility != nil { // a node that has just joined may have no Raft log yet
		logger.Info("migration: converting a file", "file", eligibilityFile)
		if err := durable.WriteFile(filepath.Join(dir, eligibilityFile), eligibility, 0o600); err != nil {
			return err
		}
	}
	logger.Info("migration: converting a file", "file", nodeFile)
	if err := durable.WriteFile(filepath.Join(dir, nodeFile), converted, mode); err != nil {
		return err
	}
	logger.Info("migration: the files are converted; the records follow when a majority of the nodes runs this program")
	if err := os.Remove(filepath.Join(dir, oldEligibilityFile)); !errors.Is(err, fs.ErrNotExist) {
		return err // if a crash leaves the file behind, nothing reads it
	}
	return nil
}

// lockState takes the lock that every release holds while it has the state open.
func lockState(dir string) (unlock func() error, err error) {
	if err := os.MkdirAll(filepath.Join(dir, "state"), 0o700); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(filepath.Join(dir, "state", "lock"), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(fmt.Errorf("another process uses it: stop the node first (%w)", err), file.Close())
	}
	// Closing is not enough: a child process that was just forked still has a copy of the file descriptor.
	return func() error { return errors.Join(syscall.Flock(int(file.Fd()), syscall.LOCK_UN), file.Close()) }, nil
}
