package fleet

import (
	"context"
	"crypto/x509"
	"slices"

	"warder/daemon/core/base/identity"
	"warder/daemon/devices/ca"
	"warder/internal/devicecert"
	"warder/internal/slicesx"
)

// A maker's CA vouches for a device only when it enrols. So the entry notes that CA, and an operator can find its devices after a leak.

// What can have admitted a device, apart from a maker's CA.
const (
	ByToken   = "token"
	ByUnknown = "unknown"
)

// admittedBy returns "" for a device that has not enrolled, or is revoked.
func (r *record) admittedBy() string {
	if r.AdmittedBy == "" && len(r.known.Keys) > 0 {
		return ByUnknown
	}
	return r.AdmittedBy
}

// vouchers returns what is known to have admitted any hardware that can sign as the device.
func (e *Entry) vouchers() []string {
	if e.AdmittedBy == "" {
		return e.KeptBy
	}
	return slicesx.AppendNew(slices.Clone(e.KeptBy), e.AdmittedBy)
}

func parseMakers(stored [][]byte) (makers []*x509.Certificate) {
	for _, der := range stored {
		if maker, err := x509.ParseCertificate(der); err == nil { // a damaged certificate admits nobody
			makers = append(makers, maker)
		}
	}
	return makers
}

// findMaker returns the fingerprint of the maker that has signed a certificate, or "".
func findMaker(makers [][]byte, der []byte) string {
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return ""
	}
	for _, maker := range parseMakers(makers) {
		if certificate.CheckSignatureFrom(maker) == nil {
			return devicecert.Fingerprint(maker)
		}
	}
	return ""
}

// HasMaker reports whether a profile has the CA of a manufacturer or a TPM maker.
func HasMaker(p ca.Profile, fingerprint string) bool {
	makers := parseMakers(slices.Concat(p.Manufacturers, p.TPMMakers))
	return slices.ContainsFunc(makers, func(maker *x509.Certificate) bool { return devicecert.Fingerprint(maker) == fingerprint })
}

// RemovedMakers returns the CAs of manufacturers and TPM makers that a profile had before a change, and no longer has.
func RemovedMakers(before, after ca.Profile) []*x509.Certificate {
	former := parseMakers(slices.Concat(before.Manufacturers, before.TPMMakers))
	return slices.DeleteFunc(former, func(maker *x509.Certificate) bool { return HasMaker(after, devicecert.Fingerprint(maker)) })
}

// AdmittedBy returns the sorted names of a namespace's devices that a maker's CA, [ByToken] or [ByUnknown] has admitted.
func (s *Store) AdmittedBy(ctx context.Context, namespace identity.Name, voucher string) ([]string, error) {
	if err := s.cfg.Identities.Reload(ctx); err != nil {
		return nil, err
	}
	names, err := s.Names(ctx, namespace, Filter{AdmittedBy: voucher})
	slices.Sort(names)
	return names, err
}
