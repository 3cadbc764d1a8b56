package seal_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/hsm/hsmtest"
)

// An HSM may log or bill each health check. One that has failed is checked more often, so that its return is noticed soon.
func TestWorkingHSMIsCheckedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		before := n1.hsm.Calls("Check")
		time.Sleep(10 * time.Minute)
		if checks := n1.hsm.Calls("Check") - before; checks < 9 || checks > 11 {
			t.Errorf("%d checks in ten minutes", checks)
		}
		n1.hsm.Fail("Check", hsmtest.Fault{Err: hsm.ErrUnavailable})
		if time.Sleep(62 * time.Second); n1.keeper.HSMError() == nil {
			t.Error("the failure is not noticed after a minute")
		}
		n1.hsm.ClearFaults()
		if time.Sleep(7 * time.Second); n1.keeper.HSMError() != nil {
			t.Error("the HSM's return is not noticed")
		}
	})
}

func TestHSMThatKeepsTheNodeSealedIsNotHealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		n1.stop()
		n1.hsm.Fail("RootKey", hsmtest.Fault{Err: hsm.ErrMechanism})
		n1.start(t)
		if time.Sleep(2 * time.Minute); !n1.keeper.Sealed() || !errors.Is(n1.keeper.HSMError(), hsm.ErrMechanism) {
			t.Errorf("the node is sealed because of %v, and says of its HSM: %v", n1.keeper.WhySealed(), n1.keeper.HSMError())
		}
		n1.hsm.ClearFaults()
		if time.Sleep(2 * time.Second); n1.keeper.Sealed() || n1.keeper.HSMError() != nil {
			t.Errorf("after the repair: %v, %v", n1.keeper.WhySealed(), n1.keeper.HSMError())
		}
	})
}

func TestNewNodeSaysThatItLacksTheKeyring(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n2 := newEmptyCluster(t).newNode(t, "n2")
		n2.start(t)
		if time.Sleep(2 * time.Second); !errors.Is(n2.keeper.WhySealed(), seal.ErrNoKeyring) || n2.keeper.HSMError() != nil {
			t.Errorf("the node is sealed because of %v, and says of its HSM: %v", n2.keeper.WhySealed(), n2.keeper.HSMError())
		}
		wantError(t, "unseal", n2.keeper.Unseal(t.Context()), seal.ErrNoKeyring)
	})
}
