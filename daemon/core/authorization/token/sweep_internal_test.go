package token

import (
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
	"warder/keystore/keyring"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestARevocationIsKeptUntilItsTokenHasExpired(t *testing.T) {
	db, _ := keystoretest.Open(t)
	end, key := time.Unix(10_000, 0), kv.K("revocation", "1")
	isKeptAt := func(limit time.Time) bool {
		ruletest.Accepted(t, map[string]error{
			"storing": db.Update(t.Context(), func(tx *kv.Tx) error {
				tx.Put(key, ruletest.Must(end.MarshalText()))
				return nil
			}),
		})
		ruletest.Accepted(t, map[string]error{
			"sweeping": db.Update(t.Context(), func(tx *kv.Tx) error { return deleteExpired(tx, key, limit) }),
		})
		return db.View(t.Context(), func(tx *kv.Tx) error {
			_, _, err := tx.Get(key)
			return err
		}) == nil
	}
	ruletest.True(t, map[string]bool{"at its end": isKeptAt(end)})
	ruletest.False(t, map[string]bool{"after it": isKeptAt(end.Add(time.Second))})
}

func TestWhichKeySignsATokenNow(t *testing.T) {
	start := time.Unix(10_000, 0)
	keys := view{signers: []signer{{id: "first", from: start}, {id: "second", from: start.Add(time.Hour)}}}
	at := func(d time.Duration) string { return ruletest.Must(keys.signerAt(start.Add(d))).id }
	ruletest.Equal(t, "by a clock that is behind", at(-1), "first")
	ruletest.Equal(t, "before the second begins", at(time.Hour-1), "first")
	ruletest.Equal(t, "when it begins", at(time.Hour), "second")
	ruletest.RefusedAs(t, keyring.ErrSealed, map[string]error{"without keys": ruletest.Err((&view{}).signerAt(start))})
}
