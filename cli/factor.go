package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/challenge"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

func (a *app) newFactorCmd() *cobra.Command {
	administration := []*cobra.Command{a.newFactorInviteCmd(), a.newFactorListCmd(), a.newFactorRemoveCmd(), a.newFactorResetCmd()}
	for _, cmd := range administration {
		cmd.Flags().String("socket", "", "call the node on this machine through its local socket, <data directory>/warder.sock; as root, this works without a certificate")
		a.completeArg(cmd, "identity.read", principalNames)
	}
	return newGroupCmd("factor", "Manage the security keys and authenticator apps of operators",
		append(administration, a.newFactorAddCmd(), a.newFactorVerifyCmd())...)
}

// withOperator parses the argument text as a principal. It then calls fn with a client, the settings and that principal.
func (a *app) withOperator(cmd *cobra.Command, text string, fn func(*client.Client, settings, *warderv1.Principal) error) error {
	return a.withClient(cmd, func(c *client.Client, s settings) error {
		operator, err := parsePrincipal(text, s.Namespace)
		if err != nil {
			return err
		}
		return fn(c, s, operator)
	})
}

func (a *app) newFactorInviteCmd() *cobra.Command {
	var ttl time.Duration
	var useApp bool
	cmd := &cobra.Command{
		Use:   "invite PRINCIPAL",
		Short: "Let an operator add one security key or authenticator app",
		Long: `Print a single-use invitation for "warder factor add". Keep it secret: its holder can become that operator.

You confirm the invitation with one of your own factors, so a stolen certificate cannot add a factor.
If you have no factor yet, run the command as root on a node, with --socket.`,
		Example: `  sudo warder factor invite operator:system/admin --socket ` + defaultSocket + `
  warder factor invite operator:system/alice > invitation.txt`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withOperator(cmd, args[0], func(c *client.Client, s settings, operator *warderv1.Principal) error {
				reply, err := c.Factors.CreateInvitation(cmd.Context(), &warderv1.CreateInvitationRequest{Principal: operator, Ttl: durationpb.New(ttl)})
				if err != nil {
					return withHint(err, client.ErrNotFound, "register the operator first: warder identity create "+args[0])
				}
				if !reply.GetConfirmed() {
					if err := a.confirmInvitation(cmd.Context(), c, s, reply.GetToken(), principalText(operator), useApp); err != nil {
						return err
					}
					reply.Confirmed = true
				}
				a.printNoticef("the invitation works once, until %s; use it with: warder factor add", formatTime(reply.GetExpiresAt()))
				return a.show(reply, func(t *table) { t.row(reply.GetToken()) })
			})
		},
	}
	durationVar(cmd.Flags(), &ttl, "ttl", 24*time.Hour, "validity period of the invitation, at most 7 days")
	cmd.Flags().BoolVar(&useApp, "totp", false, useAppHelp)
	return cmd
}

func (a *app) confirmInvitation(ctx context.Context, c *client.Client, s settings, token, operator string, useApp bool) error {
	return a.proveOwnFactor(ctx, c, factorPrompt{
		title: "Confirm the invitation of " + operator, cluster: clusterLabel(s), purpose: challenge.Confirmation(token), useApp: useApp,
		submit: func(proof *warderv1.FactorProof) error {
			_, err := c.Factors.ConfirmInvitation(ctx, &warderv1.ConfirmInvitationRequest{Token: token, Proof: proof})
			return err
		},
	})
}

func (a *app) newFactorListCmd() *cobra.Command {
	return &cobra.Command{
		Use:     "list [PRINCIPAL]",
		Short:   "List your factors, or those of another operator",
		Example: "  warder factor list\n  warder factor list operator:system/alice",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return a.withClient(cmd, func(c *client.Client, _ settings) error {
					reply, err := c.Factors.ListOwnFactors(cmd.Context(), &warderv1.ListOwnFactorsRequest{})
					return a.showFactors(reply.GetFactors(), err)
				})
			}
			return a.withOperator(cmd, args[0], func(c *client.Client, _ settings, operator *warderv1.Principal) error {
				reply, err := c.Factors.ListFactors(cmd.Context(), &warderv1.ListFactorsRequest{Principal: operator})
				return a.showFactors(reply.GetFactors(), err)
			})
		},
	}
}

func (a *app) showFactors(factors []*warderv1.Factor, err error) error {
	return a.showResponse(&warderv1.ListFactorsResponse{Factors: factors}, err, func(t *table) {
		t.row("NAME", "KIND", "ADDED", "LAST USED", "WRONG CODES", "LOCKED UNTIL")
		for _, f := range factors {
			t.row(f.GetName(), factorKindName(f), formatTime(f.GetCreatedAt()), formatTime(f.GetLastUsedAt()), f.GetWrongCodes(), formatTime(f.GetLockedUntil()))
		}
	})
}

func factorKindName(f *warderv1.Factor) string { return enumDisplayName(f.GetKind(), "FACTOR_KIND_") }

const factorRemovalHelp = `

Sessions that began with a removed factor end. If somebody else may have used a factor, run "warder identity revoke" instead.
That command ends all sessions, certificates and factors. The operator's linked accounts can still sign in.`

func (a *app) newFactorRemoveCmd() *cobra.Command {
	return a.withConfirmation(&cobra.Command{
		Use:     "remove PRINCIPAL NAME",
		Short:   "Remove one factor of an operator",
		Long:    "Remove one factor of an operator, and the operator's open invitation." + factorRemovalHelp,
		Example: "  warder factor remove operator:system/alice old-phone",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withOperator(cmd, args[0], func(c *client.Client, _ settings, operator *warderv1.Principal) error {
				reply, err := c.Factors.RemoveFactor(cmd.Context(), &warderv1.RemoveFactorRequest{Principal: operator, Name: args[1]})
				return a.showResponse(reply, err, func(t *table) { t.row("removed factor " + args[1] + " of " + principalText(operator)) })
			})
		},
	}, "remove factor %[2]s of %[1]s")
}

func (a *app) newFactorResetCmd() *cobra.Command {
	return a.withConfirmation(&cobra.Command{
		Use:     "reset PRINCIPAL",
		Short:   "Remove all factors of an operator",
		Long:    "Remove all factors of an operator, and the operator's open invitation." + factorRemovalHelp,
		Example: "  sudo warder factor reset operator:system/alice --socket " + defaultSocket,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withOperator(cmd, args[0], func(c *client.Client, _ settings, operator *warderv1.Principal) error {
				reply, err := c.Factors.ResetFactors(cmd.Context(), &warderv1.ResetFactorsRequest{Principal: operator})
				return a.showResponse(reply, err, func(t *table) { t.row("removed all factors of " + principalText(operator)) })
			})
		},
	}, "remove all factors of %s")
}

func (a *app) newFactorVerifyCmd() *cobra.Command {
	var useApp bool
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Present a second factor, for requests that need a recent one",
		Long: `Present a second factor for your current certificate. Run this before a script whose requests need one.
At a terminal, commands ask for the factor themselves.`,
		Example: "  warder factor verify && ./rotate-secrets.sh",
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := a.settings()
			if err != nil {
				return err
			}
			err = a.proveSecondFactor(cmd.Context(), s, useApp)
			return a.showResponse(&warderv1.ProveFactorResponse{}, err, func(t *table) { t.row("second factor accepted") })
		},
	}
	cmd.Flags().BoolVar(&useApp, "totp", false, useAppHelp)
	return cmd
}
