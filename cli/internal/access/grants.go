// SPDX-License-Identifier: Apache-2.0

package access

import (
	"cmp"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/grant"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

// describedGrant is a grant in the output of the commands.
type describedGrant struct {
	Who       string    `json:"who"`
	Role      string    `json:"role"`
	Namespace string    `json:"namespace"`
	Path      string    `json:"path,omitempty"`
	Prefix    string    `json:"prefix,omitempty"`
	EndsAt    time.Time `json:"endsAt,omitzero"`
	Policy    string    `json:"policy"`
	Text      string    `json:"text,omitempty"`
}

func describeGrant(p *warderv1.Policy) describedGrant {
	g := p.GetGrant()
	described := describedGrant{
		Who: g.GetWho(), Role: g.GetRole(), Namespace: g.GetNamespace(), Path: g.GetPath(), Prefix: g.GetPrefix(),
		Policy: output.FullName(p.GetNamespace(), p.GetName()),
	}
	if g.GetEndsAt() != nil {
		described.EndsAt = g.GetEndsAt().AsTime()
	}
	return described
}

func newPolicyGrantsCmd(sess *session.Session) *cobra.Command {
	var all bool
	return session.AddAllNamespacesFlag(&cobra.Command{
		Use: "grants", Short: "List who has which role",
		Long: `List the roles in one namespace, or in all. An owner sees those within her part. Other policies, including a grant that somebody
has edited, can give access too: "warder secret readers" shows everybody who may read a secret.`,
		Example: "  warder policy grants --namespace shop",
		RunE: sess.Call(func(c *session.Client) error {
			roles, err := listRoles(c, all)
			if err != nil {
				return err
			}
			grants := append([]describedGrant{}, slicesx.Map(roles, describeGrant)...)
			return c.Show(map[string]any{"grants": grants}, func(t *output.Table) {
				t.Row("NAMESPACE", "WHO", "ROLE", "UNTIL", "POLICY", "PART")
				for i, g := range grants {
					t.Row(g.Namespace, g.Who, g.Role, describeEnd(roles[i].GetEndsAt()), g.Policy, describePart(roles[i].GetGrant()))
				}
			})
		}),
	}, &all)
}

// describeEnd returns "" for a policy without an end.
func describeEnd(end *timestamppb.Timestamp) string {
	if end == nil || end.AsTime().After(time.Now()) {
		return output.Time(end)
	}
	return output.Time(end) + " (ended)"
}

// listRoles returns the policies of the grants, without those for one secret.
func listRoles(c *session.Client, all bool) ([]*warderv1.Policy, error) {
	reply, err := session.ListNamespaces(c, all, func(namespace string, namesOthers bool) (*warderv1.ListGrantsResponse, error) {
		request := &warderv1.ListGrantsRequest{Namespace: namespace, WithOtherNamespaces: namesOthers}
		return pages.FetchAll(c.Context(), grant.Service(c).ListGrants, request)
	})
	roles := slices.DeleteFunc(reply.GetPolicies(), func(p *warderv1.Policy) bool { return p.GetGrant().GetSecret() != "" })
	slices.SortStableFunc(roles, func(a, b *warderv1.Policy) int {
		first, second := a.GetGrant(), b.GetGrant()
		return cmp.Or(cmp.Compare(first.GetNamespace(), second.GetNamespace()), cmp.Compare(first.GetWho(), second.GetWho()))
	})
	return roles, err
}
