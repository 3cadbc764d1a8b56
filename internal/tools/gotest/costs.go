package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// The go command starts its tools and the test programs through this program, with one of these words before their command lines.
const (
	measureTool = "measure-tool"
	measureTest = "measure-test"
)

// costsEnv names the file that gets a line for each link and each run: the two CPU times in nanoseconds, and the package.
const costsEnv = "GOTEST_COSTS"

// cost is CPU time, with that of child processes.
type cost struct{ link, run time.Duration }

func (c cost) sum() time.Duration { return c.link + c.run }

func cpuTime(process *os.ProcessState) time.Duration {
	return process.UserTime() + process.SystemTime()
}

// measureCosts makes a command `go test` record its costs in a new file.
func measureCosts(goTest *exec.Cmd, self string) (*os.File, error) {
	file, err := os.CreateTemp("", "gotest-costs-")
	if err != nil {
		return nil, err
	}
	goTest.Args = slices.Insert(goTest.Args, 2, "-exec", `"`+self+`" `+measureTest)
	goTest.Env = append(goTest.Env, costsEnv+"="+file.Name())
	return file, nil
}

// runTool runs one of Go's tools, and records the cost if it links a test program.
func runTool(args []string) error {
	pkg, isTest := strings.CutSuffix(os.Getenv("TOOLEXEC_IMPORTPATH"), ".test")
	if !isTest || filepath.Base(args[0]) != "link" {
		_, err := runProgram(args)
		return err
	}
	used, err := linkOrReuse(pkg, args)
	if err != nil || os.Getenv(costsEnv) == "" {
		return err
	}
	return recordCost(strings.TrimPrefix(pkg, module+"/"), cost{link: used})
}

// runTest runs a test program in its package's folder, and records the cost.
func runTest(args []string) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	// Go caches a result only if it finds this log of the test's inputs, but does not ask for the log under -exec.
	used, err := runProgram(slices.Insert(args, 1, "-test.testlogfile="+filepath.Join(filepath.Dir(args[0]), "testlog.txt")))
	return errors.Join(err, recordCost(dir, cost{run: used}))
}

func runProgram(args []string) (used time.Duration, err error) {
	command := exec.Command(args[0], args[1:]...)
	command.Stdin, command.Stdout, command.Stderr = os.Stdin, os.Stdout, os.Stderr
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGQUIT, syscall.SIGTERM) // Go ends a hanging test with SIGQUIT
	if err := command.Start(); err != nil {
		return 0, err
	}
	go func() { _ = command.Process.Signal(<-signals) }() // fails only if the program has ended
	err = command.Wait()
	return cpuTime(command.ProcessState), err
}

func recordCost(pkg string, c cost) error {
	file, err := os.OpenFile(os.Getenv(costsEnv), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "%d %d %q\n", c.link, c.run, pkg)
	return errors.Join(err, file.Close())
}

// printCosts prints the ten dearest packages. The total is the CPU time of the whole go command.
func printCosts(out io.Writer, records io.Reader, total time.Duration) {
	root, _ := os.Getwd() // without it, the table has whole paths
	costs := map[string]cost{}
	var all cost
	for {
		var c cost
		var pkg string
		if _, err := fmt.Fscanf(records, "%d %d %q\n", &c.link, &c.run, &pkg); err != nil {
			break
		}
		pkg = strings.TrimPrefix(pkg, root+"/")
		costs[pkg] = cost{costs[pkg].link + c.link, costs[pkg].run + c.run}
		all = cost{all.link + c.link, all.run + c.run}
	}
	row := func(c cost, name string) {
		fmt.Fprintf(out, "%7.1f %7.1f %7.1f  %s\n", c.sum().Seconds(), c.link.Seconds(), c.run.Seconds(), name)
	}
	dearest := slices.SortedFunc(maps.Keys(costs), func(a, b string) int { return cmp.Compare(costs[b].sum(), costs[a].sum()) })
	fmt.Fprintln(out, "\n  CPU s    link     run")
	for _, pkg := range dearest[:min(10, len(dearest))] {
		row(costs[pkg], pkg)
	}
	row(all, fmt.Sprintf("all packages without a cached result (%d)", len(costs)))
	fmt.Fprintf(out, "%7.1f %16s total, with the compiler and the go command\n", total.Seconds(), "")
}
