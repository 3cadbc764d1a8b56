package input

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"strings"

	"warder/cli/internal/failure"
	"warder/internal/usertext"
)

// MaxKeyFile is the size of the largest file with keys, certificates or recovery shares.
const MaxKeyFile = 2 << 20

// readBlocks returns the PEM blocks of a file. A file without any counts as one block without a type, in bare Base64 or binary.
func (r *Reader) readBlocks(what, path string) (blocks []*pem.Block, err error) {
	data, err := r.ReadLongFile(what, path, MaxKeyFile)
	text := usertext.Normalize(bytes.Clone(data))
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block)
	}
	if len(blocks) == 0 {
		if decoded, err := base64.StdEncoding.AppendDecode(nil, bytes.Join(bytes.Fields(text), nil)); err == nil {
			data = decoded
		}
		blocks = []*pem.Block{{Bytes: data}}
	}
	return blocks, err
}

// ReadCertificates reads files with certificates in PEM, DER or PKCS #7, and returns them all in PEM. It leaves out other blocks, such as a private key.
func (r *Reader) ReadCertificates(paths ...string) (text string, err error) {
	for _, path := range paths {
		blocks, err := r.readBlocks("certificate", path)
		if err != nil {
			return "", err
		}
		before := text
		for _, block := range unpackPKCS7(blocks) {
			if _, err := x509.ParseCertificate(block.Bytes); err == nil {
				text += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: block.Bytes}))
			} else if block.Type == "CERTIFICATE" {
				return "", failure.New("check the file", "certificate %s: %w", path, err)
			}
		}
		if text == before {
			return "", failure.New("give a certificate in PEM, DER or PKCS #7", "%s has no certificate", path)
		}
	}
	return text, nil
}

// unpackPKCS7 replaces each bundle, as in a .p7b file, by its certificates (RFC 2315, section 9.1). Windows labels one CERTIFICATE.
func unpackPKCS7(blocks []*pem.Block) (unpacked []*pem.Block) {
	for _, block := range blocks {
		var bundle struct {
			Type       asn1.ObjectIdentifier
			SignedData struct {
				Version          int
				Digests, Content asn1.RawValue
				Certificates     []asn1.RawValue `asn1:"tag:0"`
			} `asn1:"explicit,tag:0"`
		}
		if _, err := asn1.Unmarshal(withDERLengths(block.Bytes), &bundle); err != nil {
			unpacked = append(unpacked, block)
		}
		for _, certificate := range bundle.SignedData.Certificates {
			unpacked = append(unpacked, &pem.Block{Type: "CERTIFICATE", Bytes: certificate.FullBytes})
		}
	}
	return unpacked
}

// ReadPrivateKey reads a key in PKCS #8, PKCS #1 or SEC 1, as PEM or DER.
func (r *Reader) ReadPrivateKey(path string) (crypto.Signer, error) {
	blocks, err := r.readBlocks("private key", path)
	if err != nil {
		return nil, err
	}
	var keys []crypto.Signer
	for _, block := range blocks {
		if strings.Contains(block.Type+block.Headers["Proc-Type"], "ENCRYPTED") {
			return nil, failure.New("pipe it in, and give - as the file: openssl pkey -in "+path, "private key %s is encrypted", path)
		}
		parsed, err := x509.ParsePKCS8PrivateKey(block.Bytes)
		if err != nil && strings.Contains(err.Error(), "ML-DSA") { // OpenSSL also writes the expanded key by default
			return nil, failure.New("pipe it in, and give - as the file: openssl pkey -provparam ml-dsa.output_formats=seed-only -in "+path,
				"the ML-DSA key in %s must consist of only its seed", path)
		}
		if key, ok := parsed.(crypto.Signer); ok {
			keys = append(keys, key)
		} else if key, err := x509.ParsePKCS1PrivateKey(block.Bytes); err == nil {
			keys = append(keys, key)
		} else if key, err := x509.ParseECPrivateKey(block.Bytes); err == nil {
			keys = append(keys, key)
		}
	}
	if len(keys) != 1 {
		return nil, failure.New("give one private key for ECDSA, Ed25519, ML-DSA or RSA, in PEM or DER", "%s has %d such keys", path, len(keys))
	}
	return keys[0], nil
}
