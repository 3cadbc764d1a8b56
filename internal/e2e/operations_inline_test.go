//go:build e2e

package e2e_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"warder/cli"
	"warder/daemon"
	"warder/internal/testkit/runbook"
)

// productsTitle is the only section of install.md that readOperatorPages returns. The release's tests follow the others.
const productsTitle = "Turn off what you do not use"

// readOperatorPages returns the sections of docs/operate.
func readOperatorPages(t *testing.T) (sections []*runbook.Section) {
	t.Helper()
	paths, err := filepath.Glob("../../docs/operate/*.md")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no pages: %v", err)
	}
	for _, path := range paths {
		text := readDocument(t, path)
		if filepath.Base(path) == "install.md" {
			_, text, _ = strings.Cut(text, "\n## "+productsTitle+"\n")
			text, _, _ = strings.Cut("## "+productsTitle+"\n"+text, "\n## ")
		}
		page, err := runbook.Parse(text)
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		for _, section := range page {
			section.Page = strings.TrimPrefix(path, "../../")
		}
		sections = append(sections, page...)
	}
	return sections
}

// TestInlineCommandsExist checks the names and flags of the commands in the running text of docs/operate.
//
//suite:smoke
func TestInlineCommandsExist(t *testing.T) {
	for _, section := range readOperatorPages(t) {
		for _, command := range section.Inline {
			if _, _, err := lookUpCommand(command.Text); err != nil {
				t.Errorf("%s:%d: %s: %v", section.Page, command.Line, command.Text, err)
			}
		}
	}
	for _, wrong := range []string{"warder stats", "warder operator delete NODE", "warder status --all", "warder server --conf FILE", "warder status now"} {
		if _, _, err := lookUpCommand(wrong); err == nil {
			t.Errorf("the check accepts %q", wrong)
		}
	}
}

var (
	shellWord   = regexp.MustCompile(`'[^']*'|"[^"]*"|\S+`)
	commandName = regexp.MustCompile(`^\w[\w-]*$`)
	placeholder = regexp.MustCompile(`…|\b[A-Z]+\b`)
)

// lookUpCommand returns an error if warder lacks the command or one of its flags. complete reports whether the command can run as it is
// written: it has all required arguments and no placeholder.
func lookUpCommand(text string) (cmd *cobra.Command, complete bool, err error) {
	root := cli.Commands(cli.Env{})
	root.InitDefaultCompletionCmd()
	cmd, args, err := root.Find(shellWord.FindAllString(text, -1)[1:])
	if err != nil {
		return nil, false, err
	}
	cmd.InitDefaultHelpFlag()
	for _, arg := range args {
		if flag, _, _ := strings.Cut(arg, "="); strings.HasPrefix(flag, "-") && flag != "-" && !hasFlag(cmd, flag) {
			return nil, false, fmt.Errorf("unknown flag %s", flag)
		}
	}
	if cmd.HasSubCommands() && len(args) > 0 && commandName.MatchString(args[0]) {
		return nil, false, fmt.Errorf("unknown command %s", args[0])
	}
	if placeholder.MatchString(text) {
		return cmd, false, nil
	}
	if err = cmd.ParseFlags(args); err == nil {
		err = cmd.ValidateArgs(cmd.Flags().Args())
	}
	if err != nil && (strings.Contains(err.Error(), "missing argument") || strings.Contains(err.Error(), "needs an argument")) {
		return cmd, false, nil
	}
	return cmd, cmd.ValidateRequiredFlags() == nil, err
}

func hasFlag(cmd *cobra.Command, flag string) bool {
	if cmd.DisableFlagParsing { // warder server parses its own flags
		return regexp.MustCompile(" " + regexp.QuoteMeta(flag) + `[ \[]`).MatchString(daemon.Help())
	}
	return cmd.Flag(strings.TrimPrefix(flag, "--")) != nil || len(flag) == 2 && cmd.Flags().ShorthandLookup(flag[1:]) != nil
}
