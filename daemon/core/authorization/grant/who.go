// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"fmt"
	"strings"

	"warder/daemon/core/base/identity"
)

// The kinds of [Who].
const (
	Operator = "operator"
	Workload = "workload"
	Group    = "group"
)

var scopes = map[string]string{Workload: "== Workload", Operator: "== Operator", Group: "in Group"}

// Who is the identity or the group that gets access.
type Who struct {
	Kind            string
	Namespace, Name identity.Name
}

// ParseWho parses KIND:NAMESPACE/NAME.
func ParseWho(text string) (Who, error) {
	kind, rest, _ := strings.Cut(text, ":")
	named, err := identity.ParsePrincipal(Operator + ":" + rest)
	if err != nil || scopes[kind] == "" {
		return Who{}, fmt.Errorf("%w: invalid identity or group %q; write it like workload:shop/web, operator:shop/ann or group:shop/team",
			ErrInvalid, text)
	}
	return Who{kind, named.Namespace, named.Name}, nil
}

func (w Who) String() string { return fmt.Sprintf("%s:%s/%s", w.Kind, w.Namespace, w.Name) }

// MarshalText implements [encoding.TextMarshaler].
func (w Who) MarshalText() ([]byte, error) { return []byte(w.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (w *Who) UnmarshalText(text []byte) (err error) {
	*w, err = ParseWho(string(text))
	return err
}

// Principal returns the identity, unless w is a group.
func (w Who) Principal() (_ identity.Principal, isIdentity bool) {
	principal, err := identity.ParsePrincipal(w.String())
	return principal, err == nil
}

// scope returns the principal's scope in Cedar.
func (w Who) scope() string {
	return fmt.Sprintf(`principal %s::"%s/%s"`, scopes[w.Kind], w.Namespace, w.Name)
}

// workloadScope returns the scope of the workloads among a group, or that of one workload.
func (w Who) workloadScope() string { return strings.Replace(w.scope(), " in ", " is Workload in ", 1) }
