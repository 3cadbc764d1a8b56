package access

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/review"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
)

func newIdentityCmd(sess *session.Session) *cobra.Command {
	return command.Parent("identity", "Register operators, workloads and devices, and issue their certificates",
		newIdentityCreateCmd(sess),
		newIdentityListCmd(sess),
		command.Uses(session.CertificateFlags, newIdentityRenewCmd(sess)),
		sess.CompleteArg(newIdentityShowCmd(sess), "identity.read", identityNames),
		sess.CompleteArg(newIdentityGroupsCmd(sess), "identity.read", identityNames),
		sess.CompleteArg(newIdentityIssueCmd(sess), "identity.read", identityNames),
		sess.CompleteArg(withOptionalSocket(newIdentityDisableCmd(sess)), "identity.read", identityNames),
		sess.CompleteArg(newIdentityEnableCmd(sess), "identity.read", identityNames),
		sess.CompleteArg(withOptionalSocket(newIdentityRevokeCmd(sess)), "identity.read", identityNames),
		sess.CompleteArg(review.NewExposureCmd(sess), "identity.read", identityNames),
	)
}

// withOptionalSocket lets root run a command on a node's socket.
func withOptionalSocket(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("socket", "", "call the node on this machine through its local socket, <data directory>/warder.sock; "+
		"as root, this works without a certificate")
	return cmd
}

func optionalDuration(d time.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d)
}

func newIdentityCreateCmd(sess *session.Session) *cobra.Command {
	var files session.CertificateFiles
	var groups []string
	var ttl time.Duration
	cmd := &cobra.Command{
		Use:   "create IDENTITY",
		Short: "Register an identity and, with --out or --csr, issue its first certificate",
		Long: `Register an identity. IDENTITY is operator, workload or device, followed by namespace and name: workload:trading/bot.

With --out, the command generates a key on this machine and writes it to the directory, together with the certificate and a
context file. Anyone who has this directory can call the cluster as that identity. Without --out and --csr, the identity has
no certificate until you run "warder identity issue".

A new identity has no permissions until a policy grants them: see "warder policy put --help".`,
		Example: `  warder identity create workload:trading/bot --group bots --out ./bot
  warder credential sign trading/main GET https://api.example.com/v1/account \
      --context ./bot/context.yaml`,
		RunE: sess.CallWithIdentity(0, func(c *session.Client, p *warderv1.Principal) error {
			var reply *warderv1.CreateIdentityResponse
			err := c.ObtainCertificate(files, p.GetName(), func(csr []byte) (_ *warderv1.Certificate, _ settings.Context, err error) {
				reply, err = c.Identities.CreateIdentity(c.Context(), &warderv1.CreateIdentityRequest{Principal: p, Groups: groups, Csr: csr, Ttl: optionalDuration(ttl)})
				return reply.GetCertificate(), c.Settings.ForOther(p.GetNamespace()),
					failure.WithHint(err, client.ErrAlreadyExists, "to issue a certificate to it: warder identity issue "+c.Args[0]+" --out DIRECTORY")
			})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				session.AddNewIdentityRows(t, reply.GetIdentity(), reply.GetCertificate(), files.Dir)
			})
		}),
	}
	cmd.Flags().StringSliceVar(&groups, "group", nil, "group to put the identity into, for use in policies; may be repeated")
	files.AddFlags(cmd)
	command.DurationVar(cmd.Flags(), &ttl, "ttl", 0, ttlHelp)
	return cmd
}

const ttlHelp = "validity period of the certificate (default: chosen by the server)"

func newIdentityIssueCmd(sess *session.Session) *cobra.Command {
	var files session.CertificateFiles
	var ttl time.Duration
	cmd := &cobra.Command{
		Use:     "issue IDENTITY",
		Short:   "Issue a certificate to a registered identity",
		Example: "  warder identity issue workload:trading/bot --out ./bot --ttl 30d",
		PreRunE: func(*cobra.Command, []string) error {
			if files.CsrFile == "" && files.Dir == "" {
				return failure.New("give --csr with a certificate request, or --out with a directory for a new key", "no key for the certificate")
			}
			return nil
		},
		RunE: sess.CallWithIdentity(0, func(c *session.Client, p *warderv1.Principal) error {
			var reply *warderv1.IssueCertificateResponse
			err := c.ObtainCertificate(files, p.GetName(), func(csr []byte) (_ *warderv1.Certificate, _ settings.Context, err error) {
				reply, err = c.Identities.IssueCertificate(c.Context(), &warderv1.IssueCertificateRequest{Principal: p, Csr: csr, Ttl: optionalDuration(ttl)})
				return reply.GetCertificate(), c.Settings.ForOther(p.GetNamespace()), err
			})
			return c.ShowResponse(reply, err, func(t *output.Table) { session.AddCertificateRows(t, reply.GetCertificate(), files.Dir) })
		}),
	}
	files.AddFlags(cmd)
	command.DurationVar(cmd.Flags(), &ttl, "ttl", 0, ttlHelp)
	return cmd
}

// identityLister lists the identities of one kind, or of all for 0.
func identityLister(c *session.Client, kind warderv1.PrincipalKind) session.ListFunc[*warderv1.ListIdentitiesResponse] {
	return func(namespace string, namesOthers bool) (*warderv1.ListIdentitiesResponse, error) {
		request := &warderv1.ListIdentitiesRequest{Namespace: namespace, Kind: kind, WithOtherNamespaces: namesOthers}
		request.WithCreatedPeople = kind == warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR
		return pages.FetchAll(c.Context(), c.Identities.ListIdentities, request)
	}
}

func newIdentityListCmd(sess *session.Session) *cobra.Command {
	var kind string
	var all bool
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List the identities of one namespace, or of all",
		Example: "  warder identity list --namespace trading --kind workload",
		RunE: func(cmd *cobra.Command, _ []string) error {
			only, err := input.ParseEnum[warderv1.PrincipalKind]("--kind", kind)
			if err != nil && kind != "" {
				return err
			}
			return sess.WithClient(func(c *session.Client) error {
				reply, err := session.ListNamespaces(c, all, identityLister(c, only))
				return c.ShowResponse(reply, err, func(t *output.Table) {
					t.Row("PRINCIPAL", "STATE", "GROUPS", "KEYS", "EPOCH", "CREATED", "CERTIFICATE EXPIRES")
					for _, i := range reply.GetIdentities() {
						t.Row(output.Principal(i.GetPrincipal()), output.Enum(i.GetState()), strings.Join(i.GetGroups(), " "), len(i.GetKeyFingerprints()), i.GetEpoch(), output.Time(i.GetCreatedAt()), output.Time(i.GetCertificateNotAfter()))
					}
				})
			})
		},
	}
	cmd.Flags().StringVar(&kind, "kind", "", "list only operator, workload or device identities")
	command.CompleteFlagValues(cmd, "kind", "operator", "workload", "device")
	return session.AddAllNamespacesFlag(cmd, &all)
}

func newIdentityShowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show IDENTITY", Short: "Show an identity",
		Example: "  warder identity show workload:trading/bot",
		RunE: sess.CallWithIdentity(0, func(c *session.Client, p *warderv1.Principal) error {
			reply, err := c.Identities.GetIdentity(c.Context(), &warderv1.GetIdentityRequest{Principal: p})
			return showIdentity(c, reply.GetIdentity(), err)
		}),
	}
}

func newIdentityGroupsCmd(sess *session.Session) *cobra.Command {
	var yes, stopsPrograms bool
	cmd := &cobra.Command{
		Use: "groups IDENTITY [GROUP…]", Short: "Set the groups of an identity; this removes it from all other groups",
		Example: "  warder identity groups operator:system/alice admins approvers",
		PreRunE: func(_ *cobra.Command, args []string) error {
			return sess.ConfirmChange(yes || len(args) > 1, "remove %s from all its groups", args[0]) // the user may have meant to show the groups
		},
		RunE: sess.CallWithIdentity(0, func(c *session.Client, p *warderv1.Principal) error {
			request := &warderv1.SetIdentityGroupsRequest{Principal: p, Groups: c.Args[1:]}
			if err := c.CheckProgramsGoOn(request, stopsPrograms, session.StopProgramsHint); err != nil {
				return err
			}
			reply, err := c.Identities.SetIdentityGroups(c.Context(), request)
			return showIdentity(c, reply.GetIdentity(), err)
		}),
	}
	session.AddStopProgramsFlag(cmd, &stopsPrograms)
	command.AddYesFlag(cmd, &yes)
	return cmd
}

func newIdentityDisableCmd(sess *session.Session) *cobra.Command {
	return sess.WithConfirmation(&cobra.Command{
		Use: "disable IDENTITY", Short: "Reject all requests of an identity until it is enabled again",
		Example: "  warder identity disable workload:trading/bot",
		RunE: sess.CallWithIdentity(0, func(c *session.Client, p *warderv1.Principal) error {
			reply, err := c.Identities.DisableIdentity(c.Context(), &warderv1.DisableIdentityRequest{Principal: p})
			return showEnded(c, "disabled", reply, err)
		}),
	}, "reject every request of %s")
}

func newIdentityEnableCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "enable IDENTITY", Short: "Accept requests of a disabled identity again",
		Example: "  warder identity enable workload:trading/bot",
		RunE: sess.CallWithIdentity(0, func(c *session.Client, p *warderv1.Principal) error {
			reply, err := c.Identities.EnableIdentity(c.Context(), &warderv1.EnableIdentityRequest{Principal: p})
			return showIdentity(c, reply.GetIdentity(), err)
		}),
	}
}

func newIdentityRevokeCmd(sess *session.Session) *cobra.Command {
	return sess.WithConfirmation(&cobra.Command{
		Use: "revoke IDENTITY", Short: "Revoke all tokens and certificates of an identity, without stopping new sign-ins",
		Long: `Revoke all certificates, sessions, tokens, leases and second factors of an identity.

Tokens and SVIDs that an issuer has made before are refused too, so pods stay out until they have a new token. An issuer's clock may be
ahead, so this includes those of the next 30 seconds (clock_skew_bound). Nodes of 0.9.0 accept them all, and can erase this refusal.
The identity keeps its issuers and linked accounts. A thief who can get a new token there can sign in again.

To stop all sign-ins, run "warder identity disable". To stop those through one issuer, run "warder issuer remove" or
"warder issuer unlink".`,
		Example: "  warder identity revoke workload:trading/bot",
		RunE: sess.CallWithIdentity(0, func(c *session.Client, p *warderv1.Principal) error {
			if p.GetKind() == warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE {
				c.Notice(session.ReadingsEnd(output.FullName(p.GetNamespace(), p.GetName())))
			}
			reply, err := c.Identities.RevokeIdentity(c.Context(), &warderv1.RevokeIdentityRequest{Principal: p})
			if err == nil && p.GetKind() == warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD {
				c.Notice("tokens issued until 30 seconds from now cannot sign in, " +
					"so pods stay out until they have a new token; replace them after that")
			}
			return showEnded(c, "revoked", reply, err)
		}),
		PostRun: func(_ *cobra.Command, args []string) {
			sess.Noticef("the identity can sign in again if it has an issuer or a linked account; to stop new sign-ins, run: warder identity disable %s", args[0])
		},
	}, "revoke every token and certificate of %s")
}

// ending is the response to a request that ends an identity's access.
type ending interface {
	GetIdentity() *warderv1.Identity
	GetSamePerson() []*warderv1.Principal
	GetWarnings() []string
}

func showEnded(c *session.Client, state string, reply ending, err error) error {
	if err := showIdentity(c, reply.GetIdentity(), err); err != nil {
		return err
	}
	for _, other := range reply.GetSamePerson() {
		c.Noticef("%s has the same account, and is %s too", output.Principal(other), state)
	}
	return failure.Unreached(reply.GetWarnings())
}

func showIdentity(c *session.Client, identity *warderv1.Identity, err error) error {
	return c.ShowResponse(identity, err, func(t *output.Table) { session.AddIdentityRows(t, identity) })
}

func identityNames(ctx context.Context, c *session.Client, namespace string) ([]string, error) {
	reply, err := c.Identities.ListIdentities(ctx, &warderv1.ListIdentitiesRequest{Namespace: namespace, PageSize: session.CompletionPage})
	return session.NamesOf(reply.GetIdentities(), func(i *warderv1.Identity) string {
		return output.Enum(i.GetPrincipal().GetKind()) + ":" + i.GetPrincipal().GetName()
	}), err
}
