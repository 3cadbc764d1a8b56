package daemon

import "warder/daemon/upgrade"

// featureReverts returns the function that converts the records of each reversible feature back, by the feature's name.
// internal/version/features.go lists the features.
func featureReverts() map[string]upgrade.Revert { return nil }
