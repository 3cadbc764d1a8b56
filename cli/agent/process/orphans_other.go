//go:build !linux

package process

// Only on Linux does a command run as process 1.

func watchOrphans()   {}
func collectOrphans() {}
