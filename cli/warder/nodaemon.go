//go:build !cgo

package main

import "warder/cli"

// withDaemon adds no daemon, because only a program with cgo can load an HSM's PKCS#11 library.
func withDaemon(env cli.Env) cli.Env {
	env.ServerHelp = "This static build of warder has no server. Install the complete program to run a node.\n"
	return env
}
