package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"warder/internal/lazy"
	"warder/internal/usertext"
)

// decode returns the configuration without defaults, and the line of each key by its path, such as "api.listen".
func decode(text []byte) (Config, map[string]int, error) {
	var c Config
	root, err := parseDocument(text)
	if err != nil {
		return c, nil, err
	}
	d := decoder{lines: map[string]int{}}
	d.decodeValue(root, "", reflect.ValueOf(&c).Elem())
	if err := errors.Join(d.problems...); err != nil {
		return Config{}, nil, fmt.Errorf("%w:\n%w", ErrInvalid, err)
	}
	return c, d.lines, nil
}

// parseDocument parses exactly one YAML document.
func parseDocument(text []byte) (*yaml.Node, error) {
	y := yaml.NewDecoder(bytes.NewReader(text))
	var doc yaml.Node
	if err := y.Decode(&doc); errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: the file has no keys (YAML settings): run `warder server --example-config` to print an example file", ErrInvalid)
	} else if err != nil {
		if odd := usertext.CheckYAMLSpaces(text); odd != nil {
			return nil, fmt.Errorf("%w: %w", ErrInvalid, odd)
		}
		return nil, fmt.Errorf("%w: %s", ErrInvalid, syntaxErrorMessage(err))
	}
	var more yaml.Node
	if err := y.Decode(&more); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: the file has more than one YAML document: remove everything from the second `---` on", ErrInvalid)
	}
	return doc.Content[0], nil
}

var yamlLine = lazy.Regexp(`line (\d+)`)

// syntaxErrorMessage returns a message with the line of a YAML error. It omits the parser's message, which may quote secrets from the file.
func syntaxErrorMessage(err error) string {
	if line := yamlLine().FindStringSubmatch(err.Error()); line != nil {
		return "line " + line[1] + ": invalid YAML: check quotes, colons and indentation (spaces, no tabs)"
	}
	return "invalid YAML: check quotes, colons and indentation (spaces, no tabs)"
}

// decoder decodes YAML nodes into a struct, and collects all mistakes.
type decoder struct {
	lines    map[string]int
	problems []error
}

func (d *decoder) addProblem(n *yaml.Node, path, format string, args ...any) {
	if len(d.problems) < maxProblems {
		d.problems = append(d.problems, fieldError(n.Line, path, fmt.Sprintf(format, args...)))
	}
}

// maxProblems is the largest number of mistakes in one error.
const maxProblems = 20

// fieldError returns one mistake in the configuration file, as "line 3: hsm.pin: text". line is 0 if it is unknown.
func fieldError(line int, path, text string) error {
	if path != "" {
		text = path + ": " + text
	}
	if line > 0 {
		text = fmt.Sprintf("line %d: %s", line, text)
	}
	return errors.New(text)
}

var durationType = reflect.TypeFor[time.Duration]()

func (d *decoder) decodeValue(n *yaml.Node, path string, into reflect.Value) {
	d.lines[path] = n.Line
	if n.Kind == yaml.AliasNode || n.Anchor != "" {
		d.addProblem(n, path, "anchors and aliases are not supported: write the value itself")
		return
	}
	if n.Style&yaml.TaggedStyle != 0 {
		d.addProblem(n, path, "tags (!...) are not supported: remove the tag")
		return
	}
	switch {
	case n.Kind == yaml.ScalarNode && n.Tag == "!!null":
		return // a key without a value gets its default
	case into.Type() == durationType:
		d.decodeDuration(n, path, into)
	case into.Kind() == reflect.Struct:
		d.decodeMapping(n, path, into)
	case into.Kind() == reflect.Slice:
		d.decodeSequence(n, path, into)
	case n.Kind != yaml.ScalarNode:
		d.addProblem(n, path, "must be a single value")
	default:
		d.decodeScalar(n, path, into)
	}
}

func (d *decoder) decodeDuration(n *yaml.Node, path string, into reflect.Value) {
	v, err := time.ParseDuration(n.Value)
	if number, found := strings.CutSuffix(n.Value, "d"); found {
		var days uint64
		days, err = strconv.ParseUint(number, 10, 16)
		v = time.Duration(days) * 24 * time.Hour
	}
	if n.Kind != yaml.ScalarNode || err != nil || n.Value == "0" {
		d.addProblem(n, path, "must be a duration with a unit, such as 500ms, 5s, 2m or 90d")
		return
	}
	into.SetInt(int64(v))
}

var byteSize = lazy.Regexp(`^([0-9]{1,6}) ?([KMGT])iB$`)

func (d *decoder) decodeScalar(n *yaml.Node, path string, into reflect.Value) {
	switch into.Kind() {
	case reflect.String:
		if n.Tag != "!!str" {
			d.addProblem(n, path, "must be text: put it in double quotes")
			return
		}
		into.SetString(d.expandVariables(n, path))
	case reflect.Bool:
		if n.Tag != "!!bool" {
			d.addProblem(n, path, "must be true or false")
			return
		}
		into.SetBool(strings.EqualFold(n.Value, "true"))
	default:
		v, err := strconv.ParseInt(n.Value, 10, into.Type().Bits())
		if size := byteSize().FindStringSubmatch(n.Value); size != nil && into.Kind() == reflect.Int64 { // only sizes have this type
			v, _ = strconv.ParseInt(size[1], 10, 64)
			v <<= 10 * (1 + strings.Index("KMGT", size[2]))
		} else if into.Kind() == reflect.Int64 && (n.Tag != "!!int" || err != nil) {
			d.addProblem(n, path, "must be a whole number of bytes, or of KiB, MiB, GiB or TiB")
			return
		} else if n.Tag != "!!int" || err != nil {
			d.addProblem(n, path, "must be a whole number")
			return
		}
		into.SetInt(v)
	}
}

func (d *decoder) decodeSequence(n *yaml.Node, path string, into reflect.Value) {
	if n.Kind != yaml.SequenceNode {
		d.addProblem(n, path, "must be a list: write each item on its own line, after a dash")
		return
	}
	items := reflect.MakeSlice(into.Type(), len(n.Content), len(n.Content))
	for i, item := range n.Content {
		d.decodeValue(item, fmt.Sprintf("%s[%d]", path, i), items.Index(i))
	}
	into.Set(items)
}

func (d *decoder) decodeMapping(n *yaml.Node, path string, into reflect.Value) {
	if n.Kind != yaml.MappingNode {
		d.addProblem(n, path, "must contain keys with values")
		return
	}
	fields := yamlKeys(into.Type())
	seen := map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		index := slices.Index(fields, key.Value)
		if key.Kind != yaml.ScalarNode || index < 0 {
			d.addProblem(key, path, "%s", unknownKeyMessage(key, fields))
			continue
		}
		if line, twice := seen[key.Value]; twice {
			d.addProblem(key, joinPath(path, key.Value), "is also on line %d: remove one of them", line)
			continue
		}
		seen[key.Value] = key.Line
		d.decodeValue(value, joinPath(path, key.Value), into.Field(index))
		d.lines[joinPath(path, key.Value)] = key.Line
	}
}

func joinPath(path, key string) string { return strings.TrimPrefix(path+"."+key, ".") }

// yamlKeys returns the YAML keys of a struct, in the order of its fields.
func yamlKeys(t reflect.Type) []string {
	keys := make([]string, t.NumField())
	for i := range keys {
		keys[i] = t.Field(i).Tag.Get("yaml")
	}
	return keys
}

// unknownKeyMessage returns the message for a key that the section does not have. It quotes only plain words, because other text may be a secret.
func unknownKeyMessage(key *yaml.Node, known []string) string {
	name := ""
	if key.Kind == yaml.ScalarNode && plainKey().MatchString(key.Value) {
		name = fmt.Sprintf(" %q", key.Value)
	}
	return "unknown key" + name + ": use one of " + strings.Join(known, ", ")
}

var plainKey = lazy.Regexp(`^[A-Za-z][A-Za-z_-]{0,31}$`)
