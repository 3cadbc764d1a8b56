//go:build e2e

package e2e_test

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"warder/daemon"
	"warder/internal/testkit/testcluster"
)

// TestMain runs the tests. In a process that testcluster started as a node with its own clock, it runs the daemon instead.
func TestMain(m *testing.M) {
	if clock := testcluster.NodeClock(); clock != nil {
		os.Exit(runDaemon(clock))
	}
	os.Exit(testcluster.Main(m))
}

// runDaemon does what "warder server" does, with another clock. Its arguments are those of the command.
func runDaemon(clock func() time.Time) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return daemon.Main(ctx, os.Args[2:], daemon.Program{Stdout: os.Stdout, Stderr: os.Stderr, Version: "e2e", Clock: clock})
}

// shortOrLong returns short if the tests run with -short, and long otherwise.
func shortOrLong(short, long int) int {
	if testing.Short() {
		return short
	}
	return long
}
