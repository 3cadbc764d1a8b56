package secrets

import (
	"context"
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
)

// readersTarget resolves a request for the readers of a secret. An owner may ask about the secrets of her part.
func (s secretService) readersTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	secret, err := rpc.NamedResource(policy.Credential, message)
	if err != nil {
		return access.Target{}, err
	}
	target := access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: secret.Namespace}}
	owned := caller.AsOwner(s.policies.Latest(ctx), &target, policy.PolicyTest, policy.GrantRead, secret.Namespace)
	if owned == nil {
		return target, nil
	}
	target.Check = func(access.Caller) error {
		path, err := s.credentials.VaultPath(ctx, credential.Handle{Namespace: secret.Namespace, Name: secret.Name}, 0)
		if err != nil || !slices.ContainsFunc(owned, func(own grant.Grant) bool { return own.HasSecret(secret.Name.String(), path) }) {
			return fmt.Errorf("%w: the secret is outside your part", access.ErrDenied)
		}
		return nil
	}
	return target, nil
}

func (s secretService) ListSecretReaders(
	ctx context.Context, request *warderv1.ListSecretReadersRequest,
) (*warderv1.ListSecretReadersResponse, error) {
	secret, err := rpc.NamedResource(policy.Credential, request)
	if err != nil {
		return nil, err
	}
	facts, err := Stores{Credentials: s.credentials}.factsForReview(ctx, secret, s.clock())
	if err != nil {
		return nil, err
	}
	among, err := s.possibleReaders(ctx, request.GetOnly())
	if err != nil {
		return nil, err
	}
	sees := func(namespace identity.Name) bool { return namespace == secret.Namespace || rpc.Sees(ctx, namespace) }
	reviewer := review.Node{Policies: s.policies.Latest(ctx), Identities: s.node.Identities, Sees: sees}
	if reviewer.Policies.Err() != nil {
		return nil, access.ErrNotReady // and not that nobody may read it
	}
	all := reviewer.Readers(among, secret, facts)
	readers, next, err := rpc.Paginate(all, request.GetPageSize(), request.GetPageToken(), (*warderv1.SecretUser).GetIdentity)
	return &warderv1.ListSecretReadersResponse{Readers: readers, NextPageToken: next}, err
}

// possibleReaders returns the identities that a request's field "only" selects, in the form of [review.Node.Readers].
func (s secretService) possibleReaders(ctx context.Context, only string) ([]registry.Identity, error) {
	where := func(keep func(registry.Identity) bool) (found []registry.Identity) {
		for known := range s.node.Identities.All() {
			if known.Principal.Kind != identity.Device && keep(known) {
				found = append(found, known)
			}
		}
		return found
	}
	if only == "" {
		return where(func(known registry.Identity) bool { return known.State == registry.Enabled }), nil
	}
	who, err := identity.ParsePrincipal(strings.Replace(only, "group:", "workload:", 1))
	switch {
	case err != nil:
		return nil, err
	case !rpc.Sees(ctx, who.Namespace): // the result would reveal its groups
		return nil, access.ErrForeign
	case !strings.HasPrefix(only, "group:"):
		known, _ := s.node.Identities.Lookup(who)
		return []registry.Identity{{Principal: who, Groups: known.Groups, SeenGroups: known.SeenGroups}}, nil
	}
	members := where(func(known registry.Identity) bool {
		isMapped := slices.Contains(known.SeenGroups, identity.Group{Namespace: who.Namespace, Name: who.Name})
		return isMapped || (known.Principal.Namespace == who.Namespace && slices.Contains(known.Groups, who.Name))
	})
	for _, kind := range []identity.Kind{identity.Operator, identity.Workload} {
		anyone := identity.Principal{Kind: kind, Namespace: who.Namespace}
		members = append(members, registry.Identity{Principal: anyone, Groups: []identity.Name{who.Name}})
	}
	return members, nil
}
