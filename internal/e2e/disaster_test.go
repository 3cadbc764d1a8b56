//go:build e2e

package e2e_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"filippo.io/age"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// TestDisasterRecovery backs up a cluster under load to an S3 server. It destroys all nodes and HSM tokens, and lets two of three
// holders bring the cluster back onto new tokens.
func TestDisasterRecovery(t *testing.T) {
	t.Parallel()
	d := newDisaster(t)
	d.Run(t, "identity", "create", "operator:system/leaver", "--group", "admins", "--out", filepath.Join(d.Dir, "leaver"))
	load, writes := workload.Start(t, d.Cluster), startTimedWrites(t, d.Cluster)
	d.Run(t, "backup", "schedule", "--every", "1h")
	testcluster.Eventually(t, "the cluster has made a backup by itself", 2*time.Minute, func() error {
		if age := d.Nodes[0].Metric(t, "warder_backup_verified_age_seconds"); !(age < 3600) {
			return fmt.Errorf("the last backup is %v s old", age)
		}
		return nil
	})
	d.Run(t, "backup", "schedule", "--off") // the load's revocations would add backups, and the test must know the newest one
	load.WaitForWrites(t, shortOrLong(40, 600))
	pointInTime := time.Now()
	load.WaitForWrites(t, shortOrLong(40, 600))
	d.Run(t, "identity", "disable", "operator:system/leaver", "--yes")
	d.backUp(t, "incremental")
	dead := d.Leader(t)
	dead.Kill()
	load.WaitForWrites(t, shortOrLong(40, 300))
	beforeBackup := time.Now()
	backup := d.backUp(t, "audit records of node "+dead.ID+" are missing")
	afterBackup := time.Now()
	load.WaitForWrites(t, 20)
	writes.stop()
	load.Stop()

	t.Run("damaged backup", func(t *testing.T) {
		d.replaceAllNodes(t)
		name := "data/" + outputRow(backup, "backup") + "/changes-000000"
		defer flipFirstBit(t, filepath.Join(d.s3.Dir, name))
		flipFirstBit(t, filepath.Join(d.s3.Dir, name))
		if out, err := d.TryRun(d.recoveryArgs()...); err == nil || !strings.Contains(out, "damaged backup: the file "+name) {
			t.Errorf("got %v: %s", err, out)
		}
	})
	t.Run("newest backup", func(t *testing.T) {
		d.replaceAllNodes(t)
		d.crashDuringRestore(t)
		if plan := d.recover(t, shortOrLong(2, 5)); outputRow(plan, "state hash") != outputRow(backup, "state hash") {
			t.Errorf("the restored state differs from the cluster's:\n%s\n%s", plan, backup)
		}
		writes.check(t, d.Cluster, beforeBackup, afterBackup)
		if records := d.Run(t, "backup", "audit", dead.ID); !strings.Contains(records, "credential.rotate") {
			t.Errorf("the dead node's audit log lacks its requests: %.500s", records)
		}
	})
	t.Run("point in time", func(t *testing.T) {
		d.replaceAllNodes(t)
		d.recover(t, 1, "--at", pointInTime.Format(time.RFC3339Nano), "--undo-revocations")
		writes.check(t, d.Cluster, pointInTime, pointInTime)
		if shown := d.Run(t, "identity", "show", "operator:system/leaver"); outputRow(shown, "state") != "disabled" {
			t.Errorf("the restore has readmitted an administrator who was disabled later:\n%s", shown)
		}
		d.backUp(t, "full")
	})
}

// disaster is a cluster with SoftHSM tokens, an S3 server and three holders of recovery shares.
type disaster struct {
	*testcluster.Cluster
	s3 *testcluster.S3
}

func newDisaster(t *testing.T) *disaster {
	s3, tokens := testcluster.StartS3(t), testcluster.NewSoftHSMWithoutProxy(t)
	d := &disaster{s3: s3, Cluster: testcluster.New(t, testcluster.Options{
		SnapshotEntries: 64, // the nodes must keep their log entries for the backups
		Config: func(t testing.TB, n *testcluster.Node) string {
			return tokens.Config(t, n) + s3.Config()
		},
	})}
	d.Env = []string{"AWS_SHARED_CREDENTIALS_FILE=" + s3.CredentialsFile, "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_PROFILE="}
	args := []string{"recovery", "setup", "--socket", d.Nodes[0].Socket(), "--threshold", "2", "--out", filepath.Join(d.Dir, "shares")}
	for _, holder := range []string{"alice", "bob", "carol"} {
		key, err := age.GenerateX25519Identity()
		if err := errors.Join(err, os.WriteFile(filepath.Join(d.Dir, holder), []byte(key.String()), 0o600)); err != nil {
			t.Fatal(err)
		}
		args = append(args, "--holder", holder+"="+key.Recipient().String())
	}
	d.Run(t, args...)
	d.Run(t, "key", "create", "plant/press", "--custody", "hsm", "--owner", "device:plant/press", "--purpose", "telemetry", "--shared")
	return d
}

// backUp returns the output of "backup create". It repeats the command, because a busy machine can cause an election.
func (d *disaster) backUp(t *testing.T, want string) (out string) {
	t.Helper()
	testcluster.Eventually(t, "a backup succeeds", 2*time.Minute, func() (err error) {
		if out, err = d.TryRun("backup", "create"); err != nil && !regexp.MustCompile("NO_LEADER|OUTCOME_UNKNOWN|STALE").MatchString(out) {
			return testcluster.Permanent(err)
		}
		return err
	})
	if !strings.Contains(out, want) {
		t.Errorf("want %q in:\n%s", want, out)
	}
	return out
}

// replaceAllNodes destroys every node with its disk and its HSM token, and starts one new node.
func (d *disaster) replaceAllNodes(t *testing.T) {
	for _, n := range d.Nodes {
		n.Kill()
		d.UntrackNode(n)
		if err := os.RemoveAll(n.Dir); err != nil {
			t.Fatal(err)
		}
	}
	d.Env = append(d.Env, "WARDER_ENDPOINT="+d.Add(t).Endpoint())
}

func (d *disaster) recoveryArgs(more ...string) []string {
	args := []string{"recovery", "run", "--original-is-gone", "--socket", d.Nodes[0].Socket(), "--from", d.s3.Location, "--yes"}
	for _, holder := range []string{"alice", "carol"} {
		args = append(args, "--share", filepath.Join(d.Dir, "shares", holder+".age"), "--identity", filepath.Join(d.Dir, holder))
	}
	return append(args, more...)
}

// crashDuringRestore makes a restore fail at its last step, when it writes node.json. Then it kills and restarts the node.
func (d *disaster) crashDuringRestore(t *testing.T) {
	n := d.Nodes[0]
	obstacle := filepath.Join(n.Data, "node.json.new")
	if err := os.Mkdir(obstacle, 0o700); err != nil {
		t.Fatal(err)
	}
	if out, _ := d.TryRun(d.recoveryArgs()...); !strings.Contains(out, "node.json.new") {
		t.Fatalf("the restore did not fail at node.json: %s", out)
	}
	n.Kill()
	if err := os.Remove(obstacle); err != nil {
		t.Fatal(err)
	}
	n.Start(t)
}

// recover restores the cluster onto a number of nodes, and returns the plan. Each node must sign with a key that the old HSMs protected.
func (d *disaster) recover(t *testing.T, nodes int, flags ...string) (plan string) {
	plan = d.Run(t, d.recoveryArgs(flags...)...)
	d.Nodes[0].Kill() // the restore is durable
	d.Nodes[0].Start(t)
	d.WaitReady(t, d.Nodes[0])
	for len(d.Nodes) < nodes {
		d.Run(t, "operator", "join", "--socket", d.Add(t).Socket())
	}
	for _, n := range d.Nodes {
		testcluster.Eventually(t, "node "+n.ID+" signs with the device key", time.Minute, func() error {
			_, err := d.TryRun("key", "sign", "plant/press", d.ContextFile(), "--endpoint", n.Endpoint())
			return err
		})
	}
	return plan
}

// outputRow returns the value in the row of a command's output that has the given name.
func outputRow(output, name string) string {
	return regexp.MustCompile(`(?m)^` + name + `  +(.*)`).FindStringSubmatch(output)[1]
}

func flipFirstBit(t *testing.T, path string) {
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	file[0] ^= 1
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
}

// timedWrites stores secrets one after the other, and remembers when each was sent and acknowledged.
type timedWrites struct {
	stop   func()
	writes []timedWrite // may be read after stop
}

type timedWrite struct {
	name               string
	hash               [32]byte
	sent, acknowledged time.Time
}

func startTimedWrites(t *testing.T, cluster *testcluster.Cluster) *timedWrites {
	ctx, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	w := &timedWrites{stop: func() { cancel(); writer.Wait() }}
	t.Cleanup(w.stop)
	writer.Go(func() {
		for number, tick := 0, time.Tick(20*time.Millisecond); ctx.Err() == nil; number++ {
			<-tick
			name, secret, sent := fmt.Sprint("secret-", number), bytes.Repeat([]byte(rand.Text()), 400), time.Now()
			_, err := cluster.Client.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{
				Namespace: "timed", Name: name, Profile: "static", Fields: []*warderv1.SecretField{{Name: "secret", Value: secret}},
			})
			if err == nil {
				w.writes = append(w.writes, timedWrite{name, sha256.Sum256(secret), sent, time.Now()})
			}
		}
	})
	return w
}

// check requires every write that was acknowledged before one time, and no write that was sent after another.
func (w *timedWrites) check(t *testing.T, cluster *testcluster.Cluster, presentBefore, absentAfter time.Time) {
	last := cluster.Dial(t, cluster.Nodes[len(cluster.Nodes)-1])
	present, absent := 0, 0
	for _, write := range w.writes {
		got, err := last.Credentials.RevealCredential(client.Linearizable(t.Context()), &warderv1.RevealCredentialRequest{Namespace: "timed", Name: write.name})
		switch {
		case write.acknowledged.Before(presentBefore):
			if present++; err != nil || sha256.Sum256(got.GetFields()[0].GetValue()) != write.hash {
				t.Fatalf("the acknowledged write of %s is lost or changed: %v", write.name, err)
			}
		case write.sent.After(absentAfter):
			if absent++; !errors.Is(err, client.ErrNotFound) {
				t.Fatalf("the later write of %s must not exist: %v", write.name, err)
			}
		}
	}
	if t.Logf("%d earlier writes are restored, and %d later ones are not", present, absent); present == 0 {
		t.Error("there were no writes to check")
	}
}

// TestDeletedBackupsOfABucketWithVersions deletes the newest backup and then all files, as an attacker on a node could.
func TestDeletedBackupsOfABucketWithVersions(t *testing.T) {
	t.Parallel()
	d := newDisaster(t)
	d.s3.KeepVersions(t)
	d.backUp(t, "verified")
	d.backUp(t, "verified")
	store, err := storage.Open(storage.Config{Location: d.s3.Location, CredentialsFile: d.s3.CredentialsFile})
	if err != nil {
		t.Fatal(err)
	}
	ids, err := archive.IDs(t.Context(), store)
	if out := d.Run(t, "backup", "verify", "--from", d.s3.Location); err != nil || strings.Contains(out, "deleted") {
		t.Fatalf("%v: %s", err, out)
	}
	newest := ids[len(ids)-1]
	for _, part := range []string{newest, ""} {
		for _, folder := range []string{"manifests", "data", "audit"} {
			names, err := store.List(t.Context(), folder)
			for _, name := range names {
				if strings.Contains(name, part) {
					err = errors.Join(err, store.Delete(t.Context(), name))
				}
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		out, err := d.TryRun("backup", "verify", "--from", d.s3.Location)
		if said := fmt.Sprint(out, err); err == nil || !strings.Contains(said, newest) || !strings.Contains(said, "somebody has deleted") {
			t.Errorf("want the backup %s and a failure in:\n%s", newest, said)
		}
	}
}

// TestStoreContract requires the same behaviour of a folder and of a real S3 server.
func TestStoreContract(t *testing.T) {
	t.Parallel()
	s3, ctx := testcluster.StartS3(t), t.Context()
	for _, location := range []string{filepath.Join(t.TempDir(), "new"), s3.Location} {
		store, err := storage.Open(storage.Config{Location: location, CredentialsFile: s3.CredentialsFile})
		if err != nil {
			t.Fatal(err)
		}
		if names, err := store.List(ctx, "a"); len(names) > 0 || err != nil {
			t.Errorf("%s: an empty store lists %v, %v", store, names, err)
		}
		err = errors.Join(
			store.Put(ctx, "a/b/c", []byte("old")), store.Put(ctx, "a/b/c", []byte("new")), store.Put(ctx, "ab/large", make([]byte, storage.MaxFileSize+1)),
			store.Put(ctx, "a/deleted", []byte("x")), store.Delete(ctx, "a/deleted"), store.Delete(ctx, "a/deleted"),
		)
		names, _ := store.List(ctx, "a")
		replaced, _ := store.Get(ctx, "a/b/c")
		large, _ := store.Get(ctx, "ab/large")
		_, missing := store.Get(ctx, "a/deleted")
		if err != nil || !slices.Equal(names, []string{"a/b/c"}) || string(replaced) != "new" || len(large) != storage.MaxFileSize || !errors.Is(missing, fs.ErrNotExist) {
			t.Errorf("%s: error %v, names %v, replaced file %q, large file of %d bytes, missing file %v", store, err, names, replaced, len(large), missing)
		}
	}
	misspelled, _ := storage.Open(storage.Config{Location: strings.Replace(s3.Location, "backups", "bakcups", 1), CredentialsFile: s3.CredentialsFile})
	if _, err := misspelled.List(ctx, "a"); err == nil {
		t.Error("a bucket that does not exist looks like an empty one")
	}
}
