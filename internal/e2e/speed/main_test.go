//go:build e2e

package speed_test

import (
	"fmt"
	"os"
	"testing"

	"warder/internal/e2e/testcluster"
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

func expectNoError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
