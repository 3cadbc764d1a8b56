package diagnose

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/audit"
	"warder/daemon/core/base/config"
)

const (
	lowSpace      = 2 << 30   // in bytes; the alert WarderDiskLow has the same limit
	criticalSpace = 256 << 20 // in bytes; a node stops at 64 MiB

	slowWrite     = 50 * time.Millisecond  // every request waits for one write, and every change for two
	criticalWrite = 500 * time.Millisecond // elections begin to time out

	testWrites     = 5
	testWritesTime = time.Second // no further test write begins after this time
)

// Disk checks the free space and the speed of the disk that contains dir.
func Disk(dir string) Findings {
	r := Report{Check: warderv1.Check_CHECK_DISK}
	const (
		repair    = "check the directory's permissions, the free space and the kernel's log (dmesg), then restart the node"
		freeSpace = "enlarge the disk, set audit.retention, or delete other files from it; never delete raft, state or audit in the data directory"
		speedUp   = "stop other programs that write to this disk, or move the data directory to a local SSD"
	)
	switch free, err := freeBytes(dir); {
	case err != nil:
		r.fault(repair, "cannot determine the free space of %s: %v", dir, err)
	case free < criticalSpace:
		r.fault(freeSpace, "the disk of %s has only %d MiB free, and the node stops when it is full", dir, free>>20)
	case free < lowSpace:
		r.Warn(freeSpace, "the disk of %s has only %d MiB free", dir, free>>20)
	default:
		r.OK("%d GiB are free", free>>30)
	}
	switch took, err := measureWrite(dir); {
	case err != nil:
		r.fault(repair, "cannot write to the disk: %v", err)
	case took > criticalWrite:
		r.fault(speedUp, "the disk is too slow: a durable write takes %s", took.Round(time.Millisecond))
	case took > slowWrite:
		r.Warn(speedUp, "the disk is slow: a durable write takes %s", took.Round(time.Millisecond))
	default:
		r.OK("a durable write takes %s", took.Round(time.Microsecond))
	}
	return r.Findings
}

// AuditSegments reports the missing segments of the audit log.
func AuditSegments(missing []string) Findings {
	r := Report{Check: warderv1.Check_CHECK_DISK}
	if len(missing) > 0 {
		r.fault("put the files back, or the node will not start again; exclude audit/ from log rotation, and use audit.retention",
			"%d segments of the audit log were renamed or deleted, such as %s", len(missing), missing[0])
	}
	return r.Findings
}

// AuditGrowth says when the audit log will have filled the disk. free is in bytes.
func AuditGrowth(log audit.Usage, rule config.Retention, free uint64) Findings {
	const mib, warningDays = 1 << 20, 30
	r := Report{Check: warderv1.Check_CHECK_DISK}
	limit := math.Inf(1)
	if rule.MaxAge != 0 {
		limit = log.BytesPerDay * rule.MaxAge.Hours() / 24
	}
	if rule.MaxBytes != 0 {
		limit = min(limit, float64(rule.MaxBytes))
	}
	growth := fmt.Sprintf("the audit log has %.1f MiB and grows by %.1f MiB a day", float64(log.Bytes)/mib, log.BytesPerDay/mib)
	switch days := float64(free) / max(log.BytesPerDay, 1); {
	case limit*1.25-float64(log.Bytes) < float64(free): // see docs/operate/audit.md for the factor
		r.OK("%s; its retention keeps about %.0f MiB, so it will not fill the disk", growth, math.Ceil(limit/mib))
	case days < 1 || days < warningDays && log.Observed >= time.Hour: // a short burst says little about weeks
		r.Warn("set or lower audit.retention, or enlarge the disk", "%s: the disk will be full in %.1f days", growth, days)
	default:
		r.OK("%s: the disk will be full in %.0f days", growth, days)
	}
	return r.Findings
}

func freeBytes(dir string) (uint64, error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return 0, err
	}
	return stat.Bavail * uint64(stat.Bsize), nil
}

// measureWrite returns the median time to append 4 KiB to a file in dir and to fsync it.
func measureWrite(dir string) (time.Duration, error) {
	file, err := os.CreateTemp(dir, ".diagnose-*")
	if err != nil {
		return 0, err
	}
	defer file.Close()
	if err := os.Remove(file.Name()); err != nil { // now, so that a crash during the writes leaves no file
		return 0, err
	}
	var times []time.Duration
	block, deadline := make([]byte, 4<<10), time.Now().Add(testWritesTime)
	for range testWrites {
		start := time.Now()
		_, err := file.Write(block)
		if err := errors.Join(err, file.Sync()); err != nil {
			return 0, err
		}
		times = append(times, time.Since(start))
		if time.Now().After(deadline) {
			break
		}
	}
	slices.Sort(times)
	return times[len(times)/2], nil
}
