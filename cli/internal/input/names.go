package input

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
)

// SplitName parses "namespace/name", or "name" in the given namespace. The server validates both parts.
func SplitName(text, namespace string) (ns, name string) {
	if before, after, found := strings.Cut(text, "/"); found {
		return before, after
	}
	return namespace, text
}

// ParsePrincipal parses "kind:namespace/name" or "kind:name".
func ParsePrincipal(text, namespace string) (*warderv1.Principal, error) {
	kindText, rest, found := strings.Cut(text, ":")
	if !found || rest == "" {
		return nil, failure.New("write it as KIND:NAMESPACE/NAME, for example workload:trading/bot", "identity %q has no kind", text)
	}
	kind, err := ParseEnum[warderv1.PrincipalKind]("identity "+text, kindText)
	if err != nil {
		return nil, err
	}
	ns, name := SplitName(rest, namespace)
	return &warderv1.Principal{Kind: kind, Namespace: ns, Name: name}, nil
}

// ParseResource parses "type:namespace/name" or "type:name".
func ParseResource(text, namespace string) (*warderv1.Resource, error) {
	kind, rest, found := strings.Cut(text, ":")
	if !found || kind == "" {
		return nil, failure.New("write it as TYPE:NAMESPACE/NAME, for example credential:trading/main", "invalid resource %q", text)
	}
	ns, name := SplitName(rest, namespace)
	return &warderv1.Resource{Type: kind, Namespace: ns, Name: name}, nil
}

// ParseGrants parses grants such as credential.sign=credential:namespace/name. Several actions on one resource are separated by
// commas.
func ParseGrants(texts []string, namespace string) ([]*warderv1.Grant, error) {
	var grants []*warderv1.Grant
	for _, text := range texts {
		actions, resourceName, found := strings.Cut(text, "=")
		if !found || actions == "" {
			return nil, failure.New("write it as ACTION=TYPE:NAMESPACE/NAME, for example credential.sign=credential:trading/main", "grant %q has no resource", text)
		}
		resource, err := ParseResource(resourceName, namespace)
		if err != nil {
			return nil, err
		}
		grants = append(grants, &warderv1.Grant{Actions: strings.Split(actions, ","), Resource: resource})
	}
	return grants, nil
}

// ParseEnum returns the enum value that text names. It is the inverse of [output.Enum].
func ParseEnum[E protoreflect.Enum](flag, text string) (none E, err error) {
	var known []string
	for i, values := 1, none.Descriptor().Values(); i < values.Len(); i++ {
		value := none.Type().New(values.Get(i).Number())
		if strings.EqualFold(output.Enum(value), strings.ReplaceAll(text, "_", "-")) {
			return value.(E), nil
		}
		known = append(known, output.Enum(value))
	}
	return none, CheckOneOf(flag, text, known...)
}

func CheckOneOf(flag, value string, allowed ...string) error {
	if slices.Contains(allowed, value) {
		return nil
	}
	return failure.New("use one of: "+strings.Join(allowed, ", "), "%s: unknown value %q", flag, value)
}
