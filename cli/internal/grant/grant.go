// SPDX-License-Identifier: Apache-2.0

// Package grant has what "warder policy grant" and "warder secret allow" share. The node writes their policies.
package grant

import (
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
)

// Service returns the client of GrantService.
func Service(c *session.Client) warderv1connect.GrantServiceClient {
	return client.Service(c.Client, warderv1connect.NewGrantServiceClient)
}

// CompleteWho returns KIND:NAMESPACE/NAME for an identity or a group, and its namespace. KIND:NAME is in the given namespace.
func CompleteWho(text, defaultNamespace string) (who, namespace string) {
	kind, rest, hasKind := strings.Cut(text, ":")
	if !hasKind { // the node says how to write it
		return text, defaultNamespace
	}
	namespace, name := input.SplitName(rest, defaultNamespace)
	return kind + ":" + namespace + "/" + name, namespace
}

// Put stores a grant with the end that the flags name, and prints the node's doubts about it. For example, Warder cannot know whether
// a group without members is mistyped, or gets members later.
func Put(c *session.Client, request *warderv1.PutGrantRequest, ends *EndFlags) (*warderv1.PutGrantResponse, error) {
	c.DescribesOwnEffects = true
	reply, err := Service(c).PutGrant(c.Context(), request)
	if err != nil {
		ends.noteApproval(c, request.GetGrant().GetEndsAt(), err)
		hint := "ask an administrator, or an owner of these secrets"
		if g := request.GetGrant(); g.GetSecret() == "" && c.Flags.Namespace == "" {
			hint += "; for a role in another namespace than " + g.GetNamespace() + ", add --namespace"
		}
		return nil, failure.WithHint(err, client.ErrPermissionDenied, hint)
	}
	c.LogWarnings(reply.GetWarnings())
	return reply, nil
}

// End deletes a grant, with and without an end.
func End(c *session.Client, g *warderv1.RoleGrant) (*warderv1.EndGrantResponse, error) {
	return Service(c).EndGrant(client.Linearizable(c.Context()), &warderv1.EndGrantRequest{Grant: g})
}
