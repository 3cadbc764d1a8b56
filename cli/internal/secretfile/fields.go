// SPDX-License-Identifier: Apache-2.0

package secretfile

import (
	"bytes"
	"encoding/base64"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"warder/internal/lazy"
	"warder/internal/usertext"
)

// This file has the YAML in which a person edits one secret. It has one key for each field, and keeps every byte of a value.

// plainLines matches text that a block keeps as it is, even if an editor trims lines or converts their ends.
var plainLines = lazy.Regexp(`\A[!-~]([ -~]*[!-~])?(\n([ -~]*[!-~])?)*\n[ -~]*[!-~]\n?\z`)

// FormatField returns the lines of one field.
func FormatField(name, value string) string {
	switch {
	case !utf8.ValidString(value):
		return name + ": !!binary " + base64.StdEncoding.EncodeToString([]byte(value)) + "\n"
	case !plainLines().MatchString(value):
		return name + ": " + strconv.Quote(value) + "\n" // YAML has all escapes of Go
	}
	lines, endsLine := strings.CutSuffix(value, "\n")
	header := ": |-"
	if endsLine {
		header = ": |"
	}
	return name + header + strings.ReplaceAll("\n"+lines, "\n", "\n  ") + "\n"
}

// ParseFields is the inverse of [FormatField] for a whole file. Unlike [Parse], it refuses whatever would store another text than it shows.
func ParseFields(text []byte) (map[string]string, error) {
	if err := usertext.CheckYAML(text, maxEditedItems); err != nil {
		return nil, err
	}
	if at := conflictMark().FindIndex(text); at != nil {
		return nil, lineError(bytes.Count(text[:at[0]], []byte("\n"))+1, "keep one side of the conflict, and delete its three marks")
	}
	mapping, err := decodeMapping(text)
	if err != nil {
		return nil, usertext.ExplainYAML(text, err)
	}
	fields := map[string]string{}
	if mapping == nil {
		return fields, nil
	}
	lines := strings.Split(string(text), "\n")
	for pair := range slices.Chunk(mapping.Content, 2) {
		key, node := pair[0], pair[1]
		if key.Kind != yaml.ScalarNode || !fieldName().MatchString(key.Value) { // it may be a part of a value, so no error quotes it
			return nil, lineError(key.Line, "a field's name has up to 63 letters, digits, dots, hyphens and underscores")
		}
		if _, isTaken := fields[key.Value]; isTaken {
			return nil, lineError(key.Line, "the field %s appears twice; delete one", key.Value)
		}
		if fields[key.Value], err = fieldValue(key, node, lines); err != nil {
			return nil, err
		}
	}
	return fields, nil
}

// maxEditedItems lets each byte of a secret be a comma.
const maxEditedItems = 1<<20 + 1000

var (
	fieldName    = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
	conflictMark = lazy.Regexp(`(?m)^(<{7}|={7}|>{7})`)
)

// fieldValue returns the value of a field in a file with these lines.
func fieldValue(key, node *yaml.Node, lines []string) (value string, _ error) {
	const advice = "put the value in double quotes"
	line := lines[min(key.Line, len(lines))-1]
	switch {
	case node.Kind != yaml.ScalarNode, node.Anchor != "":
		return "", lineError(key.Line, "a field has one text, and no list, keys or anchor; "+advice)
	case node.Tag == "!!binary":
		if node.Decode(&value) != nil {
			return "", lineError(key.Line, "binary data must be in base64")
		}
		return value, nil
	case node.Style&yaml.TaggedStyle != 0:
		return "", lineError(key.Line, "the value begins with !; "+advice)
	case node.Style == yaml.FoldedStyle, spansLines(node, lines):
		return "", joinedLinesError(key.Line)
	case node.Style != 0:
	case node.Value == "":
		return "", lineError(key.Line, `the value is missing, or begins with #; `+advice+`, and write "" for an empty one`)
	default: // without quotes, YAML drops what follows " #"
		if _, shown, _ := strings.Cut(line, ":"); strings.TrimSpace(shown) != node.Value {
			return "", lineError(key.Line, "YAML would read another value than the line shows; "+advice)
		}
	}
	return node.Value, nil
}
