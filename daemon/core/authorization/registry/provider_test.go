package registry_test

import (
	"testing"

	"warder/daemon/core/authorization/registry"
	"warder/internal/testkit/ruletest"
)

func TestAnOperatorIsRevokedWithItsLastProvider(t *testing.T) {
	epochAfter := func(providers ...string) uint64 {
		i := registry.Identity{OnlyAt: providers}
		i.LoseProvider("system/okta")
		return i.Epoch
	}
	ruletest.Equal(t, "the only one", epochAfter("system/okta"), 1)
	ruletest.Equal(t, "one of two", epochAfter("system/okta", "system/entra"), 0)
}

func TestCatchingUpNeverLowersAnEpoch(t *testing.T) {
	epochAfter := func(other uint64) uint64 {
		i := registry.Identity{Epoch: 5}
		i.CatchUp(registry.Identity{Epoch: other})
		return i.Epoch
	}
	ruletest.Equal(t, "a later one", epochAfter(6), 6)
	ruletest.Equal(t, "an earlier one", epochAfter(4), 5)
}
