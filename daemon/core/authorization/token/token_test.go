package token_test

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/seedtest"
)

func TestIssueAndVerify(t *testing.T) {
	c := newCluster(t)
	raw, issued := c.issue(t, newRequest())
	for range 2 { // the second time, the claims come from the cache
		claims, err := c.service.Verify(t.Context(), raw, certificate)
		if err != nil || !reflect.DeepEqual(claims, issued) {
			t.Fatalf("Verify = %+v, %v; want %+v", claims, err, issued)
		}
		if !claims.Allows("credential.sign", binance) {
			t.Error("the token does not allow its own grant")
		}
		for _, other := range []token.Resource{{}, {Type: "credential", Namespace: "default"}, {Type: "credential", Namespace: "other", Name: "binance"}, {Type: "key", Namespace: "default", Name: "binance"}} {
			if claims.Allows("credential.sign", other) {
				t.Errorf("the token also allows %+v", other)
			}
		}
		if claims.Allows("credential.read", binance) || claims.Allows("", binance) {
			t.Error("the token allows another action")
		}
	}
}

// TestPublishedKeysVerifyTokens verifies a token only with the published keys and the standard library, as another program would.
func TestPublishedKeysVerifyTokens(t *testing.T) {
	c := newCluster(t)
	raw, issued := c.issue(t, newRequest())
	published, err := c.service.JWKS()
	if err != nil {
		t.Fatal(err)
	}
	var set struct {
		Keys []struct{ Kty, Crv, Kid, X, Use, Alg string }
	}
	if err := json.Unmarshal(published, &set); err != nil || len(set.Keys) != 1 {
		t.Fatalf("JWKS returned %s, want one key: %v", published, err)
	}
	key := set.Keys[0]
	if key.Kty != "OKP" || key.Crv != "Ed25519" || key.Use != "sig" || key.Alg != "EdDSA" {
		t.Errorf("the published key is %+v, want an Ed25519 key for signatures", key)
	}
	public, err := base64.RawURLEncoding.DecodeString(key.X)
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.Split(raw, ".")
	signature, err := base64.RawURLEncoding.DecodeString(parts[2])
	if err != nil || !ed25519.Verify(public, []byte(parts[0]+"."+parts[1]), signature) {
		t.Errorf("the published key does not verify the token: %v", err)
	}
	var header map[string]string
	decodeJSON(t, parts[0], &header)
	if want := map[string]string{"alg": "EdDSA", "kid": key.Kid, "typ": "wt+jwt"}; !reflect.DeepEqual(header, want) {
		t.Errorf("header: got %v, want %v", header, want)
	}
	var claims token.Claims
	decodeJSON(t, parts[1], &claims)
	if !reflect.DeepEqual(claims, issued) {
		t.Errorf("payload: got %+v, want %+v", claims, issued)
	}
}

func decodeJSON(t *testing.T, part string, into any) {
	t.Helper()
	text, err := base64.RawURLEncoding.DecodeString(part)
	if err == nil {
		err = json.Unmarshal(text, into)
	}
	if err != nil {
		t.Fatal(err)
	}
}

//suite:norace
func TestEveryChangedByteIsRefused(t *testing.T) {
	ofAnyKey := regexp.MustCompile(`^\{"alg":"EdDSA","kid":"[0-9a-f]{16}","typ":"wt\+jwt"\}$`)
	c := newCluster(t)
	raw, _ := c.issue(t, newRequest())
	for i := len(raw) - 1; i >= 0; i -= seedtest.Size(7, 1) {
		for _, flip := range []byte{1, 2, 0x20, 0x80} {
			changed := []byte(raw)
			changed[i] ^= flip
			want, end := token.ErrInvalid, strings.Index(raw, ".")
			if header, err := base64.RawURLEncoding.Strict().DecodeString(string(changed[:end])); err == nil && i < end && ofAnyKey.Match(header) {
				want = token.ErrExpired // it looks like a token of a dropped key
			}
			if _, err := c.service.Verify(t.Context(), string(changed), certificate); !errors.Is(err, want) {
				t.Fatalf("a token whose byte %d was changed by %#x: got %v, want %v", i, flip, err, want)
			}
		}
		for _, extra := range []string{"\n", "\r", "=", ".", "A", " "} {
			if _, err := c.service.Verify(t.Context(), raw[:i]+extra+raw[i:], certificate); !errors.Is(err, token.ErrInvalid) {
				t.Fatalf("a token with %q inserted at %d: got %v, want %v", extra, i, err, token.ErrInvalid)
			}
		}
		if _, err := c.service.Verify(t.Context(), raw[:i], certificate); !errors.Is(err, token.ErrInvalid) {
			t.Fatalf("a token that was cut to %d bytes: got %v, want %v", i, err, token.ErrInvalid)
		}
	}
	for _, text := range []string{"\n", "=", ".", "A", strings.Repeat("A", 1<<20)} {
		if _, err := c.service.Verify(t.Context(), raw+text, certificate); !errors.Is(err, token.ErrInvalid) {
			t.Errorf("a token with %d more bytes: got %v, want %v", len(text), err, token.ErrInvalid)
		}
	}
}

func TestChangedHeadersAreRefused(t *testing.T) {
	c := newCluster(t)
	raw, _ := c.issue(t, newRequest())
	parts := strings.Split(raw, ".")
	header, _ := base64.RawURLEncoding.DecodeString(parts[0])
	for from, to := range map[string]string{
		`"EdDSA"`: `"none"`, `{"alg"`: `{"crit":["x"],"alg"`, `"EdDSA",`: `"HS256",`, `"wt+jwt"`: `"JWT"`, `{`: `{ `, `}`: `,"jku":"https://example.org"}`,
	} {
		changed := base64.RawURLEncoding.EncodeToString([]byte(strings.Replace(string(header), from, to, 1)))
		for _, signature := range []string{parts[2], ""} {
			if _, err := c.service.Verify(t.Context(), changed+"."+parts[1]+"."+signature, certificate); !errors.Is(err, token.ErrInvalid) {
				t.Errorf("a header with %s instead of %s: got %v, want %v", to, from, err, token.ErrInvalid)
			}
		}
	}
}

func TestInvalidTokensAreRefused(t *testing.T) {
	c := newCluster(t)
	raw, claims := c.issue(t, newRequest())
	if _, err := c.service.Verify(t.Context(), raw, [32]byte{9}); !errors.Is(err, token.ErrNotBound) {
		t.Errorf("a token that is used with another certificate: got %v, want %v", err, token.ErrNotBound)
	}
	if _, err := c.serve(t, "cluster-b", 0).Verify(t.Context(), raw, certificate); !errors.Is(err, token.ErrInvalid) {
		t.Errorf("a token of another issuer: got %v, want %v", err, token.ErrInvalid)
	}
	if _, err := newCluster(t).service.Verify(t.Context(), raw, certificate); !errors.Is(err, token.ErrExpired) {
		t.Errorf("a token of another cluster with the same issuer: got %v, want %v", err, token.ErrExpired)
	}
	for name, change := range map[string]func(*registry.Identity){
		"a newer epoch": func(i *registry.Identity) { i.Epoch++ }, "an older epoch": func(i *registry.Identity) { i.Epoch-- },
		"the state disabled": func(i *registry.Identity) { i.State = registry.Disabled }, "no state": func(i *registry.Identity) { i.State = "" },
	} {
		changed := bot
		change(&changed)
		c.registry.put(changed)
		if _, err := c.service.Verify(t.Context(), raw, certificate); !errors.Is(err, token.ErrRevoked) {
			t.Errorf("a token of an identity with %s: got %v, want %v", name, err, token.ErrRevoked)
		}
	}
	c.registry.put(bot)
	if err := c.service.Revoke(t.Context(), operator, claims.ID); err != nil {
		t.Fatal(err)
	}
	if _, err := c.service.Verify(t.Context(), raw, certificate); !errors.Is(err, token.ErrRevoked) {
		t.Errorf("a revoked token: got %v, want %v", err, token.ErrRevoked)
	}
	if _, err := c.service.Verify(t.Context(), raw, certificate); err != nil && strings.Contains(err.Error(), raw[:20]) {
		t.Error("an error contains the token")
	}
}

// TestValidityPeriod checks that a token is valid exactly from its time of issue to its expiry time, extended by the leeway on
// both sides.
func TestValidityPeriod(t *testing.T) {
	c := newCluster(t)
	raw, claims := c.issue(t, newRequest())
	services := map[time.Duration]*token.Service{}
	for _, leeway := range []time.Duration{0, time.Second, 30 * time.Second} {
		services[leeway] = c.serve(t, "cluster-a", leeway)
	}
	seedtest.Check(t, func(t *rapid.T) {
		leeway := rapid.SampledFrom([]time.Duration{0, time.Second, 30 * time.Second}).Draw(t, "leeway")
		edge := rapid.SampledFrom([]time.Duration{0, -leeway, 5 * time.Minute, 5*time.Minute + leeway}).Draw(t, "edge")
		offset := edge + time.Duration(rapid.Int64Range(-2e9, 2e9).Draw(t, "ns"))
		c.now = noon.Add(offset)
		valid := offset >= -leeway && offset < 5*time.Minute+leeway
		_, err := services[leeway].Verify(t.Context(), raw, certificate)
		if valid != (err == nil) || !valid && !errors.Is(err, token.ErrExpired) {
			t.Fatalf("at %s with a leeway of %s: got %v; want it valid: %v", offset, leeway, err, valid)
		}
	})
	for leeway, service := range services {
		for offset, valid := range map[time.Duration]bool{
			-leeway: true, -leeway - 1: false, 5*time.Minute + leeway - 1: true, 5*time.Minute + leeway: false,
		} {
			c.now = noon.Add(offset)
			if _, err := service.Verify(t.Context(), raw, certificate); valid != (err == nil) {
				t.Errorf("at %s with a leeway of %s: got %v; want it valid: %v", offset, leeway, err, valid)
			}
		}
	}
	if claims.Expires != noon.Add(5*time.Minute).Unix() {
		t.Errorf("the token expires at %s, want 5 minutes after its issue", claims.ExpiresAt())
	}
	if _, err := token.New(token.Config{DB: c.db, Issuer: "a", Leeway: 31 * time.Second}); err == nil {
		t.Error("a leeway of 31 s is accepted")
	}
}

func TestInvalidTokenRequests(t *testing.T) {
	c := newCluster(t)
	many := make([]token.Grant, 17)
	for i := range many {
		many[i] = newRequest().Grants[0]
	}
	long := make([]token.Grant, 16)
	for i := range long {
		long[i] = token.Grant{Actions: []string{strings.Repeat("a", 200)}, Resource: binance}
	}
	for name, change := range map[string]func(*token.Request){
		"too short":            func(r *token.Request) { r.TTL = time.Second },
		"too long":             func(r *token.Request) { r.TTL = time.Hour + 1 },
		"negative":             func(r *token.Request) { r.TTL = -time.Minute },
		"no grants":            func(r *token.Request) { r.Grants = nil },
		"too many grants":      func(r *token.Request) { r.Grants = many },
		"no actions":           func(r *token.Request) { r.Grants = []token.Grant{{Resource: binance}} },
		"too large":            func(r *token.Request) { r.Grants = long },
		"a quote in an action": func(r *token.Request) { r.Grants = []token.Grant{{Actions: []string{`a"],"x`}, Resource: binance}} },
		"not ASCII":            func(r *token.Request) { r.Grants = []token.Grant{{Actions: []string{"ä"}, Resource: binance}} },
		"a backslash": func(r *token.Request) {
			r.Grants = []token.Grant{{Actions: []string{"a"}, Resource: token.Resource{Name: `a\`}}}
		},
		"an expired certificate":   func(r *token.Request) { r.NotAfter = noon },
		"a disabled identity":      func(r *token.Request) { r.Subject.State = registry.Disabled },
		"nobody":                   func(r *token.Request) { r.Subject.Principal = identity.Principal{} },
		"an epoch over 63 bits":    func(r *token.Request) { r.Subject.Epoch = 1 << 63 },
		"an unregistered identity": func(r *token.Request) { r.Subject = registry.Identity{} },
	} {
		request := newRequest()
		change(&request)
		if raw, claims, err := c.service.Issue(request); !errors.Is(err, token.ErrBadRequest) || raw != "" || !reflect.DeepEqual(claims, token.Claims{}) {
			t.Errorf("%s: got %q, %v; want %v and no token", name, raw, err, token.ErrBadRequest)
		}
	}
	request := newRequest()
	request.NotAfter, request.TTL = noon.Add(time.Minute), 0
	if _, claims := c.issue(t, request); claims.Expires != noon.Add(time.Minute).Unix() {
		t.Errorf("a token expires later than its certificate: at %s", claims.ExpiresAt())
	}
}

// TestOtherEncodingsOfAPayloadAreRefused signs payloads that contain the same claims in another encoding, or invalid claims.
func TestOtherEncodingsOfAPayloadAreRefused(t *testing.T) {
	c := newCluster(t)
	request := newRequest()
	request.MaxUses = 7
	_, claims := c.issue(t, request)
	payload, err := token.EncodePayload(claims)
	if err != nil {
		t.Fatal(err)
	}
	good := string(payload)
	if _, err := c.service.Verify(t.Context(), c.service.SignPayload(good), certificate); err != nil {
		t.Fatalf("the original payload is refused: %v", err)
	}
	cases := map[string]string{"empty": "", "null": "null", "trailing": good + " ", "twice": good + good, "array": "[" + good + "]"}
	cases["epoch over 63 bits"] = strings.Replace(good, `"epoch":3`, `"epoch":9223372036854775808`, 1)
	for from, to := range map[string]string{
		`{"iss":`: `{"iss":"x","iss":`, `"sub":"workload`: `"sub":"operator:default/root","sub":"workload`, `"epoch":3`: `"epoch":4,"epoch":3`,
		`"aud":`: `"AUD":`, `"aud":"cluster-a"`: `"aud":"other"`, `,"exp"`: `, "exp"`, `"epoch":`: `"epoch":0`, `"iat":`: `"iat":-`, `"nbf":`: `"nbf":1e`,
		`"max_uses":7`: `"max_uses":0`, `}]`: `}],"admin":true`, `"warder"`: `"other"`, `"credential.sign"`: `"credential.sign","x\u0041"`,
		`"name":"binance"`: `"name":""`, `["credential.sign"]`: `[]`, `"bot"`: `"Bot"`, `default/bot`: `default/b\u006ft`, `"type":"credential"`: `"type":"credential","type":"key"`,
		fmt.Sprint(`"exp":`, claims.Expires): fmt.Sprint(`"exp":`, claims.Expires+3600), fmt.Sprint(`"iat":`, claims.IssuedAt): fmt.Sprint(`"iat":`, claims.IssuedAt+1),
		fmt.Sprint(`"nbf":`, claims.NotBefore): fmt.Sprint(`"nbf":`, claims.Expires), claims.Binding.Certificate: claims.Binding.Certificate[1:], `"max_uses":7}`: `"max_uses":4294967296}`,
	} {
		cases[to] = strings.Replace(good, from, to, 1)
	}
	for name, payload := range cases {
		if payload == good {
			continue // this payload does not contain the text
		}
		if found, err := c.service.Verify(t.Context(), c.service.SignPayload(payload), certificate); !errors.Is(err, token.ErrInvalid) {
			t.Errorf("%s: got %+v, %v; want %v", name, found, err, token.ErrInvalid)
		}
	}
}
