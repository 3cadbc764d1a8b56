package agent

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/agent/p11"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/lazy"
	"warder/internal/signing"
)

type signOptions struct {
	input, module          string
	signatures, keyVersion uint32
	ttl                    time.Duration
}

func newAgentSignCmd(sess *session.Session) *cobra.Command {
	var o signOptions
	cmd := &cobra.Command{
		Use:   "sign KEY COMMAND [ARGUMENT…]",
		Short: "Run a build tool that signs with a firmware key over PKCS#11",
		Long: `Run a build tool that signs with a key in the cluster. The tool loads p11-kit's client module, and uses the key pkcs11:token=warder.
The module's path is in PKCS11_MODULE_PATH and RAUC_PKCS11_MODULE. The token has the key's certificate too, and needs no PIN.
Its slot is 1, and its label is the key's name. It has CKM_ECDSA, CKM_RSA_PKCS or CKM_RSA_PKCS_PSS, and their forms that hash, such as
CKM_ECDSA_SHA256. For ECDSA and PSS, those need p11-kit 0.25 or later. RSA uses SHA-256, and PSS the salt length that the tool asks for.

The command first asks for a grant: so many signatures with this key, for this input and this tool, within this time. If a policy demands
approvals, they apply to the grant. Approvers and "warder firmware list" see the tool's command line, so keep secrets out of it. The
cluster sees only digests, and trusts this machine that they belong to the input.

The exit code is the tool's. It is not 0 if a signature has failed, or if the tool has signed nothing.`,
		Example: `  warder agent sign plant/releases --input bundle -- \
      rauc bundle --cert releases.pem --key pkcs11:token=warder bundle update.raucb`,
		RunE: session.Run(sess.Dial, func(c *session.Client) error { return runSigningTool(c, o) }),
	}
	f := cmd.Flags()
	f.StringVar(&o.input, "input", "", "the file or directory that the tool signs; the grant has its SHA-256")
	f.Uint32Var(&o.signatures, "signatures", 1, "how many signatures the tool may make, at most 1000")
	command.DurationVar(f, &o.ttl, "ttl", 10*time.Minute, "how long the tool may sign, 1m to 4h")
	session.AddKeyVersionFlag(cmd, &o.keyVersion)
	f.StringVar(&o.module, "module", "", "path of p11-kit-client.so (default: search for it)")
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		return failure.New("write -- before the tool's command", "%w", err)
	})
	return command.Require(cmd, "input")
}

func runSigningTool(issuer *session.Client, o signOptions) error {
	args := issuer.Args[1:]
	tool := exec.Command(args[0], args[1:]...) //nolint:gosec // the user's own command
	module, err := p11.FindClientModule(o.module)
	if tool.Err != nil {
		err = tool.Err
	}
	if err != nil { // before an approval is used up
		return failure.New("check the command, and install p11-kit's modules or give --module", "%w", err)
	}
	request := &warderv1.CreateSigningGrantRequest{Signatures: o.signatures, Ttl: durationpb.New(o.ttl), Command: strings.Join(session.NamesOf(args, quoteIfNeeded), " ")}
	request.Namespace, request.Name = input.SplitName(issuer.Args[0], issuer.Settings.Namespace)
	if request.Input, err = hashInput(issuer.Session, o.input); err != nil {
		return err
	}
	request.RefuseToGuessVersion = true
	if request.KeyVersion, err = issuer.AskKeyVersion(request.GetNamespace(), request.GetName(), o.keyVersion); err != nil {
		return err
	}
	scope := session.NewGrant("key.sign", "key", request.GetNamespace(), request.GetName())
	scope.Actions = append(scope.Actions, "key.read")
	c, err := issuer.DialWithGrant(scope, time.Minute)
	if err != nil {
		return err
	}
	defer c.Close()
	firmware := client.Service(c.Client, warderv1connect.NewFirmwareServiceClient)
	stored, err := c.Keys.GetKey(c.Context(), &warderv1.GetKeyRequest{Namespace: request.GetNamespace(), Name: request.GetName()})
	if err != nil {
		return err
	}
	version := cmp.Or(request.GetKeyVersion(), stored.GetKey().GetActiveVersion())
	key, err := toTokenKey(stored.GetKey(), version)
	if err != nil {
		return err
	}
	grant, err := firmware.CreateSigningGrant(c.Context(), request)
	if err != nil {
		return err
	}
	if now, err := hashInput(c.Session, o.input); err != nil || now != request.GetInput() || grant.GetVersion() != version {
		return failure.New("run the command again", "the input or the key has changed while the command waited for its grant")
	}
	var made atomic.Int32
	var failed atomic.Pointer[error]
	tool.Stdin, tool.Stdout, tool.Stderr = c.Stdin, c.Stdout, c.Stderr
	key.Refused = func(err error) { failed.CompareAndSwap(nil, &err) }
	key.Sign = func(ctx context.Context, digest []byte, saltLength int) ([]byte, error) {
		reply, err := firmware.SignWithGrant(ctx, &warderv1.SignWithGrantRequest{
			Namespace: request.GetNamespace(), Name: request.GetName(), Grant: grant.GetId(), Digest: digest, KeyVersion: request.GetKeyVersion(), SaltLength: uint32(saltLength),
		})
		made.Add(1)
		return reply.GetSignature(), err
	}
	c.HandleSignals()
	switch c.ExitCode, err = p11.Run(c.Context(), p11.Config{Host: c.Host(), Tool: tool, Module: module, Key: key}); {
	case err == nil && failed.Load() != nil:
		return fmt.Errorf("a signature has failed: %w", *failed.Load())
	case err == nil && c.ExitCode == 0 && made.Load() == 0:
		return failure.New("give the tool the key pkcs11:token=warder", "%s has ended without signing anything", args[0])
	}
	return err
}

var plainWord = lazy.Regexp(`^[\w./:=,+@%-]+$`)

func quoteIfNeeded(argument string) string {
	if plainWord().MatchString(argument) {
		return argument
	}
	return output.ShellQuote(argument)
}

// toTokenKey returns a version of a key.
func toTokenKey(stored *warderv1.Key, number uint32) (key p11.Key, err error) {
	key.Label = stored.GetName()
	key.Algorithm, _ = signing.ByName(output.Enum(stored.GetAlgorithm()))
	if key.Algorithm.Hash == 0 {
		return key, failure.New("use a key for ECDSA or RSA", "p11-kit cannot pass on signatures of %s", output.Enum(stored.GetAlgorithm()))
	}
	for _, version := range stored.GetVersions() {
		if version.GetNumber() != number {
			continue
		}
		if block, _ := pem.Decode([]byte(version.GetCertificatePem())); block != nil {
			key.Certificate, _ = x509.ParseCertificate(block.Bytes) // the node has checked it
		}
		key.Public, err = x509.ParsePKIXPublicKey(version.GetPublicKey())
		return key, err
	}
	if number != 0 {
		return key, failure.New("list the versions with: warder key show", "the key has no version %d", number)
	}
	return key, failure.New("create one with: warder key rotate", "the key has no active version")
}

// hashInput returns the SHA-256 of a file. For a directory, it hashes the lines that sha256sum prints for its files, sorted by their paths.
func hashInput(sess *session.Session, root string) (sum string, err error) {
	err = sess.WithProgress(func(report output.ReportFunc) error {
		hashFile := func(path string) (string, error) {
			hash := sha256.New()
			err := sess.Stream(sess.Context(), hash, "--input", path, func(done int64) {
				report(&warderv1.Progress{Step: "hashing " + path, Done: uint64(done >> 20), Unit: "MiB"})
			})
			return fmt.Sprintf("%x", hash.Sum(nil)), err
		}
		if info, err := os.Stat(root); err != nil || !info.IsDir() {
			sum, err = hashFile(root)
			return err
		}
		var paths []string
		err := fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				paths = append(paths, path)
			}
			return err
		})
		slices.Sort(paths)
		lines := sha256.New()
		for _, path := range paths {
			if err == nil {
				sum, err = hashFile(filepath.Join(root, path))
				fmt.Fprintf(lines, "%s  ./%s\n", sum, path)
			}
		}
		sum = fmt.Sprintf("%x", lines.Sum(nil))
		return err
	})
	return "sha256:" + sum, err
}
