package devices

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
)

func newFirmwareCmd(sess *session.Session) *cobra.Command {
	return command.Parent("firmware", `Sign MCUboot images, and list what a key has signed; for other formats, see "agent sign"`,
		newFirmwareSignCmd(sess), newFirmwareListCmd(sess), newFirmwareCertifyCmd(sess), newFirmwareResetCmd(sess))
}

func firmwareService(c *session.Client) warderv1connect.FirmwareServiceClient {
	return client.Service(c.Client, warderv1connect.NewFirmwareServiceClient)
}

func newFirmwareListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list KEY", Short: "List everything that a firmware key has signed",
		Example: "  warder firmware list plant/boot",
		RunE: func(_ *cobra.Command, args []string) error {
			return sess.WithScopedToken(args[0], "key.read", "key", func(c *session.Client, namespace, name string) error {
				request := &warderv1.ListSignaturesRequest{Namespace: namespace, Name: name}
				reply, err := pages.FetchAll(client.Linearizable(c.Context()), firmwareService(c).ListSignatures, request)
				if reply.GetIncomplete() {
					c.Notice("this key is older than the list; find earlier requests with: warder audit search --action key.sign")
				}
				return c.ShowResponse(reply, err, func(t *output.Table) {
					t.Row("TIME", "SIGNER", "KEY VERSION", "LEVEL", "APPROVAL", "DIGEST", "WHAT")
					for _, r := range reply.GetRecords() {
						what := strings.TrimSpace(r.GetInput() + " " + r.GetCommand())
						if r.GetImageVersion() != "" {
							what = fmt.Sprintf("version %s, security counter %d", r.GetImageVersion(), r.GetSecurityCounter())
						}
						t.Row(output.Time(r.GetTime()), output.Principal(r.GetSigner()), r.GetKeyVersion(), r.GetLevel(), r.GetApproval(), r.GetDigest(), what)
					}
				})
			})
		},
	}
}

func newFirmwareCertifyCmd(sess *session.Session) *cobra.Command {
	request := &warderv1.CertifyKeyRequest{}
	var notBefore, notAfter string
	var chain []string
	cmd := &cobra.Command{
		Use: "certify KEY", Short: "Give a firmware key a code-signing certificate, and print it",
		Long: `Give a version of the key a self-signed certificate, and print it. "warder key show KEY --pem" prints it again.

By default, it is valid from 1970 to 9999 and has no extended usage, so that RAUC accepts it on a device without a clock.
For a certificate from another CA, get a request with --request, and store the answer with --install.`,
		Example: "  warder firmware certify plant/releases --subject 'CN=Acme releases' >releases.pem",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) (err error) {
			request.Namespace, request.Name = namespace, name
			if request.NotBefore, err = input.ParseTime("--not-before", notBefore); err != nil {
				return err
			}
			if request.NotAfter, err = input.ParseTime("--not-after", notAfter); err != nil {
				return err
			} else if _, err := input.ParseDuration(notAfter); err == nil { // it would count backwards
				return failure.New("give a date such as 2036-12-31", "--not-after %s is a duration", notAfter)
			}
			if request.ChainPem, err = c.ReadCertificates(chain...); err != nil {
				return err
			}
			reply, err := firmwareService(c).CertifyKey(c.Context(), request)
			return c.ShowResponse(reply, err, func(t *output.Table) { t.AppendPEM(reply.GetPem()) })
		}),
	}
	f := cmd.Flags()
	f.StringVar(&request.Subject, "subject", "", "the signer's name, such as CN=Acme releases,O=Acme")
	f.StringVar(&notBefore, "not-before", "", "date or time at which the certificate begins")
	f.StringVar(&notAfter, "not-after", "", "date or time at which it ends")
	f.BoolVar(&request.CodeSigningOnly, "code-signing-only", false, "add the extended usage codeSigning, for Authenticode")
	f.BoolVar(&request.Request, "request", false, "print a certificate request for another CA, and store nothing")
	f.StringArrayVar(&chain, "install", nil, "file with another CA's certificate for the key, or with its issuers; may be repeated")
	f.BoolVar(&request.Replace, "replace", false, "replace the key's certificate; verifiers that trust the old one refuse what is signed with the new")
	session.AddKeyVersionFlag(cmd, &request.KeyVersion)
	cmd.MarkFlagsOneRequired("subject", "install")
	cmd.MarkFlagsMutuallyExclusive("subject", "install")
	for _, own := range []string{"not-before", "not-after", "code-signing-only"} {
		cmd.MarkFlagsMutuallyExclusive(own, "request", "install")
	}
	return cmd
}

func newFirmwareResetCmd(sess *session.Session) *cobra.Command {
	return sess.WithConfirmation(&cobra.Command{
		Use: "reset KEY", Short: "Let a key sign lower versions again, after a version that was too high by mistake",
		Example: "  warder firmware reset plant/boot",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := firmwareService(c).ResetImageVersion(c.Context(), &warderv1.ResetImageVersionRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("the next image can have any version") })
		}),
	}, "let key %s sign any version and security counter")
}
