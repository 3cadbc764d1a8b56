package storage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"warder/internal/awsconfig"
)

const (
	searchTimeout = 10 * time.Second // for one search for credentials, with the SDK's retries
	renewalMargin = time.Minute      // how long before their expiry credentials are replaced
)

// awsCredentials gives the S3 client the credentials that [awsconfig.Load] finds. Only if no source is configured are requests
// anonymous, as a public bucket allows.
type awsCredentials struct {
	options      awsconfig.Options
	current      aws.Credentials // the S3 client's lock guards it
	whyAnonymous atomic.Pointer[error]
	signedBy     atomic.Pointer[string] // the latest source that had credentials
}

func newAWSCredentials(cfg Config, region string) *awsCredentials {
	return &awsCredentials{options: awsconfig.Options{
		Region: region, CredentialsFile: cfg.CredentialsFile, Profile: os.Getenv("AWS_PROFILE"), HTTPClient: cfg.CredentialsClient,
	}}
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
	found, err := awsconfig.Load(ctx, c.options)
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
