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
	"warder/daemon/core/config"
)

// restartWith starts the fixture's node again with other settings for its audit log.
func (f *backupFixture) restartWith(settings config.Audit) {
	f.check(f.run.end())
	settings.Mode, settings.AnchorInterval = "relaxed", time.Second
	f.node.cfg.Audit = settings
	f.run = f.node.launch(f.t)
	f.await("policy list", "")
}

// await repeats a command until it succeeds, and its output matches the pattern.
func (f *backupFixture) await(command, pattern string) {
	f.t.Helper()
	eventually(f.t, command+" shows "+pattern, func() error {
		if stdout, stderr, code := f.try(command, ""); code != 0 || !regexp.MustCompile(pattern).MatchString(stdout) {
			return errors.New(stdout + stderr)
		}
		return nil
	})
}

// flood writes more than 1 MiB to the audit log.
func (f *backupFixture) flood() {
	local := f.node.socketClient(f.t)
	var callers sync.WaitGroup
	for range 4 {
		callers.Go(func() {
			for range 1500 {
				if _, err := local.System.GetStatus(f.t.Context(), &warderv1.GetStatusRequest{}); err != nil {
					f.t.Error(err)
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
	f := newBackupFixture(t)
	f.putSecret("shop/db")
	f.warder("diagnose --verbose", `the audit log has .* the disk will be full in \d+ days`)
	f.restartWith(config.Audit{Retention: config.Retention{MaxBytes: 1 << 20}, Ship: config.Ship{File: filepath.Join(f.dir, "siem", "audit.jsonl")}})
	f.destinationFull.Store(true)
	f.flood()
	f.await("status", `audit records wait for audit.ship.file`)
	f.check(os.Mkdir(filepath.Join(f.dir, "siem"), 0o700))
	f.await("status", `keeps more audit records than audit.retention allows \(make a backup`)
	f.warder("audit verify", "proved", "!deleted")
	segment := filepath.Join(f.node.cfg.DataDir, "audit", "00000000000000000000.seg")
	f.check(os.Rename(segment, segment+".1"))
	f.fails("diagnose", "1 segments of the audit log were renamed")
	f.check(os.Rename(segment+".1", segment))

	f.destinationFull.Store(false)
	f.clockOffset.Add(int64(time.Minute))
	f.await("audit verify", `(?s)one +proved.*deleted: warder/audit/one/.*\(max_bytes 1048576\); archived: yes`)
	f.warder("audit search --action audit.delete", `audit.delete .* entries 0 to \d+ \(max_bytes 1048576\)`)
	f.warder("audit search --action credential.write", "shop/db")
	f.warder("audit tail --limit 1", `\A[1-9]\d+ `)
	f.fails("audit tail --from 1", "retention has deleted")
	checkAllIndexes(t, f.warder("audit search --format json"), 6000)
	eventually(t, "all records are shipped", func() error {
		if lines := strings.Count(f.readFile("siem/audit.jsonl"), "\n"); lines < 6000 {
			return fmt.Errorf("%d lines", lines)
		}
		return nil
	})
	checkAllIndexes(t, f.readFile("siem/audit.jsonl"), 6000)

	f.restartWith(config.Audit{})
	f.warder("backup create")
	f.warder("backup audit one", "credential.write")
	f.check(os.RemoveAll(filepath.Join(f.dir, "backups")))
	f.warder("backup create")
	if stdout, stderr, _ := f.try("audit search --action credential.write", ""); stdout != "" || !strings.Contains(stderr, "warning: entries 0 to ") {
		t.Errorf("without the backups: %s%s", stdout, stderr)
	}
	f.warder("audit verify", "one +proved")
}

func TestRetentionByAgeWithoutBackups(t *testing.T) {
	f := newOperatorFixture(t)
	f.node.cfg.Backup.Destination = ""
	f.restartWith(config.Audit{})
	f.putSecret("shop/db")
	f.clockOffset.Add(int64(25 * time.Hour))
	f.await("audit search --action credential.write", "shop/db")
	f.node.cfg.Audit.Retention.MaxAge = 24 * time.Hour
	f.node.reload(t, f.node.cfg, "changed=audit.retention.max_age")
	eventually(t, "the log has ended its old segment", func() error {
		if segments, err := filepath.Glob(filepath.Join(f.node.cfg.DataDir, "audit", "*.seg")); len(segments) < 2 {
			return fmt.Errorf("%v: %w", segments, err)
		}
		return nil
	})
	f.clockOffset.Add(int64(25 * time.Hour)) // that segment ends with today's records
	f.await("audit verify", `(?s)one +proved.*\(max_age 1d\); archived: no`)
	f.warder("audit search --action credential.write", `\A\z`)
}

func TestSearchAfterARecovery(t *testing.T) {
	f := newBackupFixture(t)
	f.putSecret("shop/before")
	f.await("audit verify --format json", `"anchors": ?[1-9]`)
	f.warder("backup create")
	f.loseDisk()
	f.warder("backup restore --socket $SOCKET --from $DIR/backups --yes")
	f.await("policy list", "")
	f.putSecret("shop/after")
	f.warder("audit search --since 1d --action credential.write", `\A.*shop/before.*\n.*shop/after.*\n\z`)
}

func TestDiagnoseNamesARenamedSegment(t *testing.T) {
	f := newOperatorFixture(t)
	f.putSecret("shop/db")
	segment := filepath.Join(f.node.cfg.DataDir, "audit", "00000000000000000000.seg")
	f.check(os.Rename(segment, segment+".1"))
	eventually(t, "the log has failed", func() error {
		if f.node.metric(t, "warder_audit_healthy") != 0 {
			return errors.New("it is healthy")
		}
		return nil
	})
	f.fails("diagnose", "audit log", "renamed", "!check the network")
	f.fails("diagnose --socket $SOCKET", "audit log", "!check the network")
}

func TestLostDestinationIsNoticed(t *testing.T) {
	f := newBackupFixture(t)
	f.warder("backup create")
	f.check(os.Rename(filepath.Join(f.dir, "backups"), filepath.Join(f.dir, "unmounted")))
	if stdout, _, _ := f.try("diagnose", ""); !strings.Contains(stdout, "the last verified backup is not in") {
		t.Errorf("diagnose: %s", stdout)
	}
	f.fails("audit search --action credential.reval", "unknown action", "!not every node answered")
	f.warder("backup create")
	f.warder("diagnose", "!is not in")
}
