package version

import "slices"

// Release0100 is the one feature for all formats that release 0.10.0 adds.
const Release0100 = "release-0.10.0"

// DerivedSeries is the required feature from which on no node chooses a random series for delegated tokens. A restore looks for it
// in the backup.
const DerivedSeries = "release-0.9.0"

// PeerProofs is the required feature with which members begin to demand proofs of each other's HSM.
const PeerProofs = "release-0.7.0"

// features lists the features that releases after 0.1.0 have added, the oldest first. A release now adds one at most. Clusters store the
// names, and nodes of the last release check them, so never remove or rename one. See docs/develop/adding-a-feature.md.
var features = slices.Concat(
	featuresOf("0.2.0",
		"account-limits", "large-credentials", "audit-retention", "devices", "lease-key-types", "dead-man",
		"account-types", "key-schedules", "broker-logins", "own-profiles", "alerts",
	),
	featuresOf("0.3.0",
		"wide-amounts", "profile-keys", "exit-leeway", "credit-orders", "crash-refunds", "account-balances",
		"exits-without-quorum", "closing", "exit-slippage", "notifications", "observing-limits", "account-watch",
		"symbol-patterns", "fleet-upkeep", "device-rollover", "bot-states", "trading-journal", "encryption-keys",
		"databases",
	),
	featuresOf("0.4.0", "release-0.4.0"),
	featuresOf("0.5.0", "release-0.5.0"),
	featuresOf("0.6.0", "release-0.6.0"),
	featuresOf("0.7.0", PeerProofs),
	featuresOf("0.8.0", "release-0.8.0"),
	featuresOf("0.9.0", DerivedSeries),
	featuresOf("0.10.0", Release0100),
)

func featuresOf(release string, names ...string) (added []Feature) {
	for _, name := range names {
		added = append(added, Feature{Name: name, Release: release})
	}
	return added
}
