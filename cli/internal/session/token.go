package session

import (
	"strings"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/input"
	"warder/cli/internal/settings"
)

// ownTokenTTL is the lifetime of a token that a command requests for itself.
const ownTokenTTL = time.Minute

// WithScopedToken is like WithClientAndName, but also obtains a token if the caller is a workload or device and supplied none.
// That token allows only this action on this resource.
func (sess *Session) WithScopedToken(text, action, resourceType string, fn func(c *Client, namespace, name string) error) error {
	return with(sess.Dial, func(issuer *Client) error {
		namespace, name := input.SplitName(text, issuer.Settings.Namespace)
		c, err := issuer.DialWithGrant(NewGrant(action, resourceType, namespace, name), ownTokenTTL)
		if err != nil {
			return err
		}
		defer c.Close()
		return fn(c, namespace, name)
	})
}

// DialWithGrant returns a second client. If the caller needs a token and supplied none, it uses tokens with the grant, which c requests.
func (c *Client) DialWithGrant(grant *warderv1.Grant, ttl time.Duration) (*Client, error) {
	config := c.Config
	if config.Token == nil && c.NeedsToken(c.Settings) {
		config.Token = client.NewTokenSource(c.Client, []*warderv1.Grant{grant}, ttl).Token
	}
	return c.NewClient(c.Settings, config)
}

func NewGrant(action, resourceType, namespace, name string) *warderv1.Grant {
	return &warderv1.Grant{Actions: []string{action}, Resource: &warderv1.Resource{Type: resourceType, Namespace: namespace, Name: name}}
}

// NeedsToken reports whether the caller is a workload or a device.
func (sess *Session) NeedsToken(s settings.Context) bool {
	certificate, err := sess.OwnCertificate(s)
	if err != nil {
		return false
	}
	kind, _, _ := strings.Cut(certfile.Principal(certificate), ":")
	return kind == "workload" || kind == "device"
}
