package devices

import (
	"context"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/devices/delegation"
	"warder/daemon/secrets"
	"warder/daemon/secrets/signingkey"
)

type delegationService struct {
	tokens *delegation.Service
	clock  func() time.Time
}

func newDelegationService(tokens *delegation.Service, clock func() time.Time) *rpc.Service {
	s := delegationService{tokens, clock}
	return rpc.NewService[warderv1connect.DelegationServiceHandler](warderv1connect.RegisterDelegationServiceHandler, s, rpc.Rows{
		"IssueDelegatedToken": {Action: tokenDelegate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: delegationTarget},
		"RotateDelegationKey": {
			Action: rotateDelegation, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: access.Interrupts("verifiers refuse new tokens until they have the new key"), JudgedFields: 1, StaysOn: true,
		},
		"ConfirmDelegationKey": {
			Action: rotateDelegation, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget,
			Judge: access.Loosens("makes verifiers trust a key that an intruder may have made"), JudgedFields: 1,
		},
	})
}

// delegationTarget refuses a caller with an access token, because the delegated token would outlive it.
func delegationTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.IssueDelegatedTokenRequest)
	purpose, err := secrets.KeyPurposes.Parse(request.GetPurpose())
	if caller.Scope != nil || caller.Certificate == nil {
		err = access.ErrTokenNotAllowed
	}
	if err != nil {
		return access.Target{}, err
	}
	facts := map[string]any{"purpose": string(purpose), "ttl": request.GetTtl().GetSeconds()}
	return access.Target{Resource: caller.OwnResource(policy.Token), Object: purpose, Context: facts}, nil
}

func (s delegationService) IssueDelegatedToken(ctx context.Context, request *warderv1.IssueDelegatedTokenRequest) (*warderv1.IssueDelegatedTokenResponse, error) {
	caller, now := rpc.CallerOf(ctx), s.clock()
	text, token, err := s.tokens.Issue(ctx, delegation.Request{
		Subject: caller.Identity, CSR: request.GetCsr(), Purpose: rpc.AuthorizedObject[signingkey.Purpose](ctx), Uses: request.GetMaxUses(),
		Expires: now.Add(min(request.GetTtl().AsDuration(), caller.Certificate.NotAfter.Sub(now))),
		AsCWT:   request.GetFormat() == warderv1.DelegatedTokenFormat_DELEGATED_TOKEN_FORMAT_CWT,
	})
	return &warderv1.IssueDelegatedTokenResponse{Token: text, Id: token.ID, ExpiresAt: rpc.Timestamp(token.Expires)}, err
}

func (s delegationService) RotateDelegationKey(ctx context.Context, request *warderv1.RotateDelegationKeyRequest) (*warderv1.RotateDelegationKeyResponse, error) {
	version, err := s.tokens.Rotate(ctx, request.GetDropOld())
	return &warderv1.RotateDelegationKeyResponse{Version: version}, err
}

func (s delegationService) ConfirmDelegationKey(
	ctx context.Context, request *warderv1.ConfirmDelegationKeyRequest,
) (*warderv1.ConfirmDelegationKeyResponse, error) {
	version, err := s.tokens.Confirm(ctx, request.GetVersion())
	return &warderv1.ConfirmDelegationKeyResponse{Version: version}, err
}
