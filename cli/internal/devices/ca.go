package devices

import (
	"slices"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

func caService(c *session.Client) warderv1connect.DeviceCAServiceClient {
	return client.Service(c.Client, warderv1connect.NewDeviceCAServiceClient)
}

func listCAs(c *session.Client, namespace string) (*warderv1.ListDeviceCAsResponse, error) {
	return caService(c).ListDeviceCAs(c.Context(), &warderv1.ListDeviceCAsRequest{Namespace: namespace})
}

func newCACmd(sess *session.Session) *cobra.Command {
	return command.Parent("ca", "Manage the certificate authorities of a namespace's devices",
		newCACreateCmd(sess), newCAInstallCmd(sess), newCAListCmd(sess), newCAShowCmd(sess), newCARotateCmd(sess), newCADeleteCmd(sess),
		newCAConfirmCmd(sess))
}

func newCACreateCmd(sess *session.Session) *cobra.Command {
	var subject, algorithm, custody string
	var lifetime, crlLifetime time.Duration
	var external, forServices bool
	cmd := &cobra.Command{
		Use: "create NAME", Short: "Create a device CA with its key in the HSM",
		Long: `Create a CA that issues certificates only to the devices of its namespace. It is self-signed, unless you give --external.
Then let your root sign the request from "warder device ca show NAME --request", and run "warder device ca install".

With --services, the CA is only for "warder cert issue", and works while the product devices is off.`,
		Example: "  warder device ca create plant/devices --subject 'CN=Acme devices,O=Acme'",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) (err error) {
			request := &warderv1.CreateDeviceCARequest{
				Namespace: namespace, Name: name, Subject: subject, External: external, Lifetime: durationpb.New(lifetime), CrlLifetime: durationpb.New(crlLifetime),
				ForServices: forServices,
			}
			if !c.Cmd.Flags().Changed("subject") {
				request.Subject = "CN=" + name + ",OU=" + namespace
			}
			if request.Algorithm, err = input.ParseEnum[warderv1.KeyAlgorithm]("--algorithm", algorithm); err != nil {
				return err
			}
			if request.Custody, err = input.ParseEnum[warderv1.KeyCustody]("--custody", custody); err != nil {
				return err
			}
			reply, err := caService(c).CreateDeviceCA(c.Context(), request)
			return c.ShowResponse(reply, err, func(t *output.Table) { addCARows(t, reply.GetCa()) })
		}),
	}
	f := cmd.Flags()
	f.StringVar(&subject, "subject", "", "the CA's name in certificates (default: CN=NAME,OU=NAMESPACE)")
	f.StringVar(&algorithm, "algorithm", "ecdsa-p256-sha256", "as for warder key create")
	f.StringVar(&custody, "custody", "hsm", "hsm or sealed, as for warder key create")
	command.DurationVar(f, &lifetime, "lifetime", 7305*output.Day, "of the self-signed certificate")
	command.DurationVar(f, &crlLifetime, "crl-lifetime", 30*output.Day, "how long a revocation list stays valid, at least 7d; a new one appears every day")
	f.BoolVar(&external, "external", false, "your own root will sign this CA")
	f.BoolVar(&forServices, "services", false, "the CA is for services, and never has devices; this cannot be changed")
	cmd.MarkFlagsMutuallyExclusive("external", "lifetime")
	return cmd
}

func validity(ca *warderv1.DeviceCA) string {
	if ca.GetChainPem() == "" {
		return "no certificate yet: see warder device ca install"
	}
	return output.Time(ca.GetNotAfter())
}

func addCARows(t *output.Table, ca *warderv1.DeviceCA) {
	t.Row("device CA", output.FullName(ca.GetNamespace(), ca.GetName()))
	t.Row("subject", ca.GetSubject())
	if ca.GetForServices() {
		t.Row("only for", "services")
	}
	t.Row("key", output.Enum(ca.GetAlgorithm())+", custody "+output.Enum(ca.GetCustody()))
	t.Row("valid until", validity(ca))
	t.Row("CRL lifetime", durationtext.Format(ca.GetCrlLifetime().AsDuration()))
}

func newCAInstallCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "install NAME FILE [FILE…]", Short: "Store the certificate that your root has issued for a CA, with the root's",
		Example: "  warder device ca install plant/devices devices.pem root.pem",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			chain, err := c.ReadCertificates(c.Args[1:]...)
			if err != nil {
				return err
			}
			if err := confirmRoot(c, yes, namespace, name, chain); err != nil {
				return err
			}
			reply, err := caService(c).InstallDeviceCA(c.Context(), &warderv1.InstallDeviceCARequest{Namespace: namespace, Name: name, ChainPem: chain})
			return c.ShowResponse(reply, err, func(t *output.Table) { addCARows(t, reply.GetCa()) })
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}

func newCAListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the namespace's device CAs",
		Example: "  warder device ca list --namespace plant",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := listCAs(c, c.Settings.Namespace)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("CA", "SUBJECT", "CUSTODY", "VALID UNTIL")
				for _, ca := range reply.GetCas() {
					t.Row(output.FullName(ca.GetNamespace(), ca.GetName()), ca.GetSubject(), output.Enum(ca.GetCustody()), validity(ca))
				}
				for _, ca := range reply.GetUnconfirmedCas() {
					t.Row(output.FullName(ca.GetNamespace(), ca.GetName()), ca.GetSubject(), output.Enum(ca.GetCustody()), "unconfirmed")
				}
			})
		}),
	}
}

// findByName returns the item with a name.
func findByName[Item interface{ GetName() string }](items []Item, what, name string) (none Item, _ error) {
	if at := slices.IndexFunc(items, func(item Item) bool { return item.GetName() == name }); at >= 0 {
		return items[at], nil
	}
	return none, failure.Refusal("list them with: warder device "+what+" list", "the namespace has no %s %q", what, name)
}

func newCAShowCmd(sess *session.Session) *cobra.Command {
	var chain, request bool
	cmd := &cobra.Command{
		Use: "show NAME", Short: "Show a device CA, or print its certificates or its certificate request",
		Example: "  warder device ca show plant/devices --pem >devices.pem",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := listCAs(c, namespace)
			if err != nil {
				return err
			}
			ca, err := findByName(reply.GetCas(), "ca", name)
			if err == nil && chain && ca.GetChainPem() == "" {
				return failure.Refusal("give it one with: warder device ca install", "the CA has no certificate yet")
			}
			return c.ShowResponse(ca, err, func(t *output.Table) {
				switch {
				case chain:
					t.AppendPEM(ca.GetChainPem())
				case request:
					t.AppendPEM(ca.GetRequestPem())
				default:
					addCARows(t, ca)
				}
			})
		}),
	}
	cmd.Flags().BoolVar(&chain, "pem", false, "print the CA's certificate and its issuers, and nothing else")
	cmd.Flags().BoolVar(&request, "request", false, "print a certificate request for the CA's key, and nothing else")
	cmd.MarkFlagsMutuallyExclusive("pem", "request")
	return cmd
}

func newCADeleteCmd(sess *session.Session) *cobra.Command {
	var yes, isStolen bool
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Destroy a device CA that no profile and no valid certificate needs",
		Example: "  warder device ca delete plant/old",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			sayCADevices(c, namespace, name)
			if err := c.ConfirmChange(yes, "permanently destroy the key of device CA %s", c.Args[0]); err != nil {
				return err
			}
			reply, err := caService(c).DeleteDeviceCA(c.Context(), &warderv1.DeleteDeviceCARequest{
				Namespace: namespace, Name: name, Stolen: isStolen,
			})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("deleted", output.FullName(namespace, name)) })
		}),
	}
	cmd.Flags().BoolVar(&isStolen, "stolen", false, "do not wait for certificates whose holders have renewed at another CA")
	command.AddYesFlag(cmd, &yes)
	return cmd
}
