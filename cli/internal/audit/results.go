package audit

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// auditLogResult is the result of checking one node's log.
type auditLogResult struct {
	Endpoint string `json:"endpoint"`
	Node     string `json:"node,omitempty"`
	Proved   bool   `json:"proved"`
	Entries  uint64 `json:"entries"`
	Signed   uint64 `json:"signed"`
	Anchors  int    `json:"anchors"`
	Denied   uint64 `json:"denied"`
	Detail   string `json:"detail,omitempty"`
	// Lost lists the earlier audit logs that the node no longer has.
	Lost []lostAuditLog `json:"lost,omitempty"`
	// Deleted is the number of entries that the node's retention has deleted, and Deletion the cluster's record of that.
	Deleted  uint64         `json:"deleted,omitempty"`
	Deletion json.Marshaler `json:"deletion,omitempty"`
	// Log, Key and Root are the log's origin, the node's verifier key, and the root hash of the signed entries.
	Log  string `json:"log,omitempty"`
	Key  string `json:"key,omitempty"`
	Root string `json:"root,omitempty"`
	// Continues is the time of this machine's last checkpoint, if the log is proved to continue it.
	Continues    *time.Time    `json:"continues,omitempty"`
	Cosignatures []cosignature `json:"cosignatures,omitempty"`
	Restore      *restore      `json:"restore,omitempty"`
	// Former lists the logs that this machine has seen of nodes that are no members any more. Only the first result has it.
	Former []lostAuditLog `json:"former,omitempty"`

	deletion         *warderv1.AuditDeletion
	provedCheckpoint *verify.Checkpoint // nil unless the entries match all evidence
	err              error
}

// restore is the restore with which a log began.
type restore struct {
	Backup string    `json:"backup"`
	Time   time.Time `json:"time"`
}

// lostAuditLog describes an earlier audit log that the node no longer has.
type lostAuditLog struct {
	Log            string     `json:"log"`
	Entries        uint64     `json:"entries"`
	LastSeen       time.Time  `json:"last_seen"`
	AcknowledgedBy string     `json:"acknowledged_by,omitempty"`
	AcknowledgedAt *time.Time `json:"acknowledged_at,omitempty"`
	Reason         string     `json:"reason,omitempty"`
	Remembered     uint64     `json:"remembered,omitempty"` // the entries that this machine has seen
	Unanchored     bool       `json:"unanchored,omitempty"` // the cluster knows nothing of the log
	Removed        bool       `json:"removed,omitempty"`    // with its node; that needs no acknowledgement
}

func lostAuditLogs(losses []verify.Loss) (lost []lostAuditLog) {
	for _, loss := range losses {
		one := lostAuditLog{Log: loss.Last.Origin.String(), Entries: loss.Last.Size, LastSeen: loss.Last.Time.UTC()}
		if a := loss.Acknowledged; a != nil {
			one.AcknowledgedBy, one.AcknowledgedAt, one.Reason = a.By, new(a.Time.UTC()), a.Reason
		}
		lost = append(lost, one)
	}
	return lost
}

func showAuditLogResults(c *session.Client, verdicts []auditLogResult) error {
	return c.Show(verdicts, func(t *output.Table) {
		t.Row("ENDPOINT", "NODE", "VERDICT", "ENTRIES", "SIGNED", "ANCHORS", "DENIED", "DETAIL")
		for _, v := range verdicts {
			word := "proved"
			if !v.Proved {
				word = "NOT PROVED"
			}
			t.Row(v.Endpoint, v.Node, word, v.Entries, v.Signed, v.Anchors, v.Denied, v.Detail)
		}
		for _, v := range verdicts {
			for _, line := range v.history() {
				t.AppendText(output.Safe(line) + "\n")
			}
		}
	})
}

// history returns the lines below the table: what the log was compared with, and what has happened to the node's records.
func (v auditLogResult) history() (lines []string) {
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	if v.provedCheckpoint != nil {
		compared := "this machine has no checkpoint of these entries"
		if v.Continues != nil {
			compared = "continues this machine's checkpoint of " + v.Continues.Format(time.RFC3339)
		}
		add("checkpoint: %s, %d entries, root %s; %s", v.Log, v.Signed, v.Root, compared)
	}
	for _, one := range v.Cosignatures {
		add("cosigned: %s, %d entries, by %s at %s", v.Log, one.Entries, one.Witness, one.Time.Format(time.RFC3339))
	}
	if r := v.Restore; r != nil {
		add("restored: %s began with the restore of backup %s at %s, which has ended all earlier logs", v.Log, r.Backup, r.Time.Format(time.RFC3339))
	}
	if d := v.deletion; d != nil {
		add("deleted: %s, %d entries until %s, by its retention (%s); archived: %s",
			d.GetOrigin(), d.GetEntries(), output.Time(d.GetUntil()), d.GetRetention(), output.YesNo(d.GetArchived()))
	}
	for _, one := range slices.Concat(v.Lost, v.Former) {
		label, why := "lost", "not acknowledged"
		if one.AcknowledgedBy != "" {
			why = fmt.Sprintf("acknowledged by %s at %s: %s", one.AcknowledgedBy, one.AcknowledgedAt.Format(time.RFC3339), one.Reason)
		} else if one.Removed {
			label, why = "removed", "its node is no member any more"
		}
		add("%s: %s, %d entries, last seen %s, %s", label, one.Log, one.Entries, one.LastSeen.Format(time.RFC3339), why)
		if one.Remembered > one.Entries {
			add("seen: %s, %d entries, by this machine", one.Log, one.Remembered)
		}
	}
	return lines
}
