package agent

import (
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// watchOptions are the flags of the commands that keep secrets up to date.
type watchOptions struct {
	refresh time.Duration
	maxAge  time.Duration // 0 without the flag
	spread  time.Duration
	waits   bool // for the cluster, at the start
	copy    copyOptions
}

func (o *watchOptions) addFlags(cmd *cobra.Command) {
	command.DurationVar(cmd.Flags(), &o.refresh, "refresh", 30*time.Second, "maximum interval between checks for changes, at least 1s")
	command.DurationVar(cmd.Flags(), &o.maxAge, "max-age", 0,
		"how long to use a secret that the cluster does not confirm, or never (default: through any outage)")
	maxAge := cmd.Flags().Lookup("max-age")
	maxAge.Value = orNever{maxAge.Value}
	command.DurationVar(cmd.Flags(), &o.spread, "spread", time.Minute, "time over which replicas spread their reads and restarts, from 0s to 1d")
	cmd.Flags().BoolVar(&o.waits, "wait", false,
		"wait for a cluster that is unavailable at the start (default: true for a command that keeps running)")
}

// orNever is a duration's flag that also accepts "never".
type orNever struct{ pflag.Value }

func (f orNever) Set(text string) error {
	if text == "never" {
		text = client.Forever.String()
	}
	return f.Value.Set(text)
}

// withClient is [session.Session.WithClient]. With --wait, it repeats run while that cannot reach the cluster.
func (o *watchOptions) withClient(sess *session.Session, keepsRunning bool, run func(*session.Client) error) error {
	if !sess.Cmd.Flags().Changed("wait") {
		o.waits = keepsRunning
	}
	if err := o.copy.open(sess, o.maxAge); err != nil {
		return err
	}
	for shown := ""; ; {
		err := o.copy.withClient(sess, run)
		if !o.waits || !failure.IsTemporary(err) || sess.Context().Err() != nil {
			return err
		}
		if why := failure.Summary(err); why != shown {
			sess.Notice("waiting for the cluster: " + why)
			shown = why
		}
		if session.Sleep(sess.Context(), time.Second) != nil {
			return err
		}
	}
}

// runAgent checks the flags, and calls run with a client that lasts as long as the agent.
func (o *watchOptions) runAgent(c *session.Client, run func(delivery.Config) error) error {
	if o.refresh < time.Second {
		return failure.New("choose at least 1s", "--refresh %s is too short", o.refresh)
	}
	if c.Cmd.Flags().Changed("max-age") && o.maxAge <= o.refresh {
		return failure.New("choose more for --max-age", "--refresh %s and --max-age %s do not fit", o.refresh, o.maxAge)
	}
	if o.spread < 0 || o.spread > output.Day {
		return failure.New("choose a time from 0s to 1d", "--spread %s is out of range", o.spread)
	}
	cluster, err := dialLasting(c)
	if err != nil {
		return err
	}
	defer cluster.Close()
	config := delivery.Config{
		Host: c.Host(), Cluster: cluster, Refresh: o.refresh, MaxAge: o.maxAge, Spread: o.spread, NewStore: client.NewSecretStore,
	}
	if o.copy.file != nil {
		config.NewStore = o.copy.file.NewStore
	}
	return run(config)
}
