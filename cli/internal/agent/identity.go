package agent

import (
	"context"

	"warder/cli/agent/host"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
)

// newCluster returns a command's client as an agent uses it.
func newCluster(c *session.Client) *host.Cluster {
	return &host.Cluster{Client: c.Client, Config: c.Config, Namespace: c.Settings.Namespace, Identity: identity{c.Session, c.Settings}}
}

// dialLasting returns a second client, which follows a change of the CA. The caller must close it.
func dialLasting(c *session.Client) (*host.Cluster, error) {
	config := c.Config
	config.CAFile = c.Settings.CA // renewals update the file
	if c.Workload == nil {        // the agent that has written the context signs in again
		config.SignInAgain = awaitSidecar(c.Settings.Certificate)
	}
	return newCluster(c).Dial(config)
}

// identity implements [host.Identity] for the context file, or for --sign-in.
type identity struct {
	sess     *session.Session
	settings settings.Context
}

func (i identity) NeedsToken() bool { return i.sess.NeedsToken(i.settings) }

func (i identity) SignsIn() bool { return i.sess.Workload != nil }

func (i identity) AwaitsSignIn() bool { return i.sess.AwaitsSignIn() }

func (i identity) SignIn(ctx context.Context) error { return i.sess.SignInWorkload(ctx, i.settings) }

func (i identity) RenewQuietly(ctx context.Context) { i.sess.RenewWhileRunning(ctx) }

func (i identity) StayAuthenticated(ctx context.Context) error {
	switch {
	case i.SignsIn():
		return keepSigningIn(ctx, i.sess, i.settings, "")
	case i.settings.Certificate != "":
		return i.sess.KeepRenewingAfterExpiry(ctx, i.settings)
	}
	return nil
}
