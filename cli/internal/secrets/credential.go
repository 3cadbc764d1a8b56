package secrets

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/halts"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

func newCredentialCmd(sess *session.Session) *cobra.Command {
	return command.Parent("credential", `Store exchanges' API keys, and sign requests with them; for passwords, use "secret"`,
		newCredentialPutCmd(sess, anyCredential),
		newCredentialImportCmd(sess),
		newCredentialExportCmd(sess),
		newCredentialListCmd(sess),
		sess.CompleteArg(newCredentialShowCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialRotateCmd(sess, anyCredential), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialUpdateCmd(sess, anyCredential), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialRollbackCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialLoginCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialLoginsCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialLogoutCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialSignCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialDestroyCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialEnvironmentCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialProfileCmd(sess), "credential.read", CredentialNames),
		sess.CompleteArg(newCredentialDeleteCmd(sess, anyCredential), "credential.read", CredentialNames),
	)
}

func newCredentialPutCmd(sess *session.Session, of noun) *cobra.Command {
	profile, environment := staticProfile, AnyEnvironment
	var fields fieldFlags
	var metadata metadataFlags
	var skipsCheck bool
	var vault vaultPathOptions
	cmd := &cobra.Command{
		Use:   "put [NAME]",
		Short: "Store a new credential, password or key",
		Long: `Store a new credential. It has up to 500 fields, with 1 MiB in all.

--profile names an exchange, which determines the names of the fields. For any other secret, use the profile "static": you choose
the names of the fields, and the credential cannot sign requests. A name such as NAME@2 selects a stored version of a profile;
"warder exchange versions" lists them.

--environment names the exchange's regional site, demo or test network that the key is for. Warder then refuses requests to the
others. "warder exchange show EXCHANGE" lists them.

After storing an exchange's key, the node tries it. The command warns if the key fails, may withdraw or ends soon.

The command reads values from files, stdin or environment variables. It accepts none as an argument, because every user of the
machine can read a process's arguments. For "static", a single line of text is stored without its line end, and all other data
byte for byte. An exchange's key is stored without a byte order mark, quotes or spaces around it. A private key may be PEM, DER or
the exchange's JSON file.`,
		Example: `  # an exchange's API key
  warder credential put main --profile EXCHANGE --field api_key=@key.txt \
      --field secret=@secret.txt

  # a key for paper trading
  warder credential put paper --profile EXCHANGE --environment paper --field api_key=@key.txt \
      --field secret=@secret.txt

  # a database password, from a hidden prompt or from a pipe
  warder credential put orders-db --profile static --field password=-

  # a secret for Vault's clients; the name follows from the path
  warder credential put --vault-path secret/prod/mail --namespace shop --profile static \
      --field password=-

  # a TLS key with its certificate
  warder credential put web-tls --profile static --field tls.key=@tls.key --field tls.crt=@tls.crt`,
		PreRunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 && vault.path == "" {
				return failure.New("usage: "+cmd.UseLine(), "missing argument NAME")
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			values, err := fields.read(sess)
			if err != nil {
				return err
			}
			put := func(c *session.Client, namespace, name string) (*warderv1.PutCredentialResponse, error) {
				request := &warderv1.PutCredentialRequest{
					Namespace: namespace, Name: name, Profile: profile, Environment: ToEnvironment(environment), Fields: values,
					CheckKey: !skipsCheck && profile != "static", Metadata: metadata.message,
				}
				if err := vault.addOrigin(request); err != nil {
					return nil, err
				}
				return c.Credentials.PutCredential(c.Context(), request)
			}
			show := func(c *session.Client, reply *warderv1.PutCredentialResponse, err error) error {
				c.LogWarnings(reply.GetWarnings())
				return c.ShowResponse(reply, err, func(t *output.Table) { addCreationRows(t, reply.GetCredential()) })
			}
			if len(args) == 0 {
				return sess.WithClient(func(c *session.Client) error {
					reply, err := vault.putUnderFreeName(c, put)
					return show(c, reply, err)
				})
			}
			return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
				reply, err := put(c, namespace, name)
				if suggestion := suggestName(args[0]); suggestion != "" {
					err = failure.WithHint(err, client.ErrInvalidArgument, "try "+suggestion)
				}
				return show(c, reply, err)
			})
		},
	}
	fields.add(cmd, of)
	vault.addFlags(cmd)
	if of == secret {
		metadata.add(cmd)
		return cmd
	}
	cmd.Flags().StringVar(&profile, "profile", "", `name from "warder exchange list", or static for any other secret`)
	cmd.Flags().StringVar(&environment, "environment", AnyEnvironment, EnvironmentHelp)
	cmd.Flags().BoolVar(&skipsCheck, "no-check", false, "do not wait for what the exchange says about the key")
	return command.Require(cmd, "profile")
}

const (
	// AnyEnvironment is the command line's name for a credential without an environment.
	AnyEnvironment  = "auto"
	EnvironmentHelp = "the exchange's environment that the key is for, for example production or demo; with auto, Warder finds out where the key works"
)

// ToEnvironment returns the API's name for an environment on the command line.
func ToEnvironment(flag string) string {
	if name := strings.ToLower(flag); name != AnyEnvironment {
		return name
	}
	return ""
}

func newCredentialEnvironmentCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "set-environment NAME ENVIRONMENT",
		Short: "Change a credential's environment, and keep its key",
		Long: `Change the environment of a credential: the exchange's regional site, demo or test network that its key is for.

Warder reads the account and cancels orders there, and refuses requests to the exchange's other environments.
"warder exchange show EXCHANGE" lists them. With "auto", Warder finds out where the key works, and refuses nothing.

The command needs the action credential.rotate.`,
		Example: "  warder credential set-environment main production",
		RunE: func(cmd *cobra.Command, args []string) error {
			environment := args[1]
			if environment == "" {
				return failure.New("name an environment, or write auto to remove it", "the environment is empty")
			}
			return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
				reply, err := c.Credentials.SetCredentialEnvironment(c.Context(), &warderv1.SetCredentialEnvironmentRequest{
					Namespace: namespace, Name: name, Environment: ToEnvironment(environment),
				})
				return c.ShowResponse(reply, err, func(t *output.Table) { addCredentialRows(t, reply.GetCredential()) })
			})
		},
	}
}

// addSummaryRows shows a secret or an exchange's key without its versions.
func addSummaryRows(t *output.Table, c *warderv1.Credential) {
	if name := output.FullName(c.GetNamespace(), c.GetName()); c.GetProfile() == staticProfile {
		t.Row("secret", name)
	} else {
		t.Row("credential", name)
		t.Row("profile", Pin(c.GetProfile(), c.GetProfileVersion()))
	}
	t.RowIfSet("experimental", c.GetExperimentalNote())
	t.RowIfSet("environment", c.GetEnvironment())
	t.RowIfSet("description", c.GetDescription())
	t.RowIfSet("owner", c.GetOwner())
	t.RowIfSet("expires", output.Time(c.GetExpiresAt()))
	t.Row("active version", c.GetActiveVersion())
}

// addResultRows shows a credential after a change. An exchange's key has no command for its history, so it gets all versions.
func addResultRows(t *output.Table, c *warderv1.Credential) {
	if c.GetProfile() != staticProfile {
		addCredentialRows(t, c)
		return
	}
	addSummaryRows(t, c)
	t.RowIfSet("fields", strings.Join(activeVersion(c).GetFieldNames(), " "))
}

// activeVersion returns nil if a credential has none.
func activeVersion(c *warderv1.Credential) *warderv1.CredentialVersion {
	return slicesx.First(c.GetVersions(), func(v *warderv1.CredentialVersion) bool { return v.GetNumber() == c.GetActiveVersion() })
}

// addCredentialRows shows a credential with all its versions.
func addCredentialRows(t *output.Table, c *warderv1.Credential) {
	addSummaryRows(t, c)
	for _, v := range c.GetVersions() {
		line := fmt.Sprintf("%s, created %s, fields %s", output.Enum(v.GetState()), output.Time(v.GetCreatedAt()), strings.Join(v.GetFieldNames(), " "))
		if v.GetDestroyAt() != nil && c.GetProfile() == staticProfile { // it may be kept afterwards
			line += ", readable until " + output.Time(v.GetDestroyAt())
		} else if v.GetDestroyAt().AsTime().After(time.Now()) {
			line += ", will be destroyed at " + output.Time(v.GetDestroyAt())
		} else if v.GetDestroyAt() != nil {
			line += ", destroyed at " + output.Time(v.GetDestroyAt())
		}
		t.Row(fmt.Sprintf("version %d", v.GetNumber()), line)
	}
	if c.GetProfile() == staticProfile {
		t.Row("revision", c.GetRevision())
	}
}

func newCredentialShowCmd(sess *session.Session) *cobra.Command {
	var reveal bool
	var version uint32
	var field string
	cmd := &cobra.Command{
		Use:   "show NAME",
		Short: "Show a credential and, with --reveal, its secrets",
		Long: `Show a credential's profile, its versions and the names of their fields. With --reveal, also show the secrets.

For scripts, --field prints a single value exactly as it is stored. It adds a line end only if the output is a terminal. With
--format json, values are encoded in base64.`,
		Example: `  PGPASSWORD=$(warder credential show orders-db --reveal --field password) psql
  (umask 077; warder credential show web-tls --reveal --field tls.key >tls.key)`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if reveal {
				return revealCredential(sess, args[0], version, field, "--field ")
			}
			if field != "" || version != 0 {
				return failure.New("add --reveal, or leave them out", "--field and --version require --reveal")
			}
			return sess.WithScopedToken(args[0], "credential.read", "credential", func(c *session.Client, namespace, name string) error {
				reply, err := c.Credentials.GetCredential(c.Context(), &warderv1.GetCredentialRequest{Namespace: namespace, Name: name})
				if err == nil {
					halts.WarnForCredential(c.Context(), sess, namespace, name, reply.GetCredential().GetProfile())
				}
				return c.ShowResponse(reply, err, func(t *output.Table) {
					addCredentialRows(t, reply.GetCredential())
					for _, name := range activeVersion(reply.GetCredential()).GetFieldNames() {
						t.Row(name, "********")
					}
				})
			})
		},
	}
	cmd.Flags().BoolVar(&reveal, "reveal", false, "show the secrets; a policy must permit credential.reveal, and the audit log records it")
	cmd.Flags().Uint32Var(&version, "version", 0, "with --reveal: show this version (default: the active one)")
	cmd.Flags().StringVar(&field, "field", "", "with --reveal: print the value of this field and nothing else")
	return cmd
}

// revealCredential prints all fields, or only one. fieldPrefix says how the command takes the name of a field.
func revealCredential(sess *session.Session, text string, version uint32, only, fieldPrefix string) error {
	return sess.WithClientAndName(text, func(c *session.Client, namespace, name string) error {
		reply, err := c.Reveal(c.Context(), &warderv1.RevealCredentialRequest{Namespace: namespace, Name: name, Version: version})
		if version == 0 {
			hint := "check the name with warder secret list -A; to undo a deletion, run warder secret restore " + output.FullName(namespace, name)
			err = failure.WithHint(err, client.ErrNotFound, hint)
		}
		if err != nil {
			return err
		}
		if only != "" {
			if reply.Fields, err = selectField(reply.GetFields(), only); err != nil {
				return err
			}
			if !c.JSON() {
				return printSecretValue(sess, only, reply.GetFields()[0].GetValue())
			}
		}
		return c.Show(reply, func(t *output.Table) {
			t.Row("version", fmt.Sprintf("%d (%s)", reply.GetVersion(), output.Enum(reply.GetState())))
			for _, field := range reply.GetFields() {
				if value := field.GetValue(); isSingleTextLine(value) {
					t.Row(field.GetName(), string(value))
				} else {
					t.Row(field.GetName(), fmt.Sprintf("(%d bytes; print them with %s)", len(value), fieldPrefix+field.GetName()))
				}
			}
		})
	})
}

func newCredentialDestroyCmd(sess *session.Session) *cobra.Command {
	var keepsCopies, withSharing bool
	cmd := sess.WithConfirmation(&cobra.Command{
		Use: "destroy NAME VERSION", Short: "Destroy the secret of one version immediately, even during its grace period",
		Example: "  warder credential destroy trading/main 1",
		RunE: func(cmd *cobra.Command, args []string) error {
			version, id, err := parseVersionOrID(args[1])
			if err != nil {
				return err
			}
			return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
				request := &warderv1.DestroyCredentialVersionRequest{
					Namespace: namespace, Name: name, Version: version, KeptId: id,
					RefuseIfHeld: !keepsCopies, WithSharingVersions: withSharing,
				}
				reply, err := c.Credentials.DestroyCredentialVersion(c.Context(), request)
				return showEnding(c, reply, err, func(t *output.Table) {
					if len(reply.GetCredential().GetVersions()) > 0 {
						addResultRows(t, reply.GetCredential())
					}
					t.Row("undo", "not possible: version "+args[1]+" is destroyed")
				})
			})
		},
	}, "permanently destroy version %[2]s of credential %[1]s, and the other old versions with its values")
	addKeepCopiesFlag(cmd, &keepsCopies)
	addWithSharingFlag(cmd, &withSharing)
	return cmd
}

// parseVersionNumber parses a version's number.
func parseVersionNumber(text string) (uint32, error) {
	version, err := strconv.ParseUint(text, 10, 32)
	if err != nil || version == 0 {
		return 0, failure.New("give a version number from 1; the show command lists them", "invalid version number %q", text)
	}
	return uint32(version), nil
}

// selectField returns a list with only the named field.
func selectField(fields []*warderv1.SecretField, name string) ([]*warderv1.SecretField, error) {
	names := session.NamesOf(fields, (*warderv1.SecretField).GetName)
	if at := slices.Index(names, name); at >= 0 {
		return fields[at : at+1], nil
	}
	return nil, failure.New("choose one of its fields: "+strings.Join(names, ", "), "the credential has no field %q", name)
}

// printSecretValue prints a secret byte for byte. On a terminal it adds a line end. It refuses to print binary data there, because
// control characters could manipulate the terminal.
func printSecretValue(sess *session.Session, name string, value []byte) error {
	if input.IsTerminal(sess.Stdout) {
		for line := range bytes.Lines(value) {
			if !isSingleTextLine(input.TrimLineEnding(line)) {
				return failure.New("redirect the output to a file or to another program", "field %s is binary data, which a terminal cannot show", name)
			}
		}
		value = append(bytes.TrimSuffix(value, []byte("\n")), '\n')
	}
	_, err := sess.Stdout.Write(value)
	return err
}
