package bots_test

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testcluster"
)

// followedCommands are the suggested commands that tests have run. It is safe for concurrent use.
type followedCommands struct {
	mu    sync.Mutex
	lines []string
}

func (f *followedCommands) add(line string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lines = append(f.lines, line)
}

// adviceTaker is an operator who types what Warder suggests into a terminal.
type adviceTaker struct {
	t        *testing.T
	followed *followedCommands
	// execute runs a command, and answers the questions of a dialogue. See [screen].
	execute func(args, dialogue []string) (output string, code int)
}

var shellWords = regexp.MustCompile(`'[^']*'|\S+`)

func (a adviceTaker) try(line string, dialogue ...string) (output string, code int) {
	args := shellWords.FindAllString(strings.TrimPrefix(line, "warder "), -1)
	for i := range args {
		args[i] = strings.Trim(args[i], "'")
	}
	return a.execute(args, dialogue)
}

// types runs a command that must succeed, and returns its output.
func (a adviceTaker) types(line string, dialogue ...string) string {
	a.t.Helper()
	output, code := a.try(line, dialogue...)
	if code != 0 {
		a.t.Fatalf("%s: exit code %d\n%s", line, code, output)
	}
	return output
}

// isSuggestedBy checks that a text has exactly this command: nothing but the end of a quotation, a clause or a line follows it.
func (a adviceTaker) isSuggestedBy(text, command string) {
	a.t.Helper()
	if !regexp.MustCompile(regexp.QuoteMeta(command) + "([\"`;,\n]|$)").MatchString(text) {
		a.t.Fatalf("%q is not suggested by:\n%s", command, text)
	}
	a.followed.add(command)
}

// follow runs a command as a text suggests it.
func (a adviceTaker) follow(text, command string, dialogue ...string) string {
	a.t.Helper()
	a.isSuggestedBy(text, command)
	return a.types(command, dialogue...)
}

// fillIn is like follow, for a command with a placeholder. The command must fail as long as it has that.
func (a adviceTaker) fillIn(text, command, placeholder, value string) string {
	a.t.Helper()
	a.isSuggestedBy(text, command)
	if output, code := a.try(command); code == 0 {
		a.t.Fatalf("%s works with its placeholder:\n%s", command, output)
	}
	return a.types(strings.Replace(command, placeholder, value, 1))
}

func (a adviceTaker) expect(text string, wanted ...string) {
	a.t.Helper()
	for _, want := range wanted {
		if want, isUnwanted := strings.CutPrefix(want, "!"); strings.Contains(text, want) == isUnwanted {
			a.t.Fatalf("contains %q is %v:\n%s", want, isUnwanted, text)
		}
	}
}

// typeAtTerminal returns [adviceTaker.execute] for a context file.
func typeAtTerminal(t *testing.T, contextFile string) func(args, dialogue []string) (string, int) {
	return func(args, dialogue []string) (string, int) {
		keyboard, terminal := testcluster.OpenTerminal(t)
		defer keyboard.Close()
		defer terminal.Close()
		unexpected := []string{"Type yes", "no"}
		s := &screen{dialogue: slices.Concat(dialogue, unexpected), keyboard: keyboard}
		code := cli.Run(t.Context(), cli.Env{Args: args, Stdin: terminal, Stdout: s, Stderr: s, Network: memnet.Of(t), Getenv: func(name string) string {
			return map[string]string{"WARDER_CONTEXT": contextFile}[name]
		}})
		if len(s.dialogue) != len(unexpected) {
			t.Errorf("%q has not asked exactly %q:\n%s", args, dialogue, s)
		}
		return s.String(), code
	}
}
