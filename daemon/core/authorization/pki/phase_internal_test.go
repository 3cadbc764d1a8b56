package pki

import (
	"crypto/x509"
	"io"
	"iter"
	"slices"
	"testing"
	"time"

	"warder/api/sessioncert"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/internal/testkit/ruletest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

type fixedCallers struct {
	keys    []registry.Key
	problem error
}

func (c fixedCallers) All() iter.Seq[registry.Identity] {
	return slices.Values([]registry.Identity{{Keys: c.keys}})
}
func (c fixedCallers) Problem() error { return c.problem }

func TestWhenARotationDropsTheOldCA(t *testing.T) {
	db, _ := keystoretest.Open(t)
	now := time.Unix(1_800_000_000, 0)
	drops := func(callers fixedCallers, change func(*state)) bool {
		s := ruletest.With(state{
			ca: &CA{generation: 2, certificate: &x509.Certificate{NotAfter: now.Add(RootTTL)}}, old: &x509.Certificate{NotAfter: now},
			rotation: Rotation{Phase: PhaseCallers, DropAfter: now.Add(-time.Second)},
		}, change)
		return ruletest.Must(kvread.View(t.Context(), db, func(tx *kv.Tx) (Phase, error) {
			return s.duePhase(tx, callers, now, now)
		})) == PhaseDrop
	}
	withKey := func(key registry.Key) fixedCallers { return fixedCallers{keys: []registry.Key{key}} }
	later := now.Add(time.Second)
	waiting := withKey(registry.Key{Authority: 1, Ends: later})
	ruletest.True(t, map[string]bool{
		"all callers have renewed":       drops(withKey(registry.Key{Authority: 2, Ends: later}), nil),
		"an old certificate has expired": drops(withKey(registry.Key{Authority: 1, Ends: now}), nil),
		"a device CA's certificate":      drops(withKey(registry.Key{Authority: 1, Ends: later, DeviceCA: true}), nil),
		"the old CA has expired":         drops(waiting, func(s *state) { s.old.NotAfter = now.Add(-time.Second) }),
		"the new CA is due itself": drops(waiting, func(s *state) {
			s.ca.certificate.NotAfter = now.Add(RotateBefore - time.Second)
		}),
	})
	ruletest.False(t, map[string]bool{
		"a caller has an old certificate": drops(waiting, nil),
		"the callers are unknown":         drops(fixedCallers{problem: io.EOF}, nil),
		"the delay has not passed":        drops(fixedCallers{}, func(s *state) { s.rotation.DropAfter = now }),
	})
}

func TestTheBoundsOfASessionAndOfANodesHosts(t *testing.T) {
	ruletest.RefusedAs(t, ErrRequest, map[string]error{
		"a short session": ruletest.Err((&Authority{}).IssueSessionTx(nil, nil, identity.Principal{}, 59*time.Second, sessioncert.Info{})),
	})
	split := func(count int) error {
		_, _, err := splitHosts(slices.Repeat([]string{"a.example"}, count))
		return err
	}
	ruletest.Accepted(t, map[string]error{"16 hosts": split(16)})
	ruletest.RefusedAs(t, ErrRequest, map[string]error{"17 hosts": split(17)})
}
