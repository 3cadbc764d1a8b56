package policy

import (
	"fmt"
	"strings"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/internal/slicesx"
)

// System is the namespace whose policies apply to every namespace.
const System = "system"

var systemNamespace = identity.MustName(System)

// SystemNamespace returns [System] as a name.
func SystemNamespace() identity.Name { return systemNamespace }

// Limits of one policy document. They are checked before it is parsed.
const (
	MaxTextBytes  = 64 << 10
	MaxStatements = 256
)

// The quota of one namespace. It is checked only when a policy is stored: policies that
// exceed it are still loaded.
const (
	MaxDocuments = 2_000
	MaxBytes     = 8 << 20 // total size of the stored records
)

// Errors of this package.
var (
	// ErrInvalid is wrapped by every [InvalidError].
	ErrInvalid = problem.Public(problem.InvalidArgument, "invalid policy")
	// ErrNotFound means that no policy has the given name.
	ErrNotFound = problem.Public(problem.NotFound, "policy not found")
	// ErrLastAdministrator means that a change would leave the cluster without an administrator.
	ErrLastAdministrator = problem.Public(problem.LastAdministrator, "change refused: it would leave the cluster without an administrator")
	// ErrRequest means that a request to [Set.Explain] lacks an attribute or does not match the action table.
	ErrRequest = problem.Public(problem.InvalidArgument, "cannot evaluate the request")
	// ErrTooMany means that a namespace has used up its quota.
	ErrTooMany = problem.Public(problem.LimitReached, "too many policies")
)

// ResourceType is the type of a resource.
type ResourceType string

// The resource types.
const (
	Cluster    ResourceType = "Cluster"
	Identity   ResourceType = "Identity"
	Policy     ResourceType = "Policy"
	Credential ResourceType = "Credential"
	Key        ResourceType = "Key"
	Device     ResourceType = "Device"
	Token      ResourceType = "Token"
	Issuer     ResourceType = "Issuer"
	Audit      ResourceType = "Audit"
	Namespace  ResourceType = "Namespace"

	DeviceCA      ResourceType = "DeviceCA"
	DeviceProfile ResourceType = "DeviceProfile"
	Database      ResourceType = "Database"
	DatabaseRole  ResourceType = "DatabaseRole"
	Signer        ResourceType = "Signer"
)

// Resource is what an action applies to. Resources of the types Cluster, Audit and Namespace have no Name, all others must have one.
// Cluster and Audit belong to the namespace [System]. Requests for an invalid resource are denied.
type Resource struct {
	Type      ResourceType
	Namespace identity.Name
	Name      identity.Name
}

// String returns the resource as policies write it, such as Credential::"trading/binance".
func (r Resource) String() string {
	return string(r.Type) + `::"` + r.id() + `"`
}

// PrincipalText returns a principal as policies write it, such as Workload::"trading/bot".
func PrincipalText(p identity.Principal) string {
	return entityTypes[p.Kind] + `::"` + p.Namespace.String() + "/" + p.Name.String() + `"`
}

func (r Resource) id() string {
	if !r.Type.hasName() {
		return r.Namespace.String()
	}
	return r.Namespace.String() + "/" + r.Name.String()
}

// hasName reports whether resources of the type have names. A namespace has only one cluster and one audit log.
func (t ResourceType) hasName() bool { return t != Cluster && t != Audit && t != Namespace }

// Request is everything that a decision depends on, besides the policies.
type Request struct {
	Principal identity.Principal
	Groups    []identity.Name // the principal's groups, all in its own namespace
	Action    Action
	Resource  Resource
	Context   map[string]any // string, int64 or bool, as the action table declares
	SignIn    SignIn
	// Loosens is what the node has judged about a concrete change. If it is nil, the action decides: see [ActionSpec.NeverLoosens].
	Loosens *bool
	// Destroys is context.destroys. If it is nil, [ActionSpec.MayDestroy] counts.
	Destroys *bool
	// Approves means that the action stands for the right to approve another caller's request. It is then reserved: see provider.go.
	Approves bool
	// IsAboutKey means that the request stores, changes or lists an exchange's key. A set looks a stored key up by itself too,
	// unless IsLookedUp says that IsAboutKey already describes the stored credential.
	IsAboutKey, IsLookedUp bool
}

// Decision is the result of evaluating a request.
type Decision struct {
	// Allow is false if there are Requirements. So code that does not check requirements denies the request.
	Allow bool
	// Requirements are the steps after which the request is permitted. They are zero if it is allowed or denied outright.
	// If there are requirements, Policies lists both the matching forbids and the permits.
	Requirements Requirements
	// Policies are the ids of the statements that led to the decision, sorted: the forbids that match, or else the permits. An id is
	// "namespace/policy/@id", or "namespace/policy#n" for the statement number n (from 0) without an @id. If no statement matches,
	// Policies is empty and the request is denied.
	Policies []string
	// Errors say why a request was denied without a decision of the policies: the request is invalid, a policy failed to evaluate, or
	// a stored policy is invalid.
	Errors []string
}

// Document is a policy as operators write it: Cedar statements under one name.
type Document struct {
	ID        identity.Name
	Namespace identity.Name
	Text      string
}

// fullName returns "namespace/name".
func (d Document) fullName() string { return d.Namespace.String() + "/" + d.ID.String() }

// Problem is a mistake in a document.
type Problem struct {
	Line, Column int // both start at 1
	Message      string
	Hint         string // how to correct the mistake; can be empty
}

// String returns "line:column: message (hint)".
func (p Problem) String() string {
	s := fmt.Sprintf("%d:%d: %s", p.Line, p.Column, p.Message)
	if p.Hint != "" {
		s += " (" + p.Hint + ")"
	}
	return s
}

// InvalidError is returned for a document with mistakes. It wraps [ErrInvalid].
type InvalidError struct {
	Policy   string // namespace/name
	Problems []Problem
}

func (e *InvalidError) Error() string {
	lines := slicesx.Map(e.Problems, Problem.String)
	return fmt.Sprintf("policy %s is invalid: %s", e.Policy, strings.Join(lines, "; "))
}

// Unwrap returns [ErrInvalid].
func (e *InvalidError) Unwrap() error { return ErrInvalid }
