package testcluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// Disk is a file system in a file, mounted through a loop device. Tests can cut its power and fill it.
type Disk struct {
	Dir      string // mount point
	image    string
	failFile string // reads fail while this file exists; only for disks of NewFaultyDisk
}

// NewDisk creates and mounts a file system. kind is "ext4" or "xfs", and size is in MiB. It needs root.
func NewDisk(t testing.TB, kind string, size int64) *Disk {
	t.Helper()
	d := &Disk{Dir: t.TempDir(), image: filepath.Join(t.TempDir(), "image")}
	createImage(t, d.image, kind, size)
	d.Mount(t)
	t.Cleanup(func() { _ = exec.Command("umount", "-l", d.Dir).Run() }) // it may not be mounted
	return d
}

// createImage creates a file that contains an empty file system.
func createImage(t testing.TB, path, kind string, size int64) {
	t.Helper()
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(path, size<<20); err != nil {
		t.Fatal(err)
	}
	mustRunCommand(t, nil, "mkfs."+kind, "-q", path)
}

// Mount mounts the disk. After a power cut, this replays the journal.
func (d *Disk) Mount(t testing.TB) {
	t.Helper()
	mustRunCommand(t, nil, "mount", "-o", "loop", d.image, d.Dir)
}

// Unmount unmounts the disk. No process may have an open file on it.
func (d *Disk) Unmount(t testing.TB) {
	t.Helper()
	mustRunCommand(t, nil, "umount", d.Dir)
}

const (
	ioctlShutdown  = 0x8004587d // EXT4_IOC_SHUTDOWN; XFS_IOC_GOINGDOWN has the same number
	flagNoLogFlush = 2          // discard what was not synced, as a power cut does
)

// CutPower makes every further write fail and discards everything that was not synced.
func (d *Disk) CutPower(t testing.TB) {
	t.Helper()
	dir, err := os.Open(d.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	if err := unix.IoctlSetPointerInt(int(dir.Fd()), ioctlShutdown, flagNoLogFlush); err != nil {
		t.Fatalf("cut the power of %s: %v", d.Dir, err)
	}
}

// Fill fills the disk, and returns a function that frees the space again.
func (d *Disk) Fill(t testing.TB) (free func()) {
	t.Helper()
	large, small := filepath.Join(d.Dir, "filler"), filepath.Join(d.Dir, "filler-of-the-rest")
	// dd ends with the error "no space left on device".
	_ = exec.Command("dd", "if=/dev/zero", "of="+large, "bs=1M", "conv=fsync").Run()
	_ = exec.Command("dd", "if=/dev/zero", "of="+small, "bs=512", "conv=fsync").Run()
	return func() {
		for _, path := range []string{large, small} {
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// KeepFull returns a function that takes all free space of the disk, and one that gives back what the first has taken.
func (d *Disk) KeepFull(t testing.TB) (fill, free func()) {
	t.Helper()
	file, err := os.Create(filepath.Join(d.Dir, "growing-filler"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	var end int64
	fill = func() {
		for size := int64(64 << 20); size >= 512; size /= 2 {
			for unix.Fallocate(int(file.Fd()), 0, end, size) == nil {
				end += size
			}
		}
	}
	return fill, func() {
		if end = 0; file.Truncate(0) != nil {
			t.Fatal("cannot free the disk")
		}
	}
}
