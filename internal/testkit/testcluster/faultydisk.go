package testcluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// NewFaultyDisk creates a disk like NewDisk whose reads can fail: see FailReads. Its image is served by nbdkit's error filter.
func NewFaultyDisk(t testing.TB, kind string, size int64) *Disk {
	t.Helper()
	dir := t.TempDir()
	d := &Disk{Dir: t.TempDir(), image: filepath.Join(dir, "served"), failFile: filepath.Join(dir, "fail")}
	plain := filepath.Join(dir, "image")
	createImage(t, plain, kind, size)
	if err := os.WriteFile(d.image, nil, 0o600); err != nil { // nbdfuse mounts the served image over this file
		t.Fatal(err)
	}
	server := exec.Command("nbdfuse", d.image, "--socket-activation", "nbdkit", "--filter=error", "file", plain,
		"error-pread=EIO", "error-pread-rate=100%", "error-pread-file="+d.failFile)
	if err := server.Start(); err != nil {
		t.Fatalf("start nbdfuse: %v; make e2e SUITE=faults installs it", err)
	}
	exited := make(chan struct{})
	go func() { defer close(exited); _ = server.Wait() }() // it exits when its file is unmounted
	t.Cleanup(func() {
		_ = exec.Command("fusermount3", "-u", "-z", d.image).Run() // it may have exited already
		<-exited
	})
	Eventually(t, "nbdfuse serves the disk", 10*time.Second, func() error {
		info, err := os.Stat(d.image)
		if err == nil && info.Size() == 0 {
			err = errors.New("the served file is still empty")
		}
		return err
	})
	d.Mount(t)
	t.Cleanup(func() { _ = exec.Command("umount", "-l", d.Dir).Run() }) // it may not be mounted
	return d
}

// FailReads makes every read from the disk fail with EIO, or succeed again. Reads from the page cache still succeed: see DropCache.
func (d *Disk) FailReads(t testing.TB, fail bool) {
	t.Helper()
	var err error
	if fail {
		err = os.WriteFile(d.failFile, nil, 0o600)
	} else if err = os.Remove(d.failFile); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err != nil {
		t.Fatal(err)
	}
}

// DropCache removes the files below a folder from the page cache, so that the next read reads the disk. This includes files that a
// running node has mapped.
func (d *Disk) DropCache(t testing.TB, n *Node, folder string) {
	t.Helper()
	unix.Sync()
	if n.Exited() == nil {
		d.dropMappedPages(t, n.PID(), folder)
	}
	for _, path := range append(d.listFiles(t, folder), d.image) { // the loop device reads the image through the page cache too
		file, err := os.Open(path)
		if err != nil {
			continue // the file was deleted, or its folder cannot be read
		}
		err = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
		if err := errors.Join(err, file.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// WaitUntilUnreadable drops a stopped node's folder from the page cache until one of its files cannot be read. The kernel may ignore the
// advice of a single DropCache. FailReads must be on.
func (d *Disk) WaitUntilUnreadable(t testing.TB, n *Node, folder string) {
	t.Helper()
	Eventually(t, "a file in "+folder+" cannot be read", time.Minute, func() error {
		d.DropCache(t, n, folder)
		for _, path := range d.listFiles(t, folder) {
			if _, err := os.ReadFile(path); errors.Is(err, unix.EIO) {
				return nil
			}
		}
		return errors.New("all files are still in the page cache")
	})
}

// FillCache reads all files below a folder, so that they are in the page cache.
func (d *Disk) FillCache(t testing.TB, folder string) {
	t.Helper()
	for _, path := range d.listFiles(t, folder) {
		if _, err := os.ReadFile(path); err != nil {
			t.Fatal(err)
		}
	}
}

// listFiles returns the files below a folder. It leaves out folders that cannot be read.
func (d *Disk) listFiles(t testing.TB, folder string) []string {
	t.Helper()
	var found []string
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			found = append(found, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// dropMappedPages drops the pages that a process has mapped from files below a folder (process_madvise(2), MADV_PAGEOUT).
func (d *Disk) dropMappedPages(t testing.TB, pid int, folder string) {
	t.Helper()
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(process) }() // nothing was written
	maps, err := os.ReadFile(filepath.Join("/proc", fmt.Sprint(pid), "maps"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(maps)) {
		if !strings.Contains(line, " "+folder+"/") {
			continue
		}
		var start, end uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &start, &end); err != nil {
			t.Fatal(err)
		}
		iovec := struct{ base, length uintptr }{start, end - start} // an address range of the other process
		if _, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(process), uintptr(unsafe.Pointer(&iovec)), 1, unix.MADV_PAGEOUT, 0, 0); errno != 0 {
			t.Fatalf("process_madvise: %v: %s", errno, line)
		}
	}
}
