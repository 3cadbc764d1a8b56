// Gotest runs `go test` with its arguments. After a failure, it ends with a summary that names each failed test, its message and the
// command that repeats it.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "go test:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	command := exec.Command("go", append([]string{"test", "-json", "-fullpath"}, args...)...)
	command.Stderr = os.Stderr
	events, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	failures, started := readEvents(events, os.Stdout, slices.Contains(args, "-v"))
	err = command.Wait()
	printSummary(os.Stdout, failures, args)
	if err == nil && started == 0 {
		return errors.New("no test has run; check the names in RUN or -run")
	}
	return err
}
