package ca

import (
	"bytes"
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/product"
	"warder/daemon/devices/hostname"
	"warder/daemon/secrets/signingkey"
	"warder/internal/durationtext"
	"warder/internal/version"
	"warder/keystore/kv"
)

// Errors about profiles for services.
var (
	ErrNotAllowed = problem.Public(problem.InvalidArgument, "the profile does not allow this certificate",
		problem.Hint("see what it allows with: warder device profile show"))
	ErrForDevices = problem.Public(problem.InvalidArgument, "the profile is for devices",
		problem.Hint("create one for services with: warder device profile put NAME --issuer CA --allow-dns PATTERN"))
	ErrForServices = problem.Public(problem.InvalidArgument, "the profile is for services, so no device can have it",
		problem.Hint("use warder cert issue, or another profile"))
	errClientAtDeviceCA = problem.Public(problem.InvalidArgument, "a client's certificate from a CA for devices could pose as a device",
		problem.Hint("use a CA from: warder device ca create NAME --services"))
	errDeviceAtServiceCA = problem.Public(problem.InvalidArgument, "a CA for services takes no profile for devices",
		problem.Hint("add --allow-dns or --allow-ip, or name another CA"))
	errOtherRoot = problem.Public(problem.IllegalState, "the services' peers would refuse certificates under another root",
		problem.Hint("give every peer both roots, from warder device ca show --pem; then add --servers-now"))
	errOtherKind = problem.Public(problem.IllegalState, "a profile cannot change between devices and services",
		problem.Hint("choose another name, or delete the profile first"))
)

// ServiceRules say which certificates a profile allows for services. See warder.v1.ServiceRules for its fields.
type ServiceRules struct {
	DNS             []string       `json:"dns,omitempty"`
	Wildcards       bool           `json:"wildcards,omitempty"`
	Networks        []netip.Prefix `json:"networks,omitempty"`
	Client          bool           `json:"client,omitempty"`
	DefaultLifetime time.Duration  `json:"default_lifetime,omitempty"`
}

// IsForServices reports whether callers ask for the profile's certificates by name. No device has such a profile.
func (p Profile) IsForServices() bool { return p.Services != nil }

// checkForServices returns an error if the settings of a profile for services make no sense.
func (p Profile) checkForServices() error {
	rules := p.Services
	ofDevices := []bool{
		len(p.DNSNames) > 0, len(p.IPAddresses) > 0, len(p.Groups) > 0, len(p.Manufacturers) > 0, len(p.TPMMakers) > 0,
		p.RenewAfterExpiry != 0, p.ACME,
	}
	switch {
	case slices.Contains(ofDevices, true):
		return fmt.Errorf("%w: a profile for services has no fixed names, groups, makers, late renewal or ACME", signingkey.ErrInput)
	case len(rules.DNS)+len(rules.Networks) == 0:
		return fmt.Errorf("%w: a profile for services must allow a DNS name or a network", signingkey.ErrInput)
	case !p.Server && !rules.Client:
		return fmt.Errorf("%w: a profile for services needs server, client or both", signingkey.ErrInput)
	case rules.DefaultLifetime > p.Lifetime:
		return fmt.Errorf("%w: the default lifetime is longer than the profile's lifetime", signingkey.ErrInput)
	case strings.Contains(p.Subject, "{id}") || strings.Contains(p.Subject, "{model}"):
		return fmt.Errorf("%w: the subject of a profile for services cannot have {id} or {model}", signingkey.ErrInput)
	}
	for _, pattern := range rules.DNS {
		if !pki.IsHostName(strings.NewReplacer("*", "x", "{name}", "x").Replace(pattern)) {
			return fmt.Errorf("%w: %q is not a DNS name in lower case; it can contain * and {name}", signingkey.ErrInput, pattern)
		}
	}
	_, err := p.template(p.example(), "")
	return err
}

// checkIssuer returns an error unless the profile is of a kind that a CA takes.
func (p Profile) checkIssuer(issuer CA) error {
	if !p.IsForServices() && issuer.ForServices {
		return errDeviceAtServiceCA
	}
	if p.IsForServices() && p.Services.Client && !issuer.ForServices {
		return errClientAtDeviceCA
	}
	return nil
}

// checkKeepsRoot refuses a CA with another root for a profile for services. Warder cannot see when their peers have learnt that root.
func (p Profile) checkKeepsRoot(tx *kv.Tx, next CA) error {
	if !p.IsForServices() {
		return nil
	}
	present, err := Get(tx, p.Namespace, p.CA)
	if err == nil && !bytes.Equal(present.root(), next.root()) {
		return errOtherRoot
	}
	return err
}

// requireKind returns an error unless the cluster can store a CA or a profile for services, or else one for devices.
func requireKind(tx *kv.Tx, isForServices bool) error {
	if isForServices {
		return upgrade.Require(tx, version.Release0100, "a CA or a profile for services")
	}
	return product.Require(tx, product.Devices)
}

// CheckNames returns an error unless the profile lets a caller have all the names, which package hostname has parsed.
func (p Profile) CheckNames(caller identity.Principal, names []string) error {
	if !p.IsForServices() {
		return ErrForDevices
	}
	for _, name := range names {
		if !p.allows(caller, name) {
			return fmt.Errorf("%w: %s is not among the names of %s/%s", ErrNotAllowed, name, p.Namespace, p.Name)
		}
	}
	return nil
}

// allows matches a wildcard as text. Only a star in the pattern can match its star, and that star then matches any label too.
func (p Profile) allows(caller identity.Principal, name string) bool {
	if address, err := netip.ParseAddr(name); err == nil {
		return slices.ContainsFunc(p.Services.Networks, func(network netip.Prefix) bool { return network.Contains(address) })
	}
	if hostname.IsWildcard(name) && !p.Services.Wildcards {
		return false
	}
	return slices.ContainsFunc(p.Services.DNS, func(pattern string) bool {
		if caller.Kind == identity.Workload && caller.Namespace == p.Namespace { // for others, the braces stay and match no name
			pattern = strings.ReplaceAll(pattern, "{name}", caller.Name.String())
		}
		matches, _ := path.Match(pattern, name) // a stored pattern has no special character except the star
		return matches
	})
}

// LifetimeFor returns the lifetime of a service's certificate. requested is 0 for the default. If the profile allows no such lifetime,
// the result is the longest one, with an error.
func (p Profile) LifetimeFor(requested time.Duration) (time.Duration, error) {
	if !p.IsForServices() {
		return requested, ErrForDevices
	}
	if requested > p.Lifetime {
		return p.Lifetime, fmt.Errorf("%w: the longest lifetime is %s", ErrNotAllowed, durationtext.Format(p.Lifetime))
	}
	return cmp.Or(requested, p.Services.DefaultLifetime, p.Lifetime), nil
}
