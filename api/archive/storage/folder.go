package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"warder/internal/durable"
)

// Folder is a [Store] in the file system. Put creates the folder, and returns when the file is on disk.
type Folder struct {
	Path    string
	Reserve uint64 // Put fails with syscall.ENOSPC if fewer bytes are free on the disk
	// Temporary makes Put return before the file is on disk. Readers may then see a part of the file, also after a crash.
	Temporary bool
}

// Put implements [Store].
func (f Folder) Put(_ context.Context, name string, data []byte) error {
	path, err := f.pathOf(name)
	if err != nil {
		return err
	}
	if err := createFolder(filepath.Dir(path)); err != nil {
		return err
	}
	free, err := freeBytes(f.Path)
	if err != nil {
		return fmt.Errorf("read the free space of %s: %w", f.Path, err)
	}
	if free < f.Reserve {
		return fmt.Errorf("%w: the disk of %s has %d MiB free, and backups must leave %d MiB free", syscall.ENOSPC, f.Path, free>>20, f.Reserve>>20)
	}
	if f.Temporary {
		return os.WriteFile(path, data, 0o600)
	}
	_ = syscall.Unlink(path + ".new") // another user of a shared folder may have put a named pipe at the temporary name
	return durable.WriteFile(path, data, 0o600)
}

// createFolder creates a folder and its parents, so that they survive a power failure.
func createFolder(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	parent := filepath.Dir(path)
	if err := createFolder(parent); err != nil {
		return err
	}
	if err := os.Mkdir(path, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return durable.Sync(parent)
}

// Get implements [Store]. Like List, it sees only regular files.
func (f Folder) Get(_ context.Context, name string) ([]byte, error) {
	path, err := f.pathOf(name)
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a named pipe would block
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	if !info.Mode().IsRegular() {
		return nil, errors.Join(fmt.Errorf("%w: %s is not a regular file", fs.ErrNotExist, path), file.Close())
	}
	return readLimited(file, info.Size())
}

// List implements [Store]. It leaves out the temporary files of an interrupted Put.
func (f Folder) List(_ context.Context, folder string) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(f.Path), folder, func(name string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil && entry.Type().IsRegular() && !strings.HasSuffix(name, ".new") {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list the files in %s: %w", f.Path, err)
	}
	return names, nil
}

// Delete implements [Store].
func (f Folder) Delete(_ context.Context, name string) error {
	path, err := f.pathOf(name)
	if err != nil {
		return err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if strings.Contains(name, "/") {
		_ = syscall.Rmdir(filepath.Dir(path)) // fails unless this was the folder's last file
	}
	return nil
}

// String implements [Store].
func (f Folder) String() string { return f.Path }

func (f Folder) pathOf(name string) (string, error) {
	if !filepath.IsLocal(name) {
		return "", fmt.Errorf("the file name %q leads out of the folder %s", name, f.Path)
	}
	return filepath.Join(f.Path, name), nil
}
