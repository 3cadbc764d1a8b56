package access

import (
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newSecretIDCmd(sess *session.Session) *cobra.Command {
	return command.Parent("secret-id", "Manage the secret IDs of an AppRole, with which Vault's clients log in",
		sess.CompleteArg(newSecretIDAddCmd(sess), "issuer.read", issuerNames),
		sess.CompleteArg(newSecretIDListCmd(sess), "issuer.read", issuerNames),
		sess.WithConfirmation(newSecretIDRevokeCmd(sess), "revoke the secret ID %[2]s of issuer %[1]s and end its sessions"),
	)
}

func secretIDs(c *session.Client) warderv1connect.SecretIDServiceClient {
	return client.Service(c.Client, warderv1connect.NewSecretIDServiceClient)
}

func newSecretIDAddCmd(sess *session.Session) *cobra.Command {
	var source, ttl string
	cmd := &cobra.Command{
		Use: "add ISSUER", Short: "Generate a secret ID, or store the one that a program has",
		Long: `Add a secret ID to an issuer with the preset approle. Its holder logs in at "warder agent vault" as the issuer's workload.
You need the rights to issue that workload a certificate. Nodes store only a hash, so the command shows a new secret ID only once.

Vault cannot export a secret_id. To keep the one that a program has, give it with --secret, together with --ttl.
"warder status" names each secret ID that is in use 14 days before it expires.`,
		Example: `  warder issuer add web --preset approle --identity workload:shop/web
  warder issuer secret-id add shop/web
  warder issuer secret-id add shop/web --secret @secret-id --ttl never`,
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) (err error) {
			request := &warderv1.AddSecretIDRequest{Namespace: namespace, Name: name}
			if err := setSecretIDExpiry(request, ttl); err != nil {
				return err
			}
			if source != "" {
				if request.Secret, err = readSecretID(c, source, ttl); err != nil {
					return err
				}
			}
			reply, err := secretIDs(c).AddSecretID(c.Context(), request)
			err = failure.WithHint(err, client.ErrNotFound,
				"add it first: warder issuer add "+c.Args[0]+" --preset approle --identity WORKLOAD")
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("role_id", reply.GetRoleId())
				t.RowIfSet("secret_id", reply.GetSecret())
				t.Row("accessor", reply.GetSecretId().GetAccessor())
				t.Row("expires", timeOrNever(reply.GetSecretId().GetExpiresAt()))
			})
		}),
	}
	cmd.Flags().StringVar(&source, "secret", "", "`source` of a secret ID of at least 36 characters: @FILE, or - for stdin")
	cmd.Flags().StringVar(&ttl, "ttl", "", "`time` until it expires, such as 30d, or never (default 90d for a generated one)")
	return cmd
}

func setSecretIDExpiry(request *warderv1.AddSecretIDRequest, ttl string) error {
	switch ttl {
	case "":
	case "never":
		request.Expiry = &warderv1.AddSecretIDRequest_NeverExpires{NeverExpires: true}
	default:
		duration, err := input.ParseDuration(ttl)
		if err != nil {
			return failure.New("write a time such as 30d, or never", "--ttl: %w", err)
		}
		request.Expiry = &warderv1.AddSecretIDRequest_Ttl{Ttl: durationpb.New(duration)}
	}
	return nil
}

func readSecretID(c *session.Client, source, ttl string) (string, error) {
	if ttl == "" {
		return "", failure.New("add --ttl, such as 90d, or never", "--secret needs an end, because the program cannot log in after it")
	}
	secret, err := c.ReadSecretText("--secret", source)
	if secret = strings.TrimSpace(secret); err == nil && secret == "" { // the node would generate one
		return "", failure.New("check the input", "--secret is empty")
	}
	return secret, err
}

func timeOrNever(at *timestamppb.Timestamp) string {
	if at == nil {
		return "never"
	}
	return output.Time(at)
}

func newSecretIDListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list ISSUER", Short: "List an AppRole's secret IDs, and when each was last used",
		Example: "  warder issuer secret-id list shop/web",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := secretIDs(c).ListSecretIDs(c.Context(), &warderv1.ListSecretIDsRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("ACCESSOR", "ADDED", "ADDED BY", "USED", "EXPIRES")
				for _, s := range reply.GetSecretIds() {
					expires := timeOrNever(s.GetExpiresAt())
					if s.GetRevoking() {
						expires = "revoked"
					}
					added, addedBy := output.Time(s.GetCreatedAt()), output.Principal(s.GetCreatedBy())
					t.Row(s.GetAccessor(), added, addedBy, timeOrNever(s.GetUsedAt()), expires)
				}
			})
		}),
	}
}

func newSecretIDRevokeCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "revoke ISSUER ACCESSOR", Short: "Revoke a secret ID, and end its sessions",
		Long:    `Revoke one secret ID, and end its sessions. "warder identity revoke" ends all secret IDs of a workload.`,
		Example: "  warder issuer secret-id revoke shop/web 7w2kq5zjx3m4ybne",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			request := &warderv1.RevokeSecretIDRequest{Namespace: namespace, Name: name, Accessor: c.Args[1]}
			reply, err := secretIDs(c).RevokeSecretID(c.Context(), request)
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("revoked " + request.GetAccessor()) })
		}),
	}
}
