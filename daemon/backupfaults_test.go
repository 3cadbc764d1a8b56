package daemon_test

import (
	"archive/tar"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/recovery"
)

func (f *backupFixture) destination() storage.Folder {
	return storage.Folder{Path: filepath.Join(f.dir, "backups")}
}

// backupKey computes the cluster's backup key from the shares.
func (f *backupFixture) backupKey() *archive.Key {
	var shares []recovery.Share
	for _, name := range []string{"a.txt", "b.txt"} {
		text, err := os.ReadFile(filepath.Join(f.dir, "shares", name))
		f.check(err)
		share, err := recovery.ParseShare(string(text))
		f.check(err)
		shares = append(shares, share)
	}
	combined, err := recovery.Combine(shares)
	f.check(err)
	key, err := archive.NewKey(combined.BackupKey())
	f.check(err)
	return key
}

// rewrite stores the state of a full backup again, with a changed manifest that author signs.
func (f *backupFixture) rewrite(id string, to storage.Store, author *archive.Key, change func(*archive.Manifest)) {
	ctx := f.t.Context()
	m, err := archive.Load(ctx, f.destination(), id)
	f.check(err)
	state, err := io.ReadAll(m.OpenPart(ctx, f.destination(), f.backupKey(), m.State))
	f.check(err)
	change(m)
	files := archive.NewPartWriter(ctx, to, author, archive.StatePart(m.ID))
	_, err = files.Write(state)
	f.check(err)
	m.State, m.AuditLogs = files.Part, nil
	f.check(author.Sign(m))
	f.check(to.Put(ctx, m.FileName(), m.Bytes()))
}

func TestLaterBackupWithWrongStateDoesNotPreventARestore(t *testing.T) {
	f := newBackupFixture(t)
	good := f.backUp("", "full")
	f.rewrite(f.backUp("--full", "full"), f.destination(), f.backupKey(), func(m *archive.Manifest) { m.StateHash[0] ^= 1 })
	f.fails("backup verify", "does not match the hash")
	f.loseDisk()
	restore := "backup restore --socket $SOCKET --from $DIR/backups --yes "
	f.fails(restore, "does not match the hash")
	f.fails(restore+good, "cannot search the later backup", "--undo-revocations")
	f.warder(restore + good + " --undo-revocations")
}

func TestBackupFromAWrongClockIsNotTheNewest(t *testing.T) {
	f := newBackupFixture(t)
	f.putSecret("leaked")
	first, nextYear := f.backUp("", "full"), time.Now().AddDate(1, 0, 0)
	f.rewrite(first, f.destination(), f.backupKey(), func(m *archive.Manifest) { m.ID, m.Time = archive.NewID(nextYear), nextYear })
	f.warder("credential delete leaked --yes")
	f.backUp("", "incremental")
	f.loseDisk()
	restore := "backup restore --socket $SOCKET --from $DIR/backups --dry-run "
	f.warder(restore+first, "leaked was deleted", "in the future")
	f.fails(restore, "in the future")
}

func TestForgedCopyDoesNotSpoilTheNextRestore(t *testing.T) {
	f := newBackupFixture(t)
	attacker, err := archive.NewKey([]byte("attacker"))
	f.check(err)
	f.rewrite(f.backUp("", "full"), storage.Folder{Path: filepath.Join(f.dir, "forged")}, attacker, func(m *archive.Manifest) { m.Version = "\x1b[2J" })
	f.warder("backup list --from $DIR/forged", "!\x1b")
	f.loseDisk()
	f.fails("backup restore --socket $SOCKET --from $DIR/forged --dry-run", "the backup is forged")
	f.warder("backup restore --socket $SOCKET --from $DIR/backups --dry-run")
}

func TestVerifyNoticesThatTheNewestBackupIsGone(t *testing.T) {
	f := newBackupFixture(t)
	f.backUp("", "full")
	newest := f.backUp("", "incremental")
	f.check(f.destination().Delete(t.Context(), "manifests/"+newest+".json"))
	f.fails("backup verify", newest)
	f.warder("status", "a backup failed")
}

func TestNewSharesNeedANewBackup(t *testing.T) {
	f := newBackupFixture(t)
	old := f.backUp("", "full")
	f.setUpRecovery("new")
	f.warder("status", "cannot open the last verified backup")
	f.warder("backup schedule --every 7d")
	eventually(t, "a scheduled backup", func() error {
		m, err := archive.Load(t.Context(), f.destination(), "")
		if err == nil && m.ID == old {
			return archive.ErrNotFound
		}
		return err
	})
	f.backUp("", "incremental")
	f.warder("status", "!backup")
}

// The restored schedule would delete backups that the operator has decided to keep.
func TestRestoreListsALongerRetention(t *testing.T) {
	f := newBackupFixture(t)
	f.backUp("", "full")
	f.warder("backup schedule --keep 1d")
	old := f.backUp("", "incremental")
	f.warder("backup schedule --keep 365d")
	f.backUp("", "incremental")
	f.loseDisk()
	f.fails("backup restore --socket $SOCKET --from $DIR/backups --yes "+old, "keep backups longer", "--undo-revocations")
}

func TestNameInATarFileCannotControlTheTerminal(t *testing.T) {
	f := &backupFixture{t: t, dir: t.TempDir(), node: newTestNode(t, "unused")}
	var file strings.Builder
	f.check(tar.NewWriter(&file).WriteHeader(&tar.Header{Name: "\x1b[2J" + strings.Repeat("too long", 40)}))
	if _, stderr, code := f.try("backup list --from -", file.String()); code == 0 || strings.Contains(stderr, "\x1b") {
		t.Errorf("exit code %d: %q", code, stderr)
	}
}
