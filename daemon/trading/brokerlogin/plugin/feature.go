// Package plugin connects package brokerlogin to a node: its service, its loop, and what the status says about logins.
package plugin

import (
	"context"
	"math"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/diagnose"
	"warder/daemon/core/feature"
	"warder/daemon/core/feature/builtin"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
	"warder/daemon/trading/brokerlogin"
)

// Feature returns the feature. It must come after trading in the node's list.
func Feature(trading *builtin.Trading) feature.Feature {
	return feature.New("broker logins", func(n *feature.Node) (feature.Parts, error) { return open(n, trading.Logins), nil }, brokerlogin.FindRevocations)
}

func open(n *feature.Node, keeper *brokerlogin.Keeper) feature.Parts {
	list := func(ctx context.Context) []brokerlogin.Status {
		all, _ := keeper.List(ctx) // a node that cannot read its records reports that as a problem of its own
		return all
	}
	warnings := func(ctx context.Context) (texts []string) {
		for _, s := range list(ctx) {
			if s.Warning != "" && mayRead(ctx, s) {
				texts = append(texts, s.Warning)
			}
		}
		return texts
	}
	return feature.Parts{
		Services: []*rpc.Service{newService(keeper, n.Policies)},
		Loops:    []func(context.Context) error{keeper.Run},
		Metrics: []prometheus.Collector{
			feature.Gauge("warder_exchange_login_warnings", "Logins at exchanges that fail, or that need a person now or soon.", func() (count float64) {
				for _, s := range list(context.Background()) {
					count += feature.OneIf(s.Warning != "")
				}
				return count
			}),
			feature.Gauge("warder_exchange_login_seconds_left", "Time until the next login at an exchange ends that only a person can renew, or +Inf.", func() float64 {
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
		Status: func(ctx context.Context, status *warderv1.GetStatusResponse) {
			status.Warnings = append(status.Warnings, warnings(ctx)...)
		},
		Diagnose: func(ctx context.Context) diagnose.Findings {
			return diagnose.FromWarnings(warderv1.Check_CHECK_SERVICE, warnings(ctx))
		},
		Seal: keeper.ClearCache,
	}
}

func mayRead(ctx context.Context, s brokerlogin.Status) bool {
	return rpc.Permits(ctx, policy.CredentialRead, policy.Resource{Type: policy.Credential, Namespace: s.Credential.Namespace, Name: s.Credential.Name})
}
