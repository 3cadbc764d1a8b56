package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// providerNamespace is the namespace of all issuers for people.
const providerNamespace = "system"

func (a *app) newIssuerCmd() *cobra.Command {
	return newGroupCmd("issuer", "Let workloads and people sign in with Kubernetes, CI, cloud, SPIFFE or OIDC identities",
		a.newIssuerAddCmd(), a.newIssuerListCmd(), a.completeArg(a.newIssuerShowCmd(), "issuer.read", issuerNames),
		a.withConfirmation(a.completeArg(a.newIssuerRemoveCmd(), "issuer.read", issuerNames), "remove issuer %s and end all its sessions"),
		a.newIssuerLinkCmd(), a.withConfirmation(a.newIssuerUnlinkCmd(), "unlink %[2]s from issuer %[1]s and end the sessions of that link"),
	)
}

func issuerNames(ctx context.Context, c *client.Client, namespace string) ([]string, error) {
	reply, err := c.Issuers.ListIssuers(ctx, &warderv1.ListIssuersRequest{Namespace: namespace})
	return namesOf(reply.GetIssuers(), (*warderv1.Issuer).GetName), err
}

func (a *app) newIssuerListCmd() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the namespace's issuers", Example: "  warder issuer list -n trading\n  warder issuer list -n system    # includes the issuers for people",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd, func(c *client.Client, s settings) error {
				reply, err := c.Issuers.ListIssuers(cmd.Context(), &warderv1.ListIssuersRequest{Namespace: s.Namespace})
				return a.showResponse(reply, err, func(t *table) {
					t.row("ISSUER", "PRESET", "URL", "SIGNS IN AS", "ADDED BY")
					for _, i := range reply.GetIssuers() {
						t.row(fullName(i.GetNamespace(), i.GetName()), i.GetSettings().GetPreset(), i.GetSettings().GetUrl(), signsInAs(i), principalText(i.GetAddedBy()))
					}
				})
			})
		},
	}
}

func (a *app) newIssuerShowCmd() *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show an issuer, its linked accounts, and why tokens were refused",
		Long: `Show an issuer, its linked accounts, and why tokens were refused.
Each node remembers the last refusal of each kind until it restarts.
The command asks all nodes of the context.`,
		Example: "  warder issuer show shop/deploy",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClientAndName(cmd, args[0], func(c *client.Client, namespace, name string) error {
				request := &warderv1.GetIssuerRequest{Namespace: namespace, Name: name}
				reply, err := c.Issuers.GetIssuer(cmd.Context(), request)
				if err == nil && len(c.Endpoints()) > 1 {
					reply.Refusals = a.refusalsOfAllNodes(cmd.Context(), c, request)
				}
				return a.showResponse(reply, err, func(t *table) {
					addIssuerRows(t, reply.GetIssuer())
					for _, link := range reply.GetLinks() {
						t.row("link", link.GetAccount()+" is "+principalText(link.GetPrincipal()))
					}
					for _, refusal := range reply.GetRefusals() {
						t.row("refused", formatTime(refusal.GetTime())+" on "+refusal.GetNodeId()+": "+refusal.GetCause())
					}
				})
			})
		},
	}
}

// refusalsOfAllNodes returns the refusals that the context's nodes remember, the newest first.
func (a *app) refusalsOfAllNodes(ctx context.Context, c *client.Client, request *warderv1.GetIssuerRequest) (all []*warderv1.RefusedProof) {
	for _, endpoint := range c.Endpoints() {
		reply, err := c.Issuers.GetIssuer(client.At(ctx, endpoint), request)
		if err != nil {
			a.printNoticef("the refusals of %s are missing: %s", endpoint, shortError(err))
		}
		all = append(all, reply.GetRefusals()...)
	}
	slices.SortFunc(all, func(x, y *warderv1.RefusedProof) int { return y.GetTime().AsTime().Compare(x.GetTime().AsTime()) })
	return all
}

func (a *app) newIssuerRemoveCmd() *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Remove an issuer and its links, and end its sessions", Example: "  warder issuer remove shop/deploy",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClientAndName(cmd, args[0], func(c *client.Client, namespace, name string) error {
				reply, err := c.Issuers.RemoveIssuer(cmd.Context(), &warderv1.RemoveIssuerRequest{Namespace: namespace, Name: name})
				return a.showResponse(reply, err, func(t *table) { t.row("removed " + fullName(namespace, name)) })
			})
		},
	}
}

func (a *app) newIssuerLinkCmd() *cobra.Command {
	return &cobra.Command{
		Use: "link NAME OPERATOR ACCOUNT", Short: "Let a person's account sign in as an operator",
		Long: `Let a person's account at an identity provider sign in as a registered operator. You must hold all rights of that operator.

ACCOUNT is the e-mail address, unless the issuer has another --account-claim. Write it exactly as the provider does, with the same
capital letters. After the person's first attempt, "warder issuer show" prints that spelling.`,
		Example: "  warder identity create operator:system/alice --group admins\n  warder issuer link sso operator:system/alice alice@example.com",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClient(cmd, func(c *client.Client, s settings) error {
				operator, err := parsePrincipal(args[1], s.Namespace)
				if err != nil {
					return err
				}
				namespace, name := splitName(args[0], providerNamespace)
				reply, err := c.Issuers.LinkAccount(cmd.Context(), &warderv1.LinkAccountRequest{Namespace: namespace, Name: name, Principal: operator, Account: args[2]})
				err = withHint(err, client.ErrAlreadyExists, "remove that link first: warder issuer unlink NAME OPERATOR")
				return a.showResponse(reply, err, func(t *table) { t.row(args[2] + " signs in as " + principalText(operator)) })
			})
		},
	}
}

func (a *app) newIssuerUnlinkCmd() *cobra.Command {
	return &cobra.Command{
		Use: "unlink NAME OPERATOR", Short: "Remove an operator's link, and end the sessions that began with it", Example: "  warder issuer unlink sso operator:system/alice",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClient(cmd, func(c *client.Client, s settings) error {
				operator, err := parsePrincipal(args[1], s.Namespace)
				if err != nil {
					return err
				}
				namespace, name := splitName(args[0], providerNamespace)
				reply, err := c.Issuers.UnlinkAccount(cmd.Context(), &warderv1.UnlinkAccountRequest{Namespace: namespace, Name: name, Principal: operator})
				return a.showResponse(reply, err, func(t *table) { t.row("unlinked " + principalText(operator)) })
			})
		},
	}
}

func signsInAs(i *warderv1.Issuer) string {
	if i.GetRemoving() {
		return "nobody; repeat warder issuer remove"
	}
	return cmp.Or(principalText(i.GetSettings().GetIdentity()), "operators, linked by "+i.GetSettings().GetAccountClaim())
}

func addIssuerRows(t *table, i *warderv1.Issuer) {
	s := i.GetSettings()
	t.row("issuer", fullName(i.GetNamespace(), i.GetName()))
	t.row("preset", s.GetPreset())
	t.row("url", s.GetUrl())
	t.row("keys", cmp.Or(s.GetKeysUrl(), "from a file"))
	t.row("audience", s.GetAudience())
	for _, condition := range s.GetConditions() {
		t.row("requires", condition.GetClaim()+" = "+strings.Join(condition.GetValues(), " or "))
	}
	t.row("signs in as", signsInAs(i))
	t.row("ttl", formatDuration(s.GetTtl().AsDuration()))
	t.row("single use", s.GetSingleUse())
	t.row("added", formatTime(i.GetAddedAt())+" by "+principalText(i.GetAddedBy()))
}
