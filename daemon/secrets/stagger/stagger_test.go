package stagger_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/stagger"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestTurnsLieApartWithinTheirBound(t *testing.T) {
	db, _ := keystoretest.Open(t)
	now, shop := time.Now(), identity.MustName("shop")
	store := stagger.Store{DB: db, Clock: func() time.Time { return now }}
	take := func(namespace identity.Name, group string, replica int) time.Duration {
		t.Helper()
		wait, err := store.Take(t.Context(), namespace, stagger.Program{Group: group, Name: fmt.Sprint(replica)}, time.Minute)
		if err != nil || wait < 0 || wait > time.Minute {
			t.Fatalf("replica %d waits %s: %v", replica, wait, err)
		}
		return wait
	}
	for _, pace := range []time.Duration{0, time.Second, 5 * time.Second} { // at which the replicas learn of a change
		now = now.Add(time.Hour)
		var turns []time.Time
		for replica := range 11 {
			turns, now = append(turns, now.Add(take(shop, "web", replica))), now.Add(pace)
			slices.SortFunc(turns, time.Time.Compare)
			gap := 12 * time.Second
			if replica >= 6 {
				gap /= 2
			}
			for i := 1; i < len(turns); i++ {
				if turns[i].Sub(turns[i-1]) < gap {
					t.Fatalf("at a pace of %s, the turns are %v", pace, turns)
				}
			}
		}
	}
	if wait := take(shop, "other", 1) + take(shop, "other", 1) + take(identity.MustName("lab"), "web", 1); wait != 0 {
		t.Errorf("programs that are alone wait %s", wait)
	}
	for replica := range 210 {
		take(shop, "many", replica)
	}
	now = now.Add(time.Hour)
	if err := store.Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	db.View(t.Context(), func(tx *kv.Tx) error {
		for item := range tx.Scan(kv.K("restart-turns")) {
			t.Errorf("a record is left: %s", item.Value)
		}
		return nil
	})
}
