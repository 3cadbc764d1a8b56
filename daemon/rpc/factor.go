package rpc

import (
	"cmp"
	"context"
	"crypto/sha256"
	"time"

	"warder/api/challenge"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/access"
	"warder/daemon/authn/person"
	"warder/daemon/factor"
	"warder/daemon/identity"
	"warder/daemon/policy"
	"warder/daemon/session"
	"warder/keystore/kv"
)

// factorSessionTTL is how long a sign-in with a factor lasts: one working day.
const factorSessionTTL = 10 * time.Hour

// factorService implements warder.v1.FactorService.
type factorService struct{ *Server }

func invitationEvidence(message any) access.Evidence {
	return person.Invitation(message.(interface{ GetToken() string }).GetToken())
}

func factorEvidence(message any) access.Evidence {
	request := message.(*warderv1.SignInWithFactorRequest)
	return person.SignIn{Proof: toFactorProof(request.GetProof()), CSR: request.GetCsr()}
}

// invitationTarget resolves a new invitation, whose holder can sign in as the invited operator.
func invitationTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := existingIdentityTarget(ctx, caller, message)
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
	return targetByCaller(policy.Identity)(ctx, caller, message)
}

// factorProofTarget resolves a request that proves one of the caller's factors.
// The proof is verified during authorization, so that the audit log shows a wrong proof as a refusal.
func (s *Server) factorProofTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := ownFactorsTarget(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	purpose := challenge.SecondFactor(caller.Certificate.RawSubjectPublicKeyInfo)
	if confirmation, ok := message.(*warderv1.ConfirmInvitationRequest); ok {
		purpose = challenge.Confirmation(confirmation.GetToken())
	}
	proof, proved := toFactorProof(message.(interface{ GetProof() *warderv1.FactorProof }).GetProof()), &factor.Proved{}
	found.Object = proved
	found.Check = func(caller access.Caller) (err error) {
		*proved, err = s.Factors.Prove(ctx, proof, purpose)
		if err == nil && (proved.Operator != caller.Principal || proved.Epoch != caller.Epoch) {
			return factor.ErrRefused
		}
		return err
	}
	return found, nil
}

func (s factorService) CreateInvitation(ctx context.Context, request *warderv1.CreateInvitationRequest) (*warderv1.CreateInvitationResponse, error) {
	created, err := s.Factors.Invite(ctx, callerAsTokenCreator(ctx), authorizedObject[identity.Principal](ctx), request.GetTtl().AsDuration())
	if err != nil {
		return nil, err
	}
	return &warderv1.CreateInvitationResponse{Token: created.Token, ExpiresAt: timestamp(created.Expires), Confirmed: created.Confirmed}, nil
}

func (s factorService) ConfirmInvitation(ctx context.Context, request *warderv1.ConfirmInvitationRequest) (*warderv1.ConfirmInvitationResponse, error) {
	if err := s.Factors.Confirm(ctx, request.GetToken(), *authorizedObject[*factor.Proved](ctx)); err != nil {
		return nil, err
	}
	return &warderv1.ConfirmInvitationResponse{}, nil
}

func (s factorService) GetInvitation(ctx context.Context, _ *warderv1.GetInvitationRequest) (*warderv1.GetInvitationResponse, error) {
	return &warderv1.GetInvitationResponse{Principal: fromPrincipal(callerOf(ctx).Principal), TrustDomain: s.NodeIdentity.TrustDomain}, nil
}

func (s factorService) AddFactor(ctx context.Context, request *warderv1.AddFactorRequest) (_ *warderv1.AddFactorResponse, err error) {
	var name identity.Name
	if err := name.UnmarshalText([]byte(request.GetName())); err != nil {
		return nil, err
	}
	var added factor.Info
	var password string
	if app := request.GetApp(); app != nil {
		added, password, err = s.Factors.AddApp(ctx, request.GetToken(), name, app.GetSecret(), app.GetCode())
	} else {
		added, err = s.Factors.AddKey(ctx, request.GetToken(), name, request.GetRegistration())
	}
	if err != nil {
		return nil, err
	}
	return &warderv1.AddFactorResponse{Factor: s.fromFactor(added), Password: password}, nil
}

func (s factorService) ListFactors(ctx context.Context, _ *warderv1.ListFactorsRequest) (*warderv1.ListFactorsResponse, error) {
	factors, err := s.factorsOf(ctx, authorizedObject[identity.Principal](ctx))
	if err != nil {
		return nil, err
	}
	return &warderv1.ListFactorsResponse{Factors: factors}, nil
}

func (s factorService) ListOwnFactors(ctx context.Context, _ *warderv1.ListOwnFactorsRequest) (*warderv1.ListOwnFactorsResponse, error) {
	factors, err := s.factorsOf(ctx, callerOf(ctx).Principal)
	if err != nil {
		return nil, err
	}
	nonce, err := s.Factors.Nonce()
	if err != nil {
		return nil, err
	}
	return &warderv1.ListOwnFactorsResponse{Factors: factors, Nonce: nonce}, nil
}

func (s factorService) RemoveFactor(ctx context.Context, request *warderv1.RemoveFactorRequest) (*warderv1.RemoveFactorResponse, error) {
	name, err := identity.ParseName(request.GetName())
	if err != nil {
		return nil, err
	}
	operator := authorizedObject[identity.Principal](ctx)
	// The sessions end even if the factor is missing, so that the caller can repeat an interrupted removal.
	if err := cmp.Or(s.Factors.Remove(ctx, operator, name), s.Sessions.EndByFactor(ctx, operator, name)); err != nil {
		return nil, err
	}
	return &warderv1.RemoveFactorResponse{}, nil
}

func (s factorService) ResetFactors(ctx context.Context, _ *warderv1.ResetFactorsRequest) (*warderv1.ResetFactorsResponse, error) {
	operator := authorizedObject[identity.Principal](ctx)
	if err := cmp.Or(s.Factors.Reset(ctx, operator), s.Sessions.EndByFactor(ctx, operator, identity.Name{})); err != nil {
		return nil, err
	}
	return &warderv1.ResetFactorsResponse{}, nil
}

func (s factorService) SignInWithFactor(ctx context.Context, request *warderv1.SignInWithFactorRequest) (*warderv1.SignInWithFactorResponse, error) {
	caller := callerOf(ctx)
	caller.SignIn.Time = s.Clock().UTC()
	caller.SignIn.SecondFactorTime = caller.SignIn.Time // each proof has two parts: a key and its PIN, or a password and a code
	certificate, err := s.Sessions.Start(ctx, session.Request{
		Principal: caller.Principal, Epoch: caller.Epoch, CSR: request.GetCsr(), TTL: factorSessionTTL, SignIn: caller.SignIn,
		InTransaction: func(tx *kv.Tx) error { return factor.CheckExistsTx(tx, caller.Principal, caller.SignIn.Subject) },
	})
	if err != nil {
		return nil, err
	}
	message, err := s.fromCertificate(ctx, certificate)
	if err != nil {
		return nil, err
	}
	return &warderv1.SignInWithFactorResponse{Principal: fromPrincipal(caller.Principal), Certificate: message}, nil
}

func (s factorService) ProveFactor(ctx context.Context, _ *warderv1.ProveFactorRequest) (*warderv1.ProveFactorResponse, error) {
	proved, key := authorizedObject[*factor.Proved](ctx), sha256.Sum256(callerOf(ctx).Certificate.RawSubjectPublicKeyInfo)
	stillExists := func(tx *kv.Tx) error { return factor.CheckExistsTx(tx, proved.Operator, proved.Name.String()) }
	if err := s.Sessions.AddFactor(ctx, proved.Operator, key, string(proved.Kind), stillExists); err != nil {
		return nil, err
	}
	return &warderv1.ProveFactorResponse{}, nil
}

func (s factorService) factorsOf(ctx context.Context, operator identity.Principal) (messages []*warderv1.Factor, err error) {
	factors, err := s.Factors.List(ctx, operator)
	for _, f := range factors {
		messages = append(messages, s.fromFactor(f))
	}
	return messages, err
}

func (s factorService) fromFactor(f factor.Info) *warderv1.Factor {
	message := &warderv1.Factor{
		Name: f.Name.String(), Kind: warderv1.FactorKind_FACTOR_KIND_SECURITY_KEY, CreatedAt: timestamp(f.Created), LastUsedAt: timestamp(f.LastUsed), WrongCodes: f.WrongCodes,
	}
	if f.Kind == factor.TOTP {
		message.Kind = warderv1.FactorKind_FACTOR_KIND_TOTP
	}
	if s.Clock().Before(f.LockedUntil) {
		message.LockedUntil = timestamp(f.LockedUntil)
	}
	return message
}

func toFactorProof(p *warderv1.FactorProof) factor.Proof {
	return factor.Proof{Nonce: p.GetNonce(), Assertion: p.GetAssertion(), Password: p.GetPassword(), Code: p.GetCode()}
}
