package access

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

// providerNamespace is the namespace of all issuers for people.
const providerNamespace = "system"

func newIssuerCmd(sess *session.Session) *cobra.Command {
	return command.Parent("issuer", `Accept Kubernetes, CI, cloud or OIDC identities for sign-in; "signer" signs for other systems`,
		newIssuerAddCmd(sess),
		newIssuerListCmd(sess),
		sess.CompleteArg(newIssuerShowCmd(sess), "issuer.read", issuerNames),
		sess.WithConfirmation(sess.CompleteArg(newIssuerRemoveCmd(sess), "issuer.read", issuerNames), "remove issuer %s and end all its sessions"),
		newIssuerLinkCmd(sess),
		sess.WithConfirmation(newIssuerUnlinkCmd(sess), "unlink %[2]s from issuer %[1]s and end the sessions of that link"),
		newSecretIDCmd(sess),
	)
}

func issuerNames(ctx context.Context, c *session.Client, namespace string) ([]string, error) {
	reply, err := c.Issuers.ListIssuers(ctx, &warderv1.ListIssuersRequest{Namespace: namespace})
	return session.NamesOf(reply.GetIssuers(), (*warderv1.Issuer).GetName), err
}

func newIssuerListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the namespace's issuers", Example: "  warder issuer list -n trading\n  warder issuer list -n system    # includes the issuers for people",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Issuers.ListIssuers(c.Context(), &warderv1.ListIssuersRequest{Namespace: c.Settings.Namespace})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("ISSUER", "PRESET", "URL", "SIGNS IN AS", "ADDED BY")
				for _, i := range reply.GetIssuers() {
					t.Row(output.FullName(i.GetNamespace(), i.GetName()), i.GetSettings().GetPreset(), i.GetSettings().GetUrl(), signsInAs(i), output.Principal(i.GetAddedBy()))
				}
			})
		}),
	}
}

func newIssuerShowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show an issuer, its linked accounts, and why tokens were refused",
		Long: `Show an issuer, its linked accounts, and why tokens were refused.
For people, it also names the operators who can sign in without the provider.
Each node remembers the last refusal of each kind until it restarts.
The command asks all nodes of the context.`,
		Example: "  warder issuer show shop/deploy",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			request := &warderv1.GetIssuerRequest{Namespace: namespace, Name: name}
			reply, err := c.Issuers.GetIssuer(c.Context(), request)
			if errors.Is(err, client.ErrNotFound) && !strings.Contains(c.Args[0], "/") && c.Flags.Namespace == "" {
				request.Namespace = providerNamespace // as for "add" and "link"; if that fails, the first error stands
				if provider, _ := c.Issuers.GetIssuer(c.Context(), request); provider.GetIssuer().GetSettings().GetPreset() == "oidc" {
					reply, err = provider, nil
				}
			}
			if err == nil {
				err = addRefusalsOfAllNodes(c.Context(), c, request, reply)
			}
			return c.ShowResponse(reply, err, func(t *output.Table) {
				addIssuerRows(t, reply.GetIssuer())
				for _, link := range reply.GetLinks() {
					t.Row("link", describeLink(link))
				}
				for _, other := range reply.GetWithoutProvider() {
					t.Row("without provider", output.Principal(other.GetPrincipal())+" can sign in by "+strings.Join(other.GetWays(), ", "))
				}
				for _, refusal := range reply.GetRefusals() {
					t.Row("refused", output.Time(refusal.GetTime())+" on "+refusal.GetNodeId()+": "+refusal.GetCause())
				}
			})
		}),
	}
}

func describeLink(link *warderv1.AccountLink) string {
	text := link.GetAccount() + " is " + output.Principal(link.GetPrincipal())
	if len(link.GetAudiences()) > 0 {
		text += "; at an endpoint, with the audience " + strings.Join(link.GetAudiences(), " or ")
	}
	return text
}

// addRefusalsOfAllNodes replaces the refusals in one node's reply with those that the context's nodes remember, the newest first.
func addRefusalsOfAllNodes(ctx context.Context, first *session.Client, request *warderv1.GetIssuerRequest, into *warderv1.GetIssuerResponse) error {
	c, err := first.DialBehindBalancers(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	if len(c.Endpoints()) == 1 {
		return nil
	}
	var all []*warderv1.RefusedProof
	for _, endpoint := range c.Endpoints() {
		reply, err := c.Issuers.GetIssuer(client.At(ctx, endpoint), request)
		if err != nil {
			c.Noticef("the refusals of %s are missing: %s", endpoint, failure.Summary(err))
		}
		all = append(all, reply.GetRefusals()...)
	}
	slices.SortFunc(all, func(x, y *warderv1.RefusedProof) int { return y.GetTime().AsTime().Compare(x.GetTime().AsTime()) })
	into.Refusals = all
	return nil
}

func newIssuerRemoveCmd(sess *session.Session) *cobra.Command {
	cmd := &cobra.Command{
		Use: "remove NAME", Short: "Remove an issuer and its links, and end its sessions", Example: "  warder issuer remove shop/deploy",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			request := &warderv1.RemoveIssuerRequest{Namespace: namespace, Name: name}
			if err := c.CheckProgramsGoOn(request, c.AcceptsStops(), session.StopProgramsHint); err != nil {
				return err
			}
			reply, err := c.Issuers.RemoveIssuer(c.Context(), request)
			err = failure.WithHint(err, client.ErrNotFound, "see warder issuer list; name an issuer for people as system/"+name)
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("removed " + output.FullName(namespace, name)) })
		}),
	}
	session.AddStopProgramsFlag(cmd, new(bool))
	return cmd
}

func newIssuerLinkCmd(sess *session.Session) *cobra.Command {
	var audiences []string
	cmd := &cobra.Command{
		Use: "link NAME IDENTITY ACCOUNT", Short: "Let an issuer's account sign in as an operator or a workload",
		Long: `Let an issuer's account sign in as a registered operator or workload. You must hold all rights of that identity.

For a workload, ACCOUNT is the exact claim "sub" of its tokens. The issuer must be in its namespace, and have no --identity.

For a person, it is the e-mail address, unless the issuer has another --account-claim. Write it exactly as the provider does, with the same
capital letters. After the person's first attempt, "warder issuer show" prints that spelling.`,
		Example: `  warder issuer link shop/k8s workload:shop/web system:serviceaccount:shop:web
  warder identity create operator:system/alice --group admins
  warder issuer link sso operator:system/alice alice@example.com`,
		RunE: sess.CallWithIdentity(1, func(c *session.Client, who *warderv1.Principal) error {
			namespace, name := issuerOfLink(c.Args[0], who)
			request := &warderv1.LinkAccountRequest{Namespace: namespace, Name: name, Principal: who, Account: c.Args[2], Audiences: audiences}
			reply, err := c.Issuers.LinkAccount(c.Context(), request)
			err = failure.WithHint(err, client.ErrAlreadyExists, "remove that link first: warder issuer unlink NAME IDENTITY")
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(c.Args[2] + " signs in as " + output.Principal(who)) })
		}),
	}
	cmd.Flags().StringArrayVar(&audiences, "audience", nil,
		`at "warder agent vault", accept this audience in place of the issuer's; may be repeated`)
	return cmd
}

func newIssuerUnlinkCmd(sess *session.Session) *cobra.Command {
	cmd := &cobra.Command{
		Use: "unlink NAME IDENTITY", Short: "Remove an identity's link, and end the sessions that began with it",
		Example: "  warder issuer unlink sso operator:system/alice",
		RunE: sess.CallWithIdentity(1, func(c *session.Client, who *warderv1.Principal) error {
			namespace, name := issuerOfLink(c.Args[0], who)
			request := &warderv1.UnlinkAccountRequest{Namespace: namespace, Name: name, Principal: who}
			if err := c.CheckProgramsGoOn(request, c.AcceptsStops(), session.StopProgramsHint); err != nil {
				return err
			}
			reply, err := c.Issuers.UnlinkAccount(c.Context(), request)
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("unlinked " + output.Principal(who)) })
		}),
	}
	session.AddStopProgramsFlag(cmd, new(bool))
	return cmd
}

// issuerOfLink splits an issuer's name. The default namespace is the one that can have a link for the identity.
func issuerOfLink(text string, who *warderv1.Principal) (namespace, name string) {
	if who.GetKind() == warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR {
		return input.SplitName(text, providerNamespace)
	}
	return input.SplitName(text, who.GetNamespace())
}

func signsInAs(i *warderv1.Issuer) string {
	if i.GetRemoving() {
		return "nobody; repeat warder issuer remove"
	} else if i.GetSettings().GetPreset() == "oidc" {
		return "operators, linked by " + i.GetSettings().GetAccountClaim()
	}
	return cmp.Or(output.Principal(i.GetSettings().GetIdentity()), "workloads, after warder issuer link")
}

func addIssuerRows(t *output.Table, i *warderv1.Issuer) {
	s := i.GetSettings()
	t.Row("issuer", output.FullName(i.GetNamespace(), i.GetName()))
	t.Row("preset", s.GetPreset())
	if s.GetPreset() == "approle" {
		t.Row("role_id", cmp.Or(s.GetRoleId(), i.GetName()))
	} else {
		t.Row("url", s.GetUrl())
		t.Row("keys", cmp.Or(s.GetKeysUrl(), "from a file"))
		t.Row("audience", s.GetAudience())
	}
	for _, condition := range s.GetConditions() {
		t.Row("requires", condition.GetClaim()+" = "+strings.Join(condition.GetValues(), " or "))
	}
	t.Row("signs in as", signsInAs(i))
	addPeopleRows(t, s)
	t.Row("ttl", durationtext.Format(s.GetTtl().AsDuration()))
	if s.GetMaxTtl() != nil {
		t.Row("max ttl", durationtext.Format(s.GetMaxTtl().AsDuration()))
	}
	if s.GetPeriodic() {
		t.Row("periodic", true)
	}
	if s.GetNoChildTokens() {
		t.Row("child tokens", "refused")
	}
	t.Row("single use", s.GetSingleUse())
	t.Row("added", output.Time(i.GetAddedAt())+" by "+output.Principal(i.GetAddedBy()))
}

func addPeopleRows(t *output.Table, s *warderv1.IssuerSettings) {
	if s.GetPreset() != "oidc" {
		return
	}
	t.Row("provider only", s.GetProviderOnly())
	t.Rows("scope", s.GetScopes())
	if namespace := s.GetPeopleNamespace(); namespace != "" {
		t.Row("creates people in", namespace)
	}
	if len(s.GetGroups()) > 0 {
		t.Row("groups claim", cmp.Or(s.GetGroupsClaim(), "groups"))
	}
	for _, mapping := range s.GetGroups() {
		t.Row("group", mapping.GetFrom()+" is "+mapping.GetTo())
	}
}
