// Package awskms implements [hsm.Token] with AWS Key Management Service (KMS). It has no custody "hsm".
//
// A token is the keys that are marked with one trust domain and node. An alias finds each key, and two tags, on which IAM decides, must
// agree with it. All other keys are "not found".
//
// KMS shows a new key, alias or tag only after a while. So the token notes each key that it creates. Calls return [hsm.ErrNotReady] until
// the key works, and continue with the same key, also after a restart.
package awskms

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"warder/hsm"
	"warder/internal/awsconfig"
	"warder/internal/kmsnames"
)

// Config says which keys form the token, and how to reach them.
type Config struct {
	TrustDomain, Node string // required
	Region            string // required
	Endpoint          string // replaces the region's URL of KMS
	CredentialsFile   string // like ~/.aws/credentials, with the profile "default"; if it is empty, the SDK searches for credentials
	// NotesFile lists the IDs of the keys that the token has created. If it is empty, the notes end with the token.
	NotesFile string
	// RequireNodeKey makes Open fail without a node key. Set it for a member of a cluster.
	RequireNodeKey bool
	Timeout        time.Duration  // for one call with the SDK's retries; 0 means 10 s
	HTTPClient     aws.HTTPClient // nil means the SDK's own
}

func (c Config) validate() error {
	switch {
	case !kmsnames.IsName(c.Region):
		return fmt.Errorf("%w: name a region of AWS, such as eu-west-1", hsm.ErrBadInput)
	case !kmsnames.IsTrustDomain(c.TrustDomain) || !kmsnames.IsName(c.Node):
		return fmt.Errorf("%w: name a trust domain and a node, such as example.org and node-1", hsm.ErrBadInput)
	case !kmsnames.IsEndpoint(c.Endpoint):
		return fmt.Errorf("%w: the endpoint of KMS %s", hsm.ErrBadInput, kmsnames.EndpointRule)
	}
	return nil
}

// Open finds credentials, and asks KMS for the node key. It creates no key.
func Open(ctx context.Context, c Config) (hsm.Token, error) {
	t, err := connect(ctx, c)
	if err != nil {
		return nil, err
	}
	if c.RequireNodeKey {
		_, err = settle(ctx, t, func() (hsm.Signer, error) { return t.NodeKey(ctx) })
	} else {
		err = t.Check(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

func connect(ctx context.Context, c Config) (*token, error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	notes, err := loadNotes(c.NotesFile)
	if err != nil {
		return nil, err
	}
	c.Timeout = cmp.Or(c.Timeout, 10*time.Second)
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	settings, err := awsconfig.Load(ctx, awsconfig.Options{
		Region: c.Region, CredentialsFile: c.CredentialsFile, Lenient: true, HTTPClient: c.HTTPClient,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: no credentials for AWS KMS (%w): give the node an IAM role, or a credentials file that it can read",
			hsm.ErrUnavailable, err)
	}
	t := &token{config: c, notes: notes, prefix: kmsnames.AliasPrefix(c.TrustDomain, c.Node), creating: make(chan struct{}, 1)}
	t.descriptions = map[string]string{}
	t.client = operationsOf(kms.NewFromConfig(settings.Config, func(o *kms.Options) {
		if c.Endpoint != "" {
			o.BaseEndpoint = &c.Endpoint
		}
	}))
	t.credentials = fmt.Sprintf("%s, from %s", t.owner(ctx, settings.Config, settings.Current), settings.Current.Source)
	return t, nil
}

// owner asks STS whose the credentials are. A node works without that answer.
func (t *token) owner(ctx context.Context, settings aws.Config, credentials aws.Credentials) string {
	client := sts.NewFromConfig(settings)
	// Whoever gives KMS a private endpoint expects no call to the public one of STS.
	if t.client.Options().BaseEndpoint == nil || client.Options().BaseEndpoint != nil {
		ctx, cancel := context.WithTimeout(ctx, t.config.Timeout/4)
		defer cancel()
		if identity, err := client.GetCallerIdentity(ctx, nil); err == nil {
			return aws.ToString(identity.Arn)
		}
	}
	return "access key ..." + credentials.AccessKeyID[max(0, len(credentials.AccessKeyID)-4):]
}
