package storage_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"warder/api/archive/storage"
)

// A user who can write to a shared folder must not make root overwrite a file elsewhere.
func TestPutDoesNotWriteThroughALink(t *testing.T) {
	folder, victim := storage.Folder{Path: t.TempDir()}, filepath.Join(t.TempDir(), "victim")
	if err := os.Symlink(victim, filepath.Join(folder.Path, "file.new")); err != nil {
		t.Fatal(err)
	}
	putErr := folder.Put(t.Context(), "file", []byte("data"))
	if _, err := os.Stat(victim); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Put has written outside the folder, and returns %v", putErr)
	}
}

// Waiting for the other end of a pipe would stop the schedule and the node's shutdown.
func TestNamedPipeDoesNotBlock(t *testing.T) {
	folder := storage.Folder{Path: t.TempDir()}
	if err := syscall.Mkfifo(filepath.Join(folder.Path, "file.new"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := folder.Get(t.Context(), "file.new"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Get returns %v", err)
	}
	if err := folder.Put(t.Context(), "file", nil); err != nil {
		t.Errorf("Put returns %v", err)
	}
}
