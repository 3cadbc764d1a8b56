package daemon

import "warder/daemon/upgrade"

// featureReverts maps the name of each reversible feature to the function that converts its records back to the earlier format.
// internal/version/features.go lists the features.
func featureReverts() map[string]upgrade.Revert { return nil }
