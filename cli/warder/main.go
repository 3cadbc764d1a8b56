// Command warder is the whole of Warder in one binary: the daemon and its command line.
//
// With CGO_ENABLED=0 the binary is static, and contains everything except the daemon.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"warder/cli"
	"warder/cli/agent/process"
	"warder/internal/gctuning"
	"warder/internal/version"
)

func main() {
	if err := process.ProtectMemory(); err != nil { // nearly every command holds a private key or a secret
		fmt.Fprintln(os.Stderr, "warder: a core dump of this process could contain secrets: permit prctl in its sandbox:", err)
	}
	if err := process.LeaveProcessOne(); err != nil {
		fmt.Fprintln(os.Stderr, "warder: programs may be unable to log to /proc/1/fd/1; run an init as the container's first process:", err)
	}
	gctuning.RespectContainerLimit()
	if os.Getenv("GOGC") == "" {
		gctuning.Start(heapBudget())
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := cli.Run(ctx, withDaemon(cli.Env{
		Args: os.Args[1:], Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, LookupEnv: os.LookupEnv,
		Exit: os.Exit, Version: version.Release,
	}))
	stop()
	os.Exit(code)
}

// heapBudget returns the size in bytes to which the heap may grow under load. docs/reference/performance.md has the resulting memory.
func heapBudget() uint64 {
	if len(os.Args) > 2 && slices.Equal(os.Args[1:3], []string{"agent", "vault"}) { // one endpoint serves many programs
		return 32 << 20
	}
	runsBesideAProgram := func(word string) bool { return word == "agent" || word == "exec" || word == "hsm-module" }
	if slices.ContainsFunc(os.Args, runsBesideAProgram) {
		return 11 << 20
	}
	return 64 << 20
}
