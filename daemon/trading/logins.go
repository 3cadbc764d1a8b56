package trading

import (
	"context"
	"math"

	"github.com/prometheus/client_golang/prometheus"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/brokerlogin"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
)

// newLogins returns the keeper of the logins at brokers.
func newLogins(n *feature.Node, credentials *exchangekey.Store, connections *gateway.Connections) *brokerlogin.Keeper {
	return brokerlogin.New(brokerlogin.Config{
		DB: n.DB, Credentials: credentials, Node: n.Self.Node, Send: connections.SendForTokens, IsCurrent: func() bool { return isCurrent(n) },
		Clock: n.Clock, Logger: n.Logger,
		LeadsOthers: func(ctx context.Context) bool {
			members, _ := n.Cluster.Members(ctx) // a node that cannot list them cannot store a claim either
			return n.Cluster.IsLeader() && len(members) > 1
		},
		DeriveKey: func() ([32]byte, error) { return n.Derive("broker logins") },
		Audit: func(ctx context.Context, of credential.Handle, step string, facts map[string]any) error {
			return n.AuditOwnStep(ctx, feature.OwnStep{Name: step, Action: policy.CredentialRotate, Resource: of.Resource(), Facts: facts})
		},
	})
}

// loginParts keeps the logins at exchanges alive, and reports on them.
func loginParts(n *feature.Node, keeper *brokerlogin.Keeper) feature.Parts {
	list := func(ctx context.Context) []brokerlogin.Status {
		all, _ := keeper.List(ctx) // a node that cannot read its records reports that as a problem of its own
		return all
	}
	return feature.Parts{
		Name:     "broker logins",
		Services: []*rpc.Service{NewBrokerLoginService(keeper, n.Policies)},
		Loops:    []func(context.Context) error{withWrongClock(keeper.Run)},
		Metrics: []prometheus.Collector{
			feature.Gauge("warder_exchange_login_warnings", "Logins at exchanges that fail, or that need a person now or soon.", func() (count float64) {
				for _, s := range list(context.Background()) {
					count += feature.OneIf(s.Trouble.Problem != "")
				}
				return count
			}),
			feature.Gauge("warder_exchange_login_seconds_left", "Time until a person must log in at an exchange again, or +Inf.", func() float64 {
				left := math.Inf(1)
				for _, s := range list(context.Background()) {
					if s.State == brokerlogin.LoggedOut {
						left = 0
					} else if !s.Ends.IsZero() {
						left = min(left, s.Ends.Sub(n.Clock()).Seconds())
					}
				}
				return left
			}),
		},
		Attention: attention.Sources{{For: attention.Status | attention.Diagnosis | attention.Messages, Find: func(ctx context.Context) ([]attention.Condition, error) {
			all, err := keeper.List(ctx)
			return brokerlogin.Troubles(all, rpc.Permits), err
		}}},
		Seal: keeper.ClearCache,
	}
}
