package builtin

import (
	"context"

	"warder/daemon/core/feature"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/deadman"
)

// newDeadMan returns the keeper of the dead-man switches. The order path is created after it, so it cannot refer to that directly.
func (t *Trading) newDeadMan(n *feature.Node) *deadman.Keeper {
	return deadman.New(deadman.Config{
		DB: n.DB, Switches: t.Risk.DeadManSwitches, Profile: t.Credentials.Profile, IsLeader: n.Leads, Clock: n.Clock, Logger: n.Logger,
		Connected: t.connectedCredentials,
		OpenAccount: func(ctx context.Context, of credential.Handle) (account.Client, error) {
			return t.orders.TimerClient(ctx, of)
		},
	})
}

// connectedCredentials returns the credential of each open WebSocket and FIX session on this node.
func (t *Trading) connectedCredentials() (credentials []credential.Handle) {
	for _, user := range append(t.sockets.Users(), t.fixSessions.Users()...) {
		credentials = append(credentials, user.Credential)
	}
	return credentials
}

func (t *Trading) checkTimers(ctx context.Context, of credential.Handle, timers []broker.Timer) error {
	client, err := t.orders.Account(ctx, of)
	if err != nil {
		return err
	}
	return client.CheckTimers(ctx, timers)
}

// deadManFailures describes the failed switches of the credentials whose limits the caller may read.
func (t *Trading) deadManFailures(ctx context.Context) []string {
	return t.deadMan.Failures(ctx, func(of credential.Handle) bool {
		return rpc.Permits(ctx, policy.LimitRead, policy.Resource{Type: policy.Credential, Namespace: of.Namespace, Name: of.Name})
	})
}
