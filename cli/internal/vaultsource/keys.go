package vaultsource

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// DescribeKey decodes Vault's description of a transit key.
func (c *Client) DescribeKey(ctx context.Context, key Key, description any) error {
	return c.get(ctx, key.Mount+"/keys/"+key.Name, "", description)
}

// ExportKey decodes all versions of a transit key. kind is encryption-key or signing-key. It first marks the key as exportable, which
// Vault cannot undo.
func (c *Client) ExportKey(ctx context.Context, key Key, kind string, export any) error {
	if !key.IsExportable {
		if err := c.post(ctx, key.Mount+"/keys/"+key.Name+"/config", map[string]any{"exportable": true}, nil); err != nil {
			return err
		}
	}
	return c.get(ctx, key.Mount+"/export/"+kind+"/"+key.Name, "", export)
}

// SigningKeyAsPKCS8 converts one version of an export. Vault writes an Ed25519 key in base64, and the others in PEM.
func SigningKeyAsPKCS8(keyType, exported string) ([]byte, error) {
	errFormat := fmt.Errorf("the export has no key of the type %s", keyType)
	if keyType == "ed25519" {
		private, err := base64.StdEncoding.DecodeString(exported)
		if err != nil || len(private) != ed25519.PrivateKeySize {
			return nil, errFormat
		}
		return x509.MarshalPKCS8PrivateKey(ed25519.PrivateKey(private))
	}
	block, _ := pem.Decode([]byte(exported))
	if block == nil {
		return nil, errFormat
	}
	var private any
	var err error
	if strings.HasPrefix(keyType, "rsa-") {
		private, err = x509.ParsePKCS1PrivateKey(block.Bytes)
	} else {
		private, err = x509.ParseECPrivateKey(block.Bytes)
	}
	if err != nil {
		return nil, errFormat
	}
	return x509.MarshalPKCS8PrivateKey(private)
}

// Authority is the default CA of a mount of the pki engine.
type Authority struct {
	Mount       string
	certificate *x509.Certificate
	chain       string // the certificate and its issuers, in PEM
}

// FindSigner returns the CA that should sign a successor of a mount's CA. That is the CA's own issuer if one of mounts has it, because
// the services' chains then keep their length. Otherwise it is the CA itself.
func (c *Client) FindSigner(ctx context.Context, mount string, mounts []string) (Authority, error) {
	own, err := c.readAuthority(ctx, mount)
	if err != nil {
		return own, err
	}
	if hasNameConstraints(own.certificate) {
		return own, errors.New("it has name constraints, which a new CA would lack")
	}
	for _, other := range mounts {
		candidate, err := c.readAuthority(ctx, other)
		if statusOf(err) != 0 { // the mount has no CA
			continue
		}
		if err != nil {
			return own, err
		}
		if own.certificate.CheckSignatureFrom(candidate.certificate) == nil {
			return candidate, nil
		}
	}
	return own, nil
}

func hasNameConstraints(certificate *x509.Certificate) bool {
	nameConstraints := asn1.ObjectIdentifier{2, 5, 29, 30} // RFC 5280, section 4.2.1.10
	return slices.ContainsFunc(certificate.Extensions, func(e pkix.Extension) bool { return e.Id.Equal(nameConstraints) })
}

func (c *Client) readAuthority(ctx context.Context, mount string) (Authority, error) {
	var response struct{ Certificate string }
	if err := c.get(ctx, mount+"/cert/ca_chain", "", &response); err != nil {
		return Authority{}, err
	}
	first, _ := pem.Decode([]byte(response.Certificate))
	if first == nil {
		return Authority{}, &statusError{http.StatusNotFound, "the mount has no CA"}
	}
	certificate, err := x509.ParseCertificate(first.Bytes)
	return Authority{mount, certificate, response.Certificate}, err
}

// SignCA has an authority sign the request of a CA, which then lasts as long as the authority, and can have no CA below it. The result
// is the new certificate and its issuers. Both the request and the result are in PEM.
func (c *Client) SignCA(ctx context.Context, signer Authority, request string) (chain string, _ error) {
	var response struct{ Certificate string }
	// Vault would cut a ttl down to the mount's max_lease_ttl, which is 32 days by default.
	body := map[string]any{
		"csr": request, "use_csr_values": true, "max_path_length": 0, "not_after": signer.certificate.NotAfter.UTC().Format(time.RFC3339),
	}
	if err := c.post(ctx, signer.Mount+"/root/sign-intermediate", body, &response); err != nil {
		return "", fmt.Errorf("%s does not sign it: %w", signer.Mount, err)
	}
	return response.Certificate + "\n" + signer.chain, nil
}
