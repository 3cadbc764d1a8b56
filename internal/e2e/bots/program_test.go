//go:build e2e

package bots_test

import (
	"bufio"
	"bytes"
	"os/exec"
	"testing"
)

// runProgram runs a bot that prints a line when it has traded, and that keeps its connections open until its standard input ends.
// whileConnected gets that line, and can read further ones.
func runProgram(t *testing.T, bot *exec.Cmd, whileConnected func(line string, rest *bufio.Reader)) {
	t.Helper()
	problems := &bytes.Buffer{}
	bot.Stderr = problems
	input, err := bot.StdinPipe()
	must(t, err)
	output, err := bot.StdoutPipe()
	must(t, err)
	must(t, bot.Start())
	lines := bufio.NewReader(output)
	line, _ := lines.ReadString('\n') // a bot that fails prints nothing
	defer func() {
		_ = input.Close() // the bot may have ended
		if err := bot.Wait(); err != nil || line == "" || t.Failed() {
			t.Fatalf("the bot has printed %q, and has ended with %v\n%s", line, err, problems)
		}
	}()
	if line != "" {
		whileConnected(line, lines)
	}
}
