package backup

import (
	"context"
	"errors"

	"warder/api/archive"
	warderv1 "warder/api/warder/v1"
)

// Export makes a backup and passes it to send: first the progress, then the manifest, then the files in the order of [archive.FileNames].
func (s *Service) Export(ctx context.Context, request *warderv1.ExportBackupRequest, send func(*warderv1.ExportBackupResponse) error) error {
	if _, err := s.currentKey(ctx); err != nil {
		return err
	}
	j := s.newJob(func(progress *warderv1.Progress) {
		_ = send(&warderv1.ExportBackupResponse{Progress: progress}) // if it fails, sending the manifest fails too
	})
	if err := s.exports.lock(ctx, j); err != nil {
		return err
	}
	defer s.exports.unlock()
	if m := s.resumable(ctx, s.exports); m != nil && m.ID == request.GetResumeId() {
		return s.sendExport(ctx, j, m, int(request.GetResumeAfterFiles()), send)
	}
	previous, _ := archive.ParseManifest(request.GetPreviousManifest()) // without a valid manifest, the backup is full
	d, err := s.writeToSpool(ctx, j, s.exports, previous, request.GetFull())
	if err != nil {
		return errors.Join(err, s.exports.clear())
	}
	return s.sendExport(ctx, j, d.Manifest, 0, send)
}

// sendExport sends the spool's backup. skip is the number of files to leave out at the start. If the caller disconnects, the backup stays
// in the spool.
func (s *Service) sendExport(ctx context.Context, j *job, m *archive.Manifest, skip int, send func(*warderv1.ExportBackupResponse) error) error {
	if err := send(&warderv1.ExportBackupResponse{Manifest: m.Bytes()}); err != nil {
		return err
	}
	names := archive.FileNames(m.Parts()...)
	names = names[min(skip, len(names)):]
	j.begin("downloading backup "+m.ID, len(names), filesUnit)
	for _, name := range names {
		file, err := m.ReadFile(ctx, s.exports, name)
		if archive.IsUnusable(err) {
			return errors.Join(err, s.exports.clear())
		}
		if err == nil {
			err = send(&warderv1.ExportBackupResponse{File: file})
		}
		if err := errors.Join(err, j.advance(ctx, 1)); err != nil {
			return err
		}
	}
	return s.exports.clear()
}
