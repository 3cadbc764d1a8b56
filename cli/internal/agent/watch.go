package agent

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"warder/api/client"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/vaultorigin"
)

// watchOptions are the flags of the commands that keep secrets up to date.
type watchOptions struct {
	refresh, maxAge time.Duration
	spread          time.Duration
	allowsRefusals  bool // at the start
	waits           bool // for the cluster, at the start
	consumer        client.ConsumerConfig
}

func (o *watchOptions) addFlags(cmd *cobra.Command) {
	command.DurationVar(cmd.Flags(), &o.refresh, "refresh", 30*time.Second, "maximum interval between checks for changes, at least 1s")
	command.DurationVar(cmd.Flags(), &o.maxAge, "max-age", output.Day,
		"how long to use a cached secret while the cluster is down, or never for no limit")
	maxAge := cmd.Flags().Lookup("max-age")
	maxAge.Value = orNever{maxAge.Value}
	command.DurationVar(cmd.Flags(), &o.spread, "spread", time.Minute, "time over which replicas spread their reads and restarts, from 0s to 1d")
	cmd.Flags().BoolVar(&o.waits, "wait", false, "if the cluster is unavailable at the start, wait for it instead of failing")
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
func (o *watchOptions) withClient(sess *session.Session, run func(*session.Client) error) error {
	for shown := ""; ; {
		err := sess.WithClient(run)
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

// watcher holds the current values of credentials.
type watcher struct {
	*session.Client
	store *client.SecretStore
	// keepsUsers means that a file or a Secret has the values, and outlasts the command. Otherwise Close ends the database users.
	keepsUsers bool
	// leavesValues means that something may use the values after the command, so that they still count in a rotation.
	leavesValues bool
	turn         turn
	rounds       chan struct{} // has room for one element
	rollout
}

// newWatcher reads the credentials. The caller must close the watcher.
func newWatcher(c *session.Client, o watchOptions, names []string) (*watcher, error) {
	if o.refresh < time.Second || o.maxAge <= o.refresh {
		return nil, failure.New("choose at least 1s for --refresh, and more for --max-age", "--refresh %s and --max-age %s do not fit", o.refresh, o.maxAge)
	}
	if o.spread < 0 || o.spread > output.Day {
		return nil, failure.New("choose a time from 0s to 1d", "--spread %s is out of range", o.spread)
	}
	own, err := newLastingClient(c)
	if err != nil {
		return nil, err
	}
	store, err := client.NewSecretStore(c.Context(), own.Client, client.SecretStoreConfig{
		Names: names, Refresh: o.refresh, Spread: cmp.Or(o.spread, -1), MaxAge: o.maxAge, AllowRefusals: o.allowsRefusals,
		OnError: func(err error) { c.Notice(describe(err)) }, Consumer: &o.consumer,
	})
	if err != nil {
		own.Close()
		return nil, err
	}
	c.HandleSignals()
	return &watcher{Client: own, store: store, turn: newTurn(names, o.spread), rounds: make(chan struct{}, 1)}, nil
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

// Close ends the database users that nobody needs any more, and closes the client.
func (w *watcher) Close() {
	if !w.keepsUsers {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(w.Context()), 5*time.Second)
		defer cancel()
		if err := w.store.ReleaseDatabaseUsers(ctx); err != nil {
			w.Noticef("%s; the cluster ends the user when it expires, or at once if your identity is revoked", describe(err))
		}
	}
	if hasFailed := len(w.unsent) > len(w.unsent.changes(w.latest)); w.leavesValues || hasFailed { // a failure must block, even unreported
		w.store.Detach()
	} else {
		w.store.Close()
	}
	w.Client.Close()
}

// warnOfOnce says that --once leaves database users without renewals.
func (w *watcher) warnOfOnce(names []string) {
	if slices.ContainsFunc(names, client.IsDatabaseUser) {
		w.Notice("with --once, nothing renews the database user: it ends after its role's --ttl")
	}
}

// describe returns an error on one line, without the details of the request.
func describe(err error) string {
	if remote, ok := errors.AsType[*client.Error](err); ok {
		return strings.Replace(err.Error(), remote.Error(), failure.Summary(remote), 1)
	}
	return err.Error()
}

// run keeps the secrets and the caller's certificate up to date, until ctx ends. An expired certificate is no revocation, so the values
// then stay until they are too old. It calls refreshed after each round of reads, and when the program's turn comes.
func (w *watcher) run(ctx context.Context, refreshed func()) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		w.store.Run(ctx, w.wake)
		return nil
	})
	group.Go(func() error {
		for {
			select {
			case <-ctx.Done():
			case <-w.rounds:
			}
			if ctx.Err() != nil {
				return nil //nolint:nilerr // the normal end
			}
			refreshed()
		}
	})
	group.Go(func() error { return stayAuthenticated(ctx, w.Client) })
	return group.Wait()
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

// fieldRef names one field of a credential.
type fieldRef struct{ credential, field string }

// parseAssignment parses a flag's value of the form TARGET=CREDENTIAL:FIELD.
func parseAssignment(flag, example, text, namespace string) (target string, from fieldRef, err error) {
	target, source, _ := strings.Cut(text, "=")
	credential, field, _ := strings.Cut(source, ":")
	if target == "" || credential == "" || field == "" { // do not quote the text: it may be a secret
		return "", fieldRef{}, failure.New("write it as in "+flag+" "+example, "%s must name a credential and its field", flag)
	}
	return target, fieldRef{fullName(credential, namespace), field}, nil
}

func fullName(credential, namespace string) string {
	return output.FullName(input.SplitName(credential, namespace))
}

// withdrawnError means that a secret may no longer be used. Other errors leave the value that a program has in place.
type withdrawnError struct{ error }

func (e withdrawnError) Unwrap() error { return e.error }

func isWithdrawn(err error) bool {
	_, ok := errors.AsType[withdrawnError](err)
	return ok
}

// checkNotWithdrawn returns a withdrawnError if the store has dropped one of the credentials.
func (w *watcher) checkNotWithdrawn(credentials []string) error {
	for _, name := range credentials {
		if _, err := w.fields(name); err != nil {
			return err
		}
	}
	return nil
}

func (w *watcher) fields(credential string) (map[string]string, error) {
	secret, err := w.store.Get(credential)
	if errors.Is(err, client.ErrSecretTooOld) {
		err = failure.Refusal("check the connection to the cluster, or raise --max-age", "%w", err)
	}
	if err != nil {
		return nil, withdrawnError{err}
	}
	if given, isChosen := w.given[credential]; isChosen {
		secret = given.Secret
	}
	return vaultorigin.Values(secret.Fields), nil
}

func (w *watcher) value(of fieldRef) (string, error) {
	fields, err := w.fields(of.credential)
	value, found := fields[of.field]
	if err == nil && !found {
		err = failure.New("choose one of its fields: "+strings.Join(slices.Sorted(maps.Keys(fields)), ", "), "credential %s has no field %s", of.credential, of.field)
	}
	return value, err
}
