package diagnose

import (
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/attention"
)

// FromConditions returns a finding for each condition.
func FromConditions(check warderv1.Check, all ...attention.Condition) (findings Findings) {
	for _, c := range all {
		findings = append(findings, c.Finding(check))
	}
	return findings
}

// BackupState contains the facts for [Backups].
type BackupState struct {
	ReadError error     // why the node cannot read the other facts
	Verified  time.Time // of the newest verified backup; zero if there is none
	Failing   bool      // the last attempt failed
	Warnings  []attention.Condition
}

// Backups reports the warnings about backups. They are faults if the last attempt failed.
func Backups(state BackupState) Findings {
	r := Report{Check: warderv1.Check_CHECK_BACKUPS}
	switch {
	case state.ReadError != nil:
		r.fault("run warder backup verify, and see the node's log", "cannot read the status of the backups: %v", state.ReadError)
	case state.Failing || len(state.Warnings) > 0:
		for _, c := range state.Warnings {
			c.IsFault = state.Failing
			r.Findings = append(r.Findings, c.Finding(r.Check))
		}
	case !state.Verified.IsZero():
		r.OK("the newest verified backup is from %s", state.Verified.UTC().Format(time.RFC3339))
	}
	return r.Findings
}
