package broker

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"warder/internal/publicip"
)

// This file reads the files that administrators store. A file has YAML documents: a profile, additions to a built-in profile, or a
// profile and additions to it.

// storedParts are the fields of a [Profile] that stored files need.
type storedParts struct {
	source    []byte            // the YAML of a built-in profile
	isOwn     bool              // the whole profile is stored
	factNames map[string]bool   // the parameters that attributes read, see plainName
	likeHosts map[string]string // for each added host, the host that it is like
	additions int               // see maxAdditions
	// Misfits says why this release would not store the profile again: its mistakes, and the additions that no longer fit the built-in profile.
	Misfits []string
}

// IsProfileName reports whether a profile can have this name.
func IsProfileName(name string) bool { return len(name) <= 63 && profileName.MatchString(name) }

// ID returns "name@version", or the name of a built-in profile.
func (p *Profile) ID() string {
	if p.Version == 0 {
		return p.Name
	}
	return fmt.Sprintf("%s@%d", p.Name, p.Version)
}

// ExtendsBuiltin reports whether the profile is a built-in one with stored additions.
func (p *Profile) ExtendsBuiltin() bool { return p.Version > 0 && !p.isOwn }

// Source returns the YAML of a built-in profile.
func (p *Profile) Source() string { return string(p.source) }

// NameInFile returns the name of the profile that a file defines or extends, or "". It checks nothing else.
func NameInFile(text []byte) string {
	var document yaml.Node
	if len(text) > MaxStoredFile || yaml.Unmarshal(text, &document) != nil {
		return ""
	}
	for _, key := range []string{"extends", "name"} {
		if value := memberOf(&document, key); value != nil && IsProfileName(value.Value) {
			return value.Value
		}
	}
	return ""
}

// memberOf returns the value of a key at the top of a document, or nil.
func memberOf(document *yaml.Node, key string) *yaml.Node {
	if len(document.Content) == 0 || document.Content[0].Kind != yaml.MappingNode {
		return nil
	}
	for pair := range slices.Chunk(document.Content[0].Content, 2) {
		if pair[0].Value == key {
			return pair[1]
		}
	}
	return nil
}

// CheckFile compiles a file that an administrator wants to store. Its errors name the line or the key.
func (r *Registry) CheckFile(text []byte) (*Profile, error) {
	p, err := r.LoadStored(text, 1)
	switch {
	case err != nil:
		return nil, err
	case len(p.Misfits) > 0:
		return nil, errors.New(strings.Join(p.Misfits[:min(len(p.Misfits), 5)], "\n"))
	case p.isOwn && r.profiles[p.Name] != nil:
		return nil, fmt.Errorf("name: %s is a built-in profile; choose another name, or add to it with \"extends: %[1]s\"", p.Name)
	}
	return p, nil
}

// LoadStored compiles a stored version. An addition that does not fit has no effect, and the rest keeps working; see Misfits.
func (r *Registry) LoadStored(text []byte, version uint32) (*Profile, error) {
	documents, err := readDocuments(text)
	if err != nil {
		return nil, err
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	var p *Profile
	for _, document := range documents {
		switch extends := memberOf(document, "extends"); {
		case isEmptyDocument(document):
			err = decoder.Decode(new(yaml.Node))
		case extends == nil && p == nil:
			p, err = loadOwn(decoder, version)
		case extends == nil || p != nil && extends.Value != p.Name:
			err = fmt.Errorf("line %d: each further document must begin with \"extends: %s\"", document.Content[0].Line, p.Name)
		default:
			if p == nil {
				if p, err = r.copyOf(extends.Value, version); err != nil {
					return nil, fmt.Errorf("line %d: extends: %w", extends.Line, err)
				}
			}
			err = p.extend(decoder, document)
		}
		if err != nil {
			return nil, withoutGoTypes(err)
		}
	}
	if p == nil {
		return nil, errors.New("the file is empty; it needs \"name:\" for a new profile, or \"extends:\" for an addition")
	}
	if p.isOwn {
		p.Misfits = append(p.Misfits, Mistakes(p)...)
	}
	return p, nil
}

func isEmptyDocument(document *yaml.Node) bool {
	return len(document.Content) == 0 || document.Content[0].Tag == "!!null"
}

// loadOwn reads a whole profile that an administrator has stored. The caller must have bounded the size of the document.
func loadOwn(decoder *yaml.Decoder, version uint32) (*Profile, error) {
	p := &Profile{Version: version, storedParts: storedParts{isOwn: true}}
	if err := decoder.Decode(p); err != nil {
		return nil, err
	}
	if p.AnyFields {
		return nil, errors.New("any_fields: use the built-in profile static for secrets that Warder does not send")
	}
	if err := p.compile(); err != nil {
		return nil, err
	}
	hosts := slices.Clone(p.Hosts)
	for _, address := range slices.Concat(p.SocketAddresses(), p.FIXAddresses()) {
		host, _, _ := strings.Cut(strings.Replace(address, ":", "/", 1), "/")
		hosts = append(hosts, host)
	}
	for _, host := range hosts {
		if err := checkStoredHost(host); err != nil {
			return nil, fmt.Errorf("hosts: %w", err)
		}
	}
	return p, nil
}

// copyOf returns a copy of a built-in profile that additions can change.
func (r *Registry) copyOf(name string, version uint32) (*Profile, error) {
	builtin := r.profiles[name]
	if builtin == nil || builtin.AnyFields {
		return nil, fmt.Errorf("%.64q is no built-in profile of an exchange; see warder exchange list, or append these lines to the file of your own profile", name)
	}
	return loadCopy(builtin, version)
}

// loadCopy compiles a built-in profile again, so that additions can change the copy.
func loadCopy(builtin *Profile, version uint32) (*Profile, error) {
	p, err := load(builtin.source, version)
	if err != nil {
		return nil, err
	}
	// The node counts requests for each *RateLimit, and the broker counts those of all versions together.
	p.RateLimits = builtin.RateLimits
	for i := range p.Sockets {
		p.Sockets[i].profile.RateLimits = builtin.Sockets[i].profile.RateLimits
	}
	for i := range p.FIX {
		p.FIX[i].profile.RateLimits = builtin.FIX[i].profile.RateLimits
	}
	return p, nil
}

// dnsName matches the names that certificates can have. The last label begins with a letter: proxies read 0xa.1 as an address.
var dnsName = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

func checkStoredHost(host string) error {
	if ip, err := netip.ParseAddr(host); err == nil && ip.Is4() {
		return publicip.Check(ip, netip.MustParsePrefix("0.0.0.0/0")) // only each node knows its private networks
	}
	if !validHost(host) || !dnsName.MatchString(host) {
		return fmt.Errorf("%.260q must be a full name in lower case or an IPv4 address, without a port", host)
	}
	return nil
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
	unknownKey = regexp.MustCompile(`field (.*) not found in type .*`)
	wrongType  = regexp.MustCompile(`cannot unmarshal (.*) into (\[\])?.*`)
)

// withoutGoTypes rewrites the errors of the YAML library for people who do not know this package.
func withoutGoTypes(err error) error {
	text := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "yaml: "), "unmarshal errors:\n  ")
	lines := strings.Split(text, "\n")
	lines = lines[:min(len(lines), 5)]
	for i, line := range lines {
		line = unknownKey.ReplaceAllString(strings.TrimSpace(line), "unknown key $1")
		if found := wrongType.FindStringSubmatch(line); found != nil && found[2] != "" {
			line = wrongType.ReplaceAllString(line, "write a list in [brackets] instead of $1")
		}
		lines[i] = fmt.Sprintf("%.600s", wrongType.ReplaceAllString(line, "the key cannot have the value $1"))
	}
	return errors.New(strings.Join(lines, "\n"))
}
