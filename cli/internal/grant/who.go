// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"errors"
	"fmt"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
	"warder/internal/lazy"
)

// The kinds of [Who].
const (
	Operator = "operator"
	Workload = "workload"
	Group    = "group"
)

var (
	validName = lazy.Regexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	scopes    = map[string]string{Workload: "== Workload", Operator: "== Operator", Group: "in Group"}
)

// Who is the identity or the group that gets access.
type Who struct{ Kind, Namespace, Name string }

// ParseWho parses KIND:NAMESPACE/NAME, or KIND:NAME in the given namespace.
func ParseWho(text, namespace string) (Who, error) {
	kind, rest, _ := strings.Cut(text, ":")
	if scopes[kind] == "" {
		return Who{}, failure.New("write it like workload:shop/web, operator:shop/ann or group:shop/developers",
			"invalid identity or group %q", text)
	}
	who := Who{Kind: kind}
	who.Namespace, who.Name = input.SplitName(rest, namespace)
	return who, CheckNames(who.Namespace, who.Name)
}

// CheckNames refuses a name that could change the meaning of a policy's text.
func CheckNames(names ...string) error {
	for _, name := range names {
		if !validName().MatchString(name) {
			return failure.New("use a-z, 0-9 and single hyphens between them", "invalid name %q", name)
		}
	}
	return nil
}

func (w Who) String() string { return w.Kind + ":" + w.Namespace + "/" + w.Name }

// Scope returns the principal's scope in Cedar.
func (w Who) Scope() string {
	return fmt.Sprintf(`principal %s::"%s/%s"`, scopes[w.Kind], w.Namespace, w.Name)
}

// WorkloadScope returns the scope of the workloads among a group, or that of one workload.
func (w Who) WorkloadScope() string { return strings.Replace(w.Scope(), " in ", " is Workload in ", 1) }

// CheckEnabled refuses a disabled identity. A group passes, and so does an identity that the caller may not read; both count as existing.
func CheckEnabled(c *session.Client, who Who) (exists bool, _ error) {
	if who.Kind == Group {
		return true, nil
	}
	principal, err := input.ParsePrincipal(who.String(), "")
	if err != nil {
		return false, err
	}
	reply, err := c.Identities.GetIdentity(client.Linearizable(c.Context()), &warderv1.GetIdentityRequest{Principal: principal})
	if reply.GetIdentity().GetState() == warderv1.IdentityState_IDENTITY_STATE_DISABLED {
		return true, failure.Refusal("first run warder identity enable "+who.String(), "not done: %s is disabled", who)
	}
	return !errors.Is(err, client.ErrNotFound), nil
}
