// Package e2e contains the end-to-end tests. They start real warder processes, send requests of every kind, inject faults into the
// processes, their disks, networks, clocks and HSMs, and check the recorded responses. docs/security/reliability.md lists the promises and
// the tests that check them.
//
// "make e2e SUITE=faults" runs this package's tests. "make e2e" runs a shorter form of those that need no root, and "make ci" a few of these.
// To run a single test:
//
//	go test -tags e2e -short -v -run TestCrash ./internal/e2e
//	WARDER_SEED=42 go test -tags e2e -v -run TestCrash/leader ./internal/e2e
//
// The tests need Linux. Tests that mount file systems or create network namespaces need root, and have the additional build tag root.
//
// Package testcluster starts the nodes and injects faults. Package workload sends the requests and checks the responses.
package e2e
