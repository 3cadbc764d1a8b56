package fleet

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"slices"

	"warder/daemon/core/pki"
	"warder/daemon/devices/ca"
	"warder/keystore/kv"
)

// recoverLost reports whether a CA of the namespace has issued a certificate that the entry lacks. Usually that certificate was revoked.
// But a restore of a backup also loses the enrolments and renewals after it. recoverLost adds such a certificate to r, and stores nothing.
func (r *record) recoverLost(tx *kv.Tx, leaf *x509.Certificate) (issued bool, err error) {
	cas, err := ca.List(tx, r.Principal.Namespace)
	at := slices.IndexFunc(cas, func(one ca.CA) bool {
		own, err := one.Certificate()
		return err == nil && bytes.Equal(own.RawSubject, leaf.RawIssuer) && leaf.CheckSignatureFrom(own) == nil
	})
	if at < 0 || !r.predates(leaf) {
		return at >= 0, err
	}
	if !r.registered { // the device will get the profile's groups, so an import must not give it the profile of another CA
		profile, err := ca.GetProfile(tx, r.Principal.Namespace, r.Profile)
		if err != nil || profile.CA != cas[at].Name && !slices.Contains(profile.FormerCAs, cas[at].Name) {
			return true, err
		}
	}
	hash := sha256.Sum256(leaf.Raw)
	lost := certificate{Issued: ca.Issued{CA: cas[at].Name, Serial: leaf.SerialNumber.Text(16), NotAfter: leaf.NotAfter}, Hash: hash[:]}
	revoked, err := ca.IsRevoked(tx, r.Principal.Namespace, lost.Issued)
	if err == nil && !revoked {
		r.Certificates = append(r.Certificates, lost)
	}
	return true, err
}

// predates reports whether the entry is older than a certificate. No certificate that the entry has seen revoked passes: a revocation
// empties the entry and raises its generation, and the next enrolment is later than all that it has revoked.
func (r *record) predates(leaf *x509.Certificate) bool {
	if !r.registered {
		return r.Generation == 0 && !r.Profile.IsZero()
	}
	return len(r.Certificates) > 0 && leaf.NotBefore.After(r.Latest.Time.Add(pki.Backdate)) // the nodes' clocks can differ
}
