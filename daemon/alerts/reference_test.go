package alerts_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/attention"
)

var updateReference = flag.Bool("update", false, "rewrite the generated tables in docs/reference/alerts.md")

func TestReferenceOfAlerts(t *testing.T) {
	const file = "../../docs/reference/alerts.md"
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	want := withTable(t, string(page), "alerts", alertTable(t, false))
	want = withTable(t, want, "learned alerts", alertTable(t, true))
	want = withTable(t, want, "messages", messageTable(t))
	if *updateReference {
		if err := os.WriteFile(file, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if want != string(page) {
		t.Errorf("%s is out of date; run: go test ./daemon/alerts -run TestReferenceOfAlerts -update", file)
	}
}

func alertTable(t *testing.T, needsLearning bool) string {
	table := "| kind | raised when |\n| --- | --- |\n"
	for _, kind := range detect.Kinds() {
		if kind.NeedsLearning == needsLearning {
			table += tableRow(t, string(kind.Kind), kind.Rule)
		}
	}
	return table
}

// messageTable returns one table for each set of receivers.
func messageTable(t *testing.T) string {
	var tables, done []string
	for _, first := range attention.Kinds() {
		if slices.Contains(done, first.Receivers) {
			continue
		}
		if first.Receivers == "" {
			t.Errorf("the kind %q names no receivers", first.Name)
		}
		receivers := strings.Replace(first.Receivers, "its namespace", "the namespace concerned", 1)
		table := "For receivers in " + receivers + ":\n\n| kind | when |\n| --- | --- |\n"
		for _, kind := range attention.Kinds() {
			if kind.Receivers == first.Receivers {
				table += tableRow(t, kind.Name, kind.When)
			}
		}
		tables, done = append(tables, table), append(done, first.Receivers)
	}
	return strings.Join(tables, "\n")
}

func tableRow(t *testing.T, kind string, cells ...string) string {
	if slices.Contains(cells, "") {
		t.Errorf("the kind %q lacks a part of its description", kind)
	}
	return fmt.Sprintf("| `%s` | %s |\n", kind, strings.Join(cells, " | "))
}

// withTable replaces the generated part of a page that has this name.
func withTable(t *testing.T, page, name, table string) string {
	start, end := "<!-- generated: "+name+" -->\n", "<!-- end -->"
	before, rest, _ := strings.Cut(page, start)
	_, after, found := strings.Cut(rest, end)
	if !found {
		t.Fatalf("the page has no part between %s and %s", start, end)
	}
	return before + start + "\n" + table + "\n" + end + after
}
