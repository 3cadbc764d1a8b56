package signer

import (
	"fmt"
	"testing"
)

func TestKeptKeyIsActiveOnlyIfNoRestoredKeyIs(t *testing.T) {
	for _, c := range []struct{ restored, later, want State }{
		{active, active, next}, {retired, active, active}, {active, retired, retired},
	} {
		s := Signer{Keys: []Key{{ID: "restored", State: c.restored}}}
		if !s.adopt(Key{ID: "later", State: c.later}) || s.Keys[1].State != c.want {
			t.Errorf("%+v: got the keys %+v", c, s.Keys)
		}
	}
}

func TestSignerKeepsEachKeyOnceWhileItHasRoom(t *testing.T) {
	s := Signer{restores: 2}
	for i := range maxKeys + 1 {
		key := Key{ID: fmt.Sprint(i), State: retired, Restores: 3}
		if isKept := s.adopt(key); isKept != (i < maxKeys) || s.adopt(key) {
			t.Errorf("key %d: got the keys %+v", i, s.Keys)
		}
	}
	s.restores++ // as the restore does
	if !s.NeedsConfirmation() {
		t.Error("the keys of a state that was restored more often count as confirmed")
	}
}
