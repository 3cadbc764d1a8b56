package authorization

import (
	"context"
	"crypto/sha256"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
)

var (
	errSessionRenewal = problem.Public(problem.PermissionDenied, "the certificate of a sign-in cannot be renewed: sign in again")
	errNoSession      = problem.Public(problem.PermissionDenied, "your certificate does not come from a sign-in, so there is no session to end: an operator can revoke the certificate with `warder identity revoke`")
)

// renewalTarget resolves a renewal, and refuses the certificate of a session.
// A renewal registers the key, which would make temporary access permanent.
func renewalTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := rpc.TargetByCaller(policy.Identity)(ctx, caller, message)
	found.Renewal = true
	if caller.SignIn.IsTemporary() {
		found.MayKnowError = func(access.Caller) bool { return true }
		return found, errSessionRenewal
	}
	return found, err
}

// EndSession ends the session of the caller's certificate.
func (s identityService) EndSession(ctx context.Context, _ *warderv1.EndSessionRequest) (*warderv1.EndSessionResponse, error) {
	caller := rpc.CallerOf(ctx)
	if caller.Certificate == nil || !caller.SignIn.IsTemporary() {
		return nil, errNoSession
	}
	return &warderv1.EndSessionResponse{}, s.endSession(ctx, caller.Principal, sha256.Sum256(caller.Certificate.RawSubjectPublicKeyInfo))
}
