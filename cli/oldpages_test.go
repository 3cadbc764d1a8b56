//go:build breaking

package cli_test

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// Messages of earlier programs, and people's notes, name pages such as "warder help guides/rollouts".
func TestBreakingOldPagesStayInHelp(t *testing.T) {
	const releasesWithHelpPages = 4 // since 0.4.0
	var pages []string
	for _, release := range releases[:releasesWithHelpPages] {
		folders := []string{"docs/", "docs/guides/", "docs/operate/", "docs/reference/", "docs/security/"}
		files := readHistory(t, append([]string{"ls-tree", "--full-tree", "--name-only", release.commit}, folders...)...)
		pages = append(pages, slices.DeleteFunc(strings.Fields(files), func(file string) bool { return path.Ext(file) != ".md" })...)
	}
	if !slices.Contains(pages, "docs/guides/rotation.md") {
		t.Fatalf("the history has only these pages: %v", pages)
	}
	for _, page := range slices.Compact(slices.Sorted(slices.Values(pages))) {
		topic := strings.TrimSuffix(strings.TrimPrefix(page, "docs/"), ".md")
		for _, name := range []string{page, topic, path.Base(topic)} {
			if code, out := runWithoutContext(t, "help "+name); code != 0 {
				t.Errorf("warder help %s: exit code %d\n%s", name, code, out)
			}
		}
	}
}
