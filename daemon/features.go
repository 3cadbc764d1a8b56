package daemon

import (
	notifications "warder/daemon/alerts/notify/plugin"
	watch "warder/daemon/alerts/watch/plugin"
	"warder/daemon/core/feature"
	"warder/daemon/core/feature/builtin"
	devices "warder/daemon/devices/plugin"
	profiles "warder/daemon/exchange/profile/plugin"
	rotation "warder/daemon/secrets/rotation/plugin"
	logins "warder/daemon/trading/brokerlogin/plugin"
)

// features returns everything that a node can do for its callers. A member opens the features in this order, and shows their warnings in it.
func features(program Program) []feature.Feature {
	trading, signing, backups := new(builtin.Trading), new(devices.Devices), &builtin.Backups{Wrap: program.wrapDestination}
	watching := watch.New(trading)
	return append([]feature.Feature{
		builtin.Identities(),
		builtin.Issuers(),
		builtin.Factors(),
		builtin.Tokens(),
		signing.Feature(),
		builtin.Recovery(),
		backups.Feature(),
		builtin.Approvals(),
		builtin.AuditLog(backups),
		trading.Feature(),
		logins.Feature(trading),
		profiles.Feature(trading),
		builtin.Policies(trading),
		rotation.Feature(trading, signing),
		watching.Feature(),
		notifications.Feature(trading, watching),
	}, program.moreFeatures...)
}
