package devicecert

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"
)

// This file checks the chains that an operator installs.

// IsRoot reports whether a certificate has signed itself. Verifiers do not check that signature, so its algorithm may be weak or unknown.
func IsRoot(c *x509.Certificate) bool {
	err := c.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature)
	_, isWeak := errors.AsType[x509.InsecureAlgorithmError](err)
	return bytes.Equal(c.RawSubject, c.RawIssuer) && (err == nil || isWeak || errors.Is(err, x509.ErrUnsupportedAlgorithm))
}

// pssID is the identifier of RSASSA-PSS in DER (RFC 4055, section 3.1).
const pssID = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x0a"

// CheckIssuer returns why a certificate does not count as issued by another, or nil.
func CheckIssuer(c, issuer *x509.Certificate) error {
	err := c.CheckSignatureFrom(issuer)
	_, isWeak := errors.AsType[x509.InsecureAlgorithmError](err)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, x509.ConstraintViolationError{}):
		return fmt.Errorf("%q may not issue certificates: it needs basicConstraints=CA:true, and keyCertSign if it has a keyUsage", issuer.Subject)
	case issuer.PublicKeyAlgorithm == x509.UnknownPublicKeyAlgorithm:
		return fmt.Errorf("the type of key of %q is not supported: use RSA, ECDSA or Ed25519, and no key that is restricted to RSA-PSS", issuer.Subject)
	case isWeak:
		return fmt.Errorf("%q is signed with %s, which is not safe: sign it again with SHA-256", c.Subject, c.SignatureAlgorithm)
	case c.SignatureAlgorithm == x509.UnknownSignatureAlgorithm && bytes.Contains(c.RawTBSCertificate, []byte(pssID)):
		return fmt.Errorf("%q is signed with RSA-PSS, which needs SHA-256, SHA-384 or SHA-512 and a salt as long as the hash: "+
			"sign it again with OpenSSL's -sigopt rsa_pss_saltlen:digest", c.Subject)
	case c.SignatureAlgorithm == x509.UnknownSignatureAlgorithm:
		return fmt.Errorf("%q is signed with an algorithm that is not supported: sign it again with SHA-256", c.Subject)
	}
	return fmt.Errorf("%q is signed by another key than that of the given %q", c.Subject, issuer.Subject)
}

// CheckLinks checks the dates and path lengths of a chain, whose first CA is at the index firstCA.
func (chain Chain) CheckLinks(firstCA int, now time.Time) error {
	for i, link := range chain {
		if now.Before(link.NotBefore) || now.After(link.NotAfter) {
			return fmt.Errorf("%q is valid only from %s to %s", link.Subject, link.NotBefore.Format(time.RFC3339), link.NotAfter.Format(time.RFC3339))
		}
		if link.BasicConstraintsValid && link.MaxPathLen >= 0 && link.MaxPathLen < i-firstCA {
			return fmt.Errorf("the path length of %q allows no further CA", link.Subject)
		}
	}
	return nil
}

// CheckSigner returns why verifiers would refuse firmware from the chain's first certificate. Unless they are configured otherwise,
// RAUC and SWUpdate demand the usage emailProtection or none.
func (chain Chain) CheckSigner(now time.Time) error {
	if usage := chain[0].KeyUsage; usage != 0 && usage&(x509.KeyUsageDigitalSignature|x509.KeyUsageContentCommitment) == 0 {
		return fmt.Errorf("the keyUsage of %q lacks digitalSignature", chain[0].Subject)
	}
	usages := []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning, x509.ExtKeyUsageEmailProtection}
	for i, link := range chain {
		if len(link.ExtKeyUsage)+len(link.UnknownExtKeyUsage) > 0 && (i == 0 || !slices.Contains(link.ExtKeyUsage, x509.ExtKeyUsageAny)) {
			usages = slices.DeleteFunc(usages, func(usage x509.ExtKeyUsage) bool { return !slices.Contains(link.ExtKeyUsage, usage) })
		}
		if len(usages) == 0 {
			return fmt.Errorf("the extendedKeyUsage of %q allows no signing of firmware: the whole chain needs codeSigning, emailProtection or none", link.Subject)
		}
		if err := errors.Join(checkExtensions(link), checkSubjects(link, chain[:i])); err != nil {
			return err
		}
	}
	return chain.CheckLinks(1, now)
}
