package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"warder/internal/s3location"
)

// s3Timeout limits each operation, with all its attempts, so that a server that hangs causes an error.
const s3Timeout = 2 * time.Minute

// bucket is a [Store] on an S3 server.
type bucket struct {
	client         *minio.Client
	signer         *awsCredentials
	unusable       error  // each operation returns it, because a node must start with a wrong region too
	hostVariable   string // the environment variable that has chosen the host, if any
	regionVariable string // the environment variable that has chosen the region, if any
	name           string
	prefix         string // empty, or ends with a slash
}

func openBucket(cfg Config) (Store, error) {
	location, endpoint, givenRegion, err := s3location.Parse(cfg.Location)
	if err != nil {
		return nil, err
	}
	region, regionVariable := chooseRegion(endpoint, givenRegion)
	b := &bucket{
		signer:         newAWSCredentials(cfg, givenRegion),
		unusable:       checkRegion(endpoint, region, location.Host),
		regionVariable: regionVariable,
		name:           location.Host,
		prefix:         strings.TrimPrefix(strings.Trim(location.Path, "/")+"/", "/"),
	}
	if !location.Query().Has("endpoint") {
		b.hostVariable = s3location.EndpointVariable()
	}
	b.client, err = minio.New(endpoint.Host, &minio.Options{
		Creds: credentials.New(b.signer), Secure: endpoint.Scheme == "https", Region: region, MaxRetries: 5,
	})
	if err != nil {
		return nil, fmt.Errorf("S3 endpoint %s: %w", endpoint.Host, err)
	}
	isDualStack := s3location.IsEnabled("AWS_USE_DUALSTACK_ENDPOINT") || strings.Contains(endpoint.Host, "dualstack.")
	b.client.SetS3EnableDualstack(isDualStack)
	if lacksHost(endpoint, region) {
		b.client.SetS3TransferAccelerate(regionalHost(region, isDualStack)) // this only replaces the host
	}
	return b, nil
}

// do runs an operation, and adds its name and the likely cause to an error.
func (b *bucket) do(ctx context.Context, operation, name string, call func(context.Context) error) error {
	if b.unusable != nil {
		return b.unusable
	}
	ctx, cancel := context.WithTimeout(ctx, s3Timeout)
	defer cancel()
	if err := call(ctx); err != nil {
		return fmt.Errorf("%s %s/%s: %w", operation, b, name, b.explain(err))
	}
	return nil
}

func (b *bucket) Put(ctx context.Context, name string, data []byte) error {
	return b.do(ctx, "write", name, func(ctx context.Context) error {
		options := minio.PutObjectOptions{SendContentMd5: true} // buckets with Object Lock require a checksum
		_, err := b.client.PutObject(ctx, b.name, b.prefix+name, bytes.NewReader(data), int64(len(data)), options)
		return err
	})
}

func (b *bucket) Get(ctx context.Context, name string) ([]byte, error) {
	return b.GetVersion(ctx, name, "")
}

func (b *bucket) GetVersion(ctx context.Context, name, version string) (data []byte, err error) {
	err = b.do(ctx, "read", name, func(ctx context.Context) error {
		object, info, _, err := minio.Core{Client: b.client}.GetObject(ctx, b.name, b.prefix+name, minio.GetObjectOptions{VersionID: version})
		if err == nil {
			data, err = readLimited(object, info.Size)
		}
		return err
	})
	return data, err
}

func (b *bucket) List(ctx context.Context, folder string) (names []string, err error) {
	err = b.do(ctx, "list", folder, func(ctx context.Context) error {
		for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + folder + "/", Recursive: true}) {
			if object.Err != nil {
				names = nil
				return object.Err
			}
			names = append(names, strings.TrimPrefix(object.Key, b.prefix))
		}
		return ctx.Err() // the iterator ends without an error when ctx ends
	})
	return names, err
}

func (b *bucket) ListDeleted(ctx context.Context, folder string) (map[string]string, error) {
	isDeleted, newest := map[string]bool{}, map[string]minio.ObjectInfo{}
	options := minio.ListObjectsOptions{Prefix: b.prefix + folder + "/", Recursive: true, WithVersions: true}
	err := b.do(ctx, "list the versions in", folder, func(ctx context.Context) error {
		for object := range b.client.ListObjectsIter(ctx, b.name, options) {
			name := strings.TrimPrefix(object.Key, b.prefix)
			switch other, hasOther := newest[name]; {
			case object.Err != nil:
				return object.Err
			case object.IsDeleteMarker:
				isDeleted[name] = isDeleted[name] || object.IsLatest
			case !hasOther || object.LastModified.After(other.LastModified):
				newest[name] = object
			}
		}
		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}
	versions := map[string]string{}
	for name, object := range newest {
		if isDeleted[name] {
			versions[name] = object.VersionID
		}
	}
	return versions, nil
}

func (b *bucket) Delete(ctx context.Context, name string) error {
	return b.do(ctx, "delete", name, func(ctx context.Context) error {
		return b.client.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{})
	})
}

func (b *bucket) String() string { return strings.TrimSuffix("s3://"+b.name+"/"+b.prefix, "/") }

func (b *bucket) explain(err error) error {
	response := minio.ToErrorResponse(err)
	isRefusal := response.StatusCode == http.StatusForbidden || response.StatusCode == http.StatusBadRequest
	if source := b.signer.signedBy.Load(); source != nil && isRefusal {
		err = fmt.Errorf("%w (the credentials are from %s)", err, *source)
	}
	switch anonymous := b.signer.whyAnonymous.Load(); {
	case response.StatusCode == http.StatusForbidden && anonymous != nil:
		err = fmt.Errorf("%w: %w", fs.ErrPermission, *anonymous)
	case response.Code == minio.NoSuchKey:
		err = fs.ErrNotExist
	case response.StatusCode == http.StatusInsufficientStorage, strings.HasSuffix(response.Code, "QuotaExceeded"): // S3 has no standard code
		err = fmt.Errorf("%w: %w", syscall.ENOSPC, err)
	case response.Code == minio.AccessDenied, response.Code == "ObjectLockedByBucketPolicy": // the second is from a bucket lock of Cloudflare R2
		err = fmt.Errorf("%w: %w", fs.ErrPermission, err)
	case response.StatusCode == http.StatusNotImplemented:
		err = fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	}
	mayBeElsewhere := response.StatusCode == http.StatusMovedPermanently || response.StatusCode == http.StatusBadRequest
	if b.regionVariable != "" && mayBeElsewhere {
		err = fmt.Errorf("%w (the region is from %s; if the bucket is in another, add ?region=REGION to its location)", err, b.regionVariable)
	}
	if b.hostVariable != "" {
		err = fmt.Errorf("%w (the host is from %s)", err, b.hostVariable)
	}
	return err
}
