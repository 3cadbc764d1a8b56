package devices

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
)

func newCertCmd(sess *session.Session) *cobra.Command {
	return command.Parent("cert", "Get and revoke TLS certificates for services",
		newCertIssueCmd(sess), newCertListCmd(sess), newCertRevokeCmd(sess))
}

func certificateService(c *session.Client) warderv1connect.CertificateServiceClient {
	return client.Service(c.Client, warderv1connect.NewCertificateServiceClient)
}

func stateOf(certificate *warderv1.ServiceCertificate) string {
	switch {
	case certificate.GetOnHold():
		return "on hold"
	case certificate.GetRevokedAt() != nil:
		return "revoked"
	}
	return "valid"
}

func newCertListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the namespace's certificates for services that have not expired",
		Example: "  warder cert list --namespace shop",
		RunE: sess.Call(func(c *session.Client) error {
			request := &warderv1.ListServiceCertificatesRequest{Namespace: c.Settings.Namespace}
			reply, err := pages.FetchAll(c.Context(), certificateService(c).ListServiceCertificates, request)
			slices.SortStableFunc(reply.GetCertificates(), func(a, b *warderv1.ServiceCertificate) int {
				return a.GetIssuedAt().AsTime().Compare(b.GetIssuedAt().AsTime())
			})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("SERIAL", "NAMES", "PROFILE", "HOLDER", "STATE", "EXPIRES")
				for _, one := range reply.GetCertificates() {
					t.Row(one.GetSerial(), strings.Join(one.GetNames(), ","), one.GetProfile(), output.Principal(one.GetHolder()),
						stateOf(one), output.Time(one.GetNotAfter()))
				}
			})
		}),
	}
}

func newCertRevokeCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "revoke SERIAL|FILE", Short: "Put a service's certificate on its CA's revocation list",
		Long: `Revoke one certificate for good. Verifiers refuse it once they have the new list: see "warder agent crl".
"warder identity revoke" revokes all certificates that an identity has asked for.`,
		Example: "  warder cert revoke api/certificate.pem --namespace shop",
		RunE: sess.Call(func(c *session.Client) error {
			serial, isSerial := certfile.ParseSerial(c.Args[0])
			if !isSerial {
				certificate, err := certfile.Read(c.Args[0])
				if err != nil {
					return failure.New("give a serial number in hexadecimal, or a certificate in PEM format", "%s", failure.Summary(err))
				}
				serial = certificate.SerialNumber.Text(16)
			}
			if err := c.ConfirmChange(yes, "revoke the certificate %s for good", c.Args[0]); err != nil {
				return err
			}
			request := &warderv1.RevokeServiceCertificateRequest{Namespace: c.Settings.Namespace, Serial: serial}
			reply, err := certificateService(c).RevokeServiceCertificate(c.Context(), request)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("revoked", reply.GetCertificate().GetSerial())
				t.Rows("name", reply.GetCertificate().GetNames())
			})
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}
