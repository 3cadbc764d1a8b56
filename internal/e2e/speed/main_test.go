//go:build e2e

package speed_test

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"testing"

	"warder/internal/testkit/testcluster"
)

// TestMain runs the tests. A process that startServer started runs a server instead, and that of TestWatching a node.
func TestMain(m *testing.M) {
	run := runPlainServer
	switch {
	case os.Getenv(profileEnv) != "":
		os.Exit(runProfiledNode())
	case os.Getenv(exchangeEnv) != "":
		run = runExchange
	case os.Getenv(proxyEnv) != "":
		run = runProxy
	case os.Getenv(tcpRelayEnv) != "":
		run = runTCPRelay
	case os.Getenv(plainServerEnv) == "":
		os.Exit(testcluster.Main(m))
	}
	if err := run(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// shortOrLong returns short if the tests run with -short, and long otherwise.
func shortOrLong(short, long int) int {
	if testing.Short() {
		return short
	}
	return long
}

// storeSize returns how many records the largest stores of TestGrowth and TestBackup have.
func storeSize(t testing.TB) int {
	t.Helper()
	size, err := strconv.Atoi(cmp.Or(os.Getenv("WARDER_SPEED_SIZE"), "100000"))
	if err != nil || size < 10_000 {
		t.Fatalf("SIZE must be a number from 10000 on, not %q", os.Getenv("WARDER_SPEED_SIZE"))
	}
	return size
}

func expectNoError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
