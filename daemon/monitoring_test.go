package daemon_test

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

type alertRule struct {
	Alert, Expr string
	Annotations struct{ Runbook string }
}

func readProjectFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile("../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func alertRules(t *testing.T) (rules []alertRule) {
	t.Helper()
	var file struct{ Groups []struct{ Rules []alertRule } }
	if err := yaml.Unmarshal([]byte(readProjectFile(t, "deploy/monitoring/alerts.yaml")), &file); err != nil || len(file.Groups) == 0 {
		t.Fatalf("found no alert rules: %v", err)
	}
	for _, group := range file.Groups {
		rules = append(rules, group.Rules...)
	}
	return rules
}

// monitoringQueries returns the PromQL of all alerts and panels.
func monitoringQueries(t *testing.T) (queries []string) {
	t.Helper()
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := yaml.Unmarshal([]byte(readProjectFile(t, "deploy/monitoring/dashboard.json")), &dashboard); err != nil || len(dashboard.Panels) == 0 {
		t.Fatalf("found no panels: %v", err)
	}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, target.Expr)
		}
	}
	for _, rule := range alertRules(t) {
		queries = append(queries, rule.Expr)
	}
	return queries
}

// TestMonitoringUsesOnlyExportedMetrics looks up every name in the alerts and the dashboard among a node's metrics and labels. An
// alert with a wrong name would never fire.
func TestMonitoringUsesOnlyExportedMetrics(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		testnode.Eventually(t, "the node has counted a request", func() error {
			if n.Status(t); n.RequestsTotal(t) == 0 {
				return errors.New("it has counted none")
			}
			return nil
		})
		exported := n.Metrics(t)
		// Texts, ranges, functions, keywords, and the names that Prometheus adds.
		notFromNode := regexp.MustCompile(`"[^"]*"|\[[^]]*]|\w+( by | )?\(|offset \w+|\b(and|or|unless|Inf|up|job|instance)\b`)
		names, reasons := regexp.MustCompile(`[a-zA-Z_]\w*`), regexp.MustCompile(`reason[=!~]+"([^"]*)"`)
		for _, query := range monitoringQueries(t) {
			for _, name := range names.FindAllString(notFromNode.ReplaceAllString(query, " "), -1) {
				if !regexp.MustCompile(`(?m)^` + name + `[ {]|[{,]` + name + `="`).MatchString(exported) {
					t.Errorf("the node exports no metric or label %s for: %s", name, query)
				}
			}
			for _, match := range reasons.FindAllStringSubmatch(query, -1) {
				for reason := range strings.SplitSeq(match[1], "|") {
					if _, ok := warderv1.Reason_value["REASON_"+strings.ToUpper(reason)]; !ok {
						t.Errorf("there is no reason %s for: %s", reason, query)
					}
				}
			}
		}
	})
}

func TestEveryAlertIsExplainedAndTested(t *testing.T) {
	page, tests := readProjectFile(t, "docs/operate/alerts.md"), readProjectFile(t, "deploy/monitoring/alerts_test.yaml")
	rules, command := alertRules(t), regexp.MustCompile("```console\n[$#] ")
	for _, rule := range rules {
		_, section, _ := strings.Cut(page, "\n### "+rule.Alert+"\n")
		if section, _, _ = strings.Cut(section, "\n##"); !command.MatchString(section) {
			t.Errorf("docs/operate/alerts.md has no section %s with a command", rule.Alert)
		}
		if want := "docs/operate/alerts.md#" + strings.ToLower(rule.Alert); rule.Annotations.Runbook != want {
			t.Errorf("%s: the runbook is %q, want %q", rule.Alert, rule.Annotations.Runbook, want)
		}
		if !strings.Contains(tests, "- alertname: "+rule.Alert+"\n") {
			t.Errorf("alerts_test.yaml has no test of %s", rule.Alert)
		}
	}
	if sections := strings.Count(page, "\n### Warder"); sections != len(rules) {
		t.Errorf("docs/operate/alerts.md explains %d alerts, but there are %d", sections, len(rules))
	}
}
