package usertext

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"sync"
)

// MaxAWSCredentials is the largest size of a file like ~/.aws/credentials, in bytes.
const MaxAWSCredentials = 1 << 20

// NormalizedPath is for a library that takes only a path. It checks the file's size, and returns a path from which the result of
// [Normalize] can be read once, until release is called. A changed text goes through a pipe, so that no secret is copied to a disk.
// On Windows, the text stays as it is.
func NormalizedPath(path string, limit int) (normalized string, release func(), err error) {
	file, err := os.Open(path) //nolint:gosec // the user names the file
	if err != nil {
		return "", nil, err
	}
	defer file.Close()
	data, err := ReadBytes(file, limit)
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w", path, err)
	}
	text := Normalize(data)
	info, err := file.Stat()
	if err != nil || info.Mode().IsRegular() && bytes.Equal(text, data) || runtime.GOOS == "windows" {
		return path, func() {}, err
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		return "", nil, err
	}
	var writing sync.WaitGroup
	writing.Go(func() {
		defer writer.Close()
		_, _ = writer.Write(text) // fails only after release
	})
	return fmt.Sprint("/dev/fd/", reader.Fd()), func() { _ = reader.Close(); writing.Wait() }, nil
}
