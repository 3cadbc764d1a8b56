package session

import (
	"bytes"
	"cmp"
	"context"
	"math/rand/v2"
	"os"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
)

// DialAnonymously returns a client without a certificate, for what the nodes publish.
func (sess *Session) DialAnonymously() (*Client, error) {
	s, err := sess.ReadSettings()
	if err != nil {
		return nil, err
	}
	s.Certificate, s.Key = "", ""
	config, err := sess.ConfigWithoutToken(s)
	if err != nil {
		return nil, err
	}
	config.CAFile = s.CA // it may change while a command keeps running
	return sess.NewClient(s, config)
}

// FetchPublic returns a document that the nodes publish.
func (c *Client) FetchPublic(ctx context.Context, path string) ([]byte, error) {
	document, err := c.Fetch(ctx, path, nil)
	if err != nil {
		return nil, failure.New("check the name, and that a node is ready", "%w", err)
	}
	return document, nil
}

// KeptFile is a copy of a public document that a command keeps up to date.
type KeptFile struct {
	Path, Hook string
	Refresh    time.Duration
	Once       bool
	// Also updates a second file after each fetch, and reports whether it has changed. It is optional.
	Also func(context.Context) (changed bool, err error)
	// IsOutdated is a cheap check that ends a pause early. It is optional, and runs 60 times in Refresh, but at most once a second.
	IsOutdated func(context.Context) bool
}

// AddFlags adds --exec and --refresh.
func (k *KeptFile) AddFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&k.Hook, "exec", "", "shell command to run after each change of the file")
	command.DurationVar(cmd.Flags(), &k.Refresh, "refresh", time.Minute, "time between two requests, at least 1s")
}

// Keep replaces the file in one step whenever fetch returns another content, until the command ends. fetch gets the current content.
// After an error, the file stays as it is, unless fetch also returns a content. An error ends the command only if there is no file yet.
func (c *Client) Keep(k KeptFile, fetch func(ctx context.Context, old []byte) ([]byte, error)) error {
	if k.Refresh < time.Second {
		return failure.New("give at least 1s", "--refresh %s is too short", k.Refresh)
	}
	ctx, mustRunHook := c.Context(), true // also at the start, because an earlier run may have ended between the two steps
	// The first pause is random, so that agents that start together do not run their hooks together.
	for pause := k.Refresh - rand.N(k.Refresh); ; pause = k.Refresh {
		c.followAuthority(ctx)
		old, missing := os.ReadFile(k.Path)
		content, err := fetch(ctx, old)
		var incomplete error
		if content != nil && missing == nil {
			incomplete, err = err, nil
		}
		if err == nil && k.Also != nil {
			changed, failed := k.Also(ctx)
			incomplete, mustRunHook = cmp.Or(incomplete, failed), mustRunHook || changed
		}
		if err == nil && !bytes.Equal(content, old) {
			err, mustRunHook = certfile.WriteShared(k.Path, content, 0o644), true
		}
		if err != nil && (k.Once || missing != nil) {
			return err
		}
		if err == nil && mustRunHook {
			if err = c.RunShell(ctx, k.Hook); err != nil {
				err = failure.New("correct the --exec command", "%s is up to date, but the --exec command failed: %w", k.Path, err)
			}
			mustRunHook = err != nil
		}
		if err = cmp.Or(err, incomplete); k.Once {
			return err
		} else if err != nil && ctx.Err() == nil {
			c.Noticef("%s; next attempt in %s", failure.Summary(err), pause.Round(time.Second))
		}
		c.notifySystemd("READY=1")
		k.wait(ctx, pause)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // a signal is the normal end
		}
	}
}

func (k *KeptFile) wait(ctx context.Context, pause time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, pause)
	defer cancel()
	for Sleep(ctx, max(time.Second, k.Refresh/60)) == nil {
		if k.IsOutdated != nil && k.IsOutdated(ctx) {
			return
		}
	}
}

// followAuthority updates the CA file in its last years. A client without a certificate has no renewal that would do that.
func (c *Client) followAuthority(ctx context.Context) {
	if due, ok := certfile.CAUpdateDueAt(c.Settings.CA); ok && time.Now().After(due) {
		if roots, err := c.Fetch(ctx, "/authority/ca.pem", nil); err == nil { // the caller's own request reports a node that does not answer
			c.updateCAFile(c.Settings.CA, roots)
		}
	}
}
