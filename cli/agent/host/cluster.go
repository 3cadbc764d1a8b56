package host

import (
	"context"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// Cluster is a client of the cluster, with the identity that it uses.
type Cluster struct {
	*client.Client
	// Config has made the client. An agent changes a copy to get a second client.
	Config client.Config
	// Namespace is the default for names without one.
	Namespace string
	Identity  Identity
}

// Identity keeps an agent authenticated, with a certificate from a file or by signing in.
type Identity interface {
	// NeedsToken reports whether the agent is a workload or a device.
	NeedsToken() bool
	// SignsIn reports whether the certificate comes from a sign-in.
	SignsIn() bool
	// AwaitsSignIn reports whether the agent must sign in, and has not succeeded yet.
	AwaitsSignIn() bool
	// SignIn exchanges the platform's proof for a new certificate.
	SignIn(context.Context) error
	// StayAuthenticated renews the certificate, or signs in again, until the context ends. It goes on after an expiry.
	StayAuthenticated(context.Context) error
	// RenewQuietly renews a certificate from a file until the context ends, and prints nothing before a renewal is due.
	RenewQuietly(context.Context)
}

// Dial returns a second client with another configuration.
func (c *Cluster) Dial(config client.Config) (*Cluster, error) {
	second, err := client.Dial(config)
	if err != nil {
		return nil, err
	}
	return &Cluster{Client: second, Config: config, Namespace: c.Namespace, Identity: c.Identity}, nil
}

// MustRequestTokens reports whether the caller needs a token, and has supplied none.
func (c *Cluster) MustRequestTokens() bool { return c.Config.Token == nil && c.Identity.NeedsToken() }

// NewTokenSource returns a source of short-lived tokens for one action on one resource.
func (c *Cluster) NewTokenSource(action string, resource *warderv1.Resource) *client.TokenSource {
	return client.NewTokenSource(c.Client, []*warderv1.Grant{{Actions: []string{action}, Resource: resource}}, time.Minute)
}

// DialFor returns a second client, which requests tokens for one action on one resource if the caller needs them.
func (c *Cluster) DialFor(action string, resource *warderv1.Resource) (*Cluster, error) {
	config := c.Config
	if c.MustRequestTokens() {
		config.Token = c.NewTokenSource(action, resource).Token
	}
	return c.Dial(config)
}
