package broker_test

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

// Every lease must be a valid credential of its profile.
func TestLeaseFields(t *testing.T) {
	derive := func(field string) [64]byte { return sha512.Sum512([]byte(field)) }
	for _, name := range registry(t).Names() {
		p := profile(t, name)
		fields, err := p.LeaseFields("WARDERLEASE", derive)
		if errors.Is(err, secretfield.ErrInvalid) {
			continue // there are no leases for this profile
		}
		if err == nil {
			_, err = p.DecodeLeaseFields(fields)
		}
		if err != nil || !strings.Contains(string(fields["api_key"]), "WARDERLEASE") {
			t.Errorf("%s: got %q, %v", name, fields, err)
		}
		// ccxt, for example, accepts keys for Coinbase only in the form in which Coinbase issues them.
		if name == "coinbase" && !strings.HasPrefix(string(fields["ec_key"]), "-----BEGIN EC PRIVATE KEY-----\n") {
			t.Errorf("the lease for Coinbase has the key %q", fields["ec_key"])
		}
	}
}

// Clients of Coinbase write the members of a token in different orders, and choose different claims. The lease must accept all that are valid.
func TestLeaseForCoinbase(t *testing.T) {
	const key, target = "WARDERLEASE", "GET api.coinbase.com/api/v3/brokerage/accounts"
	p := profile(t, "coinbase")
	seed := sha256.Sum256(nil)
	private := ed25519.NewKeyFromSeed(seed[:])
	lease, err := p.DecodeFields(map[string][]byte{"api_key": []byte(key), "ed25519_seed": []byte(base64.StdEncoding.EncodeToString(seed[:]))})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, head, claims string
		want               error
	}{
		{"coinbase-api", `{"alg":"EdDSA","kid":"WARDERLEASE","nonce":"n"}`, `{"iss":"cdp","nbf":1499827319,"exp":1499827439,"sub":"WARDERLEASE","uri":"` + target + `"}`, nil},
		{"another request", `{"alg":"EdDSA","kid":"WARDERLEASE","nonce":"n"}`, `{"iss":"cdp","nbf":1499827319,"sub":"WARDERLEASE","uri":"` + target + `/1"}`, wire.ErrLease},
		{"no request", `{"alg":"EdDSA","kid":"WARDERLEASE","nonce":"n"}`, `{"iss":"cdp","nbf":1499827319,"sub":"WARDERLEASE"}`, wire.ErrLease},
		{"another key", `{"alg":"EdDSA","kid":"x","nonce":"n"}`, `{"iss":"cdp","nbf":1499827319,"sub":"x","uri":"` + target + `"}`, wire.ErrLease},
		{"an old token", `{"alg":"EdDSA","kid":"WARDERLEASE","nonce":"n"}`, `{"iss":"cdp","nbf":1499827000,"sub":"WARDERLEASE","uri":"` + target + `"}`, broker.ErrClock},
	} {
		input := base64.RawURLEncoding.EncodeToString([]byte(c.head)) + "." + base64.RawURLEncoding.EncodeToString([]byte(c.claims))
		signature := ed25519.Sign(private, []byte(input))
		send := func(signature []byte) error {
			call, err := p.Parse(wire.Request{Method: "GET", URL: "https://api.coinbase.com/api/v3/brokerage/accounts", Header: http.Header{
				"Authorization": {"Bearer " + input + "." + base64.RawURLEncoding.EncodeToString(signature)},
			}})
			if err != nil {
				t.Fatal(err)
			}
			_, err = call.Verify(lease, testTime())
			return err
		}
		if err := send(signature); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, err, c.want)
		}
		signature[0] ^= 1
		if err := send(signature); err == nil {
			t.Errorf("%s: a changed signature is accepted", c.name)
		}
	}
}

// ccxt signs the whole URL for Bitstamp. If the bot reaches Warder through a base URL, that URL is the agent's.
func TestLeaseWithBaseURL(t *testing.T) {
	const base, key = "http://127.0.0.1:8450/x/", "WARDERLEASE"
	const nonce, timestamp, form, body = "f93c979d-b00d-43a9-9b9c-fd4cd9547fa6", "1499827319559", "application/x-www-form-urlencoded", "amount=1&price=50000"
	p := profile(t, "bitstamp")
	lease, err := p.DecodeFields(map[string][]byte{"api_key": []byte(key), "secret": []byte("lease")})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, signed, base string
		want               error
	}{
		{"the broker's URL", "", "", nil},
		{"the broker's URL, although there is a base URL", "", base, nil},
		{"the base URL", base, base, nil},
		{"the base URL without its scheme", "127.0.0.1:8450/x/", base, nil},
		{"the URL of another agent", "http://127.0.0.1:1/x/", base, wire.ErrLease},
		{"a base URL that the agent did not see", base, "", wire.ErrLease},
		{"a base URL that is no agent's", "www.bitstamp.net/api/v2/sell/btcusd/", "www.bitstamp.net/api/v2/sell/btcusd/", wire.ErrMalformed},
	} {
		message := "BITSTAMP " + key + "POST" + c.signed + "www.bitstamp.net/api/v2/buy/btcusd/" + form + nonce + timestamp + "v2" + body
		call, err := p.Parse(wire.Request{
			Method: "POST", URL: "https://www.bitstamp.net/api/v2/buy/btcusd/", Base: c.base, Body: []byte(body), Header: http.Header{
				"X-Auth": {"BITSTAMP " + key}, "X-Auth-Nonce": {nonce}, "X-Auth-Timestamp": {timestamp}, "X-Auth-Version": {"v2"}, "Content-Type": {form},
				"X-Auth-Signature": {hex.EncodeToString(computeHMAC(sha256.New, "lease", message))},
			},
		})
		if err == nil {
			_, err = call.Verify(lease, testTime())
		}
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, err, c.want)
		}
	}
}
