package erasure_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/daemon"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/storage/kvread"
	"warder/hsm"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
)

const warning = "earlier keyrings"

// probe gives a test the records of the node that has started last.
type probe struct{ db *kv.DB }

func (p *probe) feature() daemon.Feature {
	added := daemon.Feature{Name: "probe", New: func(n *feature.Node) feature.Parts {
		p.db = n.DB
		return feature.Parts{}
	}}
	added.Keys = inventory.None
	added.Restore = append(added.Restore, feature.NothingToList)
	return added
}

func (p *probe) keyring(t *testing.T) []byte {
	t.Helper()
	sealed, _, err := p.db.Store().SealedKeyring()
	testnode.FailOn(t, err)
	return sealed
}

// keyringsInBackup counts the sealed keyrings in the decrypted state and changes of a backup.
func (p *probe) keyringsInBackup(f *testnode.Fixture, folder, id string) (current, earlier int) {
	ctx, store := f.T.Context(), storage.Folder{Path: filepath.Join(f.Dir, folder)}
	recovery, err := kvread.View(ctx, p.db, seal.ReadRecovery)
	f.Check(err)
	key, err := archive.NewKey(recovery.BackupKey)
	f.Check(err)
	m, err := archive.Load(ctx, store, id)
	f.Check(err)
	data, err := io.ReadAll(io.MultiReader(m.OpenPart(ctx, store, key, m.State), m.OpenPart(ctx, store, key, m.Changes)))
	f.Check(err)
	return countKeyrings(data, p.keyring(f.T))
}

// countKeyrings finds all versions of the sealed keyring by the bytes that they begin with.
func countKeyrings(data, sealed []byte) (current, earlier int) {
	current = bytes.Count(data, sealed)
	return current, bytes.Count(data, sealed[:8]) - current
}

// filesWithEarlierKeyrings searches a data directory. It reads only the beginning of large files, whose rest is preallocated.
func filesWithEarlierKeyrings(t *testing.T, dir string, sealed []byte) (found []string) {
	t.Helper()
	testnode.FailOn(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		data, err := io.ReadAll(io.LimitReader(file, 2<<20))
		if _, earlier := countKeyrings(data, sealed); earlier > 0 {
			found = append(found, path)
		}
		return errors.Join(err, file.Close())
	}))
	return found
}

func start(f *testnode.Fixture) {
	f.Run = f.Node.Launch(f.T)
	f.Node.SocketClient(f.T)
	f.Retry("credential list")
}

func restart(f *testnode.Fixture) {
	f.Check(f.Run.End())
	start(f)
}

// stopAndSearch stops the node, and checks whether its files have earlier keyrings.
func stopAndSearch(f *testnode.Fixture, p *probe, wantEarlier bool) {
	f.T.Helper()
	sealed := p.keyring(f.T)
	f.Check(f.Run.End())
	if found := filesWithEarlierKeyrings(f.T, f.Node.Config.DataDir, sealed); wantEarlier != (len(found) > 0) {
		f.T.Fatalf("earlier keyrings are in %v; want some: %t", found, wantEarlier)
	}
}

func now() string {
	time.Sleep(time.Second)
	defer time.Sleep(time.Second)
	return time.Now().Format(time.RFC3339Nano)
}

func TestRestartErasesEarlierKeyrings(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var p probe
		f := testnode.NewBackupFixture(t, p.feature())
		f.PutSecret("kept")
		first := f.BackUp("", "full")
		f.Says("operator rotate root --yes", "done", "!"+warning)
		f.Says("diagnose", "!"+warning)
		f.SetUpRecovery("new-shares")
		f.Await("diagnose", warning)
		for range 2 {
			f.Says("operator rotate data --yes --format json", `"unerasedNodes": +\[\s*"one"`, "restart it", "after the restarts, no moment between")
			f.Says("diagnose", "node one may still have "+warning)
			stopAndSearch(f, &p, true)
			start(f)
			f.Says("diagnose", "!"+warning)
			f.Warder("credential show kept --reveal", testnode.CanarySecret)
			if current, earlier := p.keyringsInBackup(f, "backups", f.BackUp("", "full")); current != 1 || earlier != 0 {
				t.Errorf("the later backup has %d current and %d earlier keyrings", current, earlier)
			}
			stopAndSearch(f, &p, false)
			start(f)
		}
		if erasures := regexp.MustCompile("keyrings are erased").FindAllString(f.Node.Output.String(), -1); len(erasures) != 2 {
			t.Errorf("two rotations and four starts have led to %d erasures", len(erasures))
		}
		f.LoseDisk()
		f.Warder("recovery run --original-is-gone " + first + " $SHARES --socket $SOCKET --from $DIR/backups --yes --undo-revocations")
		f.Warder("credential show kept --reveal", testnode.CanarySecret)
		stopAndSearch(f, &p, true) // the restore has rotated the data key
		start(f)
		stopAndSearch(f, &p, false)
	})
}

type brokenToken struct{ hsm.Token }

func (brokenToken) RootKey(context.Context, hsm.Fingerprint) (hsm.RootKey, error) {
	return nil, errors.New("the HSM is down")
}

func TestSealedNodeErases(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var p probe
		f := testnode.NewBackupFixture(t, p.feature())
		old := p.keyring(t)
		f.Warder("operator rotate data --yes")
		f.Check(f.Run.End())
		f.Check(storage.Folder{Path: filepath.Join(f.Node.Config.DataDir, "backup-spool")}.Put(t.Context(), "upload/sandbox/state", old))
		f.Node.ChangeProgram = func(program *daemon.Program) {
			program.WrapToken = func(token hsm.Token) hsm.Token { return brokenToken{token} }
		}
		f.Run = f.Node.Launch(t)
		f.Node.SocketClient(t)
		f.Fails("diagnose --socket $SOCKET", "sealed")
		stopAndSearch(f, &p, false)
	})
}

func TestErasureWaitsForAScheduledBackup(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var p probe
		f := testnode.NewBackupFixture(t, p.feature())
		f.BackUp("", "full")
		f.Warder("backup schedule --every 1h")
		f.PutSecret("early")
		beforeRotation := now()
		f.Says("operator rotate data --yes", "waits for a backup", "!no moment")
		restart(f)
		f.Says("diagnose", "waits for a backup")
		if _, earlier := p.keyringsInBackup(f, "backups", f.BackUp("", "incremental")); earlier == 0 {
			t.Error("the awaited backup lacks the rotation's entries")
		}
		f.PutSecret("late")
		beforeErasure := now()
		restart(f)
		if _, earlier := p.keyringsInBackup(f, "backups", f.BackUp("", "incremental")); earlier != 0 {
			t.Errorf("the later backup has %d earlier keyrings", earlier)
		}
		stopAndSearch(f, &p, false)
		start(f)
		f.LoseDisk()
		f.Warder("backup restore --socket $SOCKET --from $DIR/backups --dry-run --at " + beforeErasure)
		f.Warder("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes --at " + beforeRotation)
		f.Warder("credential list", "early", "!late")
	})
}

func TestSkipBackupKeepsADestroyedValueOut(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var p probe
		f := testnode.NewBackupFixture(t, p.feature())
		f.PutSecret("kept")
		first := f.BackUp("", "full")
		f.BackUp("--to $DIR/export", "full")
		f.Warder("backup schedule --every 1h")
		f.PutSecret("mistake")
		at := now()
		f.DestinationFull.Store(true)
		f.Fails("backup create") // it stays in the spool
		f.DestinationFull.Store(false)
		f.Warder("credential delete mistake --destroy --yes")
		f.Says("operator rotate data --skip-backup --yes", "restart it", `no moment between the backup of \S+ and the next one`)
		f.Says("operator rotate data --yes", "waits for a backup") // it must not bring the skipped entries back
		for folder, flags := range map[string]string{"backups": "--full", "export": "--to $DIR/export"} {
			if _, earlier := p.keyringsInBackup(f, folder, f.BackUp(flags, "full")); earlier != 0 {
				t.Errorf("the later backup in %s has %d earlier keyrings", folder, earlier)
			}
		}
		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Fails("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes --undo-revocations --at "+at, "were not saved")
		f.Warder("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes --undo-revocations " + first)
		f.Warder("credential list", "kept", "!mistake")
	})
}

func TestSkipBackupNeedsApproval(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:system/bob --group admins --out $DIR/bob")
		f.Warder("policy protect --approvals 1")
		f.Fails("operator rotate data --skip-backup --yes", "APPROVAL_REQUIRED")
		f.Warder("operator rotate data --yes")
	})
}

func TestNodeStartsAlthoughItCannotErase(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var p probe
		f := testnode.NewBackupFixture(t, p.feature())
		f.Warder("operator rotate data --yes")
		f.Node.ChangeProgram = func(program *daemon.Program) {
			program.Statfs = func(_ string, stat *unix.Statfs_t) error {
				*stat = unix.Statfs_t{Bsize: 1 << 20, Blocks: 200, Bfree: 120, Bavail: 120}
				return nil
			}
		}
		restart(f)
		f.Says("diagnose", "120 MiB were free")
		f.PutSecret("kept")
		stopAndSearch(f, &p, true)

		f.Node.ChangeProgram = nil
		f.Check(os.Remove(filepath.Join(f.Node.Config.DataDir, "state", "mark")))
		start(f)
		f.Says("diagnose", "its state was not up to date", `state\.damaged-`)
		restart(f)
		f.Says("diagnose", "!restart it", "delete that folder")
		damaged, _ := filepath.Glob(filepath.Join(f.Node.Config.DataDir, "state.damaged-*"))
		f.Check(os.RemoveAll(damaged[0]))
		f.Says("diagnose", "!"+warning)
		f.Warder("credential show kept --reveal", testnode.CanarySecret)
		stopAndSearch(f, &p, false)
	})
}

func TestStandbyCatchesUpAfterTheOthersHaveErased(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var p probe
		var standby *testnode.Node
		f := testnode.NewClusterFixture(t, 2, func(nodes []*testnode.Node) {
			standby = nodes[2]
			standby.Config.Cluster.NonVoting, standby.Features = true, []daemon.Feature{p.feature()}
		})
		f.Add(standby)
		f.Check(f.Runs[standby].End())
		f.PutSecret("kept")
		f.Says("operator rotate data --yes", "node one .*restart it", "node two .*restart it", "node three .*does not respond")
		for _, n := range f.Nodes {
			f.Check(f.Runs[n].End())
			f.Start(n)
			f.AwaitMembers()
		}
		atStandby := " --endpoint https://" + standby.Config.API.Advertise
		f.Start(standby)
		f.Await("credential show kept --reveal"+atStandby, testnode.CanarySecret)
		f.Says("diagnose", "node three may still", "!node (one|two) may still")
		f.Check(f.Runs[standby].End())
		f.Start(standby)
		f.PutSecret("later")
		f.Await("credential list"+atStandby, "later")
		f.Says("diagnose", "!"+warning)
		sealed := p.keyring(t)
		for n, run := range f.Runs {
			f.Check(run.End())
			if found := filesWithEarlierKeyrings(t, n.Config.DataDir, sealed); len(found) > 0 {
				t.Errorf("earlier keyrings are in %v", found)
			}
		}
	})
}
