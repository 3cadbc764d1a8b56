package ca

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/identity"
	"warder/daemon/core/custody/pki"
	"warder/daemon/core/requests/problem"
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

// Review returns warnings about the certificates that a CA would issue now: by one profile, or by all of its profiles if that name is zero.
func (s *Store) Review(ctx context.Context, namespace, name, only identity.Name) (warnings []string) {
	var chain devicecert.Chain
	var profiles []Profile
	err := s.db.View(ctx, func(tx *kv.Tx) error {
		ca, err := Get(tx, namespace, name)
		if err == nil {
			profiles, err = ListProfiles(tx, namespace)
		}
		if err == nil {
			chain, err = ca.issuers()
		}
		return err
	})
	if err != nil { // the CA may wait for its certificate
		return nil
	}
	first := chain.FirstToEnd()
	isShortened := only.IsZero() && first != chain[0]
	for _, p := range profiles {
		if p.CA != name || !only.IsZero() && p.Name != only {
			continue
		}
		isShortened = isShortened || first.NotAfter.Sub(s.clock()) < p.Lifetime
		if err := s.try(p, chain); err != nil {
			warnings = append(warnings, fmt.Sprintf("a device named x would get no certificate by the profile %s: %v", p.Name, err))
		}
	}
	if isShortened {
		warnings = append(warnings, chain.Shortening())
	}
	return warnings
}

// try verifies an example of a profile's certificates.
func (s *Store) try(p Profile, chain devicecert.Chain) error {
	if err := setValidity(&x509.Certificate{}, chain, p.Lifetime, s.clock()); err != nil {
		return err
	}
	return chain.Try(devicecert.Profile{
		TrustDomain: s.trustDomain, Namespace: p.Namespace.String(), Subject: p.Subject, DNSNames: p.DNSNames, IPAddresses: p.IPAddresses, Server: p.Server,
	}, s.clock())
}

// checkProfiles refuses a new chain that would stop enrolments or renewals which the CA's present chain allows.
func (s *Store) checkProfiles(tx *kv.Tx, ca CA, next devicecert.Chain) error {
	if len(ca.Chain) == 0 {
		return nil
	}
	present, err := ca.issuers()
	if err != nil {
		return err
	}
	profiles, err := ListProfiles(tx, ca.Namespace)
	for _, p := range profiles {
		if p.CA != ca.Name {
			continue
		}
		before, after := s.try(p, present), s.try(p, next)
		stopsRenewals := errors.Is(before, devicecert.ErrCommonName) && !errors.Is(after, devicecert.ErrCommonName)
		if after != nil && (before == nil || stopsRenewals) {
			return fmt.Errorf("%w %s/%s: %w", ErrNarrower, p.Namespace, p.Name, after)
		}
	}
	return err
}
