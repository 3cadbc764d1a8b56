package secrets

import (
	"cmp"
	"crypto"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/signing"
)

// maxMessage is the largest message that a request can have, in bytes.
const maxMessage = 64 << 10

func newKeySignCmd(sess *session.Session) *cobra.Command {
	var digest, out, algorithm string
	var version uint32
	cmd := &cobra.Command{
		Use:   "sign NAME [FILE]",
		Short: "Sign a file or a digest; prints the signature in base64, or writes it raw with --out",
		Long: `Sign a file (- for stdin) or a digest.

With ECDSA and RSA the file may have any size. Only its digest leaves this machine, and the signature has the form that
"openssl dgst -verify" expects. With ed25519 the file itself is sent, at most 64 KiB.

With ML-DSA the file may have any size. Up to 64 KiB it is sent. Otherwise, and for stdin, the command hashes it together with the public key,
which needs the action key.read. "openssl pkeyutl -verify" of OpenSSL 3.5 accepts the signature.`,
		Example: "  warder key sign plant/meter-7 reading.json --out reading.sig",
		RunE: func(cmd *cobra.Command, args []string) error {
			request, err := buildSignRequest(sess, algorithm, digest, args[1:])
			if err != nil {
				return err
			}
			request.KeyVersion, request.RefuseToGuessVersion = version, true
			var hashedFor uint32
			if request.GetInput() == nil {
				if hashedFor, err = addMu(sess, request, args[0], args[1]); err != nil {
					return err
				}
			}
			return sess.WithScopedToken(args[0], "key.sign", "key", func(c *session.Client, namespace, name string) error {
				request.Namespace, request.Name = namespace, name
				reply, err := c.Keys.SignWithKey(c.Context(), request)
				if err != nil {
					return err
				}
				if hashedFor != 0 && reply.GetVersion() != hashedFor {
					return failure.New("run the command again", "the key was rotated while the file was read, so the signature would be invalid")
				}
				if out != "" {
					return certfile.WriteNew(out, reply.GetSignature(), 0o644)
				}
				return c.Show(reply, func(t *output.Table) { t.Row(base64.StdEncoding.EncodeToString(reply.GetSignature())) })
			})
		},
	}
	session.AddKeyVersionFlag(cmd, &version)
	cmd.Flags().StringVar(&digest, "digest", "", "the digest in hex, instead of a file")
	cmd.Flags().StringVar(&out, "out", "", "file to write the raw signature to")
	cmd.Flags().StringVar(&algorithm, "algorithm", "ecdsa-p256-sha256", "the key's algorithm, as for warder key create")
	return cmd
}

// buildSignRequest returns a request without an input if that must come from [addMu].
func buildSignRequest(sess *session.Session, algorithm, digest string, files []string) (*warderv1.SignWithKeyRequest, error) {
	parsed, err := input.ParseEnum[warderv1.KeyAlgorithm]("--algorithm", algorithm)
	if err != nil {
		return nil, err
	}
	request := &warderv1.SignWithKeyRequest{Algorithm: parsed}
	scheme, _ := signing.ByName(output.Enum(parsed))
	hashKind := cmp.Or(scheme.Hash, crypto.SHA256)
	if (digest == "") == (len(files) == 0) {
		return nil, failure.New("give one of them, and not both", "give either a file or --digest")
	}
	if scheme.IsMLDSA() {
		if digest != "" {
			return nil, failure.New("give the file, which may have any size", "an ML-DSA key signs no digest")
		}
		if info, _ := os.Stat(files[0]); info == nil || files[0] == "-" || info.Size() == 0 || info.Size() > maxMessage {
			return request, nil
		}
	}
	if digest != "" {
		sum, err := hex.DecodeString(strings.TrimSpace(digest))
		if err != nil || len(sum) != hashKind.Size() {
			return nil, failure.New(fmt.Sprintf("make it with: sha%dsum FILE", 8*hashKind.Size()), "--digest is not %d hexadecimal digits", 2*hashKind.Size())
		}
		request.Input = &warderv1.SignWithKeyRequest_Digest{Digest: sum}
		return request, nil
	}
	if request.GetAlgorithm() == warderv1.KeyAlgorithm_KEY_ALGORITHM_ED25519 || scheme.IsMLDSA() {
		data, err := sess.ReadFile("file to sign", files[0])
		request.Input = &warderv1.SignWithKeyRequest_Message{Message: data}
		return request, err
	}
	hash := hashKind.New()
	err = hashFile(sess, hash, files[0])
	request.Input = &warderv1.SignWithKeyRequest_Digest{Digest: hash.Sum(nil)}
	return request, err
}

func hashFile(sess *session.Session, hash io.Writer, path string) error {
	return sess.WithProgress(func(report output.ReportFunc) error {
		return sess.Stream(sess.Context(), hash, "file to sign", path, func(done int64) {
			report(&warderv1.Progress{Step: "hashing", Done: uint64(done >> 20), Unit: "MiB"})
		})
	})
}

// addMu completes a request for an ML-DSA key with the file's μ. That depends on the public key, so it returns the version that must sign.
func addMu(sess *session.Session, request *warderv1.SignWithKeyRequest, keyName, path string) (version uint32, err error) {
	var key *warderv1.Key
	if err := sess.WithScopedToken(keyName, "key.read", "key", func(c *session.Client, namespace, name string) error {
		reply, err := c.Keys.GetKey(client.Linearizable(c.Context()), &warderv1.GetKeyRequest{Namespace: namespace, Name: name})
		key = reply.GetKey()
		return err
	}); err != nil {
		return 0, fmt.Errorf("ML-DSA needs the public key for stdin, an empty file, or more than 64 KiB: %w", err)
	}
	version = cmp.Or(request.GetKeyVersion(), key.GetActiveVersion())
	at := slices.IndexFunc(key.GetVersions(), func(v *warderv1.KeyVersion) bool { return v.GetNumber() == version })
	if key.GetAlgorithm() != request.GetAlgorithm() {
		return 0, failure.New("correct --algorithm", "the key uses %s, not %s", output.Enum(key.GetAlgorithm()), output.Enum(request.GetAlgorithm()))
	} else if at < 0 {
		return 0, failure.New("list the versions with: warder key show", "key %s has no such version, or no active one", keyName)
	}
	mu, err := signing.NewMu(key.GetVersions()[at].GetPublicKey())
	if err != nil {
		return 0, err
	}
	err = hashFile(sess, mu, path)
	request.Input = &warderv1.SignWithKeyRequest_Mu{Mu: mu.Sum()}
	return version, err
}
