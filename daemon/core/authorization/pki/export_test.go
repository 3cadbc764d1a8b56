package pki

import "crypto/x509"

// Certificate returns the CA's certificate.
func (c *CA) Certificate() *x509.Certificate { return c.certificate }
