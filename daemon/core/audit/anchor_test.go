package audit_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func openDB(t *testing.T) *kv.DB {
	t.Helper()
	db, _ := keystoretest.Open(t)
	return db
}

// barrierLog calls a function at each barrier, to simulate changes that this member receives only then.
type barrierLog struct {
	kv.Log
	barrier func()
}

func (l barrierLog) Barrier(ctx context.Context) error {
	l.barrier()
	return l.Log.Barrier(ctx)
}

func TestOldAnchorsAreDeleted(t *testing.T) {
	store := audit.NewAnchorStore(openDB(t))
	origin := verify.Origin{Node: "n1", Log: [8]byte{7}}
	for i := range audit.KeptAnchors + 200 {
		must(t, store.Put(t.Context(), verify.Anchor{Origin: origin, Size: uint64(3 * (i + 1)), Root: verify.Hash{byte(i), byte(i >> 8)}, Time: time.Unix(int64(i), 0), Note: []byte("note")}))
	}
	must(t, store.Put(t.Context(), verify.Anchor{Origin: verify.Origin{Node: "n2"}, Size: 5, Time: time.Unix(0, 0)}))
	anchors, err := store.List(t.Context(), "n1")
	must(t, err)
	// 200 anchors are older than the newest 1,000. Of those, the first one at or above each of 2, 4, 8 … 512 is kept.
	if len(anchors) != audit.KeptAnchors+9 || anchors[0].Size != 3 || anchors[len(anchors)-1].Size != 3600 {
		t.Fatalf("%d anchors are kept, with sizes from %d to %d", len(anchors), anchors[0].Size, anchors[len(anchors)-1].Size)
	}
	if !slices.IsSortedFunc(anchors, func(a, b verify.Anchor) int { return int(a.Size) - int(b.Size) }) {
		t.Error("the anchors are not sorted by size")
	}
	if all, err := store.List(t.Context(), ""); err != nil || len(all) != len(anchors)+1 {
		t.Errorf("all nodes have %d anchors, want %d; %v", len(all), len(anchors)+1, err)
	}
	// After the node has started another log, the newest 10 anchors of this one are kept, and the first one at or above each of
	// 2, 4, 8 … 2048.
	must(t, store.Put(t.Context(), verify.Anchor{Origin: verify.Origin{Node: "n1", Log: [8]byte{8}}, Size: 1, Time: time.Unix(0, 0)}))
	anchors, err = store.List(t.Context(), "n1")
	if err != nil || len(anchors) != 1+10+11 || anchors[len(anchors)-2].Size != 3600 {
		t.Errorf("after the node has started another log, it has %d anchors, %v", len(anchors), err)
	}
}

// anchor runs AnchorStore.Run until the whole log has an anchor, stops it, and returns its error.
func anchor(t *testing.T, store *audit.AnchorStore, db *kv.DB, l *audit.Log) error {
	t.Helper()
	_, err := l.SignNow() // otherwise Run would use the latest checkpoint, which may be older than the last records
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	watch := db.Watch(kv.K("audit-anchor"))
	defer watch.Close()
	ended := make(chan error, 1)
	go func() { ended <- store.Run(ctx, l, time.Hour, slog.New(slog.DiscardHandler)) }()
	for {
		select {
		case <-watch.C():
		case err := <-ended:
			return err
		}
		anchors, err := store.List(t.Context(), "n1")
		must(t, err)
		if slices.ContainsFunc(anchors, func(a verify.Anchor) bool { return a.Origin == l.Origin() && a.Size == l.Size() }) {
			stop()
			return <-ended
		}
	}
}

// TestRewrittenLogIsDetected replaces a log with another one that has the same ID but other records.
func TestRewrittenLogIsDetected(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		db, dir, other := openDB(t), keystoretest.TempDir(t), keystoretest.TempDir(t)
		store := audit.NewAnchorStore(db)
		closeLog(t, open(t, testConfig(dir)))
		copyDir(t, dir, other)
		l := open(t, testConfig(dir))
		fill(t, l, 10)
		must(t, anchor(t, store, db, l))
		anchors, err := store.List(t.Context(), "n1")
		must(t, err)
		if report := verifyLog(t, l, anchors...); report.Anchors != len(anchors) {
			t.Errorf("the log matches %d of %d anchors", report.Anchors, len(anchors))
		}
		closeLog(t, l)

		rewritten := open(t, testConfig(other))
		for i := range 12 {
			_, err := rewritten.Append(t.Context(), testRecord(100+i))
			must(t, err)
		}
		if err := anchor(t, store, db, rewritten); !errors.Is(err, verify.ErrRewritten) {
			t.Errorf("Run returns %v, want %v", err, verify.ErrRewritten)
		}
		if err := rewritten.Healthy(); !errors.Is(err, verify.ErrRewritten) {
			t.Errorf("Healthy returns %v, want %v", err, verify.ErrRewritten)
		}
		rewritten.Close()
	})
}

// TestLastRecordsAreAnchoredWhenNodeStops stops a node after it has written records without an anchor. Nobody would notice if
// these were removed while the node is stopped. The node had a leader before, or none since it was started.
func TestLastRecordsAreAnchoredWhenNodeStops(t *testing.T) {
	for name, failingBarriers := range map[string]int{"with a leader": 0, "without a leader until now": 1} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, log := keystoretest.Open(t)
				log.FailBarriers(failingBarriers)
				store, l := audit.NewAnchorStore(db), open(t, testConfig(keystoretest.TempDir(t)))
				defer closeLog(t, l)
				ctx, stop := context.WithCancel(t.Context())
				ended := make(chan error, 1)
				go func() { ended <- store.Run(ctx, l, time.Hour, slog.New(slog.DiscardHandler)) }()
				synctest.Wait()
				fill(t, l, 3)
				stop()
				must(t, <-ended)
				anchors, err := store.List(t.Context(), "n1")
				if err != nil || len(anchors) == 0 || anchors[len(anchors)-1].Size != 3 {
					t.Errorf("anchors after the stop: got %+v, error %v; want one for 3 records", anchors, err)
				}
			})
		})
	}
}

// TestLogIsComparedWithNewestAnchor opens an older copy of a log on a member that has not received the log's last anchor yet.
func TestLogIsComparedWithNewestAnchor(t *testing.T) {
	db, log := keystoretest.Open(t)
	l := open(t, testConfig(keystoretest.TempDir(t)))
	defer l.Close()
	fill(t, l, 3)
	receive := sync.OnceFunc(func() {
		must(t, audit.NewAnchorStore(db).Put(t.Context(), verify.Anchor{Origin: l.Origin(), Size: 10, Time: time.Unix(0, 0)}))
	})
	behind := kv.New(db.Store(), barrierLog{log, receive}, log.Keys())
	if err := anchor(t, audit.NewAnchorStore(behind), behind, l); !errors.Is(err, verify.ErrTruncated) {
		t.Errorf("Run returns %v, want %v", err, verify.ErrTruncated)
	}
}

// TestAttackerCannotReplaceAnchors acts as an attacker who controls a node, and can propose any change to the cluster's state.
// The latest anchor must remain. Each step uses a new AnchorStore, which does not remember anything.
func TestAttackerCannotReplaceAnchors(t *testing.T) {
	db := openDB(t)
	put := func(size uint64, root verify.Hash) error {
		return audit.NewAnchorStore(db).Put(t.Context(), verify.Anchor{Origin: verify.Origin{Node: "n1", Log: [8]byte{7}}, Size: size, Root: root, Time: time.Unix(0, 0)})
	}
	must(t, put(100, verify.Hash{}))
	if err := put(99, verify.Hash{}); !errors.Is(err, verify.ErrTruncated) {
		t.Errorf("storing a smaller anchor: got %v, want %v", err, verify.ErrTruncated)
	}
	if err := put(100, verify.Hash{1}); !errors.Is(err, verify.ErrRewritten) {
		t.Errorf("storing an anchor with another root: got %v, want %v", err, verify.ErrRewritten)
	}
	must(t, db.Update(t.Context(), func(tx *kv.Tx) error {
		for item, err := range tx.Scan(kv.K("audit-anchor")) {
			if err != nil {
				return err
			}
			tx.Delete(item.Key)
		}
		return nil
	}))
	anchors, err := audit.NewAnchorStore(db).List(t.Context(), "n1")
	if err != nil || len(anchors) != 1 || anchors[0].Size != 100 {
		t.Errorf("after all anchors were deleted: got %+v, error %v; want the latest one", anchors, err)
	}
}

// TestLostLogsAreReported lets a node write several logs, each in a new directory. Each earlier log must be reported as lost,
// even an empty one, until an operator acknowledges the loss of exactly that many entries.
func TestLostLogsAreReported(t *testing.T) {
	db := openDB(t)
	store := audit.NewAnchorStore(db)
	var origins []verify.Origin
	for _, entries := range []int{0, 5, 1} {
		l := open(t, testConfig(keystoretest.TempDir(t)))
		fill(t, l, entries)
		must(t, anchor(t, store, db, l))
		if lost := store.LostLogs(); len(lost) != len(origins) {
			t.Errorf("%d logs are reported as lost, want %d: %+v", len(lost), len(origins), lost)
		}
		origins = append(origins, l.Origin())
		closeLog(t, l)
	}
	acknowledge := func(origin verify.Origin, entries uint64) error {
		return store.AcknowledgeLoss(t.Context(), verify.Acknowledgement{Origin: origin, Entries: entries, By: "operator:system/admin", Reason: "a test"}, audit.Circumstances{})
	}
	for name, test := range map[string]struct {
		origin  verify.Origin
		entries uint64
	}{
		"the current log":                {origins[2], 1},
		"a log that never existed":       {verify.Origin{Node: "n1"}, 5},
		"fewer entries than the log had": {origins[1], 4},
		"more entries than the log had":  {origins[1], 6},
	} {
		if err := acknowledge(test.origin, test.entries); !errors.Is(err, audit.ErrNotLost) {
			t.Errorf("acknowledging %s: got %v, want %v", name, err, audit.ErrNotLost)
		}
	}
	must(t, acknowledge(origins[1], 5))
	if err := acknowledge(origins[1], 5); !errors.Is(err, audit.ErrAcknowledged) {
		t.Errorf("acknowledging a loss twice: got %v, want %v", err, audit.ErrAcknowledged)
	}
	if all, err := store.AcknowledgedLosses(t.Context(), "n1"); err != nil || len(all) != 1 || all[0].Origin != origins[1] || all[0].Reason != "a test" {
		t.Errorf("acknowledged losses: got %+v, error %v", all, err)
	}
}

// A node often has no leader at its start, so that its first anchor fails.
func TestLostLogIsReportedAfterAFailedAnchor(t *testing.T) {
	db, log := keystoretest.Open(t)
	store := audit.NewAnchorStore(db)
	must(t, anchor(t, store, db, open(t, testConfig(keystoretest.TempDir(t)))))
	log.FailNext(keystoretest.NotDone)
	must(t, anchor(t, store, db, open(t, testConfig(keystoretest.TempDir(t)))))
	if lost := store.LostLogs(); len(lost) != 1 {
		t.Errorf("%d logs are reported as lost, want 1", len(lost))
	}
}

// TestLogOfAnotherNodeIsRefused opens one node's log as another node. It first deletes the checkpoint, whose signature would
// already reveal the other node.
func TestLogOfAnotherNodeIsRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir := keystoretest.TempDir(t)
		l := open(t, testConfig(dir))
		fill(t, l, 3)
		closeLog(t, l)
		must(t, os.Remove(filepath.Join(dir, "checkpoint")))
		cfg := testConfig(dir)
		cfg.Node = "n2"
		if _, err := audit.Open(cfg); !errors.Is(err, audit.ErrDamaged) {
			t.Errorf("opening the log of n1 as n2: got %v, want %v", err, audit.ErrDamaged)
		}
	})
}

// The member that gets the acknowledgement has not received the first anchor of the node's new log yet.
func TestLossCanBeAcknowledgedAtAnOutdatedMember(t *testing.T) {
	db, log := keystoretest.Open(t)
	lost, present := verify.Origin{Node: "n1", Log: [8]byte{1}}, verify.Origin{Node: "n1", Log: [8]byte{2}}
	put := func(origin verify.Origin) {
		must(t, audit.NewAnchorStore(db).Put(t.Context(), verify.Anchor{Origin: origin, Size: 5, Time: time.Unix(0, 0)}))
	}
	put(lost)
	behind := kv.New(db.Store(), barrierLog{log, func() { put(present) }}, log.Keys())
	must(t, audit.NewAnchorStore(behind).AcknowledgeLoss(t.Context(), verify.Acknowledgement{Origin: lost, Entries: 5}, audit.Circumstances{}))
}

func TestLossCanBeAcknowledgedAfterAwaitFirstAnchor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, log := keystoretest.Open(t)
		store, l := audit.NewAnchorStore(db), open(t, testConfig(keystoretest.TempDir(t)))
		defer closeLog(t, l)
		lost := verify.Origin{Node: "n1", Log: [8]byte{1}}
		must(t, store.Put(t.Context(), verify.Anchor{Origin: lost, Size: 5, Time: time.Unix(0, 0)}))
		store.AwaitFirstAnchor(t.Context()) // must return, although no anchor comes

		log.FailBarriers(1) // the node has no leader at its start
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- store.Run(ctx, l, time.Hour, slog.New(slog.DiscardHandler)) }()
		synctest.Wait()
		store.AwaitFirstAnchor(t.Context())
		err := store.AcknowledgeLoss(t.Context(), verify.Acknowledgement{Origin: lost, Entries: 5}, audit.Circumstances{})
		stop()
		must(t, errors.Join(err, <-ended))
	})
}
