package catalog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"

	"warder/daemon/exchange/allowlist"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/syntax"
	"warder/internal/lazy"
)

// This file reads the files that administrators store. A file has YAML documents: a profile, additions to a built-in profile, or a
// profile and additions to it.

// NameInFile returns the name of the profile that a file defines or extends, or "". It checks nothing else.
func NameInFile(text []byte) string {
	var document yaml.Node
	if len(text) > MaxStoredFile || yaml.Unmarshal(text, &document) != nil {
		return ""
	}
	for _, key := range []string{"extends", "name"} {
		if value := syntax.MemberOf(&document, key); value != nil && syntax.IsProfileName(value.Value) {
			return value.Value
		}
	}
	return ""
}

// CheckFile compiles a file that an administrator wants to store. Its errors name the line or the key.
func (r *Registry) CheckFile(text []byte) (*broker.Profile, error) {
	p, err := r.LoadStored(text, 1)
	switch {
	case err != nil:
		return nil, err
	case len(p.Misfits) > 0:
		return nil, errors.New(strings.Join(p.Misfits[:min(len(p.Misfits), 5)], "\n"))
	case p.IsOwn && r.profiles[p.Name] != nil:
		return nil, fmt.Errorf("name: %s is a built-in profile; choose another name, or add to it with \"extends: %[1]s\"", p.Name)
	}
	return p, nil
}

// LoadStored compiles a stored version. An addition that does not fit has no effect, and the rest keeps working; see Misfits.
func (r *Registry) LoadStored(text []byte, version uint32) (*broker.Profile, error) {
	documents, err := readDocuments(text)
	if err != nil {
		return nil, err
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	var p *broker.Profile
	for _, document := range documents {
		switch extends := syntax.MemberOf(document, "extends"); {
		case isEmptyDocument(document):
			err = decoder.Decode(new(yaml.Node))
		case extends == nil && p == nil:
			p, err = broker.LoadOwn(decoder, version)
		case extends == nil || p != nil && extends.Value != p.Name:
			err = fmt.Errorf("line %d: each further document must begin with \"extends: %s\"", document.Content[0].Line, p.Name)
		default:
			if p == nil {
				if p, err = r.copyOf(extends.Value, version); err != nil {
					return nil, fmt.Errorf("line %d: extends: %w", extends.Line, err)
				}
			}
			err = p.Extend(decoder, document)
		}
		if err != nil {
			return nil, withoutGoTypes(err)
		}
	}
	if p == nil {
		return nil, errors.New("the file is empty; it needs \"name:\" for a new profile, or \"extends:\" for an addition")
	}
	if p.IsOwn {
		p.Misfits = append(p.Misfits, Mistakes(p)...)
	}
	return p, nil
}

func isEmptyDocument(document *yaml.Node) bool {
	return len(document.Content) == 0 || document.Content[0].Tag == "!!null"
}

// copyOf returns a copy of a built-in profile that additions can change.
func (r *Registry) copyOf(name string, version uint32) (*broker.Profile, error) {
	builtin, err := r.Get(name)
	if err != nil || builtin.AnyFields {
		return nil, fmt.Errorf("%.64q is no built-in profile of an exchange; see warder exchange list, or append these lines to the file of your own profile", name)
	}
	return broker.LoadCopy(builtin, version)
}

// readDocuments parses a file, and checks that compiling it needs little time and memory.
func readDocuments(text []byte) (documents []*yaml.Node, err error) {
	if len(text) > MaxStoredFile {
		return nil, fmt.Errorf("the file has %d bytes, and may have %d", len(text), MaxStoredFile)
	}
	decoder, size := yaml.NewDecoder(bytes.NewReader(text)), fileSize{}
	for {
		document := new(yaml.Node)
		if err := decoder.Decode(document); errors.Is(err, io.EOF) {
			return documents, nil
		} else if err != nil {
			return nil, withoutGoTypes(err)
		}
		if err := size.addDocument(document); err != nil {
			return nil, withoutGoTypes(err)
		}
		documents = append(documents, document)
	}
}

var (
	unknownKey = lazy.Regexp(`field (.*) not found in type .*`)
	wrongType  = lazy.Regexp(`cannot unmarshal (.*) into (\[\])?.*`)
)

// withoutGoTypes rewrites the errors of the YAML library for people who do not know this package.
func withoutGoTypes(err error) error {
	text := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "yaml: "), "unmarshal errors:\n  ")
	lines := strings.Split(text, "\n")
	lines = lines[:min(len(lines), 5)]
	for i, line := range lines {
		line = unknownKey().ReplaceAllString(strings.TrimSpace(line), "unknown key $1")
		if found := wrongType().FindStringSubmatch(line); found != nil && found[2] != "" {
			line = wrongType().ReplaceAllString(line, "write a list in [brackets] instead of $1")
		}
		lines[i] = fmt.Sprintf("%.600s", wrongType().ReplaceAllString(line, "the key cannot have the value $1"))
	}
	return errors.New(strings.Join(lines, "\n"))
}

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
	sets         allowlist.Sets
	lists        []*yaml.Node // of parameters
}

func (s *fileSize) addDocument(document *yaml.Node) error {
	s.lists = nil
	if err := s.add(document, "", 0); err != nil {
		return err
	}
	if !isEmptyDocument(document) && syntax.MemberOf(document, "extends") == nil {
		var top struct{ Params allowlist.Sets }
		if err := document.Decode(&top); err != nil {
			return err
		}
		s.sets = top.Params
		for name := range s.sets {
			if !setName().MatchString(name) {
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
	setName      = lazy.Regexp(`^[\w-]+$`)
	setReference = lazy.Regexp(`[+\[{][\]]*([\w-]+)`)
)

// addWords counts the words of a list of parameters, and of the sets that it refers to. It reports whether they are within the limit.
func (s *fileSize) addWords(list string, depth int) bool {
	s.words += 1 + len(list)/4
	for _, reference := range setReference().FindAllStringSubmatch(list, -1) {
		if depth <= allowlist.MaxDepth && (s.words > maxExpandedWords || !s.addWords(s.sets[reference[1]], depth+1)) {
			return false
		}
	}
	return s.words <= maxExpandedWords
}
