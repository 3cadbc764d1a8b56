package daemon

import (
	"context"
	"log/slog"
	"os"
	"time"

	archivestorage "warder/api/archive/storage"
	"warder/daemon/core/backup"
	"warder/daemon/core/config"
	"warder/daemon/core/feature"
	"warder/hsm/hsmtest"
	"warder/keystore/kv"
)

// WithTestLog returns a program whose node uses wrap(log) instead of its connection to the replicated log. The node's software token
// uses known RSA keys, because generating them takes longer than most tests.
func WithTestLog(program Program, wrap func(kv.Log) kv.Log) Program {
	program.NewRSAKey = hsmtest.NewRSAKey
	program.wrapLog = wrap
	if program.Clock != nil { // the test advances the clocks of all nodes together
		program.memberClockSkew = 100 * 365 * 24 * time.Hour
	}
	return program
}

// Hardware returns functions that open and close the HSM of a node that does not belong to a cluster yet.
func Hardware(cfg config.Config, program Program) (open func(context.Context) error, end func() error) {
	h := newLocalHSM(cfg, program, slog.New(slog.DiscardHandler))
	return func(ctx context.Context) error { _, err := h.open(ctx); return err }, h.close
}

// WithTestDestination returns a program whose node writes its backups to wrap(destination).
func WithTestDestination(program Program, wrap func(archivestorage.Store) archivestorage.Store) Program {
	program.wrapDestination = wrap
	return program
}

// WithConfigFile returns a program whose node reads the file after each signal on hangups.
func WithConfigFile(program Program, path string, hangups <-chan os.Signal) Program {
	program.configFile, program.hangups = path, hangups
	return program
}

// Feature is a feature that a test adds to a node.
type Feature struct {
	Name    string
	New     func(*feature.Node) feature.Parts
	Restore []backup.RevocationFinder
}

// WithFeatures returns a program whose node also has the given features.
func WithFeatures(program Program, more ...Feature) Program {
	program.moreRestores = feature.Restores{}
	for _, f := range more {
		program.moreRestores[f.Name] = f.Restore
	}
	program.moreParts = func(n *feature.Node) (all []feature.Parts) {
		for _, f := range more {
			parts := f.New(n)
			parts.Name = f.Name
			all = append(all, parts)
		}
		return all
	}
	return program
}
