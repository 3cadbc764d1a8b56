package authorization

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
)

var (
	errChained = problem.Public(problem.PermissionDenied, "a token cannot be used to get another token",
		problem.Hint("send the request without the token, with the certificate alone"))
	errAction = problem.Public(problem.InvalidArgument, "a grant names an unknown action")
)

type tokenService struct {
	tokens     *token.Service
	identities *registry.Registry
	unreached  UnreachedFunc
}

// NewTokenService returns warder.v1.TokenService.
func NewTokenService(tokens *token.Service, identities *registry.Registry, unreached UnreachedFunc) *rpc.Service {
	s := tokenService{tokens, identities, unreached}
	return rpc.NewService[warderv1connect.TokenServiceHandler](warderv1connect.RegisterTokenServiceHandler, s, rpc.Rows{
		"IssueToken": {
			Action: policy.TokenIssue, Callers: access.Registered, Limit: ratelimit.Read, Resolve: issueTokenTarget, IssuesTokens: true,
		},
		"InspectToken": {Action: policy.TokenInspect, Callers: access.Registered, Limit: ratelimit.Read, Resolve: s.inspectTokenTarget},
		"RevokeToken": {
			Action: policy.TokenRevoke, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByCaller(policy.Token),
			Judge: access.Neutral, JudgedFields: 1,
		},
	}).WithFastPaths(rpc.NewFastPath("IssueToken", s.IssueToken)).WithRoute("GET /.well-known/jwks.json", s.serveJWKS)
}

func (s tokenService) IssueToken(ctx context.Context, request *warderv1.IssueTokenRequest) (*warderv1.IssueTokenResponse, error) {
	caller := rpc.CallerOf(ctx)
	asked := token.Request{
		Subject: caller.Identity, Certificate: caller.CertificateHash, NotAfter: caller.Certificate.NotAfter,
		TTL: request.GetTtl().AsDuration(), MaxUses: request.GetMaxUses(),
	}
	for _, grant := range request.GetGrants() {
		wanted, err := rpc.ToResource(grant.GetResource())
		if err != nil {
			return nil, err
		}
		for _, action := range grant.GetActions() {
			if !policy.Action(action).Exists() { // a typing error must not make a useless token
				return nil, fmt.Errorf("%w: %q", errAction, action)
			}
		}
		asked.Grants = append(asked.Grants, token.Grant{Actions: grant.GetActions(), Resource: token.Resource{
			Type: access.ResourceTypeName(wanted.Type), Namespace: wanted.Namespace.String(), Name: wanted.Name.String(),
		}})
	}
	if err := s.tokens.ReloadIfChanged(ctx); err != nil {
		return nil, err
	}
	text, claims, err := s.tokens.Issue(asked)
	if err != nil {
		return nil, err
	}
	return &warderv1.IssueTokenResponse{Token: text, Id: claims.ID, ExpiresAt: timestamppb.New(claims.ExpiresAt())}, nil
}

// InspectToken returns the claims of a token.
func (s tokenService) InspectToken(ctx context.Context, _ *warderv1.InspectTokenRequest) (*warderv1.InspectTokenResponse, error) {
	found := rpc.AuthorizedObject[parsedToken](ctx)
	if found.invalid != nil {
		return nil, found.invalid
	}
	claims := found.claims
	answer := &warderv1.InspectTokenResponse{
		Id: claims.ID, Principal: rpc.FromPrincipal(claims.Subject), IssuedAt: timestamppb.New(time.Unix(claims.IssuedAt, 0)),
		ExpiresAt: timestamppb.New(claims.ExpiresAt()), MaxUses: claims.MaxUses, Epoch: claims.Epoch,
		Active: true,
	}
	if digest, err := claims.Binding.Digest(); err == nil { // a DPoP token has no certificate
		answer.CertificateSha256 = digest[:]
	}
	for _, grant := range claims.Grants {
		answer.Grants = append(answer.Grants, &warderv1.Grant{Actions: grant.Actions, Resource: &warderv1.Resource{
			Type: grant.Resource.Type, Namespace: grant.Resource.Namespace, Name: grant.Resource.Name,
		}})
	}
	if err := s.tokens.CheckActive(ctx, claims); err != nil {
		answer.Active, answer.InactiveReason = false, rpc.ReasonOf(err)
	}
	return answer, nil
}

func (s tokenService) RevokeToken(ctx context.Context, request *warderv1.RevokeTokenRequest) (*warderv1.RevokeTokenResponse, error) {
	if err := s.tokens.Revoke(ctx, rpc.CallerOf(ctx).Principal, request.GetId()); err != nil {
		return nil, err
	}
	owner, onlyWithin, err := RevocationCoverage(ctx, s.identities, request.GetId())
	return &warderv1.RevokeTokenResponse{Owner: owner, OnlyWithin: onlyWithin, Warnings: s.unreached(ctx)}, err
}

// RevocationCoverage returns what the caller's revocation of a token or lease covers, or an error if it has no effect.
func RevocationCoverage(ctx context.Context, identities *registry.Registry, id string) (owner, onlyWithin string, err error) {
	coverage, err := token.CoverageOf(id, rpc.CallerOf(ctx).Principal, identities.All())
	if coverage.Owner != (identity.Principal{}) {
		owner = coverage.Owner.String()
	}
	return owner, coverage.Scope, err
}

// serveJWKS publishes the keys that verify tokens (RFC 7517, section 5). They are public.
func (s tokenService) serveJWKS(w http.ResponseWriter, _ *http.Request) {
	keys, err := s.tokens.JWKS()
	if err != nil {
		http.Error(w, "the node is sealed", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/jwk-set+json")
	w.Header().Set("Cache-Control", "max-age=60")
	_, _ = w.Write(keys) // an error means that the caller has disconnected
}

func issueTokenTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := rpc.TargetByCaller(policy.Token)(ctx, caller, message)
	if caller.Scope != nil {
		found.MayKnowError = func(access.Caller) bool { return true }
		return found, errChained
	}
	request := message.(*warderv1.IssueTokenRequest)
	found.Context = access.TokenContext(request.GetTtl().GetSeconds())
	found.Wanted = func() []access.Permission { return permissionsOf(request.GetGrants()) }
	return found, err
}

// permissionsOf returns the actions of the valid grants.
func permissionsOf(grants []*warderv1.Grant) (all []access.Permission) {
	for _, grant := range grants {
		if on, err := rpc.ToResource(grant.GetResource()); err == nil {
			for _, action := range grant.GetActions() {
				all = append(all, access.Permission{Action: policy.Action(action), Resource: on})
			}
		}
	}
	return all
}

// inspectTokenTarget resolves a request to inspect a token. The caller must own the token or be an operator of the token's namespace.
func (s tokenService) inspectTokenTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := rpc.TargetByCaller(policy.Token)(ctx, caller, message)
	claims, invalid := s.tokens.Parse(ctx, message.(*warderv1.InspectTokenRequest).GetToken())
	if invalid == nil && !claims.ManagedBy(caller.Principal) {
		err = access.ErrDenied
	}
	found.Object = parsedToken{claims, invalid} // the handler returns any parse error, but only to an authorized caller
	return found, err
}

type parsedToken struct {
	claims  token.Claims
	invalid error
}
