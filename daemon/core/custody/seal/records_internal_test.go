package seal

import (
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"math/big"
	"testing"

	"warder/daemon/core/storage/kvread"
	"warder/internal/testkit/ruletest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestAnEvictionEndsTheJoinTokensForItsNameAndItsHSM(t *testing.T) {
	db, _ := keystoretest.Open(t)
	evicted := Member{Node: "a", NodeKey: []byte("a")}
	ruletest.Accepted(t, map[string]error{
		"storing": db.Update(t.Context(), func(tx *kv.Tx) (err error) {
			for _, token := range []JoinToken{{Node: "a"}, {Node: "b", Fingerprint: evicted.NodeFingerprint()}, {Node: "c"}} {
				err = errors.Join(err, kvjson.Put(tx, kv.K(joinTokens.Records, token.Node), token))
			}
			return err
		}),
	})
	ruletest.Accepted(t, map[string]error{
		"deleting": db.Update(t.Context(), func(tx *kv.Tx) error { return deleteJoinTokens(tx, evicted) }),
	})
	ruletest.Equal(
		t, "the tokens that are left", ruletest.Must(
			kvread.List[JoinToken](t.Context(), db, kv.K(joinTokens.Records)),
		), []JoinToken{{Node: "c"}},
	)
}

func TestWhatTheMembersKeysHaveInCommon(t *testing.T) {
	db, _ := keystoretest.Open(t)
	root := func(bits int) RootKey {
		return RootKey{
			Public: ruletest.Must(x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: new(big.Int).SetBit(big.NewInt(1), bits-1, 1), E: 65537})),
		}
	}
	ruletest.Accepted(t, map[string]error{
		"storing": db.Update(t.Context(), func(tx *kv.Tx) error {
			return errors.Join(
				kvjson.Put(tx, memberKey("a"), Member{Node: "a", NodeKey: []byte("one"), Root: root(3072)}),
				kvjson.Put(tx, memberKey("b"), Member{Node: "b", NodeKey: []byte("own"), Root: root(2048)}),
				kvjson.Put(tx, memberKey("c"), Member{Node: "c", NodeKey: []byte("one"), Root: root(3072)}),
			)
		}),
	})
	ruletest.Equal(t, "the weakest root key", ruletest.Must(kvread.View(t.Context(), db, WeakestRootBits)), 2048)
	ruletest.Equal(t, "those with one node key", ruletest.Must(kvread.View(t.Context(), db, NodesWithOneNodeKey)), []string{"a", "c"})
}
