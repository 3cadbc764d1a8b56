package relay

import (
	"slices"
	"strings"
	"unicode"

	"warder/cli/internal/failure"
	"warder/internal/lazy"
)

// placeholder stands for the node in a prefix and in a socket's path.
const placeholder = "{node}"

// ssh passes its arguments to a shell on the node. These characters mean nothing to a shell, and no such word is an option.
var (
	safeNode   = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._@:/-]*$`)
	safeSocket = lazy.Regexp(`^/[A-Za-z0-9._@:/-]+$`)
)

// CommandLine returns the command that runs the relay on a node.
func CommandLine(prefix, node, socket string) ([]string, error) {
	const example = "write it like --via 'ssh {node} sudo' or --via 'kubectl exec -i {node} --'"
	words, isComplete := splitWords(prefix)
	socket = strings.ReplaceAll(socket, placeholder, node)
	switch {
	case !isComplete:
		return nil, failure.New(example, "a quotation mark in --via is not closed")
	case !slices.ContainsFunc(words, func(word string) bool { return strings.Contains(word, placeholder) }):
		return nil, failure.New(example, "--via does not contain %s", placeholder)
	case !safeNode().MatchString(node):
		return nil, failure.New("begin it with a letter or digit, and use only those and . _ @ : / -", "%.64q is not a valid name of a node", node)
	case !safeSocket().MatchString(socket):
		return nil, failure.New("give an absolute path of letters, digits and . _ @ : / -", "--node-socket is not a valid path")
	}
	for i, word := range words {
		words[i] = strings.ReplaceAll(word, placeholder, node)
	}
	return append(words, "warder", "operator", "relay", "--socket", socket), nil
}

// splitWords splits text at white space outside single and double quotation marks. No other character is special.
func splitWords(text string) (words []string, isComplete bool) {
	var word strings.Builder
	var quote rune
	inWord := false
	for _, r := range text + " " {
		switch {
		case quote != 0 && r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			quote, inWord = r, true
		case quote != 0 || !unicode.IsSpace(r):
			word.WriteRune(r)
			inWord = true
		case inWord:
			words, inWord = append(words, word.String()), false
			word.Reset()
		}
	}
	return words, quote == 0
}
