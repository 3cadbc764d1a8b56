package daemon

import (
	"context"

	"warder/daemon/oauth"
	"warder/daemon/proof"
	"warder/daemon/rpc"
	"warder/daemon/token"
)

// newOAuthServer returns the server of the OAuth endpoints.
func (m *member) newOAuthServer() *oauth.Server {
	return oauth.New(oauth.Config{
		Access: m.access, Tokens: m.tokens, NodeURL: m.apiURL(), Connection: connectionEvidence, Explain: rpc.PublicReasonAndMessage,
		Observe: m.metrics.observe, Logger: m.logger,
	})
}

// proofVerifier returns a verifier of client assertions and DPoP proofs. All its state is in the cluster.
func (m *member) proofVerifier() *proof.Verifier {
	return &proof.Verifier{DB: m.db, NodeURL: m.apiURL(), Clock: m.program.Clock}
}

// checkTokenOrigin looks up m.issuers on each call, because the token service is created before m.issuers is set.
func (m *member) checkTokenOrigin(ctx context.Context, origin token.Origin) error {
	return m.issuers.CheckOrigin(ctx, origin)
}
