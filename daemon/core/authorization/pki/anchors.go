package pki

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"
	"time"
)

// MaxAbsence is the longest time without contact after which a device can still verify a node. By itself, the cluster rotates its CA
// three times in it.
const MaxAbsence = usualCrossCertificates * (RootTTL - RotateBefore)

// Anchors returns the CA certificates, in DER, with which a device can verify the nodes after it has been away for the given time.
// The current CA is first.
//
// That CA's own certificate has at least RotateBefore left. For a longer absence, Anchors returns a second self-signed certificate with
// the same name and key, which ends later by that time. It is the same in every call. It has no path length: that of a CA from before
// release 0.4.0 allows only three rotations.
func (a *Authority) Anchors(ctx context.Context, absence time.Duration) ([][]byte, error) {
	s, err := a.load(ctx)
	if err != nil {
		return nil, err
	}
	anchors := [][]byte{s.ca.certificate.Raw}
	if absence > RotateBefore {
		if anchors[0], err = s.ca.extended(min(absence, MaxAbsence)); err != nil {
			return nil, err
		}
	}
	if s.old != nil && a.clock().Before(s.old.NotAfter) { // libest refuses all certificates if one has expired
		anchors = append(anchors, s.old.Raw)
	}
	return anchors, nil
}

func (c *CA) extended(by time.Duration) ([]byte, error) {
	template := *c.certificate
	template.NotAfter, template.MaxPathLen, template.MaxPathLenZero = template.NotAfter.Add(by), -1, false
	serial := sha256.Sum256(fmt.Append(nil, c.certificate.SerialNumber, template.NotAfter.Unix(), template.MaxPathLen))
	template.SerialNumber = new(big.Int).SetBytes(serial[:16])
	der, err := x509.CreateCertificate(nil, &template, &template, c.key.Public(), c.key) // without randomness, ECDSA follows RFC 6979
	if err != nil {
		return nil, fmt.Errorf("extend the CA's certificate: %w", err)
	}
	return der, nil
}

// NextFormerEnd returns when the next certificate of a replaced CA ends, or the zero time. A client that knows only this certificate
// cannot verify the nodes after that.
func (a *Authority) NextFormerEnd(ctx context.Context) (time.Time, error) {
	s, err := a.load(ctx)
	if err != nil || s.ca.generation == 0 {
		return time.Time{}, err
	}
	ends := []time.Time{IssuedAt(s.ca.certificate).Add(RootTTL)} // every CA keeps the first one's NotBefore
	for _, der := range s.ca.cross {
		cross, err := x509.ParseCertificate(der)
		if err != nil {
			return time.Time{}, fmt.Errorf("parse a cross-certificate: %w", err)
		}
		// A cross-certificate ends MaxAbsence after its issuer. Before release 0.3.0, it ended with its subject.
		ends = append(ends, cross.NotAfter.Add(-MaxAbsence), cross.NotAfter)
	}
	ends = slices.DeleteFunc(ends, func(end time.Time) bool { return end.Before(a.clock()) || end.Equal(s.ca.certificate.NotAfter) })
	if len(ends) == 0 {
		return time.Time{}, nil
	}
	return slices.MinFunc(ends, time.Time.Compare), nil
}
