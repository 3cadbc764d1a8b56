package exchangekey

import (
	"testing"
	"time"

	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/internal/testkit/ruletest"
	"warder/keystore"
)

func TestWhenAConnectionsKeyHasEnded(t *testing.T) {
	now := time.Unix(10_000, 0)
	key := keystore.Version{Number: 1, State: keystore.Active, Created: now}
	earlier := Destination{versions: []keystore.Version{key}}
	state := func(change func(*Destination)) KeyState {
		return ruletest.With(Destination{versions: []keystore.Version{key}}, change).StateOf(earlier, now)
	}
	ruletest.Equal(t, "no change", state(nil), KeyActive)
	ruletest.Equal(t, "deleted and stored again", state(func(d *Destination) { d.versions[0].Created = now.Add(time.Second) }), KeyEnded)
	ruletest.Equal(t, "another environment", state(func(d *Destination) { d.Environment = &wire.Environment{} }), KeyEnded)
}

func TestAnOlderKeyDoesNotReplaceACachedOne(t *testing.T) {
	cached := func(first, second uint64) uint64 {
		s := &Store{cache: map[credential.Handle]signer{}}
		s.addToCache(credential.Handle{}, signer{Revision: first})
		s.addToCache(credential.Handle{}, signer{Revision: second})
		return s.cache[credential.Handle{}].Revision
	}
	ruletest.Equal(t, "in order", cached(1, 2), 2)
	ruletest.Equal(t, "overtaken", cached(2, 1), 2)
}
