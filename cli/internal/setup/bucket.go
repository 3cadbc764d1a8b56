package setup

import (
	"path/filepath"
	"strings"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/cli/internal/failure"
)

func (in *installer) checkBackupFlags() error {
	const next = "give s3://BUCKET/PREFIX?region=REGION; or leave the flag out, and mount your folder at " + backupDir
	switch isBucket, file := strings.HasPrefix(in.backups.Location, "s3://"), in.backups.CredentialsFile; {
	case !isBucket && in.backups.Location != backupDir: // the service can write to no other folder
		return failure.New(next, "--backup-destination is not a bucket")
	case !isBucket && file != "":
		return failure.New(next, "--backup-credentials-file needs --backup-destination")
	case file != "" && !filepath.IsAbs(file):
		return failure.New("for example: /etc/warder/aws-credentials", "--backup-credentials-file is not an absolute path")
	}
	return nil
}

// tryBucket lists the backups before the configuration is written, because no later run changes that.
func (in *installer) tryBucket() error {
	if in.backups.Location == backupDir {
		return nil
	}
	bucket, err := storage.Open(in.backups)
	if err != nil {
		return err
	}
	if err := in.checkServiceReads(in.backups.CredentialsFile); err != nil {
		return err
	}
	in.Notice("trying the bucket")
	switch found, err := archive.IDs(in.Context(), bucket); {
	case err != nil:
		return failure.New("correct this; docs/operate/backup-and-recovery.md lists the permissions", "a node cannot use the bucket: %w", err)
	case len(found) > 0 && !in.toJoin:
		return failure.New("choose another prefix; or give --to-join to restore them here", "%s has the backups of another cluster", bucket)
	}
	return nil
}
