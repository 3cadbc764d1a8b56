package daemon

import (
	"time"

	"warder/api/verify"
	"warder/daemon/core/storage/steadyclock"
)

const steadyClockFile = "steady-clock.json"

func (m *member) openSteadyClock() *steadyclock.Clock {
	return steadyclock.Open(steadyclock.Config{
		File: m.dataPath(steadyClockFile), Now: m.raft.Now, Monotonic: m.program.RunningClock, LastRan: m.lastAuditTime,
	})
}

// lastAuditTime returns the time of the node's last audit record. A new node has none, and gets the present time.
func (m *member) lastAuditTime() time.Time {
	for entry, err := range m.audit.Range(max(m.audit.Size(), 1)-1, m.audit.Size()) {
		var record verify.Record
		if err == nil && record.UnmarshalBinary(entry.Leaf) == nil {
			return record.Time
		}
	}
	return m.raft.Now()
}

// saveSteadyClock only logs an error, because that merely delays deletions. Other writes report a full or faulty disk.
func (m *member) saveSteadyClock() {
	if err := m.steady.Save(); err != nil {
		m.logger.Debug("cannot save the steady clock", "error", err)
	}
}
