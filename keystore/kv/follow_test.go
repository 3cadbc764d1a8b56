package kv_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestFollowerReadsOnlyChanges(t *testing.T) {
	db, _ := keystoretest.Open(t)
	follower := db.Follow(kv.K("a"))
	defer follower.Close()
	random, want, got := rand.New(rand.NewPCG(1, 2)), map[string]string{}, map[kv.Target]kv.Item{}
	for round := range 100 {
		name, value, deletes := fmt.Sprint(random.IntN(30)), fmt.Sprint(round), random.IntN(3) == 0
		err := db.Update(t.Context(), func(tx *kv.Tx) error {
			tx.Put(kv.K("a"), []byte(value))
			tx.Put(kv.K("b", name), []byte(value))
			if want["a/"+name] = value; deletes {
				tx.Delete(kv.K("a", name))
				delete(want, "a/"+name)
			} else {
				tx.Put(kv.K("a", name), []byte(value))
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		switch round {
		case 40:
			db.WakeWatchers()
		case 60:
			follower.Restart()
			refused := errors.New("refused")
			if err := follower.CatchUp(t.Context(), func() {}, func(*kv.Tx, kv.Change) error { return refused }); !errors.Is(err, refused) {
				t.Fatal(err)
			}
		}
		visits, isReset := 0, false
		err = follower.CatchUp(t.Context(), func() { clear(got); isReset = true }, func(_ *kv.Tx, change kv.Change) error {
			if delete(got, change.Target); change.Item != nil {
				got[change.Target] = *change.Item
			}
			visits++
			return nil
		})
		byName := map[string]string{}
		for _, item := range got {
			byName[item.Key.String()] = string(item.Value)
		}
		if err != nil || !maps.Equal(byName, want) || isReset != (round == 0 || round == 40 || round == 60) || !isReset && visits > 1 {
			t.Fatalf("round %d: %d visits, reset %t, error %v: got %v, want %v", round, visits, isReset, err, byName, want)
		}
	}
}
