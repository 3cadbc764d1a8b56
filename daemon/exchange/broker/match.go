package broker

import (
	"fmt"
	"slices"
	"strings"
)

// match selects the requests that a scheme or an endpoint applies to. An empty list matches every request.
type match struct {
	Methods    []string      `yaml:"methods"`
	Hosts      []string      `yaml:"hosts"`
	Paths      []pathPattern `yaml:"paths"`
	Content    []bodyKind    `yaml:"content"`
	RPCMethods []string      `yaml:"rpc_methods"` // names of RPC methods in the body, see Profile.RPCMethod
	Headers    []string      `yaml:"headers"`     // the request must have all of these
	Has        []place       `yaml:"has"`         // the request must have a value at each of these places
}

// check returns an error if the conditions do not fit the profile, for example because of an unknown host.
func (m *match) check(p *Profile) error {
	for _, method := range m.Methods {
		if (&parsedRequest{}).setMethod(method) != nil {
			return fmt.Errorf("unknown method %q", method)
		}
	}
	for _, host := range m.Hosts {
		if !slices.Contains(p.Hosts, host) {
			return fmt.Errorf("the profile's hosts do not include %q", host)
		}
	}
	for _, c := range m.Content {
		if c != contentNone && c != contentForm && c != contentJSON && c != contentOther {
			return fmt.Errorf("unknown content %q; use none, form, json or other", c)
		}
	}
	if len(m.RPCMethods) > 0 && p.RPCMethod == "" {
		return fmt.Errorf("rpc_methods requires the profile's rpc_method, a JSON pointer or the name of a form's parameter")
	}
	return nil
}

// matches reports whether the request meets all conditions.
func (m *match) matches(p *Profile, r *parsedRequest) bool {
	return emptyOrContains(m.Methods, r.method) && emptyOrContains(m.Hosts, p.listedHost(r.host)) && emptyOrContains(m.Content, r.content) &&
		(len(m.Paths) == 0 || slices.ContainsFunc(m.Paths, func(pattern pathPattern) bool { return pattern.matches(r.segments) })) &&
		(len(m.RPCMethods) == 0 || slices.Contains(m.RPCMethods, r.rpcMethod(p.RPCMethod))) &&
		!slices.ContainsFunc(m.Has, func(at place) bool { return !r.has(at) }) &&
		!slices.ContainsFunc(m.Headers, func(name string) bool { return r.header.Get(name) == "" })
}

func emptyOrContains[T comparable](list []T, v T) bool {
	return len(list) == 0 || slices.Contains(list, v)
}

// pathPattern is a path, split at "/". The segment "*" matches any segment, and "a*" matches segments that begin with "a".
// "**" at the end matches one or more segments. Only "**" matches a segment that contains %2F.
type pathPattern []string

// UnmarshalText parses a pattern in a profile.
func (p *pathPattern) UnmarshalText(text []byte) error {
	segments := strings.Split(string(text), "/")
	if segments[0] != "" || checkPath(string(text)) != nil || slices.Contains(segments[:len(segments)-1], "**") {
		return fmt.Errorf("invalid path %q", text)
	}
	*p = segments[1:]
	return nil
}

func (p pathPattern) String() string { return "/" + strings.Join(p, "/") }

func (p pathPattern) matches(segments []string) bool {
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
