package authorization

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
)

// EndSessionFunc ends the session of the certificate whose key has the given hash.
type EndSessionFunc func(context.Context, identity.Principal, registry.KeyHash) error

type identityService struct {
	identities  *registry.Registry
	authority   *pki.Authority
	endSession  EndSessionFunc
	trustDomain string
	lister      *rpc.Lister
	gaps        GapsFunc
}

// NewIdentityService returns warder.v1.IdentityService.
func NewIdentityService(
	identities *registry.Registry, authority *pki.Authority, endSession EndSessionFunc, trustDomain string, gaps GapsFunc,
) *rpc.Service {
	s := identityService{identities, authority, endSession, trustDomain, rpc.NewLister(), gaps}
	return rpc.NewService[warderv1connect.IdentityServiceHandler](warderv1connect.RegisterIdentityServiceHandler, s, rpc.Rows{
		"CreateIdentity": {
			Action: policy.IdentityCreate, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: identityTargetWithGroups,
			Judge: judgeCreateIdentity, JudgedFields: 7, ControlsIdentity: true,
			Asks: access.Asks{access.MayNeed: {policy.IdentitySetGroups}, access.MayNeedElsewhere: {"device.set-state"}},
		},
		"GetIdentity": {Action: policy.IdentityRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.IdentityTarget},
		"ListIdentities": {
			Action: policy.IdentityRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {policy.IdentityRead}},
		},
		"SetIdentityGroups": {
			Action: policy.IdentitySetGroups, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: identityTargetWithGroups,
			Judge: judgeSetGroups, JudgedFields: 5, ControlsIdentity: true,
		},
		"IssueCertificate": {
			Action: policy.IdentityIssueCertificate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.ExistingIdentityTarget,
			Judge: givesCertificate, JudgedFields: 6, ControlsIdentity: true,
			BeforeMigration: true,
		},
		"RenewCertificate": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Write, Resolve: renewalTarget,
			Asks:            access.Asks{access.Needs: {policy.DeviceRenew}},
			BeforeMigration: true,
		},
		"EndSession": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Write, Resolve: rpc.TargetByCaller(policy.Identity),
			BeforeMigration: true,
		},
		"DisableIdentity": {
			Action: policy.IdentityUpdate, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: rpc.IdentityTargetWithKind,
			Judge: judgeDisable, JudgedFields: 5,
		},
		"EnableIdentity": {
			Action: policy.IdentityUpdate, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ExistingIdentityTarget,
			Judge: judgeEnable, JudgedFields: 4, ControlsIdentity: true, Asks: access.Asks{access.MayNeedElsewhere: {"device.set-state"}},
		},
		"RevokeIdentity": {
			Action: policy.IdentityRevoke, Callers: access.Registered | access.Local, Limit: ratelimit.Admin, Resolve: rpc.IdentityTargetWithKind,
			Judge: access.Interrupts("ends the identity's certificates, tokens and leases"), JudgedFields: 4,
		},
	}).ForWorkloads("CreateIdentity", "SetIdentityGroups", "DisableIdentity", "EnableIdentity").
		WithSteps(rpc.NewStep(s.CreateIdentity), rpc.NewStep(s.SetIdentityGroups), rpc.NewStep(s.DisableIdentity), rpc.NewStep(s.EnableIdentity))
}

func (s identityService) CreateIdentity(
	ctx context.Context, request *warderv1.CreateIdentityRequest,
) (*warderv1.CreateIdentityResponse, error) {
	principal := rpc.AuthorizedObject[identity.Principal](ctx)
	groups, err := rpc.ToNames(request.GetGroups())
	if err != nil {
		return nil, err
	}
	answer := &warderv1.CreateIdentityResponse{}
	var keys []registry.Key
	if csr := request.GetCsr(); len(csr) > 0 {
		certificate, key, err := IssueCertificate(ctx, s.authority, csr, principal, certificateTTL(request.GetTtl()))
		if err != nil {
			return nil, err
		}
		answer.Certificate, keys = certificate, append(keys, key)
	}
	// The certificate is returned only after its identity was registered.
	created, err := s.identities.Create(ctx, principal, groups, keys...)
	if err != nil {
		return nil, err
	}
	answer.Identity = FromIdentity(s.trustDomain, created)
	return answer, nil
}

func (s identityService) GetIdentity(ctx context.Context, _ *warderv1.GetIdentityRequest) (*warderv1.GetIdentityResponse, error) {
	found, err := s.identities.Get(rpc.AuthorizedObject[identity.Principal](ctx))
	return &warderv1.GetIdentityResponse{Identity: FromIdentity(s.trustDomain, found)}, err
}

func (s identityService) ListIdentities(
	ctx context.Context, request *warderv1.ListIdentitiesRequest,
) (*warderv1.ListIdentitiesResponse, error) {
	var kind identity.Kind
	if wire := request.GetKind(); wire != warderv1.PrincipalKind_PRINCIPAL_KIND_UNSPECIFIED {
		var err error
		if kind, err = rpc.PrincipalKinds.Parse(wire); err != nil {
			return nil, err
		}
	}
	namespace := rpc.AuthorizedResource(ctx).Namespace
	hidesCreated := kind != 0 && !request.GetWithCreatedPeople()
	list := fmt.Sprint(namespace, " ", kind, " ", hidesCreated)
	names, next, err := s.lister.Page(list, request.GetPageSize(), request.GetPageToken(), func() (names []string, _ error) {
		for one := range s.identities.In(namespace) {
			if hidesCreated && one.IsCreated() {
				continue
			}
			if p := one.Principal; kind == 0 || p.Kind == kind {
				names = append(names, p.String())
			}
		}
		return names, nil
	})
	if err != nil {
		return nil, err
	}
	response := &warderv1.ListIdentitiesResponse{NextPageToken: next}
	for _, name := range names {
		principal, _ := identity.ParsePrincipal(name) // the name of a registered identity
		one, err := s.identities.Get(principal)
		if err != nil {
			if problem := s.identities.Problem(); problem != nil {
				return nil, problem
			}
			return nil, err
		}
		response.Identities = append(response.Identities, FromIdentity(s.trustDomain, one))
	}
	if request.GetPageToken() == "" && request.GetWithOtherNamespaces() {
		response.OtherNamespaces, err = rpc.OtherNamespaces(ctx, policy.IdentityRead, s.namespaces)
	}
	return response, err
}

// namespaces returns the namespace of each identity.
func (s identityService) namespaces(context.Context) (names []string, _ error) {
	for one := range s.identities.All() {
		names = append(names, one.Principal.Namespace.String())
	}
	return names, s.identities.Problem()
}

func (s identityService) SetIdentityGroups(
	ctx context.Context, request *warderv1.SetIdentityGroupsRequest,
) (*warderv1.SetIdentityGroupsResponse, error) {
	groups, err := rpc.ToNames(request.GetGroups())
	if err != nil {
		return nil, err
	}
	changed, err := s.identities.SetGroups(ctx, rpc.AuthorizedObject[identity.Principal](ctx), groups)
	return &warderv1.SetIdentityGroupsResponse{Identity: FromIdentity(s.trustDomain, changed)}, err
}

func (s identityService) IssueCertificate(
	ctx context.Context, request *warderv1.IssueCertificateRequest,
) (*warderv1.IssueCertificateResponse, error) {
	principal := rpc.AuthorizedObject[identity.Principal](ctx)
	known, err := s.identities.Get(principal)
	if err != nil {
		return nil, err
	}
	ttl := certificateTTL(request.GetTtl())
	message, err := issueAndBindCertificate(ctx, s.authority, s.identities, known, request.GetCsr(), ttl)
	return &warderv1.IssueCertificateResponse{Certificate: message}, err
}

func (s identityService) DisableIdentity(
	ctx context.Context, request *warderv1.DisableIdentityRequest,
) (*warderv1.DisableIdentityResponse, error) {
	identities := s.identities.By(rpc.CallerOf(ctx).Principal)
	disable := func(ctx context.Context, who identity.Principal) (registry.Identity, error) {
		if request.GetPrune() {
			return identities.Prune(ctx, who)
		}
		return identities.SetState(ctx, who, registry.Disabled)
	}
	changed, err := disable(ctx, rpc.AuthorizedObject[identity.Principal](ctx))
	if err != nil {
		return nil, err
	}
	others, err := followSamePerson(ctx, disable)
	if err != nil {
		return nil, err
	}
	return &warderv1.DisableIdentityResponse{
		Identity: FromIdentity(s.trustDomain, changed), SamePerson: others, Warnings: s.gaps(ctx, changed.Principal),
	}, nil
}

func (s identityService) EnableIdentity(ctx context.Context, _ *warderv1.EnableIdentityRequest) (*warderv1.EnableIdentityResponse, error) {
	who := rpc.AuthorizedObject[identity.Principal](ctx)
	if rpc.IsStep(ctx) {
		changed, err := s.identities.UndoPruning(ctx, who)
		return &warderv1.EnableIdentityResponse{Identity: FromIdentity(s.trustDomain, changed)}, err
	}
	changed, err := s.identities.SetState(ctx, who, registry.Enabled)
	return &warderv1.EnableIdentityResponse{Identity: FromIdentity(s.trustDomain, changed)}, err
}

func (s identityService) RevokeIdentity(ctx context.Context, _ *warderv1.RevokeIdentityRequest) (*warderv1.RevokeIdentityResponse, error) {
	identities := s.identities.By(rpc.CallerOf(ctx).Principal)
	changed, err := identities.Revoke(ctx, rpc.AuthorizedObject[identity.Principal](ctx))
	if err != nil {
		return nil, err
	}
	others, err := followSamePerson(ctx, identities.Revoke)
	if err != nil {
		return nil, err
	}
	return &warderv1.RevokeIdentityResponse{
		Identity: FromIdentity(s.trustDomain, changed), SamePerson: others, Warnings: s.gaps(ctx, changed.Principal),
	}, nil
}

// certificateTTL returns the requested validity period of a certificate, or the default.
func certificateTTL(requested *durationpb.Duration) time.Duration {
	if requested == nil {
		return pki.DefaultTTL
	}
	return requested.AsDuration()
}

// FromIdentity returns the API message of an identity.
func FromIdentity(trustDomain string, found registry.Identity) *warderv1.Identity {
	message := &warderv1.Identity{
		Principal: rpc.FromPrincipal(found.Principal), State: warderv1.IdentityState_IDENTITY_STATE_ACTIVE, Epoch: found.Epoch,
		CreatedAt: rpc.Timestamp(found.Created), Revision: found.Revision, SpiffeId: found.Principal.SPIFFE(trustDomain).String(),
		CreatedByIssuer: found.CreatedBy, ProviderOnly: found.IsProviderOnly(), LastMappedGroups: found.SeenGroups.Strings(),
		Pruned: found.IsPruned(),
	}
	if found.State != registry.Enabled {
		message.State = warderv1.IdentityState_IDENTITY_STATE_DISABLED
	}
	message.Groups = rpc.ConvertAll(found.Groups, identity.Name.String)
	message.KeyFingerprints = rpc.ConvertAll(found.Keys, func(key registry.Key) string { return key.Hash.String() })
	if newest, ok := found.NewestKey(); ok && !newest.Estimated {
		message.CertificateNotAfter = rpc.Timestamp(newest.Ends)
	}
	return message
}

// identityTargetWithGroups resolves a request that sets an identity's groups.
func identityTargetWithGroups(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := rpc.IdentityTargetWithKind(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	groups, err := rpc.ToNames(message.(interface{ GetGroups() []string }).GetGroups())
	found.Control = &access.IdentityControl{Identity: found.Object.(identity.Principal), Groups: groups, SetsGroups: true}
	if request, isNew := message.(*warderv1.CreateIdentityRequest); isNew && len(request.GetCsr()) == 0 {
		found.Notes = map[string]string{access.NoteNoCertificate: "true"}
	}
	return found, err
}
