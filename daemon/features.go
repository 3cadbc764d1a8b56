package daemon

import (
	devices "warder/daemon/device/plugin"
	"warder/daemon/feature"
	"warder/daemon/feature/builtin"
)

// features returns everything that a node can do for its callers. A member opens the features in this order, and shows their warnings in it.
func features(program Program) []feature.Feature {
	trading, backups := new(builtin.Trading), &builtin.Backups{Wrap: program.wrapDestination}
	return append([]feature.Feature{
		builtin.Identities(),
		builtin.Issuers(),
		builtin.Factors(),
		builtin.Tokens(),
		devices.Feature(),
		builtin.Recovery(),
		backups.Feature(),
		builtin.Approvals(),
		builtin.AuditLog(backups),
		trading.Feature(),
		builtin.Policies(trading),
	}, program.moreFeatures...)
}
