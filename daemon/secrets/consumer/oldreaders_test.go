package consumer_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/internal/slicesx"
	"warder/internal/testkit/seedtest"
	"warder/keystore"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// onlySecrets knows no profile of an exchange.
type onlySecrets struct{ credential.Profiles }

func (onlySecrets) Choose(context.Context, string) (credential.Pin, credential.Format, error) {
	return credential.Pin{Name: credential.Static}, nil, nil
}

func (onlySecrets) Forget(credential.Handle) {}

func TestTheListOfAllSecretsHasEachOldReader(t *testing.T) {
	random, ctx, clock, shop := seedtest.Rand(t), t.Context(), time.Now(), identity.MustName("shop")
	var secrets []credential.Handle
	for _, name := range []string{"a", "b", "c"} {
		secrets = append(secrets, credential.Handle{Namespace: shop, Name: identity.MustName(name)})
	}
	keystoretest.CheckIndex(t, random, func(db *kv.DB) keystoretest.Index {
		store := credential.New(db, onlySecrets{})
		tracker := consumer.New(consumer.Config{DB: db, Clock: func() time.Time { return clock }})
		change := func() { // some fail, because the secret exists or is missing
			clock = clock.Add(time.Second)
			h := secrets[random.IntN(len(secrets))]
			who := identity.Principal{Kind: identity.Workload, Namespace: shop, Name: identity.MustName(fmt.Sprint("w", random.IntN(2)))}
			store.Create(ctx, h, credential.Static, anyValues(), clock)
			switch stored, _ := store.Get(ctx, h); random.IntN(6) {
			case 0:
				store.Delete(ctx, h, credential.Deletion{}, clock)
			case 1, 2:
				store.Rotate(ctx, h, anyValues(), time.Hour, clock)
			default:
				record := map[string]any{"credential": h, "reader": who, "version": stored.ActiveVersion(), "time": clock}
				if active := stored.Active(); random.IntN(3) > 0 { // the format of release 0.5.0 lacks this
					version := consumer.NewVersion(active.Number, active.Created)
					record["unreported"] = []any{map[string]any{"version": version, "time": clock}}
				}
				storeRecord(t, db, kv.K("secret-reader", "shop", h.Name.String(), who.String()), record)
			}
		}
		return keystoretest.Index{Change: change, Check: func() {
			var want []string
			for _, h := range secrets {
				want = append(want, listOld(t, tracker, h)...)
			}
			if got := listOld(t, tracker, credential.Handle{}); !slices.Equal(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
		}}
	})
}

func storeRecord(t *testing.T, db *kv.DB, key kv.Key, record any) {
	if err := db.Update(t.Context(), func(tx *kv.Tx) error { return kvjson.Put(tx, key, record) }); err != nil {
		t.Fatal(err)
	}
}

func anyValues() credential.Values { return credential.Values{"a": keystore.NewSecret([]byte("x"))} }

func listOld(t *testing.T, tracker *consumer.Tracker, h credential.Handle) []string {
	entries, err := tracker.List(t.Context(), h)
	if err != nil {
		t.Fatal(err)
	}
	entries = slices.DeleteFunc(entries, func(e consumer.Entry) bool { return e.Version == e.Active })
	return slicesx.Map(entries, func(e consumer.Entry) string { return e.Secret.String() + " " + e.String() })
}
