package identity

import (
	"fmt"
	"strings"

	"warder/daemon/core/base/problem"
)

// ErrPrincipal is the error for a text that does not name a principal.
var ErrPrincipal = problem.Public(problem.InvalidArgument, "invalid identity name")

// Kind is the kind of a principal. An operator is a person, a workload is a program, and a node is a member of the cluster.
type Kind uint8

const (
	Operator Kind = iota + 1
	Workload
	Device
	Node
)

// String returns the kind as it is written in principals and SPIFFE IDs.
func (k Kind) String() string {
	if k < Operator || k > Node {
		return fmt.Sprintf("kind(%d)", uint8(k))
	}
	return [...]string{Operator: "operator", Workload: "workload", Device: "device", Node: "node"}[k]
}

// ParseKind parses a kind, such as "operator". It is the inverse of [Kind.String].
func ParseKind(text string) (Kind, error) {
	for kind := Operator; kind <= Node; kind++ {
		if kind.String() == text {
			return kind, nil
		}
	}
	return 0, fmt.Errorf("%w: the kind must be operator, workload, device or node", ErrPrincipal)
}

// Principal names a caller. Compare principals with ==.
type Principal struct {
	Kind            Kind
	Namespace, Name Name
}

// Creator is the principal that created a single-use token. Revoking or disabling it raises its epoch (revocation counter), which invalidates the token.
type Creator struct {
	Principal Principal `json:"principal"`
	Epoch     uint64    `json:"epoch"`
}

// String returns "kind:namespace/name".
func (p Principal) String() string {
	return p.Kind.String() + ":" + p.Namespace.String() + "/" + p.Name.String()
}

// ParsePrincipal parses "kind:namespace/name". It is the inverse of [Principal.String].
func ParsePrincipal(text string) (Principal, error) {
	kind, rest, hasKind := strings.Cut(text, ":")
	namespace, name, hasNamespace := strings.Cut(rest, "/")
	if !hasKind || !hasNamespace {
		return Principal{}, fmt.Errorf("%w: write it as kind:namespace/name", ErrPrincipal)
	}
	return newPrincipal(kind, namespace, name)
}

func newPrincipal(kindText, namespaceText, nameText string) (Principal, error) {
	kind, err := ParseKind(kindText)
	if err != nil {
		return Principal{}, err
	}
	namespace, err := ParseName(namespaceText)
	if err != nil {
		return Principal{}, fmt.Errorf("%w: namespace: %w", ErrPrincipal, err)
	}
	name, err := ParseName(nameText)
	if err != nil {
		return Principal{}, fmt.Errorf("%w: name: %w", ErrPrincipal, err)
	}
	return Principal{Kind: kind, Namespace: namespace, Name: name}, nil
}

// MarshalText returns the same text as String, but an empty text for the zero value.
func (p Principal) MarshalText() ([]byte, error) {
	if p == (Principal{}) {
		return nil, nil
	}
	return []byte(p.String()), nil
}

// UnmarshalText parses a principal like ParsePrincipal, but an empty text becomes the zero value.
func (p *Principal) UnmarshalText(text []byte) (err error) {
	*p = Principal{}
	if len(text) > 0 {
		*p, err = ParsePrincipal(string(text))
	}
	return err
}
