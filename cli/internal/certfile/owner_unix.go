//go:build unix

package certfile

import (
	"io/fs"
	"syscall"
)

func ownerOf(file fs.FileInfo) *Owner {
	if owner, known := file.Sys().(*syscall.Stat_t); known {
		return &Owner{int(owner.Uid), int(owner.Gid)}
	}
	return nil
}
