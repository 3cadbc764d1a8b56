// Package signin finds out who is calling: by certificate, by another system's proof, by a second factor or by a token. The packages below
// it have the logic. Start at [New].
package signin

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/signin/authn/bearer"
	"warder/daemon/signin/authn/dpop"
	"warder/daemon/signin/authn/federated"
	"warder/daemon/signin/authn/mtls"
	"warder/daemon/signin/authn/oauthclient"
	"warder/daemon/signin/authn/person"
	"warder/daemon/signin/factor"
	"warder/daemon/signin/issuer"
	"warder/daemon/signin/oauth"
	"warder/daemon/signin/proof"
	"warder/daemon/signin/session"
)

// Restores is the part of signin in a restore.
var Restores = feature.Restores{
	"sessions":  {session.FindRevocations},
	"issuers":   {issuer.FindRevocations},
	"factors":   {factor.FindRevocations},
	"endpoints": {issuer.FindRevokedSecretIDs},
	"oauth":     {feature.NothingToList}, // its tokens are those of core
}

// Keepers keep the issuers, links, secret IDs, factors and sessions ended in a restored state.
var Keepers = []backup.RevocationKeeper{
	issuer.KeepRevokedSecretIDs, issuer.KeepRevocations, factor.KeepRevocations, session.KeepRevocations,
}

// Inventory has the kinds of keys of signin.
var Inventory = inventory.Kinds{
	"factors": {{
		Name: "authenticator app", Permits: "compute an operator's one-time codes, or add a factor with an unused invitation",
		Replacement: "add a new factor; then warder factor remove", Find: factor.FindExposed,
	}},
	"sessions": inventory.None, "issuers": inventory.None, "oauth": inventory.None,
	"endpoints": inventory.None, // a secret ID is stored as a hash, and an endpoint's key opens nothing without its certificate
}

// New returns the features with which callers prove who they are.
func New(n *feature.Node, certificates *mtls.Authenticator, sessions *session.Store, issuers *issuer.Store) []feature.Parts {
	factors := factor.New(n.DB, n.Derive, n.Clock)
	others := &otherWays{n.Identities, issuers, factors, n.Clock}
	return []feature.Parts{
		{
			Name:           "sessions",
			Authenticators: []access.Authenticator{certificates},
			Jobs:           []feature.Job{n.CleanUp(session.SweepInterval, sessions.Sweep)},
			Close:          sessions.Close,
		},
		{
			Name:           "issuers", // proofs from other systems, such as a CI job's token
			Services:       []*rpc.Service{NewIssuerService(issuers, sessions, n.Authority, n.Self, others)},
			Authenticators: []access.Authenticator{federated.New(issuers)},
			Resources: feature.Resources{
				policy.Issuer: issuer.IDs, policy.MappedGroup: issuer.MappedGroups, policy.PeopleNamespace: issuer.PeopleNamespaces,
			},
			Judges: samePersonJudges(),
			Diagnose: func(ctx context.Context) diagnose.Findings {
				return append(others.diagnose(ctx), diagnoseBranches(ctx, issuers)...)
			},
			Review:    otherIdentities(issuers),
			Attention: attention.Sources{unknownKeyWarnings(issuers)},
			Metrics:   []prometheus.Collector{unknownKeyMetric(issuers)},
			Jobs: []feature.Job{
				n.CleanUp(time.Hour, issuers.DeleteExpired), {Every: time.Minute, When: n.Leads, Run: issuers.FinishChanges},
			},
		},
		{
			Name:           "factors", // security keys and authenticator apps
			Services:       []*rpc.Service{NewFactorService(factors, sessions, n.Approvals, n.Authority, n.Self.TrustDomain, n.Clock)},
			Authenticators: []access.Authenticator{person.New(factors)},
		},
		oauthParts(n, certificates, issuers),
		endpointParts(n, sessions, issuers),
	}
}

// oauthParts accepts access tokens, and issues them through the OAuth endpoints.
func oauthParts(n *feature.Node, certificates *mtls.Authenticator, issuers *issuer.Store) feature.Parts {
	proofs := &proof.Verifier{DB: n.DB, NodeURL: n.URL, Clock: n.Clock}
	server := oauth.New(oauth.Config{
		Access: n.Access, Tokens: n.Tokens, NodeURL: n.URL, Connection: mtls.FromRequest, Explain: rpc.PublicReasonAndMessage, Observe: n.Observe, Logger: n.Logger,
	})
	return feature.Parts{
		Name:   "oauth",
		Routes: feature.Routes(server, oauth.Paths()...),
		Authenticators: []access.Authenticator{
			bearer.New(certificates, n.Tokens),
			&dpop.Authenticator{Tokens: n.Tokens, Proofs: proofs, Identities: n.Identities},
			&oauthclient.Authenticator{Certificates: certificates, Proofs: proofs, Identities: n.Identities, Authority: n.Authority, Issuers: issuers, DB: n.DB},
		},
		Jobs: []feature.Job{n.CleanUp(token.SweepInterval, proofs.DeleteExpired)},
	}
}

// RequestEvidence returns what the caller of a request over TLS presented: a DPoP token, or a client certificate with an optional token.
func RequestEvidence(r *http.Request) access.Evidence {
	if evidence := dpop.NewEvidence(r); evidence != nil {
		return evidence
	}
	return bearer.NewEvidence(mtls.FromRPC(r), r.Header["Authorization"])
}

// ConnContext remembers a TLS connection, so that [Connection] finds it. It is for http.Server.
func ConnContext(ctx context.Context, conn net.Conn) context.Context {
	return mtls.ConnContext(ctx, conn)
}

// Connection returns the evidence that a request's connection gives about the caller.
func Connection(r *http.Request) access.Evidence { return mtls.FromRequest(r) }
