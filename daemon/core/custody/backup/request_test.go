package backup_test

import (
	"testing"
	"time"

	"warder/daemon/core/custody/backup"
	"warder/internal/testkit/memnet"
	"warder/keystore/kv"
)

func TestARequestMovesOneScheduledBackupForward(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		last := n.backUp("F").ID
		wantAfter := func(pause time.Duration, wantsBackup bool) {
			t.Helper()
			n.now = n.now.Add(pause)
			n.CreateIfDue(t.Context())
			status, err := n.Status(t.Context())
			n.check(err)
			if isNew := status.Verified.ID != last; isNew != wantsBackup {
				t.Fatalf("there is a new backup: %t", isNew)
			}
			last = status.Verified.ID
		}
		request := func() { n.check(n.db.Update(t.Context(), func(tx *kv.Tx) error { backup.Request(tx); return nil })) }
		request()
		wantAfter(time.Hour, false) // without a schedule
		n.check(n.SetSchedule(t.Context(), backup.Schedule{Every: day, Keep: 30 * day}))
		wantAfter(0, true)
		wantAfter(time.Hour, false)
		request()
		wantAfter(0, true)
		request()
		wantAfter(59*time.Second, false)
		wantAfter(time.Second, true)
	})
}
