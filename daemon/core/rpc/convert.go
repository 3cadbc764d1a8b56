package rpc

import (
	"cmp"
	"fmt"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/problem"
	"warder/daemon/devices/device"
	"warder/hsm"
	"warder/keystore"
)

// ErrField means that a field of the request has an invalid or unknown value.
var ErrField = problem.Public(problem.InvalidArgument, "invalid request field")

var principalKindPairs = []enumPair[warderv1.PrincipalKind, identity.Kind]{
	{warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, identity.Operator},
	{warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, identity.Workload},
	{warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE, identity.Device},
	{warderv1.PrincipalKind_PRINCIPAL_KIND_NODE, identity.Node},
}

// ToPrincipal parses a principal. It refuses nodes.
func ToPrincipal(message *warderv1.Principal) (identity.Principal, error) {
	kind, err := toDomain(principalKindPairs, message.GetKind())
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
	return &warderv1.Principal{Kind: toWire(principalKindPairs, p.Kind), Namespace: p.Namespace.String(), Name: p.Name.String()}
}

// toResource parses a resource. Its type is written in lower case, such as "credential". The default namespace is system.
func toResource(message *warderv1.Resource) (policy.Resource, error) {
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

var versionStatePairs = []enumPair[warderv1.VersionState, keystore.State]{
	{warderv1.VersionState_VERSION_STATE_ACTIVE, keystore.Active},
	{warderv1.VersionState_VERSION_STATE_RETIRED, keystore.Retired},
	{warderv1.VersionState_VERSION_STATE_DESTROYED, keystore.Destroyed},
}

// convertAll returns the result of convert for each item.
func convertAll[From, To any](items []From, convert func(From) To) (converted []To) {
	for _, item := range items {
		converted = append(converted, convert(item))
	}
	return converted
}

// enumPair maps a value of an enum in the API to a value of the daemon's own types.
type enumPair[W, D comparable] struct {
	wire   W
	domain D
}

func toDomain[W, D comparable](pairs []enumPair[W, D], wire W) (D, error) {
	for _, p := range pairs {
		if p.wire == wire {
			return p.domain, nil
		}
	}
	var none D
	return none, fmt.Errorf("%w: %v", ErrField, wire)
}

func toWire[W, D comparable](pairs []enumPair[W, D], domain D) W {
	for _, p := range pairs {
		if p.domain == domain {
			return p.wire
		}
	}
	var none W
	return none
}

var algorithmPairs = []enumPair[warderv1.KeyAlgorithm, hsm.SigningAlgorithm]{
	{warderv1.KeyAlgorithm_KEY_ALGORITHM_ECDSA_P256_SHA256, hsm.ECDSAP256SHA256},
	{warderv1.KeyAlgorithm_KEY_ALGORITHM_ED25519, hsm.Ed25519},
	{warderv1.KeyAlgorithm_KEY_ALGORITHM_ECDSA_P384_SHA384, hsm.ECDSAP384SHA384},
	{warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_2048_PKCS1_SHA256, hsm.RSA2048PKCS1SHA256},
	{warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_3072_PKCS1_SHA256, hsm.RSA3072PKCS1SHA256},
	{warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_4096_PKCS1_SHA256, hsm.RSA4096PKCS1SHA256},
	{warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_2048_PSS_SHA256, hsm.RSA2048PSSSHA256},
	{warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_3072_PSS_SHA256, hsm.RSA3072PSSSHA256},
	{warderv1.KeyAlgorithm_KEY_ALGORITHM_RSA_4096_PSS_SHA256, hsm.RSA4096PSSSHA256},
}

var keyCustodyPairs = []enumPair[warderv1.KeyCustody, device.Custody]{
	{warderv1.KeyCustody_KEY_CUSTODY_HSM, device.CustodyHSM},
	{warderv1.KeyCustody_KEY_CUSTODY_SEALED, device.CustodySealed},
}

var keyPurposePairs = []enumPair[warderv1.KeyPurpose, device.Purpose]{
	{warderv1.KeyPurpose_KEY_PURPOSE_TELEMETRY, device.PurposeTelemetry},
	{warderv1.KeyPurpose_KEY_PURPOSE_FIRMWARE, device.PurposeFirmware},
	{warderv1.KeyPurpose_KEY_PURPOSE_ORDER, device.PurposeOrder},
}

// ToKeySpec converts the properties of a key. The result has no owner.
func ToKeySpec(request interface {
	GetAlgorithm() warderv1.KeyAlgorithm
	GetCustody() warderv1.KeyCustody
}) (device.Spec, error) {
	algorithm, err := toDomain(algorithmPairs, request.GetAlgorithm())
	if err != nil {
		return device.Spec{}, err
	}
	custody, err := toDomain(keyCustodyPairs, request.GetCustody())
	return device.Spec{Algorithm: algorithm, Custody: custody}, err
}

// FromKeySpec is the inverse of [ToKeySpec].
func FromKeySpec(spec device.Spec) (warderv1.KeyAlgorithm, warderv1.KeyCustody) {
	return toWire(algorithmPairs, spec.Algorithm), toWire(keyCustodyPairs, spec.Custody)
}

// ToPurpose converts the purpose of a key.
func ToPurpose(purpose warderv1.KeyPurpose) (device.Purpose, error) {
	return toDomain(keyPurposePairs, purpose)
}
