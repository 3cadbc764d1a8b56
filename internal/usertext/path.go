package usertext

import (
	"bytes"
	"fmt"
	"os"
)

// WhyNotPlain returns an error if a file has a byte order mark, or is not text in UTF-8. Call it after a library that takes only a
// path has failed, to name the cause. It returns nil for a file that it cannot read again.
func WhyNotPlain(path string) error {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil // the library's error has the cause
	}
	if err := CheckSize(path); err != nil {
		return err
	}
	data, _ := os.ReadFile(path) //nolint:gosec // the user names the file; if this fails, the library's error has the cause
	defer clear(data)
	if bytes.HasPrefix(data, []byte("\uFEFF")) || Check(data) != nil {
		return fmt.Errorf("%s is not plain UTF-8: save it as UTF-8 without a byte order mark", path)
	}
	return nil
}

// CheckSize refuses a file above [MaxFile] that a library would read whole. It leaves a missing file to the library.
func CheckSize(path string) error {
	if info, err := os.Stat(path); err == nil && info.Size() > MaxFile {
		return fmt.Errorf("%s is %w: the limit is 64 MiB", path, ErrTooLarge)
	}
	return nil
}
