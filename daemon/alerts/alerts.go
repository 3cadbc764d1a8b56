// Package alerts watches what callers do, responds to what is suspect, and notifies people. The packages below it have the logic. Start
// at [New].
package alerts

import (
	"net/http"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/watch"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/product"
	"warder/daemon/trading"
	"warder/daemon/trading/exchangekey"
)

// Restores is the part of alerts in a restore.
var Restores = feature.Restores{"watching": {watch.FindRevocations}, "notifications": {notify.FindRevocations}, "bot states": {feature.NothingToList}}

// Inventory is empty, because the secrets of receivers are credentials.
var Inventory = inventory.Kinds{"watching": inventory.None, "notifications": inventory.None, "bot states": inventory.None}

// Member is what only the whole node knows.
type Member struct {
	// Ready returns why the node serves no requests, or nil.
	Ready func() error
	// Features returns the parts of all features. It is not called before they run.
	Features func() []feature.Parts
	// RPCs returns the handler of all RPCs for a caller who has presented some evidence.
	RPCs func(access.Evidence) http.Handler
}

// New returns the features that raise alerts about what observer sees, respond to them, and notify people.
func New(n *feature.Node, observer *Observer, credentials *exchangekey.Store, trade *trading.Trading, member Member) []feature.Parts {
	return []feature.Parts{
		watchParts(n, observer, credentials, trade), notifyParts(n, observer, credentials, trade, member),
		n.OfProduct(product.Trading, botStateParts(n, observer, credentials, trade)),
	}
}
