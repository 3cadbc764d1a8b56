package devices

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/keystore/kv"
)

// diagnoseProfiles warns of the profiles that admit every device of a manufacturer.
func diagnoseProfiles(ctx context.Context, db *kv.DB) diagnose.Findings {
	report := diagnose.Report{Check: warderv1.Check_CHECK_RULES}
	// A node that cannot read its records reports that as a problem of its own.
	profiles, _ := kvread.View(ctx, db, func(tx *kv.Tx) ([]ca.Profile, error) { return ca.ListProfiles(tx, identity.Name{}) })
	for _, p := range profiles {
		isOpen := len(p.Manufacturers) > 0 && !p.ListedOnly
		if isOpen && rpc.Permits(ctx, deviceRead, policy.Resource{Type: policy.Namespace, Namespace: p.Namespace}) {
			report.Warn("import your devices, and repeat warder device profile put with --listed-only",
				"the device profile %s/%s admits every device of its manufacturer, including those of other customers", p.Namespace, p.Name)
		}
	}
	return report.Findings
}
