package acme

import (
	"crypto"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/devices/ca"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var (
	broker  = identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("plant"), Name: identity.MustName("broker")}
	profile = ca.Profile{Namespace: broker.Namespace, Name: identity.MustName("servers"), Lifetime: 24 * time.Hour, ChallengeKey: "key"}
	noon    = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// FuzzMessage checks that nothing but the one signed message verifies, and that every error is one of ACME's.
func FuzzMessage(f *testing.F) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	must(f, err)
	const url, payload = "https://node/acme/plant/servers/new-order", `{"identifiers":[{"type":"dns","value":"a.example"}]}`
	for _, options := range []*jose.SignerOptions{{EmbedJWK: true}, (&jose.SignerOptions{}).WithHeader("kid", "account")} {
		signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: key}, options.WithHeader("url", url).WithHeader("nonce", "nonce"))
		must(f, err)
		signed, err := signer.Sign([]byte(payload))
		must(f, err)
		m, err := parseMessage([]byte(signed.FullSerialize()), accountAlgorithms)
		must(f, err)
		must(f, m.verify(public))
		f.Add([]byte(signed.FullSerialize()))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := parseMessage(data, accountAlgorithms)
		if _, isRefusal := errors.AsType[refusal](err); err != nil && !isRefusal {
			t.Fatal(err)
		}
		if err == nil && m.verify(public) == nil && (m.url != url || m.nonce != "nonce" || string(m.payload) != payload) {
			t.Fatalf("another message verifies: %+v", m)
		}
	})
}

// FuzzHeader reaches the parsers of headers and keys, which base64url hides from FuzzMessage's mutations.
func FuzzHeader(f *testing.F) {
	f.Add(`{"alg":"ES256","url":"u","nonce":"n","kid":"k"}`)
	f.Add(`{"alg":"EdDSA","url":"u","jwk":{"kty":"OKP","crv":"Ed25519","x":"O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik"}}`)
	f.Add(`{"alg":"RS256","url":"u","jwk":{"kty":"RSA","n":"AQ","e":"AQAB"},"crit":["b64"],"b64":false}`)
	f.Add(`{"alg":"ES256","url":"u","jwk":{"kty":"oct","k":"AQ"}}`)
	f.Fuzz(func(t *testing.T, header string) {
		data, _ := json.Marshal(object{"protected": base64.RawURLEncoding.EncodeToString([]byte(header)), "payload": "", "signature": "AA"})
		m, err := parseMessage(data, accountAlgorithms)
		if _, isRefusal := errors.AsType[refusal](err); err != nil && !isRefusal {
			t.Fatal(err)
		}
		if err == nil && ((m.key == nil) == (m.keyID == "") || m.verify(m.key) == nil) {
			t.Fatalf("accepted: %+v", m)
		}
		isKey([]byte(header), nil)
	})
}

func FuzzNames(f *testing.F) {
	f.Add("dns", "*.A.example")
	f.Add("ip", "2001:DB8:0::1")
	f.Add("dns", "192.0.2.1")
	f.Fuzz(func(t *testing.T, kind, value string) {
		names, err := parseNames([]identifier{{kind, value}})
		if err != nil {
			return
		}
		again, err := parseNames([]identifier{identifierOf(names[0])})
		if err != nil || !slices.Equal(names, again) || identifierOf(names[0]).Type != kind || strings.Trim(names[0], "abcdefghijklmnopqrstuvwxyz0123456789.:*-") != "" {
			t.Fatalf("%s %q became %q, and then %q: %v", kind, value, names, again, err)
		}
	})
}

func FuzzNonce(f *testing.F) {
	valid := sealNonce(profile, append([]byte{0, 0, 0, 1}, make([]byte, nonceBodySize-4)...))
	_, err := checkNonce(profile, valid, noon)
	must(f, err)
	f.Add(valid + "\n")
	f.Add(newNonce(ca.Profile{ChallengeKey: "another"}, noon))
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := checkNonce(profile, text, noon); err == nil && text != valid {
			t.Fatalf("accepted %q", text)
		}
	})
}

func TestNodesNamesAreRefused(t *testing.T) {
	db, _ := keystoretest.Open(t)
	member := seal.Member{Address: "10.0.0.1:8444", Endpoint: "https://Warder.plant.example", TLS: seal.TLSReport{Hosts: "2001:db8::1 one.lan.example"}}
	must(t, db.Update(t.Context(), func(tx *kv.Tx) error {
		return kvjson.Put(tx, kv.K(seal.MemberRecordsPrefix().Parts()[0], "one"), member)
	}))
	for name, isRefused := range map[string]bool{
		"10.0.0.1": true, "warder.plant.example": true, "*.plant.example": true, "2001:db8::1": true, "*.lan.example": true,
		"10.0.0.2": false, "mqtt.plant.example": false, "*.warder.plant.example": false,
	} {
		err := db.View(t.Context(), func(tx *kv.Tx) error { return CheckNoNode(tx, []string{"a.example", name}) })
		if errors.Is(err, errNodeName) != isRefused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The limit must be low enough for the one transaction that revokes a workload.
func TestAWorkloadAtItsLimitCanBeRevoked(t *testing.T) {
	db, _ := keystoretest.Open(t)
	now := noon
	s, account := NewStore(db, nil, func() time.Time { return now }), Account{ID: "account", Workload: broker}
	issued := func(i int) ca.Issued {
		return ca.Issued{CA: profile.Name, Serial: fmt.Sprintf("%x", i), NotAfter: noon.Add(profile.Lifetime)}
	}
	must(t, db.Update(t.Context(), func(tx *kv.Tx) (err error) {
		for i := range maxOrders - 1 {
			err = errors.Join(err, Order{ID: fmt.Sprint(i), Workload: broker, Expires: issued(i).NotAfter, Issued: issued(i), Chain: [][]byte{{1}}}.put(tx))
		}
		return err
	}))
	order := func() error {
		_, err := s.createOrder(t.Context(), account, profile, []string{"a.example"})
		return err
	}
	must(t, order())
	if err := order(); !errors.Is(err, errTooMany) {
		t.Errorf("one order too many: %v", err)
	}
	now = now.Add(2 * orderLifetime)
	must(t, s.DeleteExpired(t.Context(), now))
	if _, orders, err := s.List(t.Context(), broker); err != nil || len(orders) != maxOrders-1 {
		t.Errorf("%d orders after the open one has expired: %v", len(orders), err)
	}
	known := registry.Identity{Principal: broker, State: registry.Enabled}
	must(t, db.Update(t.Context(), func(tx *kv.Tx) error { return FollowIdentity(tx, known, known, now) }))
	must(t, db.View(t.Context(), func(tx *kv.Tx) error {
		isRevoked, err := ca.IsRevoked(tx, broker.Namespace, issued(maxOrders-2))
		if !isRevoked {
			t.Error("the last certificate is not revoked")
		}
		return err
	}))
}

func TestRateOfAWorkload(t *testing.T) {
	db, _ := keystoretest.Open(t)
	server := NewServer(NewStore(db, nil, func() time.Time { return noon }), Config{Explain: rpc.PublicReasonAndMessage, Logger: slog.New(slog.DiscardHandler)})
	q, method := &request{message: &message{nonce: "nonce"}}, server.Authenticator()
	q.caller.Principal = broker
	must(t, method.Consume(t.Context(), q))
	for range 499 {
		if err := method.Consume(t.Context(), q); !errors.Is(err, errNonce) {
			t.Fatal(err)
		}
	}
	err, header := method.Consume(t.Context(), q), http.Header{}
	answer := server.describe(t.Context(), header, err)
	if !errors.Is(err, ratelimit.ErrLimited) || answer.body["type"] != "urn:ietf:params:acme:error:rateLimited" || header.Get("Retry-After") != "1" {
		t.Errorf("after the burst: %v, %v", answer, header)
	}
}

// Release 0.4.0 has printed keys of 33 bytes.
func TestShortBindingKeyWorksWithEachAlgorithm(t *testing.T) {
	secret, encode := []byte(strings.Repeat("k", 33)), base64.RawURLEncoding.EncodeToString
	for algorithm, hash := range map[string]crypto.Hash{"HS256": crypto.SHA256, "HS384": crypto.SHA384, "HS512": crypto.SHA512} {
		header, mac := encode(fmt.Appendf(nil, `{"alg":%q,"url":"u","kid":"k"}`, algorithm)), hmac.New(hash.New, secret)
		mac.Write([]byte(header + ".e30"))
		m, err := parseMessage(fmt.Appendf(nil, `{"protected":%q,"payload":"e30","signature":%q}`, header, encode(mac.Sum(nil))), bindingAlgorithms)
		must(t, err)
		if !m.hasMAC(secret) || m.hasMAC(secret[1:]) {
			t.Errorf("%s refuses the right key, or accepts another", algorithm)
		}
	}
}
