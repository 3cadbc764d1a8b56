package token_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"warder/daemon/core/authorization/token"
	"warder/hsm/wycheproof"
)

// TestWycheproofEd25519 runs Wycheproof's Ed25519 vectors through the verification of a token's signature.
//
//suite:norace
func TestWycheproofEd25519(t *testing.T) {
	expect := wycheproof.ExpectedResults{Valid: 88, Invalid: 63}
	wycheproof.Run(t, "ed25519", expect, func(g wycheproof.Group, v wycheproof.Test) wycheproof.Verdict {
		public, err := x509.ParsePKIXPublicKey(g.Public)
		if err != nil {
			t.Fatal(err)
		}
		signature := base64.RawURLEncoding.EncodeToString(v.Sig)
		return wycheproof.AcceptedIf(token.Verifies(public.(ed25519.PublicKey), string(v.Message), signature))
	})
}

// checkRefused checks that Verify and Parse refuse the text with ErrInvalid.
func (c *testCluster) checkRefused(t *testing.T, name, raw string) {
	t.Helper()
	if _, err := c.service.Verify(t.Context(), raw, certificate); !errors.Is(err, token.ErrInvalid) {
		t.Errorf("%s: Verify returned %v, want %v: %s", name, err, token.ErrInvalid, raw)
	}
	if _, err := c.service.Parse(t.Context(), raw); !errors.Is(err, token.ErrInvalid) {
		t.Errorf("%s: Parse returned %v, want %v", name, err, token.ErrInvalid)
	}
}

// TestWycheproofJWS checks that the service refuses all JSON web signatures of Wycheproof's vectors, valid or not: this cluster
// did not issue them. It also replaces one or two parts of each vector with those of a valid token.
//
//suite:norace
func TestWycheproofJWS(t *testing.T) {
	c := newCluster(t)
	raw, _ := c.issue(t, newRequest())
	own := strings.Split(raw, ".")
	ran := 0
	for _, group := range wycheproof.Groups(t, "json_web_signature") {
		for _, v := range group.Tests {
			ran++
			c.checkRefused(t, v.Comment, v.JWS)
			parts := strings.Split(v.JWS, ".")
			for mask := 1; mask < 7; mask++ {
				mixed := slices.Clone(parts)
				for i := range min(len(parts), 3) {
					if mask>>i&1 == 1 {
						mixed[i] = own[i]
					}
				}
				if text := strings.Join(mixed, "."); text != raw {
					c.checkRefused(t, fmt.Sprintf("%s, mixed %03b", v.Comment, mask), text)
				}
			}
		}
	}
	if ran != 401 {
		t.Errorf("ran %d vectors, want 401", ran)
	}
	if _, err := c.service.Verify(t.Context(), raw, certificate); err != nil {
		t.Errorf("the unchanged token is refused: %v", err)
	}
}

// TestWycheproofAttacks changes a valid token in the ways that the comments of Wycheproof's vectors describe. Where an attack
// needs a signature, it is made with what an attacker has: the cluster's public key and a key pair of the attacker.
//
//suite:norace
func TestWycheproofAttacks(t *testing.T) {
	c := newCluster(t)
	raw, _ := c.issue(t, newRequest())
	p := strings.Split(raw, ".")
	header, payload, signature := p[0], p[1], p[2]
	public := publishedKey(t, c)
	attacks := map[string]string{
		"rejectsModifiedSignature":                   header + "." + payload + "." + replaceAt(signature, 0),
		"rejectsMissingSignature":                    header + "." + payload + ".",
		"rejectsMissingSignatureAndSeparator":        header + "." + payload,
		"rejectsModifiedPayload":                     header + "." + replaceAt(payload, 1) + "." + signature,
		"rejectsMissingPayload":                      header + ".." + signature,
		"rejectsMissingPayloadAndSeparator":          header + "." + signature,
		"rejectsModifiedHeader":                      replaceAt(header, 12) + "." + payload + "." + signature,
		"rejectsMissingHeader":                       "." + payload + "." + signature,
		"rejectsMissingHeaderAndSeparator":           payload + "." + signature,
		"rejectsMissingHeaderAndSignature":           "." + payload + ".",
		"rejectsMissingHeaderSignatureAndSeparators": payload,
		"rejectsEmptyString":                         "",
		"rejectsExtraEmptyComponent":                 raw + ".",
		"rejectsExtraComponent":                      raw + ".foo",
		"rejectsValidJsonSerialization":              fmt.Sprintf(`{"payload":%q,"signatures":[{"protected":%q,"signature":%q}]}`, payload, header, signature),
		"flattened JSON serialization":               fmt.Sprintf(`{"payload":%q,"protected":%q,"signature":%q}`, payload, header, signature),
		"rejectsSpacesInMac":                         header + "." + payload + ".    " + signature,
		"spacesInHeader":                             header + "    ." + payload + "." + signature,
		"spacesInPayload":                            header + ".    " + payload + "." + signature,
		"invalidCharactersInHeader":                  header + "####." + payload + "." + signature,
		"invalidCharactersInPayload":                 header + "." + payload + "?." + signature,
		"rejectsInvalidCharacterInsertedInMac":       header + "." + payload + "." + signature + "?",
		"a line break, which decoders skip":          header + "." + payload + "." + signature[:40] + "\n" + signature[40:],
		"invalidBase64Padding":                       header + "." + payload + "." + signature + "==",
		"unused bits of the signature":               header + "." + payload + "." + changeUnusedBits(signature),
		"SisTooBig (S + L, RFC 8032, section 5.1.7)": header + "." + payload + "." + addGroupOrder(t, signature),
		"rIsZero_sIsZero":                            header + "." + payload + "." + base64.RawURLEncoding.EncodeToString(make([]byte, 64)),
		"TrailingZeros":                              header + "." + payload + "." + base64.RawURLEncoding.EncodeToString(append(decode(t, signature), 0)),
	}
	for _, alg := range []string{"none", "NONE", "nOnE", ""} {
		for _, sig := range []string{"", signature} {
			attacks["algIsNone "+alg+sig] = encode(withMember(t, header, "alg", alg)) + "." + payload + "." + sig
		}
	}
	for name, key := range map[string][]byte{
		"key bytes": public, "X of the JWK": []byte(base64.RawURLEncoding.EncodeToString(public)), "empty": {},
	} {
		for _, h := range []string{encode(withMember(t, header, "alg", "HS256")), header} {
			mac := hmac.New(sha256.New, key)
			mac.Write([]byte(h + "." + payload))
			sum := mac.Sum(nil)
			attacks["rejectsSymmetryConfusionAttacks, "+name+h] = h + "." + payload + "." + encode(sum)
			attacks["the same, as long as a signature, "+name+h] = h + "." + payload + "." + encode(append(sum, sum...))
		}
	}
	attackerKey := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{7}, ed25519.SeedSize))
	jwk := map[string]string{"kty": "OKP", "crv": "Ed25519", "x": encode(attackerKey.Public().(ed25519.PublicKey))}
	for name, value := range map[string]any{
		"jwk": jwk, "jku": "https://example.org/jwks", "x5u": "https://example.org/x5c", "kid": "../../dev/null", "typ": "JWT", "b64": false, "crit": []string{"b64"}, "alg": "Ed25519",
	} {
		h := encode(withMember(t, header, name, value))
		attacks["another header under the cluster's own signature, "+name] = c.service.SignParts(h, payload)
		attacks["rejectsAttackerProvidedEmbedded "+name] = h + "." + payload + "." + encode(ed25519.Sign(attackerKey, []byte(h+"."+payload)))
	}
	for name, text := range attacks {
		c.checkRefused(t, name, text)
	}
	if len(attacks) != 64 {
		t.Errorf("got %d attacks, want 64: two may have the same name", len(attacks))
	}
	if _, err := c.service.Verify(t.Context(), raw, certificate); err != nil {
		t.Errorf("the unchanged token is refused: %v", err)
	}
}

func encode(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

func decode(t *testing.T, text string) []byte {
	t.Helper()
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// replaceAt replaces one character of a base64url text.
func replaceAt(text string, at int) string {
	other := "A"
	if text[at] == 'A' {
		other = "B"
	}
	return text[:at] + other + text[at+1:]
}

// changeUnusedBits changes bits of the last character that a lenient decoder ignores.
func changeUnusedBits(text string) string {
	return text[:len(text)-1] + string(rune(text[len(text)-1]+1))
}

// addGroupOrder adds the group's order to the S half of a signature. The verification equation still holds, but S is out of
// range.
func addGroupOrder(t *testing.T, signature string) string {
	t.Helper()
	raw := decode(t, signature)
	s := slices.Clone(raw[32:])
	slices.Reverse(s)
	order, _ := new(big.Int).SetString("7237005577332262213973186563042994240857116359379907606001950938285454250989", 10) // RFC 8032, section 5.1
	sum := order.Add(order, new(big.Int).SetBytes(s)).FillBytes(make([]byte, 32))
	slices.Reverse(sum)
	return encode(append(raw[:32:32], sum...))
}

// withMember returns a header in which one member is set.
func withMember(t *testing.T, header, name string, value any) []byte {
	t.Helper()
	members := map[string]any{}
	if err := json.Unmarshal(decode(t, header), &members); err != nil {
		t.Fatal(err)
	}
	members[name] = value
	text, err := json.Marshal(members)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func publishedKey(t *testing.T, c *testCluster) []byte {
	t.Helper()
	text, err := c.service.JWKS()
	if err != nil {
		t.Fatal(err)
	}
	var set struct{ Keys []struct{ X string } }
	if err := json.Unmarshal(text, &set); err != nil || len(set.Keys) == 0 {
		t.Fatalf("JWKS returned no readable key: %v: %s", err, text)
	}
	return decode(t, set.Keys[0].X)
}
