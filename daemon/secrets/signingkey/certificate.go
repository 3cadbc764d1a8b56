package signingkey

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strconv"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/internal/devicecert"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var errCertified = problem.Public(problem.AlreadyExists, "the key has a certificate, and verifiers that trust it would refuse another",
	problem.Hint("print it with warder key show KEY --pem, or give --replace"))

const certificatePrefix = "key-certificate"

func certificateKey(key Key, version uint32) kv.Key {
	return kv.K(certificatePrefix, key.Namespace.String(), key.Name.String(), fmt.Sprint(version))
}

// Certificate returns the code-signing certificate of a key's version with its issuers, in PEM. It is empty if there is none.
func (k *Keys) Certificate(ctx context.Context, key Key, version uint32) (string, error) {
	chain, _, err := kvread.Find[string](ctx, k.db, certificateKey(key, version))
	return chain, err
}

// Certified is a key with the certificate of its version Chosen, and that certificate's issuers.
type Certified struct {
	Key
	Chain []*x509.Certificate
}

// ListCertified returns the versions that have a certificate and can still sign, in all namespaces.
func (k *Keys) ListCertified(tx *kv.Tx) (all []Certified, _ error) {
	for item, err := range tx.Scan(kv.K(certificatePrefix)) {
		if err != nil {
			return nil, err
		}
		one, err := k.readCertified(tx, item)
		if err != nil && !errors.Is(err, keystore.ErrNotFound) {
			return nil, err
		}
		if _, err := one.Signing(); err == nil {
			all = append(all, one)
		}
	}
	return all, nil
}

func (k *Keys) readCertified(tx *kv.Tx, item kv.Item) (one Certified, err error) {
	parts := item.Key.Parts()
	namespace, namespaceErr := identity.ParseName(parts[1])
	name, nameErr := identity.ParseName(parts[2])
	version, versionErr := strconv.ParseUint(parts[3], 10, 32)
	text, textErr := kvjson.Decode[string](item.Value)
	if err := errors.Join(namespaceErr, nameErr, versionErr, textErr); err != nil {
		return one, err
	}
	if one.Key, err = k.Read(tx, namespace, name); err != nil {
		return one, err
	}
	one.Chosen = uint32(version)
	one.Chain, err = ParseCertificates("the chain", text)
	return one, err
}

// SelfSign returns a certificate for the version that signs, or a request for one, in PEM. template gives its subject, dates and extended usage.
func (k *Keys) SelfSign(ctx context.Context, key Key, template *x509.Certificate, isRequest bool, record *Signed) (string, error) {
	signer, err := k.Signer(ctx, key, record)
	if err != nil {
		return "", err
	}
	template.SignatureAlgorithm, template.KeyUsage, template.BasicConstraintsValid = key.Spec.Scheme().X509, x509.KeyUsageDigitalSignature, true
	if isRequest {
		request := &x509.CertificateRequest{
			Subject: devicecert.WithUTF8Strings(template.Subject), SignatureAlgorithm: template.SignatureAlgorithm,
		}
		der, err := x509.CreateCertificateRequest(rand.Reader, request, signer)
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})), err
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, signer.Public(), signer)
	return string(pki.EncodePEM(der)), err
}

// StoreCertificate stores the certificate of the version that signs with its issuers, and returns them in that order.
func (k *Keys) StoreCertificate(ctx context.Context, key Key, text string, replace bool) (string, error) {
	version, err := key.Signing()
	if err != nil {
		return "", err
	}
	chain, err := ChainOf(version.Public, text)
	if err != nil {
		return "", err
	}
	text = string(pki.EncodePEM(DER(chain)...))
	return text, k.db.Update(ctx, func(tx *kv.Tx) error {
		var old string
		found, err := kvjson.Find(tx, certificateKey(key, version.Number), &old)
		if err != nil {
			return err
		}
		if found && old != text && !replace {
			return errCertified
		}
		return kvjson.Put(tx, certificateKey(key, version.Number), text)
	})
}
