// Package secretfile reads and writes the files in which other tools keep secrets: .env, JSON and YAML.
//
// Values are text, whatever they look like: 0123 and 1e3 stay as they are written. No error contains a value.
package secretfile

import (
	"fmt"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"warder/internal/usertext"
)

// Entry is one value in a file.
type Entry struct {
	Path  []string // the keys that lead to it; one key in a .env file
	Value string
	Line  int

	isList bool // only within [Parse]; it has no value
}

// The types of files.
const (
	Env  = "env"
	JSON = "json"
	YAML = "yaml"
	// Docker is the file of "docker run --env-file". Only [Format] knows it.
	Docker = "docker"
	// Shell has the form of Env, for a file that only a shell loads. Only [Format] knows it.
	Shell = "shell"
)

// maxDepth is the largest number of keys in a path.
const maxDepth = 16

// maxValues bounds the time and the memory that a file of tiny values needs.
const maxValues = 250_000

var errTooManyValues = fmt.Errorf("%w: the limit is %d values", usertext.ErrTooLarge, maxValues)

// TypeOf returns the type that a file's name shows, or "".
func TypeOf(path string) string {
	name := strings.ToLower(filepath.Base(path))
	switch extension := filepath.Ext(name); {
	case extension == ".json":
		return JSON
	case extension == ".yaml" || extension == ".yml":
		return YAML
	case extension == ".env" || strings.HasPrefix(name, ".env."):
		return Env
	}
	return ""
}

// Parse returns the entries of a text in UTF-8 with LF as its line end, in their order. It keeps keys that occur twice.
func Parse(fileType string, text []byte) (entries []Entry, err error) {
	switch fileType {
	case Env:
		entries, err = parseEnv(string(text))
	case JSON:
		entries, err = parseJSON(text)
	default:
		entries, err = parseYAML(text)
	}
	if foreign := checkForeign(text, entries, err == nil); foreign != nil {
		return nil, foreign
	}
	if err != nil {
		return nil, err
	}
	return dropLists(entries)
}

// Format is the inverse of [Parse]. The paths must have one key each, or two keys each and be sorted.
func Format(fileType string, entries []Entry) ([]byte, error) {
	if fileType == YAML {
		return formatYAML(entries)
	}
	for _, e := range entries {
		if !isText(e.Value) {
			return nil, fmt.Errorf("%s is not text, and only YAML can hold binary data", strings.Join(e.Path, ":"))
		}
	}
	if fileType == JSON {
		return formatJSON(entries)
	}
	if fileType == Docker {
		return formatDocker(entries)
	}
	return formatEnv(entries)
}

func isText(value string) bool { return utf8.ValidString(value) && !strings.Contains(value, "\x00") }

func lineError(line int, format string, args ...any) error {
	return fmt.Errorf("line %d: %s", line, fmt.Sprintf(format, args...))
}
