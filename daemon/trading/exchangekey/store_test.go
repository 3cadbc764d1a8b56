package exchangekey_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/keystore"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

type fixture struct {
	*exchangekey.Store
	db      *kv.DB
	log     *keystoretest.FaultyLog
	profile *broker.Profile
}

// profiles are loaded once, because that takes long under the race detector.
var profiles = sync.OnceValues(catalog.Builtin)

func open(t testing.TB) *fixture {
	t.Helper()
	registry, err := profiles()
	if err != nil {
		t.Fatal(err)
	}
	profile, err := registry.Get("binance")
	if err != nil {
		t.Fatal(err)
	}
	db, log := keystoretest.Open(t)
	return &fixture{Store: exchangekey.New(db, registry), db: db, log: log, profile: profile}
}

// otherNode returns a store on another node of the cluster.
func (f *fixture) otherNode(t testing.TB) *exchangekey.Store {
	t.Helper()
	registry, err := profiles()
	if err != nil {
		t.Fatal(err)
	}
	return exchangekey.New(f.db, registry)
}

const (
	apiKey     = "vmPUZE6mv9SD5VNHk4HlWFsOr6aKE2zvsw0MuIgwCIPy6utIco14y7Ju91duEh8A"
	secret     = "NhqPtmdSJYdKjVHjA7PZj4Mge3R5YNiP1e3UZjInClVN65XAbvqqM6A7H5fATj0j"
	ed25519Key = "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIIJEYWtGBrhACmb9Dvy+qa8WEf0lQOl1s4CLIAB9m89u\n-----END PRIVATE KEY-----\n"
	order      = "symbol=LTCBTC&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=0.1&recvWindow=5000&timestamp=1499827319559"
	orderSig   = "c8db56825ae71d6d79447849e617115f4a920fa2acdcab2b053c4b2838bd6b71" // Binance's own example
)

func now() time.Time { return time.UnixMilli(1499827319559) }

func values(pairs ...string) credential.Values {
	v := credential.Values{}
	for i := 0; i < len(pairs); i += 2 {
		v[pairs[i]] = keystore.NewSecret([]byte(pairs[i+1]))
	}
	return v
}

func newHandle(namespace, name string) credential.Handle {
	return credential.Handle{Namespace: identity.MustName(namespace), Name: identity.MustName(name)}
}

func (f *fixture) create(t testing.TB, h credential.Handle) credential.Credential {
	t.Helper()
	c, err := f.Create(t.Context(), h, "binance", values("api_key", apiKey, "secret", secret), now())
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (f *fixture) sign(t testing.TB, h credential.Handle) (exchangekey.Signed, error) {
	t.Helper()
	call, err := f.profile.Parse(wire.Request{Method: "POST", URL: "https://api.binance.com/api/v3/order", Body: []byte(order),
		Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}})
	if err != nil {
		t.Fatal(err)
	}
	return f.Sign(t.Context(), h, call, now())
}

func TestCreateAndSign(t *testing.T) {
	f := open(t)
	h := newHandle("trading", "binance")
	c := f.create(t, h)
	if c.Handle != h || c.Profile != "binance" || c.ActiveVersion() != 1 || c.Revision == 0 ||
		len(c.Versions) != 1 || !slices.Equal(c.Versions[0].Fields, []string{"api_key", "secret"}) {
		t.Errorf("Create returned %+v; want version 1 active", c)
	}
	for range 2 { // parsed, then cached
		s, err := f.sign(t, h)
		if err != nil || s.Version != 1 || string(s.Request.Body) != order+"&signature="+orderSig {
			t.Errorf("signed: %s %v", s.Request.Body, err)
		}
	}
	if f.Cached() != 1 {
		t.Errorf("%d credentials in memory after two signatures, want 1", f.Cached())
	}
	if _, err := f.Create(t.Context(), h, "binance", values("api_key", "a", "secret", "b"), now()); !errors.Is(err, credential.ErrExists) {
		t.Errorf("creating the credential again: got %v, want %v", err, credential.ErrExists)
	}
	if text := fmt.Sprintf("%+v", c); strings.Contains(text, secret) || strings.Contains(text, apiKey) {
		t.Error("the credential contains its secret values")
	}
}
