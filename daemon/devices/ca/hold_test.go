package ca_test

import (
	"fmt"
	"testing"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/internal/testkit/ruletest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestOnlyAHoldCanBeReleased(t *testing.T) {
	db, _ := keystoretest.Open(t)
	isRevokedAfter := func(reasons ...ca.Reason) bool {
		certificate := ca.Issued{CA: devices, Serial: fmt.Sprintf("%x", int(reasons[0])+16*len(reasons))}
		for _, reason := range reasons {
			ruletest.Accepted(t, map[string]error{
				"revoking": db.Update(t.Context(), func(tx *kv.Tx) error { return ca.Revoke(tx, plant, certificate, reason, start) }),
			})
		}
		return ruletest.Must(kvread.View(t.Context(), db, func(tx *kv.Tx) (bool, error) { return ca.IsRevoked(tx, plant, certificate) }))
	}
	ruletest.False(t, map[string]bool{"a hold": isRevokedAfter(ca.OnHold, ca.Released)})
	ruletest.True(t, map[string]bool{
		"a revocation":    isRevokedAfter(ca.Unspecified, ca.Released),
		"a hold after it": isRevokedAfter(ca.Unspecified, ca.OnHold, ca.Released),
	})
}
