//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"warder/cli"
)

func readDocument(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// handWrittenPages returns the text of each page of the manual by its path.
func handWrittenPages(t *testing.T) map[string]string {
	t.Helper()
	pages := map[string]string{}
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md"} {
		paths, err := filepath.Glob("../../" + pattern)
		if err != nil || len(paths) == 0 {
			t.Fatalf("found no %s: %v", pattern, err)
		}
		for _, path := range paths {
			pages[strings.TrimPrefix(path, "../../")] = readDocument(t, path)
		}
	}
	delete(pages, "docs/reference/commands.md")
	return pages
}

var (
	commandInBlock = regexp.MustCompile(`(?m)(?:^ *|\$ |\$\(|\| |&& |sudo )(warder [a-z].*)`)
	endOfCommand   = regexp.MustCompile(` (--|\\?\||&&?|#)( |$)| [12]?[<>]|[;)]`)
	quotedArgument = regexp.MustCompile(`'[^']*'|"[^"]*"|\$\([^)]*\)`)
	loneFlag       = regexp.MustCompile(`^--[a-z][a-z0-9-]*`)
)

// namesRemovedFlags has the pages that tell what replaces a removed name. They write those without "warder".
var namesRemovedFlags = []string{"CHANGELOG.md", "docs/operate/upgrade.md"}

// flagsOfOtherPrograms are those that a page names without their program.
var flagsOfOtherPrograms = []string{"--preload", "--ssl-mode", "--ssl-ca", "--cacert", "--estca", "--tpm2-pcrs"}

// TestPagesNameRealCommands checks each command and flag in the manual, including those that no test runs.
//
//suite:smoke
func TestPagesNameRealCommands(t *testing.T) {
	root := cli.Commands(cli.Env{})
	for page, text := range handWrittenPages(t) {
		var commands []string
		for _, block := range codeBlock.FindAllString(text, -1) {
			for _, match := range commandInBlock.FindAllStringSubmatch(strings.ReplaceAll(block, "\\\n", ""), -1) {
				commands = append(commands, match[1])
			}
		}
		for _, span := range codeSpan.FindAllString(codeBlock.ReplaceAllString(text, ""), -1) {
			span = strings.Trim(span, "`")
			switch flag := loneFlag.FindString(span); {
			case strings.HasSuffix(span, " v1"): // a label for a key derivation
			case strings.HasPrefix(span, "warder "):
				commands = append(commands, span)
			case slices.Contains(namesRemovedFlags, page), slices.Contains(flagsOfOtherPrograms, flag):
			case beginsWithCommand(root, span):
				commands = append(commands, "warder "+span)
			case flag != "" && !isFlagBelow(root, flag):
				t.Errorf("%s: no command has the flag %s", page, flag)
			}
		}
		for _, command := range commands {
			command = endOfCommand.Split(quotedArgument.ReplaceAllString(command, "TEXT"), 2)[0]
			if isOutput := strings.Contains(command, ": "); isOutput {
				continue
			}
			if _, _, err := lookUpCommand(command + " …"); err != nil { // a sentence may leave out arguments
				t.Errorf("%s: %s: %v", page, command, err)
			}
		}
	}
}

// beginsWithCommand reports whether a text has several words, of which the first names a command.
func beginsWithCommand(root *cobra.Command, text string) bool {
	first, _, hasMore := strings.Cut(text, " ")
	return hasMore && slices.ContainsFunc(root.Commands(), func(cmd *cobra.Command) bool { return cmd.Name() == first })
}

func isFlagBelow(cmd *cobra.Command, flag string) bool {
	cmd.InitDefaultHelpFlag()
	return hasFlag(cmd, flag) || slices.ContainsFunc(cmd.Commands(), func(child *cobra.Command) bool { return isFlagBelow(child, flag) })
}
