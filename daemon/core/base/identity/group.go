package identity

import (
	"slices"
	"strings"
)

// Group names a group together with its namespace. An identity's own groups need only a [Name], because they are in its namespace.
type Group struct{ Namespace, Name Name }

// ParseGroup parses "namespace/name".
func ParseGroup(text string) (g Group, err error) {
	g.Namespace, g.Name, err = ParseFullName(text)
	return g, err
}

// String returns "namespace/name".
func (g Group) String() string { return g.Namespace.String() + "/" + g.Name.String() }

// MarshalText returns the same text as String.
func (g Group) MarshalText() ([]byte, error) { return []byte(g.String()), nil }

// UnmarshalText is the inverse of MarshalText.
func (g *Group) UnmarshalText(text []byte) (err error) {
	*g, err = ParseGroup(string(text))
	return err
}

// MappedGroups are the groups that an identity provider has given to a session. They can be of several namespaces, but never of "system".
type MappedGroups []Group

// HasNamespace reports whether one of the groups is of a namespace.
func (all MappedGroups) HasNamespace(namespace Name) bool {
	return slices.ContainsFunc(all, func(g Group) bool { return g.Namespace == namespace })
}

// Sorted returns the groups in order, each once.
func (all MappedGroups) Sorted() MappedGroups {
	return slices.Compact(slices.SortedFunc(slices.Values(all), func(a, b Group) int { return strings.Compare(a.String(), b.String()) }))
}

// Strings returns "namespace/name" of each group.
func (all MappedGroups) Strings() (texts []string) {
	for _, g := range all {
		texts = append(texts, g.String())
	}
	return texts
}
