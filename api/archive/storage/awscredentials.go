package storage

import (
	"cmp"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"warder/internal/s3location"
	"warder/internal/usertext"
)

// roleTimeout limits the request for the credentials of an IAM role. Outside a cloud, nobody answers it.
const roleTimeout = 3 * time.Second

var errNoCredentials = errors.New("no credentials for S3")

// awsCredentials searches in the order of AWS's SDK, which the client program does not contain. Only if no source is configured are
// requests anonymous, as a public bucket allows.
type awsCredentials struct {
	credentials.Provider // the latest source, which knows when its credentials expire
	file, region         string
	onlyProfile          bool
	warnings             *log.Logger
	whyAnonymous         atomic.Pointer[error]
	signedBy             atomic.Pointer[string] // the latest source that had credentials
}

func (c *awsCredentials) IsExpired() bool {
	return c.whyAnonymous.Load() != nil || c.Provider.IsExpired()
}

func (c *awsCredentials) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	value, source, err := c.search(cc)
	if err == nil && value.AccessKeyID != "" && !value.SignerType.IsAnonymous() {
		if _, isRole := c.Provider.(*credentials.IAM); isRole && os.Getenv("AWS_PROFILE") != "" {
			source += ", not from AWS_PROFILE; a profile's role_arn does not apply"
		}
		c.signedBy.Store(new(strings.TrimPrefix(source, searchedFirst)))
		c.whyAnonymous.Store(nil)
		return value, nil
	}
	lack := "it has no access key"
	if value.AccessKeyID != "" {
		lack = "AWS_ACCESS_KEY_ID is set, but AWS_SECRET_ACCESS_KEY is not"
	}
	// The cause is not wrapped, because a missing file would look like a missing backup.
	missing := fmt.Errorf("%w from %s: %s", errNoCredentials, source, cmp.Or(err, errors.New(lack)).Error())
	c.whyAnonymous.Store(&missing)
	if err != nil && source != machineRole || c.onlyProfile {
		return value, missing
	}
	return credentials.Value{SignerType: credentials.SignatureAnonymous}, nil
}

const (
	homeProfile   = "the profile in ~/.aws"
	searchedFirst = "the environment, ~/.aws or "
	machineRole   = searchedFirst + "the machine's role"
)

func (c *awsCredentials) search(cc *credentials.CredContext) (value credentials.Value, source string, err error) {
	try := func(name string, provider credentials.Provider) (isFound bool) {
		source, c.Provider = name, provider
		value, err = provider.RetrieveWithCredContext(cc)
		if _, isFile := provider.(*credentials.FileAWSCredentials); isFile && err != nil {
			cause, _, _ := strings.Cut(err.Error(), ":") // the rest can quote a secret
			err = errors.New(cause)
		}
		return value.AccessKeyID != ""
	}
	role := func(endpoint string) credentials.Provider {
		return &credentials.IAM{Client: &http.Client{Timeout: roleTimeout}, Endpoint: endpoint, Region: c.region}
	}
	tryRole := func() (isFound bool) {
		switch {
		case os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")+os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "":
			return try("the endpoint of Pod Identity or ECS", role(""))
		case s3location.IsEnabled("AWS_EC2_METADATA_DISABLED"):
			source, err = machineRole, errors.New("AWS_EC2_METADATA_DISABLED is set")
			return false
		}
		return try(machineRole, role(strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")))
	}
	switch {
	case c.file != "":
		path, release, err := usertext.NormalizedPath(c.file, usertext.MaxAWSCredentials)
		if err != nil {
			return value, "the file", err
		}
		defer release()
		try(c.file, &credentials.FileAWSCredentials{Filename: path})
	case c.onlyProfile:
		try(homeProfile, &credentials.FileAWSCredentials{})
	case try("the environment", &credentials.EnvAWS{}):
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		try("the web identity", role(s3location.AWSEndpoint("sts", c.region)))
		if variable := s3location.EndpointVariable("sts"); variable != "" {
			source += " at " + variable
		}
	case try(homeProfile, &credentials.FileAWSCredentials{}):
	case err != nil && os.Getenv("AWS_PROFILE") != "":
		profileErr := err
		if !tryRole() {
			return value, homeProfile, errors.Join(profileErr, err)
		}
		c.warnings.Printf("S3 is called with %s, because AWS_PROFILE fails: %v", strings.TrimPrefix(source, searchedFirst), profileErr)
	default:
		tryRole()
	}
	return value, source, err
}
