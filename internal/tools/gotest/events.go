package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// event is a line of `go test -json`; see `go doc test2json`.
type event struct {
	Action, Package, Test, Output string
	ImportPath, FailedBuild       string
}

// failure is a failed test. If test is empty, the package failed outside its tests.
type failure struct {
	pkg, test string
	output    []string
}

// readEvents prints each package's result and each failed test's output, or all output if verbose is set. It returns the
// failures, and how often each action has occurred for a test, without subtests.
func readEvents(events io.Reader, out io.Writer, verbose bool) (failures []failure, counts map[string]int) {
	counts = map[string]int{}
	running := map[string]map[string][]string{} // package -> test that has not ended -> its output
	fail := func(pkg, test string) {
		output := running[pkg][test]
		if !verbose {
			fmt.Fprint(out, strings.Join(output, ""))
		}
		failures = addFailure(failures, failure{pkg, test, output})
	}
	for lines := bufio.NewReader(events); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return failures, counts
		}
		var e event
		if json.Unmarshal(line, &e) != nil {
			fmt.Fprintf(out, "%s", line)
			continue
		}
		pkg := cmp.Or(e.Package, e.ImportPath)
		if running[pkg] == nil {
			running[pkg] = map[string][]string{}
		}
		tests := running[pkg]
		if e.Test != "" && !strings.Contains(e.Test, "/") {
			counts[e.Action]++
		}
		switch e.Action {
		case "run":
			tests[e.Test] = nil
		case "output", "build-output":
			if verbose || e.Test == "" && strings.HasPrefix(e.Output, "ok  \t") {
				fmt.Fprint(out, e.Output)
			}
			if !strings.HasPrefix(e.Output, "=== ") {
				tests[e.Test] = append(tests[e.Test], e.Output)
			}
		case "pass", "skip":
			delete(tests, e.Test)
		case "fail":
			if e.Test == "" {
				failUnfinished(tests, running[e.FailedBuild][""], func(test string) { fail(pkg, test) })
			}
			fail(pkg, e.Test)
			delete(tests, e.Test)
		}
	}
}

// failUnfinished reports the tests that were running when their package ended, as after a timeout. A test without output of its own
// only waited for its turn, unless the message of the timeout lists it.
func failUnfinished(tests map[string][]string, buildOutput []string, fail func(test string)) {
	tests[""] = append(slices.Clone(buildOutput), tests[""]...)
	all := strings.Join(slices.Concat(slices.Collect(maps.Values(tests))...), "")
	for _, test := range slices.Sorted(maps.Keys(tests)) {
		timedOut := strings.Contains(all, "\t\t"+test+" (")
		if timedOut {
			tests[test] = append(tests[test], "panic: test timed out\n")
		}
		if test != "" && (timedOut || crash(tests[test]) != "") {
			fail(test)
		}
	}
}

// addFailure leaves out a test or package that failed only because one of its own tests did, and a test's repeated failures.
func addFailure(failures []failure, next failure) []failure {
	for _, earlier := range failures {
		contains := next.test == "" || strings.HasPrefix(earlier.test, next.test+"/")
		if earlier.pkg == next.pkg && (earlier.test == next.test || contains && !next.hasOwnError()) {
			return failures
		}
	}
	return append(failures, next)
}
