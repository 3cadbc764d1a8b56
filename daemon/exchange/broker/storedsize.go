package broker

import (
	"fmt"
	"regexp"

	"go.yaml.in/yaml/v3"
)

// MaxStoredFile is the largest size of a stored file, in bytes.
const MaxStoredFile = 128 << 10

// Limits of the work that a stored file can cause.
const (
	maxExpandedFile  = 1 << 20 // bytes, with each alias replaced by its value
	maxFileDepth     = 32
	maxExpandedWords = 500_000 // in all lists of parameters, with each set replaced by its words
	maxStoredHosts   = 64
	maxStoredParts   = 16
)

// fileSize measures a file before it is compiled. Aliases and sets of parameters can each grow exponentially.
type fileSize struct {
	bytes, words int
	sets         paramSets
	lists        []*yaml.Node // of parameters
}

func (s *fileSize) addDocument(document *yaml.Node) error {
	s.lists = nil
	if err := s.add(document, "", 0); err != nil {
		return err
	}
	if !isEmptyDocument(document) && memberOf(document, "extends") == nil {
		var top struct{ Params paramSets }
		if err := document.Decode(&top); err != nil {
			return err
		}
		s.sets = top.Params
		for name := range s.sets {
			if !setName.MatchString(name) {
				return fmt.Errorf("params: the name %.64q may have only letters, digits, _ and -", name)
			}
		}
	}
	for _, list := range s.lists {
		if !s.addWords(list.Value, 0) {
			return fmt.Errorf("line %d: the sets of parameters include each other too often", list.Line)
		}
	}
	return nil
}

// add counts a value and all that it contains. key is the value's key in its mapping.
func (s *fileSize) add(node *yaml.Node, key string, depth int) error {
	if s.bytes += 4 + len(node.Value); s.bytes > maxExpandedFile || depth > maxFileDepth {
		return fmt.Errorf("line %d: with its aliases replaced, the file is larger than %d bytes or nested deeper than %d", node.Line, maxExpandedFile, maxFileDepth)
	}
	if longest := map[string]int{"hosts": maxStoredHosts, "parts": maxStoredParts}[key]; longest > 0 && node.Kind == yaml.SequenceNode && len(node.Content) > longest {
		return fmt.Errorf("line %d: %s can have at most %d entries", node.Line, key, longest)
	}
	switch {
	case node.Tag == "!!binary": // it would hide its text from this check
		return fmt.Errorf("line %d: write text instead of !!binary", node.Line)
	case node.Kind == yaml.AliasNode:
		return s.add(node.Alias, key, depth+1)
	case node.Kind == yaml.ScalarNode && (key == "params" || key == "query"):
		s.lists = append(s.lists, node)
	}
	for i, child := range node.Content {
		childKey := ""
		if node.Kind == yaml.MappingNode && i%2 == 1 {
			if childKey = node.Content[i-1].Value; node.Content[i-1].Kind != yaml.ScalarNode {
				return fmt.Errorf("line %d: a key must be a plain text", child.Line)
			}
		}
		if err := s.add(child, childKey, depth+1); err != nil {
			return err
		}
	}
	return nil
}

var (
	setName      = regexp.MustCompile(`^[\w-]+$`)
	setReference = regexp.MustCompile(`[+\[{][\]]*([\w-]+)`)
)

// addWords counts the words of a list of parameters, and of the sets that it refers to. It reports whether they are within the limit.
func (s *fileSize) addWords(list string, depth int) bool {
	s.words += 1 + len(list)/4
	for _, reference := range setReference.FindAllStringSubmatch(list, -1) {
		if depth <= maxSetDepth && (s.words > maxExpandedWords || !s.addWords(s.sets[reference[1]], depth+1)) {
			return false
		}
	}
	return s.words <= maxExpandedWords
}

// maxExprWork is how many bytes the expressions of a stored profile may process for one request.
const maxExprWork = 64 << 20

// meter counts the bytes that the arguments of an operation have. In a stored profile, variables and nested encodings could double a
// value again and again.
func meter(name string, args []expression) {
	for i := range args {
		evaluate, copies := args[i].evaluate, 1
		if name == "join" && i == 0 {
			copies = len(args)
		}
		args[i].evaluate = func(e *evaluation) (value, error) {
			v, err := evaluate(e)
			if e.work += 16 + copies*len(v.bytes); v.key != nil {
				e.work += maxExprWork / 32
			}
			if e.work > maxExprWork {
				return value{}, malformed("the profile's expressions process more than %d MiB for this request", maxExprWork>>20)
			}
			return v, err
		}
	}
}
