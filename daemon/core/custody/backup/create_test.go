package backup_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/api/archive"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/backup"
	"warder/internal/testkit/memnet"
)

func TestBackupOfALaggingFollowerHasAllAcknowledgedChanges(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		export := func() (m *archive.Manifest, err error) {
			err = n.Export(t.Context(), &warderv1.ExportBackupRequest{}, func(response *warderv1.ExportBackupResponse) (err error) {
				if len(response.GetManifest()) > 0 {
					m, err = archive.ParseManifest(response.GetManifest())
				}
				return err
			})
			return m, err
		}
		create := func() (*archive.Manifest, error) {
			if _, err := n.Create(t.Context(), false, nil); err != nil {
				return nil, err
			}
			return archive.Load(t.Context(), n.destination, "")
		}
		for i, backUp := range []func() (*archive.Manifest, error){create, create, export} { // full, incremental, exported
			n.now = n.now.Add(time.Hour)
			var acknowledged uint64
			n.log.catchUp = func() error {
				err := n.change()
				acknowledged = n.db.Store().Applied()
				return err
			}
			m, err := backUp()
			n.check(err)
			if acknowledged == 0 || m.Index < acknowledged {
				t.Errorf("backup %d ends at change %d, and change %d was acknowledged before it", i, m.Index, acknowledged)
			}

			noLeader := errors.New("no leader")
			n.log.catchUp = func() error { return noLeader }
			if _, err := backUp(); !errors.Is(err, noLeader) {
				t.Errorf("backup %d on a follower that cannot catch up: %v", i, err)
			}
		}
	})
}

// A full destination makes the node delete expired backups before it has a new one. They may be the only ones that still work.
func TestNothingExpiresWhileTheVerifiedBackupIsIncomplete(t *testing.T) {
	for name, damage := range map[string]func(*node){
		"its own changes":       func(n *node) { n.lose(n.backups[4].Changes) },
		"its parent's changes":  func(n *node) { n.lose(n.backups[3].Changes) },
		"the state":             func(n *node) { n.lose(n.backups[2].State) },
		"its parent's manifest": func(n *node) { n.check(n.destination.Delete(n.t.Context(), n.backups[3].FileName())) },
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				n := newNode(t)
				n.backUp("FFFii")
				n.check(n.SetSchedule(t.Context(), backup.Schedule{Every: time.Hour, Keep: day}))
				n.now = n.now.Add(3 * day)
				damage(n)
				n.destination.isFull.Store(true)
				if _, err := n.Create(t.Context(), true, nil); err == nil || !strings.Contains(err.Error(), "check the last verified backup") {
					t.Errorf("a new backup: %v", err)
				}
				if _, err := n.Verify(t.Context(), n.backups[0].ID, nil); err != nil {
					t.Errorf("the oldest backup: %v", err)
				}
			})
		})
	}
}

func TestFullDestinationKeepsTheChainOfTheNextBackup(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.backUp("FFFi")
		n.check(n.SetSchedule(t.Context(), backup.Schedule{Every: time.Hour, Keep: day}))
		n.now = n.now.Add(3 * day)
		n.lose(n.backups[2].Changes) // only a restore to an earlier time reads the changes of a full backup
		n.destination.isFull.Store(true)
		if n.backUp("i").IsFull() {
			t.Error("the new backup is full")
		}
		n.wantStored("1234")
	})
}

func TestBackupsExpireOnlyAfterTheirTime(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.backUp("FFF")
		n.now = n.now.Add(400 * day)
		n.backUp("FF")
		n.wantStored("01234") // without a schedule

		n.check(n.SetSchedule(t.Context(), backup.Schedule{Every: time.Hour, Keep: 3 * time.Hour}))
		n.backUp("FF")
		n.wantStored("23456") // backup 3 is three hours old, and a restore to just before it needs backup 2
		n.backUp("F")
		n.wantStored("34567")
	})
}

// A bucket's lock is longer than the time for which the schedule keeps backups.
func TestLockedBackupsDoNotStopTheExpiry(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.backUp("FiFiF")
		n.check(n.SetSchedule(t.Context(), backup.Schedule{Every: time.Hour, Keep: time.Hour}))
		n.now = n.now.Add(day)
		isWarned := func() bool {
			return strings.Contains(fmt.Sprint(n.Warnings(t.Context())), "expired backups were not deleted")
		}

		n.destination.locked = []string{n.backups[3].ID, n.backups[4].ID}
		n.backUp("FFF")
		n.wantStored("234567") // the locked backup 3 builds on backup 2
		if missing, err := n.backups[2].MissingFiles(t.Context(), n.destination); len(missing) > 0 || err != nil || !isWarned() {
			t.Errorf("a kept backup lacks %v (%v), or the warning is missing: %v", missing, err, n.Warnings(t.Context()))
		}

		n.destination.locked = []string{}
		n.backUp("F")
		n.wantStored("678")
		if isWarned() {
			t.Error("the warning stays after the locks have ended")
		}
	})
}

func TestBackupIsFullIfItCannotContinueTheChain(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		if n.backUp("Fi").IsFull() {
			t.Error("the second backup is full")
		}
		n.lose(n.backups[1].Changes)
		if !n.backUp("i").IsFull() {
			t.Error("a backup continues a chain that lacks a file")
		}
		n.log.compacted = n.db.Store().Applied()
		if m := n.backUp("i"); !m.IsFull() || m.Parent != "" {
			t.Error("a backup continues a chain although the node has deleted the changes since then")
		}
	})
}
