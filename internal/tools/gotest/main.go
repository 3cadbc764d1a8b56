// Gotest runs `go test -vet=off` with its arguments. After a failure, it ends with a summary that names each failed test, its message and the
// command that repeats it. With -costs as its first argument, it also lists the packages that have taken the most CPU time.
//
// With "-marked NAME" as its first arguments, it runs only the tests that have the line "//suite:NAME" in their comment, and with
// "-unmarked NAME" only the others. A build tag would cover a whole file, and a package for each suite would link another test binary.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
)

func main() {
	var err error
	switch args := os.Args[1:]; {
	case slices.Index(args, measureTool) == 0:
		err = runTool(args[1:])
	case slices.Index(args, measureTest) == 0:
		err = runTest(args[1:])
	case slices.Index(args, "-costs") == 0:
		err = run(args[1:], true)
	default:
		err = run(args, false)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() { // the program has said why
		os.Exit(exit.ExitCode())
	} else if err != nil {
		fmt.Fprintln(os.Stderr, "go test:", err)
		os.Exit(1)
	}
}

func run(args []string, withCosts bool) error {
	args, err := applyMarks(os.DirFS("."), args)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	command := exec.Command("go", append([]string{"test", "-json", "-fullpath", "-vet=off"}, args...)...)
	command.Args = slices.Insert(command.Args, 2, "-toolexec", `"`+self+`" `+measureTool)
	command.Env = append(os.Environ(), programsEnv+"="+programsFolder(args), costsEnv+"=")
	command.Stderr = os.Stderr
	events, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	var costs *os.File
	if withCosts {
		if costs, err = measureCosts(command, self); err != nil {
			return err
		}
		defer func() { _, _ = costs.Close(), os.Remove(costs.Name()) }() // only a temporary file
	}
	if err := command.Start(); err != nil {
		return err
	}
	failures, counts := readEvents(events, os.Stdout, slices.Contains(args, "-v"))
	err = command.Wait()
	if withCosts {
		printCosts(os.Stdout, costs, cpuTime(command.ProcessState))
	}
	printSummary(os.Stdout, failures, args)
	if err == nil && counts["run"] == 0 {
		return errors.New("no test has run; check the names in RUN or -run")
	}
	if err == nil {
		fmt.Printf("tests: %d passed, %d skipped\n", counts["pass"], counts["skip"])
	}
	return err
}
