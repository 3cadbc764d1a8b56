//go:build e2e

package workloads_test

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// credentials runs a shell's command in which systemd-creds has a host key in the test's folder.
func (f waitingFixture) credentials(format string, args ...any) {
	f.Helper()
	command := exec.Command("sh", "-ec", fmt.Sprintf(format, args...))
	command.Dir, command.Env = f.Dir, append(os.Environ(), "SYSTEMD_CREDENTIAL_SECRET="+f.path("host-key"))
	if out, err := command.CombinedOutput(); err != nil {
		f.Fatalf("%v: %s", err, out)
	}
}

// newCopyKey encrypts a key as the guide does, and decrypts it into a folder as LoadCredentialEncrypted= does.
func (f waitingFixture) newCopyKey(folder string) {
	f.credentials(`echo %[2]s | systemd-creds encrypt --with-key=host --name=copy-key - %[1]s.cred
		mkdir -m 700 %[1]s; systemd-creds decrypt --name=copy-key %[1]s.cred %[1]s/copy-key`, folder, rand.Text()+rand.Text())
}

// withCopy returns a command whose key is in a folder of credentials.
func (f waitingFixture) withCopy(folder, command, flags string) string {
	return fmt.Sprintf("env CREDENTIALS_DIRECTORY=%s %s %s --context web/context.yaml --copy-key credential:copy-key %s",
		f.path(folder), os.Getenv(testcluster.BinaryEnv), command, flags)
}

// expectStart runs a program that prints its password. Without a password, it must not start.
func (f waitingFixture) expectStart(folder, flags, password, message string) {
	f.Helper()
	command := exec.Command("sh", "-c", f.withCopy(folder, "exec", flags+" --env-from shop/db -- printenv password"))
	var stderr strings.Builder
	command.Dir, command.Stderr = f.Dir, &stderr
	out, err := command.Output()
	f.Logf("%s: %s", flags, &stderr)
	if strings.TrimSpace(string(out)) != password || (err == nil) != (password != "") {
		f.Errorf("%s: the program has printed %q, want %q; %v", flags, out, password, err)
	}
	if !strings.Contains(stderr.String(), message) {
		f.Errorf("%s: the command does not say %q", flags, message)
	}
}

func (f waitingFixture) stopNodes() {
	for _, n := range f.Nodes {
		n.Stop()
	}
}

func TestProgramsStartFromTheirCopies(t *testing.T) {
	t.Parallel()
	t.Run("current", func(t *testing.T) { testCopies(newWaitingFixture(t, 3, os.Getenv(testcluster.BinaryEnv))) })
	t.Run("last release", func(t *testing.T) { testCopies(newWaitingFixture(t, 1, testcluster.BuildLastRelease(t))) })
}

func testCopies(f waitingFixture) {
	f.newCopyKey("right")
	f.newCopyKey("wrong")
	self, _ := os.Executable()
	address := testcluster.FreeAddress(f.T)
	web := f.withCopy("right", "exec", fmt.Sprintf("--copy web.copy --restart --wait --refresh 2s --ready http://%[1]s"+
		" --env-from shop/db -- env %[2]s=%[1]s %[3]s", address, webEnv, self))
	before := f.start("%s", web)
	f.awaitServing("one", address)
	f.awaitFiles("warder-copy", "web.copy")
	f.expectStart("right", "--copy job.copy", "one", "")
	f.expectStart("right", "--copy brief.copy --max-age 2s --refresh 1s", "one", "")

	f.stopNodes()
	_ = before.Signal(syscall.SIGKILL) // the machine loses power
	f.expectStart("right", "--copy job.copy", "one", "using the copy job.copy")
	f.expectStart("wrong", "--copy job.copy", "", "it was encrypted with another key")
	f.credentials("head -c 200 job.copy >damaged.copy")
	f.expectStart("right", "--copy damaged.copy", "", "the file is damaged")
	f.expectStart("right", "--copy brief.copy", "", "its --max-age is 2s")
	if serving("one", address) != 0 {
		f.Fatal("the program has survived its command")
	}
	f.start("%s", web)
	f.start("%s", f.withCopy("right", "agent secrets", "--copy job.copy --once --ephemeral --file password=shop/db:password"))
	f.awaitServing("one", address)
	f.awaitFiles("one", "password")

	for _, n := range f.Nodes { // a node that accepts connections, and never responds
		n.Start(f.T)
		n.Pause()
	}
	began := time.Now()
	f.expectStart("right", "--copy job.copy --timeout 3s", "one", "using the copy")
	f.Logf("with nodes that hang, the start has taken %s", time.Since(began))
	for _, n := range f.Nodes {
		n.Resume()
	}
	for _, n := range f.Nodes {
		f.WaitReady(f.T, n)
	}

	f.store("update", "two")
	f.awaitServing("two", address)
	f.expectNoAllClear("copy for")
	f.Log(f.warder("rotation status shop/db"))
	// A node of the last release refuses this command from a newer client.
	destroy := exec.Command(f.Nodes[0].Program, "credential", "destroy", "shop/db", "1", "--yes", "--context", f.ContextFile())
	if out, err := destroy.CombinedOutput(); err != nil {
		f.Fatalf("%v: %s", err, out)
	}
	f.expectStart("right", "--copy job.copy", "two", "")

	f.warder("identity revoke workload:shop/web --yes")
	f.expectStart("right", "--copy job.copy", "", "deleted the copy job.copy")
	testcluster.Eventually(f.T, "the running command has deleted its copy", time.Minute, func() error {
		if _, err := os.Stat(f.path("web.copy")); err == nil {
			return os.ErrExist
		}
		return nil
	})
	f.stopNodes()
	f.expectStart("right", "--copy job.copy", "", "deleted after a refusal")
}
