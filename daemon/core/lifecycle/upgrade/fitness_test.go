package upgrade_test

import (
	"testing"

	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/testkit/ruletest"
)

func TestWhichNodeIsFitToLead(t *testing.T) {
	ruletest.True(t, map[string]bool{
		"it says so":                     upgrade.Description{Fit: true}.IsFit(),
		"an older release that is ready": upgrade.Description{Ready: true}.IsFit(),
	})
	ruletest.False(t, map[string]bool{
		"it says nothing":  upgrade.Description{}.IsFit(),
		"ready, but unfit": upgrade.Description{Ready: true, WhyUnfit: "disk"}.IsFit(),
	})
}
