package credential

import (
	"warder/daemon/core/token"
	"warder/daemon/core/upgrade"
	"warder/internal/version"
	"warder/keystore/kv"
)

// endTokensAndLeases records a credential's deletion for its tokens and leases. While a node may still run release 0.1.0, the cluster cannot
// record it. The deletion must succeed anyway, because the key may be stolen.
func endTokensAndLeases(tx *kv.Tx, h Handle) error {
	if isEnabled, err := upgrade.Enabled(tx, version.AccountLimits); !isEnabled {
		return err
	}
	return token.RecordDeletion(tx, token.Resource{Type: Kind, Namespace: h.Namespace.String(), Name: h.Name.String()})
}
