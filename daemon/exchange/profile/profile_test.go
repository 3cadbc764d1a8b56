package profile_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/profile"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/keystore"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func file(name, host string) string {
	return fmt.Sprintf(`{name: %s, title: Shop, hosts: [%s.example.com], secret_fields: {api_key: utf8}, clock: {unit: s, window: 30s},
 schemes: [{name: key, signature_covers: [], place: [{at: "header:Key", value: "cred('api_key')"}]}],
 endpoints: [{methods: [GET], paths: [/items], class: read}], refusals: [{status: 403, body: '"{message}"'}]}`, name, host)
}

type fixture struct {
	*exchangekey.Store
	t  *testing.T
	db *kv.DB
}

// open returns a cluster of a release without built-in profiles.
func open(t *testing.T) fixture {
	db, _ := keystoretest.Open(t)
	return fixture{exchangekey.New(db, &catalog.Registry{}), t, db}
}

func (f fixture) expect(want, got error) {
	f.t.Helper()
	if !errors.Is(got, want) {
		f.t.Fatalf("got %v, want %v", got, want)
	}
}

func (f fixture) put(text, want string) {
	f.t.Helper()
	if pin, _, err := f.Profiles().Put(f.t.Context(), text, "alice", time.Now()); err != nil || pin.String() != want {
		f.t.Fatalf("got %s, %v; want %s", pin, err, want)
	}
}

func (f fixture) remove(name string, number uint32) error {
	_, err := f.Profiles().Delete(f.t.Context(), name, number, exchangekey.CountPins)
	return err
}

func (f fixture) expectHost(want string) {
	f.t.Helper()
	if p, err := f.Profile(f.t.Context(), handle); err != nil || !slices.Equal(p.Hosts, []string{want + ".example.com"}) {
		f.t.Fatalf("got %v, %v; want %s", p, err, want)
	}
}

var handle = credential.Handle{Namespace: identity.MustName("shop"), Name: identity.MustName("main")}

func key() credential.Values {
	return credential.Values{"api_key": keystore.NewSecret([]byte("token"))}
}

func TestNewKeysWaitForTheUpgrade(t *testing.T) {
	f := open(t)
	for _, key := range []string{"slippage_percent", "slippage_ticks", "max_cost"} {
		attributes := fmt.Sprintf(`attributes: {order: {%s: "param('bound')"}}, endpoints: [
			{methods: [POST], paths: [/order], class: trade, effect: increases, value: none, attributes: order, params: bound},`, key)
		text := strings.Replace(file("shop", "one"), "endpoints: [", attributes, 1)
		_, _, err := f.Profiles().Put(t.Context(), text, "alice", time.Now())
		if err == nil || !strings.Contains(err.Error(), "keys that are new in release 0.10.0") {
			t.Errorf("with %s: got %v", key, err)
		}
	}
}

func TestNewKeysOfAccountsWaitForTheUpgrade(t *testing.T) {
	f := open(t)
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"bitvavo", "coinbase"} { // with {uuid_client_id}, and with repeats_orders
		p, err := profiles.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		_, _, err = f.Profiles().Put(t.Context(), p.Source(), "alice", time.Now())
		if err == nil || !strings.Contains(err.Error(), "keys that are new in release 0.10.0") {
			t.Errorf("with a copy of %s: got %v", name, err)
		}
	}
}

func TestOnlySetPinMovesACredential(t *testing.T) {
	f, ctx := open(t), t.Context()
	f.put(file("shop", "one"), "shop@1")
	_, err := f.Create(ctx, handle, "shop", key(), time.Now())
	f.expect(nil, err)
	f.put(file("shop", "two"), "shop@2")
	f.put(strings.Replace(file("shop", "three"), "api_key: utf8", "api_key: utf8, secret: utf8", 1), "shop@3")
	_, err1 := f.Rotate(ctx, handle, key(), 0, time.Now())
	_, err2 := f.AddVersion(ctx, handle, credential.Change{Values: key(), Keep: true}, time.Now())
	_, err3 := f.SetEnvironment(ctx, handle, "production")
	f.expect(nil, errors.Join(err1, err2, err3))
	f.expectHost("one")
	old, _ := f.Profile(ctx, handle)
	call, err := old.Parse(wire.Request{Method: "GET", URL: "https://one.example.com/items"})
	f.expect(nil, err)
	_, err = f.Sign(ctx, handle, call, time.Now())
	f.expect(nil, err)

	for pin, want := range map[profile.Pin]error{{"shop", 3}: secretfield.ErrInvalid, {"shop", 4}: broker.ErrUnknownProfile, {"other", 1}: credential.ErrInvalid, {"shop", 2}: nil} {
		_, err = f.SetPin(ctx, handle, credential.Pin(pin))
		f.expect(want, err)
	}
	f.expectHost("two")
	_, err = f.Sign(ctx, handle, call, time.Now()) // a request that was parsed before the move
	f.expect(secretfield.ErrInvalid, err)
}

func TestNamesAndNumbersAreNotReused(t *testing.T) {
	f := open(t)
	f.put(file("shop", "one"), "shop@1")
	f.put(file("shop", "two"), "shop@2")
	f.put(file("shop", "two"), "shop@2")
	_, err := f.Create(t.Context(), handle, "shop@1", key(), time.Now())
	f.expect(nil, err)
	f.expect(profile.ErrInUse, f.remove("shop", 0))
	f.expect(nil, f.remove("shop", 2))
	f.expect(broker.ErrUnknownProfile, f.remove("shop", 2))
	f.put(file("shop", "three"), "shop@3")
	_, deleteErr := f.Delete(t.Context(), handle, credential.Deletion{}, time.Now())
	f.expect(nil, errors.Join(deleteErr, f.remove("shop", 0)))
	_, _, err = f.Profiles().Put(t.Context(), file("shop", "four"), "alice", time.Now())
	f.expect(profile.ErrNameUsed, err)
	f.put(file("shop", "three"), "shop@4")
}

func TestLaterBuiltInProfileWithTheSameName(t *testing.T) {
	f := open(t)
	f.put(file("binance", "own"), "binance@1")
	_, err := f.Create(t.Context(), handle, "binance", key(), time.Now())
	f.expect(nil, err)
	builtin, err := catalog.Builtin()
	f.expect(nil, err)
	f.Store = exchangekey.New(f.db, builtin)
	f.expectHost("own")
	for text, want := range map[string]string{"binance": "", "binance@builtin": "binance", "binance@1": "binance@1", "binance@0": "", "bybit": "bybit", "bybit@latest": ""} {
		if p, err := f.Profiles().Choose(t.Context(), text); (err != nil) != (want == "") || err == nil && p.ID() != want {
			t.Errorf("%s: want %q, got the error %v", text, want, err)
		}
	}
}

func TestLimitOfVersions(t *testing.T) {
	f := open(t)
	var first *broker.Profile
	for i := range profile.MaxVersions + 2 {
		if i >= profile.MaxVersions {
			_, _, err := f.Profiles().Put(t.Context(), file("other", "one"), "alice", time.Now())
			f.expect(profile.ErrTooMany, err)
			f.expect(nil, f.remove("shop", uint32(i)))
		}
		f.put(file("shop", fmt.Sprint("h", i)), fmt.Sprint("shop@", i+1))
		p, err := f.Profiles().Choose(t.Context(), "shop")
		if f.expect(nil, err); i == 0 {
			first = p
		}
	}
	if p, _ := f.Profiles().Choose(t.Context(), "shop@1"); p != first {
		t.Error("the cache has dropped a stored version, which would close its connections")
	}
}
