package ca

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/signingkey"
	"warder/internal/devicecert"
	"warder/internal/lazy"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	profilePrefix = "device-profile"
	maxProfiles   = 64 // in a namespace
)

// Profile says who may enrol, and what a device's certificate contains. See warder.v1.DeviceProfile for its fields.
type Profile struct {
	Namespace        identity.Name   `json:"namespace"`
	Name             identity.Name   `json:"name"`
	CA               identity.Name   `json:"ca"`
	Subject          string          `json:"subject"`
	DNSNames         []string        `json:"dns_names,omitempty"`
	Server           bool            `json:"server,omitempty"`
	Lifetime         time.Duration   `json:"lifetime"`
	RenewAfterExpiry time.Duration   `json:"renew_after_expiry,omitempty"`
	Groups           []identity.Name `json:"groups,omitempty"`
	Manufacturers    [][]byte        `json:"manufacturers,omitempty"` // certificates in DER
	ListedOnly       bool            `json:"listed_only,omitempty"`
	TPMMakers        [][]byte        `json:"tpm_makers,omitempty"` // certificates in DER
	CRLURL           string          `json:"crl_url,omitempty"`
	ACME             bool            `json:"acme,omitempty"`
	IPAddresses      []netip.Addr    `json:"ip_addresses,omitempty"`
	// Services is nil in a profile for devices.
	Services *ServiceRules `json:"services,omitempty"`
	// FormerCAs are those that the profile has named before, the oldest first. Some may be deleted.
	FormerCAs []identity.Name `json:"former_cas,omitempty"`
	// ServerCAs are those of FormerCAs from which its servers move last.
	ServerCAs []identity.Name `json:"server_cas,omitempty"`
	// ChallengeKey derives the secrets that TPMs must decrypt. It never leaves the cluster.
	ChallengeKey string `json:"challenge_key"`
	// Order is higher than that of each profile that the cluster had when this one was created.
	// It is 0 for a profile from before release 0.3.0.
	Order uint64 `json:"order,omitempty"`
	// FirstGroups is what Groups was before that release, for the devices from that time. It is nil until the profile is put again.
	FirstGroups []identity.Name `json:"first_groups,omitzero"`

	ordered []string // see [Store.IssueToServer]
}

// Holder is what a profile can write into a device's certificate.
type Holder struct {
	Principal identity.Principal
	ID, Model string
	// HasCertificate means that the device is in use. It is not refused for what release 0.2.0 accepted: a character in its serialNumber,
	// or a common name outside the DNS names that the chain allows.
	HasCertificate bool
}

var placeholder = lazy.Regexp(`\{[^{}]*\}`)

// template returns a device's certificate without its dates.
func (p Profile) template(to Holder, trustDomain string) (template *x509.Certificate, err error) {
	values := map[string]string{"{name}": to.Principal.Name.String(), "{namespace}": p.Namespace.String(), "{id}": to.ID, "{model}": to.Model}
	for _, used := range placeholder().FindAllString(p.Subject, -1) {
		if value, known := values[used]; !known {
			return nil, fmt.Errorf("%w: the subject has %.20q, but can only have {name}, {namespace}, {id} and {model}", signingkey.ErrInput, used)
		} else if value == "" {
			return nil, fmt.Errorf("%w: the profile's subject has %s, but the inventory has none for %s: add it with warder device import", signingkey.ErrInput, used, to.Principal)
		}
	}
	expand := func(key, text string) string {
		text = placeholder().ReplaceAllStringFunc(text, func(used string) string { return values[used] })
		if key == "SERIALNUMBER" && to.HasCertificate {
			return devicecert.EscapeSerialNumber(text)
		}
		return text
	}
	template = &x509.Certificate{
		URIs: []*url.URL{to.Principal.SPIFFE(trustDomain)}, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if template.Subject, err = signingkey.ParseSubject(p.Subject, expand); err != nil {
		return nil, err
	}
	for _, pattern := range p.DNSNames {
		name := strings.NewReplacer("{name}", values["{name}"], "{namespace}", values["{namespace}"]).Replace(pattern)
		if _, err := netip.ParseAddr(name); err == nil {
			return nil, fmt.Errorf("%w: %q is not a DNS name; give an IP address with --ip", signingkey.ErrInput, pattern)
		}
		if !pki.IsHostName(name) {
			return nil, fmt.Errorf("%w: %q is not a DNS name in lower case; it can contain {name} and {namespace}", signingkey.ErrInput, pattern)
		}
		template.DNSNames = append(template.DNSNames, name)
	}
	for _, address := range p.IPAddresses {
		template.IPAddresses = append(template.IPAddresses, address.AsSlice())
	}
	if p.Server {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	if p.CRLURL != "" {
		template.CRLDistributionPoints = []string{p.CRLURL}
	}
	if len(p.ordered) > 0 {
		limitToServer(template, p.ordered)
	}
	return template, nil
}

// CheckHolder returns an error if the profile cannot describe a device.
func (p Profile) CheckHolder(to Holder) error {
	if p.IsForServices() {
		return ErrForServices
	}
	_, err := p.template(to, "")
	return err
}

func (p Profile) check() error {
	address, err := url.Parse(p.CRLURL)
	switch {
	case p.ListedOnly && len(p.Manufacturers) == 0:
		return fmt.Errorf("%w: the list of devices applies only to manufacturers' certificates, so name a manufacturer", signingkey.ErrInput)
	case len(p.Manufacturers) > 0 && len(p.TPMMakers) > 0:
		return fmt.Errorf("%w: a profile that demands a TPM cannot accept manufacturers' certificates, because EST carries no attestation", signingkey.ErrInput)
	case p.CRLURL != "" && (err != nil || !strings.HasPrefix(address.Scheme, "http") || address.Host == "" || address.String() != p.CRLURL):
		return fmt.Errorf("%w: the address of the revocation list must be an HTTP URL in ASCII", signingkey.ErrInput)
	case p.IsForServices():
		return p.checkForServices()
	}
	return p.CheckHolder(p.example())
}

func (p Profile) example() Holder {
	return Holder{Principal: identity.Principal{Kind: identity.Device, Namespace: p.Namespace, Name: identity.MustName("x")}, ID: "xx", Model: "xx"}
}

// Pool returns stored certificates as a pool.
func Pool(certificates [][]byte) *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(pki.EncodePEM(certificates...))
	return pool
}

func profileKey(namespace, name identity.Name) kv.Key {
	return kv.K(profilePrefix, namespace.String(), name.String())
}

// PutProfile creates or replaces a profile. With moveServersNow, its former CAs issue no more certificates: see [GetIssuingProfile].
// skipsExample leaves out [Store.checkExample].
func (s *Store) PutProfile(ctx context.Context, p Profile, moveServersNow, skipsExample bool) error {
	if err := p.check(); err != nil {
		return err
	}
	return kvwrite.Update(ctx, s.db, func(tx *kv.Tx) error {
		if err := requireKind(tx, p.IsForServices()); err != nil {
			return err
		}
		issuer, err := Get(tx, p.Namespace, p.CA)
		if err != nil {
			return err
		}
		if err := p.checkIssuer(issuer); err != nil {
			return err
		}
		if err := p.checkACME(); err != nil {
			return err
		}
		old, err := GetProfile(tx, p.Namespace, p.Name)
		if errors.Is(err, ErrNoProfile) {
			old, err = newProfile(tx, p.Namespace)
		} else if err == nil {
			if old.IsForServices() != p.IsForServices() {
				return errOtherKind
			}
			if err := old.checkKeepsRoot(tx, issuer); err != nil && !moveServersNow {
				return err
			}
			p.inherit(old)
			err = p.noteTrust(tx, old, moveServersNow || p.IsForServices(), s.clock())
		}
		if err != nil {
			return err
		}
		if !skipsExample {
			if err := s.checkExample(issuer, p, old); err != nil {
				return err
			}
		}
		if old.CA != p.CA {
			backup.Request(tx)
		}
		p.ChallengeKey, p.Order, p.FirstGroups = old.ChallengeKey, old.Order, old.FirstGroups
		if p.FirstGroups == nil {
			p.FirstGroups = append([]identity.Name{}, old.Groups...)
		}
		return p.put(tx)
	})
}

func (p Profile) put(tx *kv.Tx) error { return kvjson.Put(tx, profileKey(p.Namespace, p.Name), p) }

// newProfile returns the fields that a new profile gets and then keeps.
func newProfile(tx *kv.Tx, namespace identity.Name) (Profile, error) {
	all, err := ListProfiles(tx, identity.Name{})
	p, count := Profile{ChallengeKey: rand.Text()}, 0
	for _, other := range all {
		if other.Namespace == namespace {
			count++
		}
		p.Order = max(p.Order, other.Order+1)
	}
	if count >= maxProfiles {
		return p, ErrTooMany
	}
	return p, err
}

// OldestProfile returns the oldest profile for devices of all namespaces. found is false if there is none, or if it is unknown which one
// is the oldest.
func OldestProfile(tx *kv.Tx) (oldest Profile, found bool, err error) {
	all, err := ListDeviceProfiles(tx, identity.Name{})
	slices.SortFunc(all, func(a, b Profile) int { return cmp.Compare(a.Order, b.Order) })
	if len(all) == 0 || len(all) > 1 && all[0].Order == all[1].Order {
		return oldest, false, err
	}
	return all[0], true, err
}

// DeleteProfile deletes a profile. checkUnused runs in the same transaction.
func (s *Store) DeleteProfile(ctx context.Context, namespace, name identity.Name, checkUnused func(*kv.Tx) error) error {
	return kvwrite.Update(ctx, s.db, func(tx *kv.Tx) error {
		if _, err := GetProfile(tx, namespace, name); err != nil {
			return err
		}
		tx.Delete(profileKey(namespace, name))
		return checkUnused(tx)
	})
}

// GetProfile returns a profile, or [ErrNoProfile].
func GetProfile(tx *kv.Tx, namespace, name identity.Name) (Profile, error) {
	return kvread.Require[Profile](tx, profileKey(namespace, name), fmt.Errorf("%w: %s/%s", ErrNoProfile, namespace, name))
}

// ListProfiles returns the profiles of a namespace, or of all if it is zero.
func ListProfiles(tx *kv.Tx, namespace identity.Name) ([]Profile, error) {
	return kvjson.List[Profile](tx, below(profilePrefix, namespace))
}

// ListDeviceProfiles is [ListProfiles] without those for services.
func ListDeviceProfiles(tx *kv.Tx, namespace identity.Name) ([]Profile, error) {
	all, err := ListProfiles(tx, namespace)
	return slices.DeleteFunc(all, Profile.IsForServices), err
}

// FindRevocations reports the profiles that were changed or deleted between two states. The earlier one may admit more devices.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K(profilePrefix), later, func(item kv.Item, _ []byte) error {
		report("device profile "+strings.Join(item.Key.Parts()[1:], "/"), "was changed or deleted")
		return nil
	})
}

// ProfileIDs returns all profiles as policies name them.
func ProfileIDs(tx *kv.Tx) ([]string, error) { return kvread.IDs(tx, profilePrefix) }
