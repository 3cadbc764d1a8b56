package agent

import (
	"cmp"
	"context"
	"slices"
	"sync"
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
	refresh        time.Duration
	maxAge         time.Duration // 0 without the flag
	spread         time.Duration
	allowsRefusals bool // at the start
	waits          bool // for the cluster, at the start
	consumer       client.ConsumerConfig
	caDirectory    func(name string) (string, error) // as in [client.SecretStoreConfig]
	copy           copyOptions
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

// openSource reads the credentials. The caller must close the source.
func (o *watchOptions) openSource(c *session.Client, names []string) (*delivery.Source, error) {
	if o.refresh < time.Second {
		return nil, failure.New("choose at least 1s", "--refresh %s is too short", o.refresh)
	}
	if c.Cmd.Flags().Changed("max-age") && o.maxAge <= o.refresh {
		return nil, failure.New("choose more for --max-age", "--refresh %s and --max-age %s do not fit", o.refresh, o.maxAge)
	}
	if o.spread < 0 || o.spread > output.Day {
		return nil, failure.New("choose a time from 0s to 1d", "--spread %s is out of range", o.spread)
	}
	own, err := newLastingClient(c)
	if err != nil {
		return nil, err
	}
	store, err := o.copy.openStore(own, client.SecretStoreConfig{
		Names: names, Refresh: o.refresh, Spread: cmp.Or(o.spread, -1), MaxAge: o.maxAge, AllowRefusals: o.allowsRefusals,
		OnError: func(err error) { c.Notice(delivery.Describe(err)) }, Consumer: &o.consumer, CADirectory: o.caDirectory,
	})
	if err != nil {
		own.Close()
		return nil, err
	}
	c.HandleSignals()
	return &delivery.Source{Client: own, Store: store}, nil
}

// newLastingClient returns a second client, which follows a change of the CA.
func newLastingClient(c *session.Client) (*session.Client, error) {
	config := c.Config
	config.CAFile = c.Settings.CA // renewals update the file
	if c.Workload == nil {        // the agent that has written the context signs in again
		config.SignInAgain = awaitSidecar(c.Settings.Certificate)
	}
	return c.NewClient(c.Settings, config)
}

// warnOfOnce says that --once leaves database users without renewals.
func warnOfOnce(c *session.Client, names []string) {
	if slices.ContainsFunc(names, client.IsDatabaseUser) {
		c.Notice("with --once, nothing renews the database user: it ends after its role's --ttl")
	}
}

// keepUpToDate keeps the secrets and the caller's certificate up to date, until stop is called. An expired certificate is no
// revocation, so the values then stay until they are too old.
func keepUpToDate(ctx context.Context, source *delivery.Source) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if err := awaitSignIn(ctx, source); err != nil {
			source.Abandon(err)
		}
		if source.AwaitsSignIn() {
			return
		}
		running.Go(func() { source.Run(ctx) })
		if err := stayAuthenticated(ctx, source.Client); err != nil && ctx.Err() == nil {
			source.Abandon(err)
		}
	})
	return func() { cancel(); running.Wait() }
}

func stayAuthenticated(ctx context.Context, c *session.Client) error {
	switch {
	case c.Workload != nil:
		return keepSigningIn(ctx, c.Session, c.Settings, "")
	case c.Settings.Certificate != "":
		return c.KeepRenewingAfterExpiry(ctx, c.Settings)
	}
	return nil
}
