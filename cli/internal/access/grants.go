// SPDX-License-Identifier: Apache-2.0

package access

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/grant"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
)

// describedGrant is a grant in the output of the commands.
type describedGrant struct {
	Who       string     `json:"who"`
	Role      grant.Role `json:"role"`
	Namespace string     `json:"namespace"`
	EndsAt    time.Time  `json:"endsAt,omitzero"`
	Policy    string     `json:"policy"`
	IsEdited  bool       `json:"edited,omitempty"` // the stored text is no longer the role's
	Text      string     `json:"text,omitempty"`
}

func describeGrant(g grant.Grant) describedGrant {
	return describedGrant{Who: g.Who.String(), Role: g.Role, Namespace: g.Namespace, EndsAt: g.End, Policy: g.Policy()}
}

func newPolicyGrantsCmd(sess *session.Session) *cobra.Command {
	var all bool
	return session.AddAllNamespacesFlag(&cobra.Command{
		Use: "grants", Short: "List who has which role",
		Long: `List the roles that "warder policy grant" has given in one namespace, or in all. Other policies can give access too:
"warder secret readers" shows everybody who may read a secret.`,
		Example: "  warder policy grants --namespace shop",
		RunE: sess.Call(func(c *session.Client) error {
			grants, err := listGrants(c, all)
			if err != nil {
				return err
			}
			return c.Show(map[string]any{"grants": grants}, func(t *output.Table) {
				t.Row("NAMESPACE", "WHO", "ROLE", "UNTIL", "POLICY")
				for _, g := range grants {
					addGrantRow(t, g)
				}
			})
		}),
	}, &all)
}

func addGrantRow(t *output.Table, g describedGrant) {
	role, until := string(g.Role), ""
	if g.IsEdited {
		role += " (edited)"
	}
	if !g.EndsAt.IsZero() {
		until = describeEnd(timestamppb.New(g.EndsAt))
	}
	t.Row(g.Namespace, g.Who, role, until, g.Policy)
}

// describeEnd returns "" for a policy without an end.
func describeEnd(end *timestamppb.Timestamp) string {
	if end == nil || end.AsTime().After(time.Now()) {
		return output.Time(end)
	}
	return output.Time(end) + " (ended)"
}

func listGrants(c *session.Client, all bool) ([]describedGrant, error) {
	policies, err := listWithSystem(c, all)
	if err != nil {
		return nil, err
	}
	grants := []describedGrant{}
	for _, listed := range policies {
		if !grant.MayBeOne(listed.GetName()) {
			continue
		}
		reply, err := c.Policies.GetPolicy(c.Context(), &warderv1.GetPolicyRequest{Namespace: listed.GetNamespace(), Name: listed.GetName()})
		if err != nil && !errors.Is(err, client.ErrNotFound) { // somebody may have revoked it since
			return nil, err
		}
		stored := reply.GetPolicy()
		g, isOne := grant.Parse(stored.GetName(), stored.GetText())
		if !isOne || g.PolicyNamespace != stored.GetNamespace() {
			continue
		}
		if all || g.Namespace == c.Settings.Namespace {
			described := describeGrant(g)
			described.IsEdited = g.Text != stored.GetText()
			grants = append(grants, described)
		}
	}
	slices.SortFunc(grants, func(a, b describedGrant) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Who, b.Who), cmp.Compare(a.Policy, b.Policy))
	})
	return grants, nil
}

// listWithSystem also lists the policies of the namespace system, which has the grants for jobs and for its own people.
func listWithSystem(c *session.Client, all bool) ([]*warderv1.Policy, error) {
	list := func(namespace string, namesOthers bool) (*warderv1.ListPoliciesResponse, error) {
		request := &warderv1.ListPoliciesRequest{Namespace: namespace, WithOtherNamespaces: namesOthers}
		return pages.FetchAll(c.Context(), c.Policies.ListPolicies, request)
	}
	reply, err := session.ListNamespaces(c, all, list)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(reply.GetPolicies(), func(p *warderv1.Policy) bool { return p.GetNamespace() == grant.System }) {
		return reply.GetPolicies(), nil
	}
	system, err := list(grant.System, false)
	if errors.Is(err, client.ErrPermissionDenied) {
		c.Notice("the grants that are stored in the namespace system are left out, because you may not read its policies")
		err = nil
	}
	return append(reply.GetPolicies(), system.GetPolicies()...), err
}
