package backup

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync/atomic"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const locationHelp = `A location is a directory, or s3://BUCKET/PREFIX. For servers other than Amazon's, add ?endpoint=https://HOST:PORT. S3 credentials come
from $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY, a web identity, a profile in ~/.aws, or the role of the pod or machine.`

func addFromFlag(cmd *cobra.Command, from *string) {
	cmd.Flags().StringVar(from, "from", "", "`location` of the backups, or a tar file, or - for a tar file on stdin")
}

// location has the backups that --from names.
type location struct {
	storage.Store
	deletedFiles int      // of a bucket's backups that had not expired; Store reads their last versions
	unchecked    []string // why Store may lack backups
}

// withBackups calls fn with the backups that --from names. It unpacks a tar file into a temporary folder.
func withBackups(ctx context.Context, sess *session.Session, from string, fn func(location) error) (err error) {
	defer func() { err = withBackupHint(err) }()
	if from == "-" {
		return withUnpacked(ctx, sess, sess.Stdin, fn)
	}
	store, err := storage.Open(storage.Config{Location: from})
	if err != nil {
		return err
	}
	if _, local := store.(storage.Folder); !local {
		return withDeleted(ctx, sess, store, fn)
	}
	file, err := os.Open(from)
	if err != nil {
		return err
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.IsDir() {
		return fn(location{Store: store})
	}
	return withUnpacked(ctx, sess, file, fn)
}

// withDeleted calls fn with a bucket's backups, also those that a delete marker hides. Otherwise a restore could silently take an older one.
func withDeleted(ctx context.Context, sess *session.Session, bucket storage.Store, fn func(location) error) error {
	whole, found, err := archive.WithDeleted(ctx, bucket)
	if errors.Is(err, fs.ErrPermission) {
		const doubt = "cannot look for deleted backups, so newer ones may be hidden"
		sess.Logf("warning: %s; allow s3:ListBucketVersions and s3:GetObjectVersion", doubt)
		return fn(location{Store: bucket, unchecked: []string{doubt}})
	}
	if err != nil {
		return err
	}
	return fn(location{Store: whole, deletedFiles: found})
}

func withUnpacked(ctx context.Context, sess *session.Session, tarFile io.Reader, fn func(location) error) (err error) {
	dir, err := os.MkdirTemp("", "warder-backup-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	folder := storage.Folder{Path: dir, Reserve: 128 << 20, Temporary: true} // a node on the same disk stops at 64 MiB
	if err := sess.WithProgress(func(report output.ReportFunc) error { return unpack(ctx, tar.NewReader(tarFile), folder, report) }); err != nil {
		return err
	}
	return fn(location{Store: folder})
}

func unpack(ctx context.Context, files *tar.Reader, to storage.Folder, report output.ReportFunc) error {
	for count := uint64(0); ctx.Err() == nil; count++ {
		report(&warderv1.Progress{Step: "unpacking the tar file", Done: count, Unit: "files"})
		header, err := files.Next()
		if errors.Is(err, io.EOF) && count == 0 {
			return fmt.Errorf("%w: the tar file is empty", archive.ErrDamaged)
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		var data []byte
		if err == nil {
			data, err = io.ReadAll(io.LimitReader(files, storage.MaxFileSize))
		}
		if err != nil {
			return fmt.Errorf("%w: cannot read the tar file: %w", archive.ErrDamaged, err)
		}
		if header.Name != output.Safe(header.Name) { // errors of the file system would print the name
			return fmt.Errorf("%w: the tar file contains the invalid name %.100q", archive.ErrDamaged, header.Name)
		}
		if header.Typeflag == tar.TypeReg {
			if err := to.Put(ctx, header.Name, data); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// withBackupHint adds a next step to an error of reading or writing backups, unless it has one.
func withBackupHint(err error) error {
	_, isLocal := errors.AsType[*failure.Local](err)
	_, isRemote := errors.AsType[*client.Error](err)
	switch {
	case err == nil, isLocal, isRemote:
		return err
	case errors.Is(err, archive.ErrWrongKey):
		return failure.New("warder backup list shows the recovery key of each backup", "%w", err)
	case archive.IsUnusable(err):
		return failure.New("choose another backup or another copy: see warder backup list", "%w", err)
	}
	return failure.New("check the location, its credentials and its free space; then run the command again", "%w", err)
}

// readBackupFiles reads and checks files of a backup, several at the same time, and calls visit for each.
func readBackupFiles(
	ctx context.Context, store storage.Store, m *archive.Manifest, names []string, report output.ReportFunc, visit func(name string, file []byte) error,
) error {
	var done atomic.Uint64
	readers, ctx := errgroup.WithContext(ctx)
	readers.SetLimit(archive.ParallelTransfers)
	for _, name := range names {
		readers.Go(func() error {
			report(&warderv1.Progress{Step: "reading backup " + m.ID, Done: done.Add(1), Total: uint64(len(names)), Unit: "files"})
			file, err := m.ReadFile(ctx, store, name)
			if err != nil {
				return err
			}
			return visit(name, file)
		})
	}
	return readers.Wait()
}
