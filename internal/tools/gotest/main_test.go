package main

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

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
		command.Dir, command.Env = dir, append(os.Environ(), "RUN_GOTEST=1", "WARDER_SEED=7", programsEnv+"="+dir+"/.programs")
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
	tail, passed := run(os.Args[0], "-costs", "-short", "-tags", "e2e", "./mixed", "./broken", "./panics")
	_, summary, _ := strings.Cut(tail, "\n4 failed:\n")
	expect(t, summary, "FAIL warder/mixed TestNoisy\n", "got 1, want 2\n", "FAIL warder/mixed TestTable/it's_(bad)\n", "the row is wrong\n",
		"FAIL warder/broken\n", "undefined: missing", "FAIL warder/panics TestPanics\n", "panic: in a goroutine",
		"repeat: WARDER_SEED=7 go test -count=1 -short -tags e2e -run '^TestNoisy$' warder/mixed\n")
	if passed || summary == "" {
		t.Fatalf("passed: %v\n%s", passed, tail)
	}

	_, command, _ := strings.Cut(summary, "the row is wrong\n    repeat: ")
	command, _, _ = strings.Cut(command, "\n")
	if again, _ := run("sh", "-c", command+" -vet=off"); !strings.Contains(again, "the row is wrong") || strings.Contains(again, "TestNoisy") {
		t.Errorf("%s did not repeat exactly its test:\n%s", command, again)
	}
}

// A stall could make a real timeout pass before its test begins. So the events are recorded: go test -json -timeout=2s ./hangs
func TestSummaryNamesATestThatHangs(t *testing.T) {
	events, err := os.Open("testdata/hangs.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer events.Close()
	var out strings.Builder
	failures, _ := readEvents(events, &out, false)
	printSummary(&out, failures, nil)
	expect(t, out.String(), "1 failed:\nFAIL warder/hangs TestHangs\n    panic: test timed out")
}

func TestSummaryOfManyFailuresFits(t *testing.T) {
	tail, _ := sampleModule(t)(os.Args[0], "./many")
	for i := range 100 {
		expect(t, tail, fmt.Sprintf("TestMany/row%d ", i), fmt.Sprintf("message %d.", i), fmt.Sprintf("'^TestMany$/^row%d$'", i))
	}
}

func TestSuccessPrintsOnlyPackagesAndCosts(t *testing.T) {
	want := regexp.MustCompile(`^ok  \twarder/fine.*\n\n  CPU s.*\n[ \d.]+fine\n.*\(1\)\n.*total.*\ntests: 1 passed, 0 skipped\n$`)
	if tail, passed := sampleModule(t)(os.Args[0], "-costs", "-count=1", "./fine"); !passed || !want.MatchString(tail) {
		t.Errorf("passed: %v\n%s", passed, tail)
	}
}

func TestProgramIsLinkedAgainOnlyAfterAChange(t *testing.T) {
	run := sampleModule(t)
	run(os.Args[0], "-count=1", "./fine")
	// A script takes the place of the kept program, and shows that it is used.
	run("sh", "-c", `for kept in .programs/*/warder/fine.test/*; do printf '#!/bin/sh\necho kept; exit 1' >"$kept"; done`)
	if tail, passed := run(os.Args[0], "-count=1", "./fine"); passed || !strings.Contains(tail, "kept\n") {
		t.Errorf("the program was linked again:\n%s", tail)
	}

	run("sed", "-i", `s/t.Log("quiet")/t.Error("changed")/`, "fine/fine_test.go")
	tail, _ := run(os.Args[0], "-count=1", "./fine")
	expect(t, tail, "FAIL warder/fine TestFine\n", "changed")
	if files, _ := run("sh", "-c", "find .programs -type f | wc -l"); strings.TrimSpace(files) != "1" {
		t.Errorf("%s programs are kept, want only the latest", files)
	}
}

func TestCostsListTheTenDearestPackages(t *testing.T) {
	var records, out strings.Builder
	for i := range time.Duration(12) {
		fmt.Fprintf(&records, "%d 0 \"p%d\"\n0 %d \"p%[2]d\"\n", time.Second, i, i*time.Second)
	}
	printCosts(&out, strings.NewReader(records.String()), 90*time.Second)
	expect(t, strings.Join(strings.Fields(out.String()), " "), "run 12.0 1.0 11.0 p11 11.0", " p2 78.0 12.0 66.0 all", "(12) 90.0 total")
}

func TestRunWithoutAnyTestFails(t *testing.T) {
	if tail, passed := sampleModule(t)(os.Args[0], "-run", "TestTypo", "./fine"); passed || !strings.Contains(tail, "no test has run") {
		t.Errorf("passed: %v\n%s", passed, tail)
	}
}
