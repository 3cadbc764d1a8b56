package daemon_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/client"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/cli"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestOnlyTheLocalSocketSetsUpRecovery(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		n.SocketClient(t)
		reader, closedPipe := io.Pipe()
		reader.Close()
		var stderr strings.Builder
		args := strings.Fields("recovery setup --threshold 1 --holder a --exclude-hsm-keys --out - --socket " + n.Config.DataDir + "/warder.sock")
		code := cli.Run(t.Context(), cli.Env{Args: args, Network: memnet.Of(t), Stdout: closedPipe, Stderr: &stderr, Getenv: func(string) string { return "" }})
		if code == 0 || !strings.Contains(stderr.String(), "was not changed") || n.CallJSON(t, "RecoveryService/GetRecovery", `{}`)["recovery"] != nil {
			t.Fatalf("shares that nobody reads: exit code %d: %s", code, &stderr)
		}

		key := recovery.NewKey()
		request := &warderv1.SetUpRecoveryRequest{PublicKey: key.Public().Bytes(), BackupKey: key.BackupKey(), Threshold: 1, Holders: []string{testnode.CanaryName}}
		if _, err := n.Client.Recovery.SetUpRecovery(t.Context(), request); client.Reason(err) != warderv1.Reason_REASON_UNAUTHENTICATED {
			t.Errorf("an administrator over the network: got %v; want UNAUTHENTICATED", err)
		}
		if _, err := n.SocketClient(t).Recovery.SetUpRecovery(t.Context(), request); err != nil {
			t.Fatal(err)
		}

		// A status names the holders only to callers who may read the cluster's members.
		const getStatus = "/warder.v1.SystemService/GetStatus"
		if got := n.Post(t, n.Operator, getStatus, `{}`); !bytes.Contains(got.Body, []byte(testnode.CanaryName)) {
			t.Errorf("an administrator's status lacks the holder: %s", got.Body)
		}
		n.MustPost(t, n.Operator, "/warder.v1.PolicyService/PutPolicy",
			`{"namespace":"system","name":"status","text":"permit (principal is Workload, action == Action::\"system.status\", resource);"}`)
		if got := n.Post(t, n.Workload(t, "system", "monitor"), getStatus, `{}`); got.Status != http.StatusOK || bytes.Contains(got.Body, []byte(testnode.CanaryName)) {
			t.Errorf("a workload's status: got %d %s; want a status without the holder", got.Status, got.Body)
		}
	})
}

// One node is stopped, so that the data keys are not rotated before the next backups.
//
//suite:slow
func TestOldSharesOpenNoLaterBackup(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		backups := storage.Folder{Path: t.TempDir()}
		f := testnode.NewClusterFixture(t, 3, func(nodes []*testnode.Node) {
			for _, n := range nodes {
				n.Config.Backup.Destination = backups.Path
			}
		})
		f.SetUpRecovery("first")
		f.BackUp("", "full")
		f.Check(f.Runs[f.Nodes[2]].End())
		for _, shares := range []string{"second", "shares"} {
			f.SetUpRecovery(shares) // it makes a backup
		}
		f.Warder("recovery drill $SHARES")
		early := f.BackUp("", "incremental")

		f.Start(f.Nodes[2])
		f.AwaitOutput("operator status --format json", `(?s)"id": +"2".*ROTATION_PHASE_DONE`)
		f.Warder("recovery drill $SHARES")
		for _, id := range []string{early, f.BackUp("", "incremental")} {
			f.Warder("backup verify " + id + " --from " + backups.Path + " $SHARES")
		}
		if later, opened := testnode.TryOldShares(t, backups, testnode.CombineShares(t, f.Dir+"/first")); len(later) != 4 || len(opened) > 0 {
			t.Errorf("of the later backups %v, the first shares open %v", later, opened)
		}
		if _, opened := testnode.TryOldShares(t, backups, testnode.CombineShares(t, f.Dir+"/second")); slices.Contains(opened, early) {
			t.Errorf("the second shares open %v", opened)
		}
		f.Says("diagnose", "!old recovery shares")

		f.Check(errors.Join(f.Runs[f.Nodes[0]].End(), f.Runs[f.Nodes[1]].End(), f.Runs[f.Nodes[2]].End()))
		f.Run = f.Runs[f.Node]
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone " + early + " --socket $SOCKET --yes --from " + backups.Path) // the HSM finds the backup key
		f.BackUp("", "full")
	})
}

func TestANewRecoveryKeyNamesTheMomentsThatCannotBeRestored(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		last := f.BackUp("", "full")
		time.Sleep(time.Minute)
		lost := time.Now().UTC().Format(time.RFC3339)
		time.Sleep(time.Minute)
		const setUp = "recovery setup --socket $SOCKET --threshold 2 --holder a --holder b --exclude-hsm-keys --out $DIR/new"
		gap := "no moment between backup " + last + " and the next one"
		f.Fails(setUp, gap, "warder backup create first")
		f.WantExit(0, setUp+" --yes", gap)
		ids, err := archive.IDs(t.Context(), openDestination(f))
		f.Check(err)
		next := ids[len(ids)-1] // the set-up has made it
		f.LoseDisk()
		f.Fails("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes --at "+lost,
			"recovery key was replaced", last, next)
	})
}

// Release 0.7.0 stored a new backup key like any other record, and without the mark "guarded".
func TestABackupKeyOfAnEarlierReleaseCountsAsExposed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var db atomic.Pointer[kv.DB]
		f := testnode.NewBackupFixture(t, daemon.Feature{
			Name: "store", Restore: []backup.RevocationFinder{feature.NothingToList}, Keys: inventory.None,
			New: func(n *feature.Node) feature.Parts {
				db.Store(n.DB)
				return feature.Parts{Name: "store"}
			},
		})
		storeAsEarlierRelease := func() {
			time.Sleep(10 * time.Second) // the data rotation ends
			f.Check(db.Load().Update(t.Context(), func(tx *kv.Tx) error {
				record, err := seal.ReadRecovery(tx)
				record.IsGuarded = false
				return errors.Join(err, kvjson.Put(tx, kv.K("seal", "recovery"), record))
			}))
		}
		const warning = "(?s)old recovery shares .* warder recovery setup"
		storeAsEarlierRelease()
		f.Restore(f.BackUp("", "full")) // the node counts as removed
		f.Says("diagnose", "!"+warning) // there are no old shares yet

		f.SetUpRecovery("second")
		f.Says("operator exposure one", "revoked +recovery and backup keys")
		storeAsEarlierRelease()
		f.Says("operator exposure one", "exposed +recovery and backup keys .* warder recovery setup")
		f.Says("diagnose", warning)

		f.SetUpRecovery("third")
		f.Says("operator exposure one", "revoked +recovery and backup keys")
		f.Says("diagnose", "!old recovery shares")
	})
}
