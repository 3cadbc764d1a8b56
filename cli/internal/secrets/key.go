package secrets

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
)

func newKeyCmd(sess *session.Session) *cobra.Command {
	return command.Parent("key", "Create keys that never leave the cluster, and sign or encrypt with them",
		newKeyCreateCmd(sess),
		newKeyImportCmd(sess),
		newKeyListCmd(sess),
		sess.CompleteArg(newKeyShowCmd(sess), "key.read", keyNames),
		sess.CompleteArg(withRotationAdvice(sess, newKeyRotateCmd(sess)), "key.read", keyNames),
		sess.CompleteArg(newKeySignCmd(sess), "key.read", keyNames),
		sess.CompleteArg(newKeyEncryptCmd(sess), "key.read", keyNames),
		sess.CompleteArg(newKeyDecryptCmd(sess), "key.read", keyNames),
		sess.CompleteArg(newKeyRewrapCmd(sess), "key.read", keyNames),
		sess.CompleteArg(newDataKeyCmd(sess), "key.read", keyNames),
		sess.CompleteArg(newKeyMinVersionCmd(sess), "key.read", keyNames),
		sess.CompleteArg(newKeyConfirmCmd(sess), "key.read", keyNames),
		sess.CompleteArg(newKeyDestroyCmd(sess), "key.read", keyNames),
	)
}

func addKeyRows(t *output.Table, k *warderv1.Key) {
	t.Row("key", output.FullName(k.GetNamespace(), k.GetName()))
	t.Row("algorithm", output.Enum(k.GetAlgorithm()))
	t.Row("custody", output.Enum(k.GetCustody()))
	t.Row("purpose", output.Enum(k.GetPurpose()))
	if encrypts(k) {
		addEncryptionRows(t, k)
		addUnconfirmedRows(t, k)
		return
	}
	t.Row("owner", output.Principal(k.GetOwner()))
	enforced := output.YesNo(k.GetOwnerEnforced())
	if k.GetOwnerEnforced() && k.GetPurpose() != warderv1.KeyPurpose_KEY_PURPOSE_TELEMETRY {
		enforced = "against other devices"
	}
	t.Row("owner enforced", enforced)
	t.Row("active version", k.GetActiveVersion())
	for _, v := range k.GetVersions() {
		t.Row(fmt.Sprintf("version %d", v.GetNumber()), fmt.Sprintf("%s, public key sha256:%x",
			describeKeyVersion(v), sha256.Sum256(v.GetPublicKey())))
		addUseRow(t, "last signed", v.GetLastUse())
	}
	addUnconfirmedRows(t, k)
}

func describeKeyVersion(v *warderv1.KeyVersion) string {
	origin := "created"
	if v.GetImported() {
		origin = "imported"
	}
	return fmt.Sprintf("%s, %s %s", output.Enum(v.GetState()), origin, output.Time(v.GetCreatedAt()))
}

func newKeyListCmd(sess *session.Session) *cobra.Command {
	var all bool
	return session.AddAllNamespacesFlag(&cobra.Command{
		Use: "list", Short: "List the keys of one namespace, or of all",
		Example: "  warder key list --namespace plant\n  warder key list -A",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := session.ListNamespaces(c, all, func(namespace string, namesOthers bool) (*warderv1.ListKeysResponse, error) {
				return listKeys(c, &warderv1.ListKeysRequest{Namespace: namespace, WithOtherNamespaces: namesOthers})
			})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("KEY", "ALGORITHM", "CUSTODY", "PURPOSE", "OWNER", "VERSION", "CREATED")
				for _, k := range reply.GetKeys() {
					t.Row(output.FullName(k.GetNamespace(), k.GetName()), output.Enum(k.GetAlgorithm()), output.Enum(k.GetCustody()),
						output.Enum(k.GetPurpose()), output.Principal(k.GetOwner()), k.GetActiveVersion(), output.Time(k.GetCreatedAt()))
				}
			})
		}),
	}, &all)
}

func listKeys(issuer *session.Client, request *warderv1.ListKeysRequest) (*warderv1.ListKeysResponse, error) {
	c, err := issuer.DialWithGrant(session.NewGrant("key.read", "namespace", request.GetNamespace(), ""), time.Minute)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return pages.FetchAll(c.Context(), c.Keys.ListKeys, request)
}

func newKeyShowCmd(sess *session.Session) *cobra.Command {
	var publicKeyOnly, certificateOnly bool
	var version uint32
	cmd := &cobra.Command{
		Use: "show NAME", Short: "Show a key, or print its public key",
		Example: "  warder key show plant/meter-7 --public >meter-7.pem",
		RunE: func(cmd *cobra.Command, args []string) error {
			return sess.WithScopedToken(args[0], "key.read", "key", func(c *session.Client, namespace, name string) error {
				reply, err := c.Keys.GetKey(c.Context(), &warderv1.GetKeyRequest{Namespace: namespace, Name: name})
				if err != nil {
					return err
				}
				if publicKeyOnly || certificateOnly {
					return printPublicKey(sess, reply.GetKey(), version, certificateOnly)
				}
				return c.Show(reply, func(t *output.Table) { addKeyRows(t, reply.GetKey()) })
			})
		},
	}
	cmd.Flags().BoolVar(&publicKeyOnly, "public", false, "print the public key in PEM and nothing else")
	cmd.Flags().BoolVar(&certificateOnly, "pem", false, "print the key's code-signing certificate and nothing else")
	cmd.MarkFlagsMutuallyExclusive("public", "pem")
	cmd.Flags().Uint32Var(&version, "version", 0, "with --public or --pem: print this version (default: the active one)")
	return cmd
}

func printPublicKey(sess *session.Session, key *warderv1.Key, version uint32, asCertificate bool) error {
	if encrypts(key) {
		return failure.New("leave out --public and --pem", "key %s encrypts, and has no public key", output.FullName(key.GetNamespace(), key.GetName()))
	}
	version = cmp.Or(version, key.GetActiveVersion())
	for _, v := range key.GetVersions() {
		switch {
		case v.GetNumber() != version:
		case !asCertificate:
			return pem.Encode(sess.Stdout, &pem.Block{Type: "PUBLIC KEY", Bytes: v.GetPublicKey()})
		case v.GetCertificatePem() == "":
			return failure.New("give it one with: warder firmware certify", "version %d of the key has no certificate", version)
		default:
			return sess.Show(v, func(t *output.Table) { t.AppendPEM(v.GetCertificatePem()) })
		}
	}
	return failure.New("list the versions with: warder key show", "key %s has no version %d", output.FullName(key.GetNamespace(), key.GetName()), version)
}

// unknownDevices ends each statement about what depends on a firmware key.
const unknownDevices = "Warder does not know which devices have taken this firmware, or which version their boot loaders trust"

func newKeyRotateCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "rotate NAME", Short: "Create a new version of a key; new signatures and encryptions use it",
		Long: `Create a new version of a key, and make it the active one.

Devices that trust an earlier version of a firmware key refuse what the new one signs.
The earlier versions still sign with "warder firmware sign --key-version".`,
		Example: "  warder key rotate plant/meter-7",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			explain := func(key *warderv1.Key, earlier []uint32) {
				c.NoticeSignatures(key, earlier...)
				c.Notice(unknownDevices)
			}
			var shown *warderv1.Key
			if !yes {
				shown = c.FirmwareKey(namespace, name)
			}
			if shown != nil {
				explain(shown, session.UsableVersions(shown))
				if err := c.Confirm(false, "make a new version of the firmware key %s the active one", output.FullName(namespace, name)); err != nil {
					return err
				}
			}
			reply, err := c.Keys.RotateKey(c.Context(), &warderv1.RotateKeyRequest{Namespace: namespace, Name: name})
			if key := reply.GetKey(); shown == nil && key.GetPurpose() == warderv1.KeyPurpose_KEY_PURPOSE_FIRMWARE {
				explain(key, slices.DeleteFunc(session.UsableVersions(key), func(number uint32) bool { return number == key.GetActiveVersion() }))
			} else if encrypts(key) {
				c.Notice(backUpNow)
			}
			return c.ShowResponse(reply, err, func(t *output.Table) { addKeyRows(t, reply.GetKey()) })
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}

func newKeyDestroyCmd(sess *session.Session) *cobra.Command {
	var yes, stopsPrograms bool
	cmd := &cobra.Command{
		Use: "destroy NAME VERSION", Short: "Permanently destroy the private key of one version",
		Long: `Permanently destroy the private key of one version.
Devices that trust only this version of a firmware key can never take another update.

If the key encrypts, all data that the version has encrypted is lost, even in old files and backups. Warder cannot see such data.
So first raise the minimum above the version with "warder key min-version", which you can undo, and wait until no program has failed.`,
		Example: "  warder key destroy plant/meter-7 1",
		RunE: func(cmd *cobra.Command, args []string) error {
			version, err := parseVersionNumber(args[1])
			if err != nil {
				return err
			}
			return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
				request := &warderv1.DestroyKeyVersionRequest{Namespace: namespace, Name: name, Version: version}
				const hint = "rotate the key, and let its signers use the new version; if you mean to stop them, add --stop-programs"
				if err := c.CheckProgramsGoOn(request, stopsPrograms, hint); err != nil {
					return err
				}
				question := "permanently destroy version %s of key %s"
				switch key := c.ReadableKey(namespace, name); {
				case key == nil, encrypts(key):
					question += ", and lose any data that it has encrypted"
				case key.GetPurpose() == warderv1.KeyPurpose_KEY_PURPOSE_FIRMWARE && slices.Contains(session.UsableVersions(key), version):
					c.NoticeSignatures(key, version)
					c.Notice(unknownDevices)
					question += ", and with it all updates for the devices that trust only this version"
				}
				if err := c.ConfirmChange(yes, question, args[1], args[0]); err != nil {
					return err
				}
				reply, err := c.Keys.DestroyKeyVersion(c.Context(), request)
				return c.ShowResponse(reply, err, func(t *output.Table) { addKeyRows(t, reply.GetKey()) })
			})
		},
	}
	command.AddYesFlag(cmd, &yes)
	cmd.Flags().BoolVar(&stopsPrograms, "stop-programs", false, "destroy the version even if it can sign, and has signed within 30 days")
	return cmd
}

func keyNames(ctx context.Context, c *session.Client, namespace string) ([]string, error) {
	reply, err := session.FetchCompletions(ctx, c.Keys.ListKeys, &warderv1.ListKeysRequest{Namespace: namespace})
	return session.WithNamespaces(session.NamesOf(reply.GetKeys(), (*warderv1.Key).GetName), reply.GetOtherNamespaces()), err
}
