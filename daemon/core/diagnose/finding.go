package diagnose

import (
	"fmt"

	warderv1 "warder/api/warder/v1"
)

// Findings are the results of checks.
type Findings = []*warderv1.Finding

// report collects the findings of one check.
type report struct {
	check    warderv1.Check
	findings Findings
}

func (r *report) add(severity warderv1.Severity, remedy, format string, args ...any) {
	r.findings = append(r.findings, &warderv1.Finding{Check: r.check, Severity: severity, Message: fmt.Sprintf(format, args...), Remedy: remedy})
}

func (r *report) ok(format string, args ...any) {
	r.add(warderv1.Severity_SEVERITY_OK, "", format, args...)
}

func (r *report) warn(remedy, format string, args ...any) {
	r.add(warderv1.Severity_SEVERITY_WARNING, remedy, format, args...)
}

func (r *report) fault(remedy, format string, args ...any) {
	r.add(warderv1.Severity_SEVERITY_FAULT, remedy, format, args...)
}
