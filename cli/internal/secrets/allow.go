package secrets

import (
	"cmp"
	"errors"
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
	"warder/cli/internal/review"
	"warder/cli/internal/secretpermit"
	"warder/cli/internal/session"
)

func newSecretAllowCmd(sess *session.Session) *cobra.Command {
	var ends grant.EndFlags
	var stopsPrograms, skipsCheck bool
	cmd := &cobra.Command{
		Use: "allow NAME READER", Short: "Let an identity or a group read a secret",
		Long: `Let a workload, an operator or a group read a secret. The command stores an ordinary policy that permits credential.read and
credential.reveal on this secret, and lets workloads get tokens for it alone. So it needs the action policy.write.

If the reader is in another namespace, the policy is stored in the namespace system. The command fails if a forbid overrides it.
That check needs the action policy.test.

With --for, the access ends by itself, and the reader's programs then stop. Permanent access of the same reader stays as it is.`,
		Example: `  warder secret allow shop/db workload:shop/web
  warder secret allow shop/db operator:shop/ann --for 2h
  warder secret allow vendors/cards group:shop/backend`,
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			if !skipsCheck && isOperator(c) { // a workload would need a token for the check
				if err := checkExists(c, namespace, name); err != nil {
					return err
				}
			}
			return allow(c, namespace, name, &ends, stopsPrograms)
		}),
	}
	ends.Add(cmd)
	session.AddStopProgramsFlag(cmd, &stopsPrograms)
	cmd.Flags().BoolVar(&skipsCheck, "no-check", false, "accept a secret that does not exist yet")
	return cmd
}

// checkExists refuses a mistyped name. A caller who may not read the secret learns nothing, and passes.
func checkExists(c *session.Client, namespace, name string) error {
	request := &warderv1.GetCredentialRequest{Namespace: namespace, Name: name}
	if _, err := c.Credentials.GetCredential(client.Linearizable(c.Context()), request); errors.Is(err, client.ErrNotFound) {
		return failure.Refusal("correct the name, store the secret first, or add --no-check", "not done: %s", failure.Summary(err))
	}
	return nil
}

func allow(c *session.Client, namespace, name string, ends *grant.EndFlags, stopsPrograms bool) error {
	end, err := ends.End(c.Cmd)
	if err != nil {
		return err
	}
	p, err := secretpermit.New(namespace, name, c.Args[1], c.Settings.Namespace, end)
	if err == nil {
		err = checkIsSecret(c, namespace, name, "warder bot add lets a program use it without seeing it")
	}
	if err != nil {
		return err
	}
	reader, _ := grant.ParseWho(p.Reader, "")                // secretpermit has parsed it
	if _, err := grant.CheckEnabled(c, reader); err != nil { // the node refuses a missing one, and suggests a name
		return err
	}
	c.DescribesOwnEffects = true
	stored, unread := c.Policies.GetPolicy(c.Context(), &warderv1.GetPolicyRequest{Namespace: p.Namespace, Name: p.Name})
	request := &warderv1.PutPolicyRequest{Namespace: p.Namespace, Name: p.Name, Text: p.Text}
	if unread == nil && stored.GetPolicy().GetText() != p.Text { // a permit from release 0.6.0 also gives tokens for other secrets
		review.PrintSummary(c, "--help", &warderv1.PolicyChange{Namespace: p.Namespace, Name: p.Name, Text: p.Text})
		if err := c.CheckProgramsGoOn(request, stopsPrograms, session.StopProgramsHint); err != nil {
			return err
		}
	}
	reply, err := grant.Put(c, request)
	if err != nil {
		ends.NoteApproval(c, end, err)
		return failure.WithHint(err, client.ErrPermissionDenied, "ask somebody who may write the policies of the namespace "+p.Namespace)
	}
	policy := output.FullName(p.Namespace, p.Name)
	readers, err := listReaders(c, namespace, name, p.Reader)
	switch {
	case errors.Is(err, client.ErrPermissionDenied):
	case err != nil:
		return fmt.Errorf("the policy %s is stored, but a forbid may override it: %w", policy, err)
	case !slices.ContainsFunc(readers.GetReaders(), func(r *warderv1.SecretUser) bool { return !r.GetLacksToken() }):
		return refuseOverridden(c, p, errors.Is(unread, client.ErrNotFound))
	}
	return c.Show(reply, func(t *output.Table) {
		t.Row("allowed", p.Reader+" may read "+p.Secret+conditionOf(p.Reader, readers.GetReaders()))
		t.RowIfSet("until", output.Time(reply.GetPolicy().GetEndsAt()))
		t.Row("policy", policy)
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

// refuseOverridden deletes a new permit that a forbid overrides. Otherwise it would give access as soon as that forbid is gone.
func refuseOverridden(c *session.Client, p secretpermit.Permit, isNew bool) error {
	if isNew {
		if _, err := c.Policies.DeletePolicy(c.Context(), &warderv1.DeletePolicyRequest{Namespace: p.Namespace, Name: p.Name}); err == nil {
			return failure.Refusal("find the forbid with warder policy test",
				"not done: a forbid keeps %s from reading %s", p.Reader, p.Secret)
		}
	}
	return failure.Refusal("find the forbid with warder policy test, or delete the permit with warder secret disallow",
		"the policy %s is stored, but a forbid keeps %s from reading %s", output.FullName(p.Namespace, p.Name), p.Reader, p.Secret)
}

func newSecretDisallowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "disallow NAME READER", Short: "Revoke the access that allow granted",
		Long: `Delete the policies that "warder secret allow" has stored, with and without --for. The reader's programs stop if they use the
secret. Change the value too, because the reader may remember it.

If another permit still gives access to the reader, or to a member of the group, the command names it and fails. That check needs
the action policy.test.`,
		Example: "  warder secret disallow shop/db workload:shop/web",
		RunE:    sess.CallWithName(disallow),
	}
}

func disallow(c *session.Client, namespace, name string) error {
	p, err := secretpermit.New(namespace, name, c.Args[1], c.Settings.Namespace, time.Time{})
	if err != nil {
		return err
	}
	timed, _ := secretpermit.New(namespace, name, p.Reader, "", grant.AnyEnd) // it has the same valid names
	deleted, err := grant.Delete(c, p.Namespace, p.Name, timed.Name)
	if err != nil {
		return err
	}
	done := "the policy " + strings.Join(deleted, " and ") + " is deleted"
	if len(deleted) == 0 {
		done = fmt.Sprintf("warder secret allow has stored no policy for %s and %s", p.Secret, p.Reader)
	}
	readers, err := listReaders(c, namespace, name, p.Reader)
	others := session.NamesOf(readers.GetReaders(), func(r *warderv1.SecretUser) string {
		other := r.GetIdentity() + " by " + cmp.Or(strings.Join(r.GetPermits(), " and "), "a policy of the namespace system")
		if r.GetLacksToken() {
			other += " (with a token that it already has, or as soon as it may get one)"
		}
		return other
	})
	switch {
	case err != nil:
		return failure.Refusal("check with warder policy review credential:"+p.Secret,
			"%s, but other permits could not be checked: %s", done, failure.Summary(err))
	case len(others) > 0:
		return failure.Refusal("change those policies, or the reader's groups", "%s, but access remains for %s", done, strings.Join(others, ", "))
	case len(deleted) == 0:
		return failure.Refusal("check the names with warder secret readers "+p.Secret, "%s, which has no access", done)
	}
	return c.Show(&warderv1.DeletePolicyResponse{}, func(t *output.Table) { t.Row(p.Reader + " may no longer read " + p.Secret) })
}

func newSecretReadersCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "readers NAME", Short: "Show who may read a secret, and by which permits",
		Long: `Show the enabled identities that may read a secret's values. That needs the action policy.test. "warder policy review" also
shows who did. A workload whose permit applies, but that may not get a token for the secret, is shown with "no, lacks token.issue".`,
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
