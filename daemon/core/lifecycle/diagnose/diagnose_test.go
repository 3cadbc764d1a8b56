package diagnose_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/daemon/core/audit"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/config"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/hsm"
	"warder/keystore/keyring"
)

// down stands for a voter that does not respond.
const down = time.Duration(-1)

// voters returns the voters n1, n2, … with clocks that are ahead by the given times.
func voters(ahead ...time.Duration) (probes []cluster.Probe) {
	for i, offset := range ahead {
		probes = append(probes, cluster.Probe{ID: fmt.Sprint("n", i+1), Voter: true, Responds: offset != down, ClockAhead: offset})
	}
	return probes
}

// TestChecks covers the limits and the rare cases. The tests in internal/e2e cause real faults.
func TestChecks(t *testing.T) {
	day := func(n int) time.Time { return time.Unix(0, 0).AddDate(0, 0, n) }
	sealed := func(why error) diagnose.Findings {
		return diagnose.Service(diagnose.ServiceState{Sealed: true, WhySealed: fmt.Errorf("open: %w", why)})
	}
	fullIn := func(hours uint64) diagnose.Findings {
		return diagnose.AuditGrowth(audit.Usage{BytesPerDay: 24, Observed: time.Hour}, config.Retention{}, hours)
	}
	learner := cluster.Probe{ID: "far", Responds: true}
	for _, test := range []struct {
		name string
		got  diagnose.Findings
		want string // a pattern with one line for each finding that is not OK
	}{
		{"all voters respond", diagnose.Quorum("n1", voters(0, 0, 0), true), ``},
		{"a single node", diagnose.Quorum("n1", voters(0), true), ``},
		{"two voters", diagnose.Quorum("n1", voters(0, 0), true), `WARNING .*fewer than three.*`},
		{"one of five is down", diagnose.Quorum("n1", voters(0, 0, 0, 0, down), true), `FAULT n5 .*operator remove n5`},
		{"one of three is down", diagnose.Quorum("n1", voters(0, 0, down), true), `WARNING 2 of 3 .*\nFAULT n3 .*`},
		{"a learner gives no quorum", diagnose.Quorum("n1", append(voters(0, down), learner), true), `FAULT no quorum.*\nFAULT n2 .*network`},
		{"no leader", diagnose.Quorum("n1", voters(0, 0, 0), false), `FAULT .*no leader.*`},
		{"removed", diagnose.Quorum("n4", voters(down, down, down), false), `FAULT .*if the node was removed.*`},

		{"clocks agree", diagnose.Clock(voters(0, time.Second, down), nil), ``},
		{"another clock drifts", diagnose.Clock(voters(0, 0, -3*time.Second), nil), `WARNING the clock of n3 is 3s behind.*`},
		{"the own clock drifts", diagnose.Clock(voters(0, -3*time.Second, -3*time.Second), nil), `WARNING the node's clock is 3s ahead.*`},
		{"nobody confirms the clock", diagnose.Clock(voters(0, down, down), cluster.ErrClock), `FAULT .*start a majority.*`},

		{"room for more than 30 days", fullIn(30*24 + 1), ``},
		{"room for less than 30 days", fullIn(30*24 - 1), `WARNING .*the disk will be full.*`},
		{"valid certificates", diagnose.Certificates(day(0), diagnose.Expiries{Node: day(91), Authority: day(901)}), ``},
		{"expiring certificates", diagnose.Certificates(day(2), diagnose.Expiries{Node: day(91), Authority: day(901), OverdueCallers: 1}),
			`WARNING the node's.*\nWARNING the authority's.*rotate authority\nWARNING identities.*`},
		{"an expired certificate", diagnose.Certificates(day(92), diagnose.Expiries{Node: day(91), Authority: day(999)}), `FAULT the node's certificate expired.*`},

		{"a late backup", diagnose.Backups(diagnose.BackupState{Verified: day(0), Warnings: []attention.Condition{{Problem: "late"}}}), `WARNING late: see the node's log`},
		{"unreadable backup status", diagnose.Backups(diagnose.BackupState{ReadError: keyring.ErrDamaged}), `FAULT cannot read.*`},
		{"an old release", diagnose.Service(diagnose.ServiceState{Incompatible: errors.ErrUnsupported}), `FAULT .*install the release.*`},

		{"a locked PIN", sealed(hsm.ErrPINLocked), `FAULT .*security officer.*`},
		{"another token", sealed(keyring.ErrNotRecipient), `FAULT .*if the node is new, wait.*replace the node.*`},
		{"no keyring", sealed(seal.ErrNoKeyring), `FAULT .*wait until the node has caught up.*`},
		{"a foreign keyring", sealed(seal.ErrForeignKeyring), `FAULT .*attack.*`},
		{"signs of an attack", append(diagnose.Service(diagnose.ServiceState{LostAuditLogs: 1}), diagnose.Leases(1)...), `WARNING .*audit verify.*\nWARNING .*lease revoke`},
		{"no data directory", diagnose.Disk(filepath.Join(t.TempDir(), "gone")), `FAULT .*free space.*\nFAULT cannot write.*`},
	} {
		var lines []string
		for _, f := range test.got {
			if f.GetSeverity() != warderv1.Severity_SEVERITY_OK {
				lines = append(lines, strings.TrimPrefix(f.GetSeverity().String(), "SEVERITY_")+" "+f.GetMessage()+": "+f.GetRemedy())
			}
		}
		if got := strings.Join(lines, "\n"); len(test.got) == 0 || !regexp.MustCompile("^"+test.want+"$").MatchString(got) {
			t.Errorf("%s: got\n%s\nwant %s", test.name, got, test.want)
		}
	}
}

func TestDiskLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	diagnose.Disk(dir)
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the directory contains %v: %v", left, err)
	}
}

func TestRecentLogKeepsTheNewestWholeLines(t *testing.T) {
	var log diagnose.RecentLog
	fmt.Fprintln(&log, strings.Repeat("x", diagnose.MaxLogBytes))
	if kept := len(log.Bytes()); kept != 0 {
		t.Errorf("the log has kept %d bytes of a line that does not fit", kept)
	}
	const written, length = 5000, 1000
	var want []byte
	for i := range written {
		fmt.Fprintf(&log, "%*d\n", length-1, i)
		if i >= written-diagnose.MaxLogBytes/length {
			want = fmt.Appendf(want, "%*d\n", length-1, i)
		}
	}
	if got := log.Bytes(); string(got) != string(want) {
		t.Errorf("got %d bytes, want the last %d", len(got), len(want))
	}
}
