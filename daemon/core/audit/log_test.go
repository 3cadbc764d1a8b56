package audit_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/base/problem"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
)

var testKey = ed25519.NewKeyFromSeed([]byte("an audit key for tests, 32 bytes"))

func testConfig(dir string) audit.Config {
	return audit.Config{Dir: dir, Node: "n1", Key: testKey, Inputs: map[string]verify.Kind{"endpoint": verify.Text, "amount": verify.Number}}
}

func testRecord(i int) audit.Record {
	return audit.Record{
		Time:      time.Date(2026, 1, 2, 3, 4, 5, i, time.UTC),
		RequestID: fmt.Sprintf("req-%d", i),
		Principal: "workload:desk/bot-1",
		Authn:     "mtls",
		Method:    "warder.v1.CredentialService/Sign",
		Action:    "credential.sign",
		Resource:  verify.Resource{Type: "credential", Namespace: "desk", Name: "binance"},
		Decision:  verify.Allow,
		Policies:  []string{"desk/allow-bots"},
		Inputs:    []verify.Input{{Name: "endpoint", Kind: verify.Text, Text: "POST /api/v3/order"}},
		Remote:    netip.MustParseAddrPort("10.0.0.7:4711"),
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t testing.TB, cfg audit.Config) *audit.Log {
	t.Helper()
	l, err := audit.Open(cfg)
	must(t, err)
	t.Cleanup(func() { _ = l.Close() }) // the test may have closed it, or made it fail
	return l
}

// fill appends n records, one after the other.
func fill(t testing.TB, l *audit.Log, n int) {
	t.Helper()
	for i := range n {
		_, err := l.Append(t.Context(), testRecord(i))
		must(t, err)
	}
}

// fillConcurrently appends n records from 50 goroutines.
func fillConcurrently(t testing.TB, l *audit.Log, n int) {
	t.Helper()
	var wait sync.WaitGroup
	for c := range 50 {
		wait.Go(func() {
			for i := range n / 50 {
				if _, err := l.Append(t.Context(), testRecord(c*n/50+i)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wait.Wait()
}

func closeLog(t testing.TB, l *audit.Log) {
	t.Helper()
	must(t, l.Close())
}

// verifyLog verifies an open log with a new checkpoint, as "warder audit verify" does.
func verifyLog(t testing.TB, l *audit.Log, anchors ...verify.Anchor) verify.Report {
	t.Helper()
	c, err := l.SignNow()
	must(t, err)
	report, err := verify.Log(l.Range(0, l.Size()), verify.Evidence{Checkpoint: c.Note, Keys: []string{l.VerifierKey()}, Anchors: anchors})
	must(t, err)
	return report
}

// verifyDir opens the log in a directory, and checks that it is valid and has the given number of entries.
func verifyDir(t testing.TB, dir string, entries int) {
	t.Helper()
	l := open(t, testConfig(dir))
	defer closeLog(t, l)
	if report := verifyLog(t, l); int(report.Entries) != entries {
		t.Errorf("the log has %d entries, want %d", report.Entries, entries)
	}
}

func TestRecordsSurviveRestart(t *testing.T) {
	dir := filepath.Join(keystoretest.TempDir(t), "audit")
	l := open(t, testConfig(dir))
	fill(t, l, 200)
	origin := l.Origin()
	closeLog(t, l)
	l = open(t, testConfig(dir))
	defer closeLog(t, l)
	if l.Size() != 200 || l.Origin() != origin {
		t.Fatalf("after a restart, the log has %d entries and the origin %v; want 200 and %v", l.Size(), l.Origin(), origin)
	}
	if index, err := l.Append(t.Context(), testRecord(200)); err != nil || index != 200 {
		t.Fatalf("Append after a restart: index %d, want 200; %v", index, err)
	}
	entries, err := l.Entries(130, 3)
	if err != nil || len(entries) != 3 {
		t.Fatalf("Entries returns %d entries, want 3; %v", len(entries), err)
	}
	for i, entry := range entries {
		var r audit.Record
		must(t, r.UnmarshalBinary(entry.Leaf))
		if want := fmt.Sprintf("req-%d", 130+i); entry.Index != uint64(130+i) || r.RequestID != want || r.Node != "n1" {
			t.Errorf("entry %d has index %d, request %s and node %s", 130+i, entry.Index, r.RequestID, r.Node)
		}
	}
	if _, err := l.Entries(202, 1); !errors.Is(err, audit.ErrRange) {
		t.Errorf("Entries after the end: got %v, want %v", err, audit.ErrRange)
	}
}

//suite:race
func TestConcurrentAppendsGetDifferentIndexes(t *testing.T) {
	l := open(t, testConfig(keystoretest.TempDir(t)))
	defer closeLog(t, l)
	const callers, each = 64, 50
	var seen [callers * each]atomic.Int32
	var wait sync.WaitGroup
	for c := range callers {
		wait.Go(func() {
			last := -1
			for i := range each {
				index, err := l.Append(t.Context(), testRecord(c*each+i))
				if err != nil || int(index) <= last || int(index) >= len(seen) {
					t.Errorf("Append returns index %d after %d, error %v", index, last, err)
					return
				}
				last = int(index)
				seen[index].Add(1)
			}
		})
	}
	wait.Wait()
	for i := range seen {
		if n := seen[i].Load(); n != 1 {
			t.Fatalf("Append has returned index %d %d times", i, n)
		}
	}
}

func TestLogWithSeveralSegments(t *testing.T) {
	dir := keystoretest.TempDir(t)
	cfg := testConfig(dir)
	cfg.SegmentBytes, cfg.VerifySegments = 1, 1 // the minimum of SegmentBytes is 64 KiB
	l := open(t, cfg)
	fillConcurrently(t, l, 2000)
	closeLog(t, l)
	segments, _ := filepath.Glob(filepath.Join(dir, "*.seg"))
	if len(segments) < 4 {
		t.Fatalf("the log has %d segments, want several", len(segments))
	}
	for _, path := range segments {
		if info, err := os.Stat(path); err != nil || info.Size() > 64<<10 {
			t.Errorf("%s has %d bytes, %v", path, info.Size(), err)
		}
	}
	l = open(t, cfg)
	defer closeLog(t, l)
	if report := verifyLog(t, l); report.Entries != 2000 {
		t.Errorf("the log has %d entries, want 2000", report.Entries)
	}
}

// TestDamageToOldSegmentIsDetectedInBackground flips a bit in a segment that Open does not check before it returns.
func TestDamageToOldSegmentIsDetectedInBackground(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir := keystoretest.TempDir(t)
		cfg := testConfig(dir)
		cfg.SegmentBytes, cfg.VerifySegments = 1, 1
		l := open(t, cfg)
		fillConcurrently(t, l, 1000)
		closeLog(t, l)
		segments, _ := filepath.Glob(filepath.Join(dir, "*.seg"))
		flipBit(t, segments[0], 1000)
		l = open(t, cfg)
		defer l.Close()
		waitForFailure(t, l, audit.ErrDamaged)
		if err := l.Healthy(); !errors.Is(err, audit.ErrDamaged) || !strings.Contains(err.Error(), filepath.Base(segments[0])) {
			t.Errorf("Healthy returns %v, want an error that names the segment", err)
		}
		if _, err := l.Append(t.Context(), testRecord(0)); !errors.Is(err, audit.ErrUnavailable) {
			t.Errorf("Append returns %v, want %v", err, audit.ErrUnavailable)
		}
	})
}

// waitForFailure waits until the log fails by itself.
func waitForFailure(t testing.TB, l *audit.Log, want error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, err := range l.Tail(ctx, l.Size()) {
		if !errors.Is(err, want) {
			t.Fatalf("the log has failed with %v, want %v", err, want)
		}
	}
}

// TestReplacedOldSegmentIsDetectedInBackground replaces an old segment with a valid one from another copy of the log.
func TestReplacedOldSegmentIsDetectedInBackground(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir, other := keystoretest.TempDir(t), keystoretest.TempDir(t)
		closeLog(t, open(t, testConfig(dir)))
		copyDir(t, dir, other) // so that both logs have the same ID
		for i, where := range []string{dir, other} {
			cfg := testConfig(where)
			cfg.SegmentBytes = 1
			l := open(t, cfg)
			for range 500 {
				_, err := l.Append(t.Context(), testRecord(i))
				must(t, err)
			}
			closeLog(t, l)
		}
		segments, _ := filepath.Glob(filepath.Join(other, "*.seg"))
		if len(segments) < 2 {
			t.Fatalf("the log has %d segments, want several", len(segments))
		}
		content, err := os.ReadFile(segments[0])
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, filepath.Base(segments[0])), content, 0o600))
		cfg := testConfig(dir)
		cfg.VerifySegments = 1
		l := open(t, cfg)
		defer l.Close()
		waitForFailure(t, l, audit.ErrDamaged)
	})
}

func TestTailWaitsForNewRecords(t *testing.T) {
	l := open(t, testConfig(keystoretest.TempDir(t)))
	defer closeLog(t, l)
	fill(t, l, 3)
	ctx, cancel := context.WithCancel(t.Context())
	got := make(chan uint64)
	ended := make(chan error, 1)
	go func() {
		for entry, err := range l.Tail(ctx, 1) {
			if err != nil {
				ended <- err
				return
			}
			got <- entry.Index
		}
	}()
	for want := uint64(1); want < 6; want++ {
		if want >= 3 {
			fill(t, l, 1)
		}
		if index := <-got; index != want {
			t.Fatalf("Tail yields entry %d, want %d", index, want)
		}
	}
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Fatalf("Tail ended with %v, want %v", err, context.Canceled)
	}
}

func TestCheckpointIsSignedEverySecondIfLogHasGrown(t *testing.T) {
	dir := keystoretest.TempDir(t)
	synctest.Test(t, func(t *testing.T) {
		l := open(t, testConfig(dir))
		fill(t, l, 3)
		time.Sleep(1100 * time.Millisecond) // virtual time
		synctest.Wait()
		first, err := l.Checkpoint()
		if err != nil || first.Size != 3 {
			t.Fatalf("the checkpoint counts %d records, want 3; %v", first.Size, err)
		}
		time.Sleep(10 * time.Second)
		if again, _ := l.Checkpoint(); !again.Time.Equal(first.Time) {
			t.Error("a new checkpoint was signed although the log has not grown")
		}
		fill(t, l, 1)
		closeLog(t, l)
		l = open(t, testConfig(dir))
		defer closeLog(t, l)
		if c, err := l.Checkpoint(); err != nil || c.Size != 4 {
			t.Errorf("after Close, the checkpoint counts %d records, want 4; %v", c.Size, err)
		}
	})
}

func TestRelaxedModeWritesAllRecords(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		dir := keystoretest.TempDir(t)
		cfg := testConfig(dir)
		cfg.Mode = audit.Relaxed
		l := open(t, cfg)
		fill(t, l, 500)
		closeLog(t, l)
		verifyDir(t, dir, 500)
	})
}

func TestInvalidRecordsAreRefused(t *testing.T) {
	l := open(t, testConfig(keystoretest.TempDir(t)))
	defer closeLog(t, l)
	for name, change := range map[string]func(*audit.Record){
		"input that is not allowed": func(r *audit.Record) { r.Inputs[0].Name = "password" },
		"input of another kind":     func(r *audit.Record) { r.Inputs[0] = verify.Input{Name: "endpoint", Kind: verify.Number, Number: 1} },
		"name of another node":      func(r *audit.Record) { r.Node = "n2" },
		"no decision":               func(r *audit.Record) { r.Decision = 0 },
		"denial without a reason":   func(r *audit.Record) { r.Decision = verify.Deny },
	} {
		r := testRecord(1)
		change(&r)
		if _, err := l.Append(t.Context(), r); !errors.Is(err, verify.ErrBadRecord) {
			t.Errorf("%s: got %v, want %v", name, err, verify.ErrBadRecord)
		}
	}
	if l.Size() != 0 || l.Healthy() != nil {
		t.Errorf("after invalid records, the log has %d entries, and Healthy returns %v", l.Size(), l.Healthy())
	}
}

func TestRemoteAddressIsConverted(t *testing.T) {
	l := open(t, testConfig(keystoretest.TempDir(t)))
	defer closeLog(t, l)
	for i, c := range []struct{ given, want string }{{"[fe80::1%eth0]:7", "[fe80::1]:7"}, {"[::ffff:192.0.2.1]:7", "192.0.2.1:7"}} {
		r := testRecord(i)
		r.Remote = netip.MustParseAddrPort(c.given)
		_, err := l.Append(t.Context(), r)
		must(t, err)
		if got := records(t, l)[i].Remote.String(); got != c.want {
			t.Errorf("the address %s is stored as %s, want %s", c.given, got, c.want)
		}
	}
}

func TestOpenLogIsLocked(t *testing.T) {
	dir := keystoretest.TempDir(t)
	l := open(t, testConfig(dir))
	if _, err := audit.Open(testConfig(dir)); !errors.Is(err, audit.ErrLocked) {
		t.Errorf("opening an open log: got %v, want %v", err, audit.ErrLocked)
	}
	closeLog(t, l)
	if _, err := l.Append(t.Context(), testRecord(0)); !errors.Is(err, audit.ErrClosed) {
		t.Errorf("Append after Close: got %v, want %v", err, audit.ErrClosed)
	}
	closeLog(t, open(t, testConfig(dir)))
}

func flipBit(t testing.TB, path string, offset int64) {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	content[offset] ^= 0x40
	must(t, os.WriteFile(path, content, 0o600))
}

// TestHangingDiskIsReported blocks a sync. Append must return when its context ends, and Healthy must return an error.
func TestHangingDiskIsReported(t *testing.T) {
	dir := keystoretest.TempDir(t)
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(dir)
		release := make(chan struct{})
		cfg.SetProbe(func(step string) error {
			if step == "sync segment" {
				<-release
			}
			return nil
		})
		l := open(t, cfg)
		ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
		defer cancel()
		if _, err := l.Append(ctx, testRecord(0)); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Append returns %v, want %v", err, context.DeadlineExceeded)
		}
		if err := l.Healthy(); !errors.Is(err, audit.ErrUnavailable) {
			t.Errorf("Healthy returns %v, want %v", err, audit.ErrUnavailable)
		}
		close(release)
		closeLog(t, l)
	})
	verifyDir(t, dir, 1)
}

func TestLogIsComparedWithAnchors(t *testing.T) {
	dir := keystoretest.TempDir(t)
	l := open(t, testConfig(dir))
	fill(t, l, 5)
	c, err := l.SignNow()
	must(t, err)
	fill(t, l, 2)
	valid := verify.Anchor{Origin: c.Origin, Size: c.Size, Root: c.Root, Time: c.Time}
	otherLog := valid
	otherLog.Origin.Log[0] ^= 1
	otherLog.Size = 1000
	must(t, l.CheckAnchors([]verify.Anchor{valid, otherLog}))
	larger := valid
	larger.Size = 8
	if err := l.CheckAnchors([]verify.Anchor{larger}); !errors.Is(err, verify.ErrTruncated) || l.Healthy() == nil {
		t.Errorf("an anchor that is larger than the log: got %v, want %v; Healthy returns %v", err, verify.ErrTruncated, l.Healthy())
	}
	_, err = l.SignNow()
	if kind, _ := problem.KindOf(err); kind.Reason != problem.AuditUnavailable || kind.Public {
		t.Errorf("a caller who asks for the failed log's checkpoint gets %+v, want a private %v", kind, problem.AuditUnavailable)
	}
	l.Close()
	l = open(t, testConfig(dir))
	defer l.Close()
	otherRoot := valid
	otherRoot.Root[0] ^= 1
	if err := l.CheckAnchors([]verify.Anchor{otherRoot}); !errors.Is(err, verify.ErrRewritten) || l.Healthy() == nil {
		t.Errorf("an anchor with another root: got %v, want %v; Healthy returns %v", err, verify.ErrRewritten, l.Healthy())
	}
}

// TestCheckpointOfAnotherLogIsRefused copies the checkpoint from a log with the same records.
func TestCheckpointOfAnotherLogIsRefused(t *testing.T) {
	dirs := [2]string{keystoretest.TempDir(t), keystoretest.TempDir(t)}
	for _, dir := range dirs {
		l := open(t, testConfig(dir))
		fill(t, l, 3)
		closeLog(t, l)
	}
	checkpoint, err := os.ReadFile(filepath.Join(dirs[0], "checkpoint"))
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dirs[1], "checkpoint"), checkpoint, 0o600))
	wantDamage(t, dirs[1], "checkpoint", 0)
}

// TestOtherUsersCannotReadTheLog checks the files' permissions, because the log says who did what.
func TestOtherUsersCannotReadTheLog(t *testing.T) {
	dir := filepath.Join(keystoretest.TempDir(t), "audit")
	l := open(t, testConfig(dir))
	fill(t, l, 3)
	closeLog(t, l)
	must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %v", path, info.Mode())
		}
		return err
	}))
}
