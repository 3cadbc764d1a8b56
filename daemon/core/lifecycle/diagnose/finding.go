package diagnose

import (
	"fmt"

	warderv1 "warder/api/warder/v1"
)

// Findings are the results of checks.
type Findings = []*warderv1.Finding

// Report collects the findings of one check.
type Report struct {
	Check    warderv1.Check
	Findings Findings
}

func (r *Report) add(severity warderv1.Severity, remedy, format string, args ...any) {
	r.Findings = append(r.Findings, &warderv1.Finding{Check: r.Check, Severity: severity, Message: fmt.Sprintf(format, args...), Remedy: remedy})
}

// OK adds a finding that needs no remedy.
func (r *Report) OK(format string, args ...any) {
	r.add(warderv1.Severity_SEVERITY_OK, "", format, args...)
}

// Warn adds a warning.
func (r *Report) Warn(remedy, format string, args ...any) {
	r.add(warderv1.Severity_SEVERITY_WARNING, remedy, format, args...)
}

func (r *Report) fault(remedy, format string, args ...any) {
	r.add(warderv1.Severity_SEVERITY_FAULT, remedy, format, args...)
}

// Notable adds a finding that is OK as far as the node can tell, and that a person should read.
func (r *Report) Notable(format string, args ...any) {
	r.OK(format, args...)
	r.Findings[len(r.Findings)-1].Notable = true
}
