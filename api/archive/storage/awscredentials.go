package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"warder/internal/awsconfig"
	"warder/internal/usertext"
)

const (
	searchTimeout = 10 * time.Second // for one search for credentials, with the SDK's retries
	renewalMargin = time.Minute      // how long before their expiry credentials are replaced
)

// awsCredentials gives the S3 client the credentials of the configured file, or else those that [awsconfig.Load] finds. Only if no source
// is configured are requests anonymous, as a public bucket allows.
type awsCredentials struct {
	file         string
	options      awsconfig.Options
	current      aws.Credentials // the S3 client's lock guards it
	whyAnonymous atomic.Pointer[error]
	signedBy     atomic.Pointer[string] // the latest source that had credentials
}

func newAWSCredentials(cfg Config, region string) *awsCredentials {
	return &awsCredentials{file: cfg.CredentialsFile, options: awsconfig.Options{Region: region, HTTPClient: cfg.CredentialsClient}}
}

// IsExpired is always true of credentials without an expiry, so that a changed file applies to the next request.
func (c *awsCredentials) IsExpired() bool {
	return !c.current.CanExpire || time.Until(c.current.Expires) < renewalMargin
}

func (c *awsCredentials) Retrieve() (credentials.Value, error) { return c.RetrieveWithCredContext(nil) }

func (c *awsCredentials) RetrieveWithCredContext(request *credentials.CredContext) (credentials.Value, error) {
	ctx := context.Background()
	if request != nil && request.Context != nil {
		ctx = request.Context
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	found, err := c.find(ctx)
	c.current = found.Current
	if err != nil {
		missing := fmt.Errorf("no credentials for S3: %w", err)
		c.whyAnonymous.Store(&missing)
		if errors.Is(err, awsconfig.ErrNoRole) {
			return credentials.Value{SignerType: credentials.SignatureAnonymous}, nil
		}
		return credentials.Value{}, missing
	}
	c.signedBy.Store(&found.Source)
	c.whyAnonymous.Store(nil)
	return credentials.Value{
		AccessKeyID: c.current.AccessKeyID, SecretAccessKey: c.current.SecretAccessKey, SessionToken: c.current.SessionToken,
		SignerType: credentials.SignatureV4,
	}, nil
}

// find reads the configured file with the S3 library, because AWS's SDK cannot read a file with a byte order mark.
func (c *awsCredentials) find(ctx context.Context) (awsconfig.Config, error) {
	if c.file == "" {
		return awsconfig.Load(ctx, c.options)
	}
	if err := usertext.CheckSize(c.file); err != nil {
		return awsconfig.Config{}, err
	}
	value, err := (&credentials.FileAWSCredentials{Filename: c.file}).RetrieveWithCredContext(nil)
	if unreadable, ok := errors.AsType[*fs.PathError](err); ok {
		return awsconfig.Config{}, errors.New(unreadable.Error()) // not wrapped, because a missing file would look like a missing backup
	}
	if err != nil {
		if cause := usertext.WhyNotPlain(c.file); cause != nil {
			return awsconfig.Config{}, cause
		}
		cause, _, _ := strings.Cut(err.Error(), ":") // the rest can quote a secret
		return awsconfig.Config{}, fmt.Errorf("%s: %s", c.file, cause)
	}
	current := aws.Credentials{
		AccessKeyID: value.AccessKeyID, SecretAccessKey: value.SecretAccessKey, SessionToken: value.SessionToken,
		CanExpire: !value.Expiration.IsZero(), Expires: value.Expiration,
	}
	if !current.HasKeys() {
		return awsconfig.Config{}, fmt.Errorf("%s: the profile has no access key, or no secret for it", c.file)
	}
	return awsconfig.Config{Current: current, Source: c.file}, nil
}
