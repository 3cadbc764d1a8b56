package secrets

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newSignerCmd(sess *session.Session) *cobra.Command {
	return command.Parent("signer", `Sign tokens and SSH certificates for other systems; "issuer" is for signing in to Warder`,
		newSignerPutCmd(sess),
		newSignerListCmd(sess),
		newSignerExportCmd(sess),
		newSignerRotateCmd(sess),
		newSignerActivateCmd(sess),
		newSignerDropCmd(sess),
		newSignerConfirmCmd(sess),
		newSignerDeleteCmd(sess),
	)
}

func newSignerPutCmd(sess *session.Session) *cobra.Command {
	var settings warderv1.SignerSettings
	var yes bool
	cmd := &cobra.Command{
		Use:   "put NAME",
		Short: "Create an issuer of tokens or a CA for SSH, or change an issuer's URL",
		Long: `Create a signer with its first key. With --issuer-url, it signs for "warder token federate", and with --ssh for "warder ssh".
Nobody can use it until a permit names the action token.federate or ssh.sign. A signer that exists keeps its keys.
A new URL needs confirmation, because verifiers that trust the earlier one refuse the new tokens.`,
		Example: "  warder signer put shop/cloud --issuer-url https://id.example.com/shop\n  warder signer put shop/servers --ssh",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			if settings.GetSsh() == (settings.GetIssuerUrl() != "") {
				return failure.New("give either --issuer-url or --ssh", "a signer signs either tokens or SSH certificates")
			}
			request := &warderv1.PutSignerRequest{Namespace: namespace, Name: name, Settings: &settings}
			if err := c.CheckUsersGoOn(request); err != nil {
				return err
			}
			if err := confirmNewURL(c, namespace, name, settings.GetIssuerUrl(), yes); err != nil {
				return err
			}
			reply, err := c.Signers.PutSigner(c.Context(), request)
			return showSigner(c, reply, err, exportStep(namespace, name))
		}),
	}
	cmd.Flags().StringVar(&settings.IssuerUrl, "issuer-url", "", "sign tokens; you publish the exported files at this `URL`")
	cmd.Flags().BoolVar(&settings.Ssh, "ssh", false, "sign SSH certificates")
	session.AddStopProgramsFlag(cmd, new(bool))
	command.AddYesFlag(cmd, &yes)
	return cmd
}

// confirmNewURL asks before a stored signer gets another issuer's URL.
func confirmNewURL(c *session.Client, namespace, name, url string, yes bool) error {
	stored, err := c.Signers.ListSigners(client.Linearizable(c.Context()), &warderv1.ListSignersRequest{Namespace: namespace})
	if err != nil && !errors.Is(err, client.ErrPermissionDenied) {
		return err
	}
	for _, s := range stored.GetSigners() {
		earlier := s.GetSettings().GetIssuerUrl()
		changesURL := earlier != "" && url != "" && earlier != url
		if s.GetName() == name && changesURL {
			return c.ConfirmChange(yes, "change the URL, so that verifiers that trust %s refuse the new tokens", output.Safe(earlier))
		}
	}
	return nil
}

func exportStep(namespace, name string) string {
	return "give every verifier the files of: warder signer export " + output.FullName(namespace, name) + " --out DIR"
}

type signerReply interface {
	proto.Message
	GetSigner() *warderv1.Signer
}

func showSigner(c *session.Client, reply signerReply, err error, nextSteps ...string) error {
	if err := c.ShowResponse(reply, err, func(t *output.Table) { addSignerRows(t, reply.GetSigner()) }); err != nil {
		return err
	}
	for _, step := range nextSteps {
		if step != "" {
			c.Notice(step)
		}
	}
	return nil
}

func addSignerRows(t *output.Table, signers ...*warderv1.Signer) {
	t.Row("SIGNER", "FOR", "KEY", "STATE", "CREATED")
	for _, s := range signers {
		name, use := output.FullName(s.GetNamespace(), s.GetName()), cmp.Or(s.GetSettings().GetIssuerUrl(), "ssh")
		if len(s.GetKeys()) == 0 {
			t.Row(name, use, "", "", "")
		}
		for _, k := range s.GetKeys() {
			state := k.GetState()
			if k.GetUnconfirmed() {
				state += ", unconfirmed"
			}
			t.Row(name, use, k.GetId(), state, output.Time(k.GetCreatedAt()))
		}
	}
}

func newSignerListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the signers of a namespace, with their keys",
		Example: "  warder signer list --namespace shop",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Signers.ListSigners(c.Context(), &warderv1.ListSignersRequest{Namespace: c.Settings.Namespace})
			return c.ShowResponse(reply, err, func(t *output.Table) { addSignerRows(t, reply.GetSigners()...) })
		}),
	}
}

func newSignerExportCmd(sess *session.Session) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "export NAME",
		Short: "Write the public files that verifiers need",
		Long: `Write a signer's public keys to a directory. For tokens, the files are jwks.json and .well-known/openid-configuration: publish the
directory at the issuer's URL. For SSH, the file is NAMESPACE.NAME.pub, for sshd's TrustedUserCAKeys.`,
		Example: "  warder signer export shop/cloud --out site/shop\n  warder signer export shop/servers --out /etc/ssh",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := c.Signers.ExportSigner(c.Context(), &warderv1.ExportSignerRequest{Namespace: namespace, Name: name})
			if err != nil {
				return err
			}
			files := map[string]string{"jwks.json": reply.GetJwks(), ".well-known/openid-configuration": reply.GetDiscovery()}
			if reply.GetSettings().GetSsh() {
				files = map[string]string{namespace + "." + name + ".pub": reply.GetSshKeys()}
			}
			var written []string
			for _, file := range slices.Sorted(maps.Keys(files)) {
				path := filepath.Join(dir, file)
				if err := writePublicFile(path, files[file]); err != nil {
					return err
				}
				written = append(written, path)
			}
			return c.Show(map[string]any{"files": written}, func(t *output.Table) {
				t.Rows("wrote", written)
				t.RowIfSet("publish at", reply.GetSettings().GetIssuerUrl())
			})
		}),
	}
	cmd.Flags().StringVar(&dir, "out", "", "`directory` for the files")
	return command.Require(cmd, "out")
}

func writePublicFile(path, text string) error {
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = certfile.WriteShared(path, []byte(text), 0o644)
	}
	if err != nil {
		return failure.New("choose a directory that you may write to", "write %s: %w", path, err)
	}
	return nil
}

func newSignerRotateCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "rotate NAME", Short: "Add the next key, which is exported but does not sign yet",
		Example: "  warder signer rotate shop/cloud",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := c.Signers.PrepareSignerKey(c.Context(), &warderv1.PrepareSignerKeyRequest{Namespace: namespace, Name: name})
			first, second, keys := exportStep(namespace, name), "", reply.GetSigner().GetKeys()
			for _, k := range keys {
				if k.GetState() == "next" {
					second = "run: warder signer activate " + output.FullName(namespace, name) + " " + k.GetId()
				}
			}
			if slices.ContainsFunc(keys, (*warderv1.SignerKey).GetUnconfirmed) { // nothing is exported until these are replaced
				first, second = second, first
			}
			return showSigner(c, reply, err, "first "+first, "then "+second)
		}),
	}
}

func newSignerActivateCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "activate NAME KEY", Short: "Sign with a key that the verifiers have",
		Long: `Sign with another key. The earlier one is retired: it stays in exports until you drop it, and you can activate it again.
After a restore, a new key replaces all unconfirmed ones.`,
		Example: "  warder signer activate shop/cloud 5f0c1d2e3a4b6978",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := c.Signers.ActivateSignerKey(c.Context(), &warderv1.ActivateSignerKeyRequest{Namespace: namespace, Name: name, KeyId: c.Args[1]})
			return showSigner(c, reply, err)
		}),
	}
}

func newSignerDropCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "drop NAME KEY", Short: "Destroy a retired or stolen key at once",
		Example: "  warder signer drop shop/cloud 5f0c1d2e3a4b6978",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			key := describeSignerKey(c, namespace, name, c.Args[1])
			if err := c.ConfirmChange(yes, "destroy a key of the signer %s: %s", c.Args[0], key); err != nil {
				return err
			}
			reply, err := c.Signers.DropSignerKey(c.Context(), &warderv1.DropSignerKeyRequest{Namespace: namespace, Name: name, KeyId: c.Args[1]})
			return showSigner(c, reply, err, reply.GetSigner().GetWarning(), "the key stays trusted until you "+exportStep(namespace, name))
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}

// describeSignerKey returns a key's ID, and what its end means if it is the active one.
func describeSignerKey(c *session.Client, namespace, name, id string) string {
	listed, _ := c.Signers.ListSigners(c.Context(), &warderv1.ListSignersRequest{Namespace: namespace}) // dropping needs no signer.read
	for _, s := range listed.GetSigners() {
		var others []string
		for _, k := range s.GetKeys() {
			if k.GetId() != id || k.GetState() != "active" {
				others = append(others, k.GetId()+" ("+k.GetState()+")")
			}
		}
		if s.GetName() == name && len(others) < len(s.GetKeys()) {
			return id + ", the active key, so signing stops; the keys that remain: " + cmp.Or(strings.Join(others, ", "), "none")
		}
	}
	return id
}

func newSignerConfirmCmd(sess *session.Session) *cobra.Command {
	return sess.WithConfirmation(&cobra.Command{
		Use: "confirm NAME", Short: "Use the keys from a restored backup again",
		Long:    "Let a signer sign and export again after a restore. First drop each key that was stolen, or was dropped after the backup.",
		Example: "  warder signer confirm shop/cloud",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := c.Signers.ConfirmSigner(c.Context(), &warderv1.ConfirmSignerRequest{Namespace: namespace, Name: name})
			return showSigner(c, reply, err, reply.GetSigner().GetWarning())
		}),
	}, "trust all keys that the backup has for the signer %s")
}

func newSignerDeleteCmd(sess *session.Session) *cobra.Command {
	return sess.WithConfirmation(&cobra.Command{
		Use: "delete NAME", Short: "Delete a signer with all its keys",
		Example: "  warder signer delete shop/cloud",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := c.Signers.DeleteSigner(c.Context(), &warderv1.DeleteSignerRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("deleted " + output.FullName(namespace, name) + "; verifiers trust its keys until you remove them there")
			})
		}),
	}, "delete the signer %s, and destroy its keys")
}
