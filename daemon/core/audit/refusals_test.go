package audit_test

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
)

// refusal returns a record of a refused request of an unknown caller.
func refusal(address, reason string) audit.Record {
	return audit.Record{
		RequestID: "of-" + reason, Method: "warder.v1.KeyService/GetKey", Action: "key.read", Decision: verify.Deny, Reason: reason,
		Remote: netip.AddrPortFrom(netip.MustParseAddr(address), 4711),
	}
}

func refuse(t *testing.T, l *audit.Log, r audit.Record) {
	t.Helper()
	if err := l.CountRefusal(r); err != nil {
		t.Fatal(err)
	}
}

// records returns all records of the log.
func records(t testing.TB, l *audit.Log) (all []audit.Record) {
	t.Helper()
	for entry, err := range l.Range(0, l.Size()) {
		var r audit.Record
		if err := errors.Join(err, r.UnmarshalBinary(entry.Leaf)); err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	return all
}

func TestRefusalsShareRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := keystoretest.TempDir(t)
		l := open(t, testConfig(dir))
		began := time.Now()
		refuse(t, l, refusal("10.0.0.7", "unauthenticated"))
		time.Sleep(time.Second)
		other := refusal("10.0.0.7", "unauthenticated")
		other.Method, other.RequestID = "warder.v1.KeyService/ListKeys", "later"
		refuse(t, l, other)
		refuse(t, l, refusal("10.0.0.7", "rate_limited"))
		refuse(t, l, refusal("2001:db8::1", "unauthenticated"))
		refuse(t, l, refusal("2001:db8::2:1", "unauthenticated"))
		refuse(t, l, refusal("2001:db8:0:1::1", "unauthenticated"))
		if size := l.Size(); size != 0 {
			t.Errorf("%d records were written immediately, want none", size)
		}
		if own, shared := l.RequestCounts(); own != 0 || shared != 6 {
			t.Errorf("RequestCounts returns %d, %d; want 0, 6", own, shared)
		}
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		all := records(t, l)
		if len(all) != 4 {
			t.Fatalf("the log has %d records, want 4: %+v", len(all), all)
		}
		first := all[0]
		if first.Count != 2 || !first.First.Equal(began) || !first.Time.Equal(began.Add(time.Second)) || first.RequestID != "of-unauthenticated" ||
			first.Method != "several" || first.Remote != netip.MustParseAddrPort("10.0.0.7:0") || first.Decision != verify.Deny {
			t.Errorf("the shared record of two refusals is wrong: %+v", first)
		}
		counts := map[string]uint64{}
		for _, r := range all {
			counts[audit.FormatCallerNetwork(r.Remote.Addr())+" "+r.Reason] += r.Count
		}
		want := map[string]uint64{"10.0.0.7 unauthenticated": 2, "10.0.0.7 rate_limited": 1, "2001:db8::/64 unauthenticated": 2, "2001:db8:0:1::/64 unauthenticated": 1}
		if fmt.Sprint(counts) != fmt.Sprint(want) {
			t.Errorf("the records count %v, want %v", counts, want)
		}
		refuse(t, l, refusal("10.0.0.8", "unauthenticated"))
		closeLog(t, l)
		if err := l.CountRefusal(refusal("10.0.0.8", "unauthenticated")); !errors.Is(err, audit.ErrClosed) {
			t.Errorf("Refuse after Close: got %v, want %v", err, audit.ErrClosed)
		}
		l = open(t, testConfig(dir))
		defer closeLog(t, l)
		if all := records(t, l); len(all) != 5 || all[4].Count != 1 {
			t.Errorf("after a restart, the log has the records %+v", all)
		}
	})
}

// TestManyRefusalsUseLittleSpace refuses requests from many addresses for many reasons during an hour. The log must grow only a
// little, and its records must count every refusal.
func TestManyRefusalsUseLittleSpace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := keystoretest.TempDir(t)
		cfg := testConfig(dir)
		cfg.CheckpointEvery = 24 * time.Hour
		l := open(t, cfg)
		const minutes, each = 60, 500
		for minute := range minutes {
			for i := range each {
				refuse(t, l, refusal(fmt.Sprintf("10.%d.%d.%d", minute, i/250, i%250), []string{"unauthenticated", "certificate_unknown", "rate_limited"}[i%3]))
			}
			time.Sleep(time.Minute)
		}
		synctest.Wait()
		closeLog(t, l)
		var bytes int64
		err := filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			info, err := entry.Info()
			bytes += info.Size()
			return err
		})
		if err != nil || bytes > 2<<20 {
			t.Errorf("the refusals of an hour use %d bytes, %v; want at most 2 MiB", bytes, err)
		}
		t.Logf("%d refusals in an hour use %d bytes", minutes*each, bytes)
		l = open(t, cfg)
		defer closeLog(t, l)
		var counted uint64
		for _, r := range records(t, l) {
			counted += r.Count
		}
		if counted != minutes*each {
			t.Errorf("the records count %d of %d refusals", counted, minutes*each)
		}
	})
}

// TestRefusalsAreNotWrittenToAlmostFullDisk checks that an almost full disk still gets the records of known callers. Refusals
// of unknown callers must stay in memory until there is space again.
func TestRefusalsAreNotWrittenToAlmostFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, free := testConfig(keystoretest.TempDir(t)), &atomic.Uint64{} // the log reads it in the background
		free.Store(500 << 20)
		cfg.SetFree(free.Load)
		l := open(t, cfg)
		refuse(t, l, refusal("10.0.0.7", "unauthenticated"))
		time.Sleep(5 * time.Minute)
		synctest.Wait()
		if left, low, err := l.FreeDiskSpace(); left != free.Load() || !low || err != nil {
			t.Errorf("Space returns %d free bytes, low %t, error %v; want %d, low true", left, low, err, free.Load())
		}
		fill(t, l, 1)
		if size := l.Size(); size != 1 {
			t.Errorf("the log has %d records, want only that of the known caller", size)
		}
		free.Store(50 << 30)
		refuse(t, l, refusal("10.0.0.7", "unauthenticated"))
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if all := records(t, l); len(all) != 2 || all[1].Count != 2 {
			t.Errorf("with enough space again, the log has the records %+v", all)
		}
		closeLog(t, l)
	})
}

// TestRefuseDoesNotWaitForDisk checks that Refuse returns while a disk sync hangs, and that it returns an error after the log
// has failed.
func TestRefuseDoesNotWaitForDisk(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cfg := testConfig(keystoretest.TempDir(t))
		syncing, proceed := make(chan struct{}), make(chan error)
		cfg.SetProbe(func(step string) error {
			if step != "sync segment" {
				return nil
			}
			syncing <- struct{}{}
			return <-proceed
		})
		l := open(t, cfg)
		appended := make(chan error, 1)
		go func() {
			_, err := l.Append(t.Context(), testRecord(0))
			appended <- err
		}()
		<-syncing
		refuse(t, l, refusal("10.0.0.7", "unauthenticated"))
		proceed <- os.ErrInvalid
		if err := <-appended; !errors.Is(err, audit.ErrUnavailable) {
			t.Errorf("Append returns %v, want %v", err, audit.ErrUnavailable)
		}
		if err := l.CountRefusal(refusal("10.0.0.7", "unauthenticated")); !errors.Is(err, audit.ErrUnavailable) {
			t.Errorf("Refuse after the failure: got %v, want %v", err, audit.ErrUnavailable)
		}
		l.Close()
	})
}

func TestSharedRecordSurvivesAClockThatIsSetBack(t *testing.T) {
	cfg := testConfig(keystoretest.TempDir(t))
	l, r := open(t, cfg), refusal("10.0.0.7", "unauthenticated")
	before := time.Now()
	r.Time = before
	refuse(t, l, r)
	r.Time = before.Add(time.Second)
	// Setting the clock changes the wall clock reading, but not the monotonic one. Package time describes this encoding.
	*(*uint64)(unsafe.Pointer(&r.Time)) -= 3600 << 30
	refuse(t, l, r)
	closeLog(t, l)
	if all := records(t, open(t, cfg)); len(all) != 1 || !all[0].First.Equal(r.Time) || !all[0].Time.Equal(before) {
		t.Errorf("got %+v, want one record from %s to %s", all, r.Time, before)
	}
}
