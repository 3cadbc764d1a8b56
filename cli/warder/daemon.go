//go:build cgo

package main

import (
	"context"

	"warder/cli"
	"warder/daemon"
	"warder/hsm/pkcs11"
)

// withDaemon adds the daemon's entry points to env.
func withDaemon(env cli.Env) cli.Env {
	// The daemon starts this program again as the process that loads the HSM's PKCS#11 library. It starts /proc/self/exe, so that an
	// upgrade that replaces the program file does not affect a running node.
	program := daemon.Program{Stdout: env.Stdout, Stderr: env.Stderr, Version: env.Version, HSMChild: []string{"/proc/self/exe", "hsm-module"}}
	program.OpenKMS = openKMS
	env.Server = func(ctx context.Context, args []string) int { return daemon.Main(ctx, args, program) }
	env.ServerHelp = daemon.Help()
	env.HSMChild = pkcs11.ServeChild
	env.HSM = tokens{child: program.HSMChild}
	env.CheckBrokers, env.CheckProfile = daemon.CheckBrokerProfiles, daemon.CheckProfile
	env.FindNarrowed = daemon.FindNarrowed
	env.OfflineBackups = daemon.OfflineBackups{}
	return env
}
