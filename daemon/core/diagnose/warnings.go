package diagnose

import (
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/attention"
)

// FromWarnings converts the warnings in the node's status to findings, so that the diagnosis and the status agree.
func FromWarnings(check warderv1.Check, warnings []string) Findings {
	r := Report{Check: check}
	r.addWarnings(warderv1.Severity_SEVERITY_WARNING, warnings)
	return r.Findings
}

func (r *Report) addWarnings(severity warderv1.Severity, warnings []string) {
	for _, warning := range warnings {
		c := attention.Parse(warning)
		c.IsFault = severity == warderv1.Severity_SEVERITY_FAULT
		r.Findings = append(r.Findings, c.Finding(r.Check))
	}
}

// BackupState contains the facts for [Backups].
type BackupState struct {
	ReadError error     // why the node cannot read the other facts
	Verified  time.Time // of the newest verified backup; zero if there is none
	Failing   bool      // the last attempt failed
	Warnings  []string  // in the form that [FromWarnings] reads
}

// Backups reports the warnings about backups. They are faults if the last attempt failed.
func Backups(state BackupState) Findings {
	r := Report{Check: warderv1.Check_CHECK_BACKUPS}
	switch {
	case state.ReadError != nil:
		r.fault("run warder backup verify, and see the node's log", "cannot read the status of the backups: %v", state.ReadError)
	case state.Failing:
		r.addWarnings(warderv1.Severity_SEVERITY_FAULT, state.Warnings)
	case len(state.Warnings) > 0:
		r.addWarnings(warderv1.Severity_SEVERITY_WARNING, state.Warnings)
	case !state.Verified.IsZero():
		r.OK("the newest verified backup is from %s", state.Verified.UTC().Format(time.RFC3339))
	}
	return r.Findings
}
