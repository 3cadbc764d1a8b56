package peerproof_test

import (
	"bytes"
	"testing"

	"warder/daemon/core/custody/peerproof"
	"warder/hsm"
	"warder/hsm/softtoken"
)

var challenge = []byte("a connection")

func newMember(t testing.TB) (hsm.Token, peerproof.Subject) {
	token, err := softtoken.Open(softtoken.Config{})
	if err != nil {
		t.Fatal(err)
	}
	signer, err := token.NodeKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return token, peerproof.Subject{ClusterID: "cluster", Node: "one", NodeKey: signer.Fingerprint()}
}

func TestAProofFitsOneMemberAndOneConnection(t *testing.T) {
	token, subject := newMember(t)
	otherToken, otherHSM := newMember(t)
	key := peerproof.NewKey()
	key.Endorse(t.Context(), otherToken, subject)
	if key.Err() == nil || key.Prove(challenge) != nil {
		t.Fatal("another HSM has endorsed the key")
	}
	key.Endorse(t.Context(), token, subject)
	if err := token.Close(); err != nil {
		t.Fatal(err)
	}
	key.Endorse(t.Context(), token, subject)
	proof := key.Prove(challenge)
	if err := peerproof.Verify(subject, challenge, proof); err != nil || key.Err() != nil {
		t.Fatalf("after the HSM was closed: %v, %v", err, key.Err())
	}
	otherCluster, otherNode := subject, subject
	otherCluster.ClusterID, otherNode.Node = "other", "two"
	for _, other := range []peerproof.Subject{otherCluster, otherNode, otherHSM} {
		if peerproof.Verify(other, challenge, proof) == nil {
			t.Errorf("the proof fits %v", other)
		}
	}
	if peerproof.Verify(subject, []byte("another connection"), proof) == nil {
		t.Error("the proof fits another connection")
	}
	for i := range proof {
		changed := bytes.Clone(proof)
		changed[i] ^= 1
		if peerproof.Verify(subject, challenge, changed) == nil || peerproof.Verify(subject, challenge, proof[:i]) == nil {
			t.Errorf("a proof is accepted that was changed or cut at byte %d", i)
		}
	}
}

func FuzzVerify(f *testing.F) {
	token, subject := newMember(f)
	key := peerproof.NewKey()
	key.Endorse(f.Context(), token, subject)
	f.Add(key.Prove([]byte("another connection")))
	f.Fuzz(func(t *testing.T, proof []byte) {
		if peerproof.Verify(subject, challenge, proof) == nil {
			t.Error("a proof is accepted for a challenge that nobody has signed")
		}
	})
}
