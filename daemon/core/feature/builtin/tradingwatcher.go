package builtin

import (
	"context"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/risk"
)

// TradingWatcher learns what bots do, and can refuse their entries.
type TradingWatcher interface {
	risk.Watcher
	SawRequest(gateway.Observed)
}

// LeaseMisuses returns the leases that other identities than their owners have presented to this node.
func (t *Trading) LeaseMisuses() []lease.Misuse { return t.leases.Misuses() }

// Account returns a client that reads a credential's account with the node's own authority.
func (t *Trading) Account(ctx context.Context, of credential.Handle) (account.Client, error) {
	return t.orders.Account(ctx, of)
}
