package cli

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

func (a *app) newKeyCmd() *cobra.Command {
	return newGroupCmd("key", "Create signing keys that never leave the cluster, and sign with them",
		a.newKeyCreateCmd(), a.newKeyListCmd(),
		a.completeArg(a.newKeyShowCmd(), "key.read", keyNames), a.completeArg(a.newKeyRotateCmd(), "key.read", keyNames),
		a.completeArg(a.newKeySignCmd(), "key.read", keyNames), a.completeArg(a.newKeyDestroyCmd(), "key.read", keyNames),
	)
}

func (a *app) newKeyCreateCmd() *cobra.Command {
	var algorithm, custody, purpose, owner string
	cmd := &cobra.Command{
		Use:     "create NAME",
		Short:   "Create a signing key",
		Example: "  warder key create meter-7 --custody hsm --owner device:plant/meter-7",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClientAndName(cmd, args[0], func(c *client.Client, namespace, name string) error {
				request := &warderv1.CreateKeyRequest{Namespace: namespace, Name: name}
				if err := fillCreateKeyRequest(request, algorithm, custody, purpose, owner); err != nil {
					return err
				}
				reply, err := c.Keys.CreateKey(cmd.Context(), request)
				return a.showResponse(reply, err, func(t *table) { addKeyRows(t, reply.GetKey()) })
			})
		},
	}
	cmd.Flags().StringVar(&algorithm, "algorithm", "ecdsa-p256-sha256", "ecdsa-p256-sha256 or ed25519")
	cmd.Flags().StringVar(&custody, "custody", "hsm", "where the private key is used; hsm: only inside the HSM; sealed: in the daemon's memory, and stored encrypted")
	cmd.Flags().StringVar(&purpose, "purpose", "telemetry", "what the key signs, for use in policies: telemetry, firmware or order")
	cmd.Flags().StringVar(&owner, "owner", "", "identity that owns the key, for example device:plant/meter-7")
	_ = cmd.MarkFlagRequired("owner") // the flag exists
	completeFlagValues(cmd, "algorithm", "ecdsa-p256-sha256", "ed25519")
	completeFlagValues(cmd, "custody", "hsm", "sealed")
	completeFlagValues(cmd, "purpose", "telemetry", "firmware", "order")
	return cmd
}

func fillCreateKeyRequest(request *warderv1.CreateKeyRequest, algorithm, custody, purpose, owner string) error {
	algorithmNumber, err := parseEnum("--algorithm", algorithm, "KEY_ALGORITHM_", warderv1.KeyAlgorithm_value)
	if err != nil {
		return err
	}
	custodyNumber, err := parseEnum("--custody", custody, "KEY_CUSTODY_", warderv1.KeyCustody_value)
	if err != nil {
		return err
	}
	purposeNumber, err := parseEnum("--purpose", purpose, "KEY_PURPOSE_", warderv1.KeyPurpose_value)
	if err != nil {
		return err
	}
	request.Algorithm = warderv1.KeyAlgorithm(algorithmNumber)
	request.Custody = warderv1.KeyCustody(custodyNumber)
	request.Purpose = warderv1.KeyPurpose(purposeNumber)
	request.Owner, err = parsePrincipal(owner, request.GetNamespace())
	return err
}

func addKeyRows(t *table, k *warderv1.Key) {
	t.row("key", fullName(k.GetNamespace(), k.GetName()))
	t.row("algorithm", enumDisplayName(k.GetAlgorithm(), "KEY_ALGORITHM_"))
	t.row("custody", enumDisplayName(k.GetCustody(), "KEY_CUSTODY_"))
	t.row("purpose", enumDisplayName(k.GetPurpose(), "KEY_PURPOSE_"))
	t.row("owner", principalText(k.GetOwner()))
	t.row("active version", k.GetActiveVersion())
	for _, v := range k.GetVersions() {
		sum := sha256.Sum256(v.GetPublicKey())
		t.row(fmt.Sprintf("version %d", v.GetNumber()), fmt.Sprintf("%s, created %s, public key sha256:%s",
			enumDisplayName(v.GetState(), "VERSION_STATE_"), formatTime(v.GetCreatedAt()), hex.EncodeToString(sum[:])))
	}
}

func (a *app) newKeyListCmd() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the namespace's keys",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withScopedToken("", "key.read", "namespace", func(c *client.Client, namespace, _ string) error {
				reply, err := fetchAllPages(func(token string) (*warderv1.ListKeysResponse, error) {
					return c.Keys.ListKeys(cmd.Context(), &warderv1.ListKeysRequest{Namespace: namespace, PageToken: token})
				})
				return a.showResponse(reply, err, func(t *table) {
					t.row("KEY", "ALGORITHM", "CUSTODY", "PURPOSE", "OWNER", "VERSION", "CREATED")
					for _, k := range reply.GetKeys() {
						t.row(fullName(k.GetNamespace(), k.GetName()), enumDisplayName(k.GetAlgorithm(), "KEY_ALGORITHM_"), enumDisplayName(k.GetCustody(), "KEY_CUSTODY_"),
							enumDisplayName(k.GetPurpose(), "KEY_PURPOSE_"), principalText(k.GetOwner()), k.GetActiveVersion(), formatTime(k.GetCreatedAt()))
					}
				})
			})
		},
	}
}

func (a *app) newKeyShowCmd() *cobra.Command {
	var publicKeyOnly bool
	var version uint32
	cmd := &cobra.Command{
		Use: "show NAME", Short: "Show a key, or print its public key",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withScopedToken(args[0], "key.read", "key", func(c *client.Client, namespace, name string) error {
				reply, err := c.Keys.GetKey(cmd.Context(), &warderv1.GetKeyRequest{Namespace: namespace, Name: name})
				if err != nil {
					return err
				}
				if publicKeyOnly {
					return a.printPublicKey(reply.GetKey(), version)
				}
				return a.show(reply, func(t *table) { addKeyRows(t, reply.GetKey()) })
			})
		},
	}
	cmd.Flags().BoolVar(&publicKeyOnly, "public", false, "print the public key in PEM and nothing else")
	cmd.Flags().Uint32Var(&version, "version", 0, "with --public: print this version (default: the active one)")
	return cmd
}

func (a *app) printPublicKey(key *warderv1.Key, version uint32) error {
	if version == 0 {
		version = key.GetActiveVersion()
	}
	for _, v := range key.GetVersions() {
		if v.GetNumber() == version {
			return pem.Encode(a.env.Stdout, &pem.Block{Type: "PUBLIC KEY", Bytes: v.GetPublicKey()})
		}
	}
	return errorWithHint("list the versions with: warder key show", "key %s has no version %d", fullName(key.GetNamespace(), key.GetName()), version)
}

func (a *app) newKeyRotateCmd() *cobra.Command {
	return &cobra.Command{
		Use: "rotate NAME", Short: "Create a new version of a key; new signatures use it",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClientAndName(cmd, args[0], func(c *client.Client, namespace, name string) error {
				reply, err := c.Keys.RotateKey(cmd.Context(), &warderv1.RotateKeyRequest{Namespace: namespace, Name: name})
				return a.showResponse(reply, err, func(t *table) { addKeyRows(t, reply.GetKey()) })
			})
		},
	}
}

func (a *app) newKeyDestroyCmd() *cobra.Command {
	return a.withConfirmation(&cobra.Command{
		Use: "destroy NAME VERSION", Short: "Permanently destroy the private key of one version",
		RunE: func(cmd *cobra.Command, args []string) error {
			version, err := parseVersionNumber(args[1])
			if err != nil {
				return err
			}
			return a.withClientAndName(cmd, args[0], func(c *client.Client, namespace, name string) error {
				reply, err := c.Keys.DestroyKeyVersion(cmd.Context(), &warderv1.DestroyKeyVersionRequest{Namespace: namespace, Name: name, Version: version})
				return a.showResponse(reply, err, func(t *table) { addKeyRows(t, reply.GetKey()) })
			})
		},
	}, "permanently destroy version %[2]s of key %[1]s")
}

func (a *app) newKeySignCmd() *cobra.Command {
	var digest, out, algorithm string
	cmd := &cobra.Command{
		Use:   "sign NAME [FILE]",
		Short: "Sign a file or a digest; prints the signature in base64, or writes it raw with --out",
		Long: `Sign a file (- for stdin) or a digest.

With ecdsa-p256-sha256 only the file's SHA-256 leaves this machine, and the signature is ASN.1 DER, as
"openssl dgst -sha256 -verify" expects it. With ed25519 the file itself is sent, at most 64 KiB.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			request, err := a.buildSignRequest(algorithm, digest, args[1:])
			if err != nil {
				return err
			}
			return a.withScopedToken(args[0], "key.sign", "key", func(c *client.Client, namespace, name string) error {
				request.Namespace, request.Name = namespace, name
				reply, err := c.Keys.SignWithKey(cmd.Context(), request)
				if err != nil {
					return err
				}
				if out != "" {
					return writeNewFile(out, reply.GetSignature(), 0o644)
				}
				return a.show(reply, func(t *table) { t.row(base64.StdEncoding.EncodeToString(reply.GetSignature())) })
			})
		},
	}
	cmd.Flags().StringVar(&digest, "digest", "", "the SHA-256 digest in hex, instead of a file")
	cmd.Flags().StringVar(&out, "out", "", "file to write the raw signature to")
	cmd.Flags().StringVar(&algorithm, "algorithm", "ecdsa-p256-sha256", "the key's algorithm: ecdsa-p256-sha256 or ed25519")
	return cmd
}

func (a *app) buildSignRequest(algorithm, digest string, files []string) (*warderv1.SignWithKeyRequest, error) {
	number, err := parseEnum("--algorithm", algorithm, "KEY_ALGORITHM_", warderv1.KeyAlgorithm_value)
	if err != nil {
		return nil, err
	}
	request := &warderv1.SignWithKeyRequest{Algorithm: warderv1.KeyAlgorithm(number)}
	if (digest == "") == (len(files) == 0) {
		return nil, errorWithHint("give one of them, and not both", "give either a file or --digest")
	}
	if digest != "" {
		sum, err := hex.DecodeString(digest)
		if err != nil || len(sum) != sha256.Size {
			return nil, errorWithHint("make it with: sha256sum FILE", "--digest is not 64 hexadecimal digits")
		}
		request.Input = &warderv1.SignWithKeyRequest_Digest{Digest: sum}
		return request, nil
	}
	data, err := a.readFile("file to sign", files[0])
	if errors.Is(err, errInputTooLarge) && request.GetAlgorithm() != warderv1.KeyAlgorithm_KEY_ALGORITHM_ED25519 {
		return nil, errorWithHint("compute its digest with sha256sum, and give --digest instead of the file", "%w", err)
	}
	if err != nil {
		return nil, err
	}
	if request.GetAlgorithm() == warderv1.KeyAlgorithm_KEY_ALGORITHM_ED25519 {
		request.Input = &warderv1.SignWithKeyRequest_Message{Message: data}
		return request, nil
	}
	sum := sha256.Sum256(data)
	request.Input = &warderv1.SignWithKeyRequest_Digest{Digest: sum[:]}
	return request, nil
}
