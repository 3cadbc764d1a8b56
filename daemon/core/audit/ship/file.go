package ship

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"warder/internal/durable"
)

// File appends lines of JSON to the file at this path. It opens the file for each batch, so log rotation needs no signal.
type File string

// Send implements [Receiver].
func (path File) Send(_ context.Context, records []Record) (err error) {
	file, err := os.OpenFile(string(path), os.O_RDWR|os.O_CREATE|os.O_APPEND|syscall.O_NONBLOCK, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return errors.New(string(path) + " is not a regular file")
	}
	var lines []byte
	if last := []byte{0}; info.Size() > 0 {
		if _, err := file.ReadAt(last, info.Size()-1); err == nil && last[0] != '\n' { // a crash has interrupted a line
			lines = append(lines, '\n')
		}
	}
	for _, record := range records {
		lines = append(append(lines, record.JSON...), '\n')
	}
	if _, err := file.Write(lines); err != nil {
		return errors.Join(err, file.Truncate(info.Size()))
	}
	if err := errors.Join(file.Sync(), durable.Sync(filepath.Dir(string(path)))); err != nil {
		return err
	}
	if now, err := os.Stat(string(path)); err != nil || !os.SameFile(info, now) { // a rotation may already have compressed or deleted it
		return errors.New(string(path) + " was rotated during the write")
	}
	return nil
}
