// Package crl is "warder agent crl". It keeps the revocation lists of device CAs in one file.
package crl

import (
	"context"
	"slices"

	"warder/cli/agent/keptfile"
)

// Config names the CAs and the files.
type Config struct {
	Keeper keptfile.Keeper
	// File gets the lists.
	File keptfile.File
	// CAs are the names of the device CAs. Namespace is the default for those without one.
	CAs       []string
	Namespace string
	// CAFile gets the certificates of the CAs, unless it is empty.
	CAFile string
	// RootLists are files with the lists of the CAs above them.
	RootLists []string
}

// Run keeps the files up to date until ctx ends.
func Run(ctx context.Context, config Config) error {
	var known issuers
	file := config.File
	if config.CAFile != "" {
		file.Also = func(ctx context.Context) (bool, error) { return updateChains(ctx, config, known, config.CAFile) }
	}
	file.IsOutdated = func(ctx context.Context) bool {
		return slices.ContainsFunc(findIssuers(ctx, config).names, func(name string) bool { return !slices.Contains(known.names, name) })
	}
	return config.Keeper.Keep(ctx, file, func(ctx context.Context, old []byte) ([]byte, error) {
		known = findIssuers(ctx, config)
		return updateLists(ctx, config, known, file.Path, old, config.RootLists)
	})
}
