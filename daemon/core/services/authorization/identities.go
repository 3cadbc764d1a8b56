package authorization

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
)

// IdentityParts registers callers, and gives them certificates.
func IdentityParts(n *feature.Node, endSession EndSessionFunc, gaps GapsFunc) feature.Parts {
	parts := feature.Parts{
		Name:     "identities",
		Services: []*rpc.Service{NewIdentityService(n.Identities, n.Authority, endSession, n.Self.TrustDomain, gaps)},
		Loops:    []func(context.Context) error{n.Identities.Run},
		Status: func(ctx context.Context, status *warderv1.GetStatusResponse) {
			AddIdentityNotices(n.Access, rpc.CallerOf(ctx), status)
		},
		Attention: attention.Sources{{For: attention.Messages, Find: func(context.Context) ([]attention.Condition, error) {
			return certificateTroubles(n.Identities.ExpiringSoon(n.Clock()), n.Clock()), nil
		}}},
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

// certificateTroubles returns a trouble for each certificate that was not renewed, and another once it has expired. The devices of a namespace
// have one for each day of expiry, and come last, because there can be thousands.
func certificateTroubles(ending []registry.Identity, now time.Time) (troubles []attention.Condition) {
	var ofDevices []attention.Condition
	hasDevices := map[string]bool{}
	for _, one := range ending {
		key, _ := one.NewestKey()
		who, ends := one.Principal, key.Ends.UTC().Format(time.RFC3339)
		t := attention.Condition{Kind: attention.CertificateEnding, Subject: who.String() + " " + ends, Namespace: who.Namespace}
		switch {
		case who.Kind == identity.Device:
			day := key.Ends.UTC().Format(time.DateOnly)
			if t.Subject = who.Namespace.String() + " " + day; !hasDevices[t.Subject] {
				t.Title = fmt.Sprintf("devices in %s have not renewed their certificates", who.Namespace)
				t.Problem = fmt.Sprintf("certificates of devices end on %s, such as that of %s", day, who)
				t.Remedy = "warder status names them; check that they reach the cluster"
				hasDevices[t.Subject], ofDevices = true, append(ofDevices, t)
			}
			continue
		case now.Before(key.Ends):
			t.Title = fmt.Sprintf("the certificate of %s ends soon", who)
			t.Problem = fmt.Sprintf("the certificate of %s was not renewed, and ends at %s", who, ends)
			t.Remedy = "run warder identity renew as that identity, or disable it if nobody uses it"
		default:
			t.Kind, t.Title = attention.CertificateEnded, fmt.Sprintf("the certificate of %s has expired", who)
			t.Problem, t.Remedy = fmt.Sprintf("the certificate of %s expired at %s", who, ends), "get a new one with warder identity issue"
		}
		troubles = append(troubles, t)
	}
	return append(troubles, ofDevices...)
}

// UnreachedFunc returns a warning for each node that may go on serving bots, because it lacks the changes that this node has. It asks the
// members, unless the caller names the nodes.
type UnreachedFunc func(ctx context.Context, nodes ...string) []string

// GapsFunc returns a warning for each place where an identity may keep its access, although its revocation or disabling is stored.
type GapsFunc func(context.Context, identity.Principal) []string
