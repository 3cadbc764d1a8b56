// Package setup is the command that takes one machine from an installed package to a running cluster.
package setup

import (
	"bytes"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/archive/storage"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// installer is one run of the command.
type installer struct {
	*session.Session
	hsm, node, address, shares string
	trustDomain                string
	backups                    storage.Config
	without                    []string
	toJoin, yes                bool
	kms                        session.KMSToken
}

// result is what the command prints.
type result struct {
	HSM         string `json:"hsm"`
	Protection  string `json:"protection"`
	Config      string `json:"config"`
	Fingerprint string `json:"nodeKeyFingerprint"`
	Context     string `json:"context,omitempty"`
	Shares      string `json:"shares,omitempty"` // only while they are on this machine
	Backups     string `json:"backups,omitempty"`
}

// NewCmd returns "warder setup".
func NewCmd(sess *session.Session) *cobra.Command {
	in := &installer{Session: sess}
	cmd := &cobra.Command{
		Use:   "setup",
		Short: "Set up this machine as a cluster of one node, with recovery and backups",
		Long: `Set up this machine as a cluster of one node. It needs the Debian package, systemd and root.

The command creates a PKCS#11 token in the TPM for auto-unseal. Without a usable TPM, it uses SoftHSM. It then starts the service, creates
the cluster, writes three recovery shares, and schedules hourly backups. The user who ran sudo becomes the first operator. At a
terminal, the command offers to require a second factor for each risky change, as "warder policy protect" does.

Many TPMs hold only RSA-2048. At a terminal, the command offers such a TPM before SoftHSM; in a script, pass --hsm tpm-2048. With
--kms-region, the node keeps its keys in AWS KMS instead.

If the command is interrupted, run it again. It never replaces a configuration, a token or a recovery key.`,
		Example: `  sudo warder setup
  sudo warder setup --to-join --node node-2 --address 10.0.0.2
  sudo warder setup --kms-region eu-west-1 --backup-destination 's3://backups/prod?region=eu-west-1'`,
		RunE: func(*cobra.Command, []string) error { return in.run() },
	}
	f := cmd.Flags()
	f.StringVar(&in.hsm, "hsm", "auto", "where the node keeps its keys: tpm, tpm-2048, kms, softhsm, or auto")
	sess.AddKMSFlags(f, &in.kms)
	f.StringVar(&in.node, "node", "node-1", "this node's name in the cluster")
	f.StringVar(&in.trustDomain, "trust-domain", "warder.internal", "the cluster's trust domain; with --cluster, the nodes must have it")
	f.StringVar(&in.backups.Location, "backup-destination", backupDir, "bucket for the backups, as s3://BUCKET/PREFIX?region=REGION")
	f.StringVar(&in.backups.CredentialsFile, "backup-credentials-file", "", "file like ~/.aws/credentials (default: the IAM role)")
	f.StringVar(&in.address, "address", "", "IP address of this machine at which others reach the node (default: only this machine can)")
	f.StringVar(&in.shares, "shares", "", "directory to create for the recovery shares (default ~/warder-recovery)")
	f.BoolVar(&in.toJoin, "to-join", false, "only start the node, so that it can join a cluster; needs --node and --address")
	f.StringSliceVar(&in.without, "without", nil, "`products` that the new cluster turns off: trading, devices")
	cmd.MarkFlagsMutuallyExclusive("without", "to-join")
	command.AddYesFlag(cmd, &in.yes)
	f.String("socket", command.DefaultSocket, "")
	_ = f.MarkHidden("socket") // the flag exists
	command.CompleteFlagValues(cmd, "hsm", hsmChoices...)
	cmd.MarkFlagsMutuallyExclusive("to-join", "shares")
	return cmd
}

func (in *installer) run() error {
	if err := in.checkFlags(); err != nil {
		return err
	}
	if err := input.CheckOneOf("--hsm", in.hsm, hsmChoices...); err != nil {
		return err
	}
	if err := in.checkKMSFlags(); err != nil {
		return err
	}
	err := in.checkBackupFlags()
	if err != nil {
		return err
	}
	if err := in.checkMachine(); err != nil {
		return err
	}
	kind, err := in.configure()
	if err != nil {
		return err
	}
	c, status, err := in.startService()
	if err != nil {
		return err
	}
	defer c.Close()
	r := result{HSM: kind.name, Protection: kind.protection, Config: configFile, Fingerprint: status.GetHsm().GetNodeKeyFingerprint()}
	if !in.toJoin {
		if err := in.createCluster(c, status, &r); err != nil {
			return err
		}
	}
	return in.Show(r, func(t *output.Table) { in.describe(t, r, status.GetNodeId()) })
}

func (in *installer) checkMachine() error {
	switch {
	case in.Env.HSM == nil:
		return failure.NoServer()
	case os.Geteuid() != 0:
		return failure.New("run sudo warder setup", "this command needs root")
	case !certfile.MayExist("/run/systemd/system"):
		return failure.New("follow docs/operate/set-up.md, or try warder server --dev", "this machine does not run systemd")
	}
	if _, err := in.execute("", "systemctl", "list-unit-files", "warder.service"); err != nil {
		return failure.New("install the Debian package: see docs/operate/install.md", "the service warder is not installed")
	}
	return nil
}

func (in *installer) describe(t *output.Table, r result, node string) {
	t.Row("keys", r.HSM)
	t.Row("configuration", r.Config)
	t.RowIfSet("your context", r.Context)
	t.RowIfSet("recovery shares", r.Shares)
	t.RowIfSet("backups", r.Backups)
	t.AppendText("\n" + r.Protection + "\n\n")
	if in.toJoin {
		if r.HSM == smallTPM.name {
			t.AppendText("If the cluster has only stronger root keys, add --accept-weaker-key to the command that admits or restores this node.\n\n")
		}
		prepare, from := "copy the backups into "+backupDir+", make the user warder their owner, and ", backupDir
		if in.backups.Location != backupDir {
			prepare, from = "", output.ShellQuote(in.backups.Location)
		}
		t.AppendText("When all nodes run, make them one cluster from your own machine:\n  warder setup --cluster --via 'ssh {node} sudo' HOST HOST HOST\n\n")
		t.AppendText("Or, as an operator, create a token for this node:\n  warder operator join-token " + output.Safe(node+" "+r.Fingerprint) + " >join-token\n" +
			"Copy it and your ca.pem to this machine, and run here:\n" +
			"  sudo warder operator join --join-token @join-token --ca ca.pem --endpoint https://ADDRESS:8443\n\n" +
			"To restore a backup instead, " + prepare + "run:\n" +
			"  sudo warder recovery run --from " + from + " --share FILE --share FILE --original-is-gone\n" +
			"If your operator's key was lost too, continue with docs/operate/install.md#restore-on-a-new-machine.\n")
		return
	}
	if r.Shares != "" {
		t.AppendText("Any two recovery shares open your backups. Move the three to separate places, and delete them here.\n")
	}
	if r.Backups == backupDir {
		t.AppendText("Copy " + backupDir + " to another machine regularly. Otherwise the backups are lost with this disk.\n")
	}
	t.AppendText("\nNext, store a secret: warder secret put\n")
	if !slices.Contains(in.without, "trading") {
		t.AppendText("Or let a bot trade: warder bot add\n")
	}
}

// execute runs a program, and returns its output. The error contains what the program has printed on stderr.
func (in *installer) execute(stdin string, args ...string) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(in.Context(), args[0], args[1:]...) //nolint:gosec // this package names the programs
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &stdout, &stderr
	// These variables could lead a command to another cluster.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "WARDER_") })
	if err := cmd.Run(); err != nil {
		return "", failure.New("correct this, and run warder setup again", "%s: %w: %s", args[0], err, strings.Join(strings.Fields(stderr.String()), " "))
	}
	return stdout.String(), nil
}

func fileError(err error) error {
	if err == nil {
		return nil
	}
	return failure.New("correct this, and run warder setup again", "write the node's files: %w", err)
}
