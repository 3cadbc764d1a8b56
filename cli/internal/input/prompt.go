package input

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/internal/usertext"
)

// maxLine is the length in bytes at which Linux cuts a line that is typed at a terminal (termios(3), "Canonical and noncanonical mode").
const maxLine = 4095

// IsTerminal reports whether a stream is a terminal.
func IsTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// maxTypedAhead is how many bytes of answers a person types before the questions appear, such as "n", "0.006" and "300".
const maxTypedAhead = 18

// HasPastedCommands reports whether more input waits at the terminal than answers explain. A question would take it from the shell.
func (r *Reader) HasPastedCommands() bool {
	return IsTerminal(r.Stdin) && waitingInput(int(r.Stdin.(*os.File).Fd())) > maxTypedAhead
}

// readHidden prompts for a line at the terminal, and does not echo it. It reads all lines of a pasted key, because the shell would
// otherwise run the rest as commands, and keep it in its history.
func (r *Reader) readHidden(what string) ([]byte, error) {
	terminal := int(r.Stdin.(*os.File).Fd())
	defer stopEcho(terminal)()
	_, _ = fmt.Fprintf(r.Prompts, "%s: ", what)
	defer fmt.Fprintln(r.Prompts)
	var text []byte
	for {
		if err := awaitInput(terminal, r.Interrupted); err != nil {
			return nil, err
		}
		line, err := term.ReadPassword(terminal)
		switch {
		case err != nil:
			return nil, failure.New("try again, or pipe it in", "%s: %w", what, err)
		case len(line) >= maxLine || len(text) > usertext.MaxFile:
			return nil, failure.New("give it as a file, or pipe it in", "%s is too long for a terminal", what)
		case text == nil && !beginsKey(line):
			return line, nil
		}
		text = append(append(text, line...), '\n')
		switch isComplete := isCompleteKey(text); {
		case !isComplete && len(line) > 0, waitingInput(terminal) > 0:
		case isComplete:
			return text, nil
		default:
			return nil, failure.New("paste all of it, or give it as a file", "%s: the key's last line is missing", what)
		}
	}
}

// beginsKey reports whether a line is the first of several, in PEM or in an exchange's JSON file.
func beginsKey(line []byte) bool {
	return bytes.Contains(line, []byte("-----BEGIN ")) && !bytes.Contains(line, []byte("-----END ")) || string(usertext.Trim(line)) == "{"
}

func isCompleteKey(text []byte) bool {
	if trimmed := usertext.Trim(text); trimmed[0] == '{' {
		return json.Valid(trimmed) || bytes.HasSuffix(text, []byte("\n}\n"))
	}
	endsWithParameters := bytes.HasSuffix(usertext.Trim(text), []byte("PARAMETERS-----")) // openssl writes them before the key
	return bytes.Count(text, []byte("-----END ")) >= bytes.Count(text, []byte("-----BEGIN ")) && !endsWithParameters
}

// Confirm asks the user before an action that has serious effects. format completes the sentence "This will …". Without a
// terminal, confirm requires --yes.
func (r *Reader) Confirm(yes bool, format string, args ...any) error {
	if yes {
		return nil
	}
	effect := fmt.Sprintf(format, args...)
	if !IsTerminal(r.Stdin) {
		return failure.New("add --yes to confirm", "not done: this would %s", effect)
	}
	_, _ = fmt.Fprintf(r.Prompts, "This will %s. Type yes to continue:\n", output.Escape(effect))
	if !strings.EqualFold(r.ReadAnswer(), "yes") {
		return failure.New("nothing was changed", "not done: you did not type yes to confirm")
	}
	return nil
}

// ReadCode reads a one-time code. Apps show it with a space, which is not part of the code.
func (r *Reader) ReadCode() (string, error) {
	code, err := r.ReadSecretLine("Code from the app")
	return strings.Join(strings.Fields(code), ""), err
}

// ReadSecretLine prompts for a line at a terminal. Otherwise it reads one line of stdin, and leaves the rest unread.
func (r *Reader) ReadSecretLine(what string) (string, error) {
	if IsTerminal(r.Stdin) {
		line, err := r.readHidden(what)
		return string(usertext.Trim(line)), err
	}
	line := r.readLine()
	if len(line) == 0 {
		if err := r.CheckInterrupted(); err != nil {
			return "", err
		}
		return "", failure.New("run the command at a terminal, or pipe in one line for each value",
			"stdin has no line with the %s", strings.ToLower(what))
	}
	return string(usertext.Trim(line)), nil
}

// ReadAnswer reads one line of stdin, without the space around it. At the end of the input, the answer is empty.
func (r *Reader) ReadAnswer() string { return string(usertext.Trim(r.readLine())) }

// readLine reads one line of stdin with its line end, but at most maxLine bytes. It leaves the rest of the input to later prompts.
func (r *Reader) readLine() (line []byte) {
	for next := []byte{0}; next[0] != '\n' && len(line) <= maxLine; line = append(line, next[0]) {
		if _, err := io.ReadFull(interruptibleStdin{r}, next); err != nil {
			break
		}
	}
	return line
}
