package access

import (
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// NamespaceScope is a [Scope] whose answers reach other people than the caller, such as a chat.
type NamespaceScope interface {
	// Shows reports whether these people may learn about a namespace.
	Shows(namespace identity.Name) bool
}

// Sees reports whether an answer may tell the caller about a namespace that its request does not name. Only callers of the namespace system,
// and those on the local socket, see other namespaces. Where an action exists for what is shown, ask [Pipeline.Permits] instead.
func (c *Caller) Sees(namespace identity.Name) bool {
	if scope, isNarrow := c.Scope.(NamespaceScope); isNarrow && !scope.Shows(namespace) {
		return false
	}
	return c.Local() || c.IsOf(namespace) || c.Principal.Namespace == policy.SystemNamespace()
}
