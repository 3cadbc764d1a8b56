package trading

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/authorization"
	"warder/daemon/exchange"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/selector"
)

type leaseService struct {
	leases      *lease.Service
	credentials *exchangekey.Store
	profiles    *catalog.Registry
	policies    *policy.Store
	tokens      *token.Service
	identities  *registry.Registry
	unreached   authorization.UnreachedFunc
}

// NewLeaseService returns warder.v1.LeaseService.
func NewLeaseService(
	leases *lease.Service, credentials *exchangekey.Store, profiles *catalog.Registry, policies *policy.Store, tokens *token.Service,
	identities *registry.Registry, unreached authorization.UnreachedFunc,
) *rpc.Service {
	s := leaseService{leases, credentials, profiles, policies, tokens, identities, unreached}
	return rpc.NewService[warderv1connect.LeaseServiceHandler](warderv1connect.RegisterLeaseServiceHandler, s, rpc.Rows{
		"CreateLease": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Read, Resolve: s.newLeaseTarget,
			Asks: access.Asks{access.NeedsScope: {policy.CredentialUse}},
		},
		"RenewLease": {Callers: access.Registered, Open: true, Limit: ratelimit.Read, Resolve: s.renewalTarget},
		"RevokeLease": {
			Action: policy.TokenRevoke, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByCaller(policy.Token),
			Judge: access.Interrupts("ends a lease, so its bot can no longer exit or cancel with it"), JudgedFields: 1,
		},
		"ListBrokers": {
			Callers: access.Registered, Open: true, Limit: ratelimit.Read, Resolve: rpc.ClusterTarget,
			Asks: access.Asks{access.Prepares: {policy.CredentialUse}}, StaysOn: true, // no agent starts without it
		},
	})
}

// usableCredentialTarget finds the profile of a credential, if the policies could permit the caller at least one request with it.
// That is enough for a lease, which permits nothing itself: the policies decide about each request that is signed with it.
func usableCredentialTarget(policies *policy.Store, credentials *exchangekey.Store) rpc.TargetResolver {
	return func(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
		resource, err := rpc.NamedResource(policy.Credential, message)
		target := access.Target{Resource: resource}
		switch {
		case err != nil:
			return access.Target{}, err
		case !caller.IsOf(resource.Namespace) && caller.Principal.Namespace != policy.SystemNamespace():
			return target, access.ErrForeign
		case !policies.Current().CouldPermit(caller.PolicyRequest(policy.CredentialUse, resource, nil)):
			return target, access.ErrDenied
		}
		target.Object, err = credentials.Profile(ctx, credential.Handle{Namespace: resource.Namespace, Name: resource.Name})
		target.MayKnowError = func(access.Caller) bool { return true } // the policies name the caller and the credential
		return target, err
	}
}

// newLeaseTarget records the lifetime, because only the audit log can tell a review that the lease is still valid.
func (s leaseService) newLeaseTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := usableCredentialTarget(s.policies, s.credentials)(ctx, caller, message)
	target.Context = map[string]any{"ttl": message.(*warderv1.CreateLeaseRequest).GetTtl().GetSeconds()}
	return target, err
}

// renewalTarget records the new lifetime, and the lease's credential.
func (s leaseService) renewalTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.RenewLeaseRequest)
	target, err := rpc.TargetByCaller(policy.Identity)(ctx, caller, message)
	target.Context = map[string]any{"ttl": request.GetTtl().GetSeconds()}
	target.Notes, _ = verify.EncodeFreeText(verify.NoteIssuedFor, s.leases.CredentialOf(caller.Principal, request.GetLease())) // names fit
	return target, err
}

func (s leaseService) CreateLease(ctx context.Context, request *warderv1.CreateLeaseRequest) (*warderv1.CreateLeaseResponse, error) {
	credential, profile := rpc.AuthorizedResource(ctx), rpc.AuthorizedObject[*broker.Profile](ctx)
	wanted := lease.Request{Subject: rpc.CallerOf(ctx).Identity, Namespace: credential.Namespace, Name: credential.Name, TTL: request.GetTtl().AsDuration()}
	wanted.NotAfter = new(rpc.CallerOf(ctx)).SessionEnd()
	for _, class := range request.GetClasses() {
		allowed, err := exchange.EndpointClasses.Parse(class)
		if err != nil {
			return nil, err
		}
		wanted.Classes = append(wanted.Classes, allowed)
	}
	if err := s.tokens.ReloadIfChanged(ctx); err != nil {
		return nil, err
	}
	var err error
	wanted.KeyType = lease.ChooseKeyType(profile, request.GetKeyType())
	claims, fields, err := s.leases.Issue(wanted, profile)
	if err != nil {
		return nil, err
	}
	if profile.UsesWallet() {
		if fields[broker.WalletAddressField], err = s.credentials.WalletAddress(ctx, secrets.AuthorizedCredential(ctx)); err != nil {
			return nil, err
		}
	}
	profile.ShowLoginFields(fields)
	response := &warderv1.CreateLeaseResponse{Id: claims.ID.String(), ExpiresAt: timestamppb.New(time.Unix(claims.Expires, 0)), Profile: profile.Name, ProfileVersion: profile.Version}
	hints := profile.Clients
	response.ClientHints = &warderv1.ClientHints{NoCcxt: hints.NoCCXT, CcxtFuturesClass: hints.CCXTFuturesClass, FreqtradeSpot: hints.FreqtradeSpot}
	response.ClientHints.McpServer = hints.MCPServer
	for _, lines := range hints.Lines {
		response.ClientHints.Lines = append(response.ClientHints.Lines, &warderv1.ClientLines{Name: lines.Name, Title: lines.Title, Text: lines.Text})
	}
	for name, value := range fields {
		response.Fields = append(response.Fields, &warderv1.SecretField{Name: name, Value: value})
	}
	slices.SortFunc(response.Fields, func(a, b *warderv1.SecretField) int { return strings.Compare(a.Name, b.Name) })
	return response, nil
}

func (s leaseService) RenewLease(ctx context.Context, request *warderv1.RenewLeaseRequest) (*warderv1.RenewLeaseResponse, error) {
	presented := lease.Presented{Text: request.GetLease(), Renewal: request.GetRenewal(), Request: rpc.GrantOf(ctx).RequestID()}
	presented.NotAfter = new(rpc.CallerOf(ctx)).SessionEnd()
	renewal, claims, err := s.leases.Renew(rpc.CallerOf(ctx).Principal, presented, request.GetTtl().AsDuration())
	if err != nil {
		return nil, err
	}
	return &warderv1.RenewLeaseResponse{
		Renewal: renewal, Id: claims.ID.String(), ExpiresAt: timestamppb.New(time.Unix(claims.Expires, 0)), Credential: claims.Namespace.String() + "/" + claims.Name.String(),
	}, nil
}

func (s leaseService) RevokeLease(ctx context.Context, request *warderv1.RevokeLeaseRequest) (*warderv1.RevokeLeaseResponse, error) {
	if err := s.leases.Revoke(ctx, rpc.CallerOf(ctx).Principal, request.GetId()); err != nil {
		return nil, err
	}
	owner, onlyWithin, err := authorization.RevocationCoverage(ctx, s.identities, request.GetId())
	return &warderv1.RevokeLeaseResponse{Owner: owner, OnlyWithin: onlyWithin, Warnings: s.unreached(ctx)}, err
}

// ListBrokers returns the built-in profiles, and the stored ones of the caller's credentials.
func (s leaseService) ListBrokers(ctx context.Context, _ *warderv1.ListBrokersRequest) (*warderv1.ListBrokersResponse, error) {
	response := &warderv1.ListBrokersResponse{Brokers: s.profiles.Descriptions()}
	// An agent's CA is valid for each listed host, so an agent gets only the stored profiles that its bots can use.
	all, err := s.credentials.ListWithHosts(ctx)
	caller, isListed := rpc.CallerOf(ctx), map[*broker.Profile]bool{}
	for _, c := range all {
		resource := c.Handle.Resource()
		canReach := caller.IsOf(c.Handle.Namespace) || selector.CanReach(caller.Principal, c.Handle.Namespace)
		if c.Profile.Version == 0 || isListed[c.Profile] || !canReach {
			continue
		}
		if s.policies.Current().CouldPermit(caller.PolicyRequest(policy.CredentialUse, resource, nil)) {
			isListed[c.Profile], response.Pinned = true, append(response.Pinned, catalog.Describe(c.Profile))
		}
	}
	return response, err
}
