package broker_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/hsm/wycheproof"
)

// sign evaluates an expression over a vector's message, which it reads as hexdec(json('/m')), with one field 's'.
func sign(expr, fieldType string, field, text []byte) ([]byte, error) {
	return broker.Eval(expr, message(hex.EncodeToString(text)), map[string]string{"s": fieldType}, map[string][]byte{"s": field}, time.Time{})
}

// TestWycheproofHMAC runs Wycheproof's HMAC vectors with the operation hmac. Some vectors have truncated tags. They are compared with
// the beginning of the result, because the operation never truncates.
//
//suite:norace
func TestWycheproofHMAC(t *testing.T) {
	for name, expect := range map[string]wycheproof.ExpectedResults{
		"sha1":   {Valid: 66, Invalid: 104},
		"sha256": {Valid: 66, Invalid: 108},
		"sha384": {Valid: 66, Invalid: 108},
		"sha512": {Valid: 66, Invalid: 108},
	} {
		expr := fmt.Sprintf("hmac('%s', cred('s'), hexdec(json('/m')))", name)
		wycheproof.Run(t, "hmac_"+name, expect, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
			mac, err := sign(expr, "b64", []byte(b64(v.Key)), v.Message)
			if err != nil {
				t.Fatalf("%s, test %d: %v", name, v.ID, err)
			}
			return wycheproof.AcceptedIf(bytes.Equal(mac[:g.TagSize/8], v.Tag))
		})
	}
}

// TestWycheproofRSA runs Wycheproof's RSASSA-PKCS1-v1_5 vectors with the operation rsa_pkcs1. Wycheproof leaves it open whether SHA-1
// and small public exponents are accepted. Warder accepts them, because the broker decides on the algorithm and the key.
//
//suite:norace
func TestWycheproofRSA(t *testing.T) {
	for name, expect := range map[string]wycheproof.ExpectedResults{
		"rsa_pkcs1_2048_sig_gen": {Valid: 24, Acceptable: 11, AcceptableVerdict: wycheproof.Accepted},
		"rsa_pkcs1_3072_sig_gen": {Valid: 24, Acceptable: 2, AcceptableVerdict: wycheproof.Accepted},
	} {
		wycheproof.Run(t, name, expect, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
			hash := strings.ToLower(strings.ReplaceAll(g.SHA, "-", ""))
			if hash == "sha224" {
				return wycheproof.NotApplicable
			}
			key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: g.PKCS8})
			got, err := sign(fmt.Sprintf("rsa_pkcs1('%s', cred('s'), hexdec(json('/m')))", hash), "pem rsa", key, v.Message)
			if err != nil && !errors.Is(err, secretfield.ErrInvalid) {
				t.Errorf("%s, test %d: %v", name, v.ID, err)
			}
			return wycheproof.AcceptedIf(bytes.Equal(got, v.Sig))
		})
	}
}

// TestWycheproofP256 runs Wycheproof's ECDSA vectors with the function that verifies a lease holder's signature.
//
//suite:norace
func TestWycheproofP256(t *testing.T) {
	expect := wycheproof.ExpectedResults{Valid: 173, Invalid: 89}
	wycheproof.Run(t, "ecdsa_secp256r1_sha256_p1363", expect, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		public, err := x509.ParsePKIXPublicKey(g.Public)
		if err != nil {
			t.Fatal(err)
		}
		key := public.(*ecdsa.PublicKey)
		if broker.VerifyP256(key, v.Message, append(slices.Clone(v.Sig), 0)) {
			t.Errorf("test %d: the signature was accepted with an additional byte", v.ID)
		}
		return wycheproof.AcceptedIf(broker.VerifyP256(key, v.Message, v.Sig))
	})
}

// TestWycheproofES256 runs Wycheproof's vectors for JSON web signatures (RFC 7518, section 3.4) with the same function. Some of their
// signatures are longer than 64 bytes.
//
//suite:norace
func TestWycheproofES256(t *testing.T) {
	expect := wycheproof.ExpectedResults{Valid: 2, Invalid: 35}
	wycheproof.Run(t, "json_web_signature", expect, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		at := strings.LastIndexByte(v.JWS, '.')
		if !strings.EqualFold(g.Comment, "es256") && g.Comment != "SpecialCaseEs256" || at < 0 {
			return wycheproof.NotApplicable
		}
		signature, err := base64.RawURLEncoding.DecodeString(v.JWS[at+1:])
		return wycheproof.AcceptedIf(err == nil && broker.VerifyP256(p256(t, g.JWK), []byte(v.JWS[:at]), signature))
	})
}

// p256 parses a P-256 key in the JWK format (RFC 7518, section 6.2.1).
func p256(t *testing.T, jwk []byte) *ecdsa.PublicKey {
	t.Helper()
	var key struct{ X, Y string }
	if err := json.Unmarshal(jwk, &key); err != nil {
		t.Fatal(err)
	}
	x, errX := base64.RawURLEncoding.DecodeString(key.X)
	y, errY := base64.RawURLEncoding.DecodeString(key.Y)
	if err := errors.Join(errX, errY); err != nil {
		t.Fatal(err)
	}
	public, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), slices.Concat([]byte{4}, x, y))
	if err != nil {
		t.Fatal(err)
	}
	return public
}
