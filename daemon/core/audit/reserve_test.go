package audit_test

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"warder/daemon/core/audit"
	"warder/keystore/keystoretest"
)

// spend charges records to a share until it is used up, and returns their number. It calls each for every record.
func spend(l *audit.Log, share audit.Share, each func(audit.Record)) (count int) {
	for ; l.Charge(share, testRecord(count)); count++ {
		each(testRecord(count))
	}
	return count
}

func TestEachBotHasItsOwnSharesOfTheReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var free atomic.Uint64
		cfg := testConfig(keystoretest.TempDir(t))
		cfg.SetFree(free.Load)
		l := open(t, cfg)
		defer l.Close()
		fill(t, l, 1)
		l.SetReserve(2, time.Hour)
		if !l.UsesReserve() {
			t.Fatal("the log does not use its reserve on a full disk")
		}
		for _, share := range []audit.Share{{Bot: "one"}, {Bot: "one", Urgent: true}, {Bot: "two"}, {Bot: "two", Urgent: true}, {}, {Urgent: true}} {
			if count, least := spend(l, share, func(audit.Record) {}), map[bool]int{false: 3600, true: 2000}[share.Urgent]; count < least || count > 2*least {
				t.Errorf("the share %+v has room for %d records, want about %d", share, count, least)
			}
		}
		free.Store(1 << 30)
		time.Sleep(2 * time.Second)
		if l.UsesReserve() || !l.Charge(audit.Share{Bot: "one"}, testRecord(0)) {
			t.Error("the shares are still used up although the disk has room")
		}
	})
}

// Another program takes every free byte, again and again. The test does nothing if the process may not mount a file system.
func TestReserveOutlastsAFullDisk(t *testing.T) {
	disk := t.TempDir()
	if err := unix.Mount("tmpfs", disk, "tmpfs", 0, "size=28m"); err != nil {
		t.Logf("cannot mount a small file system: %v", err)
		return
	}
	t.Cleanup(func() { must(t, unix.Unmount(disk, unix.MNT_DETACH)) })
	filler, err := os.Create(filepath.Join(disk, "filler"))
	must(t, err)
	defer filler.Close()
	fillDisk := func() {
		for block := make([]byte, 1<<20); ; {
			if _, err := filler.Write(block); err != nil {
				return
			}
		}
	}
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(filepath.Join(disk, "audit"))
		cfg.SegmentBytes = 64 << 10
		l := open(t, cfg)
		fill(t, l, 1)
		l.SetReserve(1, time.Hour)
		written := 1
		for _, bot := range []string{"", "a", "b", "c", "d", "e", "f", "one too many"} {
			for _, isUrgent := range []bool{false, true} {
				fillDisk()
				time.Sleep(2 * time.Second) // for a checkpoint
				written += spend(l, audit.Share{Bot: bot, Urgent: isUrgent}, func(r audit.Record) {
					_, err := l.Append(t.Context(), r)
					must(t, err)
				})
			}
		}
		must(t, l.Close())
		l = open(t, cfg)
		defer l.Close()
		if written < 1000 || l.Size() != uint64(written) {
			t.Errorf("the log has %d of %d records", l.Size(), written)
		}
	})
}

func TestRecordIsWrittenThatArrivesWhileSpaceIsSetAside(t *testing.T) {
	var during atomic.Pointer[func()]
	cfg := testConfig(keystoretest.TempDir(t))
	cfg.SetFree(func() uint64 {
		if run := during.Load(); run != nil {
			(*run)()
		}
		return 1 << 30
	})
	l := open(t, cfg)
	defer l.Close()
	fill(t, l, 1)

	var appends sync.WaitGroup
	during.Store(new(func() {
		appends.Go(func() {
			if _, err := l.Append(context.WithoutCancel(t.Context()), testRecord(1)); err != nil {
				t.Error(err)
			}
		})
		for range 1000 { // lets the record arrive
			runtime.Gosched()
		}
	}))
	l.SetReserve(1, time.Hour)
	during.Store(nil)
	appends.Wait()
}
