package wire

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

// PathPattern is a path, split at "/". The segment "*" matches any segment, and "a*" matches segments that begin with "a".
// "**" at the end matches one or more segments. Only "**" matches a segment that contains %2F.
type PathPattern []string

// UnmarshalText parses a pattern in a profile.
func (p *PathPattern) UnmarshalText(text []byte) error {
	segments := strings.Split(string(text), "/")
	if segments[0] != "" || CheckPath(string(text)) != nil || slices.Contains(segments[:len(segments)-1], "**") {
		return fmt.Errorf("invalid path %q", text)
	}
	*p = segments[1:]
	return nil
}

func (p PathPattern) String() string { return "/" + strings.Join(p, "/") }

func (p PathPattern) Matches(segments []string) bool {
	for i, pattern := range p {
		if pattern == "**" {
			return len(segments) > i && segments[i] != ""
		}
		if i >= len(segments) || !matchesSegment(pattern, segments[i]) {
			return false
		}
	}
	return len(segments) == len(p)
}

// matchesSegment reports whether a path segment matches a pattern, in which "*" matches one or more bytes.
func matchesSegment(pattern, segment string) bool {
	before, after, wildcard := strings.Cut(pattern, "*")
	if !wildcard {
		return pattern == segment
	}
	return !strings.Contains(segment, "%2F") && len(segment) > len(before)+len(after) && strings.HasPrefix(segment, before) && strings.HasSuffix(segment, after)
}

// Overlaps reports whether some path could match both patterns.
func (p PathPattern) Overlaps(other PathPattern) bool {
	for i := range min(len(p), len(other)) {
		if p[i] == "**" || other[i] == "**" {
			return true
		}
		if !segmentsOverlap(p[i], other[i]) {
			return false
		}
	}
	return len(p) == len(other)
}

func segmentsOverlap(a, b string) bool {
	beforeA, afterA, isPatternA := strings.Cut(a, "*")
	beforeB, afterB, isPatternB := strings.Cut(b, "*")
	if !isPatternA || !isPatternB {
		return matchesSegment(a, b) || matchesSegment(b, a)
	}
	return (strings.HasPrefix(beforeA, beforeB) || strings.HasPrefix(beforeB, beforeA)) && (strings.HasSuffix(afterA, afterB) || strings.HasSuffix(afterB, afterA))
}

// NormalizePath returns a path without the differences that some servers ignore: case, spaces, and a slash or an extension such as .json at the end.
func NormalizePath(segments []string) []string {
	plain := strings.Split(strings.ToLower(strings.ReplaceAll(strings.Join(segments, "/"), "%20", "")), "/")
	if last := len(plain) - 1; last > 0 && plain[last] == "" {
		plain = plain[:last]
	}
	last := len(plain) - 1
	plain[last], _, _ = strings.Cut(plain[last], ".")
	return plain
}

// CheckPath refuses a path that two servers could read differently: one with dot segments, empty segments or path parameters, or
// with escapes of separators or of characters that need no escape.
func CheckPath(path string) error {
	for i, segment := range strings.Split(path[1:], "/") {
		last := i == strings.Count(path, "/")-1
		if segment == "." || segment == ".." || segment == "" && !last {
			return Malformedf("the path must not have empty segments, \".\" or \"..\"")
		}
	}
	for i := 0; i < len(path); i++ {
		c := path[i]
		switch {
		case c == '%':
			if i+2 >= len(path) || !isHarmlessEscape(path[i+1:i+3]) {
				return Malformedf("the path has an invalid percent escape, or one for a letter, digit, dot or separator")
			}
			i += 2
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c >= utf8.RuneSelf, strings.IndexByte("/-._~:@!$&'()*+,=", c) >= 0:
		default:
			return Malformedf("the path has a character that must be percent-encoded")
		}
	}
	return nil
}

// isHarmlessEscape reports whether a percent escape in a path, given by its two digits, means the same to every server. That is not so for
// separators, and for characters that need no escape.
func isHarmlessEscape(hex string) bool {
	var c byte
	for i := range 2 {
		digit := strings.IndexByte("0123456789ABCDEF", hex[i])
		if digit < 0 {
			return false
		}
		c = c<<4 | byte(digit)
	}
	switch {
	case c < ' ', c == 0x7f, c >= '0' && c <= '9', c >= 'A' && c <= 'Z', c >= 'a' && c <= 'z':
		return false
	}
	return strings.IndexByte("/\\%.-_~;?#", c) < 0
}

// Environment is an installation of a broker with its own accounts and keys, such as a regional site or a demo.
type Environment struct {
	Name  string   `yaml:"name"`
	Hosts []string `yaml:"hosts"`
	// Replace maps hosts of the default environment to those that serve the same requests here.
	Replace map[string]string `yaml:"replace"`
	// Headers select the environment at a host that serves several.
	Headers map[string]string `yaml:"headers"`
	// WithoutPaths lists the paths of Warder's own requests that do not exist here.
	WithoutPaths []PathPattern `yaml:"without_paths"`
}

// Address says in words how a client reaches the environment.
func (e *Environment) Address() string {
	const maxHosts = 3
	address := strings.Join(e.Hosts[:min(len(e.Hosts), maxHosts)], ", ")
	if len(e.Hosts) > maxHosts {
		address += " or another of its hosts"
	}
	for _, line := range e.HeaderLines() {
		address += " with the header " + line
	}
	return address
}

// HeaderLines returns the environment's headers as "name: value", sorted.
func (e *Environment) HeaderLines() (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(e.Headers)) {
		lines = append(lines, name+": "+e.Headers[name])
	}
	return lines
}

// HostFor returns the host that serves a request of the default environment here, or "" if the request does not exist here.
func (e *Environment) HostFor(host, path string) string {
	segments := strings.Split(strings.TrimPrefix(path, "/"), "/")
	if slices.ContainsFunc(e.WithoutPaths, func(pattern PathPattern) bool { return pattern.Matches(segments) }) {
		return ""
	}
	if replaced := e.Replace[host]; replaced != "" || !slices.Contains(e.Hosts, host) {
		return replaced
	}
	return host
}
