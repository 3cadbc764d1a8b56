package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
)

// showResponse prints the response to a request, or returns err if the request failed.
func (a *app) showResponse(response proto.Message, err error, rows func(*table)) error {
	if err != nil {
		return err
	}
	return a.show(response, rows)
}

// show prints a command's result as JSON if --format json is set. Otherwise it calls rows to fill a table, and prints the table.
func (a *app) show(result any, rows func(*table)) error {
	if a.flags.format == "json" {
		return a.printJSON(result, "  ")
	}
	t := &table{}
	t.writer = tabwriter.NewWriter(&t.out, 0, 0, 2, ' ', 0)
	rows(t)
	_ = t.writer.Flush() // writing to a buffer cannot fail
	_, err := a.env.Stdout.Write(t.out.Bytes())
	return err
}

// printJSON prints a value as JSON, on one line if indent is empty.
func (a *app) printJSON(value any, indent string) error {
	if message, ok := value.(proto.Message); ok {
		text, err := messageJSON(message)
		if err != nil {
			return err
		}
		value = text
	}
	encoder := json.NewEncoder(a.env.Stdout)
	encoder.SetIndent("", indent)
	encoder.SetEscapeHTML(false)
	return encoder.Encode(value)
}

// messageJSON encodes a message as the API does, including fields that have their default value.
func messageJSON(message proto.Message) (json.RawMessage, error) {
	return protojson.MarshalOptions{EmitDefaultValues: true}.Marshal(message)
}

// messageListJSON encodes each message with [messageJSON]. The result is never nil, so an empty list is printed as [].
func messageListJSON[Message proto.Message](messages []Message) (list []json.RawMessage, err error) {
	list = make([]json.RawMessage, len(messages))
	for i, message := range messages {
		if list[i], err = messageJSON(message); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// printText prints a line on stdout, unless --format json is set.
func (a *app) printText(format string, args ...any) {
	if a.flags.format != "json" {
		_, _ = fmt.Fprintf(a.env.Stdout, format+"\n", args...)
	}
}

// logf prints a line on stderr. It is for progress and errors.
func (a *app) logf(format string, args ...any) {
	_, _ = fmt.Fprintf(a.env.Stderr, format+"\n", args...) // there is nowhere left to report an error
}

// table prints rows with aligned columns.
type table struct {
	out    bytes.Buffer
	writer *tabwriter.Writer
}

// row adds a row. Empty cells are shown as a dash.
func (t *table) row(cells ...any) {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		texts[i] = terminalSafe(fmt.Sprint(cell))
	}
	_, _ = fmt.Fprintln(t.writer, strings.Join(texts, "\t")) // writing to a buffer cannot fail
}

// terminalSafe replaces control characters, so that text from a server cannot manipulate the terminal. It returns "-" for no text.
func terminalSafe(text string) string {
	if text == "" {
		return "-"
	}
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || (r >= 0x80 && r < 0xa0) {
			return '?'
		}
		return r
	}, text)
}

// appendText adds text below the rows. It is not aligned and not escaped.
func (t *table) appendText(text string) {
	_ = t.writer.Flush() // writing to a buffer cannot fail
	t.out.WriteString(text)
}

// enumDisplayName returns the name of an enum value as people write it: KEY_ALGORITHM_ED25519 is "ed25519". It returns "" for the
// zero value.
func enumDisplayName[E interface {
	fmt.Stringer
	~int32
}](value E, prefix string,
) string {
	if value == 0 {
		return ""
	}
	return strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(value.String(), prefix)), "_", "-")
}

// parseEnum returns the enum value that text names. It is the inverse of enumDisplayName.
func parseEnum(flag, text, prefix string, values map[string]int32) (int32, error) {
	number := values[prefix+strings.ToUpper(strings.ReplaceAll(text, "-", "_"))]
	if number != 0 {
		return number, nil
	}
	var known []string
	for i := int32(1); i < int32(len(values)); i++ {
		for name, value := range values {
			if value == i {
				known = append(known, strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(name, prefix)), "_", "-"))
			}
		}
	}
	return 0, errorWithHint("use one of: "+strings.Join(known, ", "), "%s: unknown value %q", flag, text)
}

// formatTime returns a time in RFC 3339 format, or "" for nil.
func formatTime(t *timestamppb.Timestamp) string {
	if t == nil {
		return ""
	}
	return t.AsTime().UTC().Format(time.RFC3339)
}

func principalText(p *warderv1.Principal) string {
	if p == nil {
		return ""
	}
	return enumDisplayName(p.GetKind(), "PRINCIPAL_KIND_") + ":" + fullName(p.GetNamespace(), p.GetName())
}

func resourceText(r *warderv1.Resource) string {
	if r.GetType() == "" {
		return ""
	}
	return r.GetType() + ":" + fullName(r.GetNamespace(), r.GetName())
}

// fullName returns namespace/name, or only the name if there is no namespace.
func fullName(namespace, name string) string {
	if namespace == "" {
		return name
	}
	return namespace + "/" + name
}
