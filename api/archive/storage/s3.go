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

	"warder/internal/s3location"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// s3Timeout limits each operation with all its attempts, so that a server that hangs causes an error.
const s3Timeout = 2 * time.Minute

// bucket is a [Store] on an S3 server.
type bucket struct {
	client *minio.Client
	source *awsCredentials
	name   string
	prefix string // empty, or ends with a slash
}

func openBucket(cfg Config) (Store, error) {
	location, endpoint, region, err := s3location.Parse(cfg.Location)
	if err != nil {
		return nil, err
	}
	source := &awsCredentials{file: cfg.CredentialsFile, region: region}
	client, err := minio.New(endpoint.Host, &minio.Options{
		Creds: credentials.New(source), Secure: endpoint.Scheme == "https", Region: region, MaxRetries: 5,
	})
	if err != nil {
		return nil, fmt.Errorf("S3 endpoint %s: %w", endpoint.Host, err)
	}
	client.SetS3EnableDualstack(s3location.IsEnabled("AWS_USE_DUALSTACK_ENDPOINT") || strings.Contains(endpoint.Host, "dualstack."))
	return &bucket{client, source, location.Host, strings.TrimPrefix(strings.Trim(location.Path, "/")+"/", "/")}, nil
}

func (b *bucket) Put(ctx context.Context, name string, data []byte) error {
	ctx, cancel := context.WithTimeout(ctx, s3Timeout)
	defer cancel()
	options := minio.PutObjectOptions{SendContentMd5: true} // buckets with Object Lock require a checksum
	_, err := b.client.PutObject(ctx, b.name, b.prefix+name, bytes.NewReader(data), int64(len(data)), options)
	return b.wrapError("write", name, err)
}

func (b *bucket) Get(ctx context.Context, name string) ([]byte, error) {
	return b.GetVersion(ctx, name, "")
}

func (b *bucket) GetVersion(ctx context.Context, name, version string) (data []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, s3Timeout)
	defer cancel()
	object, info, _, err := minio.Core{Client: b.client}.GetObject(ctx, b.name, b.prefix+name, minio.GetObjectOptions{VersionID: version})
	if err == nil {
		data, err = readLimited(object, info.Size)
	}
	return data, b.wrapError("read", name, err)
}

func (b *bucket) List(ctx context.Context, folder string) (names []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, s3Timeout)
	defer cancel()
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + folder + "/", Recursive: true}) {
		if object.Err != nil {
			return nil, b.wrapError("list", folder, object.Err)
		}
		names = append(names, strings.TrimPrefix(object.Key, b.prefix))
	}
	return names, b.wrapError("list", folder, ctx.Err()) // the iterator ends without an error when ctx ends
}

func (b *bucket) ListDeleted(ctx context.Context, folder string) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s3Timeout)
	defer cancel()
	isDeleted, newest := map[string]bool{}, map[string]minio.ObjectInfo{}
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + folder + "/", Recursive: true, WithVersions: true}) {
		name := strings.TrimPrefix(object.Key, b.prefix)
		switch other, hasOther := newest[name]; {
		case object.Err != nil:
			return nil, b.wrapError("list the versions in", folder, object.Err)
		case object.IsDeleteMarker:
			isDeleted[name] = isDeleted[name] || object.IsLatest
		case !hasOther || object.LastModified.After(other.LastModified):
			newest[name] = object
		}
	}
	versions := map[string]string{}
	for name, object := range newest {
		if isDeleted[name] {
			versions[name] = object.VersionID
		}
	}
	return versions, b.wrapError("list the versions in", folder, ctx.Err())
}

func (b *bucket) Delete(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, s3Timeout)
	defer cancel()
	return b.wrapError("delete", name, b.client.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{}))
}

func (b *bucket) String() string { return strings.TrimSuffix("s3://"+b.name+"/"+b.prefix, "/") }

func (b *bucket) wrapError(operation, name string, err error) error {
	if err == nil {
		return nil
	}
	response := minio.ToErrorResponse(err)
	if source := b.source.signedBy.Load(); source != nil && response.StatusCode == http.StatusForbidden {
		err = fmt.Errorf("%w (the credentials are from %s)", err, *source)
	}
	switch anonymous := b.source.whyAnonymous.Load(); {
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
	return fmt.Errorf("%s %s/%s: %w", operation, b, name, err)
}
