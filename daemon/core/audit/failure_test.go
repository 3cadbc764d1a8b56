package audit_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"warder/daemon/core/audit"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
)

var errDisk = errors.New("input/output error")

// wantFailed checks that the log refuses records and is not healthy, closes it, and checks that it has all acknowledged records
// when it is opened again.
func wantFailed(t *testing.T, l *audit.Log, dir string, acknowledged int) {
	t.Helper()
	if _, err := l.Append(t.Context(), testRecord(0)); !errors.Is(err, audit.ErrUnavailable) {
		t.Errorf("Append after the failure: got %v, want %v", err, audit.ErrUnavailable)
	}
	if err := l.Healthy(); !errors.Is(err, audit.ErrUnavailable) {
		t.Errorf("Healthy after the failure: got %v, want %v", err, audit.ErrUnavailable)
	}
	if err := l.Close(); !errors.Is(err, audit.ErrUnavailable) {
		t.Errorf("Close after the failure: got %v, want %v", err, audit.ErrUnavailable)
	}
	l = open(t, testConfig(dir))
	defer closeLog(t, l)
	if int(l.Size()) < acknowledged {
		t.Errorf("after opening it again, the log has %d entries, but %d were acknowledged", l.Size(), acknowledged)
	}
	fill(t, l, 1)
}

// TestFailedWriteIsFinal makes each disk operation of Append fail once. That call and all later ones must fail, until the log
// is opened again.
func TestFailedWriteIsFinal(t *testing.T) {
	for _, step := range []string{"write segment", "sync segment", "allocate segment", "sync allocated", "sync hashes",
		"create segment", "sync header", "sync directory"} {
		t.Run(strings.ReplaceAll(step, " ", "-"), func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				dir := keystoretest.TempDir(t)
				cfg := testConfig(dir)
				cfg.CheckpointEvery, cfg.MarkEvery = time.Hour, time.Hour
				armed := false
				cfg.SetProbe(func(s string) error {
					if armed && s == step {
						armed = false
						return errDisk
					}
					return nil
				})
				l := open(t, cfg)
				acknowledged := 0
				if step == "write segment" || step == "sync segment" {
					acknowledged = 3
					fill(t, l, acknowledged) // the other steps happen only with the first record
				}
				armed = true
				if _, err := l.Append(t.Context(), testRecord(acknowledged)); !errors.Is(err, audit.ErrUnavailable) || !errors.Is(err, errDisk) {
					t.Errorf("Append returns %v, want %v", err, errDisk)
				}
				wantFailed(t, l, dir, acknowledged)
			})
		})
	}
}

// TestFailureInBackgroundIsFinal makes disk operations fail for which no caller waits: updating the mark, and removing the
// zeros at the end of a full segment.
func TestFailureInBackgroundIsFinal(t *testing.T) {
	for _, step := range []string{"write mark", "sync mark", "trim segment"} {
		t.Run(strings.ReplaceAll(step, " ", "-"), func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				dir := keystoretest.TempDir(t)
				cfg := testConfig(dir)
				cfg.CheckpointEvery, cfg.MarkEvery, cfg.SegmentBytes = time.Hour, time.Millisecond, 1
				var failing atomic.Bool
				cfg.SetProbe(func(s string) error {
					if failing.Load() && s == step {
						return errDisk
					}
					return nil
				})
				l := open(t, cfg)
				fill(t, l, 3)
				failing.Store(true)
				acknowledged, err := appendUntilError(t, l)
				if !errors.Is(err, audit.ErrUnavailable) || !errors.Is(err, errDisk) {
					t.Fatalf("Append returns %v, want %v", err, errDisk)
				}
				failing.Store(false)
				wantFailed(t, l, dir, 3+acknowledged)
			})
		})
	}
}

func appendUntilError(t testing.TB, l *audit.Log) (acknowledged int, err error) {
	t.Helper()
	for i := range 10000 {
		if _, err := l.Append(t.Context(), testRecord(i)); err != nil {
			return acknowledged, err
		}
		acknowledged++
	}
	return acknowledged, nil
}

// TestFullDisk fills a file system of 256 KiB. It does nothing if the test process may not mount one.
func TestFullDisk(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		disk := t.TempDir()
		if err := unix.Mount("tmpfs", disk, "tmpfs", 0, "size=256k"); err != nil {
			t.Logf("cannot mount a small file system: %v", err)
			return
		}
		t.Cleanup(func() { must(t, unix.Unmount(disk, unix.MNT_DETACH)) })
		dir := filepath.Join(disk, "audit")
		l := open(t, testConfig(dir))
		acknowledged, err := appendUntilError(t, l)
		if !errors.Is(err, audit.ErrUnavailable) || !errors.Is(err, unix.ENOSPC) {
			t.Fatalf("Append returns %v after %d entries, want %v", err, acknowledged, unix.ENOSPC)
		}
		must(t, unix.Mount("tmpfs", disk, "tmpfs", unix.MS_REMOUNT, "size=8m"))
		wantFailed(t, l, dir, acknowledged)
	})
}

// TestFileThatCannotBeWritten makes the open segment immutable (chattr +i). Some file systems still allow writes through an
// open descriptor. There, the test deletes the file instead.
func TestFileThatCannotBeWritten(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		l := open(t, testConfig(dir))
		defer l.Close()
		fill(t, l, 2)
		path := filepath.Join(dir, firstSegment)
		if immutableFilesAreReadOnly(t) {
			must(t, setImmutable(path, true))
			t.Cleanup(func() { must(t, setImmutable(path, false)) })
		} else {
			must(t, os.Remove(path))
		}
		if n, err := appendUntilError(t, l); n != 0 || !errors.Is(err, audit.ErrUnavailable) {
			t.Errorf("Append returns %v after %d entries, want %v", err, n, audit.ErrUnavailable)
		}
		if err := l.Healthy(); !errors.Is(err, audit.ErrUnavailable) {
			t.Errorf("Healthy returns %v, want %v", err, audit.ErrUnavailable)
		}
	})
}

// immutableFilesAreReadOnly reports whether the file system refuses writes through descriptors that were opened before the file
// became immutable.
func immutableFilesAreReadOnly(t *testing.T) bool {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	must(t, err)
	defer f.Close()
	if setImmutable(f.Name(), true) != nil {
		return false
	}
	_, writeErr := f.WriteString("x")
	must(t, setImmutable(f.Name(), false))
	return writeErr != nil
}

func setImmutable(path string, immutable bool) error {
	const flag = 0x10 // FS_IMMUTABLE_FL in linux/fs.h
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	flags, err := unix.IoctlGetInt(int(f.Fd()), unix.FS_IOC_GETFLAGS)
	if err != nil {
		return err
	}
	flags &^= flag
	if immutable {
		flags |= flag
	}
	return unix.IoctlSetPointerInt(int(f.Fd()), unix.FS_IOC_SETFLAGS, flags)
}

func TestDeletedFileIsNoticed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, file := range []string{firstSegment, "mark"} {
			dir := keystoretest.TempDir(t)
			l := open(t, testConfig(dir))
			fill(t, l, 2)
			must(t, os.Remove(filepath.Join(dir, file)))
			for range 2 {
				if _, err := l.Append(t.Context(), testRecord(2)); !errors.Is(err, audit.ErrUnavailable) {
					t.Errorf("Append without %s: got %v, want %v", file, err, audit.ErrUnavailable)
				}
			}
			if err := l.Healthy(); !errors.Is(err, audit.ErrUnavailable) {
				t.Errorf("Healthy without %s: got %v, want %v", file, err, audit.ErrUnavailable)
			}
			l.Close()
		}
	})
}

// TestMovedDirectoryIsNoticed renames the log's directory, as a log rotation tool could.
func TestMovedDirectoryIsNoticed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir := filepath.Join(keystoretest.TempDir(t), "audit")
		l := open(t, testConfig(dir))
		defer l.Close()
		fill(t, l, 1)
		_, err := l.SignNow() // so that the log has nothing to write, and must notice it by itself
		must(t, err)
		must(t, os.Rename(dir, dir+".old"))
		waitForFailure(t, l, audit.ErrUnavailable)
	})
}
