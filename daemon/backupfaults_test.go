package daemon_test

import (
	"archive/tar"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/recovery"
	"warder/internal/testkit/testnode"
)

func openDestination(f *testnode.Fixture) storage.Folder {
	return storage.Folder{Path: filepath.Join(f.Dir, "backups")}
}

// backupKey computes the cluster's backup key from the shares.
func backupKey(f *testnode.Fixture) *archive.Key {
	var shares []recovery.Share
	for _, name := range []string{"a.txt", "b.txt"} {
		text, err := os.ReadFile(filepath.Join(f.Dir, "shares", name))
		f.Check(err)
		share, err := recovery.ParseShare(string(text))
		f.Check(err)
		shares = append(shares, share)
	}
	combined, err := recovery.Combine(shares)
	f.Check(err)
	key, err := archive.NewKey(combined.BackupKey())
	f.Check(err)
	return key
}

// rewriteBackup stores the state of a full backup again, with a changed manifest that author signs.
func rewriteBackup(f *testnode.Fixture, id string, to storage.Store, author *archive.Key, change func(*archive.Manifest)) {
	ctx := f.T.Context()
	m, err := archive.Load(ctx, openDestination(f), id)
	f.Check(err)
	state, err := io.ReadAll(m.OpenPart(ctx, openDestination(f), backupKey(f), m.State))
	f.Check(err)
	change(m)
	files := archive.NewPartWriter(ctx, to, author, archive.StatePart(m.ID))
	_, err = files.Write(state)
	f.Check(err)
	m.State, m.AuditLogs = files.Part, nil
	f.Check(author.Sign(m))
	f.Check(to.Put(ctx, m.FileName(), m.Bytes()))
}

//suite:slow
func TestLaterBackupWithWrongStateDoesNotPreventARestore(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		good := f.BackUp("", "full")
		rewriteBackup(f, f.BackUp("--full", "full"), openDestination(f), backupKey(f), func(m *archive.Manifest) { m.StateHash[0] ^= 1 })
		f.Fails("backup verify", "does not match the hash")
		f.LoseDisk()
		restore := "backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes "
		f.Fails(restore, "does not match the hash")
		f.Fails(restore+good, "cannot search the later backup", "--undo-revocations")
		f.Warder(restore + good + " --undo-revocations")
	})
}

func TestBackupFromAWrongClockIsNotTheNewest(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.PutSecret("leaked")
		first, nextYear := f.BackUp("", "full"), time.Now().AddDate(1, 0, 0)
		rewriteBackup(f, first, openDestination(f), backupKey(f), func(m *archive.Manifest) { m.ID, m.Time = archive.NewID(nextYear), nextYear })
		f.Warder("credential delete leaked --yes")
		f.BackUp("", "incremental")
		f.LoseDisk()
		restore := "backup restore --socket $SOCKET --from $DIR/backups --dry-run "
		f.Warder(restore+first, "leaked was deleted", "in the future")
		f.Fails(restore, "in the future")
	})
}

func TestForgedCopyDoesNotSpoilTheNextRestore(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		attacker, err := archive.NewKey([]byte("attacker"))
		f.Check(err)
		rewriteBackup(f, f.BackUp("", "full"), storage.Folder{Path: filepath.Join(f.Dir, "forged")}, attacker, func(m *archive.Manifest) { m.Version = "\x1b[2J" })
		f.Warder("backup list --from $DIR/forged", "!\x1b")
		f.LoseDisk()
		f.Fails("backup restore --socket $SOCKET --from $DIR/forged --dry-run", "the backup is forged")
		f.Warder("backup restore --socket $SOCKET --from $DIR/backups --dry-run")
	})
}

func TestVerifyNoticesThatTheNewestBackupIsGone(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.BackUp("", "full")
		newest := f.BackUp("", "incremental")
		f.Check(openDestination(f).Delete(t.Context(), "manifests/"+newest+".json"))
		f.Fails("backup verify", newest)
		f.Warder("status", "a backup failed")
	})
}

func TestNewSharesNeedANewBackup(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.BackUp("", "full")
		const setUp = "recovery setup --socket $SOCKET --threshold 1 --holder a --exclude-hsm-keys --yes --out $DIR/"
		old := strings.Fields(regexp.MustCompile(`new backup .*`).FindString(f.Warder(setUp + "new")))[2]
		f.Warder("backup verify "+old+" --from $DIR/backups --share $DIR/new/a.txt", "records decrypted")
		f.Warder("status", "!cannot open")

		f.DestinationFull.Store(true)
		f.Fails(setUp+"newer", "newer/a.txt", "the recovery key is replaced, but", "keep the new shares")
		f.DestinationFull.Store(false)
		f.Warder("status", "cannot open the last verified backup")
		f.Warder("backup schedule --every 7d")
		testnode.Eventually(t, "a scheduled backup", func() error {
			m, err := archive.Load(t.Context(), openDestination(f), "")
			if err == nil && m.ID == old {
				return archive.ErrNotFound
			}
			return err
		})
		f.BackUp("", "incremental")
		f.Warder("status", "!backup")
	})
}

// The restored schedule would delete backups that the operator has decided to keep.
func TestRestoreListsALongerRetention(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.BackUp("", "full")
		f.Warder("backup schedule --keep 1d")
		old := f.BackUp("", "incremental")
		f.Warder("backup schedule --keep 365d")
		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Fails("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes "+old, "keep backups longer", "--undo-revocations")
	})
}

func TestNameInATarFileCannotControlTheTerminal(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := &testnode.Fixture{T: t, Dir: t.TempDir(), Node: testnode.New(t, "unused")}
		var file strings.Builder
		f.Check(tar.NewWriter(&file).WriteHeader(&tar.Header{Name: "\x1b[2J" + strings.Repeat("too long", 40)}))
		if _, stderr, code := f.Try("backup list --from -", file.String()); code == 0 || strings.Contains(stderr, "\x1b") {
			t.Errorf("exit code %d: %q", code, stderr)
		}
	})
}
