package access

import (
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/challenge"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newFactorCmd(sess *session.Session) *cobra.Command {
	administrative := func(cmd *cobra.Command) *cobra.Command {
		return sess.CompleteArg(withOptionalSocket(cmd), "identity.read", identityNames)
	}
	return command.Parent("factor", "Manage the security keys and authenticator apps of operators",
		command.Uses(session.AnonymousFlags, newFactorAddCmd(sess)),
		command.Uses(session.CertificateFlags, newFactorVerifyCmd(sess)),
		administrative(newFactorInviteCmd(sess)),
		administrative(newFactorListCmd(sess)),
		administrative(newFactorRemoveCmd(sess)),
		administrative(newFactorResetCmd(sess)),
	)
}

func newFactorInviteCmd(sess *session.Session) *cobra.Command {
	var ttl time.Duration
	var useApp bool
	cmd := &cobra.Command{
		Use:   "invite IDENTITY",
		Short: "Let an operator add one security key or authenticator app",
		Long: `Print a single-use invitation for "warder factor add". Keep it secret: its holder can become that operator.

You confirm the invitation with one of your own factors, so a stolen certificate cannot add a factor.
If you have no factor yet, run the command as root on a node, with --socket.`,
		Example: `  sudo warder factor invite operator:system/admin --socket ` + command.DefaultSocket + `
  warder factor invite operator:system/alice > invitation.txt`,
		RunE: sess.CallWithIdentity(0, func(c *session.Client, operator *warderv1.Principal) error {
			reply, err := c.Factors.CreateInvitation(c.Context(), &warderv1.CreateInvitationRequest{Principal: operator, Ttl: durationpb.New(ttl)})
			if err != nil {
				return failure.WithHint(err, client.ErrNotFound, "register the operator first: warder identity create "+c.Args[0])
			}
			if !reply.GetConfirmed() {
				err := c.ProveOwnFactor(c.Context(), session.FactorPrompt{
					Title: "Confirm the invitation of " + output.Principal(operator), Purpose: challenge.Confirmation(reply.GetToken()), UseApp: useApp,
					Submit: func(proof *warderv1.FactorProof) error {
						_, err := c.Factors.ConfirmInvitation(c.Context(), &warderv1.ConfirmInvitationRequest{Token: reply.GetToken(), Proof: proof})
						return err
					},
				})
				if err != nil {
					return err
				}
				reply.Confirmed = true
			}
			c.Noticef("the invitation works once, until %s; use it with: warder factor add", output.Time(reply.GetExpiresAt()))
			return c.Show(reply, func(t *output.Table) { t.Row(reply.GetToken()) })
		}),
	}
	command.DurationVar(cmd.Flags(), &ttl, "ttl", 24*time.Hour, "validity period of the invitation, at most 7 days")
	cmd.Flags().BoolVar(&useApp, "totp", false, useAppHelp)
	return cmd
}

func newFactorListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "list [IDENTITY]",
		Short:   "List your factors, or those of another operator",
		Example: "  warder factor list\n  warder factor list operator:system/alice",
		RunE: sess.Call(func(c *session.Client) error {
			if len(c.Args) == 0 {
				reply, err := c.Factors.ListOwnFactors(c.Context(), &warderv1.ListOwnFactorsRequest{})
				return showFactors(c, reply.GetFactors(), err)
			}
			operator, err := input.ParsePrincipal(c.Args[0], c.Settings.Namespace)
			if err != nil {
				return err
			}
			reply, err := c.Factors.ListFactors(c.Context(), &warderv1.ListFactorsRequest{Principal: operator})
			return showFactors(c, reply.GetFactors(), err)
		}),
	}
}

func showFactors(c *session.Client, factors []*warderv1.Factor, err error) error {
	return c.ShowResponse(&warderv1.ListFactorsResponse{Factors: factors}, err, func(t *output.Table) {
		t.Row("NAME", "KIND", "ADDED", "LAST USED", "WRONG CODES", "LOCKED UNTIL")
		for _, f := range factors {
			t.Row(f.GetName(), output.Enum(f.GetKind()), output.Time(f.GetCreatedAt()), output.Time(f.GetLastUsedAt()), f.GetWrongCodes(), output.Time(f.GetLockedUntil()))
		}
	})
}

const factorRemovalHelp = `

Sessions that began with a removed factor end. If somebody else may have used a factor, run "warder identity revoke" instead.
That command ends all sessions, certificates and factors. The operator's linked accounts can still sign in.`

func newFactorRemoveCmd(sess *session.Session) *cobra.Command {
	return sess.WithConfirmation(&cobra.Command{
		Use:     "remove IDENTITY NAME",
		Short:   "Remove one factor of an operator",
		Long:    "Remove one factor of an operator, and the operator's open invitation." + factorRemovalHelp,
		Example: "  warder factor remove operator:system/alice old-phone",
		RunE: sess.CallWithIdentity(0, func(c *session.Client, operator *warderv1.Principal) error {
			reply, err := c.Factors.RemoveFactor(c.Context(), &warderv1.RemoveFactorRequest{Principal: operator, Name: c.Args[1]})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("removed factor " + c.Args[1] + " of " + output.Principal(operator)) })
		}),
	}, "remove factor %[2]s of %[1]s")
}

func newFactorResetCmd(sess *session.Session) *cobra.Command {
	return sess.WithConfirmation(&cobra.Command{
		Use:     "reset IDENTITY",
		Short:   "Remove all factors of an operator",
		Long:    "Remove all factors of an operator, and the operator's open invitation." + factorRemovalHelp,
		Example: "  sudo warder factor reset operator:system/alice --socket " + command.DefaultSocket,
		RunE: sess.CallWithIdentity(0, func(c *session.Client, operator *warderv1.Principal) error {
			reply, err := c.Factors.ResetFactors(c.Context(), &warderv1.ResetFactorsRequest{Principal: operator})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("removed all factors of " + output.Principal(operator)) })
		}),
	}, "remove all factors of %s")
}

func newFactorVerifyCmd(sess *session.Session) *cobra.Command {
	var useApp bool
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Present a second factor, for requests that need a recent one",
		Long: `Present a second factor for your current certificate. Run this before a script whose requests need one.
At a terminal, commands ask for the factor themselves.`,
		Example: "  warder factor verify && ./rotate-secrets.sh",
		RunE: session.Run(sess.DialWithCertificate, func(c *session.Client) error {
			err := c.ProveSecondFactor(c.Context(), useApp)
			return c.ShowResponse(&warderv1.ProveFactorResponse{}, err, func(t *output.Table) { t.Row("second factor accepted") })
		}),
	}
	cmd.Flags().BoolVar(&useApp, "totp", false, useAppHelp)
	return cmd
}
