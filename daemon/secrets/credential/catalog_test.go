package credential_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/internal/slicesx"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestTheCatalogAgreesWithTheRecords(t *testing.T) {
	registry, err := profiles()
	if err != nil {
		t.Fatal(err)
	}
	random, ctx, clock := seedtest.Rand(t), t.Context(), now()
	keystoretest.CheckIndex(t, random, func(db *kv.DB) keystoretest.Index {
		store := exchangekey.New(db, registry)
		change := func() { // some fail, because the secret exists or is missing
			clock = clock.Add(10 * time.Minute)
			h := newHandle([]string{"a", "a-b", "b"}[random.IntN(3)], fmt.Sprint("s", random.IntN(3)))
			switch random.IntN(7) {
			case 0, 1:
				store.Create(ctx, h, credential.Static, values("a", "x"), clock)
			case 2, 3:
				store.Rotate(ctx, h, values("a", "y"), time.Duration(random.IntN(3))*time.Hour, clock)
			case 4:
				store.Annotate(ctx, h, credential.Metadata{Owner: new(clock.String()), Expires: new(clock.Add(day))}, nil)
			case 5:
				store.Delete(ctx, h, credential.Deletion{}, clock)
			case 6:
				checkSweep(t, store.Store, clock)
			}
		}
		return keystoretest.Index{Change: change, Check: func() { checkCatalog(t, store.Store) }}
	})
}

func checkSweep(t *testing.T, store *credential.Store, now time.Time) {
	if _, err := store.Sweep(t.Context(), now); err != nil {
		t.Fatal(err)
	}
	all, _ := store.ListAll(t.Context())
	for _, c := range all {
		if slices.ContainsFunc(c.Versions, func(v credential.Version) bool { return !v.Ends.IsZero() && !v.Ends.After(now) }) {
			t.Fatalf("the sweep has left a version of %s", c.Handle)
		}
	}
}

func checkCatalog(t *testing.T, store *credential.Store) {
	catalog, err := store.Catalog(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if all, _ := store.ListAll(t.Context()); len(all) != len(catalog) {
		t.Fatalf("the catalog has %d of %d credentials", len(catalog), len(all))
	}
	lasting := func(s *credential.Summary) bool { return s.Expires.IsZero() }
	if expiring, _ := store.Expiring(t.Context(), time.Now()); len(expiring) != len(slices.DeleteFunc(slices.Clone(catalog), lasting)) {
		t.Fatalf("%d secrets are expiring, but not so many have a date", len(expiring))
	}
	count := 0
	for _, namespace := range catalog.Namespaces() {
		stored, _ := store.List(t.Context(), namespace)
		want := credential.Catalog(slicesx.Map(stored, credential.Credential.Summary))
		if got := catalog.In(namespace); !reflect.DeepEqual(got, want) || !reflect.DeepEqual(catalog.Find(want[0].Handle), want[0]) {
			t.Fatalf("the catalog of %s differs from its records %+v", namespace, stored)
		}
		count += len(stored)
	}
	if count != len(catalog) {
		t.Fatalf("the namespaces have %d of %d credentials", count, len(catalog))
	}
}
