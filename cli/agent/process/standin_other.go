//go:build !linux

package process

import (
	"os"
	"os/exec"
)

// Only on Linux can a command see that its program has stopped or has left processes. Elsewhere, a terminal stops both by itself.

func platformSignals() []os.Signal { return nil }

// JobControl does nothing on this system.
type JobControl struct{}

// Handle reports false.
func (*JobControl) Handle(os.Signal, *os.Process) bool { return false }

// StandIn does nothing on this system.
func StandIn(*exec.Cmd) {}

// AnyHas reports false.
func AnyHas(string) bool { return false }

// TieGroup does nothing on this system.
func TieGroup(*exec.Cmd) (untie func()) { return func() {} }

// ProtectMemory does nothing on this system.
func ProtectMemory() error { return nil }

func startedWith(string) func(pid string) bool { return func(string) bool { return false } }

func scope() string { return "" }

// IsGone reports false.
func IsGone(string) bool { return false }
