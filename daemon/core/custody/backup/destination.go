package backup

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"warder/api/archive"
	"warder/api/archive/storage"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/seal"
	"warder/keystore/keyring"
)

// Create writes a backup to the destination and verifies it. The backup includes every change that was acknowledged before the call.
// Unless full is set, it is incremental where possible.
func (s *Service) Create(ctx context.Context, full bool, report ProgressFunc) (*warderv1.VerifiedBackup, error) {
	j := s.newJob(report)
	j.mayBeginAnew = true
	return s.createNow(ctx, j, full)
}

func (s *Service) createNow(ctx context.Context, j *job, full bool) (*warderv1.VerifiedBackup, error) {
	if _, _, err := s.destinationAndKey(ctx); err != nil {
		return nil, err
	}
	if err := s.uploads.lock(ctx, j); err != nil {
		return nil, err
	}
	defer s.uploads.unlock()
	result, err := s.create(ctx, j, full)
	if err != nil {
		return nil, s.recordFailure(ctx, err)
	}
	return result, nil
}

func (s *Service) destinationAndKey(ctx context.Context) (storage.Store, *archive.Key, error) {
	destination, err := s.Destination()
	if err != nil {
		return nil, nil, err
	}
	key, err := s.currentKey(ctx)
	return destination, key, err
}

// create finishes an interrupted backup, makes a new one, and deletes expired ones. The caller has locked s.uploads.
func (s *Service) create(ctx context.Context, j *job, full bool) (*warderv1.VerifiedBackup, error) {
	_, key, err := s.destinationAndKey(ctx)
	if err != nil {
		return nil, err
	}
	if interrupted := s.resumable(ctx, s.uploads); interrupted != nil {
		_, err := s.deliver(ctx, j, interrupted, keys{key, s.openKeyring})
		if errors.Is(err, ErrDestination) || ctx.Err() != nil {
			return nil, errors.Join(err, ctx.Err())
		} // after any other error, the new backup replaces the interrupted one
	}
	result, err := s.writeAndDeliver(ctx, j, key, full)
	if archive.IsUnusable(err) && !full {
		s.cfg.Logger.Error("the destination contains a damaged backup, so the node makes a full one", "error", err)
		result, err = s.writeAndDeliver(ctx, j, key, true)
	}
	if err != nil {
		return nil, err
	}
	if !result.GetBackup().GetFull() {
		return result, nil
	}
	s.recordExpiry(ctx, s.deleteExpired(ctx, j, key, nil))
	return result, nil
}

func (s *Service) writeAndDeliver(ctx context.Context, j *job, key *archive.Key, full bool) (*warderv1.VerifiedBackup, error) {
	previous, err := s.newestOwnBackup(ctx, key)
	if err != nil {
		return nil, err
	}
	var d *draft
	err = s.retryIfFull(ctx, j, key, previous, func() (err error) {
		if d, err = s.writeToSpool(ctx, j, s.uploads, previous, full); err != nil {
			return errors.Join(err, s.uploads.clear())
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	withoutHSM := func(context.Context, []byte) (*keyring.Keyring, error) { return d.keyring, nil } // a broken HSM must not stop backups
	return s.deliver(ctx, j, d.Manifest, keys{d.key, withoutHSM})
}

// newestOwnBackup returns the destination's newest backup that key has signed, or nil.
func (s *Service) newestOwnBackup(ctx context.Context, key *archive.Key) (*archive.Manifest, error) {
	ids, err := archive.IDs(ctx, s.cfg.Destination)
	if err != nil {
		return nil, err
	}
	ids = slices.DeleteFunc(ids, func(id string) bool { return archive.IsInFuture(id, s.cfg.Clock()) })
	for _, id := range slices.Backward(ids[max(0, len(ids)-maxReferences):]) {
		m, err := archive.Load(ctx, s.cfg.Destination, id)
		if err == nil {
			err = key.CheckAuthor(m)
		}
		if !archive.IsUnusable(err) {
			return m, err
		}
	}
	return nil, nil
}

// deliver moves the backup in the spool to the destination. If it needs the space, it deletes expired backups.
func (s *Service) deliver(ctx context.Context, j *job, m *archive.Manifest, keys keys) (result *warderv1.VerifiedBackup, err error) {
	err = s.retryIfFull(ctx, j, keys.backup, m, func() (err error) {
		result, err = s.uploadAndVerify(ctx, j, m, keys)
		return err
	})
	return result, err
}

// uploadAndVerify uploads the backup in the spool, verifies it, and then writes its manifest. A damaged backup gets no manifest. If the
// verification cannot run, for example on a full disk, the manifest is still written: an unverified backup is better than none.
func (s *Service) uploadAndVerify(ctx context.Context, j *job, m *archive.Manifest, keys keys) (*warderv1.VerifiedBackup, error) {
	if err := s.recordLoss(ctx, j, keys.backup); err != nil {
		return nil, err
	}
	if err := s.upload(ctx, j, m); err != nil {
		return nil, err
	}
	result, unverified := s.verifyNew(ctx, j, m, keys)
	if archive.IsUnusable(unverified) {
		return nil, errors.Join(unverified, s.uploads.clear())
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if err := s.cfg.Destination.Put(ctx, m.FileName(), m.Bytes()); err != nil {
		return nil, err
	}
	_, unreadable := archive.Load(ctx, s.cfg.Destination, m.ID)
	if err := errors.Join(unverified, unreadable, s.uploads.clear()); err != nil {
		return nil, fmt.Errorf("backup %s is stored, but not verified: %w", m.ID, err)
	}
	s.cfg.Logger.Info("backup stored and verified", "backup", m.ID, "full", m.IsFull(), "bytes", m.Size(), "records", result.GetRecords())
	return result, s.updateStatus(ctx, func(status *Status) { status.Verified, status.Gaps, status.Failure = referenceTo(m), m.Warnings, nil })
}

// upload moves files from the spool to the destination, unless the destination has them. Moving them frees disk space for the sandbox.
func (s *Service) upload(ctx context.Context, j *job, m *archive.Manifest) error {
	missing, err := m.MissingFiles(ctx, s.cfg.Destination)
	if err != nil {
		return err
	}
	j.begin("uploading backup "+m.ID, len(missing), filesUnit)
	uploads, groupCtx := errgroup.WithContext(ctx)
	uploads.SetLimit(archive.ParallelTransfers)
	for _, name := range missing {
		file, err := m.ReadFile(groupCtx, s.uploads, name)
		if err := errors.Join(err, j.advance(groupCtx, 1)); err != nil {
			if uploadErr := uploads.Wait(); uploadErr != nil {
				return uploadErr
			}
			return err
		}
		uploads.Go(func() error {
			if err := s.cfg.Destination.Put(groupCtx, name, file); err != nil {
				return err
			}
			return s.uploads.Delete(groupCtx, name)
		})
	}
	return uploads.Wait()
}

// sandboxDir is inside the spool, so that the spool's lock and clean-up cover it.
func (s *Service) sandboxDir() string { return filepath.Join(s.uploads.Path, "sandbox") }

// Verify restores a backup from the destination into a sandbox. An empty id means the newest backup. If the last verified backup has
// become unusable, the cluster's status shows that, and the schedule soon replaces the backup.
func (s *Service) Verify(ctx context.Context, id string, report ProgressFunc) (result *warderv1.VerifiedBackup, err error) {
	destination, key, err := s.destinationAndKey(ctx)
	if err != nil {
		return nil, err
	}
	j := s.newJob(report)
	if err := s.uploads.lock(ctx, j); err != nil {
		return nil, err
	}
	defer s.uploads.unlock()
	status, err := s.Status(ctx)
	if err != nil {
		return nil, err
	}
	m, err := archive.Load(ctx, destination, id)
	if err == nil && id == "" && status.hasNewerThan(m.ID, s.cfg.Clock()) { // an older backup must not hide that the newest one is gone
		m, err = archive.Load(ctx, destination, status.Verified.ID)
	}
	if err == nil {
		result, err = verifyBackup(ctx, j, s.sandboxDir(), destination, m, keys{key, s.openKeyring})
	}
	if archive.IsUnusable(err) && status.Verified.ID != "" && (id == "" || id == status.Verified.ID) {
		return nil, s.recordFailure(ctx, err)
	}
	return result, err
}

// openKeyring decrypts the keyring of an earlier backup with the node's HSM.
func (s *Service) openKeyring(ctx context.Context, sealed []byte) (*keyring.Keyring, error) {
	token, err := s.cfg.Keeper.Token()
	if err != nil {
		return nil, err
	}
	ring, _, err := seal.OpenWithHSM(ctx, token, sealed)
	if errors.Is(err, keyring.ErrNotRecipient) {
		return nil, fmt.Errorf("%w, because its root key is newer: run warder backup verify with --from and --share", ErrNeedsShares)
	}
	return ring, err
}
