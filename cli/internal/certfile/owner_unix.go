//go:build unix

package certfile

import (
	"io/fs"
	"os"
	"syscall"
)

func isOwn(file fs.FileInfo) bool {
	owner, known := file.Sys().(*syscall.Stat_t)
	return known && int(owner.Uid) == os.Getuid()
}
