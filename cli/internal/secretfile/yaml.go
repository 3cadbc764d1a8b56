package secretfile

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"warder/internal/lazy"
	"warder/internal/usertext"
)

var yamlLine = lazy.Regexp(`line \d+: `)

func parseYAML(text []byte) ([]Entry, error) {
	if err := usertext.CheckYAML(text, maxValues); err != nil {
		return nil, err
	}
	entries, err := decodeYAML(text)
	if err != nil {
		return nil, usertext.ExplainYAML(text, err)
	}
	return entries, nil
}

func decodeYAML(text []byte) ([]Entry, error) {
	mapping, err := decodeMapping(text)
	if mapping == nil {
		return nil, err
	}
	return appendMapping(nil, nil, mapping, strings.Split(string(text), "\n"))
}

// decodeMapping returns nil for a text that has only comments.
func decodeMapping(text []byte) (*yaml.Node, error) {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	var document yaml.Node
	switch err := decoder.Decode(&document); {
	case errors.Is(err, io.EOF):
		return nil, nil
	case err != nil: // the parser's message may quote a value
		return nil, errors.New(yamlLine().FindString(err.Error()) +
			"invalid YAML: check colons and indentation, put values with special characters in quotes, and indent several lines below a |")
	case !errors.Is(decoder.Decode(new(yaml.Node)), io.EOF):
		return nil, errors.New("the file has more than one YAML document")
	case document.Content[0].Kind != yaml.MappingNode:
		return nil, errNoKeys
	}
	return document.Content[0], nil
}

func appendMapping(entries []Entry, parent []string, mapping *yaml.Node, lines []string) (_ []Entry, err error) {
	for pair := range slices.Chunk(mapping.Content, 2) {
		key, node := pair[0], pair[1]
		path, value := append(slices.Clone(parent), key.Value), node.Value
		switch {
		case key.Kind != yaml.ScalarNode || node.Kind == yaml.AliasNode || node.Anchor != "" || !strings.HasPrefix(node.ShortTag(), "!!"):
			return nil, lineError(key.Line, "anchors, aliases and tags are not supported; put a value that begins with &, * or ! in quotes")
		case strings.TrimFunc(key.Value, usertext.IsOddSpace) != key.Value: // such an indentation has moved the key to another level
			return nil, lineError(key.Line, "a key has a character that is invisible, or only looks like a space")
		case node.Kind == yaml.SequenceNode:
			entries = append(entries, Entry{Path: path, Line: key.Line, isList: true})
			continue
		case len(path) > maxDepth:
			return nil, depthError(key.Line)
		case node.Kind == yaml.MappingNode:
			if entries, err = appendMapping(entries, path, node, lines); err != nil {
				return nil, err
			}
			continue
		case node.ShortTag() == "!!null":
			if comment := key.LineComment + node.LineComment; value == "" && (mapping.Style == yaml.FlowStyle || len(comment) > 1 && comment[1] != ' ') {
				return nil, lineError(key.Line, "a key has no value; put a value that begins with { or # in quotes")
			}
			value = ""
		case node.ShortTag() == "!!binary":
			if node.Decode(&value) != nil {
				return nil, lineError(key.Line, "binary data must be in base64")
			}
		case mapping.Style != yaml.FlowStyle && isPasted(node, lines):
			return nil, joinedLinesError(key.Line)
		}
		entries = append(entries, Entry{Path: path, Value: value, Line: key.Line})
	}
	return entries, nil
}

// formatYAML quotes every text, so that no reader takes it for a number or a date.
func formatYAML(entries []Entry) ([]byte, error) {
	quoted := func(text string) *yaml.Node {
		if !isText(text) {
			return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!binary", Value: base64.StdEncoding.EncodeToString([]byte(text))}
		}
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Style: yaml.DoubleQuotedStyle, Value: text}
	}
	top := &yaml.Node{Kind: yaml.MappingNode}
	for i, e := range entries {
		mapping := top
		if len(e.Path) > 1 {
			if i == 0 || entries[i-1].Path[0] != e.Path[0] {
				top.Content = append(top.Content, quoted(e.Path[0]), &yaml.Node{Kind: yaml.MappingNode})
			}
			mapping = top.Content[len(top.Content)-1]
		}
		mapping.Content = append(mapping.Content, quoted(e.Path[len(e.Path)-1]), quoted(e.Value))
	}
	return yaml.Marshal(top)
}
