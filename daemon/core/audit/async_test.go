package audit_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"warder/keystore/keystoretest"
)

// An asynchronous record must not start an fsync at once, because the next request would have to wait for it.
func TestAsyncRecordsWaitForTheNextSync(t *testing.T) {
	dir := keystoretest.TempDir(t)
	synctest.Test(t, func(t *testing.T) {
		l := open(t, testConfig(dir))
		defer closeLog(t, l)
		appendAsyncAndWait := func(wait time.Duration, wantOnDisk uint64) {
			t.Helper()
			if err := l.AppendAsync(t.Context(), testRecord(1)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(wait)
			if synctest.Wait(); l.Size() != wantOnDisk {
				t.Errorf("%d records are on disk, want %d", l.Size(), wantOnDisk)
			}
		}
		time.Sleep(time.Second)
		appendAsyncAndWait(4*time.Millisecond, 0)
		appendAsyncAndWait(time.Millisecond, 2) // the second record does not postpone the first one
		appendAsyncAndWait(0, 2)
		start := time.Now()
		if _, err := l.Append(context.Background(), testRecord(2)); err != nil || time.Since(start) > 0 {
			t.Errorf("a durable record took %s: %v", time.Since(start), err)
		}
		appendAsyncAndWait(0, 4)
	})
	verifyDir(t, dir, 5) // Close writes the last record
}
