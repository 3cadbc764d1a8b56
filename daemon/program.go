package daemon

import (
	"crypto/rsa"
	"io"
	"os"
	"time"

	archivestorage "warder/api/archive/storage"
	"warder/daemon/core/feature"
	"warder/keystore/kv"
)

// Program describes the process that the daemon runs in.
type Program struct {
	Stdout, Stderr io.Writer
	Version        string
	// HSMChild is the command, with its arguments, that starts this program as the process that loads the HSM's library.
	HSMChild []string
	// Clock is the node's wall clock. The default is time.Now. End-to-end tests use it to make the clock wrong.
	Clock func() time.Time
	// NewRSAKey creates the RSA keys of a development node's software token. The default generates them, which is slow for tests.
	NewRSAKey func() (*rsa.PrivateKey, error)

	// configFile is read again after each signal on hangups. Main sets both.
	configFile string
	hangups    <-chan os.Signal
	// moreParts and moreRestores add features, for tests. Both may be nil.
	moreParts    func(*feature.Node) []feature.Parts
	moreRestores feature.Restores
	// wrapLog wraps the connection to the replicated log, if it is not nil. Tests use it to make changes fail.
	wrapLog func(kv.Log) kv.Log
	// wrapDestination lets tests inject faults into the destination of backups.
	wrapDestination func(archivestorage.Store) archivestorage.Store
	// memberClockSkew replaces the allowed difference between the members' clocks, if it is not 0. Tests use it to advance all clocks
	// at once. Each node would otherwise distrust its clock for seconds after each step.
	memberClockSkew time.Duration
}
