package vault

import (
	"cmp"
	"context"
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"

	warderv1 "warder/api/warder/v1"
	"warder/internal/signing"
	"warder/internal/slicesx"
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
	if err := body.checkFields(nil, "input", "prehashed", "hash_algorithm", "algorithm", "signature_algorithm", "marshaling_algorithm",
		"salt_length", "key_version", "signature", "context", "batch_input"); err != nil {
		return nil, err
	}
	key, err := t.readKey(ctx, t.SigningKeys[name])
	if err != nil {
		return nil, err
	}
	if err := key.checkScheme(body, verb, hash); err != nil {
		return nil, err
	}
	s, err := newSigner(t.KeyService, key, verb, body)
	if err != nil {
		return nil, err
	}
	serve := s.sign
	if verb == "verify" {
		serve = s.verify
	}
	if !body.isBatch() {
		result, err := serve(ctx, body)
		return &Response{Data: result, Warnings: s.warnings}, err
	}
	items, err := body.batch()
	if err != nil {
		return nil, err
	}
	results, err := serveBatch(ctx, verb, items, serve)
	return &Response{Data: map[string]any{"batch_results": results}, Warnings: s.warnings}, err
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

// signer signs or verifies the items of one request.
type signer struct {
	transitKey
	service  KeyService
	version  uint32 // 0 is the active one
	isDigest bool
	isJWS    bool // the signature has the form of RFC 7518, section 3, in base64url
	salt     int  // as in [rsa.PSSOptions]

	mu       sync.Mutex // guards warnings
	warnings []string
}

// newSigner parses the options that all items of a request share.
func newSigner(service KeyService, key transitKey, verb string, body transitItem) (_ *signer, err error) {
	s := &signer{transitKey: key, service: service}
	if s.version, err = body.keyVersion(); err != nil {
		return nil, err
	}
	if s.isDigest, err = strconv.ParseBool(cmp.Or(body.text("prehashed"), "false")); err != nil {
		return nil, Errorf(http.StatusBadRequest, "prehashed must be true or false")
	}
	switch body.text("marshaling_algorithm") {
	case "", "asn1":
	case "jws":
		s.isJWS = true
	default:
		return nil, Errorf(http.StatusBadRequest, "invalid marshaling type: marshaling_algorithm must be asn1 or jws")
	}
	if s.salt, err = parseSalt(body.text("salt_length")); err != nil {
		return nil, err
	}
	if verb == "sign" && key.scheme.PSS {
		// For "auto", Vault signs with the longest salt. Whoever verifies with "auto" accepts each length.
		if size := key.scheme.Hash.Size(); s.salt > 0 && s.salt != size {
			return nil, Errorf(http.StatusBadRequest, "a key for %s needs the salt_length auto, hash or %d", key.scheme.Name, size)
		}
	}
	return s, nil
}

func parseSalt(text string) (int, error) {
	switch strings.ToLower(text) {
	case "", "auto":
		return rsa.PSSSaltLengthAuto, nil
	case "hash":
		return rsa.PSSSaltLengthEqualsHash, nil
	}
	length, err := strconv.Atoi(text)
	if err != nil || length < rsa.PSSSaltLengthEqualsHash {
		return 0, Errorf(http.StatusBadRequest, "salt_length must be auto, hash, or a number of bytes")
	}
	return length, nil
}

// signedInput returns the digest, or for Ed25519 the message.
func (s *signer) signedInput(item transitItem) ([]byte, error) {
	input, err := item.bytes("input")
	switch {
	case err != nil:
		return nil, err
	case item["input"] == nil:
		return nil, Errorf(http.StatusBadRequest, "missing input")
	case !s.isDigest:
		return s.scheme.Input(input), nil
	case s.scheme.Hash == 0:
		const format = "a key for %s takes no prehashed input; send the message, or use a key for ECDSA"
		return nil, Errorf(http.StatusBadRequest, format, s.scheme.Name)
	case len(input) != s.scheme.Hash.Size():
		return nil, Errorf(http.StatusBadRequest, "a prehashed input must have %d bytes", s.scheme.Hash.Size())
	}
	return input, nil
}

func (s *signer) sign(ctx context.Context, item transitItem) (transitResult, error) {
	input, err := s.signedInput(item)
	if err != nil {
		return nil, err
	}
	request := &warderv1.SignWithKeyRequest{
		Namespace: s.GetNamespace(), Name: s.GetName(), Algorithm: s.GetAlgorithm(), KeyVersion: s.version,
		Input: &warderv1.SignWithKeyRequest_Digest{Digest: input},
	}
	if s.scheme.Hash == 0 {
		request.Input = &warderv1.SignWithKeyRequest_Message{Message: input}
	}
	reply, err := s.service.SignWithKey(ctx, request)
	if err != nil {
		return nil, blameItem(err)
	}
	s.mu.Lock()
	s.warnings = slicesx.AppendNew(s.warnings, reply.GetWarnings()...)
	s.mu.Unlock()
	encoded, err := s.encode(reply.GetSignature())
	return transitResult{"signature": signaturePrefix(reply.GetVersion()) + encoded, "key_version": reply.GetVersion()}, err
}

func signaturePrefix(version uint32) string { return fmt.Sprintf("vault:v%d:", version) }

func (s *signer) encode(signature []byte) (_ string, err error) {
	if !s.isJWS {
		return base64.StdEncoding.EncodeToString(signature), nil
	}
	if s.scheme.Curve != nil {
		signature, err = s.scheme.ECDSAFromDER(signature)
	}
	return base64.RawURLEncoding.EncodeToString(signature), err
}

// decode is the inverse of encode.
func (s *signer) decode(text string) ([]byte, error) {
	if !s.isJWS {
		return base64.StdEncoding.DecodeString(text)
	}
	signature, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || s.scheme.Curve == nil {
		return signature, err
	}
	return signing.ECDSAToDER(signature)
}

func (s *signer) verify(_ context.Context, item transitItem) (transitResult, error) {
	input, err := s.signedInput(item)
	if err != nil {
		return nil, err
	}
	for _, version := range s.usableVersions() {
		encoded, found := strings.CutPrefix(item.text("signature"), signaturePrefix(version.GetNumber()))
		if !found {
			continue
		}
		signature, err := s.decode(encoded)
		if err != nil {
			return nil, Errorf(http.StatusBadRequest, "invalid signature: it is not in the base64 of its marshaling_algorithm")
		}
		public, err := x509.ParsePKIXPublicKey(version.GetPublicKey())
		if err != nil {
			return nil, err
		}
		return transitResult{"valid": s.isValid(public, input, signature)}, nil
	}
	return nil, Errorf(http.StatusBadRequest, "invalid signature: it must begin with vault:vN:, for a version of the key that is not destroyed")
}

// isValid accepts the salt that the client names, because Vault may have made the signature before the key was imported.
func (s *signer) isValid(public crypto.PublicKey, input, signature []byte) bool {
	if key, isRSA := public.(*rsa.PublicKey); isRSA && s.scheme.PSS {
		return rsa.VerifyPSS(key, s.scheme.Hash, input, signature, &rsa.PSSOptions{SaltLength: s.salt}) == nil
	}
	return s.scheme.Verify(public, input, signature)
}
