package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"warder/internal/s3location"
)

// fallback says where a route makes the choices of release 0.5.0. The zero value makes those of AWS's SDK.
type fallback struct{ toProfile, toDualStack bool }

// route is one way to a bucket: a host, and a source of credentials.
type route struct {
	client *minio.Client
	source *awsCredentials
}

// newRoutes returns the usual route, and the fallbacks that differ from it.
func newRoutes(cfg Config, endpoint *url.URL, region string) (map[fallback]route, error) {
	isDualStack := s3location.IsEnabled("AWS_USE_DUALSTACK_ENDPOINT") || strings.Contains(endpoint.Host, "dualstack.")
	hasOtherHost := !isDualStack && s3utils.IsAmazonEndpoint(*endpoint)
	usesWebIdentity := cfg.CredentialsFile+os.Getenv("AWS_ACCESS_KEY_ID") == "" && os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != ""
	routes := map[fallback]route{}
	for _, f := range []fallback{{}, {toProfile: true}, {toDualStack: true}, {true, true}} {
		if f.toProfile && !usesWebIdentity || f.toDualStack && !hasOtherHost {
			continue
		}
		source := &awsCredentials{file: cfg.CredentialsFile, region: region, onlyProfile: f.toProfile, warnings: cfg.Warnings}
		client, err := minio.New(endpoint.Host, &minio.Options{
			Creds: credentials.New(source), Secure: endpoint.Scheme == "https", Region: region, MaxRetries: 5,
		})
		if err != nil {
			return nil, fmt.Errorf("S3 endpoint %s: %w", endpoint.Host, err)
		}
		client.SetS3EnableDualstack(isDualStack || f.toDualStack)
		routes[f] = route{client, source}
	}
	return routes, nil
}

// checkRegion refuses a region of Amazon for which minio would call us-east-1. Only a presigned URL shows that without a request.
func checkRegion(endpoint *url.URL, region string) error {
	region = cmp.Or(region, s3utils.GetRegionFromURL(*endpoint))
	if region == "" || !s3utils.IsAmazonEndpoint(*endpoint) {
		return nil
	}
	client, err := minio.New(endpoint.Host, &minio.Options{Creds: credentials.NewStaticV4("none", "none", ""), Region: region})
	if err != nil {
		return err
	}
	target, err := client.PresignedGetObject(context.Background(), "bucket", "file", time.Minute, nil)
	if err == nil && region != "us-east-1" && strings.Contains(target.Host, ".us-east-1.") {
		return fmt.Errorf("this release knows no host of S3 in the region %q: correct it, or give a VPC endpoint as ?endpoint=URL", region)
	}
	return err
}

// do runs an operation on the route that worked last. It tries other credentials after a refusal, and another host without a response.
func (b *bucket) do(ctx context.Context, operation, name string, call func(context.Context, *minio.Client) error) (failure error) {
	if b.unusable != nil {
		return b.unusable
	}
	chosen, wasRefused := *b.lastRoute.Load(), false
	for tried := map[fallback]bool{}; b.routes[chosen].client != nil && !tried[chosen]; {
		tried[chosen] = true
		r := b.routes[chosen]
		attempt, cancel := context.WithTimeout(ctx, s3Timeout)
		err := call(attempt, r.client)
		cancel()
		status := minio.ToErrorResponse(err).StatusCode
		isRefused := status == http.StatusForbidden
		err = b.wrapError(r.source, operation, name, err)
		switch {
		case err == nil || errors.Is(err, fs.ErrNotExist):
			if *b.lastRoute.Swap(&chosen) != chosen && chosen.toProfile && failure != nil {
				r.source.warnings.Printf("S3 is called with the profile in ~/.aws, not with the web identity: %v", failure)
			}
			return err
		case isRefused, errors.Is(err, errNoCredentials), status == http.StatusBadRequest: // S3's status for ExpiredToken and InvalidToken
			chosen.toProfile = !chosen.toProfile
		case status != 0 || ctx.Err() != nil:
			return err
		default:
			chosen.toDualStack = !chosen.toDualStack
		}
		if failure == nil || isRefused && !wasRefused {
			failure, wasRefused = err, isRefused
		}
	}
	return failure
}
