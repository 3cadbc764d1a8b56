package fleet

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/daemon/secrets/signingkey"
	"warder/internal/devicecert"
	"warder/keystore/kv"
)

// maxCertificates is how many valid certificates a device can have. A further renewal revokes the oldest.
const maxCertificates = 8

// The errors about certificates that devices present.
var (
	ErrManufacturer = problem.Public(problem.Unauthenticated, "the request has no enrolment token, and no valid certificate from a manufacturer that the profile names")
	ErrExpired      = problem.Public(problem.CertificateExpired, "the device's certificate has expired", problem.Hint("ask an operator for a new enrolment token: warder device token NAME"))
	ErrTooOften     = problem.Public(problem.LimitReached, "the device has renewed with new keys too often", problem.Hint("renew later, or keep the key"))
)

// Identify verifies a manufacturer's certificate with its issuers. The application's ID is the subject's serialNumber or else
// its common name (IEEE 802.1AR, section 8.6). Its device is the one that has or will get this ID.
func (s *Store) Identify(ctx context.Context, profile ca.Profile, chain []*x509.Certificate) (Application, error) {
	leaf := *chain[0]
	leaf.UnhandledCriticalExtensions = nil // such as a hardwareModuleName
	options := x509.VerifyOptions{
		Roots: ca.Pool(profile.Manufacturers), Intermediates: ca.Pool(signingkey.DER(chain[1:])), CurrentTime: s.cfg.Clock(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	paths, err := leaf.Verify(options)
	if err != nil || leaf.IsCA {
		return Application{}, ErrManufacturer
	}
	// A manufacturer's root may also have signed a CA for services.
	isOfService, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (bool, error) { return ca.IsOfServiceCA(tx, paths[0]) })
	if err != nil {
		return Application{}, err
	}
	if isOfService {
		return Application{}, ErrManufacturer
	}
	id := cmp.Or(leaf.Subject.SerialNumber, leaf.Subject.CommonName)
	if id == "" || checkText("ID", id, maxText) != nil {
		return Application{}, fmt.Errorf("%w: its subject needs a serialNumber or common name of at most %d characters", ErrManufacturer, maxText)
	}
	name, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (identity.Name, error) { return nameForID(tx, profile.Namespace, id) })
	maker := devicecert.Fingerprint(paths[0][len(paths[0])-1])
	return Application{Device: Principal(profile.Namespace, name), ID: id, Maker: maker, Profile: profile.Name}, err
}

// has reports whether the certificate is one of the device's that is not revoked.
func (e *Entry) has(leaf *x509.Certificate) bool {
	hash := sha256.Sum256(leaf.Raw)
	return slices.ContainsFunc(e.Certificates, func(c certificate) bool { return bytes.Equal(c.Hash, hash[:]) })
}

// Recognize reports whether a CA of the device's namespace has issued the certificate, and whether it was revoked. It ignores its dates.
func (s *Store) Recognize(ctx context.Context, p identity.Principal, leaf *x509.Certificate) (issued, revoked bool, err error) {
	err = s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		r, err := read(tx, p)
		if issued = r.has(leaf); err != nil || issued {
			return err
		}
		issued, err = r.recoverLost(tx, leaf)
		revoked = issued && !r.has(leaf)
		return err
	})
	return issued, revoked, err
}

// CheckRenewal returns the error that [Store.Renew] would return now, and changes nothing.
func (s *Store) CheckRenewal(ctx context.Context, p identity.Principal, presented *x509.Certificate, csr []byte) error {
	key, err := pki.RequestedKey(csr)
	if err == nil {
		_, err = kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (plan, error) { return s.planRenewal(tx, p, presented, key) })
	}
	return err
}

func (s *Store) planRenewal(tx *kv.Tx, of identity.Principal, presented *x509.Certificate, key registry.KeyHash) (p plan, err error) {
	if p.record, err = read(tx, of); err != nil {
		return p, err
	}
	isLost := !p.has(presented)
	if isLost {
		if _, err := p.recoverLost(tx, presented); err != nil {
			return p, err
		}
	}
	if !p.has(presented) || p.isSuspended() {
		return p, fmt.Errorf("%w: %s is suspended, or its certificate is revoked", ErrNotAdmitted, of)
	}
	if p.awaitsImport() {
		return p, fmt.Errorf("%w: a restore has lost the profile of %s; give it one with warder device import", ErrNotAdmitted, of)
	}
	now, serial := s.cfg.Clock(), presented.SerialNumber.Text(16)
	if p.profile, err = ca.GetIssuingProfile(tx, of.Namespace, p.Profile, now); err != nil {
		return p, err
	}
	late, isFull := now.Sub(presented.NotAfter), len(p.validCertificates(now)) >= maxCertificates
	// Without this pause, a device that renews in a loop would fill the revocation list.
	mustWait := isFull && now.Sub(p.Latest.Time).Abs() < p.profile.Lifetime/maxCertificates
	hasBegun := p.Latest.Time.Sub(now) <= pki.Backdate // otherwise a clock was ahead when it was issued
	latestIsValid := hasBegun && p.Certificates[len(p.Certificates)-1].NotAfter.After(now)
	switch p.isRepeat = p.Latest.Key == key && latestIsValid && (p.Latest.Renews == serial || mustWait && late <= 0); {
	case late > p.profile.RenewAfterExpiry:
		return p, fmt.Errorf("%w, and its profile allows no renewal this late", ErrExpired)
	case p.isRepeat:
		return p, nil
	case late > 0 && !isLost && serial != p.Latest.Serial && serial != p.Latest.Renews: // the latest one may never have arrived
		return p, fmt.Errorf("%w, and is not its latest one", ErrExpired)
	case len(p.profile.TPMMakers) > 0 && key != p.AttestedKey:
		return p, fmt.Errorf("%w: the profile demands a TPM, so a renewal must keep the key that a TPM attested at enrolment", ErrNotAdmitted)
	case mustWait:
		return p, ErrTooOften
	}
	return p, nil
}

func (e *Entry) validCertificates(now time.Time) []certificate {
	return slices.DeleteFunc(slices.Clone(e.Certificates), func(c certificate) bool { return now.After(c.NotAfter) })
}

// Renew issues a new certificate by the device's profile. The caller has checked that the device holds the key of the presented certificate.
// That certificate may have expired, if the profile allows it and the device has not renewed a later one.
func (s *Store) Renew(ctx context.Context, of identity.Principal, presented *x509.Certificate, csr []byte) (pki.Certificate, error) {
	public, key, err := pki.VerifyCSR(csr)
	if err != nil {
		return pki.Certificate{}, err
	}
	planned, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (plan, error) { return s.planRenewal(tx, of, presented, key) })
	if err != nil {
		return pki.Certificate{}, err
	} else if planned.isRepeat {
		return pki.ParseIssued(planned.Latest.Chain)
	}
	holder := planned.holder()
	holder.HasCertificate = true // also if a restore has lost the enrolment
	issued, err := s.cfg.CAs.Issue(ctx, planned.profile, holder, public)
	if err != nil {
		return issued, err
	}
	var chain [][]byte
	err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		p, err := s.planRenewal(tx, of, presented, key)
		if chain = p.Latest.Chain; err != nil || p.isRepeat {
			return err
		}
		chain = issued.Chain
		return s.storeRenewal(tx, p.record, planned.profile, issued, presented.SerialNumber.Text(16))
	})
	if err != nil {
		return pki.Certificate{}, err
	}
	_ = s.cfg.Identities.Reload(ctx) // so that this node knows the key at once; after an error, the registry reloads by itself
	return pki.ParseIssued(chain)
}

// storeRenewal keeps the presented certificate in the entry even if it has expired, because the device may repeat its request.
func (s *Store) storeRenewal(tx *kv.Tx, r record, profile ca.Profile, issued pki.Certificate, renews string) error {
	now, steady := s.cfg.Clock(), s.cfg.SteadyClock()
	r.Certificates = slices.DeleteFunc(r.Certificates, func(c certificate) bool { return steady.After(c.NotAfter) && c.Serial != renews })
	if len(r.Certificates) >= maxCertificates {
		oldest := slices.IndexFunc(r.Certificates, func(c certificate) bool { return c.Serial != renews })
		if err := ca.Revoke(tx, r.Principal.Namespace, r.Certificates[oldest].Issued, ca.Superseded, now); err != nil {
			return err
		}
		r.Certificates = slices.Delete(r.Certificates, oldest, oldest+1)
	}
	r.add(profile, issued, renews)
	before, err := r.groupsFromProfile(tx)
	if err != nil {
		return err
	}
	r.ProfileGroups = storableGroups(profile)
	if !r.registered { // a restore has lost the enrolment
		r.Generation++
		_, err := s.cfg.Identities.CreateTx(tx, r.Principal, profile.Groups, registryKey(profile, issued))
		if err != nil {
			return err
		}
		return r.put(tx)
	}
	bind := func(i *registry.Identity) {
		i.BindKey(registryKey(profile, issued), steady)
		i.Groups = followProfile(i.Groups, before, profile.Groups)
	}
	if err := s.cfg.Identities.ChangeTx(tx, r.Principal, bind); err != nil {
		return err
	}
	return r.put(tx)
}
