package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
)

// diagnosisReport is the JSON form of a diagnosis.
type diagnosisReport struct {
	Faults   int               `json:"faults"`
	Warnings int               `json:"warnings"`
	Findings []reportedFinding `json:"findings"`
}

// reportedFinding is a finding with all nodes that have it.
type reportedFinding struct {
	Severity string   `json:"severity"`
	Check    string   `json:"check"`
	Where    []string `json:"where"` // IDs or endpoints of nodes, or thisMachine
	Message  string   `json:"message"`
	Remedy   string   `json:"remedy,omitempty"`

	source *warderv1.Finding
}

const thisMachine = "this machine"

// report lists each distinct finding once, the most urgent first.
func (d *diagnosis) report() diagnosisReport {
	var r diagnosisReport
	for _, finding := range d.local {
		r.add(thisMachine, finding)
	}
	for _, node := range d.nodes {
		for _, finding := range node.findings {
			r.add(node.name(), finding)
		}
	}
	slices.SortStableFunc(r.Findings, func(a, b reportedFinding) int { return cmp.Compare(b.source.GetSeverity(), a.source.GetSeverity()) })
	return r
}

func (r *diagnosisReport) add(where string, finding *warderv1.Finding) {
	if i := slices.IndexFunc(r.Findings, func(f reportedFinding) bool { return proto.Equal(f.source, finding) }); i >= 0 {
		r.Findings[i].Where = append(r.Findings[i].Where, where)
		return
	}
	r.Findings = append(r.Findings, reportedFinding{
		Severity: output.Enum(finding.GetSeverity()), Check: output.Enum(finding.GetCheck()),
		Where: []string{where}, Message: finding.GetMessage(), Remedy: finding.GetRemedy(), source: finding,
	})
	if finding.GetSeverity() >= warderv1.Severity_SEVERITY_FAULT {
		r.Faults++
	} else if finding.GetSeverity() == warderv1.Severity_SEVERITY_WARNING {
		r.Warnings++
	}
}

// addDiagnosisRows shows each check's worst result on each node, and then the findings. A check that could not run has a dash.
func addDiagnosisRows(t *output.Table, d *diagnosis, verbose bool) {
	checks := warderv1.Check(len(warderv1.Check_name))
	header := []any{"NODE"}
	for check := warderv1.Check(1); check < checks; check++ {
		header = append(header, strings.TrimPrefix(check.String(), "CHECK_"))
	}
	t.Row(header...)
	for _, node := range d.nodes {
		worst := map[warderv1.Check]warderv1.Severity{}
		for _, finding := range node.findings {
			worst[finding.GetCheck()] = max(worst[finding.GetCheck()], finding.GetSeverity())
		}
		cells := []any{node.name()}
		for check := warderv1.Check(1); check < checks; check++ {
			cells = append(cells, output.Enum(worst[check]))
		}
		t.Row(cells...)
	}
	separator := "\n"
	for _, f := range d.report().Findings {
		if f.source.GetSeverity() == warderv1.Severity_SEVERITY_OK && !verbose && !f.source.GetNotable() {
			continue
		}
		t.AppendText(separator + output.Safe(fmt.Sprintf("%s (%s) on %s: %s", f.Severity, f.Check, strings.Join(f.Where, ", "), f.Message)) + "\n")
		if f.Remedy != "" {
			t.AppendText("  next: " + output.Safe(f.Remedy) + "\n")
		}
		separator = ""
	}
}
