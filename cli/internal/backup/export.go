package backup

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// unfinishedManifest is the name under which a store keeps the manifest of an export until all files are there.
const unfinishedManifest = "unfinished.json"

// exportReceiver stores the backup that a node sends.
type exportReceiver struct {
	putManifest func(*archive.Manifest) error
	putFile     func(name string, file []byte) error
}

// receive returns the manifest when it has stored all files.
func (r exportReceiver) receive(ctx context.Context, c *session.Client, request *warderv1.ExportBackupRequest, report output.ReportFunc) (m *archive.Manifest, err error) {
	var expected []string
	stream, err := c.Backups.ExportBackup(ctx, request)
	err = session.ReceiveAll(stream, err, func(message *warderv1.ExportBackupResponse) (err error) {
		report(message.GetProgress())
		switch {
		case len(message.GetManifest()) > 0:
			if m, err = archive.ParseManifest(message.GetManifest()); err != nil {
				return err
			}
			if expected = archive.FileNames(m.Parts()...); m.ID == request.GetResumeId() {
				expected = expected[min(int(request.GetResumeAfterFiles()), len(expected)):]
			}
			return r.putManifest(m)
		case len(message.GetFile()) > 0 && len(expected) > 0:
			name := expected[0]
			expected = expected[1:]
			if err := m.CheckFile(name, message.GetFile()); err != nil {
				return err
			}
			return r.putFile(name, message.GetFile())
		}
		return nil
	})
	if err == nil && (m == nil || len(expected) > 0) {
		err = errors.New("the node has sent an incomplete backup")
	}
	return m, err
}

// exportToStdout writes a full backup as a tar file. The manifest comes first, so that a reader can name what a truncated file lacks.
func exportToStdout(ctx context.Context, c *session.Client) error {
	if input.IsTerminal(c.Stdout) {
		return failure.New("redirect the output to a file or a program", "--to - would write a tar file to the terminal")
	}
	files := tar.NewWriter(c.Stdout)
	put := func(name string, file []byte) error {
		if err := files.WriteHeader(&tar.Header{Name: name, Size: int64(len(file)), Mode: 0o600, ModTime: time.Now().Truncate(time.Second)}); err != nil {
			return err
		}
		_, err := files.Write(file)
		return err
	}
	receiver := exportReceiver{putFile: put, putManifest: func(m *archive.Manifest) error { return put(m.FileName(), m.Bytes()) }}
	var m *archive.Manifest
	err := c.WithProgress(func(report output.ReportFunc) (err error) {
		if m, err = receiver.receive(ctx, c, &warderv1.ExportBackupRequest{}, report); err != nil {
			return err
		}
		return files.Close()
	})
	if err != nil {
		return withBackupHint(err)
	}
	c.Logf("backup %s is written", m.ID)
	for _, gap := range m.Warnings {
		c.Logf("incomplete: %s", output.Safe(gap))
	}
	return nil
}

// exportToStore writes a backup to a folder or a bucket, and reads back everything that a restore needs.
func exportToStore(ctx context.Context, c *session.Client, to string, full bool) error {
	status, err := c.System.GetStatus(ctx, &warderv1.GetStatusRequest{})
	if err != nil {
		return err
	}
	if status.GetRehearsal() { // a later restore from that location would take this backup for the original's newest one
		return failure.Refusal("to keep its data, run warder backup create --to - >FILE, and restore that file with --original-is-gone",
			"this cluster is a rehearsal, which writes no backup to a folder or a bucket")
	}
	store, err := storage.Open(storage.Config{Location: to})
	if err != nil {
		return err
	}
	if strings.HasSuffix(to, ".tar") {
		return failure.New("for a tar file, use: --to - >"+to, "--to needs a directory, but %s looks like a file", to)
	}
	var m *archive.Manifest
	err = c.WithProgress(func(report output.ReportFunc) (err error) {
		for resumed := true; resumed; { // a resumed backup lacks the newest changes, so another one follows
			if m, resumed, err = exportOnce(ctx, c, store, full, report); err != nil {
				return err
			}
		}
		if err := checkBackupFiles(ctx, store, m, report); archive.IsUnusable(err) {
			return failure.New("check the storage, then run the command again with --full", "backup %s cannot be restored: %w", m.ID, err)
		} else if err != nil {
			return fmt.Errorf("read back backup %s: %w", m.ID, err)
		}
		return nil
	})
	if err != nil {
		return withBackupHint(err)
	}
	return showBackup(c.Session, &warderv1.VerifiedBackup{Backup: m.Summary()}, nil)
}

// exportOnce downloads one backup. It continues an interrupted download if the node still has that backup.
func exportOnce(ctx context.Context, c *session.Client, store storage.Store, full bool, report output.ReportFunc) (m *archive.Manifest, resumed bool, err error) {
	request := &warderv1.ExportBackupRequest{Full: full}
	if previous, err := archive.Load(ctx, store, ""); err == nil {
		request.PreviousManifest = previous.Bytes()
	} else if !archive.IsUnusable(err) {
		return nil, false, err
	}
	request.ResumeId, request.ResumeAfterFiles = interruptedExport(ctx, store)
	m, err = exportReceiver{
		putManifest: func(m *archive.Manifest) error { return beginExport(ctx, store, m) },
		putFile:     func(name string, file []byte) error { return store.Put(ctx, name, file) },
	}.receive(ctx, c, request, report)
	if err != nil {
		return nil, false, err
	}
	if err := store.Put(ctx, m.FileName(), m.Bytes()); err != nil {
		return nil, false, err
	}
	_ = store.Delete(ctx, unfinishedManifest) // a bucket may forbid deletions; the node does not send a finished backup again
	return m, m.ID == request.GetResumeId(), nil
}

// beginExport saves the manifest of a new export as unfinished. It refuses the ID of an existing backup, so that a compromised node cannot
// overwrite that backup.
func beginExport(ctx context.Context, store storage.Store, m *archive.Manifest) error {
	ids, err := archive.IDs(ctx, store)
	if err != nil {
		return err
	}
	if slices.Contains(ids, m.ID) {
		return fmt.Errorf("the node has sent backup %s, which already exists in %s", m.ID, store)
	}
	return store.Put(ctx, unfinishedManifest, m.Bytes())
}

// interruptedExport returns the ID of the store's unfinished backup, and how many of its first files are stored. id is empty if there is none.
func interruptedExport(ctx context.Context, store storage.Store) (id string, stored uint32) {
	signed, _ := store.Get(ctx, unfinishedManifest) // after any error, a new backup is made instead
	m, err := archive.ParseManifest(signed)
	if err != nil {
		return "", 0
	}
	missing, err := m.MissingFiles(ctx, store)
	if err != nil || len(missing) == 0 {
		return "", 0
	}
	return m.ID, uint32(slices.Index(archive.FileNames(m.Parts()...), missing[0]))
}
