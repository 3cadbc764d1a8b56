package vaultdraft

import (
	"fmt"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/vaultsource"
	"warder/internal/durationtext"
	"warder/internal/lazy"
	"warder/internal/slicesx"
	"warder/internal/vaultorigin"
)

// This file has the roles of the engine pki. See ValidateNames in Vault's builtin/logical/pki/issuing/issue_common.go.

// The nodes' limits for a profile.
const (
	maxPatterns            = 64
	minCertificateLifetime = time.Minute
	maxCertificateLifetime = 36500 * 24 * time.Hour
)

var (
	domainPattern = lazy.Regexp(`^[a-z0-9*]([a-z0-9*-]*[a-z0-9*])?(\.[a-z0-9*]([a-z0-9*-]*[a-z0-9*])?)*$`)
	plainText     = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9 ._-]{0,62}[A-Za-z0-9.]$`) // needs no escapes in a subject
)

func (d *drafter) certificateRoles() (all []*object) {
	for _, source := range d.access.CertificateRoles {
		isForeign := func(name string) bool {
			stored := d.storedProfile(name)
			return stored != nil && (stored.GetServices() == nil || stored.GetCa() != caOf(source.Mount))
		}
		issues := []string{"certificate.issue"}
		all = append(all, &object{
			mount: source.Mount, inVault: source.Name, kind: "DeviceProfile", isForeign: isForeign,
			uses: []use{
				{source.Mount + "/issue/" + source.Name, "update", issues}, {source.Mount + "/sign/" + source.Name, "update", issues},
				{source.Mount + "/revoke", "update", []string{"certificate.revoke"}},
			},
			draft: func(o *object) { d.addProfile(o, source) },
		})
	}
	return all
}

func (d *drafter) storedProfile(name string) *warderv1.DeviceProfile {
	return slicesx.First(d.target.CAs.GetProfiles(), func(p *warderv1.DeviceProfile) bool { return p.GetName() == name })
}

// caOf returns the name of the CA that stands for a mount.
func caOf(mount string) string { return vaultorigin.Names("pki", mount)[0] }

// addProfile also drafts a profile that is stored already, because Vault's role may have become narrower.
func (d *drafter) addProfile(o *object, source vaultsource.CertificateRole) {
	ca, inVault := caOf(source.Mount), source.Mount+"/roles/"+source.Name
	if value := source.Mount + "=" + d.namespace + "/" + ca; !slices.Contains(d.Flags, value) {
		d.Flags = append(d.Flags, "--vault-pki", value)
	}
	d.Flags = append(d.Flags, "--vault-pki-role", source.Mount+"/"+source.Name+"="+d.fullName(o)+keySuffix(source))
	patterns := d.patternsOf(source, inVault)
	stored := slicesx.First(d.target.CAs.GetCas(), func(stored *warderv1.DeviceCA) bool { return stored.GetName() == ca })
	switch {
	case stored != nil && !stored.GetForServices():
		d.leaveOutf("%s: the role itself, because the CA %s/%s is for devices; import into another namespace", inVault, d.namespace, ca)
	case stored == nil && !d.target.GetsKeys:
		d.leaveOutf("%s: the role itself, because the namespace lacks the CA %s; draft again with --with-keys", inVault, ca)
	case len(patterns) == 0 || len(patterns) > maxPatterns:
		d.leaveOutf("%s: the role itself, because a profile needs 1 to %d patterns of DNS names", inVault, maxPatterns)
	case !source.IsForServers && !source.IsForClients:
		d.leaveOutf("%s: the role itself, because Warder's certificates are only for TLS servers and clients", inVault)
	default:
		d.addFile("device-profiles", o.name+".yaml", profileText(source, ca, patterns))
		if d.target.GetsKeys && stored.GetChainPem() == "" {
			d.CAsToSign = slicesx.AppendNew(d.CAsToSign, CA{ca, source.Mount, stored.GetRequestPem()})
		}
	}
	if d.storedProfile(o.name) != nil && !d.hasFile("device-profiles", o.name+".yaml") {
		d.leaveOutf("%s: the stored profile %s stays as it is; compare it with the role", inVault, d.fullName(o))
	}
	d.noteLostSettings(source, inVault)
}

func (d *drafter) noteLostSettings(source vaultsource.CertificateRole, inVault string) {
	_, hasWholeSubject := subjectOf(source)
	for _, setting := range []struct {
		isLost bool
		text   string
	}{
		{len(source.URIs)+len(source.OtherNames) > 0, "its URIs and other SANs, because Warder's certificates have only DNS names and addresses"},
		{!source.EnforcesHostNames, "common names that are not DNS names, such as billing_svc"},
		{!hasWholeSubject, "a part of its subject; write it into the profile, which encodes it from left to right"},
		{source.HasLeases, "the leases of its certificates"},
		{source.IsForCode || source.IsForMail || len(source.Usages) > 0, "its purposes other than TLS"},
	} {
		if setting.isLost {
			d.leaveOutf("%s: %s", inVault, setting.text)
		}
	}
}

// subjectOf returns the attributes in the order in which Vault encodes them.
func subjectOf(source vaultsource.CertificateRole) (subject string, isWhole bool) {
	isWhole = len(source.Streets)+len(source.PostalCodes) == 0
	names := []string{"C", "ST", "L", "O", "OU"}
	for i, values := range [][]string{source.Countries, source.Provinces, source.Localities, source.Organizations, source.Units} {
		if len(values) == 1 && plainText().MatchString(values[0]) {
			subject += names[i] + "=" + values[0] + ","
		} else if len(values) > 0 {
			isWhole = false
		}
	}
	return subject + "CN={name}", isWhole
}

// keySuffix names the type of the keys that the endpoint generates, unless that is the default or one that the endpoint lacks.
func keySuffix(source vaultsource.CertificateRole) string {
	keyType := fmt.Sprintf("%s-%d", source.KeyType, source.KeyBits)
	if source.KeyType == "ed25519" {
		keyType = source.KeyType
	}
	if slices.Contains([]string{"rsa-3072", "rsa-4096", "ec-256", "ec-384", "ed25519"}, keyType) {
		return ":" + keyType
	}
	return ""
}

func (d *drafter) patternsOf(source vaultsource.CertificateRole, inVault string) (patterns []string) {
	if source.AllowsAnyName {
		return []string{"*"}
	}
	for _, domain := range source.Domains {
		domain = strings.ToLower(domain)
		switch {
		case !domainPattern().MatchString(domain):
			d.leaveOutf("%s: the domain %q, because it is a template, or is not a DNS name", inVault, domain)
		case hasWildcard(domain):
			if source.AllowsGlobs {
				patterns = slicesx.AppendNew(patterns, domain)
			}
		default:
			if source.AllowsSubdomains {
				patterns = slicesx.AppendNew(patterns, "*."+domain)
			}
			if source.AllowsBare {
				patterns = slicesx.AppendNew(patterns, domain)
			}
		}
	}
	if source.AllowsLocalhost {
		patterns = slicesx.AppendNew(patterns, "localhost")
	}
	return patterns
}

func profileText(source vaultsource.CertificateRole, ca string, patterns []string) string {
	ttl, longest := source.Lifetimes.Of(source.TTL, source.MaxTTL)
	format := func(lifetime time.Duration) string {
		return durationtext.Format(min(max(lifetime, minCertificateLifetime), maxCertificateLifetime))
	}
	subject, _ := subjectOf(source)
	text := fmt.Sprintf("ca: %q\nsubject: %q\nserver: %t\nlifetime: %s\n", ca, subject, source.IsForServers, format(longest))
	text += fmt.Sprintf("services:\n  dns: %s\n  wildcards: %t\n  client: %t\n  default_lifetime: %s\n",
		quoteList(patterns), source.AllowsWildcards, source.IsForClients, format(ttl))
	if source.AllowsAddresses {
		text += "  networks: [\"0.0.0.0/0\", \"::/0\"]\n"
	}
	return text
}
