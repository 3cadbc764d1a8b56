package cli_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"warder/cli"
	"warder/daemon"
)

func helpEnv(stdout io.Writer, args ...string) cli.Env {
	return cli.Env{Args: args, Stdout: stdout, Stderr: stdout, Getenv: func(string) string { return "" }, ServerHelp: daemon.Help()}
}

// allCommands returns cmd and every command below it, hidden ones included.
func allCommands(cmd *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{cmd}
	for _, child := range cmd.Commands() {
		all = append(all, allCommands(child)...)
	}
	return all
}

func commandTree() []*cobra.Command { return allCommands(cli.Commands(helpEnv(io.Discard))) }

// helpTexts keeps the results of helpOf, because each run builds all commands.
var helpTexts = map[string]string{}

// helpOf returns what "warder help COMMAND" prints.
func helpOf(t *testing.T, cmd *cobra.Command) string {
	t.Helper()
	if text, found := helpTexts[cmd.CommandPath()]; found {
		return text
	}
	var out bytes.Buffer
	args := append([]string{"help"}, strings.Fields(cmd.CommandPath())[1:]...)
	if code := cli.Run(t.Context(), helpEnv(&out, args...)); code != 0 {
		t.Fatalf("warder %s: exit code %d\n%s", strings.Join(args, " "), code, &out)
	}
	helpTexts[cmd.CommandPath()] = out.String()
	return out.String()
}

func TestTheProgramsHelpFitsOneScreen(t *testing.T) {
	root := commandTree()[0]
	help := helpOf(t, root)
	if lines := strings.Count(help, "\n"); lines > 40 {
		t.Errorf("the help has %d lines, want at most 40:\n%s", lines, help)
	}
	if described := regexp.MustCompile(`(?m)^  [a-z]+  +[A-Z]`).FindAllString(help, -1); len(described) != 16 {
		t.Errorf("the help describes %d commands, want the 16 common ones:\n%s", len(described), help)
	}
	var all bytes.Buffer
	cli.Run(t.Context(), helpEnv(&all, "help", "all"))
	for _, cmd := range root.Commands() {
		if listed := strings.Contains(all.String(), "\n  "+cmd.Name()+" "); listed != cmd.IsAvailableCommand() {
			t.Errorf("%s: listed is %t, want %t", cmd.Name(), listed, !listed)
		}
	}
}

var (
	pagePattern    = regexp.MustCompile(`docs/[\w/-]+\.md`)
	oldWordPattern = regexp.MustCompile(
		`(?i)\bbrokers?([^-="]|$)|--principal|(?-i:PRINCIPAL)|keymgmt|policy get|token inspect|--provider([^-]|$)`)
)

func TestHelpTexts(t *testing.T) {
	for _, cmd := range commandTree() {
		for line := range strings.SplitSeq(helpOf(t, cmd), "\n") {
			if width := utf8.RuneCountInString(strings.ReplaceAll(line, "\t", "        ")); width > 100 {
				t.Errorf("%s: a line has %d columns, want at most 100:\n%s", cmd.CommandPath(), width, line)
			}
			if old := oldWordPattern.FindString(line); old != "" {
				t.Errorf("%s: the help uses the old word %q:\n%s", cmd.CommandPath(), old, line)
			}
			for _, page := range pagePattern.FindAllString(line, -1) {
				if _, err := os.Stat(filepath.Join("..", page)); err != nil {
					t.Errorf("%s: %v", cmd.CommandPath(), err)
				}
			}
		}
	}
}

// TestExamples checks that each leaf has an example of itself, and that all examples have valid commands, flags and arguments.
func TestExamples(t *testing.T) {
	for _, cmd := range commandTree() {
		_, examples, _ := strings.Cut(helpOf(t, cmd), "\nExamples:\n")
		if !cmd.HasParent() {
			examples = cmd.Example
		}
		examples, _, _ = strings.Cut(examples, "\nFlags")
		examples, _, _ = strings.Cut(examples, "\nGlobal flags")
		shown := cmd.HasSubCommands() || !cmd.Runnable()
		for _, args := range warderCalls(examples) {
			called, err := parseCall(t, args)
			if err != nil {
				t.Errorf("%s: the example %q: %v", cmd.CommandPath(), args, err)
				continue
			}
			shown = shown || called.CommandPath() == cmd.CommandPath()
		}
		if !shown {
			t.Errorf("%s has no example", cmd.CommandPath())
		}
	}
}

var (
	callPattern = regexp.MustCompile(`(?m)(?:^ +|[(|;&] *|sudo |ssh \S+ )(?:\S*/)?warder((?: +(?:"[^"]*"|'[^']*'|[^\s"'|<>&;#()]+))*)`)
	wordPattern = regexp.MustCompile(`"[^"]*"|'[^']*'|\S+`)
)

// warderCalls returns the arguments of each call of warder in a shell script.
func warderCalls(script string) (calls [][]string) {
	for _, call := range callPattern.FindAllStringSubmatch(strings.ReplaceAll(script, "\\\n", ""), -1) {
		args := wordPattern.FindAllString(call[1], -1)
		for i, arg := range args {
			args[i] = strings.Trim(arg, `"'`)
		}
		calls = append(calls, args)
	}
	return calls
}

// parseCall makes the checks that precede a command, and does not run the command.
func parseCall(t *testing.T, args []string) (*cobra.Command, error) {
	t.Helper()
	cmd, rest, err := cli.Commands(helpEnv(io.Discard)).Find(args)
	if err != nil {
		return nil, err
	}
	if cmd.DisableFlagParsing { // the daemon parses its flags in order, and stops at --help
		var out bytes.Buffer
		if daemon.Main(t.Context(), append(rest, "--help"), daemon.Program{Stdout: io.Discard, Stderr: &out}) != 0 {
			return nil, fmt.Errorf("%s", &out)
		}
		return cmd, nil
	}
	if err := cmd.ParseFlags(rest); err != nil {
		return nil, err
	}
	for _, err := range []error{cmd.ValidateArgs(cmd.Flags().Args()), cmd.ValidateRequiredFlags(), cmd.ValidateFlagGroups()} {
		if err != nil {
			return nil, err
		}
	}
	return cmd, nil
}

func TestWrongExamplesAreFound(t *testing.T) {
	for _, example := range []string{
		"  warder credential lst", "  warder status --verbose", "  sudo warder key show", "  cat x | warder limit assign main BTCUSDT=1", "  warder server --develop",
		"  warder backup schedule \\\n  --every often",
	} {
		if _, err := parseCall(t, warderCalls(example)[0]); err == nil {
			t.Errorf("%q is accepted", example)
		}
	}
}
