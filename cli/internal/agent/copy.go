package agent

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/child"
	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/localcopy"
	"warder/cli/agent/delivery/rollout"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
	"warder/internal/wait"
)

// copyHelp ends the help of the commands with --copy.
const copyHelp = `

With --copy, the command keeps the program's last good values in an encrypted file. If the cluster does not respond at a later
start, the program starts with those, within a day (--max-age) of their last confirmation. A refusal deletes the file, and a
rotation waits for it. See docs/reference/secrets.md.`

// copyOptions are the flags of the local copy, and what a start has learned about it.
type copyOptions struct {
	path, keySource string

	file      *localcopy.File // nil without --copy
	maxAge    time.Duration   // of the file
	signInErr error           // why the workload has not signed in
	isUsed    bool            // the program starts from the copy
	shownAt   time.Time       // when the user last saw why it cannot; --wait tries every second
}

func (o *copyOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.path, "copy", "", "`file` with an encrypted copy of the values, for a start while the cluster is down")
	cmd.Flags().StringVar(&o.keySource, "copy-key", "",
		"`source` of the copy's key: credential:NAME, file:/path, env:NAME, fd:N or prompt")
}

// open checks the flags, and reads the key.
func (o *copyOptions) open(sess *session.Session, maxAge time.Duration) (err error) {
	switch {
	case (o.path == "") != (o.keySource == ""):
		return failure.New("write them as in --copy /var/lib/shop/secrets.copy --copy-key credential:copy-key",
			"--copy and --copy-key belong together")
	case o.path == "":
		return nil
	case sess.Cmd.Flags().Changed("federate"):
		return failure.New("leave out --copy, or let a separate warder agent secrets write the token",
			"--copy cannot keep the token of --federate, so the program could not start during an outage")
	}
	o.maxAge = cmp.Or(maxAge, output.Day)
	o.file, err = localcopy.Open(sess.Context(), sess, o.path, o.keySource, o.maxAge)
	return err
}

// withClient is [session.Session.WithClient]. With a copy, it also calls run if an outage prevents the workload's sign-in.
func (o *copyOptions) withClient(sess *session.Session, run func(*session.Client) error) error {
	if o.file == nil || !sess.AwaitsSignIn() {
		return sess.WithClient(run)
	}
	s, err := sess.ReadSettings()
	if err != nil {
		return err
	}
	err = sess.SignInWorkload(sess.Context(), s)
	if _, isLocal := errors.AsType[*failure.Local](err); isLocal { // the same outage can keep the platform from giving a proof
		if outage := findOutage(sess); outage != nil {
			err = outage
		}
	}
	switch o.signInErr = err; {
	case err == nil:
		return sess.WithClient(run)
	case delivery.IsOutage(err):
		return sess.WithClientBeforeSignIn(run)
	case client.IsRefusal(err):
		o.file.Delete(delivery.Describe(err))
	}
	return err
}

// findOutage returns an error only if the cluster does not respond.
func findOutage(sess *session.Session) error {
	c, err := sess.DialAnonymously()
	if err == nil {
		defer c.Close()
		_, err = c.System.GetStatus(sess.Context(), &warderv1.GetStatusRequest{})
	}
	if delivery.IsOutage(err) {
		return err
	}
	return nil
}

// openStore reads the secrets from the cluster. After a temporary failure, it takes them from the copy.
func (o *copyOptions) openStore(c *session.Client, config client.SecretStoreConfig) (*client.SecretStore, error) {
	if o.file == nil {
		return client.NewSecretStore(c.Context(), c.Client, config)
	}
	if i := slices.IndexFunc(config.Names, client.IsDatabaseUser); i >= 0 {
		return nil, failure.New("leave out --copy, or use a login that Warder rotates; see docs/guides/rotation.md",
			"--copy cannot keep the short-lived user %s, so the program could not start during an outage", config.Names[i])
	}
	store, err := o.readCluster(c, config)
	if client.IsRefusal(err) {
		o.file.Discard(c, err)
	}
	if o.isUsed = delivery.IsOutage(err) && c.Context().Err() == nil; !o.isUsed {
		return store, err
	}
	saved, loadErr := o.file.Load(config.Names)
	if loadErr != nil {
		if time.Since(o.shownAt) > time.Minute {
			c.Noticef("the copy %s cannot be used: %s", o.path, loadErr)
			o.shownAt = time.Now()
		}
		return nil, err
	}
	c.Noticef("the cluster does not respond (%s); using the copy %s, %s",
		failure.Summary(err), o.path, describeLife(saved, o.maxAge))
	return client.ResumeSecretStore(c.Client, config, saved)
}

// readCluster takes at most --timeout for all secrets together, if the copy could be used instead.
func (o *copyOptions) readCluster(c *session.Client, config client.SecretStoreConfig) (*client.SecretStore, error) {
	if o.signInErr != nil {
		return nil, o.signInErr
	}
	ctx := c.Context()
	if _, err := o.file.Load(config.Names); err == nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Flags.Timeout)
		defer cancel()
	}
	return client.NewSecretStore(ctx, c.Client, config)
}

func describeLife(saved client.SavedSecrets, maxAge time.Duration) string {
	left := time.Until(saved.ConfirmedAt.Add(maxAge))
	if left > client.Forever/2 {
		return "which does not expire"
	}
	return "which expires in " + durationtext.Format(left.Round(time.Second))
}

// keepCopy keeps the copy up to date with what observe gets, until stop is called.
func (o *watchOptions) keepCopy(source *delivery.Source, hasProbe bool) (observe func(delivery.State), stop func()) {
	if o.copy.file == nil {
		return func(delivery.State) {}, func() {}
	}
	keeper := o.copy.file.Keep(source, localcopy.Config{
		Program: o.consumer.Program, HasProbe: hasProbe, Refresh: o.refresh, IsCutOff: o.copy.isUsed,
	})
	return keeper.Observe, keeper.Close
}

// awaitSignIn signs in a workload that has started from its copy. It returns only a refusal. Meanwhile the store must not read:
// it would not know that it needs tokens.
func awaitSignIn(ctx context.Context, source *delivery.Source) error {
	const maxPause = 30 * time.Second
	ctx, cancel := context.WithCancel(ctx)
	var rounds sync.WaitGroup
	defer rounds.Wait()
	defer cancel()
	rounds.Go(func() { // so that the targets notice when the values are too old
		for session.Sleep(ctx, 5*time.Second) == nil {
			source.Wake()
		}
	})
	backoff := wait.Backoff{First: time.Second, Max: maxPause}
	for pause := backoff.First; source.AwaitsSignIn(); pause = backoff.Next(pause) {
		if session.Sleep(ctx, pause/2+rand.N(pause/2)) != nil { //nolint:gosec // it is no secret
			break
		}
		err := source.SignInWorkload(ctx, source.Settings)
		if client.IsRefusal(err) {
			return err
		} else if err != nil && ctx.Err() == nil {
			source.Notice(delivery.Describe(err))
			source.Store.NoteFailedSignIn(ctx)
		}
	}
	return nil
}

// keepSession keeps a workload signed in beside a program without --restart, so that the cluster can confirm its copy.
func keepSession(ctx context.Context, source *delivery.Source) error {
	if err := awaitSignIn(ctx, source); err != nil {
		return err
	}
	if source.Workload == nil || source.AwaitsSignIn() {
		return nil
	}
	return stayAuthenticated(ctx, source.Client)
}

// followPlainRun tells observe how a program without --restart fares. Like a replica without a probe, it passes by running.
// Call end when it has exited.
func (o *watchOptions) followPlainRun(
	source *delivery.Source, names []string, observe func(delivery.State),
) (end func(child.Exit, error)) {
	const steadyTime = time.Minute
	if o.copy.file == nil {
		return func(child.Exit, error) {}
	}
	values := source.Latest(names)
	enter := func(phase rollout.Phase) {
		if source.WhyAbandoned() == nil {
			observe(delivery.State{Phase: phase, Values: values})
		}
	}
	enter(rollout.Starting)
	ctx, cancel := context.WithCancel(context.WithoutCancel(source.Context()))
	var following sync.WaitGroup
	following.Go(func() {
		if session.Sleep(ctx, rollout.PassTime) == nil {
			enter(rollout.Passed)
		}
		if session.Sleep(ctx, steadyTime) == nil {
			enter(rollout.Steady)
		}
	})
	following.Go(func() {
		if err := keepSession(ctx, source); err != nil {
			source.Abandon(err)
			observe(delivery.State{Values: source.Latest(names)})
		}
	})
	return func(exit child.Exit, err error) {
		cancel()
		following.Wait()
		switch {
		case exit.WasSignalled:
		case err == nil && exit.Code == 0:
			enter(rollout.Finished)
		default:
			enter(rollout.Crashed)
		}
	}
}
