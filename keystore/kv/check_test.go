package kv_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"warder/keystore/kv"
)

// TestACheckGuardsEachChangeAgainstThoseOfOthers has a check that fails once the state differs from what it has first seen.
func TestACheckGuardsEachChangeAgainstThoseOfOthers(t *testing.T) {
	db, _, _ := openDB(t)
	errChanged := errors.New("the state has changed")
	type change func(tx *kv.Tx, scope string)
	put := func(parts ...string) change {
		return func(tx *kv.Tx, scope string) { tx.Put(kv.K(append([]string{scope}, parts...)...), []byte("new")) }
	}
	remove := func(parts ...string) change {
		return func(tx *kv.Tx, scope string) { tx.Delete(kv.K(append([]string{scope}, parts...)...)) }
	}
	for name, test := range map[string]struct {
		own, foreign change // in this order; each may be nil
		want         error  // of the context's next change
	}{
		"nothing happens":                                       {nil, nil, nil},
		"another writes the record":                             {nil, put("record"), errChanged},
		"another writes after an aside":                         {put("aside"), put("record"), errChanged},
		"another deletes after an aside":                        {put("aside"), remove("record"), errChanged},
		"another empties the list":                              {put("aside"), remove("list", "only"), errChanged},
		"it writes the record":                                  {put("record"), put("aside"), nil},
		"it deletes the record":                                 {remove("record"), nil, nil},
		"it extends the list":                                   {put("list", "next"), nil, nil},
		"it empties the list":                                   {remove("list", "only"), nil, nil},
		"another writes the record after it":                    {put("record"), put("record"), errChanged},
		"another deletes the record after it":                   {put("record"), remove("record"), errChanged},
		"another extends the list after it":                     {put("list", "next"), put("list", "last"), errChanged},
		"another empties the list after it":                     {put("list", "only"), remove("list", "only"), errChanged},
		"another empties the list after its deletion elsewhere": {remove("record"), remove("list", "only"), errChanged},
	} {
		update(t, db, func(tx *kv.Tx) {
			tx.Put(kv.K(name, "record"), []byte("old"))
			tx.Put(kv.K(name, "list", "only"), []byte("old"))
		})
		stateIn := func(tx *kv.Tx) string {
			record, _, _ := tx.Get(kv.K(name, "record"))
			list, _ := scan(tx, kv.K(name, "list"))
			return fmt.Sprint(record, list)
		}
		var first string
		must(t, db.View(t.Context(), func(tx *kv.Tx) error { first = stateIn(tx); return nil }))
		checked := kv.WithCheck(t.Context(), func(tx *kv.Tx) error {
			if stateIn(tx) != first {
				return errChanged
			}
			return nil
		})
		// Neither a further check nor a context that outlives its parent removes the first check.
		derived := kv.WithCheck(context.WithoutCancel(checked), func(*kv.Tx) error { return nil })
		apply := func(ctx context.Context, c change) error {
			if c == nil {
				return nil
			}
			return db.Update(ctx, func(tx *kv.Tx) error { c(tx, name); return nil })
		}
		must(t, apply(derived, test.own))
		must(t, apply(t.Context(), test.foreign))
		for _, ctx := range []context.Context{checked, derived} {
			if err := apply(ctx, put("next")); !errors.Is(err, test.want) {
				t.Errorf("%s: %v; want %v", name, err, test.want)
			}
		}
	}
}
