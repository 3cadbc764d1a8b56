package seal

import (
	"io"
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestWhenAMemberHasCompletedAPhase(t *testing.T) {
	next, earlier := &RootKey{Public: []byte("next"), Rotation: 7}, &RootKey{Rotation: 6}
	root := next.Fingerprint().String()
	done := func(phase Phase, member Member, epoch uint64, root string) bool {
		member.Node = "a"
		return hasCompletedPhase(Rotation{ID: 7, Epoch: 3, Phase: phase}, member, KeyringConfirmation{Epoch: epoch, Root: root})
	}
	ruletest.True(t, map[string]bool{
		"it has published its key": done(PhaseCollect, Member{Next: next}, 0, ""),
		"the rotation is another node's": hasCompletedPhase(
			Rotation{Phase: PhaseCollect, Node: "b"}, Member{Node: "a"}, KeyringConfirmation{},
		),
		"its new key opens the keyring": done(PhaseVerify, Member{Next: next}, 3, root),
		"it has no new key to verify":   done(PhaseVerify, Member{}, 3, ""),
		"it has the new keyring":        done(PhaseDistribute, Member{}, 3, ""),
	})
	ruletest.False(t, map[string]bool{
		"it has published no key":           done(PhaseCollect, Member{}, 3, ""),
		"the key is of an earlier rotation": done(PhaseCollect, Member{Next: earlier}, 3, ""),
		"it still has a previous key":       done(PhaseCollect, Member{Next: next, Previous: earlier}, 3, ""),
		"it has used its old key":           done(PhaseVerify, Member{Next: next}, 3, "old"),
		"it has verified an old keyring":    done(PhaseVerify, Member{Next: next}, 2, root),
		"it has an old keyring":             done(PhaseDistribute, Member{}, 2, ""),
	})
}

func TestWhichMembersShareAToken(t *testing.T) {
	a, b := Member{Node: "a", NodeKey: []byte("a")}, Member{Node: "b", NodeKey: []byte("b"), TokenPeers: []string{"c"}}
	c := Member{Node: "c", NodeKey: []byte("c")}
	ruletest.True(t, map[string]bool{
		"it can use the other's keys": b.sharesTokenWith(c),
		"the other can use its keys":  c.sharesTokenWith(b),
		"they have one node key":      a.sharesTokenWith(Member{Node: "d", NodeKey: a.NodeKey}),
	})
	ruletest.False(t, map[string]bool{"separate tokens": a.sharesTokenWith(b)})
}

func TestAPinnedKeyCannotNameAnotherHSM(t *testing.T) {
	own, other := RootKey{Public: []byte("own")}.Fingerprint(), RootKey{Public: []byte("other")}.Fingerprint()
	pins := NodeIdentity{ProofsRequired: true, PeerKeys: map[string]string{"a": "tls"}, PeerNodeKeys: map[string]string{"a": own.String()}}
	early := pins
	early.ProofsRequired = false
	ruletest.True(t, map[string]bool{"another HSM": pins.ContradictsPin("a", other, "tls")})
	ruletest.False(t, map[string]bool{
		"its own HSM":                pins.ContradictsPin("a", own, "tls"),
		"a key that is not pinned":   pins.ContradictsPin("a", other, "new"),
		"before proofs are required": early.ContradictsPin("a", other, "tls"),
	})
}

func TestANodeRemembersTheLatestEvictionsFor400Days(t *testing.T) {
	now := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	oldest := now.AddDate(0, 0, -400)
	node := NodeIdentity{Evicted: map[string]time.Time{"kept": oldest, "dropped": oldest.Add(-time.Second), "again": oldest, "late": now}}
	node.AddEvictions(map[string]time.Time{"again": now, "late": oldest}, now)
	ruletest.Equal(t, "evictions", node.Evicted, map[string]time.Time{"kept": oldest, "again": now, "late": now})
}

func TestAFailingHSMIsCheckedEveryFiveSeconds(t *testing.T) {
	interval := func(usual time.Duration, err error) time.Duration {
		return (&Keeper{cfg: Config{CheckInterval: usual}, hsmErr: err}).checkInterval()
	}
	ruletest.Equal(t, "working", interval(time.Minute, nil), time.Minute)
	ruletest.Equal(t, "failing", interval(time.Minute, io.EOF), 5*time.Second)
	ruletest.Equal(t, "failing, with a shorter setting", interval(time.Second, io.EOF), time.Second)
}
