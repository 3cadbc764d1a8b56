package registry_test

import (
	"fmt"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestExpiringCertificatesFollowChangesAndTime(t *testing.T) {
	const lifetime = 8 * time.Hour
	random, ctx, now := seedtest.Rand(t), t.Context(), time.Now()
	keystoretest.CheckIndex(t, random, func(db *kv.DB) keystoretest.Index {
		r := registry.New(db, func() time.Time { return now }, nil)
		change := func() { // some fail, because the identity exists or is missing
			who := identity.Principal{Kind: identity.Workload, Namespace: identity.MustName("shop")}
			who.Name = identity.MustName(fmt.Sprint("w", random.IntN(20)))
			if random.IntN(4) == 0 {
				r.Revoke(ctx, who)
			} else {
				ends := now.Add(time.Duration(random.Int64N(int64(lifetime))))
				r.Create(ctx, who, nil, registry.Key{Issued: ends.Add(-lifetime), Ends: ends})
			}
		}
		return keystoretest.Index{Change: change, Check: func() {
			if err := r.Reload(ctx); err != nil {
				t.Fatal(err)
			}
			for minutes := range time.Duration(5) {
				at, want := now.Add(minutes*25*time.Minute), 0
				for one := range r.All() {
					if key, hasKey := one.NewestKey(); hasKey && at.Sub(key.Ends).Abs() < lifetime/4 {
						want++
					}
				}
				if got := len(r.ExpiringSoon(at)); got != want {
					t.Fatalf("got %d identities, want %d", got, want)
				}
			}
			r.ExpiringSoon(now) // so that the next check begins with a valid cache
		}}
	})
}
