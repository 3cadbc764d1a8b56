package vault

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	warderv1 "warder/api/warder/v1"
)

// KeyService is the part of warder.v1.KeyService that [Transit] needs. "warder key sign" calls SignWithKey too, so the same policies decide.
type KeyService interface {
	GetKey(context.Context, *warderv1.GetKeyRequest) (*warderv1.GetKeyResponse, error)
	SignWithKey(context.Context, *warderv1.SignWithKeyRequest) (*warderv1.SignWithKeyResponse, error)
}

// serveSignature answers sign/PATH and verify/PATH. The path is NAME or NAME/HASH.
func (t *Transit) serveSignature(ctx context.Context, r *Request, verb, path string) (*Response, error) {
	name, hash, _ := strings.Cut(path, "/")
	if t.SigningKeys[name] == "" {
		return nil, Errorf(http.StatusBadRequest, "signing key not found: Warder's agent signs and verifies only with the keys in --vault-signing-key")
	}
	var body transitItem
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	if err := body.checkFields(map[string]string{"marshaling_algorithm": "asn1", "salt_length": "hash"},
		"input", "prehashed", "hash_algorithm", "algorithm", "signature_algorithm", "key_version", "signature"); err != nil {
		return nil, err
	}
	key, err := t.readKey(ctx, t.SigningKeys[name])
	if err != nil {
		return nil, err
	}
	if err := key.checkScheme(body, verb, hash); err != nil {
		return nil, err
	}
	input, err := key.signedInput(body)
	if err != nil {
		return nil, err
	}
	if verb == "verify" {
		return key.verify(input, body.text("signature"))
	}
	return t.sign(ctx, key, input, body)
}

// checkScheme compares the client's hash and padding, or Vault's defaults, with the key's. Unlike in Vault, a key has only one of each.
func (k transitKey) checkScheme(body transitItem, verb, hashInPath string) error {
	if !k.signs() {
		return Errorf(http.StatusBadRequest, "key type %s does not support signing; name it in --vault-key", k.vaultType())
	}
	if k.scheme.Hash == 0 {
		return nil
	}
	hash, padding := fmt.Sprint("sha2-", 8*k.scheme.Hash.Size()), "pkcs1v15"
	if k.scheme.PSS {
		padding = "pss"
	}
	if cmp.Or(hashInPath, body.text("hash_algorithm"), body.text("algorithm"), "sha2-256") != hash {
		return Errorf(http.StatusBadRequest, "a key for %s needs the hash_algorithm %s", k.scheme.Name, hash)
	}
	defaultPadding := "pss"
	if verb == "verify" { // cosign names the padding only when it signs
		defaultPadding = padding
	}
	if k.scheme.Bits > 0 && cmp.Or(body.text("signature_algorithm"), defaultPadding) != padding {
		return Errorf(http.StatusBadRequest, "a key for %s needs the signature_algorithm %s", k.scheme.Name, padding)
	}
	return nil
}

// signedInput returns the digest, or for Ed25519 the message.
func (k transitKey) signedInput(body transitItem) ([]byte, error) {
	input, err := body.bytes("input")
	isDigest, notBoolean := strconv.ParseBool(cmp.Or(body.text("prehashed"), "false"))
	switch {
	case err != nil:
		return nil, err
	case body["input"] == nil:
		return nil, Errorf(http.StatusBadRequest, "missing input")
	case notBoolean != nil:
		return nil, Errorf(http.StatusBadRequest, "prehashed must be true or false")
	case !isDigest:
		return k.scheme.Input(input), nil
	case k.scheme.Hash == 0:
		return nil, Errorf(http.StatusBadRequest, "a key for %s takes no prehashed input; send the message, or use a key for ECDSA", k.scheme.Name)
	case len(input) != k.scheme.Hash.Size():
		return nil, Errorf(http.StatusBadRequest, "a prehashed input must have %d bytes", k.scheme.Hash.Size())
	}
	return input, nil
}

func (t *Transit) sign(ctx context.Context, key transitKey, input []byte, body transitItem) (*Response, error) {
	version, err := body.keyVersion()
	if err != nil {
		return nil, err
	}
	request := &warderv1.SignWithKeyRequest{
		Namespace: key.GetNamespace(), Name: key.GetName(), Algorithm: key.GetAlgorithm(), KeyVersion: version,
		Input: &warderv1.SignWithKeyRequest_Digest{Digest: input},
	}
	if key.scheme.Hash == 0 {
		request.Input = &warderv1.SignWithKeyRequest_Message{Message: input}
	}
	reply, err := t.KeyService.SignWithKey(ctx, request)
	if err != nil {
		return nil, blameItem(err)
	}
	signature := signaturePrefix(reply.GetVersion()) + base64.StdEncoding.EncodeToString(reply.GetSignature())
	return &Response{Data: map[string]any{"signature": signature, "key_version": reply.GetVersion()}, Warnings: reply.GetWarnings()}, nil
}

func signaturePrefix(version uint32) string { return fmt.Sprintf("vault:v%d:", version) }

func (k transitKey) verify(input []byte, text string) (*Response, error) {
	for _, version := range k.usableVersions() {
		encoded, found := strings.CutPrefix(text, signaturePrefix(version.GetNumber()))
		if !found {
			continue
		}
		signature, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, Errorf(http.StatusBadRequest, "invalid signature: it is not in base64")
		}
		public, err := x509.ParsePKIXPublicKey(version.GetPublicKey())
		if err != nil {
			return nil, err
		}
		return &Response{Data: map[string]any{"valid": k.scheme.Verify(public, input, signature)}}, nil
	}
	return nil, Errorf(http.StatusBadRequest, "invalid signature: it must begin with vault:vN:, for a version of the key that is not destroyed")
}
