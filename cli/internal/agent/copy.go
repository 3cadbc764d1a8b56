package agent

import (
	"cmp"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/localcopy"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// copyHelp ends the help of the commands with --copy.
const copyHelp = `

With --copy, the command keeps the program's last good values in an encrypted file. If the cluster does not respond at a later
start, the program starts with those, within a day (--max-age) of their last confirmation. A refusal deletes the file, and a
rotation waits for it. See docs/guides/secrets.md.`

// copyOptions are the flags of the local copy.
type copyOptions struct {
	path, keySource string

	file *localcopy.File // nil without --copy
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
	var caller localcopy.Caller
	if caller.Settings, err = sess.ReadSettings(); err != nil {
		return err
	}
	if sess.Workload != nil {
		caller.Issuer, caller.Proof = sess.SignInSource(caller.Settings)
	}
	o.file, err = localcopy.Open(sess.Context(), localcopy.FileConfig{
		Host: sess.Host(), Caller: caller, Path: o.path, KeySource: o.keySource,
		MaxAge: cmp.Or(maxAge, output.Day), Timeout: sess.Flags.Timeout,
	})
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
	switch o.file.SignInErr = err; {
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
