//go:build e2e && root

package deploying_test

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"warder/internal/testkit/testcluster"
)

// TestMain starts the test program again in new namespaces. So nothing reaches another machine, and no process outlives the tests.
func TestMain(m *testing.M) {
	const isolated = "WARDER_E2E_ISOLATED"
	if os.Getenv(isolated) != "" {
		os.Exit(testcluster.Main(m))
	}
	const script = `ip link set lo up && mount -t tmpfs none /run && "$@"; exit $?` // the shell stays, and collects orphans
	command := []string{"unshare", "--net", "--pid", "--mount-proc", "--kill-child", "bash", "-c", script, "bash"}
	unshare, err := exec.LookPath(command[0])
	if err == nil {
		err = syscall.Exec(unshare, append(command, os.Args...), append(os.Environ(), isolated+"=1", "AWS_EC2_METADATA_DISABLED=true"))
	}
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
