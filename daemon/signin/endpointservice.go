package signin

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/signin/authn/endpointlogin"
	"warder/daemon/signin/issuer"
	"warder/daemon/signin/session"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

var errNotRenewable = problem.Public(problem.PermissionDenied, "only a session that an endpoint holds can be renewed",
	problem.Hint("sign in again"))

// endpointService serves "warder agent vault".
type endpointService struct {
	sessions *session.Store
	issuers  *issuer.Store
	derive   keyring.DeriveFunc
	clock    func() time.Time
}

func newEndpointService(sessions *session.Store, issuers *issuer.Store, derive keyring.DeriveFunc, clock func() time.Time) *rpc.Service {
	s := endpointService{sessions, issuers, derive, clock}
	return rpc.NewService[warderv1connect.EndpointServiceHandler](warderv1connect.RegisterEndpointServiceHandler, s, rpc.Rows{
		"GetEndpointKey": {Open: true, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.TargetByCaller(policy.Identity)},
		"SignInThroughEndpoint": {
			Callers: access.Admitted, ThroughEndpoint: true, EvidenceInMessage: loginEvidence, Limit: ratelimit.Write, Resolve: loginTarget,
		},
		"CheckSession": {Open: true, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.TargetByCaller(policy.Identity)},
		"RenewSession": {Open: true, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByCaller(policy.Identity)},
	}).WithFastPaths(rpc.NewFastPath("SignInThroughEndpoint", s.SignInThroughEndpoint), rpc.NewFastPath("CheckSession", s.CheckSession))
}

func loginEvidence(message any) access.Evidence {
	request := message.(*warderv1.SignInThroughEndpointRequest)
	return endpointlogin.Login{
		Namespace: request.GetNamespace(), Proof: request.GetProof(), RoleID: request.GetRoleId(),
		Issuer: request.GetIssuer(), Role: request.GetRole(), CSR: request.GetCsr(),
	}
}

func loginTarget(_ context.Context, caller access.Caller, _ any) (access.Target, error) {
	id, err := issuer.ParseID(caller.SignIn.Issuer)
	return access.Target{Resource: id.Resource()}, err
}

func (s endpointService) GetEndpointKey(ctx context.Context, _ *warderv1.GetEndpointKeyRequest) (*warderv1.GetEndpointKeyResponse, error) {
	caller := rpc.CallerOf(ctx)
	if !caller.CanBeEndpoint() {
		return nil, access.ErrNoEndpoint
	}
	shared, err := s.derive("keys of endpoints")
	if err != nil {
		return nil, err
	}
	key, err := hkdf.Expand(sha256.New, shared[:], fmt.Sprint(caller.Principal, " ", caller.Epoch), len(shared))
	return &warderv1.GetEndpointKeyResponse{Key: key}, err
}

func (s endpointService) SignInThroughEndpoint(
	ctx context.Context, request *warderv1.SignInThroughEndpointRequest,
) (*warderv1.SignInThroughEndpointResponse, error) {
	caller := rpc.CallerOf(ctx)
	login := caller.Proof.(*issuer.Login)
	renewal := session.Renewal{Limit: login.Limit, SecretID: login.SecretID}
	certificate, err := s.sessions.Start(ctx, session.Request{
		Principal: caller.Principal, Epoch: caller.Epoch, CSR: request.GetCsr(), TTL: login.TTL, SignIn: caller.SignIn,
		Renewal: renewal, InTransaction: login.Redeem,
	})
	if err != nil {
		return nil, err
	}
	response := &warderv1.SignInThroughEndpointResponse{
		Certificate: certificate.DER, Principal: rpc.FromPrincipal(caller.Principal), NoChildTokens: login.NoChildTokens,
		Ttl: s.until(renewal.FirstEnd(caller.SignIn, login.TTL)), MaxTtl: s.until(login.Limit),
	}
	if login.IsPeriodic {
		response.Period = durationpb.New(login.TTL)
	}
	return response, nil
}

func (s endpointService) until(end time.Time) *durationpb.Duration {
	return durationpb.New(max(0, end.Sub(s.clock())))
}

func (s endpointService) CheckSession(ctx context.Context, _ *warderv1.CheckSessionRequest) (*warderv1.CheckSessionResponse, error) {
	caller := rpc.CallerOf(ctx)
	return &warderv1.CheckSessionResponse{Ttl: s.until(caller.NotAfter())}, nil
}

func (s endpointService) RenewSession(ctx context.Context, request *warderv1.RenewSessionRequest) (*warderv1.RenewSessionResponse, error) {
	caller := rpc.CallerOf(ctx)
	if !caller.SignIn.IsThroughEndpoint() {
		return nil, errNotRenewable
	}
	key := sha256.Sum256(caller.Certificate.RawSubjectPublicKeyInfo)
	end, err := s.sessions.Renew(ctx, caller.Principal, key, func(tx *kv.Tx, renewal session.Renewal) (time.Time, error) {
		return s.issuers.RenewedEnd(tx, caller.Principal, caller.SignIn, renewal.SecretID, request.GetTtl().AsDuration())
	})
	if errors.Is(err, session.ErrEnded) || errors.Is(err, issuer.ErrRefused) {
		return nil, access.ErrSessionOfEndpoint
	}
	return &warderv1.RenewSessionResponse{Ttl: s.until(end)}, err
}
