package ca

import (
	"bytes"
	"crypto/x509"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// Absence returns how long the certificates with which a device verifies the nodes must last. A device can stay away until its profile
// allows no more renewal. The client of release 0.2.0 then needs one more lifetime, because its late renewal fetches none.
func (p Profile) Absence() time.Duration {
	const longest = 50 * 365 * day // the sum of the largest settings would overflow
	return 2*min(p.Lifetime, longest) + min(p.RenewAfterExpiry, longest)
}

// inherit notes the CAs that a profile has had, when it replaces old.
func (p *Profile) inherit(old Profile) {
	former := slices.DeleteFunc(append(slices.Clone(old.FormerCAs), old.CA), func(name identity.Name) bool { return name == p.CA })
	p.FormerCAs = former[max(0, len(former)-maxCAs):]
}

// HasNamed reports whether a CA is the profile's, or one of its former CAs.
func (p Profile) HasNamed(name identity.Name) bool {
	return p.CA == name || slices.Contains(p.FormerCAs, name)
}

// forgetName removes a deleted CA from the profiles' former ones, because a new CA takes its name.
func forgetName(tx *kv.Tx, namespace, name identity.Name) error {
	profiles, err := ListProfiles(tx, namespace)
	for _, p := range profiles {
		if at := slices.Index(p.FormerCAs, name); at >= 0 {
			p.FormerCAs = slices.Delete(p.FormerCAs, at, at+1)
			p.ServerCAs = slices.DeleteFunc(p.ServerCAs, func(other identity.Name) bool { return other == name })
			err = errors.Join(err, p.put(tx))
		}
	}
	return err
}

// Issuers returns the chain of the profile's CA, and then those of its former CAs that still exist and are valid. Devices that have not
// renewed yet have certificates from those. The former CAs from which the CA's servers can have certificates come last.
func (p Profile) Issuers(tx *kv.Tx, now time.Time) ([][]byte, error) {
	current, err := Get(tx, p.Namespace, p.CA)
	if err == nil {
		_, err = current.Certificate()
	}
	if err != nil {
		return nil, err
	}
	former, err := usable(tx, p.Namespace, p.FormerCAs, now)
	ofServers, serversErr := formerCAsOfServers(tx, current, now)
	all := current.Chain
	for _, ca := range append(former, ofServers...) {
		for _, der := range ca.Chain {
			if !slices.ContainsFunc(all, func(other []byte) bool { return bytes.Equal(other, der) }) {
				all = append(all, der)
			}
		}
	}
	return all, errors.Join(err, serversErr)
}

// WithSuccessors returns a CA unless it is deleted, and the valid CAs to which its profiles have moved.
func WithSuccessors(tx *kv.Tx, namespace, name identity.Name, now time.Time) ([]CA, error) {
	later, err := successors(tx, namespace, name, now)
	if err != nil {
		return nil, err
	}
	first, err := Get(tx, namespace, name)
	if errors.Is(err, ErrNoCA) && len(later) > 0 {
		return later, nil
	}
	return append([]CA{first}, later...), err
}

// successors returns none while a profile names the CA, because an operator may have moved the others to shut their devices out.
func successors(tx *kv.Tx, namespace, name identity.Name, now time.Time) ([]CA, error) {
	profiles, err := ListProfiles(tx, namespace)
	if err != nil || slices.ContainsFunc(profiles, func(p Profile) bool { return p.CA == name }) {
		return nil, err
	}
	var names []identity.Name
	for _, p := range profiles {
		if at := slices.Index(p.FormerCAs, name); at >= 0 {
			names = append(append(names, p.FormerCAs[at+1:]...), p.CA)
		}
	}
	return usable(tx, namespace, names, now)
}

// usable returns the CAs with these names whose whole chain is valid.
func usable(tx *kv.Tx, namespace identity.Name, names []identity.Name, now time.Time) ([]CA, error) {
	if len(names) == 0 {
		return nil, nil
	}
	all, err := List(tx, namespace)
	all = slices.DeleteFunc(all, func(ca CA) bool { return !slices.Contains(names, ca.Name) || !firstEnd(ca.Chain).After(now) })
	slices.SortFunc(all, func(a, b CA) int { return slices.Index(names, a.Name) - slices.Index(names, b.Name) })
	return all, err
}

// firstEnd returns when the first of some stored certificates ends, or the zero time if there is none.
func firstEnd(certificates [][]byte) (end time.Time) {
	for _, der := range certificates {
		if one, err := x509.ParseCertificate(der); err == nil && (end.IsZero() || one.NotAfter.Before(end)) {
			end = one.NotAfter
		}
	}
	return end
}
