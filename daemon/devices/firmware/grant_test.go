package firmware_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/devices/firmware"
	"warder/daemon/secrets/signingkey"
	"warder/hsm"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// granted has a grant for two signatures within an hour, and a clock that the test sets.
type granted struct {
	*firmware.Signer
	t    *testing.T
	db   *kv.DB
	keys *signingkey.Keys
	use  firmware.Use
	now  time.Time
}

func newGrant(t *testing.T) *granted {
	g := &granted{t: t, now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
	clock := func() time.Time { return g.now }
	db, _ := keystoretest.Open(t)
	g.db, g.keys = db, signingkey.NewKeys(db, nil, clock)
	g.Signer = firmware.New(db, g.keys, clock)
	holder := identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("plant"), Name: identity.MustName("build")}
	g.use = firmware.Use{Signer: identity.Creator{Principal: holder, Epoch: 3}, Digest: make([]byte, 32)}
	g.use.Key = g.createKey("boot")
	var err error
	g.use.ID, err = g.CreateGrant(t.Context(), g.use.Key, &firmware.Grant{Signer: holder, Epoch: 3, Left: 2, Expires: g.now.Add(time.Hour)})
	g.check(err)
	return g
}

func (g *granted) check(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *granted) createKey(name string) signingkey.Key {
	g.t.Helper()
	owner := g.use.Signer.Principal
	key, err := g.keys.Create(g.t.Context(), owner.Namespace, identity.MustName(name),
		signingkey.Spec{Algorithm: hsm.ECDSAP256SHA256, Custody: signingkey.CustodySealed, Purpose: signingkey.PurposeFirmware, Owner: owner})
	g.check(err)
	return key
}

func (g *granted) sign() error {
	_, err := g.SignWithGrant(g.t.Context(), g.use)
	return err
}

func TestGrantCoversOnlyWhatWasGranted(t *testing.T) {
	for name, change := range map[string]func(*granted){
		"a later epoch":  func(g *granted) { g.use.Signer.Epoch++ },
		"another signer": func(g *granted) { g.use.Signer.Principal.Name = identity.MustName("other") },
		"another key":    func(g *granted) { g.use.Key = g.createKey("other") },
		"another ID":     func(g *granted) { g.use.ID += "A" },
		"expired":        func(g *granted) { g.now = g.now.Add(time.Hour) },
		"used up":        func(g *granted) { g.check(g.sign()) },
		"another version": func(g *granted) {
			var err error
			g.use.Key, err = g.keys.Rotate(g.t.Context(), g.use.Key.Namespace, g.use.Key.Name)
			g.check(err)
			g.use.Key.Chosen = 2
		},
		"rotated": func(g *granted) {
			var err error
			g.use.Key, err = g.keys.Rotate(g.t.Context(), g.use.Key.Namespace, g.use.Key.Name)
			g.check(err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGrant(t)
			g.check(g.sign())
			change(g)
			if err := g.sign(); !errors.Is(err, firmware.ErrGrant) {
				t.Errorf("got %v, want %v", err, firmware.ErrGrant)
			}
		})
	}
}

func TestCleanUpDeletesOnlyExpiredGrants(t *testing.T) {
	g := newGrant(t)
	start := g.now
	g.now = start.Add(time.Hour - time.Second)
	g.check(g.DeleteExpired(t.Context(), g.now))
	g.check(g.sign())

	g.now = start.Add(time.Hour + time.Second)
	g.check(g.DeleteExpired(t.Context(), g.now))
	g.now = start // the grant would be valid again if it still existed
	if err := g.sign(); !errors.Is(err, firmware.ErrGrant) {
		t.Errorf("got %v, want %v", err, firmware.ErrGrant)
	}
}

func TestOnlyValidGrantsNeedTheProduct(t *testing.T) {
	g := newGrant(t)
	for later, want := range map[time.Duration]string{0: "plant/boot", time.Hour: ""} {
		g.check(g.db.View(t.Context(), func(tx *kv.Tx) error {
			keys, err := firmware.GrantedKeys(tx, g.now.Add(later))
			if strings.Join(keys, " ") != want {
				t.Errorf("after %s: got %q, want %q", later, keys, want)
			}
			return err
		}))
	}
}
