// Package signedtime lets a device without a clock learn the time. Such a device cannot verify a node's certificate. So it connects without
// verifying, sends a random nonce to [Path], and checks the answer with the cluster's CA certificate.
package signedtime

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"
	"strconv"
	"time"
)

// Path is followed by the nonce: 16 to 64 letters and digits.
const Path = "/time/"

// Answer is a node's answer, in JSON.
type Answer struct {
	Time int64 `json:"time"` // in Unix seconds
	// Signature is ECDSA with SHA-256 of the [Message], in ASN.1 DER, by the key of the cluster's current CA.
	Signature []byte `json:"signature"`
	// Chain has the cross-certificates that lead from that CA to earlier ones, in PEM. It is empty until the CA is rotated.
	Chain string `json:"chain,omitempty"`
}

// Message returns what the CA signs. No certificate begins like it.
func Message(nonce string, seconds int64) []byte {
	return []byte("warder-time-v1 " + nonce + " " + strconv.FormatInt(seconds, 10))
}

// Verify returns the time of the answer to a nonce. roots are the cluster's CA certificates in PEM.
func (a Answer) Verify(nonce string, roots []byte) (time.Time, error) {
	trusted := parse(roots)
	for _, cross := range slices.Backward(parse([]byte(a.Chain))) {
		if cross.IsCA && slices.ContainsFunc(trusted, func(issuer *x509.Certificate) bool { return cross.CheckSignatureFrom(issuer) == nil }) {
			trusted = append(trusted, cross)
		}
	}
	for _, authority := range trusted {
		if authority.CheckSignature(x509.ECDSAWithSHA256, Message(nonce, a.Time), a.Signature) == nil {
			return time.Unix(a.Time, 0).UTC(), nil
		}
	}
	return time.Time{}, errors.New("the cluster's CA has not signed this time for this nonce")
}

// parse skips invalid blocks, and stops after more certificates than any cluster has.
func parse(text []byte) (all []*x509.Certificate) {
	for block, rest := pem.Decode(text); block != nil && len(all) < 32; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, certificate)
		}
	}
	return all
}
