package fleet

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/devices/ca"
	"warder/keystore/kv"
)

var errMayBeLost = problem.Public(problem.IllegalState, "it may still be in use",
	problem.Hint("wait until then, or until these devices have renewed; revoke those that will never return"))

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
		if err != nil || !profile.HasNamed(cas[at].Name) {
			return true, err
		}
	}
	hash := sha256.Sum256(leaf.Raw)
	lost := certificate{CA: cas[at].Name, Serial: leaf.SerialNumber.Text(16), NotAfter: leaf.NotAfter, Hash: hash[:]}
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

// checkNoneLost returns an error while a device may need the named CA for a certificate that the last restore has lost. Such a certificate
// is unknown until the device renews with it, and only its CA can verify it.
func checkNoneLost(tx *kv.Tx, namespace, name identity.Name, now time.Time) error {
	restored, err := backup.LastRestore(tx)
	if err != nil || restored.IsZero() {
		return err
	}
	profiles, err := ca.ListProfiles(tx, namespace)
	if err != nil {
		return err
	}
	var holder identity.Principal
	var end time.Time
	count := 0
	err = eachEntry(tx, namespace, func(e Entry) error {
		at := slices.IndexFunc(profiles, func(p ca.Profile) bool { return p.Name == e.Profile })
		if at < 0 || e.Revoked || e.Latest.Time.After(restored) || !e.mayHaveUsed(profiles[at], name) {
			return nil
		}
		if last := restored.Add(profiles[at].Lifetime).Add(profiles[at].RenewAfterExpiry); last.After(now) {
			if count++; last.After(end) {
				holder, end = e.Principal, last
			}
		}
		return nil
	})
	if err != nil || count == 0 {
		return err
	}
	return fmt.Errorf("%w: the restore of %s may have lost certificates that need the CA until %s; devices that have not renewed since: %d, such as %s",
		errMayBeLost, restored.Format(time.RFC3339), end.Format(time.RFC3339), count, holder)
}

// mayHaveUsed reports whether the named CA can have issued the device's next certificate after those that the entry has.
func (e *Entry) mayHaveUsed(profile ca.Profile, name identity.Name) bool {
	issuers := append(slices.Clone(profile.FormerCAs), profile.CA) // the oldest first
	if len(e.Certificates) == 0 {
		return slices.Contains(issuers, name)
	}
	latest := e.Certificates[len(e.Certificates)-1].CA
	return latest == name || slices.Index(issuers, name) > slices.Index(issuers, latest)
}
