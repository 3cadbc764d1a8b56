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

var updateReference = flag.Bool("update", false, "rewrite the generated lists in docs/reference/alerts.md")

func TestReferenceOfAlerts(t *testing.T) {
	const file = "../../docs/reference/alerts.md"
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	want := withPart(t, string(page), "alerts", alertList(t, false))
	want = withPart(t, want, "learned alerts", alertList(t, true))
	want = withPart(t, want, "messages", messageLists(t))
	if *updateReference {
		if err := os.WriteFile(file, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if want != string(page) {
		t.Errorf("%s is out of date; run: go test ./daemon/alerts -run TestReferenceOfAlerts -update", file)
	}
}

func alertList(t *testing.T, needsLearning bool) string {
	list := ""
	for _, kind := range detect.Kinds() {
		if kind.NeedsLearning == needsLearning {
			list += listItem(t, string(kind.Kind), kind.Rule)
		}
	}
	return list
}

// messageLists returns one list for each set of receivers.
func messageLists(t *testing.T) string {
	var lists, done []string
	for _, first := range attention.Kinds() {
		if slices.Contains(done, first.Receivers) {
			continue
		}
		if first.Receivers == "" {
			t.Errorf("the kind %q names no receivers", first.Name)
		}
		receivers := strings.Replace(first.Receivers, "its namespace", "the namespace concerned", 1)
		list := "For receivers in " + receivers + ":\n\n"
		for _, kind := range attention.Kinds() {
			if kind.Receivers == first.Receivers {
				list += listItem(t, kind.Name, kind.When)
			}
		}
		lists, done = append(lists, list), append(done, first.Receivers)
	}
	return strings.Join(lists, "\n")
}

func listItem(t *testing.T, kind, description string) string {
	if description == "" {
		t.Errorf("the kind %q lacks its description", kind)
	}
	return fmt.Sprintf("- `%s`: %s\n", kind, description)
}

// withPart replaces the generated part of a page that has this name.
func withPart(t *testing.T, page, name, list string) string {
	start, end := "<!-- generated: "+name+" -->\n", "<!-- end -->"
	before, rest, _ := strings.Cut(page, start)
	_, after, found := strings.Cut(rest, end)
	if !found {
		t.Fatalf("the page has no part between %s and %s", start, end)
	}
	return before + start + "\n" + list + "\n" + end + after
}
