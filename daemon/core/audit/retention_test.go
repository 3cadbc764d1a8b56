package audit_test

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/base/config"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
)

const day = 24 * time.Hour

// retained is a log with a retention, a clock that the test sets, and an archive in memory.
type retained struct {
	*audit.Retainer
	t       *testing.T
	cfg     audit.Config
	now     atomic.Int64
	shipped uint64

	copies       []verify.Entry
	archiveError error
}

func newRetained(t *testing.T) *retained {
	db, _ := keystoretest.Open(t)
	r := &retained{t: t, cfg: testConfig(t.TempDir()), shipped: math.MaxUint64}
	r.now.Store(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano())
	r.cfg.Mode, r.cfg.Clock = audit.Relaxed, func() time.Time { return time.Unix(0, r.now.Load()) }
	r.cfg.Inputs[verify.NoteDeletedFrom], r.cfg.Inputs[verify.NoteDeletedTo] = verify.Number, verify.Number
	r.cfg.Inputs[verify.NoteRetention], r.cfg.Inputs[verify.NoteArchived] = verify.Text, verify.Flag
	r.Retainer = &audit.Retainer{Anchors: audit.NewAnchorStore(db), Archive: r, Needed: func() uint64 { return r.shipped }, Logger: slog.New(slog.DiscardHandler)}
	r.Log = open(t, r.cfg)
	return r
}

func (r *retained) ReadAuditRange(_ context.Context, _ verify.Origin, from, to uint64, visit func(verify.Entry) error) error {
	for _, entry := range r.copies[min(from, uint64(len(r.copies))):min(to, uint64(len(r.copies)))] {
		if err := visit(entry); err != nil {
			return err
		}
	}
	return nil
}

func (r *retained) ArchiveAuditLog(_ context.Context, from uint64) error {
	if r.archiveError != nil {
		return r.archiveError
	}
	r.copies = r.copies[:from]
	for entry, err := range r.Log.Range(from, r.Log.Size()) {
		must(r.t, err)
		r.copies = append(r.copies, entry)
	}
	return nil
}

// poll adds records evenly over a period, and anchors them.
func (r *retained) poll(count int, period time.Duration) {
	var last uint64
	for i := range count {
		record := testRecord(i)
		record.Time = time.Unix(0, r.now.Add(int64(period)/int64(count)))
		var err error
		last, err = r.Log.Append(r.t.Context(), record)
		must(r.t, err)
	}
	for _, err := range r.Log.Tail(r.t.Context(), last) { // until it is on disk
		must(r.t, err)
		break
	}
	checkpoint, err := r.Log.SignNow()
	must(r.t, err)
	must(r.t, r.Anchors.Put(r.t.Context(), verify.Anchor(checkpoint)))
}

// evidence returns what "warder audit verify" collects about a log.
func (r *retained) evidence(l *audit.Log) verify.Evidence {
	checkpoint, err := l.SignNow()
	must(r.t, err)
	anchors, err := r.Anchors.List(r.t.Context(), "")
	must(r.t, err)
	deletions, err := r.Anchors.Deletions(r.t.Context(), "")
	must(r.t, err)
	e := verify.Evidence{Checkpoint: checkpoint.Note, Keys: []string{l.VerifierKey()}, Anchors: anchors, First: l.Start().Index, StartHashes: slices.Clone(l.Start().Hashes)}
	for _, d := range deletions {
		e.Deleted = d.Entries
	}
	must(r.t, l.CheckAnchors(anchors))
	return e
}

func (r *retained) verify(l *audit.Log, e verify.Evidence) error {
	_, err := verify.Log(l.Range(e.First, l.Size()), e)
	return err
}

func folderSize(t *testing.T, dir string) (size int64) {
	files, err := os.ReadDir(dir)
	must(t, err)
	for _, file := range files {
		if info, err := file.Info(); err == nil { // a temporary file may be gone
			size += info.Size()
		}
	}
	return size
}

func TestYearOfPolling(t *testing.T) {
	const pollsPerWeek, week = 2016, 7 * day // one in five minutes
	weeks := seedtest.Size[uint64](14, 52)
	for name, rule := range map[string]config.Retention{"age": {MaxAge: 28 * day}, "size": {MaxBytes: 3 << 20}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			memnet.Test(t, func(t *testing.T) {
				r := newRetained(t)
				for i := range weeks {
					r.poll(pollsPerWeek, week)
					must(t, r.Apply(t.Context(), rule, r.cfg.Clock()))
					if size := folderSize(t, r.cfg.Dir); size > 3<<20*5/4+1<<20 { // the last segment ends with up to 1 MiB of zeros
						t.Fatalf("after %d weeks, the log has %d bytes", i+1, size)
					}
				}
				start := r.Log.Start()
				if kept := r.cfg.Clock().Sub(start.Until); kept < 28*day || uint64(len(r.copies)) < start.Index || start.Index < (weeks-12)*pollsPerWeek {
					t.Errorf("the log keeps %s from entry %d on, and the archive has %d entries", kept, start.Index, len(r.copies))
				}
				must(t, r.verify(r.Log, r.evidence(r.Log)))
				closeLog(t, r.Log)
				hashes, err := filepath.Glob(filepath.Join(r.cfg.Dir, "hashes*"))
				must(t, errors.Join(err, os.Remove(hashes[0]))) // they can be rebuilt
				r.Log = open(t, r.cfg)
				r.poll(10, day)
				must(t, r.verify(r.Log, r.evidence(r.Log)))
			})
		})
	}
}

func TestWhatRetentionKeeps(t *testing.T) {
	byAge, bySize := config.Retention{MaxAge: day}, config.Retention{MaxBytes: 1 << 20}
	for name, c := range map[string]struct {
		rule    config.Retention
		prepare func(*retained)
		deletes bool
	}{
		"without a retention":            {config.Retention{}, func(*retained) {}, false},
		"by age without an archive":      {byAge, func(r *retained) { r.Archive = nil }, true},
		"by size without an archive":     {bySize, func(r *retained) { r.Archive = nil }, false},
		"by age while the archive fails": {byAge, func(r *retained) { r.archiveError = os.ErrPermission }, false},
		"records that were not shipped":  {byAge, func(r *retained) { r.shipped = 1 }, false},
		"records that the cluster has not anchored": {byAge, func(r *retained) {
			db, _ := keystoretest.Open(r.t)
			r.Anchors = audit.NewAnchorStore(db)
		}, false},
		"a wrong copy": {bySize, func(r *retained) {
			must(r.t, r.ArchiveAuditLog(r.t.Context(), 0))
			r.copies[7].Leaf, r.archiveError = r.copies[8].Leaf, os.ErrPermission
		}, false},
		"a wrong copy that can be replaced": {bySize, func(r *retained) {
			must(r.t, r.ArchiveAuditLog(r.t.Context(), 0))
			r.copies[7].Leaf = r.copies[8].Leaf
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			memnet.Test(t, func(t *testing.T) {
				r := newRetained(t)
				must(t, r.Apply(t.Context(), bySize, r.cfg.Clock())) // makes the segments small
				for range 10 {
					r.poll(500, day)
				}
				c.prepare(r)
				if err := r.Apply(t.Context(), c.rule, r.cfg.Clock()); !errors.Is(err, r.archiveError) || r.Log.Start().Index > 0 != c.deletes {
					t.Errorf("the log begins with entry %d: %v", r.Log.Start().Index, err)
				}
			})
		})
	}
}

func TestDeletionCannotHideALoss(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		r := newRetained(t)
		for range 3 {
			r.poll(100, 2*day)
			must(t, r.Apply(t.Context(), config.Retention{MaxAge: day}, r.cfg.Clock()))
		}
		if _, err := r.Log.Entries(0, 1); !errors.Is(err, audit.ErrDeleted) || r.Log.Healthy() != nil {
			t.Errorf("reading a deleted entry: %v", err)
		}
		for want, change := range map[error]func(*verify.Evidence){
			nil:                 func(*verify.Evidence) {},
			verify.ErrBeginning: func(e *verify.Evidence) { e.Deleted-- },
			verify.ErrRewritten: func(e *verify.Evidence) { e.StartHashes[0][0]++ },
			verify.ErrChanged:   func(e *verify.Evidence) { e.Anchors = e.Anchors[:1] },
			verify.ErrLost: func(e *verify.Evidence) {
				e.Anchors = append(e.Anchors, verify.Anchor{Origin: verify.Origin{Node: "n1"}, Size: 1})
			},
		} {
			e := r.evidence(r.Log)
			if change(&e); !errors.Is(r.verify(r.Log, e), want) {
				t.Errorf("got %v, want %v", r.verify(r.Log, e), want)
			}
		}
		closeLog(t, r.Log)
		segments, err := filepath.Glob(filepath.Join(r.cfg.Dir, "*.seg"))
		must(t, err)
		for _, file := range []string{segments[0], filepath.Join(r.cfg.Dir, "start")} {
			must(t, os.Rename(file, file+".away"))
			if _, err := audit.Open(r.cfg); !errors.Is(err, audit.ErrDamaged) {
				t.Errorf("without %s: %v", file, err)
			}
			must(t, os.Rename(file+".away", file))
		}
	})
}

func TestCrashDuringDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRetained(t)
		var copies []string
		closeLog(t, r.Log)
		probed := r.cfg
		probed.SetProbe(func(step string) error {
			if step == "write start" || step == "delete segment" {
				copies = append(copies, t.TempDir())
				return os.CopyFS(copies[len(copies)-1], os.DirFS(r.cfg.Dir))
			}
			return nil
		})
		r.Log = open(t, probed)
		for range 4 {
			r.poll(100, 2*day)
			must(t, r.Apply(t.Context(), config.Retention{MaxAge: 10 * day}, r.cfg.Clock()))
		}
		must(t, r.Apply(t.Context(), config.Retention{MaxAge: day}, r.cfg.Clock()))
		if len(copies) != 4 {
			t.Fatalf("%d steps, want the file start and three segments", len(copies))
		}
		for _, r.cfg.Dir = range copies {
			l := open(t, r.cfg)
			must(t, r.verify(l, r.evidence(l)))
			if _, err := os.Stat(filepath.Join(r.cfg.Dir, "00000000000000000200.seg")); (err == nil) != (l.Start().Index == 0) {
				t.Errorf("the log begins with entry %d, and an earlier segment: %v", l.Start().Index, err)
			}
			closeLog(t, l)
		}
	})
}

func FuzzStart(f *testing.F) {
	f.Add([]byte("WARDBEG1" + string(make([]byte, 44))))
	f.Fuzz(func(t *testing.T, content []byte) {
		if start, err := audit.DecodeStart(content, [8]byte{}); err == nil {
			verify.ResumeTree(start.Index, start.Hashes) // panics if their number is wrong
		}
	})
}

func TestRecordsFromTheFutureDoNotStopTheRetention(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		r := newRetained(t)
		r.now.Add(int64(400 * day))
		r.poll(1, 0)
		r.now.Add(int64(-400 * day))
		for range 3 {
			r.poll(100, 2*day)
			must(t, r.Apply(t.Context(), config.Retention{MaxAge: day}, r.cfg.Clock()))
		}
		if first := r.Log.Start().Index; first < 200 {
			t.Errorf("the log still begins with entry %d", first)
		}
	})
}
