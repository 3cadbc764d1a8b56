package secretfile

import (
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// Outside a block, YAML replaces a value's line ends with spaces. That breaks a pasted key.

// emitterWidth is the column beyond which libyaml, PyYAML and kubectl wrap a value at a space. YAML restores that space.
const emitterWidth = 80

func joinedLinesError(line int) error {
	return lineError(line, "YAML would join the lines of this value with spaces; write | after the colon, and indent the lines below it")
}

// spansLines reports whether a value that is no block goes on beyond its first line. The value must be the last one on that line.
func spansLines(node *yaml.Node, lines []string) bool {
	isBlock := node.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0
	if isBlock || node.Line >= len(lines) || strings.Contains(lines[node.Line-1], node.Value) {
		return false
	}
	line := []rune(lines[node.Line-1])
	var first yaml.Node
	err := yaml.Unmarshal([]byte(string(line[min(node.Column-1, len(line)):])), &first)
	return err != nil || len(first.Content) == 0 || first.Content[0].Value != node.Value
}

// isPasted reports whether a value has several lines that no program has wrapped. A program ends a short line only with a backslash,
// or before an empty line, and neither becomes a space.
func isPasted(node *yaml.Node, lines []string) bool {
	if !spansLines(node, lines) {
		return false
	}
	first, second := lines[node.Line-1], lines[node.Line]
	isShort := utf8.RuneCountInString(first) < emitterWidth
	return isShort && !strings.HasSuffix(first, `\`) && strings.TrimSpace(second) != ""
}
