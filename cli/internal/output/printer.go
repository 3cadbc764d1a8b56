// Package output prints results as tables or JSON, and notices, progress and errors.
package output

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"unicode"
	"unicode/utf16"

	"golang.org/x/term"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"warder/cli/internal/failure"
)

// Printer prints results on stdout, and everything else on stderr.
type Printer struct {
	Stdout, Stderr io.Writer
	Format         string // the value of --format: "table" or "json"
}

// JSON reports whether the user has asked for JSON.
func (p *Printer) JSON() bool { return p.Format == "json" }

// ShowResponse prints the response to a request, or returns err if the request failed.
func (p *Printer) ShowResponse(response proto.Message, err error, rows func(*Table)) error {
	if err != nil {
		return err
	}
	return p.Show(response, rows)
}

// Show prints a command's result as JSON if --format json is set. Otherwise it calls rows to fill a table, and prints the table.
func (p *Printer) Show(result any, rows func(*Table)) error {
	if p.JSON() {
		return p.PrintJSON(result, "  ")
	}
	t := &Table{}
	t.writer = tabwriter.NewWriter(&t.out, 0, 0, 2, ' ', 0)
	rows(t)
	_ = t.writer.Flush() // writing to a buffer cannot fail
	text := t.out.String()
	if file, ok := p.Stdout.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		text = Escape(strings.ReplaceAll(text, "\r\n", "\n"))
	}
	_, err := io.WriteString(p.Stdout, text)
	return err
}

// PrintJSON prints a value as JSON, on one line if indent is empty.
func (p *Printer) PrintJSON(value any, indent string) error {
	if message, ok := value.(proto.Message); ok {
		value = MessageJSON(message)
	}
	return WriteJSON(p.Stdout, value, indent)
}

// WriteJSON writes a value and a line end. It escapes the characters that control a terminal, or that a reader cannot see.
func WriteJSON(to io.Writer, value any, indent string) error {
	var text, escaped strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetIndent("", indent)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return err
	}
	for _, r := range text.String() {
		if r <= '~' || !unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) { // in strings, the encoder has escaped ASCII's
			escaped.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) { // RFC 8259, section 7
			fmt.Fprintf(&escaped, `\u%04x`, unit)
		}
	}
	_, err := io.WriteString(to, escaped.String())
	return err
}

// MessageJSON makes a message a part of a JSON result. It is encoded as the API does, including fields that have their default value.
func MessageJSON(message proto.Message) json.Marshaler { return messageJSON{message} }

type messageJSON struct{ proto.Message }

func (m messageJSON) MarshalJSON() ([]byte, error) {
	return protojson.MarshalOptions{EmitDefaultValues: true}.Marshal(m.Message)
}

// MessageListJSON calls [MessageJSON] for each message. The result is never nil, so an empty list is printed as [].
func MessageListJSON[Message proto.Message](messages []Message) []json.Marshaler {
	list := make([]json.Marshaler, len(messages))
	for i, message := range messages {
		list[i] = MessageJSON(message)
	}
	return list
}

// PrintText prints a line on stdout, unless --format json is set.
func (p *Printer) PrintText(format string, args ...any) {
	if !p.JSON() {
		_, _ = fmt.Fprintln(p.Stdout, Escape(fmt.Sprintf(format, args...)))
	}
}

// Logf prints a line on stderr. It is for progress and errors.
func (p *Printer) Logf(format string, args ...any) {
	_, _ = fmt.Fprintln(p.Stderr, Escape(fmt.Sprintf(format, args...))) // there is nowhere left to report an error
}

// Table prints rows with aligned columns.
type Table struct {
	out    bytes.Buffer
	writer *tabwriter.Writer
	line   []byte // the buffer of Row
}

// Row adds a row. Empty cells are shown as a dash.
func (t *Table) Row(cells ...any) {
	t.line = t.line[:0]
	for i, cell := range cells {
		if i > 0 {
			t.line = append(t.line, '\t')
		}
		text, isText := cell.(string)
		if !isText {
			text = fmt.Sprint(cell)
		}
		t.line = append(t.line, Safe(text)...)
	}
	t.line = append(t.line, '\n')
	_, _ = t.writer.Write(t.line) // writing to a buffer cannot fail
}

// RowIfSet adds a row with a label and a value, unless the value is empty.
func (t *Table) RowIfSet(label, value string) {
	if value != "" {
		t.Row(label, value)
	}
}

// Rows adds a row with the label for each value.
func (t *Table) Rows(label string, values []string) {
	for _, value := range values {
		t.Row(label, value)
	}
}

// AppendText adds text below the rows. It is not aligned, and is escaped only for a terminal.
func (t *Table) AppendText(text string) {
	_ = t.writer.Flush() // writing to a buffer cannot fail
	t.out.WriteString(text)
}

func (p *Printer) LogWarnings(warnings []string) {
	for _, warning := range warnings {
		p.Logf("warning: %s", Safe(warning))
	}
}

// Fail prints the error and returns the exit code.
func (p *Printer) Fail(command string, err error) int {
	r, code := failure.NewReport(command, err)
	if p.JSON() {
		_ = WriteJSON(p.Stderr, map[string]failure.Report{"error": r}, "") // there is nowhere left to report an error
		return code
	}
	p.Logf("%s: %s", r.Command, r.Message)
	facts := []string{}
	for _, fact := range [][2]string{{"reason", r.Reason}, {"field", r.Field}, {"at", r.Endpoint}, {"incident", r.Incident}, {"policies", strings.Join(r.Policies, " ")}} {
		if fact[1] != "" {
			facts = append(facts, fact[0]+" "+fact[1])
		}
	}
	if len(facts) > 0 {
		p.Logf("  %s", strings.Join(facts, ", "))
	}
	if r.Next != "" {
		p.Logf("  next: %s", r.Next)
	}
	return code
}

// Notice prints a message on stderr that is not part of the command's result.
func (p *Printer) Notice(text string) {
	if !p.JSON() {
		p.Logf("warder: %s", Safe(text))
		return
	}
	_ = WriteJSON(p.Stderr, map[string]string{"notice": text}, "") // there is nowhere left to report an error
}

func (p *Printer) Noticef(format string, args ...any) { p.Notice(fmt.Sprintf(format, args...)) }

// AppendPEM adds the PEM blocks of a node's response below the rows. It leaves out all text between them.
func (t *Table) AppendPEM(text string) {
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		t.AppendText(string(pem.EncodeToMemory(block)))
	}
}
