package daemon_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

func flipBit(f *testnode.Fixture, name string) {
	f.T.Helper()
	path := filepath.Join(f.Dir, name)
	file, err := os.ReadFile(path)
	f.Check(err)
	file[len(file)/2] ^= 1
	f.Check(os.WriteFile(path, file, 0o600))
}

//suite:slow
func TestRestoreListsUndoneRevocations(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		const policy = ` (principal == Workload::"default/revoked", action == Action::"key.read", resource);`
		for _, name := range []string{"revoked", "disabled", "demoted", "untouched"} {
			f.Warder("identity create workload:default/" + name + " --group traders --out $DIR/" + name)
		}
		for _, name := range []string{"deleted", "rotated", "recreated", "untouched"} {
			f.PutSecret(name)
		}
		f.Pipe("permit"+policy, "policy put default/deleted -")
		f.Pipe("permit"+policy, "policy put default/changed -")
		f.Warder("key create destroyed --custody sealed --owner device:default/meter --purpose telemetry")
		f.Warder("credential put binance --profile binance --field api_key=env:KEY --field secret=env:KEY")
		enrolment := f.Warder("device token default/meter")
		old := f.BackUp("", "full")

		f.Warder("identity revoke workload:default/revoked --yes")
		f.Warder("identity disable workload:default/disabled --yes")
		f.Warder("identity groups workload:default/demoted readers")
		f.Warder("credential delete deleted --yes")
		f.Warder("credential delete recreated --yes")
		f.PutSecret("recreated")
		f.Pipe("new", "credential rotate rotated --field secret=- --grace 1h")
		f.Warder("key destroy destroyed 1 --yes")
		f.Warder("policy delete default/deleted --yes")
		f.Pipe("forbid"+policy, "policy put default/changed -")
		f.Pipe("forbid"+policy, "policy put default/added -")
		f.Fails("lease revoke 0123456789abcdef0123456789abcdef", "is revoked if it exists")
		f.Warder("halt --reason test")
		f.Warder("limit set binance --symbols BTCUSDT")
		f.Pipe(enrolment, "device enrol --enrolment-token - --out $DIR/meter")
		f.Warder("operator rotate data --yes") // encrypting a record again is not a change
		f.BackUp("", "incremental")
		f.Fails("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes", "never overwrites a cluster")

		f.LoseDisk()
		restore := "backup restore --original-is-gone " + old + " --socket $SOCKET --from $DIR/backups --yes"
		f.Fails(restore, "--undo-revocations", "!untouched", "workload:default/revoked was revoked", "default/disabled was disabled", `demoted changed its groups from \[traders\] to \[readers\]`,
			"credential default/deleted was deleted", "recreated version 1 was destroyed", "rotated version 1 was retired", "key default/destroyed version 1 was destroyed",
			"policy default/deleted was deleted", "default/changed was changed", "default/added was added", "0123456789abcdef was revoked", "all trading was halted",
			"limit of credential default/binance was set", "device:default/meter was used")
		f.Warder(restore + " --undo-revocations")
		f.Warder("credential show deleted --reveal", testnode.CanarySecret)
		f.Warder("audit tail --limit 1", "ApplyRestore", old)
		f.BackUp("", "full") // the newest backup belongs to a history that the restore has abandoned
	})
}

func TestRecoveryToAPointInTime(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.BackUp("", "full")
		f.PutSecret("early")
		hash, at := hex.EncodeToString(f.Node.Status(t).GetStateHash()), time.Now().Format(time.RFC3339Nano)
		f.PutSecret("late")
		f.BackUp("--full", "full")
		f.SetUpRecovery("other")
		f.Check(f.Run.End())

		f.StartEmptyNode("new")
		flags := " --socket $SOCKET --from $DIR/backups --yes --at " + at
		f.Fails("backup restore --original-is-gone"+flags, "warder recovery run")
		f.Fails("recovery run --original-is-gone --share $DIR/other/a.txt --share $DIR/other/b.txt"+flags, "needs the shares of recovery key")
		f.Fails("recovery run --original-is-gone $SHARES"+flags, "cannot search the later backup", "--undo-revocations")
		f.Warder("recovery run $SHARES --dry-run"+flags, "!--exclude-hsm-keys") // no key has custody hsm
		f.Warder("recovery run --original-is-gone $SHARES --undo-revocations"+flags, "state hash +"+hash, "new, instead of one")
		f.Warder("credential list", "early", "!late")
		f.Warder("backup audit one", "credential:default/late")
		f.Warder("recovery drill $SHARES")
		if keys := f.Node.Status(t).GetKeyring(); keys.GetActiveDataKey() != 2 || keys.GetDataKeys() != 1 || keys.GetRecipients() != 2 {
			t.Errorf("the keyring is %v; want a new data key, sealed only to the new HSM and the recovery key", keys)
		}
	})
}

func TestVerifyReadsTheFilesThatARestoreDoesNotNeed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.BackUp("", "full")
		f.PutSecret("between")
		id := f.BackUp("--full", "full")
		for _, file := range []string{"data/" + id + "/changes-000000", "audit/" + id + "/one-000000"} {
			flipBit(f, "backups/"+file)
			for _, flags := range []string{"--from $DIR/backups", "--from $DIR/backups $SHARES"} {
				f.Fails("backup verify "+flags, "damaged backup", file)
			}
			flipBit(f, "backups/"+file)
		}
		f.Warder("backup verify --from $DIR/backups")
	})
}

func TestDamagedBackupIsRefusedAndReplaced(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		file := "data/" + f.BackUp("", "full") + "/state-000000"
		damaged := f.BackUp("", "incremental")
		f.Warder("backup verify", "records decrypted")
		flipBit(f, "backups/"+file)
		for _, flags := range []string{"", "--from $DIR/backups", "--from $DIR/backups $SHARES"} {
			f.Fails("backup verify "+flags, "damaged backup", file)
		}
		f.Warder("status", "a backup failed", file)
		newest := f.BackUp("", "full")
		f.Warder("status", "!backup")

		f.LoseDisk()
		f.Fails("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes "+damaged, file)
		flipBit(f, "backups/manifests/"+newest+".json")
		f.Fails("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes", "damaged backup", newest)
		f.Warder("backup list --from $DIR/backups", newest+" +unreadable")
	})
}

// An attacker who can write to the destination signs a manifest with a key of their own, or removes the HSM's signature from it.
func TestForgedBackupIsRefused(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.BackUp("", "full")
		store := storage.Folder{Path: filepath.Join(f.Dir, "backups")}
		m, err := archive.Load(t.Context(), store, "")
		f.Check(err)
		key, err := archive.NewKey([]byte("attacker"))
		f.Check(err)
		forge := func() {
			f.Check(key.Sign(m))
			f.Check(store.Put(t.Context(), m.FileName(), m.Bytes()))
		}
		_, err = archive.NewPartWriter(t.Context(), store, key, m.State.Name).Write([]byte("state"))
		f.Check(err)
		forge()
		f.Fails("backup verify", "the backup is forged")
		f.LoseDisk()
		f.Fails("recovery run --original-is-gone $SHARES --socket $SOCKET --from $DIR/backups --yes", "the backup is forged")
		f.Fails("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes", "the backup is forged")
		m.KeyringBindings["one"][10] ^= 1
		forge()
		f.Fails("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes", "lacks this HSM's signature")
	})
}

func TestScheduledBackupReportsFailureAndResumes(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Warder("status", "no recent verified backup")
		obstacle := filepath.Join(f.Dir, "backups", "audit") // the state can be uploaded, but the audit log cannot
		f.Check(os.Mkdir(filepath.Dir(obstacle), 0o700))
		f.Check(os.Symlink("nowhere", obstacle))
		f.Warder("backup schedule --every 2h --keep 7d", "every 2h, kept for 7d")
		awaitMetric := func(name string, done func(value string) bool) {
			testnode.Eventually(t, name, func() error {
				if value := testnode.MetricText(t, f.Node.Metrics(t), name); !done(value) {
					return errors.New(value)
				}
				return nil
			})
		}
		awaitMetric("warder_backup_failing", func(value string) bool { return value == "1" })
		f.Warder("status", "a backup failed on node one")
		f.Warder("backup list", "!full")
		interrupted, err := archive.Load(t.Context(), storage.Folder{Path: filepath.Join(f.Node.Config.DataDir, "backup-spool", "upload")}, "")
		f.Check(err)

		f.Check(os.Remove(obstacle))
		f.Warder("backup schedule --every 1h", "every 1h, kept for 7d")
		awaitMetric("warder_backup_verified_age_seconds", func(value string) bool { return value != "+Inf" })
		f.Warder("backup list", interrupted.ID+" +full")
		f.Warder("status", "!backup")
		f.Warder("backup schedule --off", "schedule +off")
	})
}

func TestExportToFolderAndPipe(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.BackUp("--to $DIR/export", "full")
		f.PutSecret(testnode.CanaryName)
		f.BackUp("--to $DIR/export --socket $SOCKET", "incremental")
		f.Warder("backup verify --from $DIR/export $SHARES", "records decrypted")
		f.Warder("backup audit one --from $DIR/export $SHARES", testnode.CanaryName)
		tarFile := f.Warder("backup create --to -", "!"+testnode.CanarySecret, "!"+testnode.CanaryName, "!credential.write")
		if _, stderr, _ := f.Try("backup verify --from -", tarFile[:len(tarFile)/2]); !strings.Contains(stderr, "damaged backup") {
			t.Errorf("half of a tar file: %s", stderr)
		}
		if _, stderr, _ := f.Try("backup verify --from -", ""); !strings.Contains(stderr, "the tar file is empty") {
			t.Errorf("the output of a failed backup: %s", stderr)
		}
		f.LoseDisk()
		f.Pipe(tarFile, "backup restore --original-is-gone --from - --socket $SOCKET --yes")
		f.Warder("credential show "+testnode.CanaryName+" --reveal", testnode.CanarySecret)
	})
}

// The test creates the files that an export leaves on both sides if it is interrupted after the state.
func TestInterruptedExportResumes(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		id, export := f.BackUp("--to $DIR/export", "full"), filepath.Join(f.Dir, "export")
		spool := filepath.Join(f.Node.Config.DataDir, "backup-spool", "export")
		f.Check(os.CopyFS(spool, os.DirFS(export)))
		f.Check(os.RemoveAll(filepath.Join(spool, "data"))) // so the export fails if the node sends the state again
		f.Check(os.Rename(filepath.Join(export, "manifests", id+".json"), filepath.Join(export, "unfinished.json")))
		f.Check(os.RemoveAll(filepath.Join(export, "audit")))
		f.BackUp("--to $DIR/export", "incremental")
		f.Warder("backup verify " + id + " --from $DIR/export $SHARES")
	})
}

func TestRestoreAcceptsOnlyTheFilesOfAManifest(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.BackUp("", "full")
		f.LoseDisk()
		f.Warder("backup restore --socket $SOCKET --from $DIR/backups --dry-run")
		local := f.Node.SocketClient(t)
		if _, err := local.Restore.UploadFile(t.Context(), &warderv1.UploadFileRequest{Name: "../../node.json", File: []byte("x")}); !strings.Contains(fmt.Sprint(err), "has no file") {
			t.Errorf("uploading node.json: %v", err)
		}
		f.Check(os.RemoveAll(filepath.Join(f.Dir, "backups", "data"))) // the node has kept the files of the first attempt
		f.Warder("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes")
	})
}
