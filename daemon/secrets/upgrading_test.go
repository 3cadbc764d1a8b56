package secrets_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/catalog"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/daemon/secrets/rotation/machine"
	"warder/daemon/trading/exchangekey"
	"warder/internal/testkit/testnode"
	"warder/keystore"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestUpgradeMovesARotationsValuesIntoTheKeystore(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		check := func(_ any, err error) { t.Helper(); testnode.FailOn(t, err) }
		db, _ := keystoretest.Open(t)
		builtin, err := catalog.Builtin()
		check(nil, err)
		ctx, credentials := t.Context(), exchangekey.New(db, builtin, rotation.Manager{})
		store := &rotation.Store{DB: db, Logger: slog.Default(), Clock: time.Now, SteadyClock: time.Now, Leads: func() bool { return true }}
		h, _ := credential.ParseHandle("shop/app")
		check(credentials.Create(ctx, h, credential.Static, credential.Values{"password": keystore.NewSecret([]byte("pw-active"))}, time.Now()))
		value := func(password string) machine.Value {
			return machine.Value{Fields: map[string]string{"password": password}}
		}
		old := rotation.Record{Secret: h, Fields: []string{"password"}, FormerPassword: "pw-former", Password: "pw-new",
			Step: machine.Creating, Active: value("pw-active"), Other: value("pw-new"), Leftovers: []machine.Value{value("pw-left")},
		}
		check(nil, db.Update(ctx, func(tx *kv.Tx) error { return kvjson.Put(tx, rotation.Key(h), old) }))
		leading, cancel := context.WithTimeout(ctx, 2500*time.Millisecond)
		defer cancel()
		check(nil, store.Run(leading))
		check(nil, db.View(ctx, func(tx *kv.Tx) error {
			stored, _, err := tx.Get(rotation.Key(h))
			if strings.Contains(string(stored), "pw-") {
				t.Errorf("the record still has a password: %s", stored)
			}
			return err
		}))
		r, err := store.SetSchedule(ctx, h, time.Hour, nil)
		check(nil, err)
		got := r.Active.Fields["password"] + r.Password + r.Other.Fields["password"] + r.Leftovers[0].Fields["password"]
		if got != "pw-activepw-newpw-newpw-left" {
			t.Errorf("the rotation has the values %s", got)
		}

		check(credentials.Delete(ctx, h, credential.Deletion{}, time.Now()))
		_, err = kvread.View(ctx, db, func(tx *kv.Tx) (keystore.Entry, error) { return keystore.Get(tx, rotation.ValuesRef(h)) })
		if !errors.Is(err, keystore.ErrNotFound) {
			t.Errorf("the values outlast their secret: %v", err)
		}
	})
}
