package feed

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"
	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/cryptosigner"
	"github.com/veraison/go-cose"
)

const (
	jwtType  = "delegation+jwt"
	maxToken = 2048 // bytes of text
)

// Token says that a key may sign for a subject, for one purpose and a limited time. The cluster signs it with ES256.
type Token struct {
	ID      string // 32 hexadecimal digits
	Issuer  string // https:// and the cluster's trust domain
	Subject string // such as device:plant/meter-7
	Purpose string // telemetry, firmware or order
	// Key is an *ecdsa.PublicKey on P-256, or an ed25519.PublicKey. It is the claim "cnf" (RFC 7800 and RFC 8747).
	Key             crypto.PublicKey
	Issued, Expires time.Time
	Uses            uint32 // how many readings a verifier accepts; 0 means any number
	// Series is the same for all tokens of the subject, until it is revoked. It has 16 hexadecimal digits.
	Series string
}

// CheckKey returns an error unless a token can contain the key.
func CheckKey(public crypto.PublicKey) error {
	if key, ok := public.(*ecdsa.PublicKey); ok && key.Curve == elliptic.P256() {
		return nil
	}
	if key, ok := public.(ed25519.PublicKey); ok && len(key) == ed25519.PublicKeySize {
		return nil
	}
	return errors.New("the key must be EC P-256 or Ed25519")
}

// claims has the names of RFC 7519 and the numbers of RFC 8392. The two formats differ in how they write a key.
type claims[Key any] struct {
	Issuer       string `json:"iss" cbor:"1,keyasint"`
	Subject      string `json:"sub" cbor:"2,keyasint"`
	Expires      int64  `json:"exp" cbor:"4,keyasint"`
	Issued       int64  `json:"iat" cbor:"6,keyasint"`
	ID           hexID  `json:"jti" cbor:"7,keyasint"`
	Confirmation struct {
		Key *Key `json:"jwk" cbor:"1,keyasint"`
	} `json:"cnf" cbor:"8,keyasint"`
	Purpose string `json:"purpose" cbor:"purpose"`
	Uses    uint32 `json:"uses,omitempty" cbor:"uses,omitempty"`
	Series  hexID  `json:"series" cbor:"series"`
}

// hexID is bytes in CBOR, and hexadecimal in JSON.
type hexID []byte

func (h hexID) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h), nil }

func (h *hexID) UnmarshalText(text []byte) (err error) {
	*h, err = hex.AppendDecode(nil, text)
	return err
}

func newClaims[Key any](t Token, key *Key) (c claims[Key], err error) {
	c = claims[Key]{Issuer: t.Issuer, Subject: t.Subject, Expires: t.Expires.Unix(), Issued: t.Issued.Unix(), Purpose: t.Purpose, Uses: t.Uses}
	c.Confirmation.Key = key
	return c, errors.Join(CheckKey(t.Key), c.ID.UnmarshalText([]byte(t.ID)), c.Series.UnmarshalText([]byte(t.Series)))
}

func (c claims[Key]) token(key crypto.PublicKey) (Token, error) {
	return Token{
		ID: hex.EncodeToString(c.ID), Issuer: c.Issuer, Subject: c.Subject, Purpose: c.Purpose, Key: key,
		Issued: time.Unix(c.Issued, 0), Expires: time.Unix(c.Expires, 0), Uses: c.Uses, Series: hex.EncodeToString(c.Series),
	}, CheckKey(key)
}

// JWT signs the token with the cluster's key, which has the given ID.
func (t Token) JWT(key crypto.Signer, keyID string) (string, error) {
	claims, err := newClaims(t, &jose.JSONWebKey{Key: t.Key})
	if err != nil {
		return "", err
	}
	payload, err := json.Marshal(claims)
	if err != nil {
		return "", err
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: cryptosigner.Opaque(key)}, (&jose.SignerOptions{}).WithType(jwtType).WithHeader("kid", keyID))
	if err != nil {
		return "", err
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		return "", err
	}
	return signed.CompactSerialize()
}

// The options are valid.
var (
	cborEncoder, _ = cbor.CoreDetEncOptions().EncMode()
	cborDecoder, _ = cbor.DecOptions{DupMapKey: cbor.DupMapKeyEnforcedAPF, IndefLength: cbor.IndefLengthForbidden, MaxNestedLevels: 8}.DecMode()
)

// CWT is like [Token.JWT]. It returns a tagged COSE_Sign1 message (RFC 9052) in deterministic CBOR, as base64url without padding.
func (t Token) CWT(key crypto.Signer, keyID string) (string, error) {
	public, err := cose.NewKeyFromPublic(t.Key)
	if err != nil {
		return "", err
	}
	claims, err := newClaims(t, public)
	if err != nil {
		return "", err
	}
	payload, err := cborEncoder.Marshal(claims)
	if err != nil {
		return "", err
	}
	signer, err := cose.NewSigner(cose.AlgorithmES256, key)
	if err != nil {
		return "", err
	}
	headers := cose.Headers{Protected: cose.ProtectedHeader{cose.HeaderLabelAlgorithm: cose.AlgorithmES256, cose.HeaderLabelKeyID: []byte(keyID)}}
	signed, err := cose.Sign1(rand.Reader, signer, headers, payload, nil)
	return base64.RawURLEncoding.EncodeToString(signed), err
}

// signedToken is a token whose signature is not verified yet.
type signedToken struct {
	Token
	keyID  string
	verify func(crypto.PublicKey) error
}

func parseToken(text string) (t signedToken, err error) {
	switch {
	case len(text) > maxToken:
		err = errors.New("it is too long")
	case strings.Contains(text, "."):
		t, err = parseJWT(text)
	default:
		t, err = parseCWT(text)
	}
	if err != nil {
		return t, fmt.Errorf("%w: it is no delegated token: %w", ErrToken, err)
	}
	return t, nil
}

var errClaims = errors.New("its type or its claims are wrong")

func parseJWT(text string) (t signedToken, err error) {
	signed, err := jose.ParseSignedCompact(text, []jose.SignatureAlgorithm{jose.ES256})
	if err != nil {
		return t, err
	}
	var c claims[jose.JSONWebKey]
	header := signed.Signatures[0].Protected
	if json.Unmarshal(signed.UnsafePayloadWithoutVerification(), &c) != nil || c.Confirmation.Key == nil || header.ExtraHeaders[jose.HeaderType] != jwtType {
		return t, errClaims
	}
	t.keyID, t.verify = header.KeyID, func(key crypto.PublicKey) error {
		_, err := signed.Verify(key)
		return err
	}
	t.Token, err = c.token(c.Confirmation.Key.Key)
	return t, err
}

func parseCWT(text string) (t signedToken, err error) {
	var signed cose.Sign1Message
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err == nil {
		err = cborDecoder.Wellformed(raw)
	}
	if err == nil {
		err = signed.UnmarshalCBOR(raw)
	}
	if err != nil {
		return t, err
	}
	var c claims[coseKey]
	if cborDecoder.Unmarshal(signed.Payload, &c) != nil || c.Confirmation.Key == nil {
		return t, errClaims
	}
	keyID, _ := signed.Headers.Protected[cose.HeaderLabelKeyID].([]byte)
	t.keyID, t.verify = string(keyID), func(key crypto.PublicKey) error {
		verifier, err := cose.NewVerifier(cose.AlgorithmES256, key)
		if err != nil {
			return err
		}
		return signed.Verify(nil, verifier)
	}
	t.Token, err = c.token(c.Confirmation.Key.public())
	return t, err
}

// coseKey is a public key (RFC 9053, section 7). The decoder of cose.Key panics if a parameter has the wrong type.
type coseKey struct {
	Curve cose.Curve `cbor:"-1,keyasint"`
	X     []byte     `cbor:"-2,keyasint"`
	Y     []byte     `cbor:"-3,keyasint"`
}

// public returns nil for an invalid key.
func (k coseKey) public() crypto.PublicKey {
	if k.Curve == cose.CurveEd25519 {
		return ed25519.PublicKey(k.X)
	}
	if key, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), append(append([]byte{4}, k.X...), k.Y...)); err == nil && k.Curve == cose.CurveP256 {
		return key
	}
	return nil
}
