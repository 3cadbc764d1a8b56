package seal_test

import (
	"testing"
	"time"

	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/internal/testkit/ruletest"
)

func TestAnEvictionEndsTheCertificatesUpToItsMoment(t *testing.T) {
	at := time.Unix(10_000, 0)
	node := seal.NodeIdentity{Evicted: map[string]time.Time{"a": at}}
	ruletest.True(t, map[string]bool{"issued at that moment": node.EvictedSince("a", at)})
	ruletest.False(t, map[string]bool{
		"issued later": node.EvictedSince("a", at.Add(1)),
		"another node": node.EvictedSince("b", time.Time{}),
	})
}

func TestWhichKeysAreAMembers(t *testing.T) {
	fresh, known := seal.Member{NodeKey: []byte("a")}, seal.Member{NodeKey: []byte("a"), TLS: seal.TLSReport{Key: "tls"}}
	own := fresh.NodeFingerprint()
	ruletest.True(t, map[string]bool{"both": known.HasKeys(own, "tls"), "any TLS key before its report": fresh.HasKeys(own, "other")})
	ruletest.False(t, map[string]bool{
		"another TLS key": known.HasKeys(own, "other"),
		"another HSM":     known.HasKeys(hsm.Fingerprint{}, "tls"),
	})
}
