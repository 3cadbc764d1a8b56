package runbook_test

import (
	"reflect"
	"strings"
	"testing"

	"warder/internal/testkit/runbook"
)

func TestParse(t *testing.T) {
	page := "## One\nSet `x` and run `warder\nstatus`.\n  ```console\n  # a \\\n    b\n  out\n  $ c\n  ```\n```yaml\n# comment\n```\n### Two"
	want := &runbook.Section{
		Title:    "One",
		Commands: []runbook.Command{{Line: 5, Root: true, Text: "a b", Output: []string{"out"}}, {Line: 8, Text: "c"}},
		Inline:   []runbook.Command{{Line: 2, Text: "warder status"}},
		Files:    map[string][]string{"yaml": {"# comment\n"}},
	}
	sections, err := runbook.Parse(page)
	if err != nil || len(sections) != 3 {
		t.Fatalf("got %d sections, %v", len(sections), err)
	}
	if !reflect.DeepEqual(sections[1], want) {
		t.Errorf("got %+v, want %+v", sections[1], want)
	}
	for _, hidden := range []string{"```sh\nwarder status\n```", "```console\nwarder status\n```"} {
		if _, err := runbook.Parse(hidden); err == nil {
			t.Errorf("Parse overlooks the command in %q", hidden)
		}
	}
}

func TestMatch(t *testing.T) {
	for _, test := range []struct {
		shown, output string
		want          bool
	}{
		{"a   b", "\na b\n", true},
		{"a", "a\nb", false},
		{"a", "b\na", false},
		{"…\nb\n…", "a\na\nb", true},
		{"a … c", "a b b c", true},
		{"a … c", "a b\nb c", false},
		{"3 of 1.5 MiB in 1m2.5s", "40 of 12 KiB in 80ms", true},
		{"3 members", "no members", false},
		{"at 2026-12-17T12:16:28Z", "at 2027-01-01T00:00:00Z", true},
		{"node-1", "node-2", false},
		{"10.0.0.1:8443", "10.0.0.1:8444", false},
	} {
		if _, got := (runbook.Command{Output: strings.Split(test.shown, "\n")}).Match(test.output); got != test.want {
			t.Errorf("page %q, output %q: got %t", test.shown, test.output, got)
		}
	}
	ids, _ := runbook.Command{Output: []string{"key sha256:3d540765bafca458"}}.Match("key sha256:0123456789abcdef")
	if ids["3d540765bafca458"] != "0123456789abcdef" {
		t.Errorf("got the IDs %v", ids)
	}
}
