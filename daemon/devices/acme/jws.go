package acme

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/go-jose/go-jose/v4"

	"warder/daemon/core/authorization/pki"
)

var (
	accountAlgorithms = []jose.SignatureAlgorithm{jose.ES256, jose.ES384, jose.RS256, jose.EdDSA}
	bindingAlgorithms = []jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512}
)

// message is a JWS as RFC 8555, section 6.2, restricts it. Nothing in it is authentic before verify has returned nil.
type message struct {
	url, nonce string
	keyID      string // a message has either this or key
	key        []byte // a SubjectPublicKeyInfo
	payload    []byte // empty in a request that only reads
	jws        *jose.JSONWebSignature
}

// parseMessage parses a JWS in the flattened JSON form, without an unprotected header.
func parseMessage(data []byte, algorithms []jose.SignatureAlgorithm) (*message, error) {
	var parts map[string]*string
	if json.Unmarshal(data, &parts) != nil || len(parts) != 3 || parts["protected"] == nil || parts["payload"] == nil || parts["signature"] == nil {
		return nil, fmt.Errorf(`%w: a JWS must be a JSON object with only "protected", "payload" and "signature"`, errMalformed)
	}
	jws, err := jose.ParseSignedCompact(*parts["protected"]+"."+*parts["payload"]+"."+*parts["signature"], algorithms)
	if _, isAlgorithm := errors.AsType[*jose.ErrUnexpectedSignatureAlgorithm](err); isAlgorithm {
		return nil, fmt.Errorf("%w: use one of %s", errAlgorithm, algorithms)
	} else if err != nil {
		return nil, fmt.Errorf("%w: the JWS is not base64url, or its header or key is invalid", errMalformed)
	}
	header := jws.Signatures[0].Protected
	m := &message{nonce: header.Nonce, keyID: header.KeyID, payload: jws.UnsafePayloadWithoutVerification(), jws: jws}
	m.url, _ = header.ExtraHeaders["url"].(string)
	switch {
	case header.ExtraHeaders["crit"] != nil || header.ExtraHeaders["b64"] != nil:
		return nil, fmt.Errorf(`%w: the JWS must not have "crit" or "b64"`, errMalformed)
	case m.url == "" || (m.keyID == "") == (header.JSONWebKey == nil):
		return nil, fmt.Errorf(`%w: the JWS needs "url", and either "kid" or "jwk"`, errMalformed)
	case header.JSONWebKey != nil:
		if m.key, err = encodeKey(header.JSONWebKey); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// encodeKey returns an acceptable public key as a SubjectPublicKeyInfo, in which equal keys have equal bytes.
func encodeKey(key *jose.JSONWebKey) ([]byte, error) {
	if pki.CheckKey(key.Key) != nil {
		return nil, errKey
	}
	return x509.MarshalPKIXPublicKey(key.Key)
}

// isKey reports whether a JWK has a SubjectPublicKeyInfo's key.
func isKey(jwk, public []byte) bool {
	var key jose.JSONWebKey
	if key.UnmarshalJSON(jwk) != nil {
		return false
	}
	encoded, err := encodeKey(&key)
	return err == nil && slices.Equal(encoded, public)
}

// verify checks the signature with a SubjectPublicKeyInfo.
func (m *message) verify(public []byte) error {
	key, err := x509.ParsePKIXPublicKey(public)
	if err == nil {
		_, err = m.jws.Verify(key)
	}
	if err != nil {
		return errSignature
	}
	return nil
}

// hasMAC reports whether a binding's key has signed the message. The keys of release 0.4.0 have 33 bytes, which the library refuses for
// HS384 and HS512. HMAC itself fills a key with zeros to at least 64 bytes (RFC 2104, section 2), so doing that here changes no result.
func (m *message) hasMAC(secret []byte) bool {
	key := make([]byte, max(len(secret), 64))
	copy(key, secret)
	_, err := m.jws.Verify(key)
	return err == nil && len(secret) >= 32
}

func (m *message) decode(into any) error {
	if json.Unmarshal(m.payload, into) != nil {
		return fmt.Errorf("%w: the payload is not the JSON object of this request", errMalformed)
	}
	return nil
}

// parseInner parses a JWS in the payload of m. It is bound to the same URL, and has no nonce (RFC 8555, sections 7.3.4 and 7.3.5).
func (m *message) parseInner(data []byte, algorithms []jose.SignatureAlgorithm) (*message, error) {
	inner, err := parseMessage(data, algorithms)
	if err == nil && (inner.url != m.url || inner.nonce != "") {
		return nil, fmt.Errorf("%w: the inner JWS must have the request's URL, and no nonce", errMalformed)
	}
	return inner, err
}
