package signin

import (
	"context"
	"net/http"

	"google.golang.org/protobuf/encoding/protojson"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/signin/authn/federated"
	"warder/daemon/signin/issuer"
	"warder/daemon/signin/session"
)

func issuerEvidence(message any) access.Evidence {
	request := message.(*warderv1.ExchangeProofRequest)
	return federated.Evidence{Issuer: request.GetNamespace() + "/" + request.GetName(), Proof: request.GetProof(), CSR: request.GetCsr()}
}

// ExchangeProof starts a session. One transaction stores the session and uses up the proof.
func (s issuerService) ExchangeProof(ctx context.Context, request *warderv1.ExchangeProofRequest) (*warderv1.ExchangeProofResponse, error) {
	proof := rpc.CallerOf(ctx).Proof.(*issuer.Verified)
	certificate, err := s.sessions.Start(ctx, session.Request{
		Principal: proof.Identity.Principal, Epoch: proof.Identity.Epoch, CSR: request.GetCsr(), TTL: proof.TTL, SignIn: proof.SignIn, InTransaction: proof.Redeem,
	})
	if err != nil {
		return nil, err
	}
	message, err := rpc.FromCertificate(ctx, s.authority, certificate)
	return &warderv1.ExchangeProofResponse{
		Certificate: message, Principal: rpc.FromPrincipal(proof.Identity.Principal), MappedGroups: proof.SignIn.Groups.Strings(),
		Endpoints: s.authority.MemberEndpoints(ctx),
	}, err
}

// serveLoginProviders lists the identity providers, without authentication.
// It is not an RPC, because each successful RPC writes an audit record. Strangers could then fill the audit log.
func (s issuerService) serveLoginProviders(w http.ResponseWriter, r *http.Request) {
	if err := rpc.PipelineOf(r.Context()).Limiter.AllowAddress(rpc.RequestOf(r.Context()).Remote.Addr(), ratelimit.Unauthenticated); err != nil {
		http.Error(w, err.Error(), http.StatusTooManyRequests)
		return
	}
	text, err := s.encodeLoginProviders(r.Context())
	if err != nil {
		http.Error(w, "the node is not ready", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(text) // an error means that the caller has disconnected
}

func (s issuerService) encodeLoginProviders(ctx context.Context) ([]byte, error) {
	if err := rpc.PipelineOf(ctx).CheckNodeCanAuthenticate(); err != nil {
		return nil, err
	}
	issuers, err := s.issuers.ListForPeople(ctx)
	if err != nil {
		return nil, err
	}
	list := &warderv1.LoginProviders{}
	for _, i := range issuers {
		list.Providers = append(list.Providers, &warderv1.LoginProvider{
			Namespace: i.ID.Namespace.String(), Name: i.ID.Name.String(), Url: i.URL, CaCertificatePem: i.CA,
			ClientId: i.Audience, PublicClientSecret: i.PublicClientSecret, Scopes: i.Scopes(),
			AuthorizationEndpoint: i.Endpoints.Authorization, TokenEndpoint: i.Endpoints.Token, DeviceAuthorizationEndpoint: i.Endpoints.DeviceAuthorization,
		})
	}
	return protojson.Marshal(list)
}
