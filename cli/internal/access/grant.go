// SPDX-License-Identifier: Apache-2.0

package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/grant"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
)

// partFlags are --path and --prefix. They are lists only so that a second value cannot silently replace the first.
type partFlags struct{ paths, prefixes []string }

func (f *partFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.paths, "path", nil, "only the secrets below this `folder` of Vault, such as 'secret/shop/*'")
	cmd.Flags().StringArrayVar(&f.prefixes, "prefix", nil, "only the secrets whose names begin with this `text`, such as shop-")
	cmd.MarkFlagsMutuallyExclusive("path", "prefix")
}

// grantOfArguments never takes the namespace from the context, which the command line does not show.
func (f *partFlags) grantOfArguments(c *session.Client) (*warderv1.RoleGrant, error) {
	switch parts := slices.Concat(f.paths, f.prefixes); {
	case len(parts) > 1:
		return nil, failure.New("run the command once for each", "a grant has only one --path or --prefix")
	case slices.Contains(parts, ""):
		return nil, failure.New("for the whole namespace, leave the flag out", "--path and --prefix cannot be empty")
	}
	who, namespace := grant.CompleteWho(c.Args[0], c.Settings.Namespace)
	if c.Flags.Namespace == "" && namespace == "system" && strings.Contains(who, ":") {
		return nil, failure.New("name it, as in --namespace shop", "%s can have a role in any namespace", who)
	}
	return &warderv1.RoleGrant{
		Who: who, Role: c.Args[1], Namespace: cmp.Or(c.Flags.Namespace, namespace), Path: cmp.Or(f.paths...), Prefix: cmp.Or(f.prefixes...),
	}, nil
}

// describeRole returns a text such as "editor of shop-* in the namespace shop".
func describeRole(g *warderv1.RoleGrant) string {
	if part := describePart(g); part != "" {
		return fmt.Sprintf("%s of %s in the namespace %s", g.GetRole(), part, g.GetNamespace())
	}
	return g.GetRole() + " in the namespace " + g.GetNamespace()
}

// describePart returns "" for a whole namespace.
func describePart(g *warderv1.RoleGrant) string {
	if g.GetPrefix() != "" {
		return g.GetPrefix() + "*"
	}
	return cmp.Or(g.GetPath(), g.GetSecret())
}

func newPolicyGrantCmd(sess *session.Session) *cobra.Command {
	var ends grant.EndFlags
	var part partFlags
	var isDryRun, skipsCheck bool
	cmd := &cobra.Command{
		Use: "grant WHO ROLE", Short: "Give a person, a group or a workload a role in a namespace",
		Long: `Give a role in one namespace: that of WHO, or the one that --namespace names. That needs the action policy.write, or the role
owner.

  viewer    sees the names, owners, versions and states of secrets, but no value
  reader    also reads their values
  editor    also stores, changes, deletes and restores them, but destroys nothing for good
  owner     a person who also gives others these three roles or single secrets, and sees who reads
  planner   checks a folder with "warder apply --dry-run" as the deployer, and changes nothing
  deployer  applies a folder; what widens access waits for an operator's approval

The roles viewer, reader, editor and owner never cover an exchange's key, and only a person restores a secret.
The roles planner and deployer are only for workloads, such as CI jobs, and are stored in the namespace system.

With --for, the role ends by itself, and programs that need it then stop. A permanent grant of the same role stays as it is.`,
		Example: `  warder policy grant group:shop/developers editor
  warder policy grant operator:people/fay owner --namespace teams --path 'secret/shop/*'
  warder policy grant operator:system/dana reader --namespace shop --for 2h
  warder policy grant workload:shop/ci deployer`,
		ValidArgsFunction: completeRole,
		RunE: sess.Call(func(c *session.Client) error {
			g, err := part.grantOfArguments(c)
			if err != nil {
				return err
			}
			if isPathOfAPI(g.GetPath()) && !skipsCheck {
				return failure.New("leave out data/ or metadata/; if a folder has that name, add --no-check",
					"--path %s is written as in Vault's policies, and would cover nothing", g.GetPath())
			}
			if g.EndsAt, err = ends.End(c.Cmd); err != nil {
				return err
			}
			if isDryRun {
				return showGrantText(c, g)
			}
			return storeGrant(c, &warderv1.PutGrantRequest{Grant: g, MayOverlap: skipsCheck}, &ends)
		}),
	}
	ends.Add(cmd)
	part.add(cmd)
	cmd.Flags().BoolVar(&isDryRun, "dry-run", false, "only print the policy, such as for the folder of warder apply")
	cmd.Flags().BoolVar(&skipsCheck, "no-check", false, "accept a --path that begins with data or metadata, or overlaps a --prefix")
	return cmd
}

// isPathOfAPI reports whether a path has the part that Vault's API puts between the mount and the folders.
func isPathOfAPI(path string) bool {
	_, belowMount, _ := strings.Cut(path, "/")
	return strings.HasPrefix(belowMount, "data/") || strings.HasPrefix(belowMount, "metadata/")
}

func completeRole(_ *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) != 1 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return []string{"viewer", "reader", "editor", "owner", "planner", "deployer"}, cobra.ShellCompDirectiveNoFileComp
}

func showGrantText(c *session.Client, g *warderv1.RoleGrant) error {
	reply, err := grant.Service(c).PreviewGrant(c.Context(), &warderv1.PreviewGrantRequest{Grant: g})
	if err != nil {
		return err
	}
	p := reply.GetPolicy()
	c.Noticef("nothing is stored; in a folder for warder apply, this is the file %s/policies/%s.cedar", p.GetNamespace(), p.GetName())
	result := describeGrant(p)
	result.Text = p.GetText()
	return c.Show(result, func(t *output.Table) { t.AppendText(p.GetText()) })
}

func storeGrant(c *session.Client, request *warderv1.PutGrantRequest, ends *grant.EndFlags) error {
	reply, err := grant.Put(c, request, ends)
	if err != nil {
		return err
	}
	g, result := request.GetGrant(), describeGrant(reply.GetPolicy())
	return c.Show(result, func(t *output.Table) {
		t.Row("granted", g.GetWho()+" is "+describeRole(g))
		t.RowIfSet("until", output.Time(reply.GetPolicy().GetEndsAt()))
		t.Row("policy", result.Policy)
	})
}

func newPolicyRevokeCmd(sess *session.Session) *cobra.Command {
	var part partFlags
	cmd := &cobra.Command{
		Use: "revoke WHO ROLE", Short: "Take away a role that grant gave",
		Long: `Take away a role, with and without --for. Give its --path or --prefix too. Programs that need the role stop. Change the secrets
too, because their readers may remember them. The grants that an owner has made stay.

If another policy still gives an identity the same access, the command names it and fails.
For the members of a group, see "warder secret readers".`,
		Example:           "  warder policy revoke group:shop/developers editor",
		ValidArgsFunction: completeRole,
		RunE: sess.Call(func(c *session.Client) error {
			g, err := part.grantOfArguments(c)
			if err != nil {
				return err
			}
			return revokeGrant(c, g)
		}),
	}
	part.add(cmd)
	return cmd
}

func revokeGrant(c *session.Client, g *warderv1.RoleGrant) error {
	reply, err := grant.End(c, g)
	if err != nil {
		return err
	}
	if remaining := reply.GetRemainingPermits(); len(remaining) > 0 {
		return failure.Refusal("change those policies, or the identity's groups", "the grant is deleted, but %s keeps %s by %s",
			g.GetWho(), reply.GetAction(), strings.Join(remaining, " and "))
	}
	kept := otherGrants(c, g)
	return c.Show(map[string]any{"deleted": reply.GetDeleted(), "kept": kept}, func(t *output.Table) {
		t.Row(g.GetWho() + " is no longer " + describeRole(g))
		for _, role := range kept {
			t.Row("but is still " + role)
		}
	})
}

// otherGrants describes the other grants that a grantee has in the same namespace, as far as the caller may list them.
func otherGrants(c *session.Client, g *warderv1.RoleGrant) []string {
	request, roles := &warderv1.ListGrantsRequest{Namespace: g.GetNamespace()}, []string{}
	list, _ := pages.FetchAll(client.Linearizable(c.Context()), grant.Service(c).ListGrants, request) // the revocation is done anyway
	for _, stored := range list.GetPolicies() {
		other := stored.GetGrant()
		hasEnded := other.GetEndsAt() != nil && other.GetEndsAt().AsTime().Before(time.Now())
		if other.GetWho() == g.GetWho() && !hasEnded {
			roles = append(roles, describeRole(other))
		}
	}
	return roles
}
