package custody

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/core/custody/backup"
)

func TestMissingBackupsAreATrouble(t *testing.T) {
	var status backup.Status
	status.Schedule.Every, status.Verified.ID, status.Verified.Time = 24*time.Hour, "last", time.Now()
	if got := backupTroubles(status, time.Now().Add(30*time.Hour)); len(got) > 0 {
		t.Errorf("after one missing backup: got %+v", got)
	}
	got := backupTroubles(status, time.Now().Add(60*time.Hour))
	if len(got) != 1 || got[0].Kind.String() != "backup-failed" || !strings.Contains(got[0].Remedy, "warder backup create") {
		t.Errorf("after two missing backups: got %+v", got)
	}
}
