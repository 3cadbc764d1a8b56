// SPDX-License-Identifier: Apache-2.0

package access

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/grant"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

func newPolicyGrantCmd(sess *session.Session) *cobra.Command {
	var ends grant.EndFlags
	var isDryRun bool
	cmd := &cobra.Command{
		Use: "grant WHO ROLE", Short: "Give a person, a group or a workload a role in a namespace",
		Long: `Give a role in one namespace: that of WHO, or the one that --namespace names. The command stores an ordinary policy, so it
needs the action policy.write.

  viewer    sees the names, owners, versions and states of secrets, but no value
  reader    also reads their values
  editor    also stores, changes, deletes and restores them, but destroys nothing for good
  planner   checks a folder with "warder apply --dry-run" as the deployer, and changes nothing
  deployer  applies a folder; what widens access waits for an operator's approval

The first three roles never cover an exchange's key, and only a person restores a secret. The last two are only for workloads, such as
CI jobs, and are stored in the namespace system.

With --for, the role ends by itself, and programs that need it then stop. A permanent grant of the same role stays as it is.`,
		Example: `  warder policy grant group:shop/developers editor
  warder policy grant operator:system/dana reader --namespace shop --for 2h
  warder policy grant workload:shop/ci deployer`,
		ValidArgsFunction: completeRole,
		RunE: sess.Call(func(c *session.Client) error {
			end, err := ends.End(c.Cmd)
			if err != nil {
				return err
			}
			g, err := grantOfArguments(c, end)
			if err != nil {
				return err
			}
			if err := checkHasEffect(c, g); err != nil {
				return err
			}
			if isDryRun {
				return showGrantText(c, g)
			}
			err = storeGrant(c, g)
			ends.NoteApproval(c, end, err)
			return err
		}),
	}
	ends.Add(cmd)
	cmd.Flags().BoolVar(&isDryRun, "dry-run", false, "only print the policy, such as for the folder of warder apply")
	return cmd
}

func completeRole(_ *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) != 1 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return slicesx.Map(grant.Roles, func(r grant.Role) string { return string(r) }), cobra.ShellCompDirectiveNoFileComp
}

// grantOfArguments never takes the namespace from the context, which the command line does not show.
func grantOfArguments(c *session.Client, end time.Time) (grant.Grant, error) {
	who, err := grant.ParseWho(c.Args[0], c.Settings.Namespace)
	if err != nil {
		return grant.Grant{}, err
	}
	namespace := c.Flags.Namespace
	if namespace == "" && who.Namespace == grant.System {
		return grant.Grant{}, failure.New("name it, as in --namespace shop", "%s can have a role in any namespace", who)
	}
	if namespace == "" {
		namespace = who.Namespace
	}
	return grant.New(who, grant.Role(c.Args[1]), namespace, end)
}

// checkHasEffect refuses a grant for an identity that is missing or disabled, or that a forbid overrides.
// It checks only what the caller may see.
func checkHasEffect(c *session.Client, g grant.Grant) error {
	if g.Who.Kind == grant.Group {
		return nil
	}
	exists, err := grant.CheckEnabled(c, g.Who)
	if err != nil {
		return err
	}
	if !exists {
		return failure.Refusal("check the name, or run warder identity create "+g.Who.String(), "not done: %s does not exist", g.Who)
	}
	decision, _ := testRole(c, g)
	for _, found := range decision.GetFindings() {
		if found.GetForbids() && !found.GetRequires() && decidesForAnyName(found) {
			return failure.Refusal("change that policy first", "not done: the forbid %s would override the grant", found.GetPolicy())
		}
	}
	return nil
}

// decidesForAnyName reports whether a statement that matches the request of [testRole] has no condition.
// Real requests might not meet one.
func decidesForAnyName(found *warderv1.PolicyFinding) bool {
	isCondition := func(part string) bool { return strings.HasPrefix(part, "when") || strings.HasPrefix(part, "unless") }
	return found.GetApplies() && len(found.GetParts()) > 0 && !slices.ContainsFunc(found.GetParts(), isCondition)
}

// testRole asks whether an identity has a role's main action on a resource that no policy names.
func testRole(c *session.Client, g grant.Grant) (*warderv1.TestPolicyResponse, error) {
	who, err := input.ParsePrincipal(g.Who.String(), "")
	if err != nil {
		return nil, err
	}
	action, resourceType := g.Role.MainAction()
	return c.Policies.TestPolicy(client.Linearizable(c.Context()), &warderv1.TestPolicyRequest{
		Principal: who, Action: action, Resource: &warderv1.Resource{Type: resourceType, Namespace: g.Namespace, Name: "any-new-name"},
	})
}

func showGrantText(c *session.Client, g grant.Grant) error {
	c.Noticef("nothing is stored; in a folder for warder apply, this is the file %s/policies/%s.cedar", g.PolicyNamespace, g.PolicyName)
	result := describeGrant(g)
	result.Text = g.Text
	return c.Show(result, func(t *output.Table) { t.AppendText(g.Text) })
}

func storeGrant(c *session.Client, g grant.Grant) error {
	c.DescribesOwnEffects = true
	request := &warderv1.PutPolicyRequest{Namespace: g.PolicyNamespace, Name: g.PolicyName, Text: g.Text}
	reply, err := grant.Put(c, request)
	if err != nil {
		return failure.WithHint(err, client.ErrPermissionDenied, "ask somebody who may write the policies of "+g.PolicyNamespace)
	}
	return c.Show(describeGrant(g), func(t *output.Table) {
		t.Row("granted", fmt.Sprintf("%s is %s in the namespace %s", g.Who, g.Role, g.Namespace))
		t.RowIfSet("until", output.Time(reply.GetPolicy().GetEndsAt()))
		t.Row("policy", g.Policy())
	})
}

func newPolicyRevokeCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "revoke WHO ROLE", Short: "Take away a role that grant gave",
		Long: `Delete the policies that "warder policy grant" has stored for a role, with and without --for. Programs that need the role
stop. Change the secrets too, because their readers may remember them.

If another policy still gives an identity the same access, the command names it and fails. That check needs the action policy.test.
For the members of a group, see "warder secret readers".`,
		Example:           "  warder policy revoke group:shop/developers editor",
		ValidArgsFunction: completeRole,
		RunE:              sess.Call(revokeGrant),
	}
}

func revokeGrant(c *session.Client) error {
	g, err := grantOfArguments(c, time.Time{})
	if err != nil {
		return err
	}
	timed, _ := grantOfArguments(c, grant.AnyEnd) // it has the same valid arguments
	deleted, err := grant.Delete(c, g.PolicyNamespace, g.PolicyName, timed.PolicyName)
	if err != nil {
		return err
	}
	if len(deleted) == 0 {
		return failure.Refusal("see warder policy grants --namespace "+g.Namespace,
			"%s has no grant of the role %s in %s", g.Who, g.Role, g.Namespace)
	}
	if err := checkRoleIsGone(c, g); err != nil {
		return err
	}
	return c.Show(map[string]any{"deleted": deleted}, func(t *output.Table) {
		t.Row(fmt.Sprintf("%s is no longer %s in the namespace %s", g.Who, g.Role, g.Namespace))
	})
}

func checkRoleIsGone(c *session.Client, g grant.Grant) error {
	if g.Who.Kind == grant.Group {
		return nil
	}
	decision, err := testRole(c, g)
	if err != nil {
		return failure.Refusal("check with warder policy test",
			"the grant is deleted, but other permits could not be checked: %s", failure.Summary(err))
	}
	needsSteps := decision.GetSecondFactorWithin() != nil || len(decision.GetApprovals()) > 0
	if decision.GetDecision() == warderv1.Decision_DECISION_ALLOW || needsSteps {
		action, _ := g.Role.MainAction()
		return failure.Refusal("change those policies, or the identity's groups", "the grant is deleted, but %s keeps %s by %s",
			g.Who, action, strings.Join(decision.GetPolicies(), " and "))
	}
	return nil
}
