// Package storage keeps the files of backups in a folder or in an S3 bucket. It knows nothing about their content.
package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"

	"github.com/aws/aws-sdk-go-v2/aws"
)

// MaxFileSize is the size of the largest file that a Store reads completely, in bytes.
const MaxFileSize = 2 << 20

// Store keeps files under names such as "data/a/b". It is safe for concurrent use with different names.
type Store interface {
	// Put creates or replaces a file. Readers see either the whole file or nothing of it.
	Put(ctx context.Context, name string, data []byte) error
	// Get returns at most the first MaxFileSize bytes of a file. The error is [io/fs.ErrNotExist] if there is no such file.
	Get(ctx context.Context, name string) ([]byte, error)
	// List returns the full names of all files below a folder, at any depth. A missing folder is empty.
	List(ctx context.Context, folder string) ([]string, error)
	// Delete deletes a file if it exists. The error is [io/fs.ErrPermission] if the file is locked, or the store does not allow it.
	Delete(ctx context.Context, name string) error
	// String names the store in messages. It contains no secret.
	String() string
}

// Versioned is a [Store] that may keep the content of deleted files, as a bucket with versioning or Object Lock does.
type Versioned interface {
	Store
	// ListDeleted returns the last version of each deleted file below a folder, by the file's full name. The error is
	// [errors.ErrUnsupported] if the server knows no versions.
	ListDeleted(ctx context.Context, folder string) (map[string]string, error)
	// GetVersion is Get for one version of a file.
	GetVersion(ctx context.Context, name, version string) ([]byte, error)
}

// IsFull reports whether err means that a store has no space left, or has reached its quota.
func IsFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// Config says where backups are stored. Only Location is required.
type Config struct {
	// Location is the path of a folder, or s3://BUCKET/PREFIX?endpoint=URL&region=REGION. The default endpoint is Amazon's.
	Location string
	// CredentialsFile contains the S3 credentials, in the format of ~/.aws/credentials. If it is empty, they come from the
	// environment, a web identity, ~/.aws, or the role of the container or the machine.
	CredentialsFile string
	// CredentialsClient sends the requests for a role's credentials. If it is nil, the client of AWS's SDK does.
	CredentialsClient aws.HTTPClient
	// Reserve is the number of bytes that must stay free on a folder's disk.
	Reserve uint64
}

// Open returns the store at a location. It does not access the store yet.
func Open(cfg Config) (Store, error) {
	switch scheme, _, isURL := strings.Cut(cfg.Location, "://"); {
	case strings.HasPrefix(cfg.Location, "s3:"): // without the slashes, so that a mistyped location does not become a folder
		return openBucket(cfg)
	case !isURL:
		return Folder{Path: cfg.Location, Reserve: cfg.Reserve}, nil
	default:
		return nil, fmt.Errorf("unknown kind of backup storage %q: give the path of a folder, or s3://BUCKET/PREFIX", scheme)
	}
}

// readLimited reads up to MaxFileSize bytes, and closes the file. expectedSize only sizes the buffer.
func readLimited(file io.ReadCloser, expectedSize int64) ([]byte, error) {
	defer file.Close()
	content := bytes.NewBuffer(make([]byte, 0, min(max(expectedSize, 0), MaxFileSize)+bytes.MinRead))
	_, err := content.ReadFrom(io.LimitReader(file, MaxFileSize))
	return content.Bytes(), err
}
