//go:build breaking

package breaking

import (
	"os"
	"slices"
	"strings"
	"testing"

	"warder/internal/version"
)

func TestUpgradePageNamesEachIntendedBreak(t *testing.T) {
	list, err := parseIntended(intendedText)
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(moduleRoot + "/docs/operate/upgrade.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range unnamed(list, string(page), version.OldestSupported) {
		t.Errorf(`"Steps from %s" in docs/operate/upgrade.md must contain %s, with the upgrade step`, version.OldestSupported, name)
	}
}

// unnamed returns the names of the breaks that the steps from a release lack. A name may be wrapped there.
func unnamed(list []intendedBreak, page, release string) (names []string) {
	_, section, _ := strings.Cut(page, "\n## Steps from "+release+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	section = strings.Join(strings.Fields(section), " ")
	for _, entry := range list {
		if !strings.Contains(section, entry.name) {
			names = append(names, entry.name)
		}
	}
	return names
}

const exampleList = "# a comment\nhalt --broker\n\tname command warder halt: --broker= removed\n\tscript halt.txtar:*\n\n" +
	"old call\n  go Old: removed\n"

func exampleBreaks(t *testing.T) []intendedBreak {
	t.Helper()
	list, err := parseIntended(exampleList)
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestOnlyTheSectionOfTheReleaseCounts(t *testing.T) {
	const page = "# Upgrade\n\n## Steps from 2.0.0\n\n### Names\n\n`halt\n  --broker` is gone.\n\n" +
		"## Steps from 1.0.0\n\nThe old call is gone.\n"
	for release, want := range map[string][]string{"2.0.0": {"old call"}, "3.0.0": {"halt --broker", "old call"}} {
		if got := unnamed(exampleBreaks(t), page, release); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", release, got, want)
		}
	}
}

func TestBreaksAndTheListMustAgree(t *testing.T) {
	for _, c := range []struct {
		kind   Kind
		breaks []string
		want   string // a part of the only problem
	}{
		{Script, []string{"halt.txtar:3\nthe log", "halt.txtar:9"}, ""},
		{Script, []string{"halt.txtar:3", "key.txtar:1"}, "add it"},
		{Script, nil, "remove it"},
		{RPC, []string{"halt.txtar:3"}, "add it"},
		{RPC, nil, ""},
	} {
		got := compare(exampleBreaks(t), c.kind, c.breaks)
		if len(got) != min(1, len(c.want)) || !strings.Contains(strings.Join(got, ""), c.want) {
			t.Errorf("%s %q: got %q, want %q", c.kind, c.breaks, got, c.want)
		}
	}
}

func TestMalformedListIsRefused(t *testing.T) {
	for text, want := range map[string]string{"\tgo Old\n": "no name", "name\n": "no finding",
		"name\n\taction key.sign\n": "must begin with"} {
		if _, err := parseIntended(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
