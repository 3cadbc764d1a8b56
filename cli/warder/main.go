// Command warder is the whole of Warder in one binary: the daemon and its command line.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"warder/cli"
	"warder/daemon"
	"warder/hsm/pkcs11"
	"warder/internal/version"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := cli.Run(ctx, cli.Env{
		Args: os.Args[1:], Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, Version: version.Release,
		Server: serve, ServerHelp: daemon.Help(), HSMChild: pkcs11.ServeChild, CheckBrokers: daemon.CheckBrokerProfiles,
	})
	stop()
	os.Exit(code)
}

// serve runs the daemon. The daemon starts this program again as the process that loads the HSM's PKCS#11 library. It starts
// /proc/self/exe, so that an upgrade that replaces the program file does not affect a running node.
func serve(ctx context.Context, args []string) int {
	return daemon.Main(ctx, args, daemon.Program{
		Stdout: os.Stdout, Stderr: os.Stderr, Version: version.Release, HSMChild: []string{"/proc/self/exe", "hsm-module"},
	})
}
