package ca

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/problem"
	"warder/internal/devicecert"
	"warder/keystore/kv"
)

// ErrConstraint means that verifiers would refuse a certificate because of its issuers.
var ErrConstraint = problem.Public(problem.IllegalState, "the device CA's chain does not allow this certificate",
	problem.Hint("change the profile, or give the CA another certificate with: warder device ca install"))

// ErrNarrower means that a CA keeps its chain, because a profile needs it.
var ErrNarrower = problem.Public(problem.IllegalState, "the new chain does not allow the certificates of the profile",
	problem.Hint("nothing has changed; get a chain without that constraint, or first change the profile or move it to another CA"))

func (c CA) issuers() (devicecert.Chain, error) {
	if _, err := c.Certificate(); err != nil {
		return nil, err
	}
	return x509.ParseCertificates(slices.Concat(c.Chain...))
}

// NotAfter returns when the first certificate of the CA's chain expires. It is zero if the CA has no certificate yet.
func (c CA) NotAfter() time.Time { return firstEnd(c.Chain) }

// setValidity gives a certificate its lifetime, or what is left of the chain's.
func setValidity(template *x509.Certificate, chain devicecert.Chain, lifetime time.Duration, now time.Time) error {
	first := chain.FirstToEnd()
	if now.After(first.NotAfter) {
		return fmt.Errorf("%w: %q has expired on %s", ErrNotValid, first.Subject, first.NotAfter.Format(time.DateOnly))
	}
	template.NotBefore, template.NotAfter = now.Add(-pki.Backdate), now.Add(min(lifetime, first.NotAfter.Sub(now)))
	return nil
}

var errOutlastsCA = problem.Public(problem.IllegalState, "the certificate would outlast its CA",
	problem.Hint("ask for a shorter lifetime, or give the CA a new certificate with: warder device ca install"))

// try verifies an example of a profile's certificates.
func (s *Store) try(p Profile, chain devicecert.Chain) error {
	if err := setValidity(&x509.Certificate{}, chain, p.Lifetime, s.clock()); err != nil {
		return err
	}
	if p.IsForServices() { // only a request has its names
		return nil
	}
	return chain.Try(devicecert.Profile{
		TrustDomain: s.trustDomain, Namespace: p.Namespace.String(), Subject: p.Subject, DNSNames: p.DNSNames, IPAddresses: p.IPAddresses, Server: p.Server,
	}, s.clock())
}

var errExample = problem.Public(problem.IllegalState, "nothing was stored, because a device named x would not get this certificate",
	problem.Hint("change the profile, or the CA's chain with warder device ca install; to store the profile anyway, add --no-check"))

// checkExample refuses a profile whose certificates the CA's chain forbids or shortens, unless the stored profile old has that fault too.
func (s *Store) checkExample(issuer CA, p, old Profile) error {
	if len(issuer.Chain) == 0 { // [Store.Install] checks the profile
		return nil
	}
	chain, err := issuer.issuers()
	if err != nil {
		return err
	}
	for _, check := range []func(Profile, devicecert.Chain) error{s.try, s.checkDefaultLifetime} {
		hasFaultAlready := old.CA == p.CA && check(old, chain) != nil
		if err := check(p, chain); err != nil && !hasFaultAlready {
			return fmt.Errorf("%w: %s", errExample, err.Error())
		}
	}
	return nil
}

// checkDefaultLifetime checks the lifetime of a request that names none.
func (s *Store) checkDefaultLifetime(p Profile, chain devicecert.Chain) error {
	if p.IsForServices() {
		p.Lifetime = cmp.Or(p.Services.DefaultLifetime, p.Lifetime)
	}
	return s.checkLifetime(p, chain)
}

func (s *Store) checkLifetime(p Profile, chain devicecert.Chain) error {
	if first := chain.FirstToEnd(); first.NotAfter.Sub(s.clock()) < p.Lifetime {
		return fmt.Errorf("%q ends on %s, before the lifetime would", first.Subject, first.NotAfter.Format(time.DateOnly))
	}
	return nil
}

var errShorter = problem.Public(problem.IllegalState, "the new chain would shorten the certificates of the profile",
	problem.Hint("nothing has changed; get a chain that lasts longer, or first lower the lifetime with warder device profile put"))

// checkProfiles refuses a chain that forbids a profile's enrolments or renewals, or shortens its certificates, unless the CA's present
// chain does that too.
func (s *Store) checkProfiles(tx *kv.Tx, ca CA, next devicecert.Chain) error {
	present, err := x509.ParseCertificates(slices.Concat(ca.Chain...))
	if err != nil {
		return err
	}
	isShorter := len(present) == 0 || next.FirstToEnd().NotAfter.Before(ca.NotAfter())
	profiles, err := ListProfiles(tx, ca.Namespace)
	for _, p := range profiles {
		if p.CA != ca.Name {
			continue
		}
		var before error
		if len(present) > 0 {
			before = s.try(p, present)
		}
		after := s.try(p, next)
		stopsRenewals := errors.Is(before, devicecert.ErrCommonName) && !errors.Is(after, devicecert.ErrCommonName)
		if after != nil && (before == nil || stopsRenewals) {
			return fmt.Errorf("%w %s/%s: %w", ErrNarrower, p.Namespace, p.Name, after)
		}
		if err := s.checkLifetime(p, next); err != nil && isShorter {
			return fmt.Errorf("%w %s/%s: %w", errShorter, p.Namespace, p.Name, err)
		}
	}
	return err
}
