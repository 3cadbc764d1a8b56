package secrets

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
	"warder/internal/certexpiry"
)

const FieldHelp = "name of a field and source of its value: name=@file, name=- (stdin or a prompt) or name=env:VARIABLE; may be repeated"

// The limits of a credential's version. Package credential of the daemon has the same.
const (
	maxFields = 500
	maxValues = 1 << 20  // bytes of all values
	maxNames  = 14 << 10 // bytes of all names
)

// checkSize returns an error if the fields do not fit into one version.
func checkSize(fields []*warderv1.SecretField) error {
	names, values := 0, 0
	for _, field := range fields {
		names, values = names+len(field.GetName()), values+len(field.GetValue())
	}
	if len(fields) > maxFields || names > maxNames || values > maxValues {
		return failure.New("a credential holds 500 fields, with 1 MiB of values and 14 KiB of names; store several credentials",
			"%d fields with %d bytes of values and %d bytes of names are too large", len(fields), values, names)
	}
	return nil
}

// ReadFields parses name=source pairs and reads the values from their sources.
func ReadFields(sess *session.Session, texts []string) ([]*warderv1.SecretField, error) {
	var fields []*warderv1.SecretField
	fromStdin := ""
	for _, text := range texts {
		name, source, found := strings.Cut(text, "=")
		if !found {
			return nil, failure.New("write it as name=@file, name=- or name=env:VARIABLE", "a --field has no source for its value")
		}
		if source == "-" && !input.IsTerminal(sess.Stdin) {
			if fromStdin != "" {
				return nil, failure.New("read one of them from @file or env:VARIABLE", "fields %s and %s cannot both be read from stdin", fromStdin, name)
			}
			fromStdin = name
		}
		value, err := sess.ReadSecret("field "+name, source)
		if err != nil {
			return nil, err
		}
		value = trimIfSingleLine(value)
		if len(value) == 0 {
			sess.Noticef("field %s is empty", name)
		}
		if _, isComplete := certexpiry.Earliest(value); !isComplete {
			sess.Logf("warning: field %s has a certificate whose expiry date is unreadable; set it with warder secret annotate --expires", name)
		}
		fields = append(fields, &warderv1.SecretField{Name: name, Value: value})
	}
	if len(fields) == 0 {
		return nil, failure.New("give at least one --field, for example --field secret=@secret.txt", "no field given")
	}
	return fields, checkSize(fields)
}

// trimIfSingleLine removes the line end after a single line of text, because editors and echo add one. It returns all other data,
// such as a PEM file, unchanged.
func trimIfSingleLine(data []byte) []byte {
	line := input.TrimLineEnding(data)
	if !isSingleTextLine(line) {
		return data
	}
	return line
}

// isSingleTextLine reports whether data is text on one line.
func isSingleTextLine(data []byte) bool {
	return utf8.Valid(data) && !bytes.ContainsFunc(data, func(r rune) bool { return unicode.IsControl(r) && r != '\t' })
}
