package secrets

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// noun is the parent of a command that "warder credential" and "warder secret" share.
type noun string

const (
	anyCredential noun = "credential"
	secret        noun = "secret" // a credential of the profile static
)

func newSecretCmd(sess *session.Session) *cobra.Command {
	named := func(cmd *cobra.Command) *cobra.Command {
		return sess.CompleteArg(cmd, "credential.read", CredentialNames)
	}
	return command.Parent("secret", `Store passwords and other values that programs read; for exchanges' keys, use "credential"`,
		withHelp(newCredentialPutCmd(sess, secret), secretPutHelp),
		completeNameAndField(sess, newSecretGetCmd(sess)),
		newSecretListCmd(sess),
		named(withHelp(newCredentialShowCmd(sess), secretShowHelp)),
		named(newSecretHistoryCmd(sess)),
		named(withHelp(newCredentialRotateCmd(sess, secret), secretRotateHelp)),
		named(withHelp(newCredentialUpdateCmd(sess, secret), secretUpdateHelp)),
		named(newSecretEditCmd(sess)),
		named(newSecretAnnotateCmd(sess)),
		completeTwoNames(sess, newSecretCopyCmd(sess)),
		completeTwoNames(sess, newSecretDiffCmd(sess)),
		named(newSecretAllowCmd(sess)),
		named(newSecretDisallowCmd(sess)),
		named(newSecretReadersCmd(sess)),
		named(newCredentialDeleteCmd(sess, secret)),
		named(newSecretRestoreCmd(sess)),
		named(withHelp(newCredentialDestroyCmd(sess), secretDestroyHelp)),
		newRecoveryWindowCmd(sess),
		sameAsCredential(newCredentialImportCmd(sess), ".env shop/app"),
		sameAsCredential(newCredentialExportCmd(sess), "shop/app --type env"),
	)
}

type help struct{ short, long, example string }

func withHelp(cmd *cobra.Command, h help) *cobra.Command {
	cmd.Short, cmd.Long, cmd.Example = h.short, h.long, h.example
	return cmd
}

func sameAsCredential(cmd *cobra.Command, arguments string) *cobra.Command {
	long := cmd.Short + `. "warder credential ` + cmd.Name() + ` --help" has the details.`
	return withHelp(cmd, help{cmd.Short, long, "  warder secret " + cmd.Name() + " " + arguments})
}

var (
	secretPutHelp = help{"Store a new secret", `Store a new secret. It has up to 500 fields, with 1 MiB in all. You choose their names.

Values are generated, or come from files, stdin or variables. A single line of text is stored without its line end, and all other
data byte for byte. A secret with a PEM certificate expires with that certificate, unless you give --expires.

With --vault-path, leave NAME out: it follows from the path.`,
		`  warder secret put shop/db --generate password
  warder secret put --vault-path secret/prod/mail --namespace shop --field password=-
  warder secret put shop/cards --field key=- --owner payments --expires 90d
  warder secret put shop/tls --field tls.key=@tls.key --field tls.crt=@tls.crt`}
	secretShowHelp   = help{"Show a secret's owner, expiry date, revision and versions", "", "  warder secret show shop/db"}
	secretRotateHelp = help{`Replace the value in Warder only; "rotation start" also changes it at its source`,
		`Store a new version with the values that you give. The other fields stay, unless you add --replace. The database or service that
accepts the secret learns nothing of it. To create a value there and revoke the old one, use "warder rotation start".

The old version stays readable for its grace period, by default an hour. The cluster then keeps it for the recovery window, and
"warder secret restore" brings it back. With --grace 0s, it is destroyed at once as by "warder secret destroy", and that cannot
be undone. The command then fails if it replaces no value.

` + knownCopiesHelp,
		`  warder secret rotate shop/db --generate password
  warder secret rotate shop/db --field password=- --if-revision 42`}
	secretUpdateHelp = help{"Change, add or remove fields, and keep the others", `Store a new version with the fields that you give.

The node copies the other fields, so you need no right to read them. The old version is kept as with "warder secret rotate".`,
		"  warder secret update shop/app --generate SESSION_KEY --remove OLD_API_KEY"}
	secretDestroyHelp = help{"Permanently destroy one version, and its values in other versions",
		`Destroy one earlier version, even if it is kept, and end its values that the active version lacks. That cannot be undone.
Other versions with such a value go too, if they lose nothing else. If one also has a value of its own, or another secret has a copy, the
command names them and changes nothing. --keep-copies leaves them; --with-sharing-versions destroys those versions.
The active version goes only with "warder secret delete --destroy".

` + knownCopiesHelp + `

VERSION is a number, or an ID from "warder secret history". Earlier backups keep the value, and so can the next one. To keep the value
out of the next one, see --skip-backup of "warder operator rotate data".`,
		"  warder secret destroy shop/db 1"}
)

func secretService(c *session.Client) warderv1connect.SecretServiceClient {
	return client.Service(c.Client, warderv1connect.NewSecretServiceClient)
}

func newSecretGetCmd(sess *session.Session) *cobra.Command {
	var version uint32
	cmd := &cobra.Command{
		Use: "get NAME [FIELD]", Short: "Print a secret's values, or one of them",
		Long: `Print a secret's values. That needs the action credential.reveal, and the audit log records it.

With FIELD, the command prints that value exactly as it is stored, and adds a line end only on a terminal. With --format json,
values are encoded in base64.`,
		Example: "  warder secret get shop/db password",
		RunE: func(_ *cobra.Command, args []string) error {
			field := strings.Join(args[1:], "")
			if len(args) > 1 && field == "" {
				return failure.New("name a field, or leave it out to print all", "FIELD is empty")
			}
			return revealCredential(sess, args[0], version, field, "the further argument ")
		},
	}
	cmd.Flags().Uint32Var(&version, "version", 0, "print this version, which must be in its grace period (default: the active one)")
	return cmd
}

func newSecretAnnotateCmd(sess *session.Session) *cobra.Command {
	var metadata metadataFlags
	var notSecret []string
	request := &warderv1.AnnotateSecretRequest{}
	cmd := &cobra.Command{
		Use: "annotate NAME", Short: "Set a secret's description, owner or expiry date",
		Long: `Set a secret's description, owner or expiry date. The values and the version stay the same.

The date belongs to the active version. From 14 days before it, Warder warns in its status, and sends a notification. An expired secret
can still be read.`,
		Example: "  warder secret annotate shop/cards --owner payments --expires 2030-06-30",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			request.Namespace, request.Name, request.Metadata = namespace, name, cmp.Or(metadata.message, &warderv1.SecretMetadata{})
			if c.Cmd.Flags().Changed("not-secret") {
				request.NotSecret = new(strings.Join(notSecret, ","))
			}
			reply, err := secretService(c).AnnotateSecret(c.Context(), request)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				addResultRows(t, reply.GetCredential())
				t.RowIfSet("not secret", strings.Join(notSecret, " "))
			})
		}),
	}
	metadata.add(cmd)
	addRevisionFlag(cmd, &request.IfRevision)
	cmd.Flags().StringSliceVar(&notSecret, "not-secret", nil,
		"all `fields` for which identity exposure demands no new value, such as LOG_LEVEL")
	cmd.MarkFlagsOneRequired("description", "owner", "expires", "not-secret")
	return cmd
}

// readableCredential returns a credential, or nil after any failure: whoever may change it need not be allowed to read it.
func readableCredential(c *session.Client, namespace, name string) *warderv1.Credential {
	if !isOperator(c) {
		return nil
	}
	reply, _ := c.Credentials.GetCredential(c.Context(), &warderv1.GetCredentialRequest{Namespace: namespace, Name: name})
	return reply.GetCredential()
}

// checkIsSecret refuses an exchange's key, for which a command would not keep its promise.
func checkIsSecret(c *session.Client, namespace, name, hint string) error {
	if stored := readableCredential(c, namespace, name); stored != nil && stored.GetProfile() != staticProfile {
		return failure.Refusal(hint, "not done: %s is a key of the exchange %s", output.FullName(namespace, name), stored.GetProfile())
	}
	return nil
}
