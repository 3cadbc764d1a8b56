package credential_test

import (
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/secretfield"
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

// No operation may reach a credential from another namespace, or with another name.
func TestCredentialsOfOtherNamespacesAreUnreachable(t *testing.T) {
	f := open(t)
	f.create(t, newHandle("trading", "binance"))
	ctx := t.Context()
	for _, h := range []credential.Handle{newHandle("other", "binance"), newHandle("trading", "other"), newHandle("binance", "trading")} {
		operations := map[string]func() error{
			"get":      func() error { _, err := f.Get(ctx, h); return err },
			"sign":     func() error { _, err := f.sign(t, h); return err },
			"reveal":   func() error { _, _, err := f.Reveal(ctx, h, 0, now()); return err },
			"reveal 1": func() error { _, _, err := f.Reveal(ctx, h, 1, now()); return err },
			"rotate": func() error {
				_, err := f.Rotate(ctx, h, values("api_key", "a", "secret", "b"), 0, now())
				return err
			},
			"destroy": func() error { _, err := f.Destroy(ctx, h, credential.Selector{Number: 1}, nil, now()); return err },
			"delete":  func() error { _, err := f.Delete(ctx, h, credential.Deletion{}, now()); return err },
		}
		for name, operation := range operations {
			if err := operation(); !errors.Is(err, credential.ErrNotFound) {
				t.Errorf("%s of %s: got %v, want %v", name, h, err, credential.ErrNotFound)
			}
		}
	}
	if list, err := f.List(ctx, identity.MustName("other")); err != nil || len(list) != 0 {
		t.Errorf("another namespace lists %v, %v; want nothing", list, err)
	}
	if _, err := f.sign(t, newHandle("trading", "binance")); err != nil {
		t.Errorf("signing with the credential itself: %v", err)
	}
}

func TestRotate(t *testing.T) {
	f := open(t)
	ctx, h := t.Context(), newHandle("trading", "binance")
	f.create(t, h)
	if _, err := f.sign(t, h); err != nil {
		t.Fatal(err)
	}
	c, err := f.Rotate(ctx, h, values("api_key", "second", "ed25519_key", ed25519Key), time.Hour, now())
	if err != nil || c.ActiveVersion() != 2 || c.Versions[0].State != keystore.Retired || !c.Versions[0].Ends.Equal(now().Add(time.Hour)) {
		t.Fatalf("Rotate returned %+v, %v; want version 2 active and version 1 retired for an hour", c, err)
	}
	s, err := f.sign(t, h)
	if err != nil || s.Version != 2 || s.Request.Header.Get("X-MBX-APIKEY") != "second" || strings.Contains(string(s.Request.Body), orderSig) {
		t.Errorf("the new version does not sign: %+v %v", s, err)
	}
	old, version, err := f.Reveal(ctx, h, 1, now())
	if err != nil || version.Number != 1 || string(old["secret"].Reveal()) != secret {
		t.Errorf("the previous version cannot be revealed in its grace period: %v", err)
	}
	if n, err := f.Sweep(ctx, now().Add(59*time.Minute)); n != 0 || err != nil {
		t.Errorf("before the grace period ended, Sweep destroyed %d versions, want none: %v", n, err)
	}
	if n, err := f.Sweep(ctx, now().Add(time.Hour)); n != 1 || err != nil {
		t.Errorf("Sweep destroyed %d versions, want 1: %v", n, err)
	}
	if n, err := f.Sweep(ctx, now().Add(time.Hour)); n != 0 || err != nil {
		t.Errorf("the second Sweep destroyed %d versions, want none: %v", n, err)
	}
	if _, _, err := f.Reveal(ctx, h, 1, now()); !errors.Is(err, keystore.ErrDestroyed) {
		t.Errorf("revealing the destroyed version: got %v, want %v", err, keystore.ErrDestroyed)
	}
	if s, err := f.sign(t, h); err != nil || s.Version != 2 {
		t.Errorf("after Sweep, version %d signs, want 2: %v", s.Version, err)
	}
	if _, err := f.Rotate(ctx, h, values("api_key", "a", "secret", "b"), -1, now()); !errors.Is(err, credential.ErrInvalid) {
		t.Errorf("a negative grace period: got %v, want %v", err, credential.ErrInvalid)
	}
	if _, err := f.Rotate(ctx, h, values("api_key", "a", "secret", "b"), credential.MaxGrace+1, now()); !errors.Is(err, credential.ErrInvalid) {
		t.Errorf("a grace period that is too long: got %v, want %v", err, credential.ErrInvalid)
	}
}

// TestLaterRotationsDoNotChangeGracePeriods rotates without a grace period and then with a long one, and the other way round. Later rotations
// must not change when an earlier version ends. After its grace period, a version must be unusable even before a sweep.
func TestLaterRotationsDoNotChangeGracePeriods(t *testing.T) {
	f := open(t)
	ctx, h := t.Context(), newHandle("trading", "binance")
	f.create(t, h)
	rotate := func(grace time.Duration) credential.Credential {
		t.Helper()
		c, err := f.Rotate(ctx, h, values("api_key", "next", "secret", "s"), grace, now())
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	rotate(0)
	rotate(24 * time.Hour)
	rotate(time.Hour)
	c := rotate(24 * time.Hour)
	if c.Versions[0].State != keystore.Destroyed {
		t.Errorf("a version without a grace period is %v, want it destroyed", c.Versions[0].State)
	}
	for i, grace := range []time.Duration{24 * time.Hour, time.Hour, 24 * time.Hour} {
		if v := c.Versions[i+1]; !v.Ends.Equal(now().Add(grace)) {
			t.Errorf("version %d ends at %s; want the end of its grace period of %s", v.Number, v.Ends, grace)
		}
	}
	if _, _, err := f.Reveal(ctx, h, 3, now().Add(time.Hour-1)); err != nil {
		t.Errorf("the version cannot be revealed in its grace period: %v", err)
	}
	if _, _, err := f.Reveal(ctx, h, 3, now().Add(time.Hour)); !errors.Is(err, keystore.ErrDestroyed) {
		t.Errorf("revealing a version after its grace period, before a sweep: got %v, want %v", err, keystore.ErrDestroyed)
	}
	if n, err := f.Sweep(ctx, now().Add(time.Hour)); n != 1 || err != nil {
		t.Errorf("after an hour, Sweep destroyed %d versions, want 1: %v", n, err)
	}
}

// TestDestroyTakesEffectAtOnce destroys a version before its grace period ends, as after a leak.
func TestDestroyTakesEffectAtOnce(t *testing.T) {
	f := open(t)
	ctx, h := t.Context(), newHandle("trading", "binance")
	f.create(t, h)
	if _, err := f.Rotate(ctx, h, values("api_key", "second", "secret", "s"), credential.MaxGrace, now()); err != nil {
		t.Fatal(err)
	}
	first := credential.Selector{Number: 1}
	if c, err := f.Destroy(ctx, h, first, nil, now()); err != nil || c.Versions[0].State != keystore.Destroyed || c.ActiveVersion() != 2 {
		t.Errorf("destroyed: %+v, %v", c, err)
	}
	if _, _, err := f.Reveal(ctx, h, 1, now()); !errors.Is(err, keystore.ErrDestroyed) {
		t.Errorf("revealing the destroyed version: got %v, want %v", err, keystore.ErrDestroyed)
	}
	if s, err := f.sign(t, h); err != nil || s.Version != 2 {
		t.Errorf("the active version does not sign any more: %v", err)
	}
}

// TestSweepContinuesAfterAnError checks that a sweep continues with the other credentials after it has failed to destroy a version of one.
func TestSweepContinuesAfterAnError(t *testing.T) {
	f := open(t)
	for _, h := range []credential.Handle{newHandle("trading", "a"), newHandle("trading", "b")} {
		f.create(t, h)
		if _, err := f.Rotate(t.Context(), h, values("api_key", "k", "secret", "s"), time.Hour, now()); err != nil {
			t.Fatal(err)
		}
	}
	f.log.FailNext(keystoretest.NotDone)
	if n, err := f.Sweep(t.Context(), now().Add(time.Hour)); n != 1 || !errors.Is(err, keystoretest.ErrNotDone) {
		t.Errorf("Sweep destroyed %d versions, %v; want 1, %v", n, err, keystoretest.ErrNotDone)
	}
}

// TestSweepIgnoresReplacedCredentials replaces a credential by a new one with the same name during a sweep. The sweep must not destroy a
// version of the new credential.
func TestSweepIgnoresReplacedCredentials(t *testing.T) {
	f := open(t)
	ctx, h := t.Context(), newHandle("trading", "binance")
	f.create(t, h)
	if _, err := f.Rotate(ctx, h, values("api_key", "second", "secret", "s"), time.Hour, now()); err != nil {
		t.Fatal(err)
	}
	f.log.BeforeNextProposal(func() {
		if _, err := f.Delete(ctx, h, credential.Deletion{}, now()); err != nil {
			t.Error(err)
		}
		f.create(t, h)
	})
	if n, err := f.Sweep(ctx, now().Add(time.Hour)); n != 0 || err != nil {
		t.Errorf("Sweep destroyed %d versions of the new credential: %v", n, err)
	}
	if s, err := f.sign(t, h); err != nil || s.Version != 1 {
		t.Errorf("the new credential does not sign: %v", err)
	}
}

// TestCreateSucceedsIfTheNodeIsSealedMeanwhile seals the node after a credential was created, but before Create returns. Create must still return
// the credential.
func TestCreateSucceedsIfTheNodeIsSealedMeanwhile(t *testing.T) {
	f := open(t)
	f.log.BeforeNextProposal(f.log.Keys().Clear)
	if c := f.create(t, newHandle("trading", "binance")); c.ActiveVersion() != 1 || c.Revision == 0 {
		t.Errorf("Create returned %+v; want version 1 active", c)
	}
}

// Create and Rotate must refuse invalid fields. The error must not contain their values.
func TestInvalidFieldsAreRefused(t *testing.T) {
	f := open(t)
	ctx, h := t.Context(), newHandle("trading", "binance")
	const canary = "cAnArYcAnArY"
	long := strings.Repeat("x", 16<<10)
	cases := []struct {
		name, profile string
		values        credential.Values
		want          error
	}{
		{"unknown profile", "nobody", values("secret", canary), broker.ErrUnknownProfile},
		{"invalid key", "binance", values("api_key", "k", "ed25519_key", canary), secretfield.ErrInvalid},
		{"missing field", "binance", values("secret", canary), secretfield.ErrInvalid},
		{"unknown field", "binance", values("api_key", "k", "secret", "s", "pin", canary), secretfield.ErrInvalid},
		{"no fields", "static", nil, credential.ErrInvalid},
		{"too large", "static", values("a", strings.Repeat(long, 64), "b", canary), credential.ErrInvalid},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if _, err := f.Create(ctx, h, c.profile, c.values, now()); !errors.Is(err, c.want) || strings.Contains(err.Error(), canary) {
				t.Errorf("got %v; want %v without the value", err, c.want)
			}
			if _, err := f.Get(ctx, h); !errors.Is(err, credential.ErrNotFound) {
				t.Errorf("reading the refused credential: got %v, want %v", err, credential.ErrNotFound)
			}
		})
	}
	f.create(t, h)
	if _, err := f.Rotate(ctx, h, values("api_key", "k", "rsa_key", canary), 0, now()); !errors.Is(err, secretfield.ErrInvalid) || strings.Contains(err.Error(), canary) {
		t.Errorf("rotating with an invalid field: got %v; want %v without the value", err, secretfield.ErrInvalid)
	}
	if c, err := f.Get(ctx, h); err != nil || len(c.Versions) != 1 {
		t.Errorf("the refused rotation changed the credential: %+v %v", c, err)
	}
}

func TestStaticCredential(t *testing.T) {
	f := open(t)
	ctx, h := t.Context(), newHandle("trading", "database")
	if _, err := f.Create(ctx, h, "static", values("PASSWORD", " p w\n", "tls.key", "\x00\xff\n"), now()); err != nil {
		t.Fatal(err)
	}
	got, version, err := f.Reveal(ctx, h, 0, now())
	if err != nil || version.Number != 1 || len(got) != 2 || string(got["PASSWORD"].Reveal()) != " p w\n" || string(got["tls.key"].Reveal()) != "\x00\xff\n" {
		t.Errorf("the revealed fields are not those that were stored: %v", err)
	}
	got.Wipe()
	if _, err := f.sign(t, h); !errors.Is(err, secretfield.ErrInvalid) {
		t.Errorf("signing with a static credential: got %v, want %v", err, secretfield.ErrInvalid)
	}
	f.create(t, newHandle("trading", "binance"))
	list, err := f.List(ctx, identity.MustName("trading"))
	if err != nil || len(list) != 2 || list[0].Handle.Name.String() != "binance" || list[1].Profile != "static" {
		t.Errorf("list: %+v %v", list, err)
	}
	if _, err := f.Delete(ctx, h, credential.Deletion{}, now()); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Get(ctx, h); !errors.Is(err, credential.ErrNotFound) {
		t.Errorf("reading the deleted credential: got %v, want %v", err, credential.ErrNotFound)
	}
	if _, _, err := f.Reveal(ctx, h, 1, now()); !errors.Is(err, credential.ErrNotFound) {
		t.Errorf("revealing the deleted credential: got %v, want %v", err, credential.ErrNotFound)
	}
}

// If the replicated log fails, Create and Rotate must return its error. After a conflict with another change, they must try again.
func TestFailuresOfTheReplicatedLog(t *testing.T) {
	f := open(t)
	ctx, h := t.Context(), newHandle("trading", "binance")
	fields := values("api_key", apiKey, "secret", secret)
	f.log.FailNext(keystoretest.NotDone)
	if c, err := f.Create(ctx, h, "binance", fields, now()); !errors.Is(err, keystoretest.ErrNotDone) || c.Revision != 0 {
		t.Errorf("Create, if the log fails before the change: got %v, want %v", err, keystoretest.ErrNotDone)
	}
	f.log.FailNext(keystoretest.DoneButFailed)
	if c, err := f.Create(ctx, h, "binance", fields, now()); !errors.Is(err, keystoretest.ErrUnknown) || c.Revision != 0 {
		t.Errorf("Create, if the log fails after the change: got %v, want %v", err, keystoretest.ErrUnknown)
	}
	if _, err := f.Create(ctx, h, "binance", fields, now()); !errors.Is(err, credential.ErrExists) {
		t.Errorf("creating the stored credential again: got %v, want %v", err, credential.ErrExists)
	}
	f.log.FailNext(keystoretest.Conflict, keystoretest.Conflict)
	if c, err := f.Rotate(ctx, h, values("api_key", "second", "secret", "s"), 0, now()); err != nil || len(c.Versions) != 2 {
		t.Errorf("Rotate did not succeed after two conflicts: %+v %v", c, err)
	}
	f.log.FailNext(keystoretest.DoneButFailed)
	if _, err := f.Rotate(ctx, h, values("api_key", "third", "secret", "s"), 0, now()); !errors.Is(err, keystoretest.ErrUnknown) {
		t.Errorf("Rotate, if the log fails after the change: got %v, want %v", err, keystoretest.ErrUnknown)
	}
	if s, err := f.sign(t, h); err != nil || s.Version != 3 {
		t.Errorf("the stored version does not sign: %v", err)
	}
}
