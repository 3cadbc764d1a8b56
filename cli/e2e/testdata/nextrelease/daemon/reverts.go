package daemon

import (
	"warder/daemon/risk"
	"warder/daemon/upgrade"
	"warder/internal/version"
)

func featureReverts() map[string]upgrade.Revert {
	return map[string]upgrade.Revert{version.CompressedLimits: risk.DecompressLimits}
}
