//go:build e2e

package workloads_test

import (
	"os"
	"testing"

	"warder/internal/testkit/testcluster"
)

func TestMain(m *testing.M) {
	if name := os.Getenv(replicaEnv); name != "" {
		runReplica(name)
		return
	}
	if address := os.Getenv(webEnv); address != "" {
		runWeb(address)
	}
	if dir := os.Getenv(podEnv); dir != "" {
		runPod(dir)
		return
	}
	os.Exit(testcluster.Main(m))
}
