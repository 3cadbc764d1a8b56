package lease_test

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/trading/lease"
)

func TestKeyTypes(t *testing.T) {
	c := newCluster(t)
	bot := c.workload(t, "bot")
	issue := func(exchange, keyType string) (fields map[string][]byte, err error) {
		profile, err := c.profiles.Get(exchange)
		if err != nil {
			t.Fatal(err)
		}
		request := lease.Request{Subject: bot, Namespace: identity.MustName("trading"), Name: identity.MustName(exchange), TTL: time.Hour}
		request.KeyType = lease.ChooseKeyType(profile, keyType)
		_, fields, err = c.Issue(request, profile)
		return fields, err
	}

	for _, test := range []struct{ exchange, keyType, fields, refusal string }{
		{"binance", "", "api_key secret", ""},
		{"binance", "ed25519", "api_key ed25519_key", ""},
		{"coinbase", "ecdsa", "api_key ec_key", ""},
		{"coinbase", "ed25519", "api_key ed25519_seed", ""},
		{"binance", "rsa", "", "use hmac or ed25519"},
		{"bybit", "ed25519", "", "only one type of key"},
		{"kraken", "ed25519", "", "only one type of key"},
	} {
		fields, err := issue(test.exchange, test.keyType)
		if test.refusal != "" {
			if !errors.Is(err, secretfield.ErrInvalid) || !strings.Contains(err.Error(), test.refusal) {
				t.Errorf("%v: got %v", test, err)
			}
		} else if names := strings.Join(slices.Sorted(maps.Keys(fields)), " "); err != nil || names != test.fields {
			t.Errorf("%v: got %s, %v", test, names, err)
		}
		// ccxt and python-binance treat a longer text as an RSA key.
		if key := fields["ed25519_key"]; key != nil && (len(key) > 120 || !bytes.HasPrefix(key, []byte("-----BEGIN PRIVATE KEY-----\n"))) {
			t.Errorf("%v: the key is %q", test, key)
		}
	}
}
