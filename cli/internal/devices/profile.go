package devices

import (
	"crypto/x509"
	"encoding/pem"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/devicecert"
	"warder/internal/durationtext"
)

func newProfileCmd(sess *session.Session) *cobra.Command {
	return command.Parent("profile", "Set who may enrol, and what a device's certificate contains",
		newProfilePutCmd(sess), newProfileListCmd(sess), newProfileShowCmd(sess), newProfileDeleteCmd(sess))
}

// nameIn returns the name in a flag that is NAME or NAMESPACE/NAME. It refuses another namespace.
func nameIn(namespace, flag, text string) (string, error) {
	given, name := input.SplitName(text, namespace)
	if given != namespace {
		return "", failure.New("devices, profiles and CAs work together only within a namespace", "%s %s is not in the namespace %s", flag, text, namespace)
	}
	return name, nil
}

func newProfilePutCmd(sess *session.Session) *cobra.Command {
	p := &warderv1.DeviceProfile{}
	var manufacturers, tpmMakers []string
	var lifetime, grace time.Duration
	var yes, serversNow, noCheck bool
	var services serviceFlags
	cmd := &cobra.Command{
		Use: "put NAME", Short: "Create a profile, or replace all its settings",
		Long: `Create a profile, or replace all its settings. A profile is a certificate template. Changes apply when a device renews.
The subject can contain {name}, {namespace}, {id} and {model}, from the inventory. A DNS name can contain {name} and {namespace}. Warder
takes only the public key from a device's certificate request.

A manufacturer's CA also vouches for the devices of its other customers. So it admits only those that you have imported,
unless you add --listed-only=false.

With --allow-dns or --allow-ip, the profile is for "warder cert issue", and --lifetime is the longest that a caller gets. In a pattern,
* matches any text, including dots, and {name} is the name of the calling workload.

For an existing NAME, repeat each setting, or remove it with "none".`,
		Example: "  warder device profile put plant/meters --issuer devices --subject 'CN={name},O=Acme'\n" +
			"  warder device profile put shop/services --issuer services --allow-dns '*.shop.internal' --client",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) (err error) {
			if err := command.ClearNone(c.Cmd, "dns", "ip", "group", "manufacturer", "tpm-maker", "crl-url"); err != nil {
				return err
			}
			p.Namespace, p.Name, p.Lifetime, p.RenewAfterExpiry = namespace, name, durationpb.New(lifetime), durationpb.New(grace)
			p.Server = p.GetServer() || p.GetAcme()
			if err := services.applyTo(c.Cmd, p); err != nil {
				return err
			}
			if p.Ca, err = nameIn(namespace, "--issuer", p.GetCa()); err != nil {
				return err
			}
			if p.ManufacturersPem, err = c.ReadCertificates(manufacturers...); err != nil {
				return err
			}
			if p.TpmMakersPem, err = c.ReadCertificates(tpmMakers...); err != nil {
				return err
			}
			if !c.Cmd.Flags().Changed("listed-only") {
				p.ListedOnly = p.GetManufacturersPem() != ""
			}
			request := &warderv1.PutDeviceProfileRequest{Profile: p, MoveServersNow: serversNow, NoCheck: noCheck}
			if err := c.CheckUsersGoOn(request); err != nil {
				return err
			}
			if err := confirmProfile(c, yes, p); err != nil {
				return err
			}
			reply, err := caService(c).PutDeviceProfile(c.Context(), request)
			defer c.LogWarnings(reply.GetWarnings())
			return c.ShowResponse(reply, err, func(t *output.Table) { addProfileRows(t, reply.GetProfile()) })
		}),
	}
	f := cmd.Flags()
	f.StringVar(&p.Ca, "issuer", "", "the device CA that signs")
	f.StringVar(&p.Subject, "subject", "CN={name}", "the device's name in its certificate")
	f.StringSliceVar(&p.DnsNames, "dns", nil, "DNS name in the certificate; may be repeated")
	f.StringSliceVar(&p.IpAddresses, "ip", nil, "IP address in the certificate; may be repeated")
	session.AddStopProgramsFlag(cmd, new(bool))
	addServersNowFlag(cmd, &serversNow)
	f.BoolVar(&p.Server, "server", false, "the certificate is for TLS servers too, and not only for clients")
	f.BoolVar(&p.Acme, "acme", false, "workloads can order certificates for servers over ACME, for the names that policies permit; implies --server")
	command.DurationVar(f, &lifetime, "lifetime", 365*output.Day, "lifetime of a certificate")
	command.DurationVar(f, &grace, "renew-after-expiry", 0, "how long a device can still renew its latest certificate after that has expired")
	f.StringSliceVar(&p.Groups, "group", nil, "group that each device joins, for use in policies; may be repeated")
	f.StringArrayVar(&manufacturers, "manufacturer", nil, "file with a CA whose certificates let a device enrol without a token; may be repeated")
	f.BoolVar(&p.ListedOnly, "listed-only", false,
		"admit only devices that the inventory lists with this profile (default: true with --manufacturer)")
	f.StringArrayVar(&tpmMakers, "tpm-maker", nil, "file with a CA of TPMs; the device's key must be in such a TPM; may be repeated")
	f.StringVar(&p.CrlUrl, "crl-url", "", "address of the revocation list, for the certificates")
	f.BoolVar(&noCheck, "no-check", false, "store the profile although the CA's chain forbids or shortens an example certificate")
	services.add(cmd)
	command.AddYesFlag(cmd, &yes)
	command.GroupFlags(cmd, "servers", "server dns ip servers-now")
	command.GroupFlags(cmd, "enrolment", "manufacturer listed-only tpm-maker")
	return command.Require(cmd, "issuer")
}

func addProfileRows(t *output.Table, p *warderv1.DeviceProfile) {
	t.Row("profile", output.FullName(p.GetNamespace(), p.GetName()))
	t.Row("issuer", p.GetCa())
	t.Row("subject", p.GetSubject())
	t.Rows("DNS name", p.GetDnsNames())
	t.Rows("IP address", p.GetIpAddresses())
	t.Row("for servers", output.YesNo(p.GetServer()))
	t.Row("lifetime", durationtext.Format(p.GetLifetime().AsDuration()))
	if grace := p.GetRenewAfterExpiry().AsDuration(); grace > 0 {
		t.Row("renew after expiry", durationtext.Format(grace))
	}
	t.RowIfSet("groups", strings.Join(p.GetGroups(), " "))
	if t.Rows("manufacturer", subjects(p.GetManufacturersPem())); p.GetManufacturersPem() != "" {
		t.Row("listed only", output.YesNo(p.GetListedOnly()))
	}
	t.Rows("TPM maker", subjects(p.GetTpmMakersPem()))
	t.RowIfSet("CRL URL", p.GetCrlUrl())
	if rules := p.GetServices(); rules != nil {
		addServiceRows(t, rules)
		return
	}
	t.Row("EST path", "/.well-known/est/"+p.GetNamespace()+"."+p.GetName())
	if p.GetAcme() {
		t.Row("ACME path", "/acme/"+p.GetNamespace()+"/"+p.GetName()+"/directory")
	}
}

func subjects(text string) (all []string) {
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			until := certificate.NotAfter.Format(time.DateOnly)
			all = append(all, certificate.Subject.String()+", until "+until+", fingerprint "+devicecert.Fingerprint(certificate))
		}
	}
	return all
}

func newProfileListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the namespace's profiles",
		Example: "  warder device profile list --namespace plant",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := listCAs(c, c.Settings.Namespace)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("PROFILE", "ISSUER", "SUBJECT", "LIFETIME")
				for _, p := range reply.GetProfiles() {
					t.Row(output.FullName(p.GetNamespace(), p.GetName()), p.GetCa(), p.GetSubject(), durationtext.Format(p.GetLifetime().AsDuration()))
				}
			})
		}),
	}
}

func newProfileShowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show a profile",
		Example: "  warder device profile show plant/meters",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := listCAs(c, namespace)
			if err != nil {
				return err
			}
			profile, err := findByName(reply.GetProfiles(), "profile", name)
			return c.ShowResponse(profile, err, func(t *output.Table) { addProfileRows(t, profile) })
		}),
	}
}

func newProfileDeleteCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a profile that only revoked devices have",
		Example: "  warder device profile delete plant/prototypes",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			sayProfileDevices(c, namespace, name)
			if err := c.ConfirmChange(yes, "delete the profile %s", c.Args[0]); err != nil {
				return err
			}
			reply, err := caService(c).DeleteDeviceProfile(c.Context(), &warderv1.DeleteDeviceProfileRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("deleted", output.FullName(namespace, name)) })
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}
