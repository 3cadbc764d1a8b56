package signin

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/signin/issuer"
	"warder/daemon/signin/session"
)

var errOwnIssuer = problem.Public(problem.IllegalState, "you have signed in at this issuer, so you would lock yourself out",
	problem.Hint("ask another operator, or use a certificate from: warder identity issue"))

var errSharedIssuer = problem.Public(problem.RightsNotHeld, "only administrators may add or change an issuer without an identity",
	problem.Hint("ask one, or give the issuer an --identity; whoever chooses its keys can sign in as every workload that is linked later"))

type issuerService struct {
	issuers   *issuer.Store
	sessions  *session.Store
	authority *pki.Authority
	self      feature.Self
	others    *otherWays
}

// NewIssuerService returns warder.v1.IssuerService.
func NewIssuerService(
	issuers *issuer.Store, sessions *session.Store, authority *pki.Authority, self feature.Self, others *otherWays,
) *rpc.Service {
	s := issuerService{issuers, sessions, authority, self, others}
	return rpc.NewService[warderv1connect.IssuerServiceHandler](warderv1connect.RegisterIssuerServiceHandler, s, rpc.Rows{
		"AddIssuer": {
			Action: policy.IssuerAdd, Callers: access.Registered, Limit: ratelimit.Write, Resolve: addIssuerTarget,
			Judge: access.Both(judgeAddIssuer, s.judgeReplacement), JudgedFields: 32, ControlsIdentity: true,
			Asks: access.Asks{access.MayNeedElsewhere: {policy.IdentitySetGroups}, access.MayNeed: {policy.IssuerRemove},
				access.Shows: {policy.PolicyRead}},
		},
		"ListIssuers": {Action: policy.IssuerRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget},
		"GetIssuer": {
			Action: policy.IssuerRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.TargetByName(policy.Issuer),
			Asks: access.Asks{access.Shows: {policy.IdentityRead}},
		},
		"RemoveIssuer": {
			Action: policy.IssuerRemove, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.TargetByName(policy.Issuer),
			Judge: judgeRemoveIssuer, JudgedFields: 2,
		},
		"LinkAccount": {
			Action: policy.IssuerAdd, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: newLinkTarget,
			Judge: judgeLink, JudgedFields: 8, ControlsIdentity: true, Asks: access.Asks{access.MayNeedElsewhere: {policy.IdentitySetGroups}},
		},
		"UnlinkAccount": {
			Action: policy.IssuerRemove, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: linkTarget,
			Judge: judgeUnlink, JudgedFields: 6,
		},
		"ExchangeProof": {
			Callers: access.Admitted, EvidenceInMessage: issuerEvidence, Limit: ratelimit.Unauthenticated, Resolve: rpc.TargetByName(policy.Issuer),
			BeforeMigration: true,
		},
	}).WithRoute("GET /.well-known/warder-login", s.serveLoginProviders).
		ForWorkloads("AddIssuer", "ListIssuers", "GetIssuer", "RemoveIssuer", "LinkAccount", "UnlinkAccount").
		WithSteps(rpc.NewStep(s.AddIssuer), rpc.NewStep(s.RemoveIssuer), rpc.NewStep(s.LinkAccount), rpc.NewStep(s.UnlinkAccount))
}

// addIssuerTarget resolves a request to add an issuer.
// The caller chooses the issuer's keys, and could therefore sign in as the issuer's identity.
// So the caller must hold all rights of that identity.
//
// An issuer with links can sign in as everybody who is ever linked to it.
// So the caller needs the same rights as for creating an administrator.
func addIssuerTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.AddIssuerRequest)
	resource, err := rpc.NamedResource(policy.Issuer, request)
	if err != nil {
		return access.Target{}, err
	}
	added, err := toIssuer(request.GetSettings())
	if err != nil {
		return access.Target{}, err
	}
	if added.Preset != issuer.OIDC && added.HasLinks() && caller.Principal.Namespace != policy.SystemNamespace() {
		return access.Target{}, errSharedIssuer
	}
	if !added.HasLinks() && !caller.Sees(added.Identity.Namespace) {
		return access.Target{}, access.ErrForeign
	}
	added.ID, added.AddedBy = issuer.ID{Namespace: resource.Namespace, Name: resource.Name}, caller.Principal
	target := access.Target{Resource: resource, Object: added}
	if request.GetReplace() {
		target.Also = &access.Permission{Action: policy.IssuerRemove, Resource: resource}
	}
	if added.HasLinks() {
		unregistered, admins := registry.LocalSocketPrincipal(), []identity.Name{identity.MustName(policy.AdminGroup)}
		target.Control = &access.IdentityControl{Identity: unregistered, Groups: admins, SetsGroups: true, AddsSignIn: true}
		target.AlsoControls = newMembers(added.People)
	} else {
		target.Control = &access.IdentityControl{Identity: added.Identity, AddsSignIn: true}
		target.Context = map[string]any{"identity": added.Identity.String()}
	}
	return target, nil
}

// newMembers returns a new member of each mapped group, and of the namespace in which people are created.
// The caller must be able to add each.
func newMembers(people issuer.People) (members []access.IdentityControl) {
	add := func(namespace identity.Name, groups ...identity.Name) {
		member := identity.Principal{Kind: identity.Operator, Namespace: namespace, Name: identity.MustName("any-new-member")}
		members = append(members, access.IdentityControl{Identity: member, Groups: groups, SetsGroups: true, AddsSignIn: true})
	}
	if !people.Namespace.IsZero() {
		add(people.Namespace)
	}
	for _, group := range people.Groups() {
		add(group.Namespace, group.Name)
	}
	return members
}

// linkTarget resolves a request about an identity's link. The links of all operators are stored in the namespace system.
// A caller of another namespace may manage only the links of that namespace's identities.
func linkTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	who, err := rpc.ToPrincipal(message.(interface{ GetPrincipal() *warderv1.Principal }).GetPrincipal())
	if err != nil {
		return access.Target{}, err
	}
	if own := caller.Principal.Namespace; own != who.Namespace && own != policy.SystemNamespace() {
		return access.Target{}, access.ErrForeign
	}
	resource, err := rpc.NamedResource(policy.Issuer, message)
	return access.Target{Resource: resource, Object: who, Context: map[string]any{"identity": who.String()}}, err
}

// newLinkTarget resolves a request to link an account. The caller chooses the account, and could therefore sign in as the identity.
// So the caller must hold all rights of that identity.
func newLinkTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := linkTarget(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	target.Control = &access.IdentityControl{Identity: target.Object.(identity.Principal), AddsSignIn: true}
	return target, nil
}

func authorizedIssuer(ctx context.Context) issuer.ID {
	resource := rpc.AuthorizedResource(ctx)
	return issuer.ID{Namespace: resource.Namespace, Name: resource.Name}
}

func (s issuerService) AddIssuer(ctx context.Context, request *warderv1.AddIssuerRequest) (*warderv1.AddIssuerResponse, error) {
	put := s.issuers.Add
	if request.GetReplace() {
		if rpc.CallerOf(ctx).SignIn.Issuer == authorizedIssuer(ctx).String() {
			return nil, errOwnIssuer
		}
		put = s.issuers.Replace
	}
	added, err := put(ctx, rpc.AuthorizedObject[issuer.Issuer](ctx))
	if mapped, ok := errors.AsType[policy.MappedGroupError](err); ok && rpc.Permits(ctx, policy.PolicyRead, mapped.Policy) {
		return nil, mapped.WithStatement()
	}
	if err != nil {
		return nil, err
	}
	return &warderv1.AddIssuerResponse{Issuer: fromIssuer(added)}, nil
}

func (s issuerService) ListIssuers(ctx context.Context, _ *warderv1.ListIssuersRequest) (*warderv1.ListIssuersResponse, error) {
	issuers, err := s.issuers.List(ctx, rpc.AuthorizedResource(ctx).Namespace)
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
	found, err := s.issuers.Get(ctx, authorizedIssuer(ctx))
	if err == nil { // "warder apply" takes these settings to be in force
		err = s.issuers.FinishChangesOf(ctx, found.ID)
	}
	if err != nil {
		return nil, err
	}
	links, err := s.issuers.Links(ctx, found.ID)
	if err != nil {
		return nil, err
	}
	response := &warderv1.GetIssuerResponse{Issuer: fromIssuer(found)}
	for _, link := range links {
		if rpc.Sees(ctx, link.Identity.Namespace) {
			response.Links = append(response.Links, &warderv1.AccountLink{
				Account: link.Account, Principal: rpc.FromPrincipal(link.Identity), Audiences: link.Audiences,
			})
		}
	}
	if found.Preset == issuer.OIDC {
		if response.WithoutProvider, err = s.others.around(ctx, found); err != nil {
			return nil, err
		}
	}
	if !rpc.Sees(ctx, found.ID.Namespace) { // the refusals of an issuer for people name the accounts of all namespaces
		return response, nil
	}
	for _, refusal := range s.issuers.Refusals(found) {
		response.Refusals = append(response.Refusals, &warderv1.RefusedProof{Time: rpc.Timestamp(refusal.Time), NodeId: s.self.Node, Cause: refusal.Cause})
	}
	return response, nil
}

func (s issuerService) RemoveIssuer(ctx context.Context, _ *warderv1.RemoveIssuerRequest) (*warderv1.RemoveIssuerResponse, error) {
	id := authorizedIssuer(ctx)
	if rpc.CallerOf(ctx).SignIn.Issuer == id.String() {
		return nil, errOwnIssuer
	}
	return &warderv1.RemoveIssuerResponse{}, s.issuers.Remove(ctx, id)
}

func (s issuerService) LinkAccount(ctx context.Context, request *warderv1.LinkAccountRequest) (*warderv1.LinkAccountResponse, error) {
	who := rpc.AuthorizedObject[identity.Principal](ctx)
	err := s.issuers.Link(ctx, authorizedIssuer(ctx), request.GetAccount(), who, request.GetAudiences()...)
	return &warderv1.LinkAccountResponse{}, err
}

func (s issuerService) UnlinkAccount(ctx context.Context, _ *warderv1.UnlinkAccountRequest) (*warderv1.UnlinkAccountResponse, error) {
	id, who := authorizedIssuer(ctx), rpc.AuthorizedObject[identity.Principal](ctx)
	if caller := rpc.CallerOf(ctx); caller.SignIn.Issuer == id.String() && caller.Principal == who {
		return nil, errOwnIssuer
	}
	return &warderv1.UnlinkAccountResponse{}, s.issuers.Unlink(ctx, id, who)
}

func toIssuer(m *warderv1.IssuerSettings) (i issuer.Issuer, err error) {
	i = issuer.Issuer{
		Preset: issuer.Preset(m.GetPreset()), URL: m.GetUrl(), Audience: m.GetAudience(), Keys: m.GetKeys(), KeysURL: m.GetKeysUrl(), CA: m.GetCaCertificatePem(),
		TTL: m.GetTtl().AsDuration(), SingleUse: m.GetSingleUse(), AccountClaim: m.GetAccountClaim(), PublicClientSecret: m.GetPublicClientSecret(),
		RoleID:     m.GetRoleId(),
		AtEndpoint: issuer.AtEndpoint{MaxTTL: m.GetMaxTtl().AsDuration(), IsPeriodic: m.GetPeriodic(), NoChildTokens: m.GetNoChildTokens()},
	}
	if m.SingleUse == nil {
		i.SingleUse = i.Preset.SingleUse()
	}
	for _, condition := range m.GetConditions() {
		i.Conditions = append(i.Conditions, issuer.Condition{Claim: condition.GetClaim(), Values: condition.GetValues()})
	}
	if i.People, err = toPeople(m); err != nil {
		return i, err
	}
	if m.GetIdentity() != nil {
		i.Identity, err = rpc.ToPrincipal(m.GetIdentity())
	}
	return i, err
}

func toPeople(m *warderv1.IssuerSettings) (issuer.People, error) {
	people := issuer.People{GroupsClaim: m.GetGroupsClaim(), MoreScopes: m.GetScopes(), ProviderOnly: m.GetProviderOnly()}
	for _, mapping := range m.GetGroups() {
		to, err := identity.ParseGroup(mapping.GetTo())
		if err != nil {
			return people, fmt.Errorf("%w: write the group for %q as NAMESPACE/NAME", issuer.ErrInvalid, mapping.GetFrom())
		}
		people.Mappings = append(people.Mappings, issuer.GroupMapping{From: mapping.GetFrom(), To: to})
	}
	if err := people.Namespace.UnmarshalText([]byte(m.GetPeopleNamespace())); err != nil {
		return people, fmt.Errorf("the namespace for people: %w", err)
	}
	return people, nil
}

func fromIssuer(i *issuer.Issuer) *warderv1.Issuer {
	settings := &warderv1.IssuerSettings{
		Preset: string(i.Preset), Url: i.URL, Audience: i.Audience, Keys: i.Keys, KeysUrl: i.KeysURL, CaCertificatePem: i.CA,
		Ttl: durationpb.New(i.TTL), SingleUse: &i.SingleUse, AccountClaim: i.AccountClaim, PublicClientSecret: i.PublicClientSecret,
		GroupsClaim: i.People.GroupsClaim, Scopes: i.People.MoreScopes, PeopleNamespace: i.People.Namespace.String(),
		ProviderOnly: i.People.ProviderOnly, RoleId: i.RoleID, Periodic: i.AtEndpoint.IsPeriodic, NoChildTokens: i.AtEndpoint.NoChildTokens,
	}
	if i.AtEndpoint.MaxTTL != 0 {
		settings.MaxTtl = durationpb.New(i.AtEndpoint.MaxTTL)
	}
	for _, mapping := range i.People.Mappings {
		settings.Groups = append(settings.Groups, &warderv1.GroupMapping{From: mapping.From, To: mapping.To.String()})
	}
	for _, condition := range i.Conditions {
		settings.Conditions = append(settings.Conditions, &warderv1.ClaimCondition{Claim: condition.Claim, Values: condition.Values})
	}
	if !i.HasLinks() {
		settings.Identity = rpc.FromPrincipal(i.Identity)
	}
	return &warderv1.Issuer{
		Namespace: i.ID.Namespace.String(), Name: i.ID.Name.String(), Settings: settings,
		AddedBy: rpc.FromPrincipal(i.AddedBy), AddedAt: rpc.Timestamp(i.AddedAt), Removing: i.Removing,
	}
}
