package rpc

import (
	"context"
	"errors"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/access"
	"warder/daemon/identity"
	"warder/daemon/identity/registry"
	"warder/daemon/issuer"
	"warder/daemon/policy"
)

var errOwnIssuer = errors.New("you have signed in at this issuer, so you would lock yourself out")

// issuerService implements warder.v1.IssuerService.
type issuerService struct{ *Server }

// addIssuerTarget resolves a request to add an issuer.
// The caller chooses the issuer's keys, and could therefore sign in as the issuer's identity.
// So the caller must hold all rights of that identity.
//
// An issuer for people can sign in as every operator who is ever linked to it.
// So the caller needs the same rights as for creating an administrator.
func addIssuerTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.AddIssuerRequest)
	resource, err := namedResource(policy.Issuer, request)
	if err != nil {
		return access.Target{}, err
	}
	added, err := toIssuer(request.GetSettings())
	if err != nil {
		return access.Target{}, err
	}
	added.ID, added.AddedBy = issuer.ID{Namespace: resource.Namespace, Name: resource.Name}, caller.Principal
	target := access.Target{Resource: resource, Object: added}
	if added.Preset == issuer.OIDC {
		unregistered, admins := registry.LocalSocketPrincipal(), []identity.Name{identity.MustName(policy.AdminGroup)}
		target.Control = &access.IdentityControl{Identity: unregistered, Groups: admins, SetsGroups: true, AddsSignIn: true}
	} else {
		target.Control = &access.IdentityControl{Identity: added.Identity, AddsSignIn: true}
		target.Context = map[string]any{"identity": added.Identity.String()}
	}
	return target, nil
}

// linkTarget resolves a request about an operator's link. All links are stored in the namespace system.
// A caller of another namespace may manage only the links of that namespace's operators.
func linkTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	operator, err := toPrincipal(message.(messageWithPrincipal).GetPrincipal())
	if err != nil {
		return access.Target{}, err
	}
	if own := caller.Principal.Namespace; own != operator.Namespace && own != systemNamespace() {
		return access.Target{}, access.ErrForeign
	}
	resource, err := namedResource(policy.Issuer, message.(namedMessage))
	return access.Target{Resource: resource, Object: operator, Context: map[string]any{"identity": operator.String()}}, err
}

// newLinkTarget resolves a request to link an account. The caller chooses the account, and could therefore sign in as the operator.
// So the caller must hold all rights of that operator.
func newLinkTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := linkTarget(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	target.Control = &access.IdentityControl{Identity: target.Object.(identity.Principal), AddsSignIn: true}
	return target, nil
}

func authorizedIssuer(ctx context.Context) issuer.ID {
	resource := authorizedResource(ctx)
	return issuer.ID{Namespace: resource.Namespace, Name: resource.Name}
}

func (s issuerService) AddIssuer(ctx context.Context, _ *warderv1.AddIssuerRequest) (*warderv1.AddIssuerResponse, error) {
	added, err := s.Issuers.Add(ctx, authorizedObject[issuer.Issuer](ctx))
	if err != nil {
		return nil, err
	}
	return &warderv1.AddIssuerResponse{Issuer: fromIssuer(added)}, nil
}

func (s issuerService) ListIssuers(ctx context.Context, _ *warderv1.ListIssuersRequest) (*warderv1.ListIssuersResponse, error) {
	issuers, err := s.Issuers.List(ctx, authorizedResource(ctx).Namespace)
	if err != nil {
		return nil, err
	}
	response := &warderv1.ListIssuersResponse{}
	for _, one := range issuers {
		one.Keys, one.CA = "", "" // too large for a list; GetIssuer returns them
		response.Issuers = append(response.Issuers, fromIssuer(one))
	}
	return response, nil
}

func (s issuerService) GetIssuer(ctx context.Context, _ *warderv1.GetIssuerRequest) (*warderv1.GetIssuerResponse, error) {
	found, err := s.Issuers.Get(ctx, authorizedIssuer(ctx))
	if err != nil {
		return nil, err
	}
	links, err := s.Issuers.Links(ctx, found.ID)
	if err != nil {
		return nil, err
	}
	response := &warderv1.GetIssuerResponse{Issuer: fromIssuer(found)}
	for _, link := range links {
		response.Links = append(response.Links, &warderv1.AccountLink{Account: link.Account, Principal: fromPrincipal(link.Operator)})
	}
	for _, refusal := range s.Issuers.Refusals(found) {
		response.Refusals = append(response.Refusals, &warderv1.RefusedProof{Time: timestamp(refusal.Time), NodeId: s.NodeIdentity.Node, Cause: refusal.Cause})
	}
	return response, nil
}

func (s issuerService) RemoveIssuer(ctx context.Context, _ *warderv1.RemoveIssuerRequest) (*warderv1.RemoveIssuerResponse, error) {
	id := authorizedIssuer(ctx)
	if callerOf(ctx).SignIn.Issuer == id.String() {
		return nil, errOwnIssuer
	}
	if err := s.Issuers.Remove(ctx, id); err != nil {
		return nil, err
	}
	return &warderv1.RemoveIssuerResponse{}, nil
}

func (s issuerService) LinkAccount(ctx context.Context, request *warderv1.LinkAccountRequest) (*warderv1.LinkAccountResponse, error) {
	if err := s.Issuers.Link(ctx, authorizedIssuer(ctx), request.GetAccount(), authorizedObject[identity.Principal](ctx)); err != nil {
		return nil, err
	}
	return &warderv1.LinkAccountResponse{}, nil
}

func (s issuerService) UnlinkAccount(ctx context.Context, _ *warderv1.UnlinkAccountRequest) (*warderv1.UnlinkAccountResponse, error) {
	id, operator := authorizedIssuer(ctx), authorizedObject[identity.Principal](ctx)
	if caller := callerOf(ctx); caller.SignIn.Issuer == id.String() && caller.Principal == operator {
		return nil, errOwnIssuer
	}
	if err := s.Issuers.Unlink(ctx, id, operator); err != nil {
		return nil, err
	}
	return &warderv1.UnlinkAccountResponse{}, nil
}

func toIssuer(m *warderv1.IssuerSettings) (i issuer.Issuer, err error) {
	i = issuer.Issuer{
		Preset: issuer.Preset(m.GetPreset()), URL: m.GetUrl(), Audience: m.GetAudience(), Keys: m.GetKeys(), KeysURL: m.GetKeysUrl(), CA: m.GetCaCertificatePem(),
		TTL: m.GetTtl().AsDuration(), SingleUse: m.GetSingleUse(), AccountClaim: m.GetAccountClaim(), PublicClientSecret: m.GetPublicClientSecret(),
	}
	if m.SingleUse == nil {
		i.SingleUse = i.Preset.SingleUse()
	}
	for _, condition := range m.GetConditions() {
		i.Conditions = append(i.Conditions, issuer.Condition{Claim: condition.GetClaim(), Values: condition.GetValues()})
	}
	if i.Preset != issuer.OIDC || m.GetIdentity() != nil {
		i.Identity, err = toPrincipal(m.GetIdentity())
	}
	return i, err
}

func fromIssuer(i *issuer.Issuer) *warderv1.Issuer {
	settings := &warderv1.IssuerSettings{
		Preset: string(i.Preset), Url: i.URL, Audience: i.Audience, Keys: i.Keys, KeysUrl: i.KeysURL, CaCertificatePem: i.CA,
		Ttl: durationpb.New(i.TTL), SingleUse: &i.SingleUse, AccountClaim: i.AccountClaim, PublicClientSecret: i.PublicClientSecret,
	}
	for _, condition := range i.Conditions {
		settings.Conditions = append(settings.Conditions, &warderv1.ClaimCondition{Claim: condition.Claim, Values: condition.Values})
	}
	if i.Preset != issuer.OIDC {
		settings.Identity = fromPrincipal(i.Identity)
	}
	return &warderv1.Issuer{
		Namespace: i.ID.Namespace.String(), Name: i.ID.Name.String(), Settings: settings,
		AddedBy: fromPrincipal(i.AddedBy), AddedAt: timestamp(i.AddedAt), Removing: i.Removing,
	}
}
