package session

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/agent/keptfile"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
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

// FileKeeper returns the client as an agent uses it that keeps a public document in a file.
func (c *Client) FileKeeper() keptfile.Keeper {
	return keptfile.Keeper{Host: c.Host(), Client: c.Client, FollowAuthority: c.followAuthority}
}

// AddKeptFileFlags adds --exec and --refresh.
func AddKeptFileFlags(cmd *cobra.Command, k *keptfile.File) {
	cmd.Flags().StringVar(&k.Hook, "exec", "", "shell command to run after each change of the file")
	command.DurationVar(cmd.Flags(), &k.Refresh, "refresh", time.Minute, "time between two requests, at least 1s")
}

// followAuthority updates the CA file in its last years. A client without a certificate has no renewal that would do that.
func (c *Client) followAuthority(ctx context.Context) {
	if due, ok := certfile.CAUpdateDueAt(c.Settings.CA); ok && time.Now().After(due) {
		if roots, err := c.Fetch(ctx, "/authority/ca.pem", nil); err == nil { // the caller's own request reports a node that does not answer
			c.updateCAFile(c.Settings.CA, roots)
		}
	}
}
