package audit_test

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/keystore/kv"
)

func TestForgedWatermarksAreRefused(t *testing.T) {
	own, other := verify.Origin{Node: "n1", Log: [8]byte{1}}, verify.Origin{Node: "n2", Log: [8]byte{2}}
	at := func(origin verify.Origin, size uint64) verify.Anchor {
		return verify.Anchor{Origin: origin, Size: size, Time: time.Unix(0, 0)}
	}
	for name, forged := range map[string]verify.Anchor{"shorter": at(own, 5), "of another log": at(other, 11)} {
		db := openDB(t)
		store := audit.NewAnchorStore(db)
		must(t, store.Put(t.Context(), at(own, 10)))
		must(t, store.Put(t.Context(), at(other, 11)))
		anchor, err := forged.MarshalBinary()
		must(t, err)
		deletion, err := json.Marshal(audit.Deletion{Origin: forged.Origin.String(), Entries: forged.Size})
		must(t, err)
		must(t, db.Update(t.Context(), func(tx *kv.Tx) error {
			tx.SetWatermark(kv.K("audit-latest", own.Node, hex.EncodeToString(own.Log[:])), 11, anchor)
			tx.SetWatermark(kv.K("audit-deleted", own.Node, hex.EncodeToString(own.Log[:])), 11, deletion)
			return nil
		}))

		results := map[string]error{}
		_, results["List"] = store.List(t.Context(), own.Node)
		_, results["Latest"] = store.Latest(t.Context())
		_, results["Deletions"] = store.Deletions(t.Context(), own.Node)
		results["Put"] = store.Put(t.Context(), at(own, 20))
		for method, err := range results {
			if !errors.Is(err, audit.ErrForged) {
				t.Errorf("%s: %s returns %v, want %v", name, method, err, audit.ErrForged)
			}
		}
		must(t, store.Put(t.Context(), at(other, 12)))
		_, err = store.List(t.Context(), other.Node)
		must(t, err)
	}
}

func TestReplacedAnchorDoesNotHideItsWatermark(t *testing.T) {
	db := openDB(t)
	store := audit.NewAnchorStore(db)
	original := verify.Anchor{Origin: verify.Origin{Node: "n1"}, Size: 10, Root: verify.Hash{1}, Time: time.Unix(0, 0)}
	must(t, store.Put(t.Context(), original))
	rewritten := original
	rewritten.Root = verify.Hash{2}
	must(t, db.Update(t.Context(), func(tx *kv.Tx) error {
		value, err := rewritten.MarshalBinary()
		tx.Put(kv.K("audit-anchor", "n1", "0000000000000000", "00000000000000000010"), value)
		return err
	}))
	anchors, err := store.List(t.Context(), "n1")
	if err != nil || !slices.ContainsFunc(anchors, func(a verify.Anchor) bool { return a.Root == original.Root }) {
		t.Errorf("the original anchor is missing: %v, error %v", anchors, err)
	}
}
