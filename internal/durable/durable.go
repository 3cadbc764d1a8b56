// Package durable replaces files so that a crash or a power failure leaves either the old file or the new one.
package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// WriteFile creates or replaces the file at path, and returns when the change is on disk. The file gets exactly the given mode,
// whatever the umask is. On failure, the old file is still in place, unless only the last step failed: syncing the directory.
//
// WriteFile first writes to path + ".new". A crash can leave that file behind; the next call overwrites it. Two goroutines must
// not write the same path at the same time.
func WriteFile(path string, data []byte, mode fs.FileMode) error {
	temporary := path + ".new"
	file, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|noFollow, mode)
	if err != nil {
		return err
	}
	err = file.Chmod(mode) // a file that a crash left behind may have another mode
	if err == nil {
		_, err = file.Write(data)
	}
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		_ = os.Remove(temporary) // the data may be secret; the caller gets the first error
		return err
	}
	return Rename(temporary, path)
}

// Rename moves a file or directory within its parent directory, and returns when the change is on disk. It replaces a file at the
// new path. The caller must have synced the file's content before.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return Sync(filepath.Dir(to))
}

// Sync flushes a file or a directory to disk. For a directory, this covers which files it has and their names, but not their
// content.
func Sync(path string) error {
	file, err := openToSync(path)
	if file == nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}
