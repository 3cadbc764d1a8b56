package secrets

import (
	"crypto/x509"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/signing"
)

// keyOptions are the flags of a new key.
type keyOptions struct {
	algorithm, custody, purpose, owner string
	shared                             bool
}

func (o *keyOptions) addFlags(cmd *cobra.Command, algorithm string) *cobra.Command {
	f := cmd.Flags()
	f.StringVar(&o.algorithm, "algorithm", algorithm, "ecdsa-p256-sha256, ecdsa-p384-sha384, ed25519, ml-dsa-44, ml-dsa-65, ml-dsa-87, or rsa-BITS-PADDING-sha256 with 2048, 3072 or 4096 and pkcs1 or pss")
	f.StringVar(&o.custody, "custody", "hsm", "where the private key is used; hsm: only inside the HSM; sealed: in the daemon's memory, and stored encrypted")
	f.StringVar(&o.purpose, "purpose", "telemetry", "what the key signs: telemetry, firmware or order; or encryption, for a key that encrypts")
	f.StringVar(&o.owner, "owner", "", "identity that owns a signing key (required), such as device:plant/meter-7; only it signs telemetry, and no other device signs at all")
	f.BoolVar(&o.shared, "shared", false, "let the policies alone decide who signs")
	command.CompleteFlagValues(cmd, "algorithm", signing.Names(signing.All())...)
	command.CompleteFlagValues(cmd, "custody", "hsm", "sealed")
	command.CompleteFlagValues(cmd, "purpose", "telemetry", "firmware", "order", "encryption")
	cmd.PreRunE = o.check
	return cmd
}

func (o *keyOptions) encrypts() bool { return strings.EqualFold(o.purpose, "encryption") }

// check demands the flags that the purpose needs, and refuses those that it would ignore.
func (o *keyOptions) check(cmd *cobra.Command, _ []string) error {
	given := cmd.Flags().Changed
	switch isAES := strings.EqualFold(o.algorithm, "aes-256-gcm"); {
	case !o.encrypts() && isAES:
		return failure.New("add --purpose encryption", "a key with the algorithm aes-256-gcm cannot sign")
	case !o.encrypts() && given("verify"):
		return failure.New("leave it out for a signing key", "--verify needs --purpose encryption")
	case !o.encrypts() && !given("owner"):
		return failure.New("give it as in --owner device:plant/meter-7; a key with --purpose encryption needs none", "--owner is required for a signing key")
	case strings.HasPrefix(strings.ToLower(o.algorithm), "ml-dsa") && strings.EqualFold(o.custody, "hsm"):
		return failure.New("give --custody sealed", "Warder cannot keep an ML-DSA key in an HSM yet")
	case !o.encrypts():
		return nil
	case given("owner") || given("shared"):
		return failure.New("leave out --owner and --shared; policies say who may use the key", "a key that encrypts has no owner")
	case given("algorithm") && !isAES || given("custody") && !strings.EqualFold(o.custody, "sealed"):
		return failure.New("leave out --algorithm and --custody", "a key that encrypts has the algorithm aes-256-gcm and the custody sealed")
	}
	return nil
}

// create creates a key, from the private key in PKCS #8 unless that is nil.
func (o *keyOptions) create(c *session.Client, namespace, name string, private []byte) (err error) {
	request := &warderv1.CreateKeyRequest{Namespace: namespace, Name: name, Shared: o.shared, PrivateKey: private}
	if request.Algorithm, err = input.ParseEnum[warderv1.KeyAlgorithm]("--algorithm", o.algorithm); err != nil {
		return err
	}
	if request.Custody, err = input.ParseEnum[warderv1.KeyCustody]("--custody", o.custody); err != nil {
		return err
	}
	if request.Purpose, err = input.ParseEnum[warderv1.KeyPurpose]("--purpose", o.purpose); err != nil {
		return err
	}
	if request.Owner, err = input.ParsePrincipal(o.owner, namespace); err != nil {
		return err
	}
	reply, err := c.Keys.CreateKey(c.Context(), request)
	if reply.GetOwnerUnknown() {
		c.Noticef("the owner %s is not registered yet", output.Principal(request.GetOwner()))
	}
	return c.ShowResponse(reply, err, func(t *output.Table) { addKeyRows(t, reply.GetKey()) })
}

func newKeyCreateCmd(sess *session.Session) *cobra.Command {
	var o keyOptions
	return o.addFlags(&cobra.Command{
		Use:     "create NAME",
		Short:   "Create a key that signs or encrypts",
		Example: "  warder key create plant/meter-7 --custody hsm --owner device:plant/meter-7\n  warder key create shop/cards --purpose encryption",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			if o.encrypts() {
				return createEncryptionKey(c, namespace, name, nil)
			}
			return o.create(c, namespace, name, nil)
		}),
	}, "ecdsa-p256-sha256")
}

func newKeyImportCmd(sess *session.Session) *cobra.Command {
	var o keyOptions
	var sample string
	var acceptsLosses bool
	cmd := o.addFlags(&cobra.Command{
		Use:   "import NAME FILE",
		Short: "Store an existing private key, or a transit key of Vault",
		Long: `Store a private key from a file (- for stdin), in PEM or DER. It passes through a node's memory once, also for custody hsm.
Only an RSA key needs --algorithm, for its padding. The command does not delete the file.

With --purpose encryption, the file has Vault's description of a transit key and its export, both in JSON. The versions keep their
numbers, so existing ciphertext still decrypts. Repeat the command after Vault has rotated the key. See docs/guides/encryption.md.`,
		Example: `  warder key import plant/boot root-ec-p256.pem --purpose firmware --owner workload:plant/build
  vault read -format=json transit/keys/cards >cards.json
  vault read -format=json transit/export/encryption-key/cards >>cards.json
  vault write -field=ciphertext transit/encrypt/cards plaintext=dGVzdA== >test.enc
  warder key import shop/cards cards.json --purpose encryption --verify test.enc`,
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			if o.encrypts() {
				return importTransitKey(c, namespace, name, c.Args[1], sample, acceptsLosses)
			}
			key, err := c.ReadPrivateKey(c.Args[1])
			if err != nil {
				return err
			}
			fitting := signing.Names(slices.DeleteFunc(signing.All(), func(a signing.Algorithm) bool { return !a.Fits(key.Public()) }))
			if len(fitting) == 1 && o.algorithm == "" {
				o.algorithm = fitting[0]
			}
			if len(fitting) == 0 {
				return failure.New("use P-256, P-384, Ed25519, ML-DSA, or RSA with 2048, 3072 or 4096 bits", "no algorithm fits the key in %s", c.Args[1])
			} else if !slices.Contains(fitting, o.algorithm) {
				return failure.New("give --algorithm "+strings.Join(fitting, " or "), "--algorithm is missing, or does not fit the key")
			}
			der, err := x509.MarshalPKCS8PrivateKey(key)
			if err != nil {
				return err
			}
			return o.create(c, namespace, name, der)
		}),
	}, "")
	cmd.Flags().StringVar(&sample, "verify", "", "`file` (- for stdin) with a ciphertext from Vault, without associated data; nothing is stored unless the export decrypts it")
	cmd.Flags().BoolVar(&acceptsLosses, "accept-losses", false, "import a transit key although older versions or settings would be lost")
	return cmd
}
