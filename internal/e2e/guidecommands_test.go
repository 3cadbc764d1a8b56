//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func readDocument(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestGuidesNameRealCommands checks the commands in sentences and tables, which no test runs.
//
//suite:smoke
func TestGuidesNameRealCommands(t *testing.T) {
	pages, err := filepath.Glob("../../docs/guides/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("found no guides: %v", err)
	}
	for _, page := range []string{"README.md", "CHANGELOG.md", "docs/first-secret.md", "docs/tutorial.md", "docs/concepts.md"} {
		pages = append(pages, "../../"+page)
	}
	for _, name := range []string{
		"acme", "alerts", "apply", "bots", "brokers", "changes", "closing", "connections", "console", "database-rotation", "databases",
		"devices", "encryption", "exposure", "federation", "glossary", "helm", "kubernetes", "libraries", "migration", "packages",
		"people", "policies", "rollouts", "rotation", "secrets", "sign-in", "trading-limits",
	} {
		pages = append(pages, "../../docs/reference/"+name+".md")
	}
	endOfCommand := regexp.MustCompile(` (--|\\?\||&&)( |$)| [<>]`)
	for _, page := range pages {
		for _, span := range codeSpan.FindAllString(codeBlock.ReplaceAllString(readDocument(t, page), ""), -1) {
			command := endOfCommand.Split(strings.Trim(span, "`"), 2)[0]
			if !strings.HasPrefix(command, "warder ") {
				continue
			}
			if _, _, err := lookUpCommand(command + " …"); err != nil { // a sentence may leave out arguments
				t.Errorf("%s: %s: %v", page, command, err)
			}
		}
	}
}

// A hold of the new release itself would leave no way back.
//
//suite:smoke
func TestChangelogHoldsThePreviousRelease(t *testing.T) {
	releases := strings.Split(readDocument(t, "../../CHANGELOG.md"), "\n## ")
	previous, _, _ := strings.Cut(releases[2], " ")
	if want := "`warder upgrade hold " + previous + "`"; !strings.Contains(releases[1], want) {
		t.Errorf("the newest release's upgrade steps lack %s", want)
	}
}
