package audit

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// syncData flushes a file's content to disk (fdatasync). It also fails if the file was deleted: the write would then be
// useless.
func syncData(f *os.File) error {
	for {
		err := unix.Fdatasync(int(f.Fd()))
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return fmt.Errorf("fdatasync %s: %w", f.Name(), err)
		}
		return checkNotDeleted(f)
	}
}

// checkNotDeleted returns an error if the open file was deleted from its directory.
func checkNotDeleted(f *os.File) error {
	var stat unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &stat); err != nil {
		return fmt.Errorf("fstat %s: %w", f.Name(), err)
	}
	if stat.Nlink == 0 {
		return fmt.Errorf("%s was deleted", f.Name())
	}
	return nil
}

// checkNotReplaced returns an error if the open file was moved, deleted or replaced.
func checkNotReplaced(f *os.File) error {
	open, err := f.Stat()
	if err != nil {
		return err
	}
	named, err := os.Lstat(f.Name())
	if err != nil {
		return err
	}
	if !os.SameFile(open, named) {
		return fmt.Errorf("%s was replaced", f.Name())
	}
	return nil
}

// MissingSegments returns the paths of the segments that somebody has renamed or deleted since the log was opened.
func (l *Log) MissingSegments() (paths []string) {
	for _, s := range l.listedSegments() {
		if _, err := os.Stat(s.path); errors.Is(err, os.ErrNotExist) && l.checkNotDeleted(s.first) == nil {
			paths = append(paths, s.path)
		}
	}
	return paths
}
