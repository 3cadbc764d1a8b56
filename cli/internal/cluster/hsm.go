package cluster

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newHSMCmd(sess *session.Session) *cobra.Command {
	return command.Parent("hsm", "Try a hardware security module or AWS KMS, and find a removed node's keys",
		command.Uses("format timeout", newHSMCheckCmd(sess)),
		newHSMKeysCmd(sess),
		command.Uses("format timeout", newHSMPolicyCmd(sess)))
}

func newHSMCheckCmd(sess *session.Session) *cobra.Command {
	var token session.HSMToken
	check := &cobra.Command{
		Use:   "check",
		Short: "Try a PKCS#11 token or AWS KMS before you configure a node for it",
		Long: `Log in to a token, and try everything that a node needs from it. The command generates its own keys and destroys them again. It
changes no other key, and tries the PIN once. The flags mean the same as the keys under "hsm" in a node's configuration.

With --kms-region, it tries AWS KMS as the given node, and shows whose credentials it has used. KMS deletes its two keys after 7 days.

--timeout means the same as hsm.timeout, and has the same default here: 10s. Generating keys may take 18 times as long.

Run it as the user that will run the node. It exits with 1 if a node cannot use the token.`,
		Example: "  warder hsm check --module /usr/lib/softhsm/libsofthsm2.so --label warder-node-1\n" +
			"  warder hsm check --kms-region eu-west-1 --trust-domain example.org --node node-1",
		RunE: func(*cobra.Command, []string) error {
			token.Timeout = givenTimeout(sess)
			return checkHSM(sess, token)
		},
	}
	f := check.Flags()
	addTokenFlags(f, &token)
	f.IntVar(&token.RootKeyBits, "root-key-bits", 3072, "size of the root key: 3072, or 2048 for a TPM that holds no larger one")
	sess.AddKMSFlags(f, &token.KMS)
	f.StringVar(&token.KMS.TrustDomain, "trust-domain", "", "with --kms-region: the node's trust domain")
	f.StringVar(&token.KMS.Node, "node", "", "with --kms-region: the node's name")
	check.MarkFlagsOneRequired("module", "kms-region")
	check.MarkFlagsOneRequired("label", "serial", "kms-region")
	check.MarkFlagsRequiredTogether("kms-region", "trust-domain", "node")
	for _, ofToken := range []string{"module", "label", "serial", "pin", "init-args", "root-key-bits"} {
		check.MarkFlagsMutuallyExclusive("kms-region", ofToken)
	}
	return check
}

// addTokenFlags adds the flags that say where a PKCS#11 token is.
func addTokenFlags(f *pflag.FlagSet, token *session.HSMToken) {
	f.StringVar(&token.Module, "module", "", "absolute path of the vendor's PKCS#11 library")
	f.StringVar(&token.Label, "label", "", "label of the token")
	f.StringVar(&token.Serial, "serial", "", "serial number of the token")
	f.StringVar(&token.PINSource, "pin", "prompt", "source of the PIN: prompt, file:/path, env:NAME or fd:N")
	f.StringVar(&token.InitArgs, "init-args", "", "arguments of C_Initialize, which some libraries need")
}

// givenTimeout returns --timeout. Without that flag it returns 0, so that a token has the time limits that it would have at a node.
func givenTimeout(sess *session.Session) time.Duration {
	if !sess.Cmd.Flags().Changed("timeout") {
		return 0
	}
	return sess.Flags.Timeout
}

// hsmAbility is one result of "hsm check".
type hsmAbility struct {
	Name   string `json:"name"`
	Works  bool   `json:"works"`
	Detail string `json:"detail"`
}

func newHSMAbility(name, detail string, err error) hsmAbility {
	if err != nil {
		detail = err.Error()
	}
	return hsmAbility{name, err == nil, detail}
}

func checkHSM(sess *session.Session, token session.HSMToken) error {
	if token.RootKeyBits != 3072 && token.RootKeyBits != 2048 {
		return failure.New("give 3072 or 2048", "--root-key-bits is not a supported size")
	}
	if name := sess.FirstGiven("kms-endpoint", "kms-credentials-file"); name != "" && token.KMS.Region == "" {
		return failure.New("add --kms-region, or leave it out", "--%s needs --kms-region", name)
	}
	if sess.Env.HSM == nil {
		return failure.NoServer()
	}
	sess.Notice("trying the token; generating keys can take a minute")
	report, err := sess.Env.HSM.CheckToken(sess.Context(), token)
	switch {
	case sess.Context().Err() != nil:
		return failure.New("run the command again", "interrupted")
	case errors.Is(err, session.ErrWrongPIN):
		return failure.New("check the PIN before you try again, because many tokens lock after three attempts", "%w", err)
	case err != nil:
		return failure.New("correct this, and run the command again", "%w", err)
	}
	usable := errors.Join(report.RootKey, report.NodeKey) == nil
	abilities := []hsmAbility{
		newHSMAbility("sealing", fmt.Sprintf("RSA-%d, OAEP with %s", token.RootKeyBits, report.OAEPHash), report.RootKey),
		newHSMAbility("node identity", "ECDSA P-256", report.NodeKey),
		{"device keys in custody hsm", report.KeepsDeviceKeys, report.Detail},
	}
	result := map[string]any{"manufacturer": report.Manufacturer, "model": report.Model, "serial": report.Serial, "usable": usable, "abilities": abilities}
	if report.Credentials != "" {
		result["credentials"] = report.Credentials
	}
	err = sess.Show(result, func(t *output.Table) {
		t.Row("token", report.Manufacturer+", "+report.Model, "serial "+report.Serial)
		t.RowIfSet("credentials", report.Credentials)
		for _, a := range abilities {
			t.Row(a.Name, map[bool]string{true: "works", false: "does not work"}[a.Works], a.Detail)
		}
		if usable {
			t.AppendText("\nA node can use this token.\n")
		}
	})
	if err == nil && !usable {
		return failure.New("see the requirements in docs/operate/hsm.md", "a node cannot use this token")
	}
	return err
}
