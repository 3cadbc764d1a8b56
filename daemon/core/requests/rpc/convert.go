package rpc

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/internal/slicesx"
)

// ErrField means that a field of the request has an invalid or unknown value.
var ErrField = problem.Public(problem.InvalidArgument, "invalid request field")

// PrincipalKinds are the kinds of identities.
var PrincipalKinds = Enum[warderv1.PrincipalKind, identity.Kind]{
	warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR: identity.Operator,
	warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD: identity.Workload,
	warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE:   identity.Device,
	warderv1.PrincipalKind_PRINCIPAL_KIND_NODE:     identity.Node,
}

// ToPrincipal parses a principal. It refuses nodes.
func ToPrincipal(message *warderv1.Principal) (identity.Principal, error) {
	kind, err := PrincipalKinds.Parse(message.GetKind())
	if err != nil || kind == identity.Node {
		return identity.Principal{}, fmt.Errorf("%w: principal.kind is missing or unknown", ErrField)
	}
	namespace, err := identity.ParseName(message.GetNamespace())
	if err != nil {
		return identity.Principal{}, err
	}
	name, err := identity.ParseName(message.GetName())
	return identity.Principal{Kind: kind, Namespace: namespace, Name: name}, err
}

// FromPrincipal returns a principal as a message.
func FromPrincipal(p identity.Principal) *warderv1.Principal {
	return &warderv1.Principal{Kind: PrincipalKinds.Wire(p.Kind), Namespace: p.Namespace.String(), Name: p.Name.String()}
}

// ToResource parses a resource. Its type is written in lower case, such as "credential". The default namespace is system.
func ToResource(message *warderv1.Resource) (policy.Resource, error) {
	types := policy.ResourceTypes()
	at := slices.IndexFunc(types, func(t policy.ResourceType) bool { return access.ResourceTypeName(t) == message.GetType() })
	if at < 0 {
		return policy.Resource{}, fmt.Errorf("%w: resource.type %q", ErrField, message.GetType())
	}
	namespace, err := identity.ParseName(cmp.Or(message.GetNamespace(), policy.System))
	if err != nil {
		return policy.Resource{}, err
	}
	found := policy.Resource{Type: types[at], Namespace: namespace}
	err = found.Name.UnmarshalText([]byte(message.GetName()))
	return found, err
}

// ConvertAll returns the result of convert for each item.
func ConvertAll[From, To any](items []From, convert func(From) To) []To {
	return slicesx.Map(items, convert)
}

// Enum maps the values of an enum in the API to those of one of the daemon's own types.
type Enum[Wire cmp.Ordered, Own comparable] map[Wire]Own

// Parse returns the daemon's value, or [ErrField].
func (e Enum[Wire, Own]) Parse(wire Wire) (Own, error) {
	own, ok := e[wire]
	if !ok {
		return own, fmt.Errorf("%w: %v", ErrField, wire)
	}
	return own, nil
}

// Wire returns the API's value, or the unspecified one.
func (e Enum[Wire, Own]) Wire(own Own) (unspecified Wire) {
	for wire, value := range e {
		if value == own {
			return wire
		}
	}
	return unspecified
}

// Timestamp converts a time. It returns nil for the zero time.
func Timestamp(at time.Time) *timestamppb.Timestamp {
	if at.IsZero() {
		return nil
	}
	return timestamppb.New(at)
}

// ToNames parses names.
func ToNames(texts []string) ([]identity.Name, error) {
	names := make([]identity.Name, 0, len(texts))
	for _, text := range texts {
		name, err := identity.ParseName(text)
		if err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, nil
}

// FromCertificate returns a certificate as a message, with the roots that verify it.
func FromCertificate(ctx context.Context, authority *pki.Authority, certificate pki.Certificate) (*warderv1.Certificate, error) {
	roots, err := authority.RootsPEM(ctx)
	if err != nil {
		return nil, err
	}
	return &warderv1.Certificate{
		ChainPem: string(certificate.PEM), CaCertificatePem: string(roots), NotBefore: Timestamp(certificate.NotBefore),
		NotAfter: Timestamp(certificate.NotAfter), Serial: certificate.Serial, SpiffeId: certificate.SPIFFE,
	}, nil
}

// ToOptionalPrincipal returns the zero value if there is no principal.
func ToOptionalPrincipal(message *warderv1.Principal) (identity.Principal, error) {
	if message == nil {
		return identity.Principal{}, nil
	}
	return ToPrincipal(message)
}

// FromOptionalPrincipal returns nil for the zero value.
func FromOptionalPrincipal(p identity.Principal) *warderv1.Principal {
	if p == (identity.Principal{}) {
		return nil
	}
	return FromPrincipal(p)
}
