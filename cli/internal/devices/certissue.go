package devices

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newCertIssueCmd(sess *session.Session) *cobra.Command {
	request := &warderv1.IssueServiceCertificateRequest{}
	var files serviceFiles
	var lifetime time.Duration
	cmd := &cobra.Command{
		Use: "issue PROFILE", Short: "Get a TLS certificate and a key for a service",
		Long: `Generate a key on this machine, and get a certificate for it. The profile must allow each name, and a policy must permit the
action certificate.issue for each. The certificate is no identity at Warder.

The directory gets key.pem, certificate.pem with the intermediate CAs, and ca.pem with the CA's whole chain. To renew, repeat the command
with --replace. Revoking or disabling your identity also revokes the certificates that you have asked for.`,
		Example: "  warder cert issue shop/services --dns api.shop.internal --out api",
		RunE: sess.CallWithName(func(c *session.Client, namespace, profile string) (err error) {
			names := slices.Concat(request.GetDnsNames(), request.GetIpAddresses())
			if len(names) == 0 {
				return failure.New("add --dns or --ip", "a certificate needs a name")
			}
			const maxCommonName = 64
			if at := slices.IndexFunc(names, func(name string) bool { return len(name) <= maxCommonName }); at >= 0 {
				request.CommonName = names[at]
			}
			request.Namespace, request.Name, request.Lifetime = namespace, profile, durationpb.New(lifetime)
			files.dir = cmp.Or(files.dir, strings.NewReplacer("*", "_", ":", "_").Replace(names[0]))
			if err := files.check(); err != nil {
				return err
			}
			if request.PublicKey, err = files.publicKey(c); err != nil {
				return err
			}
			reply, err := certificateService(c).IssueServiceCertificate(c.Context(), request)
			if err != nil {
				return failure.WithHint(err, client.ErrPermissionDenied, "a permit must name the action certificate.issue, and cover each name")
			}
			defer c.LogWarnings(reply.GetWarnings())
			return c.ShowResponse(reply, files.write(reply.GetChain()), func(t *output.Table) {
				t.Row("serial", reply.GetCertificate().GetSerial())
				t.Rows("name", reply.GetCertificate().GetNames())
				t.Row("expires", output.Time(reply.GetCertificate().GetNotAfter()))
				t.Row("directory", files.dir)
			})
		}),
	}
	f := cmd.Flags()
	f.StringSliceVar(&request.DnsNames, "dns", nil, "DNS name or wildcard; the first is also the common name; may be repeated")
	f.StringSliceVar(&request.IpAddresses, "ip", nil, "IP address; may be repeated")
	command.DurationVar(f, &lifetime, "lifetime", 0, "lifetime of the certificate (default: that of the profile)")
	f.StringVar(&files.dir, "out", "", "`directory` for the files (default: the first name)")
	f.StringVar(&files.csr, "csr", "", "`file` with a certificate request, if the key exists already; only its key is used")
	f.BoolVar(&files.replace, "replace", false, "replace the files of an earlier certificate")
	return cmd
}

// serviceFiles are the files of a service's certificate.
type serviceFiles struct {
	dir, csr string
	replace  bool
	key      []byte // in PEM; nil with a certificate request
}

func (f *serviceFiles) path(name string) string { return filepath.Join(f.dir, name) }

// check refuses to overwrite files without --replace, and to overwrite those of an identity at all.
func (f *serviceFiles) check() error {
	if f.dir == "-" {
		return failure.New("name a directory", "--out cannot write a directory to stdout")
	}
	old, err := certfile.Read(f.path("certificate.pem"))
	switch {
	case err != nil && f.csr != "":
		return certfile.CheckNotExist(f.path("certificate.pem"), f.path("ca.pem"))
	case err != nil:
		return certfile.CheckNotExist(f.path("certificate.pem"), f.path("ca.pem"), f.path("key.pem"))
	case certfile.Principal(old) != "":
		return failure.New("choose another directory with --out", "%s has the certificate of %s", f.dir, certfile.Principal(old))
	case !f.replace:
		return failure.New("to renew it, add --replace", "%s exists", f.path("certificate.pem"))
	}
	return nil
}

// publicKey returns the key of the certificate request, or of a new key pair.
func (f *serviceFiles) publicKey(c *session.Client) ([]byte, error) {
	if f.csr != "" {
		csr, err := c.ReadCSR(f.csr)
		if err != nil {
			return nil, err
		}
		if err := csr.CheckSignature(); err != nil {
			return nil, failure.New("create the request again", "the signature of %s does not match its key", f.csr)
		}
		return csr.RawSubjectPublicKeyInfo, nil
	}
	key, text, err := certfile.NewKey()
	if err != nil {
		return nil, err
	}
	f.key = text
	return x509.MarshalPKIXPublicKey(key.Public())
}

// write stores a certificate, which its issuers follow up to the root. A file that exists keeps its mode, which the service may need.
func (f *serviceFiles) write(chain [][]byte) error {
	if len(chain) < 2 {
		return failure.New("report this as a bug of the server", "the response lacks the certificate or its issuer")
	}
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return failure.New("choose another directory with --out", "%w", err)
	}
	for _, file := range []struct {
		name string
		text []byte
		mode os.FileMode
	}{
		{"ca.pem", encodeCertificates(chain[1:]), 0o644},
		{"key.pem", f.key, 0o600},
		{"certificate.pem", encodeCertificates(chain[:len(chain)-1]), 0o644},
	} {
		if file.text == nil {
			continue
		}
		if info, err := os.Stat(f.path(file.name)); err == nil {
			file.mode = info.Mode().Perm()
		}
		if err := certfile.WriteShared(f.path(file.name), file.text, file.mode); err != nil {
			return failure.New("check the directory, and repeat the command", "write %s: %w", f.path(file.name), err)
		}
	}
	return nil
}

func encodeCertificates(all [][]byte) (text []byte) {
	for _, der := range all {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return text
}
