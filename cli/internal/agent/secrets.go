package agent

import (
	"cmp"
	"io/fs"
	"strconv"

	"github.com/spf13/cobra"

	"warder/cli/agent/delivery"
	secretfiles "warder/cli/agent/files"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

// secretsOptions are the flags of "warder agent secrets".
type secretsOptions struct {
	watchOptions
	vault            vaultOptions
	tokens           tokenOptions
	proof            proofOptions
	files, templates []string
	mode, owner      string
	reload           string
	once, ephemeral  bool
}

func newAgentSecretsCmd(sess *session.Session) *cobra.Command {
	var o secretsOptions
	cmd := &cobra.Command{
		Use:   "secrets",
		Short: "Keep secrets in files, or serve them as Vault does",
		Long: `Write secrets to files, and keep them up to date. Files are replaced atomically. After a change, the command runs --reload.
With --reload or --spread, agents with the same secrets replace their files one after another. If a reload keeps failing for ten seconds,
or --ready then fails, the agent puts the previous files back, and the others keep theirs. See docs/guides/rotation.md.
The reload command must fail if the program rejects a file. A signal alone cannot show that.
Without a shell, --reload can be a URL, which gets a POST. While nothing listens there, a rotation waits for the program.

--ephemeral is for a sidecar that is stopped after its program, and whose files end with the pod. No rotation then waits for that pod.
With --once, it is for the init container that writes the same files before the program starts.

Templates use Go's text/template. {{ secret "shop/db" "password" }} is a field's value. The functions json, shell, base64 and
urlquery quote it, as in {{ secret "shop/db" "password" | json }}. json refuses a value that is not text. base64decode turns Base64
into bytes; end that action with -}}, so that no line end follows them. An edited template applies at the next --refresh.

If access to a secret is denied, the command deletes the files that contain it. It writes them again once it can read the secret.
The files stay during an outage, up to any --max-age. They also stay when the command ends, or cannot start.

With --federate, the command writes an OIDC token for a cloud's SDK. It replaces the token long before it expires, without --reload.

With --vault-listen, the command also serves Vault's API: the clients' startup checks, and reads, lists and metadata of the paths in
--vault-path. A client must run as your user, and send the token from --vault-token-file. Lists of imported folders, and metadata of
older versions, need the action credential.read. For the keys in --vault-key, the command passes transit's encrypt and decrypt to the cluster.
The keys in --vault-signing-key sign as with "warder key sign", and verify. Signing, verifying and reading keys/NAME also need key.read.` +
			copyHelp,
		Example: `  warder agent secrets --file /run/web/tls.key=shop/tls:tls.key \
      --reload 'nginx -t && nginx -s reload'
  warder agent secrets --template /run/web/app.conf=app.conf.tmpl --once
  warder agent secrets --vault-listen 127.0.0.1:8200 --vault-path secret/app=shop/app \
      --vault-token-file ~/.vault-token`,
		RunE: func(*cobra.Command, []string) error {
			lockStderr(sess)
			defer ignoreHangups(sess)()
			return o.withClient(sess, !o.once, func(c *session.Client) error { return keepSecrets(c, &o) })
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.files, "file", nil, "file with one field, as `PATH=CREDENTIAL:FIELD`; may be repeated")
	f.StringArrayVar(&o.templates, "template", nil, "file from a template, as `PATH=TEMPLATE`; may be repeated")
	f.StringVar(&o.mode, "mode", "0600", "permissions of the files")
	f.StringVar(&o.owner, "owner", "", "owner of the files, as `USER:GROUP`, USER or :GROUP (default: unchanged)")
	f.StringVar(&o.reload, "reload", "", "shell `command` to run after a file was written or deleted; killed after 5m, and repeated until it succeeds")
	f.BoolVar(&o.once, "once", false, "write the files and exit, for example in an init container")
	f.BoolVar(&o.ephemeral, "ephemeral", false, "the files and their readers end when the agent is stopped, as in a pod")
	o.tokens.addFlags(cmd, "PATH=SIGNER:AUDIENCE")
	o.watchOptions.addFlags(cmd)
	o.copy.addFlags(cmd)
	o.proof.addFlags(cmd)
	o.vault.addFlags(cmd)
	command.GroupFlags(cmd, "files", "file template federate federate-ttl mode owner reload ready ready-timeout program once ephemeral")
	command.GroupFlags(cmd, "Vault's clients",
		"vault-listen vault-token-file vault-namespace vault-path vault-mount vault-key vault-signing-key vault-database "+
			"vault-pki vault-pki-role")
	return cmd
}

func keepSecrets(c *session.Client, o *secretsOptions) error {
	mode, err := strconv.ParseUint(o.mode, 8, 9)
	if err != nil || mode&0o400 == 0 || mode&0o022 != 0 {
		return failure.New("give an octal mode such as 0600 or 0640", "--mode %q must let the owner read, and nobody else write", o.mode)
	}
	owner, err := certfile.ParseOwner(o.owner)
	if err != nil {
		return failure.New("give a user and a group of this machine, as in root:www-data", "--owner: %w", err)
	}
	if err := o.proof.check(c.Cmd); err != nil {
		return err
	}
	tokens, err := o.tokens.parse(c, fs.FileMode(mode), owner)
	if err != nil {
		return err
	}
	files, err := secretfiles.Parse(c.Host(), c.Settings.Namespace, o.files, o.templates, tokens.Paths())
	if err != nil {
		return err
	}
	served, err := o.vault.parse(c.Settings.Namespace, o.maxAge)
	switch {
	case err != nil:
		return err
	case len(files)+len(tokens) == 0 && served.Address == "":
		return failure.New("add --file, --template or --vault-path", "no secret given")
	case o.proof.probe.Target != "" && o.reload == "":
		return failure.New("for a program that rereads its files by itself, add --reload true", "--ready requires --reload")
	case o.ephemeral && !o.once && o.reload == "":
		return failure.New("add one, as in --reload http://127.0.0.1:8080/reload", "--ephemeral requires --reload, to see the program switch")
	case o.once && served.Address != "":
		return failure.New("leave one of them out", "--once and --vault-listen exclude each other")
	}
	return o.runAgent(c, func(secrets delivery.Config) error {
		return secretfiles.Run(c.Context(), secretfiles.Config{
			Secrets: secrets, Copy: o.copy.file, Program: cmp.Or(o.proof.program, "agent secrets"),
			Files: files, Tokens: tokens, Vault: served,
			Mode: fs.FileMode(mode), Owner: owner, //nolint:gosec // it was parsed as permission bits
			Reload: o.reload, Probe: o.proof.probe, TakesTurns: o.reload != "" || c.Cmd.Flags().Changed("spread"),
			Once: o.once, IsEphemeral: o.ephemeral,
		})
	})
}
