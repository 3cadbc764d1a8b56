package cli

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// maxInput is the largest size in bytes of a file or of stdin.
const maxInput = 1 << 20

var errInputTooLarge = fmt.Errorf("larger than %d bytes", maxInput)

// readSecret reads a value from @file, - (stdin) or env:NAME. It refuses anything else, because it could be the secret itself,
// and every user of the machine can read a process's arguments.
func (a *app) readSecret(what, source string) ([]byte, error) {
	switch {
	case source == "-":
		return a.readStdin(what)
	case strings.HasPrefix(source, "@"):
		return a.readFile(what, source[1:])
	case strings.HasPrefix(source, "env:"):
		value := a.env.Getenv(strings.TrimPrefix(source, "env:"))
		if value == "" {
			return nil, errorWithHint("set the variable, or give @file", "%s: environment variable %s is empty or not set", what, strings.TrimPrefix(source, "env:"))
		}
		return []byte(value), nil
	}
	return nil, errorWithHint("write it to a file and give @file, pipe it in and give -, or give env:NAME", "%s cannot be given as an argument: other users of this machine could read it", what)
}

// readStdin reads all of stdin. At a terminal it prompts for one line and does not echo it.
func (a *app) readStdin(what string) ([]byte, error) {
	descriptor, terminal := a.terminalFD(a.env.Stdin)
	if !terminal {
		return a.readAll(what, a.env.Stdin)
	}
	_, _ = fmt.Fprintf(a.env.Stderr, "%s: ", what)
	line, err := term.ReadPassword(descriptor)
	a.logf("")
	if err != nil {
		return nil, errorWithHint("try again, or pipe it in", "%s: %w", what, err)
	}
	return line, nil
}

// terminalFD returns a stream's file descriptor, and whether the stream is a terminal.
func (a *app) terminalFD(stream any) (descriptor int, terminal bool) {
	file, ok := stream.(*os.File)
	if !ok {
		return 0, false
	}
	return int(file.Fd()), term.IsTerminal(int(file.Fd()))
}

// readSecretText is readSecret for text. It removes the line end after the text.
func (a *app) readSecretText(what, source string) (string, error) {
	data, err := a.readSecret(what, source)
	return string(trimLineEnding(data)), err
}

// trimLineEnding removes one line end after the text, because editors and echo add one.
func trimLineEnding(data []byte) []byte {
	data = bytes.TrimSuffix(data, []byte("\n"))
	return bytes.TrimSuffix(data, []byte("\r"))
}

// readFile reads a file, or stdin if the path is "-".
func (a *app) readFile(what, path string) ([]byte, error) {
	if path == "-" {
		return a.readAll(what, a.env.Stdin)
	}
	file, err := os.Open(path) //nolint:gosec // the user's own file
	if err != nil {
		return nil, errorWithHint("check the path", "%s: %w", what, err)
	}
	defer func() { _ = file.Close() }()
	return a.readAll(what, file)
}

func (a *app) readAll(what string, from io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(from, maxInput+1))
	if err != nil {
		return nil, errorWithHint("check the input", "%s: %w", what, err)
	}
	if len(data) > maxInput {
		return nil, errorWithHint("use a smaller input", "%s is %w", what, errInputTooLarge)
	}
	return data, nil
}

// confirm asks the user before an action that has serious effects. format completes the sentence "This will …". Without a
// terminal, confirm requires --yes.
func (a *app) confirm(yes bool, format string, args ...any) error {
	if yes {
		return nil
	}
	effect := fmt.Sprintf(format, args...)
	if _, terminal := a.terminalFD(a.env.Stdin); !terminal {
		return errorWithHint("add --yes to confirm", "not done: this would %s", effect)
	}
	a.logf("This will %s. Type yes to continue:", effect)
	line, err := bufio.NewReader(a.env.Stdin).ReadString('\n')
	if err != nil || strings.TrimSpace(line) != "yes" {
		return errorWithHint("nothing was changed", "not done: you did not type yes to confirm")
	}
	return nil
}

// withConfirmation makes a command ask for confirmation before it runs, unless the user gives --yes. format completes the sentence
// "This will …" and is filled in with the command's arguments.
func (a *app) withConfirmation(cmd *cobra.Command, format string) *cobra.Command {
	var yes bool
	addYesFlag(cmd, &yes)
	cmd.PreRunE = func(_ *cobra.Command, args []string) error {
		values := make([]any, len(args))
		for i, arg := range args {
			values[i] = arg
		}
		return a.confirm(yes, format, values...)
	}
	return cmd
}
