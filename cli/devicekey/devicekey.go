// Package devicekey uses a caller's private key that cannot be read: one in a TPM 2.0, or in a PKCS#11 token such as a secure element.
package devicekey

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"strings"

	"warder/api/client"
	"warder/internal/usertext"
)

// IsURI reports whether a key's name is a PKCS#11 URI (RFC 7512) instead of a path.
func IsURI(key string) bool { return strings.HasPrefix(key, "pkcs11:") }

// signer is an ECDSA key that is reached anew for each signature, so that other programs can use its hardware meanwhile.
type signer struct {
	public *ecdsa.PublicKey
	sign   func(digest []byte) ([]byte, error)
}

func (s signer) Public() crypto.PublicKey { return s.public }

func (s signer) Sign(_ io.Reader, digest []byte, _ crypto.SignerOpts) ([]byte, error) {
	return s.sign(digest)
}

// Pair reads a certificate chain, and finds its key. key is a file with an ordinary key, a file with a key of the TPM at the path tpm, or a URI.
func Pair(certificate, key, tpm string) (pair *tls.Certificate, err error) {
	var private crypto.Signer
	if IsURI(key) {
		private, err = OpenURI(key)
	} else if text, _ := usertext.ReadFile(key); bytes.Contains(text, []byte(tpmKeyType)) {
		private, err = ParseTPMKey(tpm, text)
	} else {
		return client.CertificateFiles(certificate, key)(context.Background())
	}
	text, readErr := usertext.ReadFile(certificate)
	if err := errors.Join(err, readErr); err != nil {
		return nil, err
	}
	pair = &tls.Certificate{PrivateKey: private}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		pair.Certificate = append(pair.Certificate, block.Bytes)
	}
	if len(pair.Certificate) == 0 {
		return nil, errors.New("the certificate is not in PEM format")
	}
	if pair.Leaf, err = x509.ParseCertificate(pair.Certificate[0]); err == nil && !private.Public().(*ecdsa.PublicKey).Equal(pair.Leaf.PublicKey) {
		err = errors.New("the certificate is for another key")
	}
	return pair, err
}
