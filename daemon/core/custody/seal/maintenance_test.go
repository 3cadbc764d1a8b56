package seal_test

import (
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/keystore/kv"
)

// TestDataKeyIsRotatedAtItsLimit reaches the limit only with the sum of two members' encryptions.
func TestDataKeyIsRotatedAtItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 200
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		for _, m := range []*testMember{n1, n2} {
			if _, err := n1.keeper.RotationStatus(t.Context()); !errors.Is(err, seal.ErrNoRotation) {
				t.Fatalf("below the limit: got %v; want %v", err, seal.ErrNoRotation)
			}
			m.stop()
			m.encryptionLimit = limit
			m.newKeeper()
			m.start(t)
			m.waitUnsealed(t)
			for i := range limit / 2 {
				m.writeRecord(t, "record", strconv.Itoa(i))
			}
		}
		n1.waitRotationDone(t)
		if records := n1.audited.Load() + n2.audited.Load(); records != 1 {
			t.Errorf("got %d audit records of the rotation; want 1", records)
		}
		n2.checkRecord(t, "record", strconv.Itoa(limit/2-1))
		if count, err := n1.keeper.Encryptions(t.Context()); err != nil || count >= limit/2 {
			t.Errorf("the new key starts with %d encryptions, %v", count, err)
		}
	})
}

func TestExpiredJoinTokensAreDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		for _, ttl := range []time.Duration{time.Nanosecond, time.Nanosecond, time.Hour} {
			if _, _, err := n1.keeper.CreateJoinToken(t.Context(), identity.Creator{}, "n2", hsm.Fingerprint{}, ttl, false); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Millisecond)
		if err := n1.keeper.DeleteExpiredJoinTokens(t.Context(), time.Now()); err != nil {
			t.Fatal(err)
		}
		left := 0
		err := n1.db.View(t.Context(), func(tx *kv.Tx) error {
			for range tx.Scan(kv.K("seal-join-token")) {
				left++
			}
			return nil
		})
		if err != nil || left != 1 {
			t.Errorf("got %d tokens, %v; want 1", left, err)
		}
	})
}

func TestMemberHasOnlyItsReportedTLSKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		if err := n1.keeper.ReportTLS(t.Context(), seal.TLSReport{Key: "own"}); err != nil {
			t.Fatal(err)
		}
		member, _, err := n1.keeper.Member(t.Context(), "n1")
		if own := member.NodeFingerprint(); err != nil || !member.HasKeys(own, "own") || member.HasKeys(own, "other") || member.HasKeys(hsm.Fingerprint{}, "own") {
			t.Errorf("the member accepts the wrong keys: %+v, %v", member.TLS, err)
		}
	})
}
