package daemon_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/config"
	"warder/internal/testkit/testnode"
)

// restartWith starts the fixture's node again with other settings for its audit log.
func restartWith(f *testnode.Fixture, settings config.Audit) {
	f.Check(f.Run.End())
	settings.Mode, settings.AnchorInterval = "relaxed", time.Second
	f.Node.Config.Audit = settings
	f.Run = f.Node.Launch(f.T)
	f.Await("policy list", "")
}

// flood writes more than 1 MiB to the audit log.
func flood(f *testnode.Fixture) {
	local := f.Node.SocketClient(f.T)
	var callers sync.WaitGroup
	for range 4 {
		callers.Go(func() {
			for range 1500 {
				if _, err := local.System.GetStatus(f.T.Context(), &warderv1.GetStatusRequest{}); err != nil {
					f.T.Error(err)
					return
				}
			}
		})
	}
	callers.Wait()
}

// checkAllIndexes checks that lines of JSON have the first count records of a log, each once and in order.
func checkAllIndexes(t *testing.T, lines string, count int) {
	t.Helper()
	seen := map[string]int{}
	for _, match := range regexp.MustCompile(`(?m)^\{"index": ?"(\d+)"`).FindAllStringSubmatch(lines, -1) {
		seen[match[1]]++
	}
	for index := 1; index < count; index++ { // JSON leaves out the index 0
		if times := seen[fmt.Sprint(index)]; times != 1 {
			t.Fatalf("record %d appears %d times in %.300s", index, times, lines)
		}
	}
}

func TestRetentionBySize(t *testing.T) {
	if testing.Short() {
		t.Skip("it fills several segments of the log; package audit has the quick tests")
	}
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.PutSecret("shop/db")
		f.Warder("diagnose --verbose", `the audit log has .* the disk will be full in \d+ days`)
		restartWith(f, config.Audit{Retention: config.Retention{MaxBytes: 1 << 20}, Ship: config.Ship{File: filepath.Join(f.Dir, "siem", "audit.jsonl")}})
		f.DestinationFull.Store(true)
		flood(f)
		f.Await("status", `audit records wait for audit.ship.file`)
		f.Check(os.Mkdir(filepath.Join(f.Dir, "siem"), 0o700))
		f.Await("status", `keeps more audit records than audit.retention allows \(make a backup`)
		f.Warder("audit verify", "proved", "!deleted")
		segment := filepath.Join(f.Node.Config.DataDir, "audit", "00000000000000000000.seg")
		f.Check(os.Rename(segment, segment+".1"))
		f.Fails("diagnose", "1 segments of the audit log were renamed")
		f.Check(os.Rename(segment+".1", segment))

		f.DestinationFull.Store(false)
		f.ClockOffset.Add(int64(time.Minute))
		f.Await("audit verify", `(?s)one +proved.*deleted: warder/audit/one/.*\(max_bytes 1048576\); archived: yes`)
		f.Warder("audit search --action audit.delete", `audit.delete .* entries 0 to \d+ \(max_bytes 1048576\)`)
		f.Warder("audit search --action credential.write", "shop/db")
		f.Warder("audit tail --limit 1", `\A[1-9]\d+ `)
		f.Fails("audit tail --from 1", "retention has deleted")
		checkAllIndexes(t, f.Warder("audit search --format json"), 6000)
		testnode.Eventually(t, "all records are shipped", func() error {
			if lines := strings.Count(f.ReadFile("siem/audit.jsonl"), "\n"); lines < 6000 {
				return fmt.Errorf("%d lines", lines)
			}
			return nil
		})
		checkAllIndexes(t, f.ReadFile("siem/audit.jsonl"), 6000)

		restartWith(f, config.Audit{})
		f.Warder("backup create")
		f.Warder("backup audit one", "credential.write")
		f.Check(os.RemoveAll(filepath.Join(f.Dir, "backups")))
		f.Warder("backup create")
		f.Says("audit search --action credential.write", "warning: entries 0 to ", "!allow")
		f.WantExit(2, "audit search --action credential.write --since 2020-01-01", "entries 0 to .* were not searched")
		f.Warder("audit search --action credential.write --since 1m")
		f.Warder("audit verify", "one +proved")
	})
}

func TestRetentionByAgeWithoutBackups(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Node.Config.Backup.Destination = ""
		restartWith(f, config.Audit{})
		f.PutSecret("shop/db")
		f.ClockOffset.Add(int64(25 * time.Hour))
		f.Await("audit search --action credential.write", "shop/db")
		f.Node.Config.Audit.Retention.MaxAge = 24 * time.Hour
		reload(t, f.Node, f.Node.Config, "changed=audit.retention.max_age")
		testnode.Eventually(t, "the log has ended its old segment", func() error {
			if segments, err := filepath.Glob(filepath.Join(f.Node.Config.DataDir, "audit", "*.seg")); len(segments) < 2 {
				return fmt.Errorf("%v: %w", segments, err)
			}
			return nil
		})
		f.ClockOffset.Add(int64(25 * time.Hour)) // that segment ends with today's records
		f.Await("audit verify", `(?s)one +proved.*\(max_age 1d\); archived: no`)
		f.Warder("audit search --action credential.write", `\A\z`)
	})
}

func TestSearchAfterARecovery(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.PutSecret("shop/before")
		f.Await("audit verify --format json", `"anchors": ?[1-9]`)
		f.Warder("backup create")
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone --socket $SOCKET --from $DIR/backups --yes")
		f.Await("policy list", "")
		f.PutSecret("shop/after")
		f.Warder("audit search --since 1d --action credential.write", `\A.*shop/before.*\n.*shop/after.*\n\z`)
	})
}

func TestDiagnoseNamesARenamedSegment(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.PutSecret("shop/db")
		segment := filepath.Join(f.Node.Config.DataDir, "audit", "00000000000000000000.seg")
		f.Check(os.Rename(segment, segment+".1"))
		testnode.Eventually(t, "the log has failed", func() error {
			if f.Node.Metric(t, "warder_audit_healthy") != 0 {
				return errors.New("it is healthy")
			}
			return nil
		})
		f.Fails("diagnose", "audit log", "renamed", "!check the network")
		f.Fails("diagnose --socket $SOCKET", "audit log", "!check the network")
	})
}

func TestLostDestinationIsNoticed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Warder("backup create")
		f.Check(os.Rename(filepath.Join(f.Dir, "backups"), filepath.Join(f.Dir, "unmounted")))
		if stdout, _, _ := f.Try("diagnose", ""); !strings.Contains(stdout, "the last verified backup is not in") {
			t.Errorf("diagnose: %s", stdout)
		}
		f.Fails("audit search --action credential.reval", "unknown action", "!not every node answered")
		f.Warder("backup create")
		f.Warder("diagnose", "!is not in")
	})
}

//suite:slow
func TestScheduledBackupsGoOnInALostDestinationWithAWarning(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Warder("backup create")
		f.Warder("backup schedule --every 1h")
		passHour := func() {
			f.ClockOffset.Add(int64(time.Hour))
			time.Sleep(7 * time.Second)
		}
		folder, away := filepath.Join(f.Dir, "backups"), filepath.Join(f.Dir, "unmounted")
		f.Check(errors.Join(os.Rename(folder, away), os.Mkdir(folder, 0o700)))
		for range 2 {
			passHour()
			f.Warder("status", "the destination of node one lacks backup")
		}
		f.Warder("backup list", "full", "incremental")
		restartWith(f, config.Audit{Retention: config.Retention{MaxAge: time.Hour}})
		passHour()
		f.Await("status", "(?s)keeps more audit records")
		f.Warder("status", "lacks backup")
		f.Warder("audit verify", "!deleted")
		if f.Node.Metric(t, "warder_backup_failing") != 1 {
			t.Error("the metrics show no failure")
		}

		restartWith(f, config.Audit{})
		f.Check(errors.Join(os.RemoveAll(folder), os.Rename(away, folder)))
		passHour()
		f.Warder("status", "!backup")
		f.Warder("backup verify")

		f.Check(os.RemoveAll(folder))
		passHour()
		f.Warder("status", "lacks backup")
		f.Warder("backup create")
		passHour()
		f.Warder("status", "!backup")

		f.Check(os.RemoveAll(folder))
		f.BackUp("", "full")
	})
}
