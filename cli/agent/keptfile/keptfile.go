// Package keptfile keeps a copy of a document that the nodes publish, for "warder agent crl" and "warder feed trust".
package keptfile

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"time"

	"warder/api/client"
	"warder/cli/agent/host"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/internal/wait"
)

// Keeper fetches public documents, and keeps them in files.
type Keeper struct {
	*host.Host
	// Client needs no certificate.
	Client *client.Client
	// FollowAuthority updates the file with the cluster's CA when that is due.
	FollowAuthority func(context.Context)
}

// Fetch returns a document that the nodes publish.
func (k Keeper) Fetch(ctx context.Context, path string) ([]byte, error) {
	document, err := k.Client.Fetch(ctx, path, nil)
	if err != nil {
		return nil, failure.New("check the name, and that a node is ready", "%w", err)
	}
	return document, nil
}

// File is a copy of a public document that a command keeps up to date.
type File struct {
	Path, Hook string
	Refresh    time.Duration
	Once       bool
	// Also updates a second file after each fetch, and reports whether it has changed. It is optional.
	Also func(context.Context) (changed bool, err error)
	// IsOutdated is a cheap check that ends a pause early. It is optional, and runs 60 times in Refresh, but at most once a second.
	IsOutdated func(context.Context) bool
}

// Keep replaces the file in one step whenever fetch returns another content, until ctx ends. fetch gets the current content.
// After an error, the file stays as it is, unless fetch also returns a content. An error ends the command only if there is no file yet.
func (k Keeper) Keep(ctx context.Context, file File, fetch func(ctx context.Context, old []byte) ([]byte, error)) error {
	if file.Refresh < time.Second {
		return failure.New("give at least 1s", "--refresh %s is too short", file.Refresh)
	}
	mustRunHook := true // also at the start, because an earlier run may have ended between the two steps
	// The first pause is random, so that agents that start together do not run their hooks together.
	for pause := file.Refresh - rand.N(file.Refresh); ; pause = file.Refresh { //nolint:gosec // it only spreads the requests
		k.FollowAuthority(ctx)
		old, missing := os.ReadFile(file.Path)
		content, err := fetch(ctx, old)
		var incomplete error
		if content != nil && missing == nil {
			incomplete, err = err, nil
		}
		if err == nil && file.Also != nil {
			changed, failed := file.Also(ctx)
			mustRunHook = mustRunHook || changed
			if incomplete == nil {
				incomplete = failed
			}
		}
		if err == nil && !bytes.Equal(content, old) {
			err, mustRunHook = certfile.WriteShared(file.Path, content, 0o644), true
		}
		if err != nil && (file.Once || missing != nil) {
			return err
		}
		if err == nil && mustRunHook {
			if err = k.RunShell(ctx, file.Hook); err != nil {
				err = failure.New("correct the --exec command", "%s is up to date, but the --exec command failed: %w", file.Path, err)
			}
			mustRunHook = err != nil
		}
		if err == nil {
			err = incomplete
		}
		if file.Once {
			return err
		} else if err != nil && ctx.Err() == nil {
			k.Noticef("%s; next attempt in %s", failure.Summary(err), pause.Round(time.Second))
		}
		k.NotifyReady()
		file.pause(ctx, pause)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // a signal is the normal end
		}
	}
}

func (file *File) pause(ctx context.Context, length time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	for wait.Sleep(ctx, max(time.Second, file.Refresh/60)) == nil {
		if file.IsOutdated != nil && file.IsOutdated(ctx) {
			return
		}
	}
}
