package cli

import (
	"context"
	"encoding/pem"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

func (a *app) newIdentityCmd() *cobra.Command {
	return newGroupCmd("identity", "Register operators, workloads and devices, and issue their certificates",
		a.newIdentityCreateCmd(), a.newIdentityListCmd(), a.newIdentityRenewCmd(),
		a.completeArg(a.newIdentityShowCmd(), "identity.read", principalNames), a.completeArg(a.newIdentityGroupsCmd(), "identity.read", principalNames),
		a.completeArg(a.newIdentityIssueCmd(), "identity.read", principalNames),
		a.newIdentityStateCmd("disable", "Reject all requests of an identity until it is enabled again", "reject every request of %s", disableIdentity),
		a.newIdentityStateCmd("enable", "Accept requests of a disabled identity again", "", enableIdentity),
		a.newIdentityRevokeCmd(),
	)
}

func optionalDuration(d time.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d)
}

func (a *app) newIdentityCreateCmd() *cobra.Command {
	var files certificateFiles
	var groups []string
	var ttl time.Duration
	cmd := &cobra.Command{
		Use:   "create PRINCIPAL",
		Short: "Register an identity and, with --out or --csr, issue its first certificate",
		Long: `Register an identity. PRINCIPAL is operator, workload or device, followed by namespace and name: workload:trading/bot.

With --out, the command generates a key on this machine and writes it to the directory, together with the certificate and a
context file. Anyone who has this directory can call the cluster as that identity. Without --out and --csr, the identity has
no certificate until you run "warder identity issue".

A new identity has no permissions until a policy grants them: see "warder policy put --help".`,
		Example: `  warder identity create workload:trading/bot --group bots --out ./bot
  warder credential sign trading/binance GET https://api.binance.com/api/v3/account --context ./bot/context.yaml`,
		RunE: func(cmd *cobra.Command, args []string) error {
			var reply *warderv1.CreateIdentityResponse
			err := a.obtainCertificateFor(cmd, files, args[0], func(c *client.Client, p *warderv1.Principal, csr []byte) (_ *warderv1.Certificate, err error) {
				reply, err = c.Identities.CreateIdentity(cmd.Context(), &warderv1.CreateIdentityRequest{Principal: p, Groups: groups, Csr: csr, Ttl: optionalDuration(ttl)})
				return reply.GetCertificate(), withHint(err, client.ErrAlreadyExists, "to issue a certificate to it: warder identity issue "+args[0]+" --out DIRECTORY")
			})
			return a.showResponse(reply, err, func(t *table) {
				addIdentityRows(t, reply.GetIdentity())
				addCertificateRows(t, reply.GetCertificate(), files.dir)
			})
		},
	}
	cmd.Flags().StringSliceVar(&groups, "group", nil, "group to put the identity into, for use in policies; may be repeated")
	files.addFlags(cmd)
	durationVar(cmd.Flags(), &ttl, "ttl", 0, ttlHelp)
	return cmd
}

const ttlHelp = "validity period of the certificate (default: chosen by the server)"

func (a *app) newIdentityIssueCmd() *cobra.Command {
	var files certificateFiles
	var ttl time.Duration
	cmd := &cobra.Command{
		Use:   "issue PRINCIPAL",
		Short: "Issue a certificate to a registered identity",
		RunE: func(cmd *cobra.Command, args []string) error {
			if files.csrFile == "" && files.dir == "" {
				return errorWithHint("give --csr with a certificate request, or --out with a directory for a new key", "no key for the certificate")
			}
			var reply *warderv1.IssueCertificateResponse
			err := a.obtainCertificateFor(cmd, files, args[0], func(c *client.Client, p *warderv1.Principal, csr []byte) (_ *warderv1.Certificate, err error) {
				reply, err = c.Identities.IssueCertificate(cmd.Context(), &warderv1.IssueCertificateRequest{Principal: p, Csr: csr, Ttl: optionalDuration(ttl)})
				return reply.GetCertificate(), err
			})
			return a.showResponse(reply, err, func(t *table) { addCertificateRows(t, reply.GetCertificate(), files.dir) })
		},
	}
	files.addFlags(cmd)
	durationVar(cmd.Flags(), &ttl, "ttl", 0, ttlHelp)
	return cmd
}

// obtainCertificateFor parses name as a principal, calls issue to get its certificate, and writes the certificate files.
func (a *app) obtainCertificateFor(cmd *cobra.Command, files certificateFiles, name string,
	issue func(*client.Client, *warderv1.Principal, []byte) (*warderv1.Certificate, error),
) error {
	return a.withClient(cmd, func(c *client.Client, s settings) error {
		p, err := parsePrincipal(name, s.Namespace)
		if err != nil {
			return err
		}
		return a.obtainCertificate(files, p.GetName(), func(csr []byte) (*warderv1.Certificate, settings, error) {
			certificate, err := issue(c, p, csr)
			return certificate, settings{Endpoints: s.Endpoints, TrustDomain: s.TrustDomain, Namespace: p.GetNamespace()}, err
		})
	})
}

func (a *app) newIdentityListCmd() *cobra.Command {
	var kind string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the namespace's identities",
		RunE: func(cmd *cobra.Command, _ []string) error {
			var number int32
			if kind != "" {
				var err error
				if number, err = parseEnum("--kind", kind, "PRINCIPAL_KIND_", warderv1.PrincipalKind_value); err != nil {
					return err
				}
			}
			return a.withClient(cmd, func(c *client.Client, s settings) error {
				reply, err := fetchAllPages(func(token string) (*warderv1.ListIdentitiesResponse, error) {
					return c.Identities.ListIdentities(cmd.Context(), &warderv1.ListIdentitiesRequest{
						Namespace: s.Namespace, Kind: warderv1.PrincipalKind(number), PageToken: token,
					})
				})
				return a.showResponse(reply, err, func(t *table) {
					t.row("PRINCIPAL", "STATE", "GROUPS", "KEYS", "EPOCH", "CREATED", "CERTIFICATE EXPIRES")
					for _, i := range reply.GetIdentities() {
						t.row(principalText(i.GetPrincipal()), enumDisplayName(i.GetState(), "IDENTITY_STATE_"), strings.Join(i.GetGroups(), " "), len(i.GetKeyFingerprints()), i.GetEpoch(), formatTime(i.GetCreatedAt()), formatTime(i.GetCertificateNotAfter()))
					}
				})
			})
		},
	}
	cmd.Flags().StringVar(&kind, "kind", "", "list only operator, workload or device identities")
	completeFlagValues(cmd, "kind", "operator", "workload", "device")
	return cmd
}

func (a *app) newIdentityShowCmd() *cobra.Command {
	return &cobra.Command{
		Use: "show PRINCIPAL", Short: "Show an identity",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.callAndShowIdentity(cmd, args[0], func(ctx context.Context, c *client.Client, p *warderv1.Principal) (*warderv1.Identity, error) {
				reply, err := c.Identities.GetIdentity(ctx, &warderv1.GetIdentityRequest{Principal: p})
				return reply.GetIdentity(), err
			})
		},
	}
}

func (a *app) newIdentityGroupsCmd() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "groups PRINCIPAL [GROUP…]", Short: "Set the groups of an identity; this removes it from all other groups",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 { // the user may have meant to show the groups
				if err := a.confirm(yes, "remove %s from all its groups", args[0]); err != nil {
					return err
				}
			}
			return a.callAndShowIdentity(cmd, args[0], func(ctx context.Context, c *client.Client, p *warderv1.Principal) (*warderv1.Identity, error) {
				reply, err := c.Identities.SetIdentityGroups(ctx, &warderv1.SetIdentityGroupsRequest{Principal: p, Groups: args[1:]})
				return reply.GetIdentity(), err
			})
		},
	}
	addYesFlag(cmd, &yes)
	return cmd
}

type identityCall func(context.Context, *client.Client, *warderv1.Principal) (*warderv1.Identity, error)

func disableIdentity(ctx context.Context, c *client.Client, p *warderv1.Principal) (*warderv1.Identity, error) {
	reply, err := c.Identities.DisableIdentity(ctx, &warderv1.DisableIdentityRequest{Principal: p})
	return reply.GetIdentity(), err
}

func enableIdentity(ctx context.Context, c *client.Client, p *warderv1.Principal) (*warderv1.Identity, error) {
	reply, err := c.Identities.EnableIdentity(ctx, &warderv1.EnableIdentityRequest{Principal: p})
	return reply.GetIdentity(), err
}

func revokeIdentity(ctx context.Context, c *client.Client, p *warderv1.Principal) (*warderv1.Identity, error) {
	reply, err := c.Identities.RevokeIdentity(ctx, &warderv1.RevokeIdentityRequest{Principal: p})
	return reply.GetIdentity(), err
}

func (a *app) newIdentityRevokeCmd() *cobra.Command {
	cmd := a.newIdentityStateCmd("revoke", "Revoke all tokens and certificates of an identity, without stopping new sign-ins", "revoke every token and certificate of %s", revokeIdentity)
	cmd.Long = `Revoke all certificates, sessions, tokens, leases and second factors of an identity.

This command does not stop new sign-ins, because it keeps the identity's issuers and linked accounts. A thief with an issuer's
token or a linked account can sign in again at once.

To stop all sign-ins, run "warder identity disable". To stop those through one issuer, run "warder issuer remove" or
"warder issuer unlink".`
	cmd.PostRun = func(_ *cobra.Command, args []string) {
		a.printNoticef("the identity can sign in again if it has an issuer or a linked account; to stop new sign-ins, run: warder identity disable %s", args[0])
	}
	return cmd
}

// newIdentityStateCmd returns a command that changes the state of an identity. If warning is set, the command asks for
// confirmation; see withConfirmation.
func (a *app) newIdentityStateCmd(verb, short, warning string, call identityCall) *cobra.Command {
	cmd := a.completeArg(&cobra.Command{
		Use: verb + " PRINCIPAL", Short: short,
		RunE: func(cmd *cobra.Command, args []string) error { return a.callAndShowIdentity(cmd, args[0], call) },
	}, "identity.read", principalNames)
	if warning == "" {
		return cmd
	}
	return a.withConfirmation(cmd, warning)
}

func (a *app) callAndShowIdentity(cmd *cobra.Command, name string, call identityCall) error {
	return a.withClient(cmd, func(c *client.Client, s settings) error {
		p, err := parsePrincipal(name, s.Namespace)
		if err != nil {
			return err
		}
		found, err := call(cmd.Context(), c, p)
		return a.showResponse(found, err, func(t *table) { addIdentityRows(t, found) })
	})
}

func addIdentityRows(t *table, i *warderv1.Identity) {
	t.row("principal", principalText(i.GetPrincipal()))
	t.row("spiffe id", i.GetSpiffeId())
	t.row("state", enumDisplayName(i.GetState(), "IDENTITY_STATE_"))
	t.row("groups", strings.Join(i.GetGroups(), " "))
	t.row("epoch", i.GetEpoch())
	for _, key := range i.GetKeyFingerprints() {
		t.row("key", key)
	}
	t.row("created", formatTime(i.GetCreatedAt()))
	t.row("certificate expires", formatTime(i.GetCertificateNotAfter()))
}

// addCertificateRows shows a certificate. If it was not written to a directory, its PEM text is printed too.
func addCertificateRows(t *table, c *warderv1.Certificate, dir string) {
	if c == nil {
		return
	}
	t.row("serial", c.GetSerial())
	t.row("valid until", formatTime(c.GetNotAfter()))
	if dir != "" {
		t.row("written to", dir)
		return
	}
	appendPEM(t, c.GetChainPem())
}

// appendPEM adds the PEM blocks of a node's response below the rows. It leaves out all text between them.
func appendPEM(t *table, text string) {
	for rest := []byte(text); ; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return
		}
		t.appendText(string(pem.EncodeToMemory(block)))
	}
}
