package signin

import (
	"context"
	"crypto/sha256"
	"time"

	"warder/api/challenge"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/approval"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/signin/authn/person"
	"warder/daemon/signin/factor"
	"warder/daemon/signin/session"
	"warder/keystore/kv"
)

// factorSessionTTL is how long a sign-in with a factor lasts: one working day.
const factorSessionTTL = 10 * time.Hour

type factorService struct {
	factors     *factor.Store
	sessions    *session.Store
	approvals   *approval.Store
	authority   *pki.Authority
	trustDomain string
	clock       func() time.Time
}

// NewFactorService returns warder.v1.FactorService.
func NewFactorService(factors *factor.Store, sessions *session.Store, approvals *approval.Store, authority *pki.Authority, trustDomain string, clock func() time.Time) *rpc.Service {
	s := factorService{factors, sessions, approvals, authority, trustDomain, clock}
	rows := rpc.Rows{
		"CreateInvitation": {
			Action: policy.IdentityIssueCertificate, Callers: access.Registered | access.Local, Limit: ratelimit.Admin,
			Resolve: invitationTarget, Judge: invitesFactor, JudgedFields: 5, ControlsIdentity: true,
		},
		"ListFactors": {
			Action: policy.IdentityRead, Callers: access.Registered | access.Local, Limit: ratelimit.Read, Resolve: rpc.IdentityTarget,
		},
		"RemoveFactor": {
			Action: policy.IdentityRevoke, Callers: access.Registered | access.Local, Limit: ratelimit.Admin,
			Resolve: rpc.IdentityTargetWithKind, Judge: removesFactors, JudgedFields: 5,
		},
		"ResetFactors": {
			Action: policy.IdentityRevoke, Callers: access.Registered | access.Local, Limit: ratelimit.Admin,
			Resolve: rpc.IdentityTargetWithKind, Judge: removesFactors, JudgedFields: 4,
		},
		"ListOwnFactors": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Admin, Resolve: ownFactorsTarget,
		},
		"ProveFactor": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Admin, Resolve: s.factorProofTarget,
		},
		"ConfirmInvitation": {Callers: access.Registered, Open: true, Limit: ratelimit.Admin, Resolve: s.factorProofTarget},
		"GetInvitation":     {Callers: access.Admitted, EvidenceInMessage: invitationEvidence, Limit: ratelimit.Unauthenticated, Resolve: rpc.TargetByCaller(policy.Identity)},
		"AddFactor":         {Callers: access.Admitted, EvidenceInMessage: invitationEvidence, Limit: ratelimit.Unauthenticated, Resolve: rpc.TargetByCaller(policy.Identity)},
		"SignInWithFactor": {
			Callers: access.Admitted, EvidenceInMessage: factorEvidence, Limit: ratelimit.Unauthenticated,
			Resolve: rpc.TargetByCaller(policy.Identity),
		},
	}
	for name, row := range rows {
		row.BeforeMigration = true // ending a hold can need a factor, and a lost one must be replaced first
		rows[name] = row
	}
	return rpc.NewService[warderv1connect.FactorServiceHandler](warderv1connect.RegisterFactorServiceHandler, s, rows)
}

func invitationEvidence(message any) access.Evidence {
	return person.Invitation(message.(interface{ GetToken() string }).GetToken())
}

func factorEvidence(message any) access.Evidence {
	request := message.(*warderv1.SignInWithFactorRequest)
	return person.SignIn{Proof: toFactorProof(request.GetProof()), CSR: request.GetCsr()}
}

// invitationTarget resolves a new invitation, whose holder can sign in as the invited operator.
func invitationTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := rpc.ExistingIdentityTarget(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	found.Control.AddsSignIn = true
	return found, nil
}

// ownFactorsTarget resolves a request about the caller's factors. Only operators have factors.
func ownFactorsTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	if caller.Principal.Kind != identity.Operator || caller.Certificate == nil {
		return access.Target{}, access.ErrDenied
	}
	return rpc.TargetByCaller(policy.Identity)(ctx, caller, message)
}

// factorProofTarget resolves a request that proves one of the caller's factors.
// The proof is verified during authorization, so that the audit log shows a wrong proof as a refusal.
func (s factorService) factorProofTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := ownFactorsTarget(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	var purpose challenge.Purpose
	switch request := message.(type) {
	case *warderv1.ProveFactorRequest:
		purpose = challenge.Change(caller.Certificate.RawSubjectPublicKeyInfo, request.GetChanges())
	case *warderv1.ConfirmInvitationRequest:
		purpose = challenge.Confirmation(request.GetToken())
	}
	proof, proved := toFactorProof(message.(interface{ GetProof() *warderv1.FactorProof }).GetProof()), &factor.Proved{}
	found.Object = proved
	found.Check = func(caller access.Caller) (err error) {
		*proved, err = s.factors.Prove(ctx, proof, purpose)
		if err == nil && (proved.Operator != caller.Principal || proved.Epoch != caller.Epoch) {
			return factor.ErrRefused
		}
		return err
	}
	return found, nil
}

func (s factorService) CreateInvitation(ctx context.Context, request *warderv1.CreateInvitationRequest) (*warderv1.CreateInvitationResponse, error) {
	operator := rpc.AuthorizedObject[identity.Principal](ctx)
	created, err := s.factors.Invite(ctx, rpc.CallerAsTokenCreator(ctx), operator, request.GetTtl().AsDuration())
	if err != nil {
		return nil, err
	}
	return &warderv1.CreateInvitationResponse{Token: created.Token, ExpiresAt: rpc.Timestamp(created.Expires), Confirmed: created.Confirmed}, nil
}

func (s factorService) ConfirmInvitation(ctx context.Context, request *warderv1.ConfirmInvitationRequest) (*warderv1.ConfirmInvitationResponse, error) {
	return &warderv1.ConfirmInvitationResponse{}, s.factors.Confirm(ctx, request.GetToken(), *rpc.AuthorizedObject[*factor.Proved](ctx))
}

func (s factorService) GetInvitation(ctx context.Context, _ *warderv1.GetInvitationRequest) (*warderv1.GetInvitationResponse, error) {
	return &warderv1.GetInvitationResponse{Principal: rpc.FromPrincipal(rpc.CallerOf(ctx).Principal), TrustDomain: s.trustDomain}, nil
}

func (s factorService) AddFactor(ctx context.Context, request *warderv1.AddFactorRequest) (_ *warderv1.AddFactorResponse, err error) {
	var name identity.Name
	if err := name.UnmarshalText([]byte(request.GetName())); err != nil {
		return nil, err
	}
	var added factor.Info
	var password string
	if app := request.GetApp(); app != nil {
		added, password, err = s.factors.AddApp(ctx, request.GetToken(), name, app.GetSecret(), app.GetCode())
	} else {
		added, err = s.factors.AddKey(ctx, request.GetToken(), name, request.GetRegistration())
	}
	if err != nil {
		return nil, err
	}
	return &warderv1.AddFactorResponse{Factor: s.fromFactor(added), Password: password}, nil
}

func (s factorService) ListFactors(ctx context.Context, _ *warderv1.ListFactorsRequest) (*warderv1.ListFactorsResponse, error) {
	factors, err := s.factorsOf(ctx, rpc.AuthorizedObject[identity.Principal](ctx))
	return &warderv1.ListFactorsResponse{Factors: factors}, err
}

func (s factorService) ListOwnFactors(ctx context.Context, _ *warderv1.ListOwnFactorsRequest) (*warderv1.ListOwnFactorsResponse, error) {
	factors, err := s.factorsOf(ctx, rpc.CallerOf(ctx).Principal)
	if err != nil {
		return nil, err
	}
	nonce, err := s.factors.Nonce()
	return &warderv1.ListOwnFactorsResponse{Factors: factors, Nonce: nonce}, err
}

func (s factorService) RemoveFactor(ctx context.Context, request *warderv1.RemoveFactorRequest) (*warderv1.RemoveFactorResponse, error) {
	name, err := identity.ParseName(request.GetName())
	if err != nil {
		return nil, err
	}
	operator := rpc.AuthorizedObject[identity.Principal](ctx)
	// The sessions end even if the factor is missing, so that the caller can repeat an interrupted removal.
	removeErr := s.factors.Remove(ctx, operator, name)
	endErr := s.sessions.EndByFactor(ctx, operator, name)
	if removeErr != nil {
		return nil, removeErr
	}
	return &warderv1.RemoveFactorResponse{}, endErr
}

func (s factorService) ResetFactors(ctx context.Context, _ *warderv1.ResetFactorsRequest) (*warderv1.ResetFactorsResponse, error) {
	operator := rpc.AuthorizedObject[identity.Principal](ctx)
	resetErr := s.factors.Reset(ctx, operator)
	endErr := s.sessions.EndByFactor(ctx, operator, identity.Name{}) // even if the reset has failed
	if resetErr != nil {
		return nil, resetErr
	}
	return &warderv1.ResetFactorsResponse{}, endErr
}

func (s factorService) SignInWithFactor(ctx context.Context, request *warderv1.SignInWithFactorRequest) (*warderv1.SignInWithFactorResponse, error) {
	caller := rpc.CallerOf(ctx)
	caller.SignIn.Time = s.clock().UTC()
	caller.SignIn.SecondFactorTime = caller.SignIn.Time // each proof has two parts: a key and its PIN, or a password and a code
	certificate, err := s.sessions.Start(ctx, session.Request{
		Principal: caller.Principal, Epoch: caller.Epoch, CSR: request.GetCsr(), TTL: factorSessionTTL, SignIn: caller.SignIn,
		InTransaction: func(tx *kv.Tx) error { return factor.CheckExistsTx(tx, caller.Principal, caller.SignIn.Subject) },
	})
	if err != nil {
		return nil, err
	}
	message, err := rpc.FromCertificate(ctx, s.authority, certificate)
	return &warderv1.SignInWithFactorResponse{
		Principal: rpc.FromPrincipal(caller.Principal), Certificate: message, Endpoints: s.authority.MemberEndpoints(ctx),
	}, err
}

func (s factorService) ProveFactor(ctx context.Context, request *warderv1.ProveFactorRequest) (*warderv1.ProveFactorResponse, error) {
	proved, key := rpc.AuthorizedObject[*factor.Proved](ctx), sha256.Sum256(rpc.CallerOf(ctx).Certificate.RawSubjectPublicKeyInfo)
	stillExists := func(tx *kv.Tx) error { return factor.CheckExistsTx(tx, proved.Operator, proved.Name.String()) }
	err := s.sessions.AddFactor(ctx, proved.Operator, key, string(proved.Kind), stillExists)
	if err == nil && len(request.GetChanges()) > 0 {
		err = s.approvals.Confirm(ctx, proved.Operator, request.GetChanges())
	}
	return &warderv1.ProveFactorResponse{}, err
}

func (s factorService) factorsOf(ctx context.Context, operator identity.Principal) ([]*warderv1.Factor, error) {
	factors, err := s.factors.List(ctx, operator)
	return rpc.ConvertAll(factors, s.fromFactor), err
}

func (s factorService) fromFactor(f factor.Info) *warderv1.Factor {
	message := &warderv1.Factor{
		Name: f.Name.String(), Kind: warderv1.FactorKind_FACTOR_KIND_SECURITY_KEY, CreatedAt: rpc.Timestamp(f.Created), LastUsedAt: rpc.Timestamp(f.LastUsed), WrongCodes: f.WrongCodes,
	}
	if f.Kind == factor.TOTP {
		message.Kind = warderv1.FactorKind_FACTOR_KIND_TOTP
	}
	if s.clock().Before(f.LockedUntil) {
		message.LockedUntil = rpc.Timestamp(f.LockedUntil)
	}
	return message
}

func toFactorProof(p *warderv1.FactorProof) factor.Proof {
	return factor.Proof{Nonce: p.GetNonce(), Assertion: p.GetAssertion(), Password: p.GetPassword(), Code: p.GetCode()}
}
