package identity

import (
	"fmt"
	"strings"

	"warder/daemon/core/base/problem"
)

// MaxName is the maximum length of a name in bytes, which is that of a DNS label (RFC 1035, section 2.3.4).
const MaxName = 63

// ErrName is the error for an invalid name. It does not repeat the name, which may contain anything.
var ErrName = problem.Public(problem.InvalidArgument, "a name must have 1 to 63 characters: a-z, 0-9, and single dashes between them")

// Name is the name of a principal, a namespace or an object. It has 1 to 63 lower-case ASCII letters and digits, with single
// dashes between them. The zero value means that there is no name. Compare names with ==.
type Name struct{ text string }

// ParseName parses a name. It returns ErrName if the text is not a valid name.
func ParseName(text string) (Name, error) {
	isForbidden := func(c rune) bool { return (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' }
	if len(text) == 0 || len(text) > MaxName || strings.ContainsFunc(text, isForbidden) {
		return Name{}, ErrName
	}
	if text[0] == '-' || text[len(text)-1] == '-' || strings.Contains(text, "--") {
		return Name{}, ErrName
	}
	return Name{text}, nil
}

// MustName parses a constant name. It panics if the text is not a valid name.
func MustName(text string) Name {
	name, err := ParseName(text)
	if err != nil {
		panic(fmt.Sprintf("identity: %q: %v", text, err))
	}
	return name
}

// String returns the name, or "" for the zero value.
func (n Name) String() string { return n.text }

// IsZero reports whether n is the zero value.
func (n Name) IsZero() bool { return n.text == "" }

// MarshalText returns the same text as String.
func (n Name) MarshalText() ([]byte, error) { return []byte(n.text), nil }

// UnmarshalText parses a name like ParseName, but an empty text becomes the zero value.
func (n *Name) UnmarshalText(text []byte) (err error) {
	*n = Name{}
	if len(text) > 0 {
		*n, err = ParseName(string(text))
	}
	return err
}

// ParseFullName parses "namespace/name".
func ParseFullName(text string) (namespace, name Name, err error) {
	first, second, _ := strings.Cut(text, "/")
	if namespace, err = ParseName(first); err == nil {
		name, err = ParseName(second)
	}
	return namespace, name, err
}
