package secrets

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

func newTokenCmd(sess *session.Session) *cobra.Command {
	return command.Parent("token", "Issue, show and revoke short-lived tokens",
		newTokenIssueCmd(sess),
		newTokenFederateCmd(sess),
		command.Uses(session.ClusterFlags, newTokenShowCmd(sess)),
		command.Uses(session.ClusterFlags, newTokenRevokeCmd(sess)),
	)
}

func newTokenIssueCmd(sess *session.Session) *cobra.Command {
	var grants []string
	var ttl time.Duration
	var uses uint32
	cmd := &cobra.Command{
		Use:     "issue",
		Short:   "Issue a token to yourself, limited to some actions and bound to your certificate",
		Example: "  warder token issue --grant credential.sign=credential:trading/main --ttl 5m",
		RunE: sess.Call(func(c *session.Client) error {
			parsed, err := input.ParseGrants(grants, c.Settings.Namespace)
			if err != nil {
				return err
			}
			reply, err := c.Tokens.IssueToken(c.Context(), &warderv1.IssueTokenRequest{Grants: parsed, Ttl: durationpb.New(ttl), MaxUses: uses})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(reply.GetToken()) })
		}),
	}
	cmd.Flags().StringArrayVar(&grants, "grant", nil, "what the token permits, as action[,action]=type:namespace/name; may be repeated")
	command.DurationVar(cmd.Flags(), &ttl, "ttl", 5*time.Minute, "lifetime of the token")
	cmd.Flags().Uint32Var(&uses, "max-uses", 0, "how often the token may be used (default: any number of times until it expires)")
	return command.Require(cmd, "grant")
}

func newTokenFederateCmd(sess *session.Session) *cobra.Command {
	var request warderv1.FederateTokenRequest
	var ttl time.Duration
	cmd := &cobra.Command{
		Use:   "federate SIGNER",
		Short: "Get an OIDC token about yourself, for a cloud or another system",
		Long: `Print a token whose subject is your SPIFFE ID. Whoever has it can use it, and it cannot be revoked. It ends no later than your own
certificate or sign-in, but what a cloud gives for it can last longer. Warder itself never accepts it.

To keep a token in a file for an SDK, use --federate of "warder exec" or "warder agent secrets".`,
		Example: "  warder token federate shop/cloud --audience sts.amazonaws.com",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			request.Namespace, request.Name, request.Ttl = namespace, name, durationpb.New(ttl)
			reply, err := c.Signers.FederateToken(c.Context(), &request)
			err = failure.WithHint(err, client.ErrPermissionDenied, fmt.Sprintf(
				"a permit must name the action token.federate for the signer %s/%s, the audience %s and --ttl %s",
				namespace, name, request.GetAudience(), durationtext.Format(ttl)))
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(reply.GetToken()) })
		}),
	}
	cmd.Flags().StringVar(&request.Audience, "audience", "", "`name` by which the other system knows itself")
	command.DurationVar(cmd.Flags(), &ttl, "ttl", 15*time.Minute, "lifetime of the token, from 5s to 1h")
	return command.Require(cmd, "audience")
}

func newTokenShowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show TOKEN", Short: "Show what a token permits and whether it is valid; TOKEN is @file, - or env:VARIABLE",
		Example: "  warder token show @token.txt",
		RunE: func(cmd *cobra.Command, args []string) error {
			token, err := sess.ReadSecretText("token", args[0])
			if err != nil {
				return err
			}
			return sess.WithClient(func(c *session.Client) error {
				reply, err := c.Tokens.InspectToken(c.Context(), &warderv1.InspectTokenRequest{Token: token})
				return c.ShowResponse(reply, err, func(t *output.Table) { addTokenRows(t, reply) })
			})
		},
	}
}

func addTokenRows(t *output.Table, r *warderv1.InspectTokenResponse) {
	t.Row("id", r.GetId())
	t.Row("principal", output.Principal(r.GetPrincipal()))
	state := "active"
	if !r.GetActive() {
		state = "not active: " + output.Enum(r.GetInactiveReason())
	}
	t.Row("state", state)
	for _, grant := range r.GetGrants() {
		t.Row("grant", strings.Join(grant.GetActions(), ",")+"="+output.Resource(grant.GetResource()))
	}
	t.Row("issued", output.Time(r.GetIssuedAt()))
	t.Row("expires", output.Time(r.GetExpiresAt()))
	if r.GetMaxUses() > 0 {
		t.Row("max uses", r.GetMaxUses())
	}
	t.Row("epoch", r.GetEpoch())
	if len(r.GetCertificateSha256()) == 0 {
		t.Row("bound to", "a DPoP key")
		return
	}
	t.Row("bound to", fmt.Sprintf("sha256:%x", r.GetCertificateSha256()))
}

func newTokenRevokeCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "revoke ID", Short: "Revoke a token on every node; \"warder token show\" shows its ID",
		Example: `  warder token revoke "$TOKEN_ID"`,
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Tokens.RevokeToken(c.Context(), &warderv1.RevokeTokenRequest{Id: c.Args[0]})
			return showRevocation(c, "token "+c.Args[0], reply, err)
		}),
	}
}

// revocation is the response to the revocation of a token or lease.
type revocation interface {
	proto.Message
	GetOwner() string
	GetOnlyWithin() string
	GetWarnings() []string
}

// showRevocation says what a revocation covers. It fails if the ID names no owner, or a node lacks the revocation, because the intended
// token or lease may then still work.
func showRevocation(c *session.Client, what string, reply revocation, err error) error {
	hint := "check the ID; it names no owner if it is mistyped, or if Warder 0.1.0 issued it"
	err = c.ShowResponse(reply, err, func(t *output.Table) {
		switch {
		case reply.GetOwner() != "":
			t.Row(what + " is revoked")
			t.Row("it belonged to " + reply.GetOwner())
		case reply.GetOnlyWithin() != "":
			t.Row(what + " is revoked only if it belongs to " + reply.GetOnlyWithin())
		default:
			t.Row(what + " is revoked if it exists")
		}
	})
	if err != nil {
		return err
	}
	if reply.GetOwner() != "" {
		return failure.Unreached(reply.GetWarnings())
	}
	if reply.GetOnlyWithin() != "" {
		hint += "; for another namespace, ask its operator"
	}
	return failure.Refusal(hint, "cannot confirm that %s is revoked, because its owner is unknown", what)
}
