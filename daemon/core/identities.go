package core

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/feature"
	"warder/daemon/core/identity"
	"warder/daemon/core/identity/registry"
	"warder/daemon/core/rpc"
)

// identityParts registers callers, and gives them certificates.
func identityParts(n *feature.Node, endSession EndSessionFunc, unreached UnreachedFunc) feature.Parts {
	parts := feature.Parts{
		Name:     "identities",
		Services: []*rpc.Service{NewIdentityService(n.Identities, n.Authority, endSession, n.Self.TrustDomain, unreached)},
		Loops:    []func(context.Context) error{n.Identities.Run},
		Status: func(ctx context.Context, status *warderv1.GetStatusResponse) {
			AddIdentityNotices(n.Access, rpc.CallerOf(ctx), status)
		},
	}
	for _, kind := range []identity.Kind{identity.Operator, identity.Workload, identity.Device} {
		parts.Metrics = append(parts.Metrics, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "warder_certificates_ending", Help: "Identities whose newest certificate expires soon or has expired recently, by kind.",
			ConstLabels: prometheus.Labels{"kind": kind.String()},
		}, func() float64 {
			ending := n.Identities.ExpiringSoon(n.Clock())
			return float64(len(slices.DeleteFunc(ending, func(i registry.Identity) bool { return i.Principal.Kind != kind })))
		}))
	}
	return parts
}
