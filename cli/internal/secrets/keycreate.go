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
	f.StringVar(&o.algorithm, "algorithm", algorithm, "ecdsa-p256-sha256, ecdsa-p384-sha384, ed25519, or rsa-BITS-PADDING-sha256 with 2048, 3072 or 4096 and pkcs1 or pss")
	f.StringVar(&o.custody, "custody", "hsm", "where the private key is used; hsm: only inside the HSM; sealed: in the daemon's memory, and stored encrypted")
	f.StringVar(&o.purpose, "purpose", "telemetry", "what the key signs: telemetry, firmware or order")
	f.StringVar(&o.owner, "owner", "", "identity that owns the key, such as device:plant/meter-7; only it signs telemetry, and no other device signs at all")
	f.BoolVar(&o.shared, "shared", false, "let the policies alone decide who signs")
	command.CompleteFlagValues(cmd, "algorithm", signing.Names(signing.All())...)
	command.CompleteFlagValues(cmd, "custody", "hsm", "sealed")
	command.CompleteFlagValues(cmd, "purpose", "telemetry", "firmware", "order")
	return command.Require(cmd, "owner")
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
		Short:   "Create a signing key",
		Example: "  warder key create plant/meter-7 --custody hsm --owner device:plant/meter-7",
		RunE:    sess.CallWithName(func(c *session.Client, namespace, name string) error { return o.create(c, namespace, name, nil) }),
	}, "ecdsa-p256-sha256")
}

func newKeyImportCmd(sess *session.Session) *cobra.Command {
	var o keyOptions
	return o.addFlags(&cobra.Command{
		Use:   "import NAME FILE",
		Short: "Store an existing private key as a signing key",
		Long: `Store a private key from a file (- for stdin), in PEM or DER. It passes through a node's memory once, also for custody hsm.
Only an RSA key needs --algorithm, for its padding. The command does not delete the file.`,
		Example: "  warder key import plant/boot root-ec-p256.pem --purpose firmware --owner workload:plant/build",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			key, err := c.ReadPrivateKey(c.Args[1])
			if err != nil {
				return err
			}
			fitting := signing.Names(slices.DeleteFunc(signing.All(), func(a signing.Algorithm) bool { return !a.Fits(key.Public()) }))
			if len(fitting) == 1 && o.algorithm == "" {
				o.algorithm = fitting[0]
			}
			if len(fitting) == 0 {
				return failure.New("use P-256, P-384, Ed25519, or RSA with 2048, 3072 or 4096 bits", "no algorithm fits the key in %s", c.Args[1])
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
}
