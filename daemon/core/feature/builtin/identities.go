// Package builtin connects Warder's first domain packages and their services to a node, one feature at a time. A new feature does not
// belong here: it keeps its records, its service and its [feature.Feature] in packages of its own.
package builtin

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/feature"
	"warder/daemon/core/identity"
	"warder/daemon/core/identity/registry"
	"warder/daemon/core/pki"
	"warder/daemon/core/rpc"
	"warder/daemon/core/socket"
	"warder/daemon/core/token"
	"warder/daemon/signin/authn/bearer"
	"warder/daemon/signin/authn/dpop"
	"warder/daemon/signin/authn/federated"
	"warder/daemon/signin/authn/oauthclient"
	"warder/daemon/signin/authn/person"
	"warder/daemon/signin/factor"
	"warder/daemon/signin/issuer"
	"warder/daemon/signin/oauth"
	"warder/daemon/signin/proof"
	"warder/daemon/signin/session"
)

// Identities registers callers, and authenticates them by certificate or on the local socket.
func Identities() feature.Feature {
	return feature.New("identities", openIdentities, registry.FindRevocations, session.FindRevocations, pki.FindRevocations)
}

func openIdentities(n *feature.Node) (feature.Parts, error) {
	parts := feature.Parts{
		Services:       []*rpc.Service{rpc.NewIdentityService(n.Identities, n.Authority, n.Sessions, n.Self.TrustDomain)},
		Authenticators: []access.Authenticator{n.Certificates, socket.Authenticator{}},
		Loops:          []func(context.Context) error{n.Identities.Run},
		Jobs:           []feature.Job{{Every: session.SweepInterval, When: n.Leads, Run: n.Sessions.Sweep}},
		Close:          n.Sessions.Close,
		Status: func(ctx context.Context, status *warderv1.GetStatusResponse) {
			rpc.AddIdentityNotices(n.Access, rpc.CallerOf(ctx), status)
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
	return parts, nil
}

// Issuers signs callers in with a proof from another system, such as a CI job's token.
func Issuers() feature.Feature {
	return feature.New("issuers", func(n *feature.Node) (feature.Parts, error) {
		return feature.Parts{
			Services:       []*rpc.Service{rpc.NewIssuerService(n.Issuers, n.Sessions, n.Authority, n.Self)},
			Authenticators: []access.Authenticator{federated.New(n.Issuers)},
			Jobs:           []feature.Job{{Every: time.Hour, When: n.Leads, Run: n.Issuers.DeleteExpired}},
		}, nil
	}, issuer.FindRevocations)
}

// Factors signs operators in with security keys and authenticator apps.
func Factors() feature.Feature {
	return feature.New("factors", func(n *feature.Node) (feature.Parts, error) {
		factors := factor.New(n.DB, n.Holder, n.Clock)
		return feature.Parts{
			Services:       []*rpc.Service{rpc.NewFactorService(factors, n.Sessions, n.Authority, n.Self.TrustDomain, n.Clock)},
			Authenticators: []access.Authenticator{person.New(factors)},
		}, nil
	}, factor.FindRevocations)
}

// Tokens issues and accepts access tokens, through the API and the OAuth endpoints.
func Tokens() feature.Feature { return feature.New("tokens", openTokens, token.FindRevocations) }

func openTokens(n *feature.Node) (feature.Parts, error) {
	proofs := &proof.Verifier{DB: n.DB, NodeURL: n.URL, Clock: n.Clock}
	parts := feature.Parts{
		Services: []*rpc.Service{rpc.NewTokenService(n.Tokens, n.Identities)},
		Authenticators: []access.Authenticator{
			bearer.New(n.Certificates, n.Tokens),
			&dpop.Authenticator{Tokens: n.Tokens, Proofs: proofs, Identities: n.Identities},
			&oauthclient.Authenticator{Certificates: n.Certificates, Proofs: proofs, Identities: n.Identities, Authority: n.Authority, Issuers: n.Issuers, DB: n.DB},
		},
		Loops: []func(context.Context) error{n.Tokens.Run},
		Jobs: []feature.Job{
			{Every: token.SweepInterval, When: n.Current, Run: func(ctx context.Context) error { n.Tokens.Sweep(ctx); return nil }},
			{Every: token.SweepInterval, When: n.Leads, Run: proofs.DeleteExpired},
		},
	}
	server := oauth.New(oauth.Config{
		Access: n.Access, Tokens: n.Tokens, NodeURL: n.URL, Connection: feature.Connection, Explain: rpc.PublicReasonAndMessage, Observe: n.Observe, Logger: n.Logger,
	})
	for _, path := range oauth.Paths() {
		parts.Routes = append(parts.Routes, feature.Route{Path: path, Handler: server})
	}
	return parts, nil
}

// RequestEvidence returns what the caller of a request over TLS presented: a DPoP token, or a client certificate with an optional token.
func RequestEvidence(r *http.Request) access.Evidence {
	if evidence := dpop.NewEvidence(r); evidence != nil {
		return evidence
	}
	return bearer.NewEvidence(feature.Connection(r), r.Header["Authorization"])
}
