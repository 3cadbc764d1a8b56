package devices

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/devicecert"
	"warder/internal/durationtext"
)

func newCARotateCmd(sess *session.Session) *cobra.Command {
	var to string
	var yes, serversNow bool
	cmd := &cobra.Command{
		Use: "rotate NAME", Short: "Move all profiles of a device CA to another CA",
		Long: `Let another CA sign for all profiles of this one. The profiles keep their other settings, and devices move when they renew.
Create the other CA first. Delete the old one when its certificates have expired.

Servers move last, because a device trusts the new CA only after its renewal. Unless both CAs have the same root, the old one signs
for profiles with --server until the longest lifetime of its profiles has passed. If the old CA is not safe, add --servers-now.

A profile for services needs --servers-now for another root, which you must first give to the services' peers.

"warder agent crl" picks up the new CA automatically. With --ca-out, it also gives a server the new CA's certificates.`,
		Example: "  warder device ca rotate plant/devices --to second",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			successor, err := nameIn(namespace, "--to", to)
			if err != nil {
				return err
			}
			profiles, err := profilesToMove(c, namespace, name, successor, serversNow)
			if err != nil {
				return err
			}
			sayCADevices(c, namespace, name)
			if err := c.Confirm(yes, "let the CA %s sign their next certificates", successor); err != nil {
				return err
			}
			moved := &warderv1.ListDeviceCAsResponse{}
			for _, p := range profiles {
				p.Ca = successor
				// profilesToMove has tried the chain. One that ends early must not hold up the move away from a stolen CA.
				request := &warderv1.PutDeviceProfileRequest{Profile: p, MoveServersNow: serversNow, NoCheck: true}
				reply, err := caService(c).PutDeviceProfile(c.Context(), request)
				if err != nil {
					c.Noticef("%d of %d profiles have moved; run the command again for the others", len(moved.GetProfiles()), len(profiles))
					return err
				}
				moved.Profiles = append(moved.Profiles, reply.GetProfile())
			}
			return c.Show(moved, func(t *output.Table) {
				t.Row("PROFILE", "ISSUER")
				for _, p := range moved.GetProfiles() {
					t.Row(output.FullName(namespace, p.GetName()), p.GetCa())
				}
			})
		}),
	}
	cmd.Flags().StringVar(&to, "to", "", "the CA that signs from now on")
	addServersNowFlag(cmd, &serversNow)
	command.AddYesFlag(cmd, &yes)
	return command.Require(cmd, "to")
}

func addServersNowFlag(cmd *cobra.Command, value *bool) {
	cmd.Flags().BoolVar(value, "servers-now", false, "let the new CA sign for servers at once; devices refuse them until they have renewed")
}

// profilesToMove returns the profiles of a CA, if its successor can sign for them. Those of servers come last. With serversNow, they
// include those that have moved already, and may wait.
func profilesToMove(c *session.Client, namespace, name, successor string, serversNow bool) ([]*warderv1.DeviceProfile, error) {
	all, err := listCAs(c, namespace)
	if err != nil {
		return nil, err
	}
	next, err := findByName(all.GetCas(), "ca", successor)
	var profiles, servers []*warderv1.DeviceProfile
	for _, p := range all.GetProfiles() {
		if p.GetServer() && (p.GetCa() == name || serversNow && p.GetCa() == successor) {
			servers = append(servers, p)
		} else if p.GetCa() == name {
			profiles = append(profiles, p)
		}
	}
	profiles = append(profiles, servers...)
	switch {
	case err != nil:
		return nil, err
	case successor == name:
		return nil, failure.New("create another CA with: warder device ca create", "--to names the same CA")
	case next.GetNotAfter().AsTime().Before(time.Now()):
		return nil, failure.Refusal("give it one with: warder device ca install", "the CA %s has no valid certificate", successor)
	case len(profiles) == 0:
		return nil, failure.Refusal("see: warder device profile list", "no profile names the CA %s", output.FullName(namespace, name))
	}
	return profiles, checkSuccessor(c, next, profiles)
}

// checkSuccessor refuses a CA whose chain forbids a profile's certificates.
func checkSuccessor(c *session.Client, next *warderv1.DeviceCA, profiles []*warderv1.DeviceProfile) error {
	var chain devicecert.Chain
	for block, rest := pem.Decode([]byte(next.GetChainPem())); block != nil; block, rest = pem.Decode(rest) {
		link, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return fmt.Errorf("the chain of the CA %s: %w", next.GetName(), err)
		}
		chain = append(chain, link)
	}
	status, err := c.System.GetStatus(c.Context(), &warderv1.GetStatusRequest{})
	trustDomain := cmp.Or(status.GetTrustDomain(), c.Settings.TrustDomain)
	if trustDomain == "" {
		if err == nil {
			err = failure.New("use a context that has it", "the node does not state its trust domain, which the check of the new CA needs")
		}
		return err
	}
	for _, p := range profiles {
		if p.GetServices() != nil { // only a request has its names
			continue
		}
		example := devicecert.Profile{TrustDomain: trustDomain, Namespace: p.GetNamespace(), Subject: p.GetSubject(), DNSNames: p.GetDnsNames(), Server: p.GetServer()}
		example.IPAddresses, _ = devicecert.ParseAddresses(p.GetIpAddresses()) // the node has parsed them
		if err := chain.Try(example, time.Now()); err != nil {
			return failure.Refusal("nothing has moved; change the profile, or give that CA another chain with: warder device ca install",
				"the chain of the CA %s does not allow the certificates of the profile %s: %w", next.GetName(), output.FullName(p.GetNamespace(), p.GetName()), err)
		}
	}
	return nil
}

// sayCADevices says how many devices depend on a CA. It reports whether any may.
func sayCADevices(c *session.Client, namespace, name string) bool {
	counts := c.CountDevices(namespace)
	return counts == nil || sayDevices(c, counts.GetCas(), "CA", namespace, name)
}

// sayProfileDevices is like sayCADevices, for a profile.
func sayProfileDevices(c *session.Client, namespace, name string) bool {
	counts := c.CountDevices(namespace)
	return counts == nil || sayDevices(c, counts.GetProfiles(), "profile", namespace, name)
}

func sayDevices(c *session.Client, counts []*warderv1.DeviceCount, kind, namespace, name string) bool {
	count, _ := findByName(counts, kind, name) // nil if no device depends on it
	c.Noticef("the %s %s serves %s", kind, output.FullName(namespace, name), session.Devices(count.GetDevices()))
	return count.GetDevices() > 0
}

// confirmProfile refuses a change of a profile that resets a setting by omission, and asks before one that can cut its devices off.
func confirmProfile(c *session.Client, yes bool, p *warderv1.DeviceProfile) error {
	all, _ := listCAs(c, p.GetNamespace()) // storing a profile needs no right to read it
	old, err := findByName(all.GetProfiles(), "profile", p.GetName())
	if err != nil {
		return nil //nolint:nilerr // a new profile has no devices
	}
	if old.GetManufacturersPem() != "" && !c.Cmd.Flags().Changed("listed-only") { // a stored profile keeps admitting its devices
		p.ListedOnly = p.GetListedOnly() && old.GetListedOnly()
	}
	if err := checkProfileResets(c, old, p); err != nil {
		return err
	}
	if old.GetAcme() && !p.GetAcme() {
		if err := confirmEffect(c, yes, "switch ACME off, so servers can no longer renew or revoke their certificates"); err != nil {
			return err
		}
	}
	var effects []string
	if old.GetCa() != p.GetCa() {
		effects = append(effects, fmt.Sprintf("move them from the CA %s to %s, whose certificates and revocation list their servers need", old.GetCa(), p.GetCa()))
	}
	if grace := p.GetRenewAfterExpiry().AsDuration(); grace < old.GetRenewAfterExpiry().AsDuration() {
		effects = append(effects, fmt.Sprintf("shorten --renew-after-expiry from %s to %s, also for devices that are away now",
			durationtext.Format(old.GetRenewAfterExpiry().AsDuration()), durationtext.Format(grace)))
	}
	if len(effects) == 0 || !sayProfileDevices(c, p.GetNamespace(), p.GetName()) {
		return nil
	}
	return confirmEffect(c, yes, strings.Join(effects, ", and "))
}

// confirmRoot asks before a CA that has devices gets another root.
func confirmRoot(c *session.Client, yes bool, namespace, name, chain string) error {
	all, _ := listCAs(c, namespace) // installing needs no right to read
	old, _ := findByName(all.GetCas(), "ca", name)
	var root []byte
	for block, rest := pem.Decode([]byte(old.GetChainPem())); block != nil; block, rest = pem.Decode(rest) {
		root = pem.EncodeToMemory(block)
	}
	if strings.Contains(chain, string(root)) || !sayCADevices(c, namespace, name) {
		return nil
	}
	return confirmEffect(c, yes, "put their CA under another root, which their servers need")
}

// confirmEffect asks for confirmation. With --yes, it states the effect.
func confirmEffect(c *session.Client, yes bool, effect string) error {
	if yes {
		c.Notice("this will " + effect)
	}
	return c.Confirm(yes, "%s", effect)
}
