//go:build !linux

package process

import "os"

// LeaveProcessOne does nothing on this system.
func LeaveProcessOne() error { return nil }

// RedirectInit does nothing on this system.
func RedirectInit(_, _ *os.File) error { return nil }
