//go:build unix

package durable

import (
	"os"
	"syscall"
)

const noFollow = syscall.O_NOFOLLOW

func openToSync(path string) (*os.File, error) { return os.Open(path) }
