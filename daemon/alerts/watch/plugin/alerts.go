// Package plugin has the constructor of the product alerts.
package plugin

import (
	"warder/daemon/alerts/notify"
	notifications "warder/daemon/alerts/notify/plugin"
	"warder/daemon/alerts/watch"
	"warder/daemon/core/feature"
	"warder/daemon/core/feature/builtin"
	"warder/daemon/secrets/credential"
)

// Restores is the part of alerts in a restore.
var Restores = feature.Restores{"watching": {watch.FindRevocations}, "notifications": {notify.FindRevocations}}

// New returns the features that raise alerts about what observer sees, respond to them, and notify people.
func New(n *feature.Node, observer *Observer, credentials *credential.Store, trade *builtin.Trading) []feature.Parts {
	return []feature.Parts{watchParts(n, observer, credentials, trade), notifications.NotifyParts(n, observer.alerts, credentials, trade.Risk)}
}
