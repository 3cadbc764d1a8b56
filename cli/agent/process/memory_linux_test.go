package process_test

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"warder/cli/agent/process"
	"warder/internal/testkit/deadline"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func dumpSettings() string {
	var limit unix.Rlimit
	check(unix.Getrlimit(unix.RLIMIT_CORE, &limit))
	dumpable, err := unix.PrctlRetInt(unix.PR_GET_DUMPABLE, 0, 0, 0, 0)
	check(err)
	return fmt.Sprintln(dumpable, limit)
}

func TestMain(m *testing.M) {
	switch os.Args[len(os.Args)-1] {
	case "program":
		fmt.Print(dumpSettings())
	case "warder":
		check(process.ProtectMemory())
		ofProgram, err := exec.Command("/proc/self/exe", "program").Output()
		check(err)
		fmt.Print(dumpSettings(), string(ofProgram))
		_, _ = io.Copy(io.Discard, os.Stdin)
	default:
		m.Run()
	}
}

func TestProtectedProcessIsFoundAndItsProgramIsUnchanged(t *testing.T) {
	mark := "WARDER_EXEC_RUN=" + rand.Text()
	warder := deadline.Command(t, "/proc/self/exe", "warder")
	warder.Env = append(os.Environ(), mark)
	stdin, err := warder.StdinPipe()
	check(err)
	stdout, err := warder.StdoutPipe()
	check(err)
	check(warder.Start())
	lines := bufio.NewReader(stdout)
	for _, want := range []string{"0" + dumpSettings()[1:], dumpSettings()} {
		if got, _ := lines.ReadString('\n'); got != want {
			t.Errorf("dumpable and RLIMIT_CORE: got %q, want %q", got, want)
		}
	}

	runtime.LockOSThread() // the thread gives up root's capabilities, and ends with the test
	check(unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &new([2]unix.CapUserData)[0]))
	if !process.AnyHas(mark) || process.AnyHas(mark+"2") {
		t.Error("the process must be found by its variable, and by no other")
	}
	check(stdin.Close())
	check(warder.Wait())
	if process.AnyHas(mark) {
		t.Error("the process is found after its end")
	}
}
