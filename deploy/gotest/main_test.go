package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

// TestMain lets the test binary act as the program.
func TestMain(m *testing.M) {
	if os.Getenv("RUN_GOTEST") != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

// sampleModule returns a function that runs a command in a copy of testdata/failing.txtar. It returns the last 38 lines, because make
// adds up to two, and reports whether the command succeeded.
func sampleModule(t *testing.T) func(name string, args ...string) (string, bool) {
	t.Parallel()
	dir := t.TempDir()
	archive, err := txtar.ParseFile("testdata/failing.txtar")
	if err == nil {
		err = txtar.Write(archive, dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	return func(name string, args ...string) (string, bool) {
		command := exec.CommandContext(t.Context(), name, args...)
		command.Dir, command.Env = dir, append(os.Environ(), "RUN_GOTEST=1", "WARDER_SEED=7")
		out, err := command.CombinedOutput()
		lines := strings.Split(string(out), "\n")
		return strings.Join(lines[max(0, len(lines)-39):], "\n"), err == nil
	}
}

func expect(t *testing.T, output string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(output, want) {
			t.Errorf("%q is missing in:\n%s", want, output)
		}
	}
}

func TestSummaryNamesEachFailure(t *testing.T) {
	run := sampleModule(t)
	tail, passed := run(os.Args[0], "-vet=off", "-short", "-tags", "e2e", "./mixed", "./broken", "./panics")
	_, summary, _ := strings.Cut(tail, "\n4 failed:\n")
	expect(t, summary, "FAIL warder/mixed TestNoisy\n", "got 1, want 2\n", "FAIL warder/mixed TestTable/it's_(bad)\n", "the row is wrong\n",
		"FAIL warder/broken\n", "undefined: missing", "FAIL warder/panics TestPanics\n", "panic: in a goroutine",
		"repeat: WARDER_SEED=7 go test -count=1 -short -tags e2e -run '^TestNoisy$' warder/mixed\n")
	if passed || summary == "" {
		t.Fatalf("passed: %v\n%s", passed, tail)
	}

	_, command, _ := strings.Cut(summary, "the row is wrong\n    repeat: ")
	command, _, _ = strings.Cut(command, "\n")
	if again, _ := run("sh", "-c", command); !strings.Contains(again, "the row is wrong") || strings.Contains(again, "TestNoisy") {
		t.Errorf("%s did not repeat exactly its test:\n%s", command, again)
	}
}

func TestSummaryNamesATestThatHangs(t *testing.T) {
	tail, _ := sampleModule(t)(os.Args[0], "-vet=off", "-timeout=2s", "./hangs")
	expect(t, tail, "1 failed:\nFAIL warder/hangs TestHangs\n    panic: test timed out")
}

func TestSummaryOfManyFailuresFits(t *testing.T) {
	tail, _ := sampleModule(t)(os.Args[0], "-vet=off", "./many")
	for i := range 100 {
		expect(t, tail, fmt.Sprintf("TestMany/row%d ", i), fmt.Sprintf("message %d.", i), fmt.Sprintf("'^TestMany$/^row%d$'", i))
	}
}

func TestSuccessPrintsOnlyPackages(t *testing.T) {
	if tail, passed := sampleModule(t)(os.Args[0], "-vet=off", "./fine"); !passed || !strings.HasPrefix(tail, "ok  \twarder/fine") || strings.Count(tail, "\n") != 1 {
		t.Errorf("passed: %v\n%s", passed, tail)
	}
}

func TestRunWithoutAnyTestFails(t *testing.T) {
	if tail, passed := sampleModule(t)(os.Args[0], "-vet=off", "-run", "TestTypo", "./fine"); passed || !strings.Contains(tail, "no test has run") {
		t.Errorf("passed: %v\n%s", passed, tail)
	}
}
