package vault

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
)

// DefaultPKIKeyType is that of Vault's roles.
const DefaultPKIKeyType = "rsa-2048"

var keyGenerators = map[string]func() (crypto.Signer, error){
	"rsa-2048": func() (crypto.Signer, error) { return rsa.GenerateKey(rand.Reader, 2048) },
	"rsa-3072": func() (crypto.Signer, error) { return rsa.GenerateKey(rand.Reader, 3072) },
	"rsa-4096": func() (crypto.Signer, error) { return rsa.GenerateKey(rand.Reader, 4096) },
	"ec-256":   func() (crypto.Signer, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) },
	"ec-384":   func() (crypto.Signer, error) { return ecdsa.GenerateKey(elliptic.P384(), rand.Reader) },
	"ed25519": func() (crypto.Signer, error) {
		_, key, err := ed25519.GenerateKey(rand.Reader)
		return key, err
	},
}

// PKIKeyTypes returns the values for [PKIRole].KeyType, sorted.
func PKIKeyTypes() []string { return slices.Sorted(maps.Keys(keyGenerators)) }

// certify answers issue/ROLE with a new key, which no node sees, and sign/ROLE for the key of a certificate request.
func (p *PKI) certify(ctx context.Context, r *Request, roleName string, hasCSR bool) (*Response, error) {
	role, isKnown := p.Roles[roleName]
	if !isKnown {
		return nil, Errorf(http.StatusBadRequest, "unknown role: %s; Warder's agent has only those in --vault-pki-role", roleName)
	}
	var body pkiRequest
	err := r.Decode(&body)
	if err != nil {
		return nil, err
	}
	var publicKey []byte
	var warnings []string
	if hasCSR {
		if publicKey, warnings, err = body.takeCSR(); err != nil {
			return nil, err
		}
	}
	request, err := body.toWarder()
	if err != nil {
		return nil, err
	}
	var key *privateKey
	if !hasCSR {
		if publicKey, key, err = generateKey(role.KeyType); err != nil {
			return nil, err
		}
	}
	request.Namespace, request.Name = input.SplitName(role.Profile, "")
	request.PublicKey = publicKey
	reply, err := p.certificates.IssueServiceCertificate(ctx, request)
	if err != nil {
		return nil, blameRequest(err)
	}
	if len(reply.GetChain()) < 2 {
		return nil, Errorf(http.StatusBadGateway, "the node's response lacks the certificate or its issuer")
	}
	if other := p.otherCA(reply.GetCertificate()); other != "" {
		warnings = append(warnings, other)
	}
	data := body.describe(reply, key)
	if key != nil {
		data["private_key_type"], _, _ = strings.Cut(role.KeyType, "-")
	}
	return &Response{Data: data, Warnings: append(warnings, reply.GetWarnings()...)}, nil
}

// privateKey has a key in PKCS #8, and in its type's own format.
type privateKey struct{ pkcs8, own *pem.Block }

// generateKey returns a SubjectPublicKeyInfo, and its private key.
func generateKey(keyType string) (public []byte, _ *privateKey, _ error) {
	key, err := keyGenerators[keyType]()
	if err != nil {
		return nil, nil, err
	}
	if public, err = x509.MarshalPKIXPublicKey(key.Public()); err != nil {
		return nil, nil, err
	}
	pkcs8 := &pem.Block{Type: "PRIVATE KEY"}
	if pkcs8.Bytes, err = x509.MarshalPKCS8PrivateKey(key); err != nil {
		return nil, nil, err
	}
	own := pkcs8
	switch key := key.(type) {
	case *rsa.PrivateKey:
		own = &pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}
	case *ecdsa.PrivateKey:
		own = &pem.Block{Type: "EC PRIVATE KEY"}
		own.Bytes, err = x509.MarshalECPrivateKey(key)
	}
	return public, &privateKey{pkcs8, own}, err
}

// describe returns a new certificate in the requested format. key is nil if the client has its own.
func (q *pkiRequest) describe(reply *warderv1.IssueServiceCertificateResponse, key *privateKey) map[string]any {
	encode := func(block *pem.Block) string {
		if q.Format == "der" {
			return base64.StdEncoding.EncodeToString(block.Bytes)
		}
		return encodePEM(block)
	}
	var chain []string
	for _, der := range reply.GetChain() {
		chain = append(chain, encode(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	serial, _ := hex.DecodeString(reply.GetCertificate().GetSerial()) // it has whole bytes
	data := map[string]any{
		"certificate": chain[0], "issuing_ca": chain[1], "serial_number": withColons(serial),
		"expiration": reply.GetCertificate().GetNotAfter().GetSeconds(), "authority_key_id": authorityKeyID(reply.GetChain()[0]),
	}
	issuers := chain[1:]
	if q.RemoveRoots {
		issuers = issuers[:len(issuers)-1]
	}
	if len(issuers) > 0 {
		data["ca_chain"] = issuers
	}
	bundle := chain
	if key != nil {
		data["private_key"], bundle = encode(key.own), append([]string{encode(key.own)}, chain...)
		if q.KeyFormat == "pkcs8" { // Vault leaves the bundle as it is
			data["private_key"] = encode(key.pkcs8)
		}
	}
	if q.Format == "pem_bundle" {
		data["certificate"] = strings.Join(bundle, "\n")
	}
	return data
}

// authorityKeyID returns the identifier of the key that has signed a certificate, or "".
func authorityKeyID(der []byte) string {
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return ""
	}
	return withColons(certificate.AuthorityKeyId)
}

func withColons(number []byte) string {
	return strings.ReplaceAll(fmt.Sprintf("% x", number), " ", ":")
}
