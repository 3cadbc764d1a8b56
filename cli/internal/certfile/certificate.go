// Package certfile creates, reads and replaces the files with a client's key and certificates.
package certfile

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"strings"
	"time"

	"warder/api/client"
	"warder/cli/devicekey"
	"warder/cli/internal/failure"
	"warder/internal/durable"
	"warder/internal/usertext"
)

// Replace writes the certificate chain to a temporary file, checks that it matches the key, and renames the file
// to path.
func Replace(file *os.File, path, key, tpm, chain string) error {
	_ = OwnerToKeep(path).give(file) // everybody may read a certificate
	_, err := file.WriteString(chain)
	if err := errors.Join(err, file.Chmod(0o644), file.Sync(), file.Close()); err != nil {
		return failure.New("check the disk; the old certificate is still in place", "write the new certificate: %w", err)
	}
	if _, err := devicekey.Pair(file.Name(), key, tpm); err != nil {
		return failure.New("report this as a bug of the server; the old certificate is still in place", "the new certificate does not match the key: %w", err)
	}
	if err := durable.Rename(file.Name(), path); err != nil {
		return failure.New("check the directory; the old certificate is still in place", "replace certificate: %w", err)
	}
	return nil
}

// CheckOnlyCertificates returns an error if the file also holds something else, such as the key, which a replacement would delete.
func CheckOnlyCertificates(path string) error {
	text, err := usertext.ReadFile(path)
	if err != nil {
		return failure.New("check the file", "certificate: %w", err)
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			return failure.New("store certificate and key in separate files, or renew with --out", "certificate %s cannot be replaced: the file also holds a %s", path, block.Type)
		}
	}
	return nil
}

func Read(path string) (*x509.Certificate, error) {
	text, err := usertext.ReadFile(path)
	if err != nil {
		return nil, failure.New("check the context file", "certificate: %w", err)
	}
	block, rest := pem.Decode(text)
	for block != nil && block.Type != "CERTIFICATE" { // the key can be in the same file
		block, rest = pem.Decode(rest)
	}
	if block == nil {
		return nil, failure.New("check the context file", "certificate %s is not in PEM format", path)
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil, failure.New("check the context file", "certificate %s: %w", path, err)
	}
	return certificate, nil
}

// ReadPair reads a certificate chain and its private key. Both may be in the same file.
func ReadPair(certificate, key string) (*tls.Certificate, error) {
	return client.CertificateFiles(certificate, key)(context.Background())
}

// RenewalDueAt returns the time at which a third of the certificate's validity period is left.
func RenewalDueAt(certificate *x509.Certificate) time.Time {
	return certificate.NotAfter.Add(-ValidityPeriod(certificate) / 3)
}

// ValidityPeriod returns the length of the certificate's validity period.
func ValidityPeriod(certificate *x509.Certificate) time.Duration {
	return certificate.NotAfter.Sub(certificate.NotBefore)
}

func ReadCAPool(path string) (*x509.CertPool, error) {
	text, err := usertext.ReadFile(path)
	if err != nil {
		return nil, failure.New("give the file with the cluster's CA certificate: --ca FILE", "CA certificate: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, failure.New("give the file with the cluster's CA certificate: --ca FILE", "CA certificate: file %s contains no certificate in PEM format", path)
	}
	return pool, nil
}

// Principal returns the principal that a certificate names, as kind:namespace/name. It returns "" if the certificate has no
// SPIFFE ID with the path /ns/<namespace>/<kind>/<name>.
func Principal(certificate *x509.Certificate) string {
	if len(certificate.URIs) != 1 {
		return ""
	}
	parts := strings.Split(certificate.URIs[0].Path, "/")
	if len(parts) != 5 || parts[1] != "ns" {
		return ""
	}
	return parts[3] + ":" + parts[2] + "/" + parts[4]
}

// ParseSerial returns a serial number as the API spells it. text is in hexadecimal, and may have colons or hyphens between its bytes.
func ParseSerial(text string) (serial string, isValid bool) {
	serial = strings.ToLower(strings.NewReplacer(":", "", "-", "").Replace(text))
	return serial, serial != "" && strings.Trim(serial, "0123456789abcdef") == ""
}
