package secrets

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/grant"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/review"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

func newSecretAllowCmd(sess *session.Session) *cobra.Command {
	var ends grant.EndFlags
	var stopsPrograms, skipsCheck bool
	cmd := &cobra.Command{
		Use: "allow NAME READER", Short: "Let an identity or a group read a secret",
		Long: `Let a workload, an operator or a group read a secret. That needs the action policy.write, or the role owner. The node stores a
policy that permits credential.read and credential.reveal on this secret, and lets workloads get tokens for it alone.
If the reader is in another namespace, the policy is stored in the namespace system. The command fails if a forbid overrides it.

The access belongs to this secret. It returns with "warder secret restore", and never covers a new secret of the same name.
Only a client of Vault continues a deleted secret, by writing to its path.

With --for, the access ends by itself, and the reader's programs then stop. Permanent access of the same reader stays as it is.`,
		Example: `  warder secret allow shop/db workload:shop/web
  warder secret allow shop/db operator:shop/ann --for 2h
  warder secret allow vendors/cards group:shop/backend`,
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			request := &warderv1.PutGrantRequest{Grant: grantOfSecret(c, namespace, name), SecretMayBeMissing: skipsCheck}
			return allow(c, request, &ends, stopsPrograms)
		}),
	}
	ends.Add(cmd)
	session.AddStopProgramsFlag(cmd, &stopsPrograms)
	cmd.Flags().BoolVar(&skipsCheck, "no-check", false, "accept a secret that does not exist yet")
	return cmd
}

func grantOfSecret(c *session.Client, namespace, name string) *warderv1.RoleGrant {
	who, _ := grant.CompleteWho(c.Args[1], c.Settings.Namespace)
	return &warderv1.RoleGrant{Who: who, Role: "reader", Namespace: namespace, Secret: name}
}

func allow(c *session.Client, request *warderv1.PutGrantRequest, ends *grant.EndFlags, stopsPrograms bool) (err error) {
	g := request.GetGrant()
	if g.EndsAt, err = ends.End(c.Cmd); err != nil {
		return err
	}
	if err := checkIsSecret(c, g.GetNamespace(), g.GetSecret(), "warder bot add lets a program use it without seeing it"); err != nil {
		return err
	}
	// The permit that it replaces may be from release 0.6.0, which has also given tokens for other secrets.
	if err := c.CheckProgramsGoOn(request, stopsPrograms, session.StopProgramsHint); err != nil {
		return err
	}
	reply, err := grant.Put(c, request, ends)
	if err != nil {
		return err
	}
	readers, _ := listReaders(c, g.GetNamespace(), g.GetSecret(), g.GetWho()) // they only complete the sentence
	secret, policy := output.FullName(g.GetNamespace(), g.GetSecret()), reply.GetPolicy()
	return c.Show(reply, func(t *output.Table) {
		t.Row("allowed", g.GetWho()+" may read "+secret+conditionOf(g.GetWho(), readers.GetReaders()))
		t.RowIfSet("until", output.Time(policy.GetEndsAt()))
		t.Row("policy", output.FullName(policy.GetNamespace(), policy.GetName()))
	})
}

// conditionOf returns the end of the sentence that an identity may read a secret. It is empty if other policies demand nothing.
func conditionOf(identity string, readers []*warderv1.SecretUser) string {
	at := slices.IndexFunc(readers, func(r *warderv1.SecretUser) bool {
		return r.GetIdentity() == identity && r.GetMay() != warderv1.SecretAccess_SECRET_ACCESS_YES
	})
	if at < 0 {
		return ""
	}
	if readers[at].GetMay() == warderv1.SecretAccess_SECRET_ACCESS_WITH_STEPS {
		return ", with the second factor or the approvals that another policy demands"
	}
	return ", unless the condition of another policy forbids the request"
}

func newSecretDisallowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "disallow NAME READER", Short: "Revoke the access that allow granted",
		Long: `Delete the policies that "warder secret allow" has stored, with and without --for. The reader's programs stop if they use the
secret. Change the value too, because the reader may remember it.

If another permit still gives access to the reader, or to a member of the group, the command names it and fails. That check needs
the action policy.test, or the role owner.`,
		Example: "  warder secret disallow shop/db workload:shop/web",
		RunE:    sess.CallWithName(disallow),
	}
}

func disallow(c *session.Client, namespace, name string) error {
	g, secret := grantOfSecret(c, namespace, name), output.FullName(namespace, name)
	reply, err := grant.End(c, g)
	if err != nil && !errors.Is(err, client.ErrNotFound) {
		return err
	}
	deleted := reply.GetDeleted()
	done := "the policy " + strings.Join(deleted, " and ") + " is deleted"
	if len(deleted) == 0 {
		done = fmt.Sprintf("warder secret allow has stored no policy for %s and %s", secret, g.GetWho())
	}
	readers, err := listReaders(c, namespace, name, g.GetWho())
	others := session.NamesOf(readers.GetReaders(), func(r *warderv1.SecretUser) string {
		other := r.GetIdentity() + " by " + cmp.Or(strings.Join(r.GetPermits(), " and "), "a policy of the namespace system")
		if r.GetLacksToken() {
			other += " (with a token that it already has, or as soon as it may get one)"
		}
		return other
	})
	if permits := reply.GetRemainingPermits(); client.Reason(err) == warderv1.Reason_REASON_NAMESPACE_FOREIGN && len(deleted) > 0 {
		others, err = slicesx.Map(permits, func(id string) string { return g.GetWho() + " by " + id }), nil // an owner's colleague
	}
	switch {
	case err != nil:
		return failure.Refusal("check with warder policy review credential:"+secret,
			"%s, but other permits could not be checked: %s", done, failure.Summary(err))
	case len(others) > 0:
		return failure.Refusal("change those policies, or the reader's groups", "%s, but access remains for %s", done, strings.Join(others, ", "))
	case len(deleted) == 0:
		return failure.Refusal("check the names with warder secret readers "+secret, "%s, which has no access", done)
	}
	return c.Show(&warderv1.DeletePolicyResponse{}, func(t *output.Table) { t.Row(g.GetWho() + " may no longer read " + secret) })
}

func newSecretReadersCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "readers NAME", Short: "Show who may read a secret, and by which permits",
		Long: `Show the enabled identities that may read a secret's values. That needs the action policy.test, or the role owner.
"warder policy review" also shows who did.
A workload whose permit applies, but that may not get a token for the secret, is shown with "no, lacks token.issue".`,
		Example: "  warder secret readers shop/db",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := listReaders(c, namespace, name, "")
			if slices.ContainsFunc(reply.GetReaders(), (*warderv1.SecretUser).GetUsesLastMappedGroups) {
				c.Notice(review.LastSeenNotice)
			}
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("IDENTITY", "MAY", "PERMITS")
				for _, r := range reply.GetReaders() {
					may := review.DescribeAccess(output.Enum(r.GetMay()), r.GetLacksToken())
					if r.GetEndsAt() != nil {
						may += ", until " + output.Time(r.GetEndsAt())
					}
					t.Row(r.GetIdentity(), may, strings.Join(r.GetPermits(), " "))
				}
			})
		}),
	}
}

func listReaders(c *session.Client, namespace, name, only string) (*warderv1.ListSecretReadersResponse, error) {
	request := &warderv1.ListSecretReadersRequest{Namespace: namespace, Name: name, Only: only}
	return pages.FetchAll(client.Linearizable(c.Context()), secretService(c).ListSecretReaders, request)
}
