package pki

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"strconv"
	"time"
)

// How many cross-certificates follow an issued certificate. A client that has missed more rotations needs a new CA file.
const (
	usualCrossCertificates = 3
	// maxCrossCertificates is for nodes, if operators have rotated the CA more often than the cluster does. mbed TLS verifies no longer chain
	// (MBEDTLS_X509_MAX_INTERMEDIATE_CA), and some clients refuse a handshake with more certificates even if they need none of them.
	maxCrossCertificates = 8
)

// newSuccessor creates the CA that replaces c. c signs a cross-certificate for the new key (RFC 4210, section 4.4.1, "new with old"). With
// it, a client that trusts only c accepts the successor's certificates. The successor signs nothing for c, so c's key is worthless
// to an attacker once c is no longer trusted.
func (c *CA) newSuccessor(now time.Time) (*CA, error) {
	subject, generation := c.certificate.Subject, c.generation+1
	subject.SerialNumber = strconv.FormatUint(generation, 10)
	// The successor keeps c's NotBefore. If a clock that was years ahead caused the rotation, the successor stays valid after that clock is
	// corrected.
	next, err := newRoot(c.trustDomain, subject, c.certificate.NotBefore, now.Add(RootTTL))
	if err != nil {
		return nil, err
	}
	template := *next.certificate
	template.SerialNumber, template.NotAfter = newSerial(), c.certificate.NotAfter.Add(MaxAbsence) // see [Authority.Anchors]
	cross, err := x509.CreateCertificate(rand.Reader, &template, c.certificate, next.key.Public(), c.key)
	if err != nil {
		return nil, fmt.Errorf("create the cross-certificate: %w", err)
	}
	next.generation = generation
	next.cross = append([][]byte{cross}, c.cross[:min(len(c.cross), maxCrossCertificates-1)]...)
	for len(next.cross) > usualCrossCertificates && !isNeeded(next.cross[len(next.cross)-1], now) {
		next.cross = next.cross[:len(next.cross)-1]
	}
	return next, nil
}

// isNeeded reports whether a device may still return that knows only the issuer of a cross-certificate.
func isNeeded(der []byte, now time.Time) bool {
	cross, err := x509.ParseCertificate(der)
	return err == nil && cross.NotAfter.Sub(now) > RotateBefore // the issuer was replaced at least this long before its end
}
